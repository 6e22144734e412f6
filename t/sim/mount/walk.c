/* How the kernel resolves a path: from its cache while that is valid, and else by asking. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "t/sim/mount/kernel.h"

enum { NOT_CACHED = 1 };

static bool has_other_type(const struct sim_inode *inode, const struct fuse_attr *attr)
{
	return (inode->attr.mode ^ attr->mode) & S_IFMT;
}

/* fuse_update_get_attr */
int sim_walk_refresh(struct sim_thread *thread, struct sim_inode *inode, struct fuse_attr *ret_attr)
{
	struct sim_kernel *kernel = thread->kernel;
	const struct fuse_getattr_in getattr = {0};
	const struct fuse_attr_out *answer;
	int error;

	if (!inode->is_bad && kernel->world->now_us < inode->attr_until_us) {
		kernel->counts.cached_attrs++;
		if (ret_attr)
			*ret_attr = inode->attr;
		return 0;
	}
	error = sim_device_ask(thread, FUSE_GETATTR, inode, bytes_of(&getattr, sizeof(getattr)),
			       BYTES_NULL);
	if (error)
		return error;
	answer = (const void *)thread->reply.data;
	inode->is_bad |= has_other_type(inode, &answer->attr);
	if (inode->is_bad)
		return -EIO;
	sim_inode_take_attr(kernel, inode, &answer->attr,
			    timeout_us_of(answer->attr_valid, answer->attr_valid_nsec),
			    thread->version);
	if (ret_attr)
		*ret_attr = answer->attr;
	return 0;
}

/* ---- one name ---- */

static int64_t name_timeout_us(const struct fuse_entry_out *entry)
{
	return timeout_us_of(entry->entry_valid, entry->entry_valid_nsec);
}

static int ask_for_name(struct sim_thread *thread, const struct sim_place *place)
{
	return sim_device_ask(thread, FUSE_LOOKUP, place->dir, BYTES_NULL,
			      bytes_of(place->name, strlen(place->name) + 1));
}

/* Whether the answer to a LOOKUP names that inode again. */
static bool confirms(struct sim_thread *thread, struct sim_inode *inode)
{
	const struct fuse_entry_out *entry = (const void *)thread->reply.data;

	if (entry->nodeid != inode->nodeid) {
		if (entry->nodeid != 0)
			sim_device_forget(thread->kernel, entry->nodeid, 1);
		return false;
	}
	inode->lookup_count++;
	if (has_other_type(inode, &entry->attr))
		return false;
	sim_inode_take_attr(thread->kernel, inode, &entry->attr,
			    timeout_us_of(entry->attr_valid, entry->attr_valid_nsec),
			    thread->version);
	return true;
}

/* fuse_dentry_revalidate. The dentry may be gone when the answer comes. */
static int revalidate(struct sim_thread *thread, struct sim_place *place, struct sim_dentry *dentry)
{
	struct sim_kernel *kernel = thread->kernel;
	struct sim_inode *inode = sim_inode_hold(dentry->inode);
	uint64_t serial = dentry->serial;
	int error = inode->is_bad ? -EIO : ask_for_name(thread, place);

	dentry = sim_dentry_find(place->dir, place->name);
	if (dentry && dentry->serial != serial)
		dentry = NULL;
	if (!error && confirms(thread, inode)) {
		if (dentry)
			dentry->until_us = kernel->world->now_us +
					   name_timeout_us((const void *)thread->reply.data);
		place->inode = inode;
		return 0;
	}
	if (error != -EINTR)
		sim_dentry_invalidate(kernel, dentry);
	sim_inode_drop(kernel, inode);
	return error == -EINTR ? error : NOT_CACHED;
}

/* lookup_fast */
static int use_cache(struct sim_thread *thread, struct sim_place *place, bool distrusts_cache)
{
	struct sim_kernel *kernel = thread->kernel;
	struct sim_dentry *dentry = sim_dentry_find(place->dir, place->name);

	if (!dentry || dentry->is_in_lookup)
		return NOT_CACHED;
	if (!distrusts_cache && kernel->world->now_us < dentry->until_us &&
	    !(dentry->inode && dentry->inode->is_bad)) {
		kernel->counts.cached_names++;
		place->inode = dentry->inode ? sim_inode_hold(dentry->inode) : NULL;
		return 0;
	}
	if (dentry->inode)
		return revalidate(thread, place, dentry);
	sim_dentry_invalidate(kernel, dentry);
	return NOT_CACHED;
}

void sim_walk_take_entry(struct sim_thread *thread, struct sim_place *place,
			 const struct fuse_entry_out *entry, uint64_t version)
{
	place->inode = entry->nodeid ? sim_inode_of_entry(thread->kernel, entry, version) : NULL;
	(void)sim_dentry_set(thread->kernel, place->dir, place->name, place->inode,
			     name_timeout_us(entry));
}

/* fuse_lookup. Others who want the name wait meanwhile. */
static int ask_mount(struct sim_thread *thread, struct sim_place *place)
{
	struct sim_dentry *dentry =
		sim_dentry_set(thread->kernel, place->dir, place->name, NULL, 0);
	int error;

	dentry->is_in_lookup = true;
	error = ask_for_name(thread, place);
	dentry->is_in_lookup = false;
	sim_task_wake_all(&place->dir->waiters);
	if (!error)
		sim_walk_take_entry(thread, place, (const void *)thread->reply.data,
				    thread->version);
	else if (error != -ENOENT)
		sim_dentry_invalidate(thread->kernel, dentry);
	return error == -ENOENT ? 0 : error;
}

/* __lookup_slow */
int sim_walk_look_up(struct sim_thread *thread, struct sim_place *place, bool distrusts_cache)
{
	if (place->dir->is_dead)
		return -ENOENT;
	for (const struct sim_dentry *dentry;
	     (dentry = sim_dentry_find(place->dir, place->name));) {
		int result = NOT_CACHED;

		if (dentry->is_in_lookup)
			sim_task_wait_in(&place->dir->waiters);
		else
			result = use_cache(thread, place, distrusts_cache);
		if (result != NOT_CACHED)
			return result;
	}
	return ask_mount(thread, place);
}

/* walk_component */
static int find_inode(struct sim_thread *thread, struct sim_place *place, bool distrusts_cache)
{
	int result = use_cache(thread, place, distrusts_cache);

	if (result == NOT_CACHED) {
		sim_inode_lock(place->dir, false);
		result = sim_walk_look_up(thread, place, distrusts_cache);
		sim_inode_unlock(place->dir);
	}
	return result || place->inode ? result : -ENOENT;
}

/* ---- a path ---- */

void sim_walk_leave(struct sim_thread *thread, struct sim_place *place)
{
	sim_inode_drop(thread->kernel, place->inode);
	sim_inode_drop(thread->kernel, place->dir);
	*place = (struct sim_place){0};
}

/* link_path_walk */
static int walk_once(struct sim_thread *thread, const char *path, bool finds_last,
		     bool distrusts_cache, struct sim_place *place)
{
	for (path += strspn(path, "/"); *path; path += strspn(path, "/")) {
		int size = (int)strcspn(path, "/");
		int error;

		if (!S_ISDIR(place->inode->attr.mode))
			return -ENOTDIR;
		sim_inode_drop(thread->kernel, place->dir);
		*place = (struct sim_place){.dir = place->inode};
		(void)snprintf(place->name, sizeof(place->name), "%.*s", size, path);
		path += size;
		error = sim_walk_refresh(thread, place->dir, NULL);
		if (!error && (*path || finds_last))
			error = find_inode(thread, place, distrusts_cache);
		if (error)
			return error;
	}
	return 0;
}

/* filename_lookup has a retry of its own, beside that of its system call. An open has only one. */
static int walk(struct sim_thread *thread, struct sim_inode *from, const char *path,
		bool finds_last, struct sim_place *place)
{
	int error;

	*place = (struct sim_place){.inode = sim_inode_hold(from)};
	error = walk_once(thread, path, finds_last, thread->is_retry, place);
	if (error != -ESTALE || thread->call == SIM_CALL_OPEN || thread->call == SIM_CALL_CREATE)
		return error;
	thread->kernel->counts.retries++;
	sim_walk_leave(thread, place);
	place->inode = sim_inode_hold(from);
	return walk_once(thread, path, finds_last, true, place);
}

int sim_walk_to_name(struct sim_thread *thread, struct sim_inode *from, const char *path,
		     struct sim_place *ret_place)
{
	return walk(thread, from, path, false, ret_place);
}

int sim_walk_to_inode(struct sim_thread *thread, struct sim_inode *from, const char *path,
		      struct sim_place *ret_place)
{
	return walk(thread, from, path, true, ret_place);
}
