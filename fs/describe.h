#ifndef FS_DESCRIBE_H
#define FS_DESCRIBE_H

#include "fs/core/fs.h"

/*
 * Append a description of a request from /dev/fuse, for the log: its number, caller, operation and
 * paths. Nothing but file names is copied from the request, so the text never has a file's data, a
 * link's target or the value of an extended attribute. request has at least the header.
 */
void describe_request(const struct fs *fs, struct bytes request, struct buf *text);

/* Whether the mount implements the operation. The others are refused with ENOSYS. */
bool describe_knows(uint32_t opcode);

#endif
