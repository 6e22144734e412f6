#include "fs/file/fence.h"

#include <string.h>

#include "src/zk/code.h"

static size_t value_size_max(const struct handle *handle)
{
	size_t request_size_max = fs_request_size_max(handle->file->fs);
	/* Each operation has a header, a path and a version; setData also has the value's size. */
	size_t check_size = ZK_MULTI_HEADER_SIZE + (4 + strlen(handle->fence)) + 4;
	size_t set_size = ZK_MULTI_HEADER_SIZE + (4 + strlen(handle->file->node->path)) + 4 + 4;
	size_t overhead = 8 + check_size + set_size + ZK_MULTI_HEADER_SIZE;

	return request_size_max > overhead ? request_size_max - overhead : 0;
}

void fence_set(struct handle *handle, const char *path)
{
	handle->fence = path;
	handle->content.fenced_size_max = path ? value_size_max(handle) : SIZE_MAX;
}

bool fence_covers(const struct handle *handle)
{
	return handle->fence;
}

void fence_request(struct handle *handle, int32_t version, struct zk_request *ret_request)
{
	struct bytes path = bytes_of_text(handle->file->node->path);

	handle->commit.write = handle->fence ? COMMIT_BY_FENCED_SET : COMMIT_BY_SET;
	if (!handle->fence) {
		zk_request_set_data(ret_request, path, buf_bytes(&handle->commit.value), version);
		return;
	}
	zk_request_multi_begin(ret_request);
	zk_request_multi_check(ret_request, bytes_of_text(handle->fence), -1);
	zk_request_multi_set_data(ret_request, path, buf_bytes(&handle->commit.value), version);
	zk_request_multi_end(ret_request);
}

struct zk_reply fence_reply(const struct handle *handle, const struct zk_reply *reply)
{
	struct zk_reply plain = *reply;
	struct zk_multi_header header;
	size_t failed_at = 0;

	if (handle->commit.write != COMMIT_BY_FENCED_SET || reply->outcome != ZK_OUTCOME_REPLIED ||
	    reply->code != ZK_OK)
		return plain;
	plain.code = zk_multi_reply_error(reply->body, &failed_at);
	if (plain.code == ZK_NONODE && failed_at == 0)
		return (struct zk_reply){.outcome = ZK_OUTCOME_EXPIRED, .code = ZK_SESSIONEXPIRED};
	/* A check has no result, so the Stat follows the second header. */
	zk_multi_header_read(&plain.body, &header);
	zk_multi_header_read(&plain.body, &header);
	return plain;
}
