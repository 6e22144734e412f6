#include "fs/session/chroot.h"

#include <stdlib.h>
#include <string.h>

#include "fs/base/reply.h"
#include "fs/cache/root.h"
#include "src/base/mem.h"
#include "src/base/text.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

/* A link has no children, so only the deepest znode that exists on the path can be one. */
struct search {
	struct fs *fs;
	struct bytes path; /* the chroot, or an ancestor of it */
	int32_t root_code;
	chroot_then_fn then;
	void *data;
};

/* The znode that a target in dir names. NULL if that depends on the machine or on other links. */
static char *resolve(struct bytes dir, const char *target)
{
	size_t size;
	char *path;

	if (text_begins_with(target, "./"))
		target += strlen("./");
	while (text_begins_with(target, "../") && !bytes_equal_text(dir, "/")) {
		target += strlen("../");
		dir = zk_path_parent(dir);
	}
	size = strlen(target) - text_ends_with(target, "/");
	path = zk_path_join(dir, bytes_of(target, size));
	if (size > 0 && zk_path_is_valid(bytes_of_text(path)))
		return path;
	free(path);
	return NULL;
}

/* The target is empty if the session can't read it. */
static char *explain(const struct search *search, struct bytes target)
{
	struct bytes link = search->path;
	struct bytes dir = zk_path_parent(link);
	const char *root = search->fs->root_path;
	char *text = bytes_dup(target);
	char *resolved = resolve(dir, text);
	char *sentence;
	struct buf buf;

	buf_init(&buf, SIZE_MAX); /* a reply bounds it */
	buf_printf(&buf, "%.*s is a symbolic link%s", link.size, root, *text ? " to " : "");
	text_append_json(&buf, target); /* any client may have stored control characters */
	buf_append_text(&buf, ", and a chroot can't follow links; mount ");
	if (resolved)
		buf_printf(&buf, "%s%s instead, or a directory above the link", resolved,
			   root + link.size);
	else
		buf_printf(&buf, "its directory %.*s instead", dir.size, root);
	sentence = bytes_dup(buf_bytes(&buf));
	buf_release(&buf);
	free(resolved);
	free(text);
	return sentence;
}

static void answer(struct search *search, const struct zk_reply *last, const char *refusal)
{
	struct zk_reply reply = *last;

	reply.code = search->root_code;
	search->then(&reply, refusal, search->data);
	if (reply.outcome != ZK_OUTCOME_LATE)
		free(search);
}

static void on_target(const struct zk_reply *reply, void *data)
{
	struct zk_get_data_response response = {0};
	struct jute_reader body = reply->body;
	char *refusal;

	if (reply_errno(reply) == 0)
		zk_get_data_response_read(&body, &response);
	refusal = explain(data, bytes_size(response.data) > 0 ? response.data : bytes_of("", 0));
	answer(data, reply, refusal);
	free(refusal);
}

static void ask_next(struct search *search, struct zk_request *request,
		     zk_client_on_reply *on_reply)
{
	if (fetch_submit(search->fs, request, on_reply, search, NULL) != 0)
		answer(search, &(struct zk_reply){.outcome = ZK_OUTCOME_DROPPED}, NULL);
}

static bool has_real_child(const struct zk_get_children2_response *response)
{
	struct bytes name;

	for (size_t at = 0; jute_strings_next(&response->children, &at, &name);)
		if (!name_is_contender(name))
			return true;
	return false;
}

/* A link that has got a real child is a directory. */
static void on_children(const struct zk_reply *reply, void *data)
{
	struct search *search = data;
	bool is_root = fs_is_root(search->fs, search->path);
	struct zk_get_children2_response response = {0};
	struct jute_reader body = reply->body;
	struct zk_request request;

	if (reply_errno(reply) == 0)
		zk_get_children2_response_read(&body, &response);
	if (reply->outcome != ZK_OUTCOME_REPLIED) {
		answer(search, reply, NULL);
	} else if (!body.error && has_real_child(&response)) {
		if (is_root)
			search->fs->cache->former_link_czxid = response.stat.czxid;
		answer(search, reply, NULL);
	} else {
		zk_request_get_data(&request, search->path, false);
		ask_next(search, &request, on_target);
	}
}

static void on_acl(const struct zk_reply *reply, void *data)
{
	struct search *search = data;
	bool is_root = fs_is_root(search->fs, search->path);
	struct zk_get_acl_response response;
	struct zk_request request;

	if (is_root)
		search->root_code = reply->code;
	if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_NONODE &&
	    !bytes_equal_text(search->path, "/")) {
		search->path = zk_path_parent(search->path);
		zk_request_get_acl(&request, search->path);
		ask_next(search, &request, on_acl);
	} else if (reply->outcome == ZK_OUTCOME_REPLIED && reply_acl(reply, &response) == 0 &&
		   root_acl_shows_link(search->fs->cache, &response)) {
		zk_request_get_children2(&request, search->path, false);
		ask_next(search, &request, on_children);
	} else {
		answer(search, reply, NULL);
	}
}

int chroot_check(struct fs *fs, chroot_then_fn then, void *data)
{
	struct search *search = mem_alloc(sizeof(*search));
	struct zk_request request;
	int error;

	*search = (struct search){
		.fs = fs, .path = bytes_of_text(fs->root_path), .then = then, .data = data};
	zk_request_get_acl(&request, search->path);
	error = fetch_submit(fs, &request, on_acl, search, NULL);
	if (error)
		free(search);
	return error;
}
