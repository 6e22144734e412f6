/* A refused multi has changed nothing, so the revert can go on with another plan. */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/plan.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/quota_text.h"

/* ---- other clients ---- */

static bool is_within(const struct revert_step *step, const struct revert_znode *znode)
{
	return zk_path_is_within(bytes_of_text(step->znode->path), bytes_of_text(znode->path));
}

/* The other client's znode still gets the old counter and the old children. */
static bool overwrites(const struct revert_step *step, const struct revert_znode *znode)
{
	return step->znode == znode && step->verb != REVERT_ADVANCE;
}

static void drop_steps(struct revert *revert, const struct revert_znode *znode,
		       bool (*matches)(const struct revert_step *step,
				       const struct revert_znode *znode))
{
	size_t count = revert->done_count;

	for (size_t i = count; i < revert->step_count; i++)
		if (!matches(&revert->steps[i], znode))
			revert->steps[count++] = revert->steps[i];
	revert->step_count = count;
}

bool revert_give_way(struct revert *revert, struct revert_step failed, int32_t code)
{
	const struct revert_znode *znode = failed.znode;
	bool is_create = failed.verb == REVERT_CREATE;

	if (code == ZK_NODEEXISTS && is_create) {
		if (znode->changes_below && revert_is_private(&znode->then) && !revert->is_forced) {
			revert_note(revert, znode, "was private, and its new mode is not known");
			return false;
		}
		revert_note(revert, znode,
			    "another client has created it meanwhile, so it stays as it is");
		drop_steps(revert, znode, overwrites);
		return true;
	}
	if (code != ZK_NONODE && code != ZK_NOCHILDRENFOREPHEMERALS)
		return false;
	if (is_create)
		znode = &revert->znodes[znode->parent];
	/* The leader removes containers, which says nothing about what clients want. */
	if (znode == revert->znodes || znode->now.znode.flags == ZK_CONTAINER)
		return false;
	revert_note(revert, znode,
		    "was deleted or replaced meanwhile, so nothing more is restored below it");
	drop_steps(revert, znode, is_within);
	return true;
}

/* ---- quotas: a leader checks each part of a multi against the usage before the multi ---- */

static int64_t added_size(const struct revert_step *step)
{
	int64_t old = step->znode->then.znode.stat.data_length;
	int64_t present = step->znode->now.znode.stat.data_length;

	switch (step->verb) {
	case REVERT_CREATE:
		return old;
	case REVERT_DELETE:
		return -present;
	case REVERT_SET:
		return old - present;
	default:
		return 0;
	}
}

static bool shrinks(const struct revert_step *step)
{
	return step->verb == REVERT_DELETE || added_size(step) < 0;
}

static bool fits_quota(const struct revert *revert, struct bytes top)
{
	struct quota limits, used;
	int64_t count = 0, size = 0;

	if (!command_read_quota(revert->shell, top, &limits, &used) || used.count < 0 ||
	    used.bytes < 0)
		return true;
	for (size_t i = revert->done_count; i < revert->step_count; i++) {
		const struct revert_step *step = &revert->steps[i];

		if (zk_path_is_within(bytes_of_text(step->znode->path), top)) {
			count += (step->verb == REVERT_CREATE) - (step->verb == REVERT_DELETE);
			size += added_size(step);
		}
	}
	return (limits.count_hard < 0 || count <= limits.count_hard - used.count) &&
	       (limits.bytes_hard < 0 || size <= limits.bytes_hard - used.bytes);
}

static bool fits_quotas(const struct revert *revert)
{
	for (struct bytes path = bytes_of_text(revert->znodes->path); path.size > 1;
	     path = zk_path_parent(path))
		if (!fits_quota(revert, path))
			return false;
	for (size_t i = 1; i < revert->znode_count; i++) {
		const struct revert_znode *znode = &revert->znodes[i];

		if ((revert_creates(znode) || znode->data_differs || znode->changes_below) &&
		    !fits_quota(revert, bytes_of_text(znode->path)))
			return false;
	}
	return true;
}

bool revert_shrink_first(struct revert *revert)
{
	struct revert_step *steps = revert->steps + revert->done_count, *others;
	size_t count = revert->step_count - revert->done_count, first_count = 0, other_count = 0;

	if (!fits_quotas(revert))
		return false;
	others = mem_alloc(count * sizeof(*others));
	for (size_t i = 0; i < count; i++) {
		if (shrinks(&steps[i]))
			steps[first_count++] = steps[i];
		else
			others[other_count++] = steps[i];
	}
	memcpy(steps + first_count, others, other_count * sizeof(*others));
	free(others);
	if (first_count == 0 || steps[first_count - 1].is_awaited)
		return false;
	steps[first_count - 1].is_awaited = true;
	return true;
}
