#ifndef ZK_ERASE_H
#define ZK_ERASE_H

#include "src/zk/past.h"

/*
 * The record of an erase (past.h) has the erased path as its value, so its ACL must hide a private
 * name. An unreadable znode would make every walk of the tree fail. A client that may not read a
 * record therefore gets an empty value in place of NOAUTH, except from release 1.0.0.
 */
static inline bool zk_erase_is_record(struct bytes path, size_t child_count)
{
	return child_count == 0 && bytes_begins_with(path, bytes_of_text(ZK_PAST_ERASED_PATH "/"));
}

/*
 * An embedded server has no super user. A connection of its owner or of root has those rights
 * between two ZK_PAST_RESOLVE questions with these parts, each sent while no other is open. A mount
 * acts for other users too, and never sends them. They have no effect on any other connection.
 */
enum { ZK_ERASE_BEGIN = 1 << 29, ZK_ERASE_END = 1 << 30 };

#endif
