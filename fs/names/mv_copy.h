#ifndef FS_MV_COPY_H
#define FS_MV_COPY_H

#include "fs/request/request.h"

/*
 * If rename(2) fails with EXDEV, mv(1) copies the source and removes it. The copies are ordinary
 * new znodes, with the default ACL. So a rename that no multi can do first walks the whole source,
 * and answers
 *
 *	EACCES  a copy would permit somebody more than its source does, or an ACL is hidden
 *	EPERM   a copy would lose a TTL, its kind, or the counter of a queue (fs/names/skip.h)
 *	EBUSY   the source has a lock contender
 *	EXDEV   otherwise
 *
 * The log names the znode that has caused one of the first two. The walk bypasses the cache, and
 * keeps only the names that it has yet to visit. Beyond MV_COPY_NAMES_SIZE_MAX bytes of them, the
 * answer is EFBIG.
 */
enum { MV_COPY_NAMES_SIZE_MAX = 2 * ZNODE_LIST_SIZE_MAX };

enum mv_copy_scope {
	MV_COPY_ALL,
	MV_COPY_WITH_NEW_KIND, /* a mode directory gives the top znode its lifetime */
	MV_COPY_VALUE,         /* .data is moved, and its znode stays */
};

/* then gets that answer, or another errno. */
void mv_copy_check(struct request *request, struct bytes from, struct bytes to,
		   enum mv_copy_scope scope, void (*then)(void *data, int error), void *data);

#endif
