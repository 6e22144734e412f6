#include "fs/file/handle.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "fs/base/path_map.h"
#include "fs/core/inval.h"
#include "fs/file/tether.h"
#include "fs/request/timer.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"

/* ---- all files of the mount ---- */

struct files *files_new(struct fs *fs)
{
	struct files *files = mem_zalloc(sizeof(*files));

	files->fs = fs;
	holders_init(&files->holders);
	list_init(&files->all);
	list_init(&files->failed);
	list_init(&files->released);
	list_init(&files->blocked);
	list_init(&files->tethers);
	list_init(&files->temporaries);
	heap_init(&files->idle);
	map_init(&files->with_ttl);
	map_init(&files->access);
	buf_init(&files->acl_memory, ZK_JUTE_MAXBUFFER_DEFAULT);
	/* The options were checked when they were read. */
	ASSERT(zk_acls_parse(fs->options->acl, &files->acl_memory, &files->acls) == 0);
	timer_init(&files->timer, fs, files);
	files->outage_timer = timer_new(fs, files);
	files->rescue = rescue_new(fs);
	return files;
}

/* ---- their memory ---- */

/* Each handle is counted with a file of its own. */
static const size_t handle_cost = sizeof(struct handle) + sizeof(struct file);

int file_admit_value(struct fs *fs, const struct value *value, const struct value *old)
{
	bool is_exchange = old && old->open_count == 1 && old->size >= value->size;

	return value->open_count > 0 || is_exchange ? 0 : budget_admit(&fs->budget, value->size);
}

/* ---- a file ---- */

struct file *file_of(struct fs *fs, struct node *node)
{
	struct file *file = node->file;

	if (file)
		return file;
	file = mem_zalloc(sizeof(*file));
	file->fs = fs;
	file->node = node;
	list_init(&file->failed_link);
	list_init(&file->blocked_link);
	list_init(&file->handles);
	list_init(&file->locks);
	list_init(&file->queue);
	list_init(&file->unborn_link);
	list_append(&fs->files->all, &file->link);
	node_hold(node);
	node->file = file;
	file->gone = node->events.is_former;
	file_leave(file, node->events.remains);
	return file;
}

void file_move(struct node *node, struct node *successor)
{
	struct file *file = node->file;

	ASSERT(!successor->file);
	successor->file = file;
	successor->attrs = node->attrs;
	successor->open.is_unborn = node->open.is_unborn;
	file->node = node_hold(successor);
	node->file = NULL;
	node->open.is_unborn = false;
	node->open.is_replaced = true;
	node->open.successor = successor->nodeid;
	node_drop(file->fs->nodes, node);
}

void file_leave_dir(struct file *file)
{
	list_for_each_item (&file->handles, struct handle, handle) {
		if (handle->origin == HANDLE_CREATES)
			handle->origin = HANDLE_OPENED;
	}
	list_remove(&file->unborn_link);
	free(file->shown);
	file->shown = NULL;
	node_drop(file->fs->nodes, file->dir);
	file->dir = NULL;
	file->node->open.is_unborn = false;
}

static void unlist_failed(struct file *file)
{
	if (!list_is_linked(&file->failed_link))
		return;
	list_remove(&file->failed_link);
	file->fs->files->failed_count--;
}

static void file_free(struct file *file)
{
	ASSERT(list_is_empty(&file->handles));
	if (file->node->open.is_unborn)
		file_leave_dir(file);
	unlist_failed(file);
	list_remove(&file->blocked_link);
	list_remove(&file->link);
	file->node->file = NULL;
	file_leave(file, NULL);
	value_keep_open(&file->paged, NULL, &file->fs->budget.open_size);
	birth_release(&file->birth);
	free(file->maker);
	node_drop(file->fs->nodes, file->node);
	free(file);
}

/* Keep a file without handles for its error. */
static void keep_failed(struct file *file)
{
	struct files *files = file->fs->files;

	if (list_is_linked(&file->failed_link))
		return;
	list_append(&files->failed, &file->failed_link);
	if (++files->failed_count > FILES_FAILED_MAX)
		file_free(list_item(list_first(&files->failed), struct file, failed_link));
}

static void free_unneeded(struct file *file)
{
	if (file->use_count > 0 || !list_is_empty(&file->handles))
		return;
	ASSERT(!file->node->open.is_unborn && !file->committing);
	if (file->error && file->node->attached)
		keep_failed(file);
	else
		file_free(file);
}

void file_hold(struct file *file)
{
	file->use_count++;
	unlist_failed(file);
}

void file_drop(struct file *file)
{
	ASSERT(file->use_count > 0);
	file->use_count--;
	free_unneeded(file);
}

int file_take_error(struct file *file)
{
	int error = file->error;

	file->error = 0;
	if (error)
		list_for_each (&file->handles, at)
			list_item(at, struct handle, link)->error = 0;
	return error;
}

bool file_is_written_by(const struct node *node, const struct viewer *caller)
{
	if (!node->file)
		return false;
	list_for_each_item (&node->file->handles, const struct handle, handle) {
		if (handle->writable && !handle->released &&
		    (handle->viewer.thread == caller->thread ||
		     opener_is_process_of(handle->opener, caller->thread)))
			return true;
	}
	return false;
}

bool file_flags_touch(int open_flags)
{
	return (open_flags & (O_ACCMODE | O_NONBLOCK | O_TRUNC | O_APPEND)) ==
	       (O_WRONLY | O_NONBLOCK);
}

const struct zk_acls *file_acls(const struct fs *fs)
{
	return &fs->files->acls;
}

/* The longest value that a request about the file can hold. */
static size_t size_max(const struct file *file)
{
	const struct fs *fs = file->fs;
	const struct zk_acls *acls =
		file->node->open.is_unborn ? &file->birth.acls : &fs->files->acls;
	size_t acl_size =
		bytes_size(acls->encoded) +
		(file->node->open.is_unborn && file->birth.attrs.has ? ATTRS_ENTRY_SIZE_MAX : 0);
	/* create2: header, path, data, ACL, flags. setData takes less. */
	size_t overhead = 8 + (4 + strlen(file->node->path)) + 4 + (4 + acl_size) + 4;

	return fs_request_size_max(fs) > overhead ? fs_request_size_max(fs) - overhead : 0;
}

/* ---- unborn files ---- */

static struct node *unborn_at(const struct node *dir, const struct list *link)
{
	return link == &dir->open.unborn ? NULL : list_item(link, struct file, unborn_link)->node;
}

bool file_is_sequential(const struct node *node)
{
	return zk_create_is_sequential(node->file->create_flags);
}

struct node *file_unborn_first(const struct node *dir)
{
	return unborn_at(dir, dir->open.unborn.next);
}

struct node *file_unborn_next(const struct node *dir, const struct node *node)
{
	return unborn_at(dir, node->file->unborn_link.next);
}

void file_born(struct file *file, zxid_t czxid)
{
	ASSERT(file->node->open.is_unborn);
	file->node->czxid = czxid;
	/* The Stat of the directory has changed only now. */
	inval_inode(file->fs, file->dir->nodeid);
	file_leave_dir(file);
}

void file_stillborn(struct file *file)
{
	ASSERT(file->node->open.is_unborn);
	file->gone = true;
	inval_entry(file->fs, file->dir->nodeid, file->shown);
	file_leave_dir(file);
	node_detach(file->fs->nodes, file->node);
}

void handle_give_up_creation(struct handle *handle)
{
	struct file *file = handle->file;

	if (!file->node->open.is_unborn)
		return;
	handle->origin = HANDLE_OPENED;
	list_for_each_item (&file->handles, const struct handle, other) {
		if (handle_has_draft(other))
			return;
	}
	file_stillborn(file);
}

void file_locked_by_name(struct fs *fs, const struct node *made, const struct viewer *caller)
{
	const char *suffix = strrchr(made->path, '.');
	const struct node *node;

	if (!suffix || strcmp(suffix, ".lock") != 0)
		return;
	znode_end_recent(fs->cache);
	node = node_of_path(fs->nodes, bytes_of(made->path, (size_t)(suffix - made->path)));
	if (!node || !node->file)
		return;
	list_for_each_item (&node->file->handles, struct handle, handle) {
		if (handle->writable && handle->content.was_read &&
		    (handle->opener == 0 || opener_is_ancestor(handle->opener, caller->thread)))
			content_doubt(&handle->content);
	}
}

/* ---- a handle ---- */

static unsigned count_older(const struct fs *fs)
{
	return zk_client_older(client_session(fs->client))->count;
}

struct handle *handle_new(struct file *file, int open_flags, pid_t opener)
{
	struct handle *handle = mem_zalloc(sizeof(*handle));

	if (file->fs->options->sync)
		open_flags |= O_SYNC;
	unlist_failed(file);
	handle->file = file;
	handle->opener = opener;
	handle->older_count = count_older(file->fs);
	handle->writable = (open_flags & O_ACCMODE) != O_RDONLY;
	handle->written_ms = msec_wall();
	handle->read_ms = loop_now_ms(file->fs->loop);
	content_init(&handle->content, open_flags, handle->writable ? size_max(file) : 0,
		     &file->fs->budget.open_size);
	file->fs->budget.open_size += handle_cost;
	handle->owes_value = open_flags & O_TRUNC;
	handle_see(handle, NULL);
	heap_entry_init(&handle->idle);
	list_init(&handle->released_link);
	commit_init(&handle->commit);
	list_prepend(&file->handles, &handle->link);
	return handle;
}

void handle_see(struct handle *handle, const struct zk_stat *stat)
{
	handle->seen = (struct seen){
		.mzxid = stat ? stat->mzxid : SEEN_UNKNOWN,
		.version = stat ? stat->version : -1,
		.is_empty = stat && stat->data_length <= 0,
		.turn = handle->file->fs->files->queued_count,
	};
}

struct handle *handle_of(const struct fuse_file_info *fi)
{
	return (struct handle *)(uintptr_t)fi->fh;
}

static void handle_free(struct handle *handle)
{
	struct file *file = handle->file;
	struct files *files = file->fs->files;

	if (file->committing == handle)
		file->committing = NULL; /* only at the end of the mount */
	heap_remove(&files->idle, &handle->idle);
	file->fs->budget.dirty_size -= handle->accounted;
	file->fs->budget.open_size -= handle_cost;
	list_remove(&handle->released_link);
	list_remove(&handle->link);
	if (handle->runs) {
		handle->runs->open.running_count--;
		node_drop(file->fs->nodes, handle->runs);
	}
	content_release(&handle->content);
	commit_release(&handle->commit);
	grants_release(&handle->grants);
	free(handle->duty.after_ahead);
	free(handle);
}

bool handle_is_alone(const struct handle *handle)
{
	list_for_each_item (&handle->file->handles, const struct handle, other) {
		if (other != handle && !other->released)
			return false;
	}
	return !handle->file->node->open.is_replaced;
}

/* After a restore, no zxid tells which values are later ones. */
bool handle_is_barred(const struct handle *handle)
{
	return handle->lost &&
	       (!handle->survives || handle->older_count != count_older(handle->file->fs));
}

bool handle_has_patience(const struct handle *handle)
{
	return handle->commit.is_patient &&
	       loop_now_ms(handle->file->fs->loop) - handle->commit.begun_ms < COMMIT_PATIENCE_MS;
}

bool handle_is_retrying(const struct handle *handle)
{
	return handle->commit.is_patient && commit_is_late(&handle->commit);
}

static void rescue_bytes(const struct handle *handle, enum rescue_kind kind, struct buf *bytes)
{
	const struct file *file = handle->file;

	if (bytes->size > 0 && !file->unlinked)
		rescue_save(file->fs->files->rescue, kind, file->node->path, handle->viewer.user,
			    bytes);
	buf_release(bytes);
}

void handle_rescue(const struct handle *handle, enum rescue_kind kind)
{
	struct buf bytes;

	if (handle->commit.is_rescued && draft_is_empty(&handle->content.draft))
		return;
	buf_init(&bytes, SIZE_MAX);
	content_copy_uncommitted(&handle->content, &bytes);
	rescue_bytes(handle, kind, &bytes);
}

void handle_rescue_refused(struct handle *handle)
{
	rescue_bytes(handle, RESCUE_REFUSED, &handle->content.refused);
}

static void free_unneeded_handle(struct handle *handle)
{
	struct file *file = handle->file;

	if (!handle->released || handle->use_count > 0 || handle_has_draft(handle))
		return;
	if (handle->tether)
		tether_cut(handle->tether, file->node);
	handle_free(handle);
	free_unneeded(file);
}

struct handle *handle_hold(struct handle *handle)
{
	handle->use_count++;
	return handle;
}

void handle_drop(struct handle *handle)
{
	ASSERT(handle->use_count > 0);
	handle->use_count--;
	free_unneeded_handle(handle);
}

void files_free(struct files *files)
{
	if (!files)
		return;
	for (struct list *at; (at = list_first(&files->all));) {
		struct file *file = list_item(at, struct file, link);

		for (struct list *link; (link = list_first(&file->handles));) {
			handle_rescue(list_item(link, struct handle, link), RESCUE_LOST);
			handle_free(list_item(link, struct handle, link));
		}
		file_free(file);
	}
	tether_free_all(files->fs);
	holders_release(&files->holders);
	heap_release(&files->idle);
	path_map_clear(&files->with_ttl);
	path_map_clear(&files->access);
	buf_release(&files->acl_memory);
	rescue_free(files->rescue);
	files->fs->files = NULL;
	timer_free(files->outage_timer);
	uv_close((uv_handle_t *)&files->timer, loop_free_data);
}
