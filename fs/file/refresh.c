#include "fs/file/refresh.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/file/commit.h"
#include "src/base/mem.h"
#include "src/zk/code.h"

bool refresh_is_possible(const struct handle *handle)
{
	const struct file *file = handle->file;

	return !file->node->open.is_unborn && !file->gone && !file->unlinked;
}

int refresh_take_found(struct handle *handle, size_t offset, int32_t code, int error,
		       const struct znode *znode)
{
	const struct node *node = handle->file->node;
	bool is_other = code == ZK_OK && node->czxid && znode->stat.czxid != node->czxid;

	/* A file that was deleted elsewhere can be read on as it was. */
	if (code == ZK_NONODE || is_other || !refresh_is_possible(handle))
		return handle->content.base ? 0 : ESTALE;
	if (code == ZK_OK && content_wants_newest(&handle->content, offset))
		error = file_admit_value(handle->file->fs, znode->value, handle->content.base);
	if (code == ZK_OK && !error)
		content_offer(&handle->content, znode->value, offset);
	return error;
}

struct refreshing {
	struct handle *handle;
	file_then_fn then;
	void *data;
};

/* A read asks for the newest version by itself; a write can't. */
static bool needs_value_now(const struct handle *handle)
{
	return handle->writable && handle->content.readable;
}

static bool has_truncation(const struct file *file)
{
	list_for_each (&file->handles, at) {
		if ((facts_of_handle(list_item(at, struct handle, link)) & (DRAFT | EDITED)) ==
		    DRAFT)
			return true;
	}
	return false;
}

static void on_refreshed(void *data, int32_t code, int error, struct znode *znode)
{
	struct refreshing refreshing = *(struct refreshing *)data;
	struct handle *handle = refreshing.handle;
	struct zk_stat stat;

	free(data);
	if (code == ZK_OK && znode->stat.czxid == handle->file->node->czxid) {
		stat = znode->known & ZNODE_DATA ? value_stat(znode->value) : znode->stat;
		file_note_version(handle->file, &stat, UINT64_MAX);
	}
	content_doubt(&handle->content);
	if (needs_value_now(handle))
		error = refresh_take_found(handle, 0, code, error, znode);
	content_doubt(&handle->content);
	refreshing.then(refreshing.data, needs_value_now(handle) ? error : 0);
}

void file_refresh(struct handle *handle, file_then_fn then, void *data)
{
	struct refreshing refreshing = {handle, then, data};
	struct znode *znode = handle->file->node->znode;
	struct fs *fs = handle->file->fs;

	if (!refresh_is_possible(handle) ||
	    (!needs_value_now(handle) && !has_truncation(handle->file))) {
		content_doubt(&handle->content);
		then(data, 0);
	} else if (znode && (znode->known & ZNODE_DATA) && znode_is_fresh(fs_cache(fs), znode)) {
		/* The end of a lock's contender outdates the Stat, but not the value. */
		on_refreshed(mem_dup(&refreshing, sizeof(refreshing)), ZK_OK, 0, znode);
	} else {
		znode_get_live(fs, bytes_of_text(handle->file->node->path),
			       needs_value_now(handle) ? ZNODE_STAT | ZNODE_DATA : ZNODE_STAT,
			       on_refreshed, mem_dup(&refreshing, sizeof(refreshing)));
	}
}

static void on_seen(void *data, int32_t code, int error, struct znode *znode)
{
	struct handle *handle = data;

	if (code == ZK_OK && handle->seen.mzxid == SEEN_UNKNOWN)
		handle_see(handle, &znode->stat);
	handle_drop(handle);
}

void refresh_see_truncated(struct handle *handle)
{
	struct zk_stat stat;

	if (!refresh_is_possible(handle))
		return;
	if (handle->content.was_read && handle->content.base) {
		stat = value_stat(handle->content.base); /* the commit compares with it */
		handle_see(handle, &stat);
		return;
	}
	handle_see(handle, NULL);
	handle_hold(handle);
	znode_get(handle->file->fs, bytes_of_text(handle->file->node->path), ZNODE_STAT, on_seen,
		  handle);
}
