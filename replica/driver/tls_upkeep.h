#ifndef REPLICA_DRIVER_TLS_UPKEEP_H
#define REPLICA_DRIVER_TLS_UPKEEP_H

#include "src/io/loop.h"
#include "src/tls/context.h"

/*
 * Keeps a server's TLS context current: workers fetch its revocation data, a timer refreshes that
 * data, and warnings go to the log.
 *
 * Like tls_context_new, but it sets the callbacks and data of the options. Without a loop it only
 * reads the files. The upkeep ends with the context.
 */
int tls_upkeep_open(const struct tls_options *options, struct loop *loop,
		    struct tls_context **ret_context, struct error *ret_error);

#endif
