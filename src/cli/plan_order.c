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

static struct revert_step *add_step(struct revert *revert, enum revert_verb verb,
				    const struct revert_znode *znode)
{
	revert->steps = mem_grow(revert->steps, revert->step_count, &revert->step_capacity,
				 sizeof(*revert->steps));
	revert->steps[revert->step_count] = (struct revert_step){.verb = verb, .znode = znode};
	return &revert->steps[revert->step_count++];
}

/* ---- ACLs ---- */

bool revert_shares_reader(const struct zk_acls *acls, const struct zk_acl *entry)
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

static bool has_other_readers(const struct revert_side *side, const struct revert_side *other)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(&side->znode.acls, &at, &acl);)
		if ((acl.perms & ZK_PERM_READ) && !revert_shares_reader(&other->znode.acls, &acl))
			return true;
	return false;
}

/*
 * Neither ACL may show the other side's value or children to a client that could not read them.
 * One moment is too long, because history keeps it. If neither ACL can be used for the writes, they
 * are made under a temporary one. The same holds for stored modes, which protect all descendants.
 */
static void order_acl(struct revert_znode *znode, int32_t needed)
{
	const struct revert_side *then = &znode->then, *now = &znode->now;
	bool changes_content = znode->data_differs || znode->changes_below;

	znode->keeps_permissions = revert_grants(now, needed) && !has_other_readers(now, then);
	if (znode->keeps_permissions && !revert_mode_exposes(now, then))
		return;
	znode->sets_acl_first =
		(needed == 0 || (revert_grants(then, needed) && !has_other_readers(then, now))) &&
		!(changes_content && revert_mode_exposes(then, now));
	znode->needs_temporary_acl = !znode->sets_acl_first;
}

/* ---- the plan ---- */

/* The children have been planned. A znode that can't be replaced is set in place. */
static void plan_type(struct revert_znode *znode, int32_t parent_perms)
{
	const int32_t perms = ZK_PERM_CREATE | ZK_PERM_DELETE;

	if (!znode->type_differs || znode->keeps_child || (parent_perms & perms) != perms ||
	    !revert_grants(&znode->now, znode->needed_perms & ZK_PERM_DELETE))
		return;
	znode->is_replaced = true;
	znode->data_differs = znode->acl_differs = false;
	znode->needed_perms &= ~ZK_PERM_DELETE;
}

/* Children come first, so a znode that must stay keeps all znodes above it. */
static void tell_parents(struct revert *revert)
{
	for (size_t i = revert->znode_count; i-- > 1;) {
		struct revert_znode *znode = &revert->znodes[i];
		struct revert_znode *parent = &revert->znodes[znode->parent];

		plan_type(znode, parent->now.znode.perms);
		parent->keeps_child |= znode->now.exists && !revert_deletes(znode);
		parent->keeps_content |= znode->keeps_content;
		if (parent->keeps_child && revert_deletes(parent)) {
			revert_note(revert, parent,
				    "is not removed, because a znode below it stays");
			parent->is_left = true;
		}
		if (revert_creates(znode)) {
			parent->needed_perms |= ZK_PERM_CREATE;
			parent->created_count++;
			parent->first_created = i;
			parent->gets_numbered_child |= revert_is_numbered(znode);
		}
		if (revert_deletes(znode))
			parent->needed_perms |= ZK_PERM_DELETE;
		parent->changes_below |= revert_creates(znode) || revert_deletes(znode) ||
					 znode->data_differs || znode->acl_differs ||
					 znode->changes_below;
	}
	plan_type(revert->znodes, revert->parent_perms);
}

static void check_permissions(struct revert *revert, struct revert_znode *znode)
{
	int32_t needed = znode->needed_perms | (znode->data_differs ? ZK_PERM_WRITE : 0);

	if ((revert_creates(znode) || znode->acl_differs) && znode->has_masked_acl)
		revert_object(revert, znode,
			      "its old ACL has password hashes, which you may not see without the "
			      "admin permission");
	if (revert_creates(znode)) {
		znode->needs_temporary_acl = !revert_grants(&znode->then, needed);
		return;
	}
	if (znode->acl_differs && znode->is_private && znode->keeps_content &&
	    revert_mode_exposes(&znode->then, &znode->now))
		revert_warn(revert, znode,
			    "gets a wider mode, so more local users can reach the files that stay");
	if (znode->was_more_private && znode->changes_below)
		revert_warn(
			revert, znode,
			"had a stricter mode, so more local users can reach the restored files");
	if (znode->acl_differs && !revert_grants(&znode->now, ZK_PERM_ADMIN))
		revert_object(revert, znode, "you may not change its ACL");
	if (znode->acl_differs)
		order_acl(znode, needed);
	else if (!revert_grants(&znode->now, needed))
		revert_object(revert, znode,
			      needed & ~znode->now.znode.perms & ZK_PERM_WRITE
				      ? "you may not write it"
				      : "you may not create or delete its children");
}

/* No other client may create a child between the create of a znode and these steps. */
static void add_counter_steps(struct revert *revert, const struct revert_znode *znode)
{
	enum { CHILD_COUNT_MAX = 10 };
	int32_t left = znode->raise_to > 0 ? 1 : znode->advance_count;

	while (left > 0) {
		struct revert_step *step = add_step(revert, REVERT_ADVANCE, znode);

		step->child_count = left < CHILD_COUNT_MAX ? left : CHILD_COUNT_MAX;
		step->is_joined = revert_creates(znode);
		left -= step->child_count;
	}
}

/* The leader removes an empty container that has had a child, so its first one comes with it. */
static void add_writes(struct revert *revert, struct revert_znode *znode)
{
	for (bool is_joined = false; !znode->has_steps; is_joined = true) {
		znode->has_steps = true;
		if (revert_creates(znode))
			add_step(revert, REVERT_CREATE, znode)->is_joined = is_joined;
		if (znode->data_differs)
			add_step(revert, REVERT_SET, znode);
		add_counter_steps(revert, znode);
		if (znode->then.znode.flags != ZK_CONTAINER || znode->first_created == 0)
			return;
		znode = &revert->znodes[znode->first_created];
	}
}

static void add_steps(struct revert *revert)
{
	const struct revert_znode *first = revert->znodes, *end = first + revert->znode_count,
				  *znode;

	for (znode = first; znode < end; znode++) {
		if (!znode->acl_differs || !(znode->sets_acl_first || znode->needs_temporary_acl))
			continue;
		add_step(revert, REVERT_SET_ACL, znode);
		revert->steps[revert->step_count - 1].is_temporary = znode->needs_temporary_acl;
		revert->steps[revert->step_count - 1].is_awaited = znode->changes_below;
	}
	if (revert->step_count > 0)
		revert->steps[revert->step_count - 1].is_awaited = true;
	for (znode = end; znode > first; znode--)
		if (revert_deletes(znode - 1))
			add_step(revert, REVERT_DELETE, znode - 1);
	for (size_t i = 0; i < revert->znode_count; i++)
		add_writes(revert, &revert->znodes[i]);
	for (znode = first; znode < end; znode++)
		if (znode->needs_temporary_acl || (znode->acl_differs && !znode->sets_acl_first))
			add_step(revert, REVERT_SET_ACL, znode);
}

/* Other clients can take numbers between two transactions. */
static void plan_for_split(struct revert *revert)
{
	for (size_t i = 0; i < revert->znode_count; i++) {
		revert_plan_early_counter(revert, &revert->znodes[i]);
		revert->znodes[i].has_steps = false;
	}
	revert->step_count = 0;
	add_steps(revert);
}

int revert_plan(struct revert *revert)
{
	if (revert->obstacle_count == 0) {
		tell_parents(revert);
		for (size_t i = 0; i < revert->znode_count; i++) {
			revert_plan_counter(revert, &revert->znodes[i]);
			check_permissions(revert, &revert->znodes[i]);
		}
	}
	if (revert->obstacle_count > 0)
		return shell_fail(revert->shell, "Nothing was changed, because of %zu obstacle%s",
				  revert->obstacle_count, revert->obstacle_count > 1 ? "s" : "");
	revert_plan_versions(revert);
	add_steps(revert);
	if (revert_may_be_split(revert))
		plan_for_split(revert);
	return SHELL_OK;
}
