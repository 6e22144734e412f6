/*
 * The order of the writes:
 *
 *  1. ACLs that must change before the znode is written: see order_acl
 *  2. deletes, children first; then creates, values and sequence counters, parents first
 *  3. the other ACLs
 *
 * A multi can't hold a setACL, so only the second part can be one transaction.
 */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/plan.h"
#include "src/zk/opcode.h"

static struct plan_step *add_step(struct plan *plan, enum plan_verb verb,
				  const struct plan_znode *znode)
{
	plan->steps =
		mem_grow(plan->steps, plan->step_count, &plan->step_capacity, sizeof(*plan->steps));
	plan->steps[plan->step_count] = (struct plan_step){.verb = verb, .znode = znode};
	return &plan->steps[plan->step_count++];
}

/* ---- ACLs ---- */

bool plan_shares_reader(const struct zk_acls *acls, const struct zk_acl *entry)
{
	struct zk_acl acl;

	if (!(entry->perms & ZK_PERM_READ))
		return false;
	for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
		if ((acl.perms & ZK_PERM_READ) && bytes_equal(acl.scheme, entry->scheme) &&
		    bytes_equal(acl.id, entry->id))
			return true;
	return command_is_public(acls);
}

static bool has_other_readers(const struct plan_side *side, const struct plan_side *other)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(&side->acls, &at, &acl);)
		if ((acl.perms & ZK_PERM_READ) && !plan_shares_reader(&other->acls, &acl))
			return true;
	return false;
}

/*
 * Neither ACL may show the other side's value or children to a client that could not read them.
 * One moment is too long, because history keeps it. If neither ACL can be used for the writes, they
 * are made under a temporary one. The same holds for stored modes, which protect all descendants.
 */
static void order_acl(struct plan_znode *znode, int32_t needed)
{
	const struct plan_side *wanted = &znode->wanted, *now = &znode->now;
	bool changes_content = znode->data_differs || znode->changes_below;

	znode->keeps_permissions = plan_grants(now, needed) && !has_other_readers(now, wanted);
	if (znode->keeps_permissions && !plan_mode_exposes(now, wanted))
		return;
	znode->sets_acl_first =
		(needed == 0 || (plan_grants(wanted, needed) && !has_other_readers(wanted, now))) &&
		!(changes_content && plan_mode_exposes(wanted, now));
	znode->needs_temporary_acl = !znode->sets_acl_first;
}

/* ---- the plan ---- */

/* The children have been planned. A znode that can't be replaced is set in place. */
static void plan_type(struct plan_znode *znode, int32_t parent_perms)
{
	const int32_t perms = ZK_PERM_CREATE | ZK_PERM_DELETE;

	if (!znode->type_differs || znode->keeps_child || (parent_perms & perms) != perms ||
	    !plan_grants(&znode->now, znode->needed_perms & ZK_PERM_DELETE))
		return;
	znode->is_replaced = true;
	znode->data_differs = znode->acl_differs = false;
	znode->needed_perms &= ~ZK_PERM_DELETE;
}

/* Children come first, so a znode that must stay keeps all znodes above it. */
void plan_tell_parents(struct plan *plan)
{
	for (size_t i = plan->znode_count; i-- > 1;) {
		struct plan_znode *znode = &plan->znodes[i];
		struct plan_znode *parent = &plan->znodes[znode->parent];

		plan_type(znode, parent->now.perms);
		parent->keeps_child |= znode->now.exists && !plan_deletes(znode);
		parent->keeps_content |= znode->keeps_content;
		if (parent->keeps_child && plan_deletes(parent)) {
			plan_note(plan, parent, "is not removed, because a znode below it stays");
			parent->is_left = true;
		}
		if (plan_creates(znode)) {
			parent->needed_perms |= ZK_PERM_CREATE;
			parent->created_count++;
			parent->first_created = i;
			parent->gets_numbered_child |= plan_is_numbered(znode);
		}
		if (plan_deletes(znode))
			parent->needed_perms |= ZK_PERM_DELETE;
		parent->changes_below |= plan_writes(znode) || znode->changes_below;
	}
	/* Nothing is permitted above the user's root. */
	plan_type(plan->znodes, strcmp(plan->top, "/") != 0 ? plan->parent.perms : 0);
}

static void check_permissions(struct plan *plan, struct plan_znode *znode)
{
	int32_t needed = znode->needed_perms | (znode->data_differs ? ZK_PERM_WRITE : 0);

	if ((plan_creates(znode) || znode->acl_differs) && znode->has_masked_acl)
		plan_object(plan, znode,
			    "its old ACL has password hashes, which you may not see without the "
			    "admin permission");
	if (plan_creates(znode)) {
		znode->needs_temporary_acl = !plan_grants(&znode->wanted, needed);
		return;
	}
	if (znode->acl_differs && znode->is_private && znode->keeps_content &&
	    plan_mode_exposes(&znode->wanted, &znode->now))
		plan_warn(plan, znode,
			  "gets a wider mode, so more local users can reach the files that stay");
	if (plan->is_publication && znode->type_differs && znode->acl_differs)
		plan_warn(plan, znode,
			  "cannot be replaced, so its type changes outside the transaction");
	if (znode->was_more_private && znode->changes_below)
		plan_warn(plan, znode,
			  "had a stricter mode, so more local users can reach the restored files");
	if (znode->acl_differs && !plan_grants(&znode->now, ZK_PERM_ADMIN))
		plan_object(plan, znode, "you may not change its ACL");
	if (znode->acl_differs)
		order_acl(znode, needed);
	else if (!plan_grants(&znode->now, needed))
		plan_object(plan, znode,
			    needed & ~znode->now.perms & ZK_PERM_WRITE
				    ? "you may not write it"
				    : "you may not create or delete its children");
}

static void check_size(struct plan *plan, const struct plan_znode *znode)
{
	enum { SET_SIZE = 20, CREATE_SIZE = 24 }; /* the fixed fields of the requests */
	size_t size = strlen(znode->path) + bytes_size(znode->wanted.data) +
		      (plan_creates(znode) ? CREATE_SIZE + bytes_size(znode->wanted.acls.encoded)
					   : SET_SIZE);

	if ((plan_creates(znode) || znode->data_differs) &&
	    size > plan->size_max + PLAN_PART_SIZE_MAX)
		plan_object(plan, znode, "its value is too large for the servers (jute.maxbuffer)");
}

/* No other client may create a child between the create of a znode and these steps. */
static void add_counter_steps(struct plan *plan, const struct plan_znode *znode)
{
	enum { CHILD_COUNT_MAX = 10 };
	int32_t left = znode->raise_to > 0 ? 1 : znode->advance_count;

	while (left > 0) {
		struct plan_step *step = add_step(plan, PLAN_ADVANCE, znode);

		step->child_count = left < CHILD_COUNT_MAX ? left : CHILD_COUNT_MAX;
		step->is_joined = plan_creates(znode);
		left -= step->child_count;
	}
}

/* The leader removes an empty container that has had a child, so its first one comes with it. */
static void add_writes(struct plan *plan, struct plan_znode *znode)
{
	for (bool is_joined = false; !znode->has_steps; is_joined = true) {
		znode->has_steps = true;
		if (plan_creates(znode))
			add_step(plan, PLAN_CREATE, znode)->is_joined = is_joined;
		if (znode->data_differs)
			add_step(plan, PLAN_SET, znode);
		add_counter_steps(plan, znode);
		if (znode->wanted.flags != ZK_CONTAINER || znode->first_created == 0)
			return;
		znode = &plan->znodes[znode->first_created];
	}
}

static void add_steps(struct plan *plan)
{
	const struct plan_znode *first = plan->znodes, *end = first + plan->znode_count, *znode;

	for (znode = first; znode < end; znode++) {
		if (!znode->acl_differs || !(znode->sets_acl_first || znode->needs_temporary_acl))
			continue;
		add_step(plan, PLAN_SET_ACL, znode);
		plan->steps[plan->step_count - 1].is_temporary = znode->needs_temporary_acl;
		plan->steps[plan->step_count - 1].is_awaited = znode->changes_below;
	}
	if (plan->step_count > 0)
		plan->steps[plan->step_count - 1].is_awaited = true;
	for (znode = end; znode > first; znode--)
		if (plan_deletes(znode - 1))
			add_step(plan, PLAN_DELETE, znode - 1);
	for (size_t i = 0; i < plan->znode_count; i++)
		add_writes(plan, &plan->znodes[i]);
	/* A publication opens a directory last, so that another run finds what is left to open. */
	for (size_t i = 0; i < plan->znode_count; i++) {
		znode = plan->is_publication ? end - 1 - i : first + i;
		if (znode->needs_temporary_acl || (znode->acl_differs && !znode->sets_acl_first))
			add_step(plan, PLAN_SET_ACL, znode);
	}
}

/* Other clients can take numbers between two transactions. */
static void plan_for_split(struct plan *plan)
{
	for (size_t i = 0; i < plan->znode_count; i++) {
		plan_early_counter(plan, &plan->znodes[i]);
		plan->znodes[i].has_steps = false;
	}
	plan->step_count = 0;
	add_steps(plan);
}

int plan_order(struct plan *plan)
{
	/* The server's offer has arrived during the survey. */
	size_t frame_size =
		zk_client_frame_size_max(client_session(session_client(plan->shell->session)));

	plan->size_max = frame_size > PLAN_PART_SIZE_MAX ? frame_size - PLAN_PART_SIZE_MAX : 0;
	if (plan->obstacle_count == 0) {
		plan_tell_parents(plan);
		for (size_t i = 0; i < plan->znode_count; i++) {
			plan_counter(plan, &plan->znodes[i]);
			check_permissions(plan, &plan->znodes[i]);
			check_size(plan, &plan->znodes[i]);
		}
	}
	if (plan_check_obstacles(plan) != SHELL_OK)
		return SHELL_FAILED;
	plan_versions(plan);
	add_steps(plan);
	if (plan_may_be_split(plan))
		plan_for_split(plan);
	return SHELL_OK;
}
