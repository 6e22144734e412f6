#ifndef FS_PAST_H
#define FS_PAST_H

#include "fs/core/fs.h"
#include "src/base/error.h"

/*
 * The servers' history in the mount:
 *
 *	.zkfs/at/WHEN/     the tree below the mount's root at that moment, read-only (at.h)
 *	.zkfs/since/WHEN   the lines of .zkfs/events from that moment on (since.h)
 *
 * The past never changes, and no event or write concerns it. So it has inodes (old.h) and a cache
 * of its own, and fs/past_ops.c passes their requests here by their nodeids. These inodes also
 * serve a view that needs no history:
 *
 *	.zkfs/stale/       the tree as it is, or as it was last known without a quorum (latest.h)
 *
 *	ask           sends a question to the server, and reports why one has failed
 *	old           the inodes
 *	latest_ask    reads a znode for .zkfs/stale, with or without a quorum
 *	latest        the inodes of .zkfs/stale
 *	old_answer.c  what the server has said about the others, and read-ahead
 *	visit         today's modes, which restrict the past too
 *	at            attributes, links, files and directories
 *	at_lookup.c   names, and which zxid a WHEN stands for
 *	since         the stream of changes
 */
struct past {
	struct fs *fs;
	struct latest_source *latest;
	struct map by_id;
	struct map by_key;
	uint64_t nodeid_next;
	struct list kept; /* struct old, the least recently used first */
	size_t kept_size;
	size_t size; /* of all old nodes, with the values and lists that the cache keeps */
	struct list askings;
	struct list streams; /* struct since */
	struct list opened;  /* struct at_handle */
	uv_timer_t tick;     /* runs while something is kept, or a stream is open */
	struct loop_hook hook;
	uint64_t event_count;  /* of the mount, when the streams looked last */
	struct error refusal;  /* why the last question has failed; for .zkfs/status */
	msec_t logged_ms;      /* when the current second of the log began */
	unsigned logged_count; /* in that second */
	bool is_closing;
};

#define PAST_NODEID_FIRST (UINT64_C(1) << 62)

static inline bool past_owns(uint64_t nodeid)
{
	return nodeid >= PAST_NODEID_FIRST;
}

struct past *past_new(struct fs *fs);
/* Call it after the client is gone. NULL is fine. */
void past_free(struct past *past);

#endif
