#include "fs/file/access.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/path_map.h"
#include "fs/base/reply.h"
#include "fs/file/handle.h"
#include "fs/request/request.h"
#include "src/base/mem.h"
#include "src/client/protect.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/record.h"
#include "src/zk/rename_marker.h"

/* No znode has this version: they count from 0, and -1 is "any". */
enum { VERSION_IMPOSSIBLE = INT32_MIN };

struct access {
	struct map_entry by_path;
	int32_t perms; /* allowed */
	zxid_t czxid;
	int32_t aversion;
	uint64_t connection;  /* fs->session.connection_count */
	int32_t latest_perms; /* The server has allowed these at latest_ms. */
	msec_t latest_ms;
};

/* ---- what is known ---- */

/* Another connection may have other ids. */
static struct access *find(struct fs *fs, struct bytes path, zxid_t czxid, int32_t aversion)
{
	struct access *access = path_map_find(&fs->files->access, path);

	if (access && access->czxid == czxid && access->aversion == aversion &&
	    access->connection == fs->session.connection_count)
		return access;
	return NULL;
}

/* Return what is remembered for the ACL that the cache takes for the current one, or NULL. */
static const struct access *find_cached(struct fs *fs, const struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);

	if (znode->acl.is_known)
		return find(fs, path, znode->acl.czxid, znode->acl.aversion);
	return znode->known & ZNODE_STAT ? find(fs, path, znode->stat.czxid, znode->stat.aversion)
					 : NULL;
}

static bool has_current_acl(const struct fs *fs, const struct znode *znode, msec_t since_ms)
{
	if (znode_is_reported(fs_cache(fs), znode))
		return znode_is_fresh(fs_cache(fs), znode);
	return znode_is_recent(fs_cache(fs), znode) && znode->trust.confirmed_ms >= since_ms;
}

/* A grant may allow less than the ACL. With REGISTER, it depends on who owns the znode. */
static int32_t perms_of_world(const struct fs *fs, struct bytes path, const struct zk_acls *acls)
{
	int32_t perms = protect_perms_of_world(acls);

	return own_grants_at(fs, path) >= ZK_RIGHT_WRITE ? perms : perms & ~ZK_PERM_WRITE;
}

bool access_may_create(const struct fs *fs, struct bytes path, bool is_ephemeral)
{
	return own_grants_at(fs, path) >= (is_ephemeral ? ZK_RIGHT_REGISTER : ZK_RIGHT_WRITE);
}

bool access_is_known(struct fs *fs, struct bytes path, int32_t perm, msec_t when_ms)
{
	msec_t since_ms = fresh_proof_since_ms(fs, when_ms);
	const struct znode *znode = znode_peek(fs_cache(fs), path);
	const struct access *access = znode ? find_cached(fs, znode) : NULL;

	if (access && (access->latest_perms & perm) && access->latest_ms >= since_ms)
		return true;
	return znode && has_current_acl(fs, znode, since_ms) &&
	       ((perms_of_world(fs, path, &znode->acl.list) | (access ? access->perms : 0)) & perm);
}

static void learn(struct fs *fs, struct bytes path, int32_t perms, const struct zk_stat *stat)
{
	struct map *entries = &fs->files->access;
	struct access *access = find(fs, path, stat->czxid, stat->aversion);

	if (!access) {
		path_map_remove(entries, path_map_find(entries, path));
		if (entries->count >= ACCESS_COUNT_MAX)
			path_map_remove(entries, map_first(entries));
		access = path_map_add(entries, path, sizeof(*access));
		access->czxid = stat->czxid;
		access->aversion = stat->aversion;
		access->connection = fs->session.connection_count;
	}
	access->perms |= perms;
	access->latest_perms = perms;
	access->latest_ms = loop_now_ms(fs->loop);
}

void access_learn(struct fs *fs, struct bytes path, int32_t perms)
{
	const struct znode *znode = znode_peek(fs_cache(fs), path);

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
	int error = fetch_submit(checking->fs, request, on_reply, checking, &checking->id);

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
	/* The server checks the permission first, then the quota, then the version. */
	if (reply->outcome == ZK_OUTCOME_REPLIED &&
	    (reply->code == ZK_BADVERSION || reply->code == ZK_QUOTAEXCEEDED))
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
		error = error == EDQUOT || error == ENOSPC || (error && failed_at > 0) ? 0 : EACCES;
	answer(checking, error);
}

/* The multi always fails, but it gets to a limit or its check only if the create is permitted. */
static void probe_create(struct checking *checking)
{
	struct bytes path = bytes_of_text(checking->path);
	char *child = notice_path(path, &(struct rename_marker){0});
	const struct zk_acls open = zk_acls_open();
	int32_t flags = access_may_create(checking->fs, path, false) ? ZK_PERSISTENT : ZK_EPHEMERAL;
	struct zk_request request;

	zk_request_multi_begin(&request);
	zk_request_multi_create(&request, bytes_of_text(child), bytes_of("", 0), &open, flags);
	zk_request_multi_check(&request, path, VERSION_IMPOSSIBLE);
	zk_request_multi_end(&request);
	request.intent = ZK_INTENT_AGAIN;
	free(child);
	submit(checking, &request, on_create_probed);
}

void access_learn_created(struct fs *fs, struct bytes path, const struct zk_acls *acls)
{
	if (identity_perms(&fs->identity, acls).certain & ZK_PERM_WRITE)
		access_learn(fs, path, ZK_PERM_WRITE);
	access_learn(fs, zk_path_parent(path), ZK_PERM_CREATE);
}

static int32_t perms_of(const struct checking *checking, const struct zk_get_acl_response *response)
{
	const struct access *access = find(checking->fs, bytes_of_text(checking->path),
					   response->stat.czxid, response->stat.aversion);

	return perms_of_world(checking->fs, bytes_of_text(checking->path), &response->acls) |
	       (access ? access->perms : 0);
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
	if (!error && (perms_of(checking, &response) & checking->perm))
		answer(checking, 0);
	else if (error && error != EACCES)
		answer(checking, error);
	else if (checking->perm == ZK_PERM_WRITE)
		probe(checking);
	else if (access_may_create(checking->fs, bytes_of_text(checking->path), true))
		probe_create(checking);
	else
		answer(checking, 0); /* The grant is for one child, so a probe would be refused. */
}

void access_ask(struct fs *fs, struct bytes path, int32_t perm, file_then_fn then, void *data)
{
	struct checking *checking;
	struct zk_request request;

	checking = mem_alloc(sizeof(*checking));
	*checking = (struct checking){
		.fs = fs, .path = bytes_dup(path), .perm = perm, .then = then, .data = data};
	zk_request_get_acl(&request, path);
	submit(checking, &request, on_acl);
}

void access_check(struct fs *fs, struct bytes path, int32_t perm, file_then_fn then, void *data)
{
	if (access_is_known(fs, path, perm, loop_now_ms(fs->loop)))
		then(data, 0);
	else
		access_ask(fs, path, perm, then, data);
}
