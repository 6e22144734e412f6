#ifndef FS_CHECKS_H
#define FS_CHECKS_H

#include "fs/base/grant.h"
#include "fs/core/fs.h"

/*
 * The checks of locks in a transaction. Another client can delete the znode of a lock, and the next
 * holder can write before this mount hears of it. So a change under a lock is sent as a multi:
 *
 *	create, setData, delete   multi(the request, a check for each lock)
 *	multi(parts)              multi(parts, a check for each lock)
 *
 * The checks come last, so the parts keep their positions. A multi cannot hold a setACL, which
 * therefore has no checks.
 *
 * A session's requests are applied in order, and a grant is released before its znode is deleted.
 * So a normal release fails no check, as long as the checks are added just before the submission.
 */

/* Only the latest grants are checked. Any one of them proves that the session is alive. */
enum { CHECKS_MAX = 32 };

/* What a request was before it got its checks. Zero: it has none. */
struct checks {
	int32_t opcode;
	size_t part_count;
	struct zk_stat created; /* what a create tells about the Stat of its znode */
};

/* For these two, znode is that of one more lock, or NULL. */

/* Return by how many bytes the checks enlarge a multi. */
size_t checks_size(const struct grants *grants, const char *znode);
/* Return 0, or -EIO if a grant is lost. The request is released then. */
int checks_add(const struct fs *fs, const struct grants *grants, const char *znode,
	       struct zk_request *request, struct checks *ret_checks);

/*
 * A reply as the request would have got it without checks. If the znode of a lock is gone, the
 * outcome is that of an expired session. Release it after `plain` has been handled.
 */
struct checked_reply {
	struct zk_reply plain;
	struct buf memory;
	char *guessed_path; /* of a new znode whose Stat has times from our own clock; or NULL */
};

void checked_reply_init(struct checked_reply *checked, const struct checks *checks,
			const struct zk_reply *reply);
void checked_reply_release(struct checked_reply *checked, struct fs *fs);

#endif
