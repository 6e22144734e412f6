/*
 * Reads that fill the page cache. sendfile(2), splice(2), private mappings and running programs go
 * through it in spite of FOPEN_DIRECT_IO. Their READs differ from those of read(2) in having no
 * lock owner.
 *
 * All handles of an inode share its pages, and the kernel drops them at each open(2). So a page
 * never comes from the version of the handle that happens to ask: a later handle would find old
 * bytes. It comes from the newest version of the inode's file, as on a local disk. A file that was
 * replaced or removed has no newer one (fs/events/former.h).
 */
#include <errno.h>
#include <stdlib.h>

#include "fs/file/handle.h"
#include "src/base/mem.h"
#include "src/zk/code.h"

struct paging {
	struct request *request; /* held */
	struct handle *handle;   /* held */
	size_t size;
	size_t offset;
};

static void keep(struct file *file, struct value *value)
{
	value_keep_open(&file->paged, value, &file->fs->budget.open_size);
}

static void answer(const struct paging *paging)
{
	struct content *content = &paging->handle->content;
	struct file *file = paging->handle->file;
	struct value *value = file->remains ? file->remains : file_newest_value(file);
	size_t begin;
	size_t left;

	if (!value) {
		request_reply_error(paging->request, EIO); /* a commit has left no known version */
		return;
	}
	begin = paging->offset < value->size ? paging->offset : value->size;
	left = value->size - begin;
	keep(file, value);
	/* A commit compares with the version that was read first. */
	if (!content->was_read && content_is_clean(content))
		content_take(content, value);
	content->was_read = true;
	content->first_read_done = true;
	request_reply_data(paging->request, value->data + begin,
			   left < paging->size ? left : paging->size);
}

/* Without an answer of the server, the newest version that is known will do. */
static void on_newest(void *data, int32_t code, int error, struct znode *znode)
{
	struct paging *paging = data;
	struct file *file = paging->handle->file;
	bool is_found = code == ZK_OK && !file->gone && znode->stat.czxid == file->node->czxid;

	error = is_found ? file_admit_value(file->fs, znode->value, file->paged) : 0;
	if (is_found && !error)
		keep(file, znode->value);
	if (error)
		request_reply_error(paging->request, error);
	else
		answer(paging);
	handle_drop(paging->handle);
	request_drop(paging->request);
	free(paging);
}

bool file_read_pages(struct request *request, struct handle *handle, size_t size, size_t offset)
{
	struct paging paging = {request, handle, size, offset};
	const struct file *file = handle->file;

	if (!handle->content.base || !content_is_clean(&handle->content) ||
	    view_draft(file, &request->caller))
		return false;
	if (!file->node->attached || file->gone || handle->runs || !request->fs->session.is_live) {
		answer(&paging);
		return true;
	}
	request_hold(request);
	handle_hold(handle);
	znode_get(request->fs, bytes_of_text(file->node->path), ZNODE_DATA, on_newest,
		  mem_dup(&paging, sizeof(paging)));
	return true;
}
