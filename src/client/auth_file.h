#ifndef CLIENT_AUTH_FILE_H
#define CLIENT_AUTH_FILE_H

#include <stddef.h>

#include "src/base/error.h"
#include "src/zk/client.h"

/*
 * The logins of zkcli and of the mount: one SCHEME:CREDENTIALS on each line.
 *
 * Blank lines, comment lines, indentation, a byte-order mark and quotes around a whole line are
 * dropped. The credentials are never changed, because a password may contain anything. Those that
 * look like a mistake cause a warning, unless the line is quoted. No message contains them.
 */
struct auth_file {
	/* The caller sets these two, and leaves the rest zero. */
	void (*warn)(const char *sentence);
	bool is_lenient; /* a missing login or password is a warning instead of an error */

	char *logins[ZK_CLIENT_AUTHS_MAX]; /* each has a colon */
	size_t count;
};

/* Both return 0 or a negative errno. The caller releases the file in either case. */
int auth_file_read(struct auth_file *file, const char *path, struct error *ret_error);
int auth_file_parse(struct auth_file *file, const char *name, struct bytes text,
		    struct error *ret_error);
void auth_file_release(struct auth_file *file);

#endif
