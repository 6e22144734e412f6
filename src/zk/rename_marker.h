#ifndef ZK_RENAME_MARKER_H
#define ZK_RENAME_MARKER_H

#include <stdint.h>

#include "src/base/bytes.h"
#include "src/zk/client_request.h"
#include "src/zk/record.h"

/*
 * A rename marker makes a mv known. To other mounts, the multi of a mv looks like a write that a
 * delete happens to follow: servers before 3.9 send no zxid with an event, and one-shot watches and
 * a comparison after a lost connection see only the result. So the multi also creates a child of
 * the target, and deletes it again. No client can ever list or read that child, but it leaves two
 * traces:
 *
 *  - its events, whose name says which session has moved which source;
 *  - a Stat of the target whose pzxid equals its mzxid, until the next write or lock.
 *
 * The name has the form of a lock contender, which all releases of the mount ignore:
 *
 *	session:16 hex | hash of the source's path:16 hex | "__rlock__2147483647"
 *
 * Its value is empty unless the renaming process has also created the source, as sed -i does. The
 * history shows that by the size, so an undo does not bring such a source back.
 */
#define RENAME_MARKER_OF_TEMPORARY "t"

struct rename_marker {
	uint64_t session;
	uint64_t source_hash;
};

uint64_t rename_marker_hash(struct bytes source_path);

/* The path of the rename marker below target. The caller frees it. */
char *rename_marker_path(struct bytes target, const struct rename_marker *marker);

/* False: path is that of no rename marker. */
bool rename_marker_parse(struct bytes path, struct rename_marker *ret_marker);

/* Whether the last change of the value was a mv over an existing file. */
bool rename_marker_is_shown_by(const struct zk_stat *stat);
/* Whether a mv has created the znode, and no child has come or gone since. */
bool rename_marker_is_shown_by_new(const struct zk_stat *stat);

/*
 * A notice is the same kind of child, with the number 2147483646. It reports that the stored
 * attributes of a znode have changed (fs/modes/attr_store.h), and has the hash of that znode's
 * path. Its parent is that znode or, where that is not possible, the znode's parent.
 *
 * NOTICE_OF_REMOVAL in place of the session says that the mode was removed on purpose, so a mount
 * need not keep the znode private.
 *
 * A mv that has to delete its target and create it again begins with a notice in the target's
 * directory, which has notice_hash_of_target. So the deletion is known to be no removal.
 */
#define NOTICE_OF_REMOVAL UINT64_MAX
char *notice_path(struct bytes parent, const struct rename_marker *notice);
uint64_t notice_hash_of_target(struct bytes path);
/* The multi that creates and deletes it. */
void notice_build(struct zk_request *request, struct bytes parent,
		  const struct rename_marker *notice);
bool notice_parse(struct bytes path, struct rename_marker *ret_notice);

#endif
