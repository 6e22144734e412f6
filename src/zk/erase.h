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
 * An embedded server has no super user, so its owner or root asks for those rights before an erase.
 * A ZK_PAST_RESOLVE question with ZK_ERASE_BEGIN grants them to that one connection, and one with
 * ZK_ERASE_END takes them back. The client sends each while it has no other question open. A mount
 * never sends them, because it also acts for other users.
 */
enum { ZK_ERASE_BEGIN = 1 << 29, ZK_ERASE_END = 1 << 30 };

#endif
