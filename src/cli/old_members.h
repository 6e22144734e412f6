#ifndef CLI_OLD_MEMBERS_H
#define CLI_OLD_MEMBERS_H

#include "src/cli/shell.h"

/*
 * Apache ZooKeeper before 3.10 can't follow once a server line has a TLS port, and no leader knows
 * the versions of Apache's servers. So before the first such line, zkcli asks each member whose
 * line has a plain port. It warns of those that it can't ask.
 */

/* Return whether one of the lines, between commas or newlines, has a TLS port. Takes NULL. */
bool old_members_are_affected(const char *lines);

/* config is the present configuration. Prints the reason unless it returns SHELL_OK. */
int old_members_check(struct shell *shell, struct bytes config);

#endif
