/*
 * Creating a file. A plain, sequential or tethered one is unborn until its first commit (handle.h).
 * With other modes, O_EXCL of a plain name, or a parent that may refuse, open(2) creates the znode.
 */
#include "fs/file/open_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "fs/base/reply.h"
#include "fs/events/change.h"
#include "fs/events/inject.h"
#include "fs/file/access.h"
#include "fs/file/admit.h"
#include "fs/file/tether.h"
#include "fs/file/ttl.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/name.h"

static void open_missing(struct opening *opening);

/* ---- creating by the first commit ---- */

static int32_t create_flags(const struct opening *opening)
{
	struct create_mode actual = opening->mode;

	if (opening->birth.is_ephemeral && !actual.container && !actual.ttl_ms)
		actual.ephemeral = true;
	return name_mode_flags(&actual);
}

static void create_unborn(struct opening *opening)
{
	struct fs *fs = opening->fs;
	struct file *file;

	/* Any number of these can be written under one name. */
	if (opening->mode.sequential || opening->mode.tethered)
		opening->node =
			node_new_detached(fs->nodes, NODE_FILE, bytes_of_text(opening->path));
	else
		opening->node = node_get(fs->nodes, opening->is_data ? NODE_DATA : NODE_FILE,
					 bytes_of_text(opening->path), NULL, 0);
	node_hold(opening->node);
	file = file_of(fs, opening->node);
	file->node->open.is_unborn = true;
	file->dir = node_hold(opening->dir);
	file->shown = mem_strdup(opening->shown);
	file->create_flags = create_flags(opening);
	file->made_ms = msec_wall();
	birth_move(&opening->birth, &file->birth);
	if (!opening->is_data)
		opening->node->attrs = file->birth.attrs;
	free(file->maker);
	file->maker = opening->credentials;
	opening->credentials = NULL;
	opening->origin = HANDLE_CREATES;
	list_append(&file->dir->open.unborn, &file->unborn_link);
	opening_answer(opening, opening->flags);
}

/* ---- creating now ---- */

/* The new file is empty: O_TRUNC would only cause another write. */
static void answer_made(struct opening *opening)
{
	if (!opening->is_mknod) {
		opening_answer(opening, opening->flags & ~O_TRUNC);
		return;
	}
	request_reply_entry(opening->request, opening->node);
	if (opening->dir->kind == NODE_MODE)
		inject_reveal(opening->fs, opening->dir, opening->shown, opening->node);
	opening_free(opening);
}

static void made(struct opening *opening, struct bytes path, const struct zk_stat *stat)
{
	struct fs *fs = opening->fs;

	opening_set_value(opening, value_new(bytes_of("", 0), stat));
	if (opening->is_data) {
		znode_set(fs_cache(fs), path, opening->value, stat);
	} else {
		znode_created(fs_cache(fs), path, bytes_of("", 0), stat);
		znode_acl_set(fs_cache(fs), path, &opening->birth.acls, stat);
		tether_note_created(fs, path, stat->czxid);
		predecessors_note_successor(&fs->names.predecessors, path);
		ttl_remember(fs, path, &opening->mode, stat->czxid);
		admit_note_stored(fs, path, 0, true);
		opening->origin = HANDLE_CREATED;
	}
	opening->node = node_hold(node_get(fs->nodes, opening->is_data ? NODE_DATA : NODE_FILE,
					   path, NULL, stat->czxid));
	birth_note_creator(&opening->birth, opening->node, &opening->request->caller);
	opening->node->creator.is_mkstemp =
		opening->birth.is_default && opening->birth.asked_mode == 0600 &&
		(opening->flags & (O_ACCMODE | O_EXCL)) == (O_RDWR | O_EXCL);
	if (opening->is_data)
		access_learn(fs, path, ZK_PERM_WRITE);
	else
		access_learn_created(fs, path, &opening->birth.acls);
}

/* Open the znode that is there already. In .ephemeral it must belong to this session. */
static void on_other(void *data, int32_t code, int error, struct znode *znode)
{
	struct opening *opening = data;
	struct fs *fs = opening->fs;

	if (code == ZK_NONODE && ++opening->tries <= OPENING_TRIES_MAX) {
		open_missing(opening); /* it was there for a moment only */
	} else if (code != ZK_OK) {
		opening_refuse(opening, code == ZK_NONODE ? ESTALE : error);
	} else if (znode_is_shown_as_dir(fs->cache, znode)) {
		opening_refuse(opening, opening->mode.ephemeral ? EEXIST : EISDIR);
	} else if (znode_shows_link(znode)) {
		opening_ask_for_retry(opening); /* the kernel follows it */
	} else if (opening->mode.ephemeral &&
		   znode->stat.ephemeral_owner !=
			   zk_client_session_id(client_session(fs->client))) {
		opening_refuse(opening, EEXIST);
	} else {
		opening->node =
			node_hold(node_get(fs->nodes, NODE_FILE, bytes_of_text(opening->path), NULL,
					   znode->stat.czxid));
		open_existing(opening);
	}
}

static bool may_be_other_s(const struct opening *opening)
{
	const struct create_mode *mode = &opening->mode;

	return !(opening->flags & O_EXCL) && !opening->is_mknod && !mode->sequential &&
	       !mode->container && mode->ttl_ms == 0;
}

/* The czxid of the file whose TTL this open may renew, or 0. */
static zxid_t czxid_to_renew(const struct opening *opening)
{
	if ((opening->flags & O_EXCL) || !opening_is_writing(opening) || opening->mode.sequential)
		return 0;
	return ttl_own_czxid(opening->fs, bytes_of_text(opening->path), opening->mode.ttl_ms);
}

static void on_renewable(void *data, int32_t code, int error, struct znode *znode)
{
	struct opening *opening = data;

	if (code == ZK_NONODE) {
		ttl_forget(opening->fs, bytes_of_text(opening->path));
		open_missing(opening); /* it has just expired */
	} else if (code == ZK_OK && znode->stat.czxid != czxid_to_renew(opening)) {
		opening_refuse(opening, EEXIST);
	} else {
		on_other(opening, code, error, znode);
	}
}

static void take_created(struct opening *opening, const struct zk_reply *reply)
{
	struct bytes path = bytes_of_text(opening->path);
	struct zk_create2_response created = {.path = path};
	bool has_stat = reply_created(reply, &created);

	if (has_stat)
		made(opening, created.path, &created.stat);
	change_own_end_as(opening->fs, ZK_EVENT_NODE_CREATED, path, created.path, 0);
	if (!has_stat) {
		opening_refuse(opening, EIO); /* it has been made, and a lookup will find it */
		return;
	}
	file_locked_by_name(opening->fs, opening->node, &opening->request->caller);
	answer_made(opening);
}

static void make_now(struct opening *opening);

static void on_created(struct request *request, const struct zk_reply *reply, void *data)
{
	struct opening *opening = data;
	struct fs *fs = opening->fs;
	struct bytes path = bytes_of_text(opening->path);
	bool exists = reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_NODEEXISTS;

	if (reply_errno(reply) == 0) {
		take_created(opening, reply);
		return;
	}
	change_own_end(fs, ZK_EVENT_NODE_CREATED, path, false);
	ttl_explain_refusal(fs, &opening->mode, reply);
	if (birth_is_outdated(&opening->birth, reply))
		make_now(opening);
	else if (exists && czxid_to_renew(opening))
		znode_get_shown(fs, path, on_renewable, opening);
	else if (exists && may_be_other_s(opening))
		znode_get_shown(fs, path, on_other, opening);
	else
		opening_refuse(opening, reply_errno(reply));
}

static void create_now(void *data, int error)
{
	struct opening *opening = data;
	struct fs *fs = opening->fs;
	struct bytes path = bytes_of_text(opening->path);
	struct zk_request request;

	if (error) {
		opening_refuse(opening, error);
		return;
	}
	birth_build(&opening->birth, &request, path, bytes_of("", 0), create_flags(opening),
		    opening->mode.ttl_ms);
	request.session_bound = true;
	change_own_begin(fs, ZK_EVENT_NODE_CREATED, path);
	if (!request_submit(opening->request, &request, on_created, opening))
		return;
	birth_after_create(&opening->birth, path, opening->mode.sequential);
	/* Unlike exists, this sets the data watch only if the create succeeds. */
	if (fs->cache->one_shot && !opening->mode.sequential)
		znode_refresh(fs_cache(fs), path, ZNODE_DATA);
}

/* ---- creating .data now: null data becomes empty ---- */

static void make_data_now(struct opening *opening);

static void on_data_set(struct request *request, const struct zk_reply *reply, void *data)
{
	struct opening *opening = data;
	struct fs *fs = opening->fs;
	struct bytes path = bytes_of_text(opening->path);
	int error = reply_errno(reply);
	struct zk_stat stat;

	if (!error && reply_stat(reply, &stat)) {
		made(opening, path, &stat);
		change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, path, true);
		answer_made(opening);
		return;
	}
	znode_forget(fs_cache(fs), path, ZNODE_STAT | ZNODE_DATA);
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, path, !error);
	if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_BADVERSION)
		make_data_now(opening); /* the value has changed: look again */
	else
		opening_refuse(opening, error ? error : EIO);
}

static void on_dir_value(void *data, int32_t code, int error, struct znode *znode)
{
	struct opening *opening = data;
	struct fs *fs = opening->fs;
	struct bytes path = bytes_of_text(opening->path);
	struct zk_request request;

	if (code != ZK_OK) {
		opening_refuse(opening, error);
	} else if (znode->value->is_null) {
		zk_request_set_data(&request, path, bytes_of("", 0), znode->stat.version);
		zk_request_expect(&request, path, znode->stat.czxid);
		request.session_bound = true;
		change_own_begin(fs, ZK_EVENT_NODE_DATA_CHANGED, path);
		request_submit(opening->request, &request, on_data_set, opening);
	} else if (opening->flags & O_EXCL || opening->is_mknod) {
		opening_refuse(opening, EEXIST);
	} else {
		opening->node =
			node_hold(node_get(fs->nodes, NODE_DATA, path, NULL, znode->stat.czxid));
		open_existing(opening);
	}
}

static void make_data_now(struct opening *opening)
{
	znode_get(opening->fs, bytes_of_text(opening->path), ZNODE_STAT | ZNODE_DATA, on_dir_value,
		  opening);
}

/* ---- now, or by the first commit ---- */

static void make_now(struct opening *opening)
{
	if (opening->is_data)
		make_data_now(opening);
	else
		birth_prepare(&opening->birth, bytes_of_text(opening->path), 0, create_now,
			      opening);
}

static void on_admitted(void *data, int error)
{
	if (error)
		opening_refuse(data, error);
	else
		create_unborn(data);
}

/* A file may be closed without a write, so the limits must allow an empty one. */
static void admit_unborn(struct opening *opening)
{
	int error = opening->is_data
			    ? 0
			    : admit_create(opening->request, opening->path, create_flags(opening),
					   &opening->birth.acls, on_admitted, opening);

	if (error != EINPROGRESS)
		on_admitted(opening, error);
}

static void on_may_create(void *data, int error)
{
	struct opening *opening = data;

	if (!error)
		admit_unborn(opening);
	else if (error == EACCES && !opening->mode.tethered)
		make_now(opening); /* a refusal must be seen at open(2) */
	else
		opening_refuse(opening, error);
}

/* Whether open(2) can succeed before the server knows of the file. */
static bool can_be_unborn(const struct opening *opening)
{
	const struct create_mode *mode = &opening->mode;

	if (opening->is_mknod || name_mode_has_lifetime(mode))
		return false;
	return mode->sequential || opening->birth.awaits_commit || !(opening->flags & O_EXCL);
}

/* An ephemeral can have no children, which must be seen at open(2). */
static bool parent_is_ephemeral(const struct opening *opening)
{
	const struct znode *znode = opening->dir->znode;

	return znode && znode->stat.ephemeral_owner != 0;
}

/* The commit decides who gets the name, but a shell sees only the errors of open(2). */
static void on_tethered_name(void *data, int32_t code, int error, struct znode *znode)
{
	struct opening *opening = data;

	if (code == ZK_NONODE)
		access_check(opening->fs, bytes_of_text(opening->dir->path), ZK_PERM_CREATE,
			     on_may_create, opening);
	else
		opening_refuse(opening, code == ZK_OK || code == ZK_NOAUTH ? EEXIST : error);
}

static bool has_unborn_rival(const struct opening *opening)
{
	const struct node *node = node_of_path(opening->fs->nodes, bytes_of_text(opening->path));

	return node && node->open.is_unborn && !opening->mode.sequential;
}

static void open_missing(struct opening *opening)
{
	struct fs *fs = opening->fs;
	struct bytes dir_path = bytes_of_text(opening->dir->path);
	/* Such a create is sent at once, so that the server refuses it and logs the reason. */
	bool lacks_grant = !opening->is_data && !access_may_create(fs, bytes_of_text(opening->path),
								   opening->mode.ephemeral);

	if (opening->mode.ephemeral && has_unborn_rival(opening))
		opening_refuse(opening, EEXIST);
	else if (opening->mode.tethered && !lacks_grant)
		znode_get(fs, bytes_of_text(opening->path), ZNODE_STAT, on_tethered_name, opening);
	else if (lacks_grant || !can_be_unborn(opening) || parent_is_ephemeral(opening))
		make_now(opening);
	else if (opening->is_data)
		access_check(fs, dir_path, ZK_PERM_WRITE, on_may_create, opening);
	else
		access_check(fs, dir_path, ZK_PERM_CREATE, on_may_create, opening);
}

/* Create the file after all, if the node that was found turns out to be gone. */
static void finish_found(struct opening *opening, int error)
{
	if (!error) {
		opening_answer(opening, opening->flags);
	} else if (error != ENOENT && error != ESTALE) {
		opening_refuse(opening, error);
	} else {
		node_detach(opening->fs->nodes, opening->node);
		node_drop(opening->fs->nodes, opening->node);
		opening->node = NULL;
		opening_set_value(opening, NULL);
		opening->is_confirmed = false;
		open_missing(opening);
	}
}

static void on_renewed(void *data, int error, struct value *value)
{
	struct opening *opening = data;

	opening_set_value(opening, value);
	opening->is_confirmed = !error;
	finish_found(opening, error);
}

static void on_found(void *data, int error)
{
	struct opening *opening = data;

	if (!error && opening->mode.ttl_ms)
		ttl_renew(opening->request, opening->node, opening->mode.ttl_ms, on_renewed,
			  opening);
	else
		finish_found(opening, error);
}

void file_create(struct request *request, struct node *dir, const char *shown_name,
		 struct bytes path, const struct create_mode *mode, struct birth *birth,
		 struct fuse_file_info *fi)
{
	struct fs *fs = request->fs;
	struct opening *opening = opening_new(request, NULL, fi);

	opening->then = on_found;
	opening->dir = node_hold(dir);
	opening->shown = mem_strdup(shown_name);
	opening->path = bytes_dup(path);
	if (mode)
		opening->mode = *mode;
	/* A znode of that name would be shown escaped (src/zk/name.h). */
	opening->is_data = strcmp(shown_name, ".data") == 0;
	opening->is_mknod = !fi;
	birth_move(birth, &opening->birth);
	opening->credentials = credentials_new(request);
	/* In .ephemeral, the name may belong to another session, so the create must fail. */
	if (may_be_other_s(opening) && !opening->mode.ephemeral)
		opening->node = node_of_key(fs->nodes, opening->is_data ? NODE_DATA : NODE_FILE,
					    path, NULL);
	if (opening->node && opening->node->is_link) {
		opening->node = NULL;
		opening_ask_for_retry(opening);
		return;
	}
	if (!opening->node) {
		open_missing(opening);
		return;
	}
	node_hold(opening->node);
	open_existing(opening);
}
