#ifndef FS_OVERFLOW_H
#define FS_OVERFLOW_H

#include "fs/events/command.h"

/*
 * Overflow: directories with more changes than the queue of fs/events/inject.h can
 * hold. Instead of the changes, the list of the directory's names is kept. When
 * all that waited for the directory has been raised, the server is asked for the
 * list that it has now, and each difference is raised.
 *
 *	event too many ---> asked for the list ---> what waits is raised
 *	                                              |
 *	over <--- nothing left out <--- compared <--- drained
 *
 * Replies come in the order of the events. So the first list, without the
 * changes that were left out before it came, is what will have been raised when
 * the directory has been drained. The names of changed files are kept besides.
 */
struct overflow;

struct overflow *overflow_new(struct commands *commands);
void overflow_free(struct overflow *overflow); /* NULL is fine */

/* Leave out the changes of dir from now on; overflow_pump goes on. Idempotent. */
void overflow_begin(struct overflow *overflow, struct node *dir);

/* Whether the changes of dir are left out now: each is passed to overflow_left_out. */
bool overflow_is_marked(const struct overflow *overflow, const struct node *dir);
void overflow_left_out(struct overflow *overflow, const struct node *dir, struct bytes name,
		       bool is_there);
/* The value of a file in it was changed: that is raised once, when the directory is drained. */
void overflow_changed(struct overflow *overflow, const struct node *dir, struct bytes name);

/* Whether the watchers know this name. The end of a name that they don't know isn't raised. */
bool overflow_knows(const struct overflow *overflow, const struct node *dir, struct bytes name);

/* A change of name has been raised: an own change, or one that was queued all the same. */
void overflow_told(struct overflow *overflow, const struct node *dir, struct bytes name,
		   bool is_there);

/* Go on: something was raised, or the server is back. */
void overflow_pump(struct overflow *overflow);

#endif
