#ifndef FS_SKIP_H
#define FS_SKIP_H

#include "fs/core/fs.h"

/*
 * A renamed znode is a new one, whose sequence counter (src/zk/counter.h) would count only its
 * present children. So the multi of the rename skips the other numbers, right after the create.
 *
 * A zkfsd as the leader raises the counter in one step. For Apache's server it is padded: a child
 * is created and deleted for each number. That takes space in the request and permissions,
 * so a rename insists on it only for a queue, which is a znode with a sequential child. It pads
 * another znode by at most SKIP_PADS_MAX, and only if that has children or no value.
 */
enum { SKIP_PADS_MAX = 1000 };

/* How one rename skips numbers. It begins zeroed, and lasts through all tries. */
struct skip_plan {
	bool is_raise_refused;
	bool is_for_queues_only;
	bool is_used; /* by the latest multi: the caller clears it before it builds one */
};

/* Return whether a znode with this Stat may have given the name to a sequential child. */
bool skip_is_sequential(const struct zk_stat *parent, struct bytes name);

/* Return how many numbers a new znode with the same children lacks. */
int32_t skip_count(const struct zk_stat *stat);

/* Return how many of them the plan skips. */
int32_t skip_choose(const struct skip_plan *plan, const struct fs *fs, const struct zk_stat *stat,
		    bool is_queue);
/* Skip them for the new znode at path. Padding ends early once the multi is too large. */
void skip_append(struct skip_plan *plan, const struct fs *fs, struct zk_request *multi,
		 struct bytes path, int32_t count);

/* The multi is too large, or was refused. True: the plan has changed, so try again. */
bool skip_after_overflow(struct skip_plan *plan);
bool skip_after_refusal(struct skip_plan *plan, int32_t code);

#endif
