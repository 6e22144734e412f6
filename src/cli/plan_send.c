/* The steps become transactions: one multi if they fit, and otherwise a series. */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/plan.h"
#include "src/zk/code.h"
#include "src/zk/counter.h"
#include "src/zk/opcode.h"

enum {
	/* A plan that is not atomic anyway keeps its transactions short. */
	BATCH_COUNT_MAX = 1000,
	/* Each conflict sends a multi again, so after a few the multis get still shorter. */
	CONFLICTS_FEW = 8,
	CONTENDED_BATCH_COUNT_MAX = 50,
	SETS_OF_ACLS_AHEAD = 64,
};

/* ---- the size of a transaction ---- */

/* How many of the next steps form one multi. Joined steps are separated only if they can't fit. */
static size_t count_fitting(const struct plan *plan, size_t count_max)
{
	const struct plan_step *steps = plan->steps + plan->done_count;
	size_t count = 0, complete_count = 0, last_create = 0, size = 0;

	for (; plan->done_count + count < plan->step_count; count++) {
		if (!steps[count].is_joined)
			complete_count = count;
		if (steps[count].verb == PLAN_CREATE)
			last_create = count;
		size += plan_size_of(plan, &steps[count]);
		if (steps[count].verb == PLAN_SET_ACL || size > plan->size_max ||
		    complete_count >= count_max)
			return complete_count > 0 ? complete_count
			       : last_create > 0  ? last_create
						  : count;
		if (steps[count].is_awaited)
			return count + 1;
	}
	return count;
}

static size_t count_sets_of_acls(const struct plan *plan)
{
	const struct plan_step *steps = plan->steps + plan->done_count;
	size_t count = 0;

	while (plan->done_count + count < plan->step_count && count < SETS_OF_ACLS_AHEAD &&
	       steps[count].verb == PLAN_SET_ACL)
		if (steps[count++].is_awaited)
			break;
	return count;
}

bool plan_may_be_split(const struct plan *plan)
{
	size_t count_max = plan->is_missing_only ? CONTENDED_BATCH_COUNT_MAX : SIZE_MAX;

	return plan->step_count > 1 && count_fitting(plan, count_max) < plan->step_count;
}

static int give_up_atomicity(struct plan *plan, const char *why)
{
	if (plan->is_publication && !plan->is_forced)
		return shell_fail(
			plan->shell,
			"This %s cannot be one transaction, because %s; --force accepts that",
			plan->name, why);
	if (plan->fits_one_multi && plan->step_count > 1)
		(void)shell_fail(
			plan->shell,
			"This %s is not atomic: it takes several transactions, because %s.\n"
			"If it is interrupted, run: %s",
			plan->name, why, plan->command);
	plan->is_one_multi = plan->fits_one_multi = false;
	return SHELL_OK;
}

int plan_check_atomicity(struct plan *plan)
{
	size_t size = 0, count = 0;

	for (size_t i = 0; i < plan->step_count; i++) {
		if (plan->steps[i].verb != PLAN_SET_ACL) {
			size += plan_size_of(plan, &plan->steps[i]);
			count++;
		}
	}
	plan->fits_one_multi = true;
	plan->is_one_multi = count == plan->step_count;
	if (!plan->is_one_multi && !plan->is_publication)
		return give_up_atomicity(plan, "a multi cannot set ACLs");
	if (size > plan->size_max && count > 1)
		return give_up_atomicity(plan, "it is too large for one multi");
	return SHELL_OK;
}

/* ---- failures ---- */

static int fail_step(struct plan *plan, const struct plan_step *step, const struct answer *answer)
{
	struct shell *shell = plan->shell;
	char *path =
		bytes_dup(session_path_inside(shell->session, bytes_of_text(step->znode->path)));
	int32_t code = answer->code;

	plan->is_in_doubt |=
		code == ZK_CONNECTIONLOSS || code == ZK_SESSIONEXPIRED || answer->reason;
	if (code == ZK_NONODE && step->verb == PLAN_CREATE && step->znode == plan->znodes &&
	    !step->znode->now.exists) {
		(void)shell_fail(shell, "%s: its parent does not exist; %s the parent", path,
				 plan->is_publication ? "create" : "revert");
	} else if (code == ZK_BADVERSION || code == ZK_NODEEXISTS || code == ZK_NONODE ||
		   code == ZK_NOTEMPTY) {
		if (plan->is_publication)
			plan_note_conflict(plan, plan->znodes,
					   "other clients keep changing this subtree");
		else if (code == ZK_NONODE && step->verb == PLAN_CREATE)
			(void)shell_fail(shell,
					 "%s: its parent was deleted meanwhile; run the %s again",
					 path, plan->name);
		else
			plan_note_conflict(plan, step->znode,
					   "another client has changed it meanwhile");
	} else if (code == ZK_INVALIDACL && step->verb == PLAN_ADVANCE) {
		(void)shell_fail(shell, "%s: the new leader cannot raise its sequence counter",
				 path);
	} else {
		(void)shell_fail_code(shell, answer, path);
		command_explain_ttl(shell, code, step->znode->wanted.flags);
	}
	free(path);
	return SHELL_FAILED;
}

static int replan_or_fail(struct plan *plan, struct plan_step step, const struct answer *answer)
{
	if (plan->is_missing_only && plan_give_way(plan, step, answer->code))
		return SHELL_OK;
	if (answer->code == ZK_QUOTAEXCEEDED && plan_shrink_first(plan))
		return give_up_atomicity(plan, "it must first free space in a quota");
	return fail_step(plan, &step, answer);
}

/* ---- values and children ---- */

static const struct plan_step *step_of_part(const struct plan_step *steps, size_t count,
					    size_t part)
{
	size_t step = 0;

	for (size_t end = 0; step + 1 < count; step++) {
		end += plan_count_parts(&steps[step]);
		if (part < end)
			break;
	}
	return &steps[step];
}

static void record(struct plan *plan, const struct answer *answer)
{
	plan->zxids = mem_grow(plan->zxids, plan->zxid_count, &plan->zxid_capacity, sizeof(zxid_t));
	plan->zxids[plan->zxid_count++] = answer->is_resolved ? 0 : answer->zxid;
}

static void complete_steps(struct plan *plan, size_t count, const struct answer *answer)
{
	bool has_write = false;

	for (size_t i = 0; i < count; i++) {
		const struct plan_step *step = &plan->steps[plan->done_count++];

		if (step->verb == PLAN_CREATE)
			plan->znodes[step->znode - plan->znodes].new_czxid = answer->zxid;
		has_write |= step->verb != PLAN_ADVANCE;
	}
	if (has_write)
		record(plan, answer);
}

/* A request with a value that could not be read back is released. */
static bool is_whole(const struct plan *plan, struct zk_request *request)
{
	if (plan_check_store(plan) != SHELL_OK)
		zk_request_release(request);
	return !plan->store.error;
}

static int send_multi(struct plan *plan, const struct plan_step *steps, size_t count)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;
	size_t part;

	zk_request_multi_begin(&request);
	for (size_t i = 0; i < count; i++)
		plan_append_part(plan, &request, &steps[i]);
	if (plan->is_publication && plan->fits_one_multi)
		plan_append_checks(plan, &request);
	zk_request_multi_end(&request);
	if (!is_whole(plan, &request))
		return SHELL_FAILED;
	session_begin(plan->shell->session, &request, &answer);
	if (session_wait_multi(plan->shell->session, &answer, &part) == ZK_OK)
		complete_steps(plan, count, &answer);
	else
		status = replan_or_fail(plan, *step_of_part(steps, count, part), &answer);
	answer_release(&answer);
	return status;
}

static int send_alone(struct plan *plan, const struct plan_step *step)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	plan_build_alone(plan, &request, step);
	if (!is_whole(plan, &request))
		return SHELL_FAILED;
	if (session_ask(plan->shell->session, &request, &answer) == ZK_OK)
		complete_steps(plan, 1, &answer);
	else
		status = replan_or_fail(plan, *step, &answer);
	answer_release(&answer);
	return status;
}

/* ---- ACLs, and the notices that tell mounts of them (src/zk/rename_marker.h) ---- */

static bool changes_attrs(const struct plan_znode *znode)
{
	return znode->acl_differs &&
	       !bytes_equal(attrs_text_of(&znode->wanted.acls), attrs_text_of(&znode->now.acls));
}

/* A first child would make a container removable. */
static bool takes_notice(const struct plan_znode *znode, bool is_in_parent)
{
	const struct plan_side *now = &znode->now;

	if (is_in_parent)
		return strcmp(znode->path, "/") != 0;
	return now->flags != ZK_CONTAINER || zk_counter_of(&now->stat) > 0;
}

/* Each notice that is delivered is no longer due. */
static void send_notices(struct plan *plan, const struct plan_step *steps, bool is_due[],
			 size_t count, bool is_in_parent)
{
	struct session *session = plan->shell->session;
	struct answer answers[SETS_OF_ACLS_AHEAD];
	struct zk_request request;
	size_t part;

	for (size_t i = 0; i < count; i++) {
		if (!is_due[i] || !takes_notice(steps[i].znode, is_in_parent))
			continue;
		plan_build_notice(plan, &request, &steps[i], is_in_parent);
		session_begin(session, &request, &answers[i]);
	}
	for (size_t i = 0; i < count; i++) {
		if (!is_due[i] || !takes_notice(steps[i].znode, is_in_parent))
			continue;
		is_due[i] = session_wait_multi(session, &answers[i], &part) != ZK_OK;
		answer_release(&answers[i]);
	}
}

static void tell_mounts(struct plan *plan, const struct plan_step *steps, bool is_due[],
			size_t count)
{
	send_notices(plan, steps, is_due, count, false);
	send_notices(plan, steps, is_due, count, true);
	for (size_t i = 0; i < count; i++)
		if (is_due[i] && !steps[i].is_temporary)
			plan_note(plan, steps[i].znode,
				  "mounts could not be told of its mode; run sync on their "
				  "directories");
}

/* The steps do not depend on each other, so they are in flight together. */
static int send_acls(struct plan *plan, const struct plan_step *steps, size_t count)
{
	struct session *session = plan->shell->session;
	struct answer answers[SETS_OF_ACLS_AHEAD];
	bool needs_notice[SETS_OF_ACLS_AHEAD] = {false};
	int status = SHELL_OK;

	for (size_t i = 0; i < count; i++) {
		struct zk_request request;

		plan_build_alone(plan, &request, &steps[i]);
		session_begin(session, &request, &answers[i]);
	}
	for (size_t i = 0; i < count; i++) {
		int32_t code = session_wait(session, &answers[i]);

		if (code == ZK_OK || (code == ZK_NONODE && plan->is_missing_only)) {
			plan->done_count++;
			record(plan, &answers[i]);
			needs_notice[i] = changes_attrs(steps[i].znode);
		} else if (status == SHELL_OK) {
			status = fail_step(plan, &steps[i], &answers[i]);
		}
		answer_release(&answers[i]);
	}
	tell_mounts(plan, steps, needs_notice, count);
	return status;
}

/* ---- all steps ---- */

static int send_next(struct plan *plan, size_t count_max)
{
	const struct plan_step *steps = &plan->steps[plan->done_count];
	size_t count = count_fitting(plan, count_max);

	if (steps->verb == PLAN_SET_ACL)
		return send_acls(plan, steps, count_sets_of_acls(plan));
	if (count == 0 && steps->verb != PLAN_ADVANCE)
		return send_alone(plan, steps);
	return send_multi(plan, steps, count > 0 ? count : 1);
}

int plan_send(struct plan *plan)
{
	size_t count_max = plan->fits_one_multi ? SIZE_MAX : BATCH_COUNT_MAX, conflict_count = 0;

	while (plan->done_count < plan->step_count) {
		size_t done_count = plan->done_count;

		if (send_next(plan, count_max) != SHELL_OK)
			return SHELL_FAILED;
		if (plan->done_count == done_count && ++conflict_count == CONFLICTS_FEW) {
			/* Only --missing gets here, which is no publication. */
			(void)give_up_atomicity(plan,
						"other clients keep changing the same znodes");
			count_max = CONTENDED_BATCH_COUNT_MAX;
		}
		shell_show_progress(plan->shell, "Wrote", plan->done_count, plan->step_count);
	}
	return SHELL_OK;
}
