/*
 * A znode that is deleted and created again can have the version that was surveyed, and not every
 * write can check the czxid (zk_request_expect). The log of the subtree shows such a replacement.
 */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/plan.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

/* An existing znode that the plan writes, or whose counter or mode protects new descendants. */
struct target {
	struct bytes path;
	const struct plan_znode *znode;
	bool is_settled; /* The log has shown the plan's write, or a conflict. */
	bool is_gone;
};

struct guard {
	struct plan *plan;
	const char *text;
	struct target *targets; /* sorted */
	size_t count;
	int replaced_count;
	zxid_t last_zxid; /* of the plan's only transaction, once the log has reached it */
};

static int compare_targets(const void *a, const void *b)
{
	return bytes_compare(((const struct target *)a)->path, ((const struct target *)b)->path);
}

static bool is_written(const struct plan_znode *znode)
{
	return plan_deletes(znode) || znode->data_differs || znode->acl_differs;
}

static bool protects_children(const struct plan_znode *znode)
{
	return znode->now.exists &&
	       (znode->gets_numbered_child || (znode->is_private && znode->changes_below));
}

static void list_targets(struct guard *guard)
{
	const struct plan *plan = guard->plan;

	guard->targets = mem_alloc(plan->znode_count * sizeof(*guard->targets));
	for (size_t i = 0; i < plan->znode_count; i++) {
		const struct plan_znode *znode = &plan->znodes[i];

		if (is_written(znode) || protects_children(znode))
			guard->targets[guard->count++] =
				(struct target){.path = bytes_of_text(znode->path), .znode = znode};
	}
	qsort(guard->targets, guard->count, sizeof(*guard->targets), compare_targets);
}

static struct target *find_unsettled(const struct guard *guard, struct bytes path)
{
	const struct target key = {.path = path};
	struct target *target =
		bsearch(&key, guard->targets, guard->count, sizeof(key), compare_targets);

	return target && !target->is_settled ? target : NULL;
}

static void report(struct guard *guard, struct target *target, const char *text)
{
	target->is_settled = true;
	guard->replaced_count++;
	plan_note_conflict(guard->plan, target->znode, text);
}

static void examine_own_create(struct guard *guard, struct bytes path)
{
	while (path.size > 1) {
		struct target *target;

		path = zk_path_parent(path);
		target = find_unsettled(guard, path);
		if (target && target->is_gone)
			report(guard, target,
			       "another client replaced it before it got its children back; "
			       "check its mode, and run the command again to restore its counter");
	}
}

/* A znode that the plan replaces gets the sequence counter that was surveyed. */
static void examine_other_create(struct guard *guard, struct bytes path)
{
	struct target *target = path.size > 1 ? find_unsettled(guard, zk_path_parent(path)) : NULL;

	if (target && target->znode->is_replaced)
		report(guard, target, "another client has used its sequence counter meanwhile");
}

static void examine(struct guard *guard, const struct zk_past_change *change)
{
	const struct plan *plan = guard->plan;
	const struct zk_client *client = client_session(session_client(plan->shell->session));
	struct target *target = find_unsettled(guard, change->path);

	if (change->session_id == zk_client_session_id(client)) {
		if (plan->is_one_multi)
			guard->last_zxid = change->zxid;
		if (change->opcode == ZK_OP_CREATE)
			examine_own_create(guard, change->path);
		if (target)
			target->is_settled =
				change->opcode != ZK_OP_SET_ACL || !target->znode->data_differs;
	} else if (change->opcode == ZK_OP_CREATE) {
		examine_other_create(guard, change->path);
	} else if (change->opcode == ZK_OP_DELETE && target) {
		target->is_gone = true;
		if (is_written(target->znode) || plan->done_count == 0)
			report(guard, target, guard->text);
	}
}

int plan_find_replaced(struct plan *plan, const char *text)
{
	struct guard guard = {.plan = plan, .text = text, .last_zxid = INT64_MAX};
	struct zk_past_question question = {
		.kind = ZK_PAST_LOG,
		.path = bytes_of_text(plan->znodes->path),
		.is_recursive = true,
		.is_forward = true,
		.cursor = zk_past_after(plan->now_zxid),
	};
	int status = SHELL_OK;

	list_targets(&guard);
	for (bool is_complete = guard.count == 0 || !plan->has_history;
	     status == SHELL_OK && !is_complete;) {
		struct zk_past_change change;
		struct past_answer answer;
		const struct zk_past_log *log = &answer.past.log;

		if (past_ask(plan->shell, &question, &answer) != ZK_PAST_OK)
			status = past_fail(plan->shell, &answer,
					   "Cannot look for concurrent changes");
		for (size_t at = 0; zk_past_changes_next(&log->changes, &at, &change);)
			if (change.zxid <= guard.last_zxid && zk_path_is_valid(change.path))
				examine(&guard, &change);
		question.cursor = log->next;
		is_complete = log->is_complete || log->next.zxid > guard.last_zxid;
		answer_release(&answer.wire);
	}
	free(guard.targets);
	return status == SHELL_OK ? guard.replaced_count : -1;
}
