#include "fs/past/at.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/request/confine.h"
#include "src/base/mem.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

/* An open file or directory. It reads on even if the history is trimmed meanwhile. */
struct at_handle {
	struct list link; /* in past->opened */
	struct old *old;  /* held */
	struct value
		*bytes; /* the value, or the encoded names; NULL in a directory without a znode */
	size_t place;   /* in the names: where the last READDIR began */
};

/* ---- attributes ---- */

static void give_attrs(struct request *request, struct old *old, void *data, int error)
{
	struct stat stat;

	if (error) {
		request_reply_error(request, error);
		return;
	}
	old_stat(old, &stat);
	request_reply_own_attr(request, &stat, at_attr_timeout(old));
}

/* A mount that has no server answers for the root as it does for its own: ls -l .zkfs goes on. */
static bool must_ask_for_attrs(const struct old *old)
{
	const struct fs *fs = old->past->fs;

	if (!old_is_latest(old) || old->kind != OLD_ZNODE || old->type != ATTRS_DIR)
		return false;
	return old != old->root || fs->session.is_live || fs->outage.standby_live ||
	       fs->options->source_kind == FS_SOURCE_CONFIG;
}

void at_getattr(struct request *request, struct old *old)
{
	if (must_ask_for_attrs(old))
		visit_old(request, old, 0, 0, give_attrs, NULL);
	else
		give_attrs(request, old, NULL, 0);
}

void at_getxattr(struct request *request, const struct old *old, const char *name, size_t size)
{
	char text[32];
	int64_t number;

	if (old->root && !old_is_latest(old) && strcmp(name, "user.zk.zxid") == 0) {
		number = old->root->zxid;
	} else if (old->has_stat && strcmp(name, "user.zk.ephemeralOwner") == 0) {
		number = old->stat.ephemeral_owner;
	} else {
		request_reply_error(request, ENODATA);
		return;
	}
	(void)snprintf(text, sizeof(text), "0x%" PRIx64, (uint64_t)number);
	request_reply_xattr(request, size, bytes_of_text(text));
}

static void give_target(struct request *request, struct old *old, void *data, int error)
{
	if (error)
		request_reply_error(request, error);
	else
		confine_answer(request, old->path,
			       old_is_latest(old) ? LINK_IN_STALE : LINK_IN_PAST,
			       value_data(old->value));
}

void at_readlink(struct request *request, struct old *old)
{
	char memory[NODE_LOCAL_SIZE_MAX];
	struct bytes target;

	if (old->kind != OLD_LOCAL) {
		visit_old(request, old, 0, OLD_VALUE, give_target, NULL);
		return;
	}
	target = node_local_target(memory);
	request_reply_data(request, target.data, bytes_size(target));
}

/* ---- handles ---- */

static struct at_handle *handle_of(const struct fuse_file_info *fi)
{
	return (struct at_handle *)(uintptr_t)fi->fh; /* NOLINT(performance-no-int-to-ptr) */
}

static size_t cost_of(const struct value *bytes)
{
	return sizeof(struct at_handle) + (bytes ? bytes->size : 0);
}

static void handle_free(struct at_handle *handle)
{
	handle->old->past->fs->budget.open_size -= cost_of(handle->bytes);
	list_remove(&handle->link);
	value_drop(handle->bytes);
	old_drop(handle->old, 1);
	free(handle);
}

static void give_handle(struct request *request, struct old *old, struct value *bytes)
{
	int error = budget_admit(&request->fs->budget, cost_of(bytes));
	struct fuse_file_info fi = {};
	struct at_handle *handle;

	if (error) {
		request_reply_error(request, error);
		return;
	}
	request->fs->budget.open_size += cost_of(bytes);
	handle = mem_alloc(sizeof(*handle));
	fi.fh = (uintptr_t)handle;
	*handle =
		(struct at_handle){.old = old_hold(old), .bytes = bytes ? value_hold(bytes) : NULL};
	list_append(&old->past->opened, &handle->link);
#if FUSE_VERSION >= FUSE_MAKE_VERSION(3, 11)
	fi.noflush = 1;
#endif
	if (!request_reply_open(request, &fi))
		handle_free(handle);
}

void at_release(struct request *request, const struct fuse_file_info *fi)
{
	handle_free(handle_of(fi));
	request_reply_error(request, 0);
}

void at_free_handles(struct past *past)
{
	list_for_each_safe (&past->opened, at)
		handle_free(list_item(at, struct at_handle, link));
}

/* ---- files ---- */

static void on_file(struct request *request, struct old *old, void *data, int error)
{
	struct old *znode = old_shares_znode(old) ? old->parent : old;

	if (error) {
		request_reply_error(request, error);
		return;
	}
	znode->spent |= OLD_VALUE;
	give_handle(request, old, znode->value);
}

void at_open(struct request *request, struct old *old)
{
	visit_old(request, old, R_OK, OLD_VALUE | OLD_UNSPENT, on_file, NULL);
}

void at_read(struct request *request, const struct fuse_file_info *fi, size_t size, off_t offset)
{
	const struct value *value = handle_of(fi)->bytes;
	size_t begin = (uint64_t)offset < value->size ? (size_t)offset : value->size;
	size_t left = value->size - begin;

	request_reply_data(request, value->data + begin, left < size ? left : size);
}

/* The kernel asks only for SEEK_DATA and SEEK_HOLE. A value has no holes. */
void at_lseek(struct request *request, const struct fuse_file_info *fi, off_t offset, int whence)
{
	off_t size = (off_t)handle_of(fi)->bytes->size;

	if (offset < 0 || offset >= size)
		request_reply_error(request, ENXIO);
	else
		request_reply_offset(request, whence == SEEK_DATA ? offset : size);
}

/* ---- directories ---- */

static void on_dir(struct request *request, struct old *dir, void *data, int error)
{
	if (error) {
		request_reply_error(request, error);
		return;
	}
	dir->spent |= OLD_NAMES;
	dir->is_listed = true;
	give_handle(request, dir, dir->names);
}

void at_opendir(struct request *request, struct old *dir)
{
	if (dir->kind == OLD_ZNODE)
		visit_old(request, dir, R_OK, OLD_NAMES | OLD_UNSPENT, on_dir, NULL);
	else
		give_handle(request, dir, NULL);
}

/* The offset of a znode's entry is OFFSET_NAMES plus its place in the encoded names. */
enum { OFFSET_DOT, OFFSET_DOT_DOT, OFFSET_EXTRA, OFFSET_NAMES };

struct page {
	fuse_req_t fuse;
	bool is_plus;
	char *bytes;
	size_t size;
	size_t size_max;
	bool is_full;
};

/* The type of a znode is left unknown, so that a listing takes one question. */
static void add_entry(struct page *page, const char *shown, uint64_t ino, mode_t type, off_t next)
{
	struct fuse_entry_param entry = {.attr = {.st_ino = ino, .st_mode = type}};
	size_t left = page->size_max - page->size;
	char *end = page->bytes + page->size;
	size_t size;

	if (page->is_full)
		return;
	size = page->is_plus ? fuse_add_direntry_plus(page->fuse, end, left, shown, &entry, next)
			     : fuse_add_direntry(page->fuse, end, left, shown, &entry.attr, next);
	page->is_full = size > left;
	if (!page->is_full)
		page->size += size;
}

static uint64_t ino_of(const struct old *old)
{
	struct stat stat;

	old_stat(old, &stat);
	return stat.st_ino;
}

static void add_fixed_entries(struct page *page, const struct old *dir, off_t offset)
{
	zxid_t zxid = dir->root ? dir->root->zxid : 0;
	uint64_t parent_ino =
		dir->parent ? ino_of(dir->parent)
			    : node_ino(NODE_ZKFS, bytes_of_text(dir->past->fs->root_path), 0);

	if (offset <= OFFSET_DOT)
		add_entry(page, ".", ino_of(dir), S_IFDIR, OFFSET_DOT_DOT);
	if (offset <= OFFSET_DOT_DOT)
		add_entry(page, "..", parent_ino, S_IFDIR, OFFSET_EXTRA);
	if (offset <= OFFSET_EXTRA && dir->stat.data_length > 0)
		add_entry(page, ".data", old_ino(OLD_DATA, bytes_of_text(dir->path), zxid), S_IFREG,
			  OFFSET_NAMES);
	else if (offset <= OFFSET_EXTRA && dir->kind == OLD_ZKFS)
		add_entry(page, "local", old_ino(OLD_LOCAL, bytes_of_text("local"), zxid), S_IFLNK,
			  OFFSET_NAMES);
}

/* Any offset can come from lseek(2), so one that is not the handle's own is checked. */
static size_t place_of(const struct at_handle *handle, const struct jute_strings *names,
		       off_t offset)
{
	size_t wanted = offset > OFFSET_NAMES ? (size_t)(offset - OFFSET_NAMES) : 0;
	size_t at = wanted < handle->place ? 0 : handle->place;
	struct bytes name;

	while (at < wanted && jute_strings_next(names, &at, &name))
		;
	return at;
}

static void add_names(struct page *page, struct at_handle *handle, off_t offset)
{
	struct jute_strings names = old_names(handle->bytes);
	const struct old *dir = handle->old;
	char shown[NAME_SIZE_MAX + 1];
	struct bytes name;

	handle->place = place_of(handle, &names, offset);
	for (size_t at = handle->place; !page->is_full && jute_strings_next(&names, &at, &name);) {
		char *path;

		if (name_is_contender(name))
			continue;
		path = zk_path_join(bytes_of_text(dir->path), name);
		name_show(name, dir == dir->root, shown);
		add_entry(page, shown, old_ino(OLD_ZNODE, bytes_of_text(path), dir->root->zxid), 0,
			  OFFSET_NAMES + (off_t)at);
		free(path);
	}
}

struct listing_call {
	struct at_handle *handle;
	size_t size;
	off_t offset;
	bool is_plus;
};

static void give_page(struct request *request, const struct listing_call *call)
{
	struct page page = {.fuse = request->fuse,
			    .is_plus = call->is_plus,
			    .bytes = mem_alloc(call->size),
			    .size_max = call->size};

	add_fixed_entries(&page, call->handle->old, call->offset);
	if (call->handle->bytes)
		add_names(&page, call->handle, call->offset);
	request_reply_data(request, page.bytes, page.size);
	free(page.bytes);
}

static int take_names(struct at_handle *handle, struct value *names)
{
	struct budget *budget = &handle->old->past->fs->budget;
	bool grows = cost_of(names) > cost_of(handle->bytes);
	int error = grows ? budget_admit(budget, cost_of(names)) : 0;

	if (error)
		return error;
	budget->open_size += cost_of(names) - cost_of(handle->bytes);
	value_drop(handle->bytes);
	handle->bytes = names ? value_hold(names) : NULL;
	handle->place = 0;
	return 0;
}

/* The handle may have been released if the caller was interrupted. */
static void on_rewound(struct request *request, struct old *dir, void *data, int error)
{
	struct listing_call *call = data;

	if (!error && !request->answered)
		error = take_names(call->handle, dir->names);
	if (error || request->answered)
		request_reply_error(request, error);
	else
		give_page(request, call);
	free(call);
}

void at_readdir(struct request *request, const struct fuse_file_info *fi, size_t size, off_t offset,
		bool is_plus)
{
	struct listing_call call = {handle_of(fi), size, offset, is_plus};
	struct old *dir = call.handle->old;

	if (offset == 0 && old_is_latest(dir) && dir->kind == OLD_ZNODE)
		visit_old(request, dir, 0, OLD_NAMES, on_rewound, mem_dup(&call, sizeof(call)));
	else
		give_page(request, &call);
}
