#ifndef CLI_ERASE_OWNER_H
#define CLI_ERASE_OWNER_H

#include "src/cli/shell.h"

/*
 * Root and the server's user erase without a login (src/zk/erase.h). That right belongs to one
 * connection, so the command runs in a session of its own, with one server of this machine.
 */
struct erase_owner {
	/* These are the shell's own, while it has the other session; or NULL. */
	struct session *session;
	char *server;
};

/* False: none of the shell's servers accepts this user, and nothing has changed. */
bool erase_owner_begin(struct shell *shell, struct erase_owner *ret_owner);
/* It also takes a zeroed owner. */
void erase_owner_end(struct shell *shell, struct erase_owner *owner);

#endif
