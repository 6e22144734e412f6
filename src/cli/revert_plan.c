/*
 * The order of the writes:
 *
 *  1. ACLs that must change before the znode is written: see order_acl
 *  2. deletes, children first; then creates and values, parents first; then sequence counters
 *  3. the other ACLs
 *
 * A multi can't hold a setACL, so only the second part can be one transaction.
 */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/revert.h"

enum { SEQUENCE_SIZE = 10, ADVANCE_COUNT_MAX = 100000 };

static void add_step(struct revert *revert, enum revert_verb verb, const struct revert_znode *znode)
{
	revert->steps = mem_grow(revert->steps, revert->step_count, &revert->step_capacity,
				 sizeof(*revert->steps));
	revert->steps[revert->step_count++] = (struct revert_step){.verb = verb, .znode = znode};
}

/* ---- sequence counters ---- */

/* The next sequential child gets this number. It counts the children that were ever created. */
static int64_t counter_of(const struct revert_side *side)
{
	const struct zk_stat *stat = &side->znode.stat;

	return side->exists ? ((int64_t)(uint32_t)stat->cversion + stat->num_children) / 2 : 0;
}

/* -1 if the path does not end with one. */
static int64_t number_of(const char *path)
{
	const char *end = path + strlen(path);

	if (end - path <= SEQUENCE_SIZE ||
	    strspn(end - SEQUENCE_SIZE, "0123456789") < SEQUENCE_SIZE)
		return -1;
	return strtoll(end - SEQUENCE_SIZE, NULL, 10);
}

/*
 * The sequence counter of a re-created znode starts at 0. It would give lower numbers than its old
 * children have, and then fail forever at the first name that is taken.
 */
static void plan_counter(const struct revert *revert, struct revert_znode *znode)
{
	int64_t missing = znode->next_number - counter_of(&znode->now) - znode->created_count;

	if (missing > ADVANCE_COUNT_MAX) {
		revert_note(
			revert, znode,
			"its sequence counter is too far behind to be restored, so new sequential "
			"children will get lower numbers than the old ones");
	} else if (missing > 0) {
		znode->advance_count = missing;
		znode->needed_perms |= ZK_PERM_CREATE | ZK_PERM_DELETE;
	}
}

/* ---- ACLs ---- */

static bool grants(const struct revert_side *side, int32_t perms)
{
	return (side->znode.perms & perms) == perms;
}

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

	znode->keeps_permissions = grants(now, needed) && !has_other_readers(now, then);
	if (znode->keeps_permissions && !revert_mode_exposes(now, then))
		return;
	znode->sets_acl_first =
		(needed == 0 || (grants(then, needed) && !has_other_readers(then, now))) &&
		!(changes_content && revert_mode_exposes(then, now));
	znode->needs_temporary_acl = !znode->sets_acl_first;
}

/* ---- the plan ---- */

/* Children come first, so a znode that must stay keeps all znodes above it. */
static void tell_parents(struct revert *revert)
{
	for (size_t i = revert->znode_count; i-- > 1;) {
		const struct revert_znode *znode = &revert->znodes[i];
		struct revert_znode *parent = &revert->znodes[znode->parent];
		int64_t number = number_of(znode->path);

		if (znode->now.exists && znode->is_left && revert_deletes(parent)) {
			revert_note(revert, parent,
				    "is not removed, because a znode below it stays");
			parent->is_left = true;
		}
		if (znode->then.exists && number >= parent->next_number &&
		    number < counter_of(&parent->then))
			parent->next_number = number + 1;
		if (revert_creates(znode)) {
			parent->needed_perms |= ZK_PERM_CREATE;
			parent->created_count++;
		}
		if (revert_deletes(znode))
			parent->needed_perms |= ZK_PERM_DELETE;
		parent->changes_below |= revert_creates(znode) || revert_deletes(znode) ||
					 znode->data_differs || znode->acl_differs ||
					 znode->changes_below;
	}
}

static void check_permissions(struct revert *revert, struct revert_znode *znode)
{
	int32_t needed = znode->needed_perms | (znode->data_differs ? ZK_PERM_WRITE : 0);

	if ((revert_creates(znode) || znode->acl_differs) && znode->has_masked_acl)
		revert_object(revert, znode,
			      "its old ACL has password hashes, which you may not see without the "
			      "admin permission");
	if (revert_creates(znode)) {
		znode->needs_temporary_acl = !grants(&znode->then, needed);
		return;
	}
	if (znode->acl_differs && !grants(&znode->now, ZK_PERM_ADMIN))
		revert_object(revert, znode, "you may not change its ACL");
	if (znode->acl_differs)
		order_acl(znode, needed);
	else if (!grants(&znode->now, needed))
		revert_object(revert, znode,
			      needed & ~znode->now.znode.perms & ZK_PERM_WRITE
				      ? "you may not write it"
				      : "you may not create or delete its children");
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
	for (znode = first; znode < end; znode++)
		if (revert_creates(znode) || znode->data_differs)
			add_step(revert, znode->data_differs ? REVERT_SET : REVERT_CREATE, znode);
	for (znode = first; znode < end; znode++)
		for (int64_t i = 0; i < znode->advance_count; i++)
			add_step(revert, REVERT_ADVANCE, znode);
	for (znode = first; znode < end; znode++)
		if (znode->needs_temporary_acl || (znode->acl_differs && !znode->sets_acl_first))
			add_step(revert, REVERT_SET_ACL, znode);
}

int revert_plan(struct revert *revert)
{
	if (revert->obstacle_count == 0) {
		tell_parents(revert);
		for (size_t i = 0; i < revert->znode_count; i++) {
			plan_counter(revert, &revert->znodes[i]);
			check_permissions(revert, &revert->znodes[i]);
		}
	}
	if (revert->obstacle_count > 0)
		return shell_fail(revert->shell, "Nothing was changed, because of %zu obstacle%s",
				  revert->obstacle_count, revert->obstacle_count > 1 ? "s" : "");
	add_steps(revert);
	return SHELL_OK;
}
