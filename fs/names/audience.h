#ifndef FS_AUDIENCE_H
#define FS_AUDIENCE_H

#include "fs/request/request.h"

/*
 * The filter between the events and one reader of .zkfs/events. A line names a path, so the reader
 * gets it only if the modes let that user list and enter every directory on the path.
 *
 * The lines of .zkfs/locks pass the same filter.
 *
 * Most lines are decided at once, from the cache. Otherwise a line, and those after it, wait for
 * the attributes of a directory. A line is lost if the directory is gone by then, or if more than
 * AUDIENCE_SIZE_MAX bytes wait.
 */
enum { AUDIENCE_SIZE_MAX = 1 << 20 };

/* Takes the lines that the reader may see, in order. A null line stands for a lost one. */
typedef void (*audience_deliver_fn)(void *data, struct bytes line);

/* For the caller of the request. */
struct audience *audience_new(const struct request *request, audience_deliver_fn deliver,
			      void *data);
void audience_free(struct audience *audience); /* NULL is fine */

/* The line is about the znode at path. */
void audience_offer(struct audience *audience, struct bytes path, struct bytes line);

/* Deliver an empty line after all that were offered. It is never hidden or lost. */
void audience_end(struct audience *audience);

#endif
