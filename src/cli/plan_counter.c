/*
 * The sequence counter of a new znode is 0, so it would give out the numbers of its predecessors
 * again. A zkfsd leader raises the counter in one step (src/zk/counter.h). With any other leader,
 * each number takes the create and the delete of a child.
 */
#include "src/base/number.h"
#include "src/cli/past_log.h"
#include "src/cli/plan.h"
#include "src/zk/code.h"
#include "src/zk/counter.h"
#include "src/zk/opcode.h"

enum { SEQUENCE_SIZE = 10, ADVANCE_COUNT_MAX = 100000 };

#define MAY_REPEAT "its sequence numbers may repeat, because "

bool plan_is_numbered(const struct plan_znode *znode)
{
	size_t size = strlen(znode->path);

	return size > SEQUENCE_SIZE &&
	       strspn(znode->path + size - SEQUENCE_SIZE, "0123456789") == SEQUENCE_SIZE;
}

static int32_t counter_of(const struct plan_side *side)
{
	return side->exists ? zk_counter_of(&side->stat) : 0;
}

static int32_t highest_counter(const struct plan_znode *znode)
{
	return (int32_t)number_max(znode->wanted.lost_counter,
				   number_max(counter_of(&znode->wanted), counter_of(&znode->now)));
}

static int skip_change(const struct zk_past_change *change, void *data)
{
	return SHELL_OK;
}

/* Members that were down together have the same gap. The walk takes a path that has no changes. */
static bool are_gaps_covered(struct plan *plan)
{
	struct past_log log = {.path = bytes_of_text(ZK_PAST_AT_PATH),
			       .first_zxid = plan->then_zxid + 1};

	if (!plan->are_gaps_covered)
		plan->are_gaps_covered =
			past_log_walk(plan->shell, &log, skip_change, NULL) == SHELL_OK &&
			!log.has_missed;
	return plan->are_gaps_covered;
}

void plan_complete_counter(struct plan *plan, struct plan_znode *znode, zxid_t zxid)
{
	const struct zk_past_question question = {.kind = ZK_PAST_ZNODE,
						  .when = {ZK_WHEN_ZXID, zxid},
						  .path = bytes_of_text(znode->path),
						  .parts = ZK_PAST_COUNTER};
	struct plan_side *wanted = &znode->wanted;
	struct past_answer answer;
	bool has_second = false;

	if (wanted->flags == ZK_EPHEMERAL ||
	    (znode->now.exists && znode->now.stat.czxid == wanted->stat.czxid) ||
	    (plan->is_unbroken && wanted->lost_counter >= 0))
		return;
	for (size_t index = 0; past_ask_next(plan->shell, &index, &question, &answer);) {
		if (answer.past.status == ZK_PAST_OK) {
			wanted->lost_counter = (int32_t)number_max(wanted->lost_counter,
								   answer.past.znode.lost_counter);
			has_second = true;
		}
		answer_release(&answer.wire);
	}
	if (wanted->lost_counter < 0 || plan->has_noted_gap ||
	    (has_second && are_gaps_covered(plan)))
		return;
	plan->has_noted_gap = true;
	plan_warn(plan, znode,
		  MAY_REPEAT "this server has a gap in its history; list all members in -server");
}

static int take_newest(const struct zk_past_change *change, void *data)
{
	*(zxid_t *)data = change->zxid;
	return PAST_LOG_STOP;
}

/* Each search is a round trip, so one is made only where the application can have used numbers. */
void plan_find_lost_counter(struct plan *plan, struct plan_znode *znode)
{
	const struct plan_znode *parent = &plan->znodes[znode->parent];
	struct past_log log = {.path = bytes_of_text(znode->path), .last_zxid = plan->now_zxid};
	struct zk_past_question question = {
		.kind = ZK_PAST_ZNODE, .path = log.path, .parts = ZK_PAST_COUNTER};
	struct past_answer answer;
	zxid_t zxid = 0;

	if (!plan->has_history || !plan_creates(znode) ||
	    (counter_of(&znode->wanted) == 0 && bytes_size(znode->wanted.data) > 0) ||
	    (znode != parent && !parent->now.exists && parent->wanted.lost_counter == 0) ||
	    past_log_walk(plan->shell, &log, take_newest, &zxid) != SHELL_OK || zxid == 0)
		return;
	question.when = (struct zk_when){ZK_WHEN_ZXID, zxid - 1};
	if (past_ask(plan->shell, &question, &answer) == ZK_PAST_OK)
		znode->wanted.lost_counter = (int32_t)number_max(answer.past.znode.lost_counter, 0);
	answer_release(&answer.wire);
}

/* Every leader refuses a negative counter. Only one without the extension blames the ACL. */
static bool leader_raises(struct plan *plan)
{
	struct session *session = plan->shell->session;
	struct zk_request request;
	struct answer answer;
	size_t part;

	if (plan->leader == PLAN_LEADER_UNKNOWN) {
		zk_request_multi_begin(&request);
		zk_request_multi_raise(&request, bytes_of_text("/.zkcli-revert"), -1);
		zk_request_multi_end(&request);
		request.intent = ZK_INTENT_AGAIN;
		session_begin(session, &request, &answer);
		plan->leader = session_wait_multi(session, &answer, &part) == ZK_INVALIDACL
				       ? PLAN_LEADER_IS_PLAIN
				       : PLAN_LEADER_RAISES;
		answer_release(&answer);
	}
	return plan->leader == PLAN_LEADER_RAISES;
}

bool plan_fits_counter(const struct plan *plan, const struct plan_znode *znode, int32_t child_count)
{
	const struct plan_step create = {.verb = PLAN_CREATE, .znode = znode};
	const struct plan_step advance = {
		.verb = PLAN_ADVANCE, .znode = znode, .child_count = child_count};

	return !plan_creates(znode) ||
	       plan_size_of(plan, &create) + plan->own_entry.size + plan_size_of(plan, &advance) <=
		       plan->size_max;
}

static void plan_raise(struct plan *plan, struct plan_znode *znode, int32_t counter)
{
	bool is_split = !plan_fits_counter(plan, znode, 1);

	znode->raise_to = counter;
	if (is_split)
		plan_warn(plan, znode,
			  MAY_REPEAT "its value and its counter do not fit in one multi");
	if (is_split || !plan_creates(znode))
		znode->needed_perms |= ZK_PERM_ADMIN;
}

static void plan_advance(struct plan *plan, struct plan_znode *znode, int32_t count,
			 const char *why)
{
	const int32_t perms = ZK_PERM_CREATE | ZK_PERM_DELETE;
	bool is_possible =
		count <= ADVANCE_COUNT_MAX &&
		(plan_creates(znode) || znode->acl_differs || plan_grants(&znode->now, perms));

	if (!is_possible || !plan_fits_counter(plan, znode, count))
		plan_warn(plan, znode, why);
	if (is_possible) {
		znode->advance_count = count;
		znode->needed_perms |= perms;
	}
}

/* An application's container comes and goes, and begins at 0 each time. */
static bool may_lack_numbers(const struct plan_znode *znode)
{
	if (plan_creates(znode))
		return true;
	return znode->wanted.exists && !znode->is_left && !znode->is_same &&
	       (znode->wanted.flags != ZK_CONTAINER || znode->now.flags != ZK_CONTAINER ||
		znode->created_count > 0);
}

void plan_counter(struct plan *plan, struct plan_znode *znode)
{
	const struct plan_side *wanted = &znode->wanted;
	int32_t present = plan_creates(znode) ? 0 : counter_of(&znode->now);
	int32_t highest = highest_counter(znode);

	if (!may_lack_numbers(znode))
		return;
	if (wanted->lost_counter < 0)
		plan_warn(plan, znode, MAY_REPEAT "this server has a gap in its history");
	/* Restored children advance the counter too, but too late to protect their numbers. */
	if (highest - present <= (znode->gets_numbered_child ? 0 : znode->created_count))
		return;
	if (!plan_creates(znode) && !plan_grants(&znode->now, ZK_PERM_ADMIN))
		plan_advance(plan, znode, highest - present,
			     MAY_REPEAT "you lack the admin permission");
	else if (!leader_raises(plan))
		plan_advance(plan, znode, highest - present,
			     MAY_REPEAT "the leader is Apache ZooKeeper");
	else
		plan_raise(plan, znode, highest);
	if (plan_creates(znode) && wanted->flags == ZK_CONTAINER && znode->created_count == 0)
		plan_note(plan, znode,
			  "is an empty container that has had children, so the leader will "
			  "remove it again");
}

void plan_early_counter(struct plan *plan, struct plan_znode *znode)
{
	if (plan_creates(znode) && highest_counter(znode) > 0 &&
	    plan_fits_counter(plan, znode, 1) && leader_raises(plan))
		znode->raise_to = highest_counter(znode);
}
