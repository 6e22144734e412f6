#ifndef FS_AUDIENCE_H
#define FS_AUDIENCE_H

#include "fs/request/request.h"
#include "src/zk/opcode.h"

/*
 * The text for one reader of .zkfs/events or .zkfs/locks. A line names a path, so the reader gets
 * it only if the modes let that user list and enter every directory on the path.
 *
 * Most lines are decided at once, from the cache. Otherwise a line, and those after it, wait for
 * the attributes of a directory. A line is lost if the directory is gone by then, or if more than
 * AUDIENCE_SIZE_MAX bytes wait here, or for the reader.
 */
enum { AUDIENCE_SIZE_MAX = 1 << 20 };

/* For the caller of the request. A stream gets the lines of audience_tell, and has no end. */
struct audience *audience_new(const struct request *request, bool is_stream);
void audience_free(struct audience *audience); /* NULL is fine */

/* The line is about the znode at path. */
void audience_offer(struct audience *audience, struct bytes path, struct bytes line);

/* A list can be read once all that were offered are decided. */
void audience_end(struct audience *audience);

/* Report an event below the root, own changes included. */
void audience_tell(struct fs *fs, enum zk_event_type type, struct bytes path, zxid_t zxid);

void audience_read(struct audience *audience, struct request *request,
		   const struct fuse_file_info *fi, size_t size, off_t offset);
unsigned audience_poll(struct audience *audience, struct fuse_pollhandle *poll);

#endif
