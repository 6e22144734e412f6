#include "fs/file/access.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/core/protect.h"
#include "fs/core/reply.h"
#include "fs/core/request.h"
#include "fs/file/handle.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"
#include "src/zk/record.h"
#include "src/zk/rename_marker.h"

/* No znode has this version: they count from 0, and -1 is "any". */
enum { VERSION_IMPOSSIBLE = INT32_MIN };

struct access {
	struct map_entry by_path;
	char *path;
	int32_t perms; /* allowed */
	zxid_t czxid;
	int32_t aversion;
	msec_t learnt_ms;
};

/* ---- what is known ---- */

static void forget(struct map *entries, struct access *access)
{
	map_remove(entries, &access->by_path);
	free(access->path);
	free(access);
}

void access_release(struct map *entries)
{
	map_for_each (entries, at)
		forget(entries, map_item(at, struct access, by_path));
	map_release(entries);
}

void access_forget_all(struct fs *fs)
{
	access_release(&fs->files->access);
	map_init(&fs->files->access);
}

static bool is_of(const struct access *access, const struct zk_stat *stat)
{
	return stat && access->czxid == stat->czxid && access->aversion == stat->aversion;
}

static bool is_known(struct fs *fs, struct bytes path, int32_t perm)
{
	struct map_entry *found = map_find(&fs->files->access, path);
	struct access *access;

	if (!found)
		return false;
	access = map_item(found, struct access, by_path);
	if (is_of(access, znode_peek_stat(fs, path)) &&
	    loop_now_ms(fs->loop) - access->learnt_ms <= fs->options->timeout_ms)
		return access->perms & perm;
	forget(&fs->files->access, access);
	return false;
}

static void learn(struct fs *fs, struct bytes path, int32_t perms, const struct zk_stat *stat)
{
	struct map *entries = &fs->files->access;
	struct map_entry *found = map_find(entries, path);
	struct access *access;

	if (found && is_of(map_item(found, struct access, by_path), stat)) {
		/* learnt_ms stays that of the oldest permission. */
		map_item(found, struct access, by_path)->perms |= perms;
		return;
	}
	if (found)
		forget(entries, map_item(found, struct access, by_path));
	if (entries->count >= ACCESS_COUNT_MAX)
		forget(entries, map_item(map_first(entries), struct access, by_path));
	access = mem_alloc(sizeof(*access));
	*access = (struct access){
		.path = bytes_dup(path),
		.perms = perms,
		.czxid = stat->czxid,
		.aversion = stat->aversion,
		.learnt_ms = loop_now_ms(fs->loop),
	};
	map_insert(entries, &access->by_path, bytes_of_text(access->path));
}

void access_learn(struct fs *fs, struct bytes path, int32_t perms)
{
	const struct znode *znode = znode_peek(fs, path);

	/* A create has outdated the Stat of its directory. The next one is compared with it. */
	if (znode && znode->exists)
		learn(fs, path, perms, &znode->stat);
}

/* ---- asking ---- */

struct checking {
	struct fs *fs;
	char *path;
	int32_t perm;
	struct zk_stat stat; /* that came with the ACL */
	uint64_t id;
	file_then_fn then;
	void *data;
};

static void answer(struct checking *checking, int error)
{
	struct checking done = *checking;

	if (!error)
		learn(done.fs, bytes_of_text(done.path), done.perm, &done.stat);
	free(checking);
	done.then(done.data, error);
	free(done.path);
}

static void submit(struct checking *checking, struct zk_request *request,
		   zk_client_on_reply *on_reply)
{
	int error = client_submit(checking->fs->client, request, on_reply, checking, &checking->id);

	if (error)
		answer(checking, -error);
}

/* An answer after the timeout is of no use any more. */
static bool is_late(struct checking *checking, const struct zk_reply *reply)
{
	if (reply->outcome != ZK_OUTCOME_LATE)
		return false;
	client_abandon(checking->fs->client, checking->id);
	answer(checking, ETIMEDOUT);
	return true;
}

static void on_probed(const struct zk_reply *reply, void *data)
{
	struct checking *checking = data;

	if (is_late(checking, reply))
		return;
	if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_BADVERSION)
		answer(checking, 0);
	else
		answer(checking, reply_errno(reply));
}

/* The probe changes nothing, so the client may send it again. */
void access_build_probe(struct bytes path, struct zk_request *ret_request)
{
	zk_request_set_data(ret_request, path, bytes_of("", 0), VERSION_IMPOSSIBLE);
	ret_request->intent = ZK_INTENT_AGAIN;
}

static void probe(struct checking *checking)
{
	struct zk_request request;

	access_build_probe(bytes_of_text(checking->path), &request);
	submit(checking, &request, on_probed);
}

static void on_create_probed(const struct zk_reply *reply, void *data)
{
	struct checking *checking = data;
	size_t failed_at = 0;
	int32_t code;
	int error;

	if (is_late(checking, reply))
		return;
	error = reply_multi_errno(reply, &code, &failed_at);
	if (reply->outcome == ZK_OUTCOME_REPLIED)
		error = error && failed_at > 0 ? 0 : EACCES;
	answer(checking, error);
}

/* The multi always fails, but it gets to its check only if the create is permitted. */
static void probe_create(struct checking *checking)
{
	struct bytes path = bytes_of_text(checking->path);
	char *child = notice_path(path, &(struct rename_marker){0});
	const struct zk_acls open = zk_acls_open();
	struct zk_request request;

	zk_request_multi_begin(&request);
	zk_request_multi_create(&request, bytes_of_text(child), bytes_of("", 0), &open, 0);
	zk_request_multi_check(&request, path, VERSION_IMPOSSIBLE);
	zk_request_multi_end(&request);
	request.intent = ZK_INTENT_AGAIN;
	free(child);
	submit(checking, &request, on_create_probed);
}

void access_learn_created(struct fs *fs, struct bytes path, const struct zk_acls *acls)
{
	if (protect_perms_of_world(acls) & ZK_PERM_WRITE)
		access_learn(fs, path, ZK_PERM_WRITE);
	access_learn(fs, zk_path_parent(path), ZK_PERM_CREATE);
}

static void on_acl(const struct zk_reply *reply, void *data)
{
	struct checking *checking = data;
	struct zk_get_acl_response response = {0};
	int error;

	if (is_late(checking, reply))
		return;
	error = reply_acl(reply, &response);
	checking->stat = response.stat;
	if (!error && (protect_perms_of_world(&response.acls) & checking->perm))
		answer(checking, 0);
	else if (error && error != EACCES)
		answer(checking, error);
	else if (checking->perm == ZK_PERM_WRITE)
		probe(checking);
	else
		probe_create(checking);
}

static void check(struct fs *fs, struct bytes path, int32_t perm, file_then_fn then, void *data)
{
	struct checking *checking;
	struct zk_request request;

	checking = mem_alloc(sizeof(*checking));
	*checking = (struct checking){
		.fs = fs, .path = bytes_dup(path), .perm = perm, .then = then, .data = data};
	zk_request_get_acl(&request, path);
	submit(checking, &request, on_acl);
}

void access_check_write(struct fs *fs, struct bytes path, file_then_fn then, void *data)
{
	if (is_known(fs, path, ZK_PERM_WRITE))
		then(data, 0);
	else
		check(fs, path, ZK_PERM_WRITE, then, data);
}

void access_check_create(struct fs *fs, struct bytes path, file_then_fn then, void *data)
{
	const struct znode *dir = znode_peek(fs, path);

	if (dir && znode_is_recent(fs, dir) &&
	    ((protect_perms_of_world(&dir->acl.list) & ZK_PERM_CREATE) ||
	     is_known(fs, path, ZK_PERM_CREATE)))
		then(data, 0);
	else
		check(fs, path, ZK_PERM_CREATE, then, data);
}
