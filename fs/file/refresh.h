#ifndef FS_REFRESH_H
#define FS_REFRESH_H

#include "fs/file/handle.h"

/* How a handle learns of the newest version of its file. fs/file/file.h has file_refresh. */

/* Whether the server has the file, so that there can be a newer version. */
bool refresh_is_possible(const struct handle *handle);

/* Offer a handle what znode_get has found, for a read at offset. Returns the remaining error. */
int refresh_take_found(struct handle *handle, size_t offset, int32_t code, int error,
		       const struct znode *znode);

/* Find out which version a truncation replaces. Usually the cache knows, and nobody waits. */
void refresh_see_truncated(struct handle *handle);

#endif
