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

bool revert_is_numbered(const struct revert_znode *znode)
{
	size_t size = strlen(znode->path);

	return size > SEQUENCE_SIZE &&
	       strspn(znode->path + size - SEQUENCE_SIZE, "0123456789") == SEQUENCE_SIZE;
}

static int32_t counter_of(const struct revert_side *side)
{
	return side->exists ? zk_counter_of(&side->znode.stat) : 0;
}

static int32_t highest_counter(const struct revert_znode *znode)
{
	return (int32_t)number_max(znode->then.znode.lost_counter,
				   number_max(counter_of(&znode->then), counter_of(&znode->now)));
}

static int skip_change(const struct zk_past_change *change, void *data)
{
	return SHELL_OK;
}

/* Members that were down together have the same gap. The walk takes a path that has no changes. */
static bool are_gaps_covered(struct revert *revert)
{
	struct past_log log = {.path = bytes_of_text(ZK_PAST_AT_PATH),
			       .first_zxid = revert->then_zxid + 1};

	if (!revert->are_gaps_covered)
		revert->are_gaps_covered =
			past_log_walk(revert->shell, &log, skip_change, NULL) == SHELL_OK &&
			!log.has_missed;
	return revert->are_gaps_covered;
}

void revert_complete_counter(struct revert *revert, struct revert_znode *znode)
{
	const struct zk_past_question question = {.kind = ZK_PAST_ZNODE,
						  .when = {ZK_WHEN_ZXID, revert->then_zxid},
						  .path = bytes_of_text(znode->path),
						  .parts = ZK_PAST_COUNTER};
	struct zk_past_znode *then = &znode->then.znode;
	struct past_answer answer;
	bool has_second = false;

	if (!znode->then.exists || znode->is_left || then->flags == ZK_EPHEMERAL ||
	    (znode->now.exists && znode->now.znode.stat.czxid == then->stat.czxid) ||
	    (revert->is_unbroken && then->lost_counter >= 0))
		return;
	for (size_t index = 0; past_ask_next(revert->shell, &index, &question, &answer);) {
		if (answer.past.status == ZK_PAST_OK) {
			then->lost_counter = (int32_t)number_max(then->lost_counter,
								 answer.past.znode.lost_counter);
			has_second = true;
		}
		answer_release(&answer.wire);
	}
	if (then->lost_counter < 0 || revert->has_noted_gap ||
	    (has_second && are_gaps_covered(revert)))
		return;
	revert->has_noted_gap = true;
	revert_warn(revert, znode,
		    MAY_REPEAT "this server has a gap in its history; list all members in -server");
}

/* Every leader refuses a negative counter. Only one without the extension blames the ACL. */
static bool leader_raises(struct revert *revert)
{
	struct session *session = revert->shell->session;
	struct zk_request request;
	struct answer answer;
	size_t part;

	if (revert->leader == REVERT_LEADER_UNKNOWN) {
		zk_request_multi_begin(&request);
		zk_request_multi_raise(&request, bytes_of_text("/.zkcli-revert"), -1);
		zk_request_multi_end(&request);
		request.intent = ZK_INTENT_AGAIN;
		session_begin(session, &request, &answer);
		revert->leader = session_wait_multi(session, &answer, &part) == ZK_INVALIDACL
					 ? REVERT_LEADER_IS_PLAIN
					 : REVERT_LEADER_RAISES;
		answer_release(&answer);
	}
	return revert->leader == REVERT_LEADER_RAISES;
}

bool revert_fits_counter(const struct revert *revert, const struct revert_znode *znode,
			 int32_t child_count)
{
	const struct revert_step create = {.verb = REVERT_CREATE, .znode = znode};
	const struct revert_step advance = {
		.verb = REVERT_ADVANCE, .znode = znode, .child_count = child_count};

	return !revert_creates(znode) || revert_size_of(revert, &create) + revert->own_entry.size +
							 revert_size_of(revert, &advance) <=
						 revert->size_max;
}

static void plan_raise(struct revert *revert, struct revert_znode *znode, int32_t counter)
{
	bool is_split = !revert_fits_counter(revert, znode, 1);

	znode->raise_to = counter;
	if (is_split)
		revert_warn(revert, znode,
			    MAY_REPEAT "its value and its counter do not fit in one multi");
	if (is_split || !revert_creates(znode))
		znode->needed_perms |= ZK_PERM_ADMIN;
}

static void plan_advance(struct revert *revert, struct revert_znode *znode, int32_t count,
			 const char *why)
{
	const int32_t perms = ZK_PERM_CREATE | ZK_PERM_DELETE;
	bool is_possible =
		count <= ADVANCE_COUNT_MAX &&
		(revert_creates(znode) || znode->acl_differs || revert_grants(&znode->now, perms));

	if (!is_possible || !revert_fits_counter(revert, znode, count))
		revert_warn(revert, znode, why);
	if (is_possible) {
		znode->advance_count = count;
		znode->needed_perms |= perms;
	}
}

/* An application's container comes and goes, and begins at 0 each time. */
static bool may_lack_numbers(const struct revert_znode *znode)
{
	if (revert_creates(znode))
		return true;
	return znode->then.exists && !znode->is_left &&
	       znode->then.znode.stat.czxid != znode->now.znode.stat.czxid &&
	       (znode->then.znode.flags != ZK_CONTAINER || znode->now.znode.flags != ZK_CONTAINER ||
		znode->created_count > 0);
}

void revert_plan_counter(struct revert *revert, struct revert_znode *znode)
{
	const struct zk_past_znode *then = &znode->then.znode;
	int32_t present = revert_creates(znode) ? 0 : counter_of(&znode->now);
	int32_t wanted = highest_counter(znode);

	if (!may_lack_numbers(znode))
		return;
	if (then->lost_counter < 0)
		revert_warn(revert, znode, MAY_REPEAT "this server has a gap in its history");
	/* Restored children advance the counter too, but too late to protect their numbers. */
	if (wanted - present <= (znode->gets_numbered_child ? 0 : znode->created_count))
		return;
	if (!revert_creates(znode) && !revert_grants(&znode->now, ZK_PERM_ADMIN))
		plan_advance(revert, znode, wanted - present,
			     MAY_REPEAT "you lack the admin permission");
	else if (!leader_raises(revert))
		plan_advance(revert, znode, wanted - present,
			     MAY_REPEAT "the leader is Apache ZooKeeper");
	else
		plan_raise(revert, znode, wanted);
	if (revert_creates(znode) && then->flags == ZK_CONTAINER && znode->created_count == 0)
		revert_note(revert, znode,
			    "is an empty container that has had children, so the leader will "
			    "remove it again");
}

void revert_plan_early_counter(struct revert *revert, struct revert_znode *znode)
{
	if (revert_creates(znode) && highest_counter(znode) > 0 &&
	    revert_fits_counter(revert, znode, 1) && leader_raises(revert))
		znode->raise_to = highest_counter(znode);
}
