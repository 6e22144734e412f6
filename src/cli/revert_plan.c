/*
 * The order of the writes:
 *
 *  1. ACLs that must be back before the znode is written, or that hide the old value
 *  2. deletes, children first; then creates and values, parents first
 *  3. the other ACLs
 *
 * A multi can't hold a setACL, so only the second part can be one transaction.
 */
#include "src/base/mem.h"
#include "src/cli/revert.h"

static void add_step(struct revert *revert, enum revert_verb verb, const struct revert_znode *znode)
{
	revert->steps = mem_grow(revert->steps, revert->step_count, &revert->step_capacity,
				 sizeof(*revert->steps));
	revert->steps[revert->step_count++] = (struct revert_step){verb, znode};
}

/* Children come first, so a znode that must stay keeps all znodes above it. */
static void tell_parents(struct revert *revert)
{
	for (size_t i = revert->znode_count; i-- > 1;) {
		const struct revert_znode *znode = &revert->znodes[i];
		struct revert_znode *parent = &revert->znodes[znode->parent];

		if (znode->now.exists && znode->is_left && revert_deletes(parent)) {
			revert_note(revert, parent,
				    "is not removed, because a znode below it stays");
			parent->is_left = true;
		}
		if (revert_creates(znode))
			parent->needed_perms |= ZK_PERM_CREATE;
		if (revert_deletes(znode))
			parent->needed_perms |= ZK_PERM_DELETE;
	}
}

static bool is_public(const struct zk_acls *acls)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
		if ((acl.perms & ZK_PERM_READ) && bytes_equal_text(acl.scheme, "world"))
			return true;
	return false;
}

static bool grants(const struct revert_side *side, int32_t perms)
{
	return (side->znode.perms & perms) == perms;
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
	znode->sets_acl_first =
		znode->acl_differs && grants(&znode->then, needed) &&
		(!grants(&znode->now, needed) || !is_public(&znode->then.znode.acls));
	if (!znode->sets_acl_first && !grants(&znode->now, needed))
		revert_object(revert, znode,
			      needed & ~znode->now.znode.perms & ZK_PERM_WRITE
				      ? "you may not write it"
				      : "you may not create or delete its children");
}

static void add_steps(struct revert *revert)
{
	const struct revert_znode *first = revert->znodes, *end = first + revert->znode_count,
				  *znode;

	for (znode = first; znode < end; znode++)
		if (znode->sets_acl_first)
			add_step(revert, REVERT_SET_ACL, znode);
	for (znode = end; znode > first; znode--)
		if (revert_deletes(znode - 1))
			add_step(revert, REVERT_DELETE, znode - 1);
	for (znode = first; znode < end; znode++)
		if (revert_creates(znode) || znode->data_differs)
			add_step(revert, znode->data_differs ? REVERT_SET : REVERT_CREATE, znode);
	for (znode = first; znode < end; znode++)
		if (znode->needs_temporary_acl || (znode->acl_differs && !znode->sets_acl_first))
			add_step(revert, REVERT_SET_ACL, znode);
}

int revert_plan(struct revert *revert)
{
	if (revert->obstacle_count == 0) {
		tell_parents(revert);
		for (size_t i = 0; i < revert->znode_count; i++)
			check_permissions(revert, &revert->znodes[i]);
	}
	if (revert->obstacle_count > 0)
		return shell_fail(revert->shell, "Nothing was changed, because of %zu obstacle%s",
				  revert->obstacle_count, revert->obstacle_count > 1 ? "s" : "");
	add_steps(revert);
	return SHELL_OK;
}
