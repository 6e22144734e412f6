/* The steps become transactions: one multi if they fit, and otherwise a series. */
#include <stdlib.h>

#include "src/cli/plan.h"
#include "src/zk/code.h"
#include "src/zk/counter.h"
#include "src/zk/opcode.h"

enum {
	/* A revert that is not atomic anyway keeps its transactions short. */
	BATCH_COUNT_MAX = 1000,
	/* Each conflict sends a multi again, so after a few the multis get still shorter. */
	CONFLICTS_FEW = 8,
	CONTENDED_BATCH_COUNT_MAX = 50,
	SETS_OF_ACLS_AHEAD = 64,
};

/* ---- the size of a transaction ---- */

/* How many of the next steps form one multi. Joined steps are separated only if they can't fit. */
static size_t count_fitting(const struct revert *revert, size_t count_max)
{
	const struct revert_step *steps = revert->steps + revert->done_count;
	size_t count = 0, complete_count = 0, last_create = 0, size = 0;

	for (; revert->done_count + count < revert->step_count; count++) {
		if (!steps[count].is_joined)
			complete_count = count;
		if (steps[count].verb == REVERT_CREATE)
			last_create = count;
		size += revert_size_of(revert, &steps[count]);
		if (steps[count].verb == REVERT_SET_ACL || size > revert->size_max ||
		    complete_count >= count_max)
			return complete_count > 0 ? complete_count
			       : last_create > 0  ? last_create
						  : count;
		if (steps[count].is_awaited)
			return count + 1;
	}
	return count;
}

static size_t count_sets_of_acls(const struct revert *revert)
{
	const struct revert_step *steps = revert->steps + revert->done_count;
	size_t count = 0;

	while (revert->done_count + count < revert->step_count && count < SETS_OF_ACLS_AHEAD &&
	       steps[count].verb == REVERT_SET_ACL)
		if (steps[count++].is_awaited)
			break;
	return count;
}

bool revert_may_be_split(const struct revert *revert)
{
	size_t count_max = revert->is_missing_only ? CONTENDED_BATCH_COUNT_MAX : SIZE_MAX;

	return revert->step_count > 1 && count_fitting(revert, count_max) < revert->step_count;
}

static void give_up_atomicity(struct revert *revert, const char *why)
{
	if (revert->is_one_multi && revert->step_count > 1)
		(void)shell_fail(
			revert->shell,
			"This revert is not atomic: it takes several transactions, because %s.\n"
			"If it is interrupted, run: %s",
			why, revert->command);
	revert->is_one_multi = false;
}

void revert_check_atomicity(struct revert *revert)
{
	revert->is_one_multi = true;
	if (revert->steps[0].verb == REVERT_SET_ACL ||
	    revert->steps[revert->step_count - 1].verb == REVERT_SET_ACL)
		give_up_atomicity(revert, "a multi cannot set ACLs");
	else if (count_fitting(revert, SIZE_MAX) < revert->step_count)
		give_up_atomicity(revert, "it is too large for one multi");
}

/* ---- failures ---- */

static int fail_step(struct revert *revert, const struct revert_step *step,
		     const struct answer *answer)
{
	struct shell *shell = revert->shell;
	char *path =
		bytes_dup(session_path_inside(shell->session, bytes_of_text(step->znode->path)));
	int32_t code = answer->code;

	revert->is_in_doubt |=
		code == ZK_CONNECTIONLOSS || code == ZK_SESSIONEXPIRED || answer->reason;
	if (code == ZK_NONODE && step->verb == REVERT_CREATE) {
		(void)shell_fail(shell, "%s: its parent %s", path,
				 step->znode == revert->znodes
					 ? "does not exist; revert the parent"
					 : "was deleted meanwhile; run the revert again");
	} else if (code == ZK_BADVERSION || code == ZK_NODEEXISTS || code == ZK_NONODE ||
		   code == ZK_NOTEMPTY) {
		(void)shell_fail(shell, "%s: another client has changed it meanwhile", path);
		revert->has_conflict = true;
	} else if (code == ZK_INVALIDACL && step->verb == REVERT_ADVANCE) {
		(void)shell_fail(shell, "%s: the new leader cannot raise its sequence counter",
				 path);
	} else {
		(void)shell_fail_code(shell, answer, path);
	}
	free(path);
	return SHELL_FAILED;
}

static int replan_or_fail(struct revert *revert, struct revert_step step,
			  const struct answer *answer)
{
	if (revert->is_missing_only && revert_give_way(revert, step, answer->code))
		return SHELL_OK;
	if (answer->code == ZK_QUOTAEXCEEDED && revert_shrink_first(revert)) {
		give_up_atomicity(revert, "it must first free space in a quota");
		return SHELL_OK;
	}
	return fail_step(revert, &step, answer);
}

/* ---- values and children ---- */

static const struct revert_step *step_of_part(const struct revert_step *steps, size_t count,
					      size_t part)
{
	size_t step = 0;

	for (size_t end = 0; step + 1 < count; step++) {
		end += revert_count_parts(&steps[step]);
		if (part < end)
			break;
	}
	return &steps[step];
}

static void complete_steps(struct revert *revert, size_t count, zxid_t zxid)
{
	for (size_t i = 0; i < count; i++) {
		const struct revert_step *step = &revert->steps[revert->done_count++];

		if (step->verb == REVERT_CREATE)
			revert->znodes[step->znode - revert->znodes].new_czxid = zxid;
	}
}

static int send_multi(struct revert *revert, const struct revert_step *steps, size_t count)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;
	size_t part;

	zk_request_multi_begin(&request);
	for (size_t i = 0; i < count; i++)
		revert_append_part(revert, &request, &steps[i]);
	zk_request_multi_end(&request);
	session_begin(revert->shell->session, &request, &answer);
	if (session_wait_multi(revert->shell->session, &answer, &part) == ZK_OK)
		complete_steps(revert, count, answer.zxid);
	else
		status = replan_or_fail(revert, *step_of_part(steps, count, part), &answer);
	answer_release(&answer);
	return status;
}

static int send_alone(struct revert *revert, const struct revert_step *step)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	revert_build_alone(revert, &request, step);
	if (session_ask(revert->shell->session, &request, &answer) == ZK_OK)
		complete_steps(revert, 1, answer.zxid);
	else
		status = replan_or_fail(revert, *step, &answer);
	answer_release(&answer);
	return status;
}

/* ---- ACLs, and the notices that tell mounts of them (src/zk/rename_marker.h) ---- */

static bool changes_attrs(const struct revert_znode *znode)
{
	return znode->acl_differs && !bytes_equal(attrs_text_of(&znode->then.znode.acls),
						  attrs_text_of(&znode->now.znode.acls));
}

/* A first child would make a container removable. */
static bool takes_notice(const struct revert_znode *znode, bool is_in_parent)
{
	const struct zk_past_znode *now = &znode->now.znode;

	if (is_in_parent)
		return strcmp(znode->path, "/") != 0;
	return now->flags != ZK_CONTAINER || zk_counter_of(&now->stat) > 0;
}

/* Each notice that is delivered is no longer due. */
static void send_notices(struct revert *revert, const struct revert_step *steps, bool is_due[],
			 size_t count, bool is_in_parent)
{
	struct session *session = revert->shell->session;
	struct answer answers[SETS_OF_ACLS_AHEAD];
	struct zk_request request;
	size_t part;

	for (size_t i = 0; i < count; i++) {
		if (!is_due[i] || !takes_notice(steps[i].znode, is_in_parent))
			continue;
		revert_build_notice(revert, &request, &steps[i], is_in_parent);
		session_begin(session, &request, &answers[i]);
	}
	for (size_t i = 0; i < count; i++) {
		if (!is_due[i] || !takes_notice(steps[i].znode, is_in_parent))
			continue;
		is_due[i] = session_wait_multi(session, &answers[i], &part) != ZK_OK;
		answer_release(&answers[i]);
	}
}

static void tell_mounts(struct revert *revert, const struct revert_step *steps, bool is_due[],
			size_t count)
{
	send_notices(revert, steps, is_due, count, false);
	send_notices(revert, steps, is_due, count, true);
	for (size_t i = 0; i < count; i++)
		if (is_due[i] && !steps[i].is_temporary)
			revert_note(revert, steps[i].znode,
				    "mounts could not be told of its mode; run sync on their "
				    "directories");
}

/* The steps do not depend on each other, so they are in flight together. */
static int send_acls(struct revert *revert, const struct revert_step *steps, size_t count)
{
	struct session *session = revert->shell->session;
	struct answer answers[SETS_OF_ACLS_AHEAD];
	bool needs_notice[SETS_OF_ACLS_AHEAD] = {false};
	int status = SHELL_OK;

	for (size_t i = 0; i < count; i++) {
		struct zk_request request;

		revert_build_alone(revert, &request, &steps[i]);
		session_begin(session, &request, &answers[i]);
	}
	for (size_t i = 0; i < count; i++) {
		int32_t code = session_wait(session, &answers[i]);

		if (code == ZK_OK || (code == ZK_NONODE && revert->is_missing_only)) {
			revert->done_count++;
			needs_notice[i] = changes_attrs(steps[i].znode);
		} else if (status == SHELL_OK) {
			status = fail_step(revert, &steps[i], &answers[i]);
		}
		answer_release(&answers[i]);
	}
	tell_mounts(revert, steps, needs_notice, count);
	return status;
}

/* ---- all steps ---- */

static int send_next(struct revert *revert, size_t count_max)
{
	const struct revert_step *steps = &revert->steps[revert->done_count];
	size_t count = count_fitting(revert, count_max);

	if (steps->verb == REVERT_SET_ACL)
		return send_acls(revert, steps, count_sets_of_acls(revert));
	if (count == 0 && steps->verb != REVERT_ADVANCE)
		return send_alone(revert, steps);
	return send_multi(revert, steps, count > 0 ? count : 1);
}

int revert_send(struct revert *revert)
{
	size_t count_max = revert->is_one_multi ? SIZE_MAX : BATCH_COUNT_MAX, conflict_count = 0;

	while (revert->done_count < revert->step_count) {
		size_t done_count = revert->done_count;

		if (send_next(revert, count_max) != SHELL_OK)
			return SHELL_FAILED;
		if (revert->done_count == done_count && ++conflict_count == CONFLICTS_FEW) {
			give_up_atomicity(revert, "other clients keep changing the same znodes");
			count_max = CONTENDED_BATCH_COUNT_MAX;
		}
	}
	return SHELL_OK;
}
