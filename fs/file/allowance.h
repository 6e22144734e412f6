#ifndef FS_ALLOWANCE_H
#define FS_ALLOWANCE_H

#include "fs/core/fs.h"

/*
 * Whether a quota or the leader's memory may refuse a write, as far as news and reads tell.
 *
 * A zkfsd reports its free memory, and whether it enforces any quota (src/zk/write_limits.h).
 * Unless it denies that, the mount follows the path down /zookeeper/quota to the nearest quota.
 * What it reads there holds until the server reports a change. Without such reports, and for the
 * usage of a hard quota, it holds only for FRESH_PROOF_MS.
 *
 * when_ms is the loop time at which the write came. A question that fails gives no reason to doubt.
 */
struct allowance;

struct allowance_use {
	struct bytes path;
	int64_t count;      /* the znodes that the write adds */
	int64_t bytes;      /* the bytes of data that it adds; negative if it removes some */
	int64_t other_size; /* the name and the ACL of a new znode */
};

/* While it is asking, the caller tries again in each turn of the loop. */
enum allowance_verdict { ALLOWANCE_ENOUGH, ALLOWANCE_DOUBTED, ALLOWANCE_ASKING };

struct allowance *allowance_new(struct fs *fs);
/* Call it after the client is gone. */
void allowance_free(struct allowance *allowance);

/* Return whether a recent sync shows that no news is missing. If not, send one. */
bool allowance_is_current(struct allowance *allowance, msec_t when_ms);
/* Ask now for what the next write to that path will need. */
void allowance_prepare(struct allowance *allowance, struct bytes path, msec_t when_ms);

/* Return whether no limit is near, whatever the old value is. The use is that without one. */
bool allowance_is_ample(struct allowance *allowance, const struct allowance_use *use,
			msec_t when_ms);
enum allowance_verdict allowance_judge(struct allowance *allowance, const struct allowance_use *use,
				       msec_t when_ms);

/* A dry run of that use has succeeded. If it exceeds a quota, the server does not enforce that. */
void allowance_note_accepted(struct allowance *allowance, const struct allowance_use *use);
/* The mount has made a write that has added at most that much. */
void allowance_note_used(struct allowance *allowance, const struct allowance_use *use);

#endif
