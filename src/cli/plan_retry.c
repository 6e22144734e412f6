/* A refused multi has changed nothing, so the plan can go on with other steps. */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/plan.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/quota_text.h"

/* ---- other clients ---- */

static bool is_within(const struct plan_step *step, const struct plan_znode *znode)
{
	return zk_path_is_within(bytes_of_text(step->znode->path), bytes_of_text(znode->path));
}

/* The other client's znode still gets the old counter and the old children. */
static bool overwrites(const struct plan_step *step, const struct plan_znode *znode)
{
	return step->znode == znode && step->verb != PLAN_ADVANCE;
}

static void drop_steps(struct plan *plan, const struct plan_znode *znode,
		       bool (*matches)(const struct plan_step *step,
				       const struct plan_znode *znode))
{
	size_t count = plan->done_count;

	for (size_t i = count; i < plan->step_count; i++)
		if (!matches(&plan->steps[i], znode))
			plan->steps[count++] = plan->steps[i];
	plan->step_count = count;
}

bool plan_give_way(struct plan *plan, struct plan_step failed, int32_t code)
{
	const struct plan_znode *znode = failed.znode;
	bool is_create = failed.verb == PLAN_CREATE;

	if (code == ZK_NODEEXISTS && is_create) {
		if (znode->changes_below && plan_is_private(&znode->wanted) && !plan->is_forced) {
			plan_note(plan, znode, "was private, and its new mode is not known");
			return false;
		}
		plan_note(plan, znode,
			  "another client has created it meanwhile, so it stays as it is");
		drop_steps(plan, znode, overwrites);
		return true;
	}
	if (code != ZK_NONODE && code != ZK_NOCHILDRENFOREPHEMERALS)
		return false;
	if (is_create)
		znode = &plan->znodes[znode->parent];
	/* The leader removes containers, which says nothing about what clients want. */
	if (znode == plan->znodes || znode->now.flags == ZK_CONTAINER)
		return false;
	plan_note(plan, znode,
		  "was deleted or replaced meanwhile, so nothing more is restored below it");
	drop_steps(plan, znode, is_within);
	return true;
}

/* ---- quotas: a leader checks each part of a multi against the usage before the multi ---- */

static int64_t added_size(const struct plan_step *step)
{
	int64_t old = step->znode->wanted.stat.data_length;
	int64_t present = step->znode->now.stat.data_length;

	switch (step->verb) {
	case PLAN_CREATE:
		return old;
	case PLAN_DELETE:
		return -present;
	case PLAN_SET:
		return old - present;
	default:
		return 0;
	}
}

static bool shrinks(const struct plan_step *step)
{
	return step->verb == PLAN_DELETE || added_size(step) < 0;
}

static bool fits_quota(const struct plan *plan, struct bytes top)
{
	struct quota limits, used;
	int64_t count = 0, size = 0;

	if (!command_read_quota(plan->shell, top, &limits, &used) || used.count < 0 ||
	    used.bytes < 0)
		return true;
	for (size_t i = plan->done_count; i < plan->step_count; i++) {
		const struct plan_step *step = &plan->steps[i];

		if (zk_path_is_within(bytes_of_text(step->znode->path), top)) {
			count += (step->verb == PLAN_CREATE) - (step->verb == PLAN_DELETE);
			size += added_size(step);
		}
	}
	return (limits.count_hard < 0 || count <= limits.count_hard - used.count) &&
	       (limits.bytes_hard < 0 || size <= limits.bytes_hard - used.bytes);
}

static bool fits_quotas(const struct plan *plan)
{
	for (struct bytes path = bytes_of_text(plan->znodes->path); path.size > 1;
	     path = zk_path_parent(path))
		if (!fits_quota(plan, path))
			return false;
	for (size_t i = 1; i < plan->znode_count; i++) {
		const struct plan_znode *znode = &plan->znodes[i];

		if ((plan_creates(znode) || znode->data_differs || znode->changes_below) &&
		    !fits_quota(plan, bytes_of_text(znode->path)))
			return false;
	}
	return true;
}

bool plan_shrink_first(struct plan *plan)
{
	struct plan_step *steps = plan->steps + plan->done_count, *others;
	size_t count = plan->step_count - plan->done_count, first_count = 0, other_count = 0;

	if (!fits_quotas(plan))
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
