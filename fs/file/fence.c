#include "fs/file/fence.h"

#include <errno.h>
#include <string.h>

#include "fs/file/commit.h"

static size_t value_size_max(const struct handle *handle)
{
	const struct file *file = handle->file;
	size_t size = checks_size(&handle->grants, handle->fence);
	/* A setData has the request's header, a path, the value's size and a version. */
	size_t set_size = 8 + (4 + strlen(file->node->path)) + 4 + 4;
	/* The draft's own limit allows for the ACL of a create. */
	size_t size_max = file->node->open.is_unborn ? handle->content.draft.size_max
						     : fs_request_size_max(file->fs);
	size_t overhead = size + 2 * (size_t)ZK_MULTI_HEADER_SIZE +
			  (file->node->open.is_unborn ? 0 : set_size);

	if (size == 0)
		return SIZE_MAX;
	return size_max > overhead ? size_max - overhead : 0;
}

void fence_set(struct handle *handle, const char *path)
{
	handle->fence = path;
	handle->content.fenced_size_max = value_size_max(handle);
}

int fence_edit(struct handle *handle, const struct request *request)
{
	bool is_refused = grants_have(&request->grants, GRANT_LOST);

	if (request->grants.count == 0 && handle->grants.count == 0)
		return 0;
	/* Others may share a log with the former holder, and their lines must not fail with its. */
	if (handle->content.append && handle->was_edited && is_refused)
		return EIO;
	if (handle->content.append && grants_have(&handle->grants, GRANT_LOST))
		handle_commit(handle, NULL, NULL);
	if (!handle_has_draft(handle))
		grants_release(&handle->grants);
	/* A draft that lacks a refused edit must fail too. */
	grants_merge(&handle->grants, &request->grants);
	handle->content.fenced_size_max = value_size_max(handle);
	return grants_have(&handle->grants, GRANT_LOST) ? EIO : 0;
}
