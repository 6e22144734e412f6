#ifndef FS_SECURE_H
#define FS_SECURE_H

#include "fs/host/options.h"
#include "src/base/error.h"
#include "src/base/needs.h"
#include "src/io/loop.h"
#include "src/sasl/login.h"
#include "src/tls/context.h"

/*
 * TLS and SASL towards the servers, as the options tls, ca, cert, key, sasl and jaas have it.
 * Renewed files of TLS count from the next connection on.
 */
struct secure {
	/* Both NULL without the option. */
	struct tls_context *session;
	/* It checks no host name: for a word to the session's server, and for the own replica. */
	struct tls_context *word;
	struct login *sasl;      /* NULL without the option */
	uv_timer_t expiry_timer; /* in use if its data is set */
};

/* FS_EXIT_OK, or an exit status with a sentence. options must outlive it. */
int secure_open(struct secure *secure, const struct fs_options *options, struct error *ret_error);
/* From now on the log warns when the mount's certificate is about to expire. */
void secure_watch_expiry(struct secure *secure, struct loop *loop);
/* After secure_watch_expiry, the struct must live until the loop is released. */
void secure_close(struct secure *secure);

/* Declares the files that the options name. secure_open checks those of Kerberos. */
void secure_declare_needs(const struct fs_options *options, struct needs *needs);

#endif
