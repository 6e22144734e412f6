#ifndef FS_CONFIGURED_H
#define FS_CONFIGURED_H

#include "fs/host/options.h"

/*
 * Completes a list of servers with the ports, TLS and logins of the client.properties that zkcli
 * would use. The options stay as they are unless all of this holds:
 *
 * 1. The file names every server, with its port if one was given. No other gets its credentials.
 * 2. The option tls was not given.
 * 3. The file changes a port or asks for TLS. A plain mount that needs no file gains no login.
 * 4. This user can use the file and its certificates; otherwise a warning says why not.
 *
 * A login among the options replaces those of the file. Like zkcli, the mount skips a
 * zkcli.authfile that this user may not read.
 *
 * Returns FS_EXIT_OK, or an exit status with a sentence.
 */
int configured_apply(struct fs_options *options, struct error *ret_error);

#endif
