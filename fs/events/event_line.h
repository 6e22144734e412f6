#ifndef FS_EVENT_LINE_H
#define FS_EVENT_LINE_H

#include "fs/core/fs.h"
#include "src/zk/opcode.h"

/* The lines of .zkfs/events and .zkfs/since. Scripts parse them. */

/*
 * "ZXID CREATED|CHANGED|DELETED PATH", with "-" for a zxid that is not positive, and the path
 * relative to the mount. Other types of events have no line.
 */
void event_line_append(struct buf *buf, const struct fs *fs, enum zk_event_type type,
		       struct bytes path, zxid_t zxid);

/* The PATH of such a line, and the newline. */
void event_line_end(struct buf *buf, const struct fs *fs, struct bytes path);

/* "- LOST COUNT" */
void event_line_append_lost(struct buf *buf, uint64_t count);

#endif
