/*
 * A znode that is deleted and created again can have the version that was surveyed, so a write
 * can't be made conditional on its being the same znode. The log of the subtree tells.
 */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/revert.h"
#include "src/zk/opcode.h"

/* An existing znode that the revert writes. */
struct target {
	struct bytes path;
	const struct revert_znode *znode;
	bool is_settled; /* The log has shown the revert's write, or a conflict. */
};

struct guard {
	const struct revert *revert;
	const char *text;
	struct target *targets; /* sorted */
	size_t count;
	int replaced_count;
	bool is_over; /* The log has reached the revert's only transaction. */
};

static int compare_targets(const void *a, const void *b)
{
	return bytes_compare(((const struct target *)a)->path, ((const struct target *)b)->path);
}

static void list_targets(struct guard *guard)
{
	const struct revert *revert = guard->revert;

	guard->targets = mem_alloc(revert->znode_count * sizeof(*guard->targets));
	for (size_t i = 0; i < revert->znode_count; i++) {
		const struct revert_znode *znode = &revert->znodes[i];

		if (revert_deletes(znode) || znode->data_differs || znode->acl_differs)
			guard->targets[guard->count++] =
				(struct target){.path = bytes_of_text(znode->path), .znode = znode};
	}
	qsort(guard->targets, guard->count, sizeof(*guard->targets), compare_targets);
}

static void examine(struct guard *guard, const struct zk_past_change *change)
{
	const struct zk_client *client =
		client_session(session_client(guard->revert->shell->session));
	const struct target key = {.path = change->path};
	struct target *target =
		bsearch(&key, guard->targets, guard->count, sizeof(key), compare_targets);

	if (!target || target->is_settled)
		return;
	if (change->session_id == zk_client_session_id(client)) {
		guard->is_over = guard->revert->is_one_multi;
		target->is_settled =
			change->opcode != ZK_OP_SET_ACL || !target->znode->data_differs;
	} else if (change->opcode == ZK_OP_DELETE) {
		target->is_settled = true;
		guard->replaced_count++;
		revert_note(guard->revert, target->znode, guard->text);
	}
}

int revert_find_replaced(const struct revert *revert, const char *text)
{
	struct guard guard = {.revert = revert, .text = text};
	struct zk_past_question question = {
		.kind = ZK_PAST_LOG,
		.path = bytes_of_text(revert->znodes->path),
		.is_recursive = true,
		.is_forward = true,
		.cursor = zk_past_after(revert->now_zxid),
	};
	int status = SHELL_OK;

	list_targets(&guard);
	for (bool is_complete = guard.count == 0; status == SHELL_OK && !is_complete;) {
		struct zk_past_change change;
		struct past_answer answer;
		const struct zk_past_log *log = &answer.past.log;

		if (past_ask(revert->shell, &question, &answer) != ZK_PAST_OK)
			status = past_fail(revert->shell, &answer,
					   "Cannot look for concurrent changes");
		for (size_t at = 0;
		     zk_past_changes_next(&log->changes, &at, &change) && !guard.is_over;)
			examine(&guard, &change);
		question.cursor = log->next;
		is_complete = log->is_complete || guard.is_over;
		answer_release(&answer.wire);
	}
	free(guard.targets);
	return status == SHELL_OK ? guard.replaced_count : -1;
}
