#ifndef CLI_MULTI_H
#define CLI_MULTI_H

#include "src/cli/shell.h"

/*
 * The command multi runs its lines as ordinary commands, with shell->multi set. They then add their
 * operation to that transaction instead of sending it.
 *
 * multi_add notes the operation of the current line, and returns the request to append it to. path
 * is as the user has named it.
 */
struct multi_part {
	const char *path;
	bool creates;
	int32_t flags; /* of a create */
	bool shows_stat;
};
struct zk_request *multi_add(struct multi *multi, struct multi_part part);

#endif
