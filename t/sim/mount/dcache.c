/* What the kernel caches of a mount, and when it forgets that. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "t/sim/mount/kernel.h"

/* NOLINTBEGIN(clang-analyzer-unix.Malloc): the analyzer does not follow the holds of an inode. */

/* ---- inodes ---- */

static struct sim_inode *inode_new(struct sim_kernel *kernel, uint64_t nodeid, uint32_t mode)
{
	struct sim_inode *inode = mem_alloc(sizeof(*inode));

	*inode = (struct sim_inode){.nodeid = nodeid, .attr.mode = mode};
	list_init(&inode->link);
	list_init(&inode->names);
	list_init(&inode->children);
	list_init(&inode->waiters);
	list_append(&kernel->inodes, &inode->link);
	kernel->inode_count++;
	return inode;
}

static struct sim_inode *inode_find(const struct sim_kernel *kernel, uint64_t nodeid)
{
	list_for_each (&kernel->inodes, at) {
		struct sim_inode *inode = list_item(at, struct sim_inode, link);

		if (inode->nodeid == nodeid && !inode->is_bad)
			return inode;
	}
	return NULL;
}

static bool is_in_use(const struct sim_inode *inode)
{
	return inode && (inode->user_count > 0 || !list_is_empty(&inode->children));
}

struct sim_inode *sim_inode_hold(struct sim_inode *inode)
{
	inode->user_count++;
	return inode;
}

void sim_inode_drop(struct sim_kernel *kernel, struct sim_inode *inode)
{
	if (!inode)
		return;
	inode->user_count--;
	if (is_in_use(inode) || inode->is_watched || !list_is_empty(&inode->names))
		return;
	if (inode->lookup_count > 0)
		sim_device_forget(kernel, inode->nodeid, inode->lookup_count);
	list_remove(&inode->link);
	kernel->inode_count--;
	free(inode);
}

void sim_inode_unwatch(struct sim_kernel *kernel, struct sim_inode *inode)
{
	inode->is_watched = false;
	sim_inode_drop(kernel, sim_inode_hold(inode));
}

/* fuse_change_attributes */
void sim_inode_take_attr(struct sim_kernel *kernel, struct sim_inode *inode,
			 const struct fuse_attr *attr, int64_t timeout_us, uint64_t version)
{
	if (version != 0 && inode->attr_version > version)
		return;
	inode->attr = *attr;
	inode->attr_version = ++kernel->version;
	inode->attr_until_us = kernel->world->now_us + timeout_us;
}

/* fuse_invalidate_attr */
void sim_inode_outdate(struct sim_inode *inode)
{
	inode->attr_until_us = 0;
}

/* fuse_iget */
struct sim_inode *sim_inode_of_entry(struct sim_kernel *kernel, const struct fuse_entry_out *entry,
				     uint64_t version)
{
	struct sim_inode *inode = inode_find(kernel, entry->nodeid);

	if (inode && (inode->attr.mode ^ entry->attr.mode) & S_IFMT)
		inode->is_bad = true;
	if (!inode || inode->is_bad)
		inode = inode_new(kernel, entry->nodeid, entry->attr.mode);
	inode->lookup_count++;
	sim_inode_take_attr(kernel, inode, &entry->attr,
			    timeout_us_of(entry->attr_valid, entry->attr_valid_nsec), version);
	return sim_inode_hold(inode);
}

void sim_inode_lock(struct sim_inode *inode, bool is_exclusive)
{
	while (is_exclusive ? inode->lock_count != 0 : inode->lock_count < 0)
		sim_task_wait_in(&inode->waiters);
	inode->lock_count += is_exclusive ? -1 : 1;
}

void sim_inode_unlock(struct sim_inode *inode)
{
	inode->lock_count += inode->lock_count < 0 ? 1 : -1;
	sim_task_wake_all(&inode->waiters);
}

/* ---- dentries ---- */

struct sim_dentry *sim_dentry_find(const struct sim_inode *dir, const char *name)
{
	list_for_each (&dir->children, at)
		if (strcmp(list_item(at, struct sim_dentry, in_dir)->name, name) == 0)
			return list_item(at, struct sim_dentry, in_dir);
	return NULL;
}

static void dentry_free(struct sim_kernel *kernel, struct sim_dentry *dentry)
{
	struct sim_inode *dir = sim_inode_hold(dentry->dir);
	struct sim_inode *inode = dentry->inode ? sim_inode_hold(dentry->inode) : NULL;

	list_remove(&dentry->in_dir);
	list_remove(&dentry->of_inode);
	free(dentry);
	sim_inode_drop(kernel, inode);
	sim_inode_drop(kernel, dir);
}

/* shrink_dcache_parent. The directory is held. Without chance, all unused names go. */
static void shrink_below(struct sim_kernel *kernel, struct sim_inode *dir, struct prng *chance,
			 uint64_t one_in)
{
	list_for_each_safe (&dir->children, at) {
		struct sim_dentry *dentry = list_item(at, struct sim_dentry, in_dir);

		if (dentry->inode) {
			shrink_below(kernel, sim_inode_hold(dentry->inode), chance, one_in);
			dentry->inode->user_count--; /* Its name keeps it. */
		}
		if (!dentry->is_in_lookup && !is_in_use(dentry->inode) &&
		    (!chance || sim_one_in(chance, one_in)))
			dentry_free(kernel, dentry);
	}
}

/* d_invalidate */
void sim_dentry_invalidate(struct sim_kernel *kernel, struct sim_dentry *dentry)
{
	struct sim_inode *inode;

	if (!dentry)
		return;
	inode = dentry->inode ? sim_inode_hold(dentry->inode) : NULL;
	dentry_free(kernel, dentry);
	if (inode)
		shrink_below(kernel, inode, NULL, 1);
	sim_inode_drop(kernel, inode);
}

/* d_splice_alias: a directory has only one name. Both inodes are held. */
struct sim_dentry *sim_dentry_set(struct sim_kernel *kernel, struct sim_inode *dir,
				  const char *name, struct sim_inode *inode, int64_t timeout_us)
{
	struct sim_dentry *dentry = sim_dentry_find(dir, name);

	if (!dentry || dentry->inode != inode) {
		sim_dentry_invalidate(kernel, dentry);
		if (inode && S_ISDIR(inode->attr.mode) && !list_is_empty(&inode->names))
			dentry_free(kernel,
				    list_item(inode->names.next, struct sim_dentry, of_inode));
		dentry = mem_alloc(sizeof(*dentry));
		*dentry = (struct sim_dentry){
			.dir = dir, .inode = inode, .serial = ++kernel->version};
		(void)snprintf(dentry->name, sizeof(dentry->name), "%s", name);
		list_init(&dentry->in_dir);
		list_init(&dentry->of_inode);
		list_append(&dir->children, &dentry->in_dir);
		if (inode)
			list_append(&inode->names, &dentry->of_inode);
	}
	dentry->until_us = kernel->world->now_us + timeout_us;
	return dentry;
}

/* ---- notifications ---- */

/* fuse_reverse_inval_inode */
int sim_dcache_invalidate_inode(struct sim_kernel *kernel, uint64_t nodeid)
{
	struct sim_inode *inode = inode_find(kernel, nodeid);

	sim_say(kernel->world, "mount", "invalidates inode %" PRIu64 "%s", nodeid,
		inode ? "" : ": ENOENT");
	if (!inode)
		return -ENOENT;
	kernel->counts.invalidations++;
	inode->attr_version = ++kernel->version;
	sim_inode_outdate(inode);
	return 0;
}

/* fuse_reverse_inval_entry */
void sim_dcache_invalidate_name(struct sim_kernel *kernel, uint64_t parent_nodeid, const char *name)
{
	struct sim_inode *dir = inode_find(kernel, parent_nodeid);
	struct sim_dentry *dentry;

	if (!dir)
		return;
	sim_inode_lock(sim_inode_hold(dir), true);
	sim_say(kernel->world, "mount", "invalidates name %" PRIu64 " %s", parent_nodeid, name);
	dentry = sim_dentry_find(dir, name);
	if (dentry) {
		kernel->counts.invalidations++;
		sim_inode_outdate(dir);
		sim_dentry_invalidate(kernel, dentry);
	}
	sim_inode_unlock(dir);
	sim_inode_drop(kernel, dir);
}

/* d_prune_aliases, which goes on with each directory that becomes unused. It drops the inode. */
static void prune_upward(struct sim_kernel *kernel, struct sim_inode *inode)
{
	while (inode->user_count == 1 && list_is_empty(&inode->children) &&
	       !list_is_empty(&inode->names)) {
		struct sim_dentry *dentry =
			list_item(inode->names.next, struct sim_dentry, of_inode);
		struct sim_inode *dir = sim_inode_hold(dentry->dir);

		kernel->counts.prunes++;
		dentry_free(kernel, dentry);
		prune_upward(kernel, dir);
	}
	sim_inode_drop(kernel, inode);
}

void sim_dcache_prune(struct sim_kernel *kernel, uint64_t nodeid)
{
	struct sim_inode *inode = inode_find(kernel, nodeid);

	sim_say(kernel->world, "mount", "prunes inode %" PRIu64, nodeid);
	if (inode)
		prune_upward(kernel, sim_inode_hold(inode));
}

/* ---- the whole cache ---- */

/* A directory that has lost its name can still have children, so each nameless one is a top. */
void sim_dcache_shrink(struct sim_kernel *kernel, struct prng *chance, uint64_t one_in)
{
	struct sim_inode *inode = sim_inode_hold(kernel->root);

	while (inode) {
		struct sim_inode *next = NULL;

		if (list_is_empty(&inode->names))
			shrink_below(kernel, inode, chance, one_in);
		if (inode->link.next != &kernel->inodes)
			next = sim_inode_hold(list_item(inode->link.next, struct sim_inode, link));
		sim_inode_drop(kernel, inode);
		inode = next;
	}
}

void sim_dcache_init(struct sim_kernel *kernel)
{
	list_init(&kernel->inodes);
	kernel->version = 1;
	kernel->root = sim_inode_hold(inode_new(kernel, FUSE_ROOT_ID, S_IFDIR));
}

void sim_dcache_release(struct sim_kernel *kernel)
{
	sim_dcache_shrink(kernel, NULL, 1);
	sim_inode_drop(kernel, kernel->root);
	ASSERT(kernel->inode_count == 0);
}

/* NOLINTEND(clang-analyzer-unix.Malloc) */
