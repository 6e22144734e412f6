#ifndef FS_TURN_H
#define FS_TURN_H

#include "fs/events/command.h"

/*
 * Which directory the notifier serves next.
 *
 *  1. The oldest command goes first, so events keep their order across directories while the
 *     notifier keeps up. A command that has waited for TURN_PATIENCE_MS is overdue, and directories
 *     with overdue commands take turns. So a busy directory delays another by about that time.
 *  2. A directory is deleted after the older commands in it. A mv between two directories keeps
 *     its place in both.
 *  3. A directory that is locked by an unanswered request is skipped, for at most
 *     TURN_PASS_OVER_MS while the server answers.
 *  4. A directory is not deleted while somebody lists it, for at most TURN_LISTER_MS after the last
 *     read: the kernel shows the rest of a deleted directory as empty.
 */
enum {
	TURN_PATIENCE_MS = 40,
	TURN_PASS_OVER_MS = 100,
	TURN_POLL_MS = 10,
};

/* The queue whose first command is next. NULL: none is now; ask again within TURN_POLL_MS. */
struct queue *turn_next(struct commands *commands);

#endif
