#include "fs/names/namespace.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/base/reply.h"
#include "fs/cache/listing.h"
#include "fs/core/place.h"
#include "fs/events/change.h"
#include "fs/file/file.h"
#include "fs/file/temporary.h"
#include "fs/file/ttl.h"
#include "fs/host/call.h"
#include "fs/lock/lock.h"
#include "fs/names/attr.h"
#include "fs/names/edit.h"
#include "fs/names/gone.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

/* The number of tries of an rmdir whose directory's data is changed meanwhile. */
enum { RMDIR_TRIES_MAX = 5 };

/* An operation on a name. It holds its request: an interrupted caller may be answered already. */
struct op {
	struct request *request;
	struct fs *fs;
	struct node *dir;
	char *shown;
	char *path; /* the znode's, once the place is known */
	bool has_mode;
	struct create_mode mode;
	mode_t file_mode; /* of what is made, with its type */
	bool is_mknod;
	char *target; /* symlink */
	struct birth birth;
	void (*on_birth)(struct op *op);
	struct node *made;       /* held */
	struct predecessor *old; /* held: the file that an unlink removes */
	struct fuse_file_info fi;
	int tries;
	place_then_fn on_place; /* NULL for a lookup */
};

static struct op *op_begin(struct request *request, struct node *dir, const char *shown)
{
	struct op *op = mem_zalloc(sizeof(*op));

	op->request = request_hold(request);
	op->fs = request->fs;
	op->dir = node_hold(dir);
	op->shown = mem_strdup(shown);
	return op;
}

static void op_end(struct op *op)
{
	node_drop(op->fs->nodes, op->made);
	node_drop(op->fs->nodes, op->dir);
	request_drop(op->request);
	free(op->shown);
	free(op->path);
	free(op->target);
	birth_release(&op->birth);
	predecessor_drop(op->old);
	free(op);
}

static void op_fail(struct op *op, int error)
{
	if (error != ESTALE || op->dir->attached)
		request_reply_error(op->request, error);
	else if (op->on_place)
		gone_refuse(op->request, op->dir);
	else
		gone_refuse_lookup(op->request, op->dir);
	op_end(op);
}

static void op_entry(struct op *op, struct node *node)
{
	request_reply_entry(op->request, node);
	op_end(op);
}

static void on_turn(void *data, int error)
{
	struct op *op = data;

	place_find(op->fs, op->dir, op->shown, op->on_place, op);
}

/* Find the place of a name that is to be changed, after the files that were closed before. */
static void op_change(struct op *op, place_then_fn on_place)
{
	op->on_place = on_place;
	file_before_change(op->fs, &op->request->caller, NULL, on_turn, op);
}

static void op_take_place(struct op *op, const struct place *place)
{
	op->path = mem_strdup(place->path);
	op->has_mode = place->has_mode;
	op->mode = place->mode;
}

static struct bytes op_path(const struct op *op)
{
	return bytes_of_text(op->path);
}

/* ---- lookup ---- */

static struct node *unborn_node(const struct fs *fs, enum node_kind kind, struct bytes path)
{
	struct node *node = node_of_key(fs->nodes, kind, path, NULL);

	return node && node->open.is_unborn ? node : NULL;
}

/*
 * Below a mode directory a lookup finds nothing, so that names can be created,
 * but for two cases: an ephemeral of this session, and a directory that is to
 * hold another one (mkdir -p D/.container/a/b).
 */
static bool is_found_by_mode(const struct op *op, const struct znode *znode)
{
	session_id_t session_id = zk_client_session_id(client_session(op->fs->client));

	if (op->mode.sequential)
		return false;
	if (op->mode.ephemeral)
		return znode->stat.ephemeral_owner == session_id;
	return op->mode.container && znode_is_shown_as_dir(op->fs->cache, znode);
}

/*
 * Without O_CREAT, an open ends here, unless this lookup has revalidated a cached name. Then a
 * second one follows, and may find a new file.
 */
static void note_missing(struct fs *fs, pid_t thread)
{
	msec_t now_ms = loop_now_ms(fs->loop);

	if (retry_of(&fs->requests.retries, thread, now_ms) >= RETRY_OF_OPEN &&
	    call_of_thread(thread) != CALL_CREATE)
		retry_begin(&fs->requests.retries, thread, RETRY_PERHAPS, NULL, now_ms);
}

/* Whether the kernel has checked the mode of a directory that has been replaced since. */
static bool has_passed_other_dir(const struct op *op)
{
	return !op->dir->attached && op->request->caller.user != 0;
}

static void answer_found(struct op *op, struct node *node)
{
	node->names.is_claimed |= op->mode.ephemeral;
	op_entry(op, node);
}

static void on_lookup_znode(void *data, int32_t code, int error, struct znode *znode)
{
	struct op *op = data;
	struct node *unborn = unborn_node(op->fs, NODE_FILE, op_path(op));

	if (!error && has_passed_other_dir(op))
		error = ESTALE;
	if (error && !unborn)
		note_missing(op->fs, op->request->caller.thread);
	if (!error && !node_shows_dir(op->fs->nodes, znode))
		retry_note_found(&op->fs->requests.retries, op->request->caller.thread);
	if (unborn && error && !op->mode.ephemeral)
		op_entry(op, unborn);
	else if (error)
		op_fail(op, error);
	else if (op->has_mode && !is_found_by_mode(op, znode))
		op_fail(op, ENOENT);
	else
		answer_found(op, node_of_znode(op->fs, znode));
}

static void on_lookup_data(void *data, int32_t code, int error, struct znode *znode)
{
	struct op *op = data;
	struct node *unborn = unborn_node(op->fs, NODE_DATA, op_path(op));

	if (unborn)
		op_entry(op, unborn);
	else if (error)
		op_fail(op, error);
	else if (znode->stat.data_length == 0 && (znode->known & ZNODE_DATA) &&
		 znode->value->is_null)
		op_fail(op, ENOENT);
	else
		op_entry(op, node_get(op->fs->nodes, NODE_DATA, op_path(op), NULL, 0));
}

static void lookup_znode(struct op *op)
{
	struct node *unborn = unborn_node(op->fs, NODE_FILE, op_path(op));

	if (unborn && !op->has_mode) {
		op_entry(op, unborn);
	} else if (op->mode.tethered ||
		   (op->has_mode && !op->mode.ephemeral && !op->mode.container)) {
		op_fail(op, ENOENT);
	} else if (listing_lacks(fs_cache(op->fs), op_path(op))) {
		on_lookup_znode(op, ZK_NONODE, ENOENT, NULL);
	} else {
		if (!listing_renew(fs_cache(op->fs), op_path(op)))
			ahead_lookup(op->fs, op->dir, op_path(op));
		znode_get_shown(op->fs, op_path(op), on_lookup_znode, op);
	}
}

static void on_lookup_place(void *data, int error, const struct place *place)
{
	struct op *op = data;
	struct fs *fs = op->fs;

	if (error) {
		op_fail(op, error == EINVAL ? ENOENT : error);
		return;
	}
	switch (place->kind) {
	case PLACE_ZNODE:
		op_take_place(op, place);
		lookup_znode(op);
		return;
	case PLACE_DATA:
		op_take_place(op, place);
		znode_get(fs, op_path(op), ZNODE_DATA, on_lookup_data, op);
		return;
	case PLACE_MODE:
		op_entry(op, node_get(fs->nodes, NODE_MODE, bytes_of_text(place->path),
				      &place->mode, 0));
		return;
	case PLACE_ZKFS:
		op_entry(op, node_get(fs->nodes, NODE_ZKFS, bytes_of_text(fs->root_path), NULL, 0));
		return;
	case PLACE_IN_ZKFS:
		op_entry(op, node_get(fs->nodes, place->node_kind, bytes_of_text(fs->root_path),
				      NULL, 0));
		return;
	}
}

static void on_lookup_permitted(void *data, int error)
{
	struct op *op = data;

	if (error)
		op_fail(op, error);
	else
		place_find(op->fs, op->dir, op->shown, on_lookup_place, op);
}

/* .zkfs must answer without a server, and checks its readers itself. */
void namespace_lookup(struct request *request, struct node *dir, const char *shown)
{
	struct op *op = op_begin(request, dir, shown);

	if (strcmp(shown, ".zkfs") == 0)
		on_lookup_permitted(op, 0);
	else
		attr_check_root(request, dir, X_OK, on_lookup_permitted, op);
}

/* ---- making ---- */

/*
 * Refuse a path that no znode can have; the server would do so after a round trip. error is that of
 * place_find.
 */
static int check_new_path(const struct op *op, int error, const struct place *place)
{
	if (op->dir->kind == NODE_ZKFS)
		return EPERM;
	if (error)
		return error;
	if (place->kind != PLACE_ZNODE)
		return place->kind == PLACE_DATA ? 0 : EPERM;
	return zk_path_name_is_valid(zk_path_name(bytes_of_text(place->path))) ? 0 : EINVAL;
}

static void on_birth_prepared(void *data, int error)
{
	struct op *op = data;

	if (error)
		op_fail(op, error);
	else
		op->on_birth(op);
}

static void on_dir_of_birth(void *data, int32_t code, int error, struct znode *znode)
{
	struct op *op = data;

	if (!error)
		error = birth_in_dir(&op->birth, znode, &op->request->caller, op->file_mode);
	on_birth_prepared(op, error);
}

/* Find out what the znode at the place is to be created with. */
static void op_prepare_birth(struct op *op, const struct place *place, void (*then)(struct op *op))
{
	struct znode *dir;

	op_take_place(op, place);
	if (!op->has_mode)
		op->mode = (struct create_mode){0};
	birth_init(&op->birth, op->fs);
	op->on_birth = then;
	if (place->kind != PLACE_ZNODE) {
		root_guard(op->fs, op_path(op), on_birth_prepared, op);
		return;
	}
	/* Each create outdates the Stat of the directory, but not its ACL. */
	dir = znode_peek(fs_cache(op->fs), zk_path_parent(op_path(op)));
	if (dir && znode_is_fresh(fs_cache(op->fs), dir))
		on_dir_of_birth(op, ZK_OK, 0, dir);
	else
		znode_get(op->fs, zk_path_parent(op_path(op)), ZNODE_STAT, on_dir_of_birth, op);
}

static void make_file(struct op *op)
{
	file_create(op->request, op->dir, op->shown, op_path(op), &op->mode, &op->birth,
		    op->is_mknod ? NULL : &op->fi);
	op_end(op);
}

static const struct predecessor *op_predecessor(const struct op *op)
{
	return op->mode.sequential ? NULL : edit_find(op->request, op->dir, op_path(op));
}

static const struct predecessor *op_late_predecessor(const struct op *op)
{
	return op->mode.sequential ? NULL
				   : edit_find_stricter(op->request, op->dir, op_path(op),
							&op->birth.acls, &op->birth.attrs);
}

static void on_defaults_known(void *data, int error)
{
	struct op *op = data;
	const struct predecessor *old = op_predecessor(op), *late = op_late_predecessor(op);

	op->birth.is_default = !op->has_mode;
	if (!error && old)
		error = edit_carry_over(op->fs, old, &op->birth, op->has_mode ? NULL : &op->mode);
	else if (!error && late)
		error = edit_carry_over(op->fs, late, &op->birth, NULL);
	if (error) {
		op_fail(op, error);
		return;
	}
	edit_warn_if_late(op->request, op->dir, op_path(op), late ? &late->acls : &op->birth.acls,
			  !op->has_mode && !op->birth.is_ephemeral);
	make_file(op);
}

/* Make a file that has a znode of its own, and so may be a part of an edit. */
static void make_znode_file(struct op *op)
{
	const struct predecessor *old = op_predecessor(op);

	if (old ? edit_needs_default_acl(old, &op->birth) : op_late_predecessor(op) != NULL)
		birth_refresh(&op->birth, op_path(op), on_defaults_known, op);
	else
		on_defaults_known(op, 0);
}

static void on_create_place(void *data, int error, const struct place *place)
{
	struct op *op = data;

	error = check_new_path(op, error, place);
	/* A tether needs a descriptor. */
	if (!error && place->mode.tethered && op->is_mknod)
		error = EPERM;
	/* A container is made to hold children, so it is no file. */
	if (!error && place->has_mode && place->mode.container)
		error = EPERM;
	if (error)
		op_fail(op, error);
	else
		op_prepare_birth(op, place,
				 place->kind == PLACE_DATA ? make_file : make_znode_file);
}

void namespace_create(struct request *request, struct node *dir, const char *shown, mode_t mode,
		      struct fuse_file_info *fi)
{
	struct op *op = op_begin(request, dir, shown);

	op->file_mode = mode;
	op->fi = *fi;
	op_change(op, on_create_place);
}

void namespace_mknod(struct request *request, struct node *dir, const char *shown, mode_t mode)
{
	struct op *op;

	if (!S_ISREG(mode)) {
		request_reply_error(request, EPERM);
		return;
	}
	op = op_begin(request, dir, shown);
	op->file_mode = mode;
	op->is_mknod = true;
	op_change(op, on_create_place);
}

static void make_dir_or_link(struct op *op);

/* Of a directory or a link. */
static void on_made(struct request *request, const struct zk_reply *reply, void *data)
{
	struct op *op = data;
	struct fs *fs = op->fs;
	struct zk_create2_response created = {.path = op_path(op)};
	int error = reply_errno(reply);

	if (!error && !reply_created(reply, &created))
		error = EIO;
	if (error) {
		ttl_explain_refusal(fs, &op->mode, reply);
		change_own_end(fs, ZK_EVENT_NODE_CREATED, op_path(op), false);
		if (birth_is_outdated(&op->birth, reply))
			make_dir_or_link(op);
		else
			op_fail(op, error);
		return;
	}
	znode_created(fs_cache(fs), created.path, bytes_of_text(op->target), &created.stat);
	znode_acl_set(fs_cache(fs), created.path, &op->birth.acls, &created.stat);
	ttl_remember(fs, created.path, &op->mode, created.stat.czxid);
	op->made = node_hold(node_get(fs->nodes, op->target ? NODE_FILE : NODE_DIR, created.path,
				      NULL, created.stat.czxid));
	/* This is how `cp -r` begins a directory: see is_unchosen_mode in attr.c. */
	if (request->caller.umask == 002 && op->file_mode == (S_IFDIR | 0755))
		birth_note_creator(&op->birth, op->made, &request->caller);
	change_own_end_as(fs, ZK_EVENT_NODE_CREATED, op_path(op), created.path, 0);
	file_locked_by_name(fs, op->made, &request->caller);
	op_entry(op, op->made);
}

static void send_create(void *data, int error)
{
	struct op *op = data;
	struct zk_request zk_request;

	if (error) {
		op_fail(op, error);
		return;
	}
	birth_build(&op->birth, &zk_request, op_path(op), bytes_of_text(op->target),
		    name_mode_flags(&op->mode), op->mode.ttl_ms);
	zk_request.session_bound = op->mode.ephemeral;
	change_own_begin(op->fs, ZK_EVENT_NODE_CREATED, op_path(op));
	if (request_submit(op->request, &zk_request, on_made, op))
		birth_after_create(&op->birth, op_path(op), op->mode.sequential);
}

static void make_dir_or_link(struct op *op)
{
	birth_prepare(&op->birth, op_path(op), bytes_size(bytes_of_text(op->target)), send_create,
		      op);
}

static void on_mkdir_place(void *data, int error, const struct place *place)
{
	struct op *op = data;

	error = check_new_path(op, error, place);
	/* An ephemeral can't have children; .data is no znode of its own. */
	if (!error && (place->kind == PLACE_DATA || (place->has_mode && place->mode.ephemeral)))
		error = EPERM;
	if (error)
		op_fail(op, error);
	else
		op_prepare_birth(op, place, make_dir_or_link);
}

void namespace_mkdir(struct request *request, struct node *dir, const char *shown, mode_t mode)
{
	struct op *op = op_begin(request, dir, shown);

	op->file_mode = S_IFDIR | mode;
	op_change(op, on_mkdir_place);
}

static void make_link(struct op *op)
{
	/* The option ephemeral is for all that can be ephemeral. */
	op->mode.ephemeral |= op->fs->options->ephemeral && !op->mode.ttl_ms;
	make_dir_or_link(op);
}

static void on_symlink_place(void *data, int error, const struct place *place)
{
	struct op *op = data;

	error = check_new_path(op, error, place);
	if (!error && (place->kind == PLACE_DATA || place->mode.container || place->mode.tethered))
		error = EPERM;
	if (error)
		op_fail(op, error);
	else
		op_prepare_birth(op, place, make_link);
}

void namespace_symlink(struct request *request, struct node *dir, const char *shown,
		       const char *target)
{
	struct op *op = op_begin(request, dir, shown);

	op->file_mode = S_IFLNK | 0777;
	op->target = mem_strdup(target);
	op_change(op, on_symlink_place);
}

/* ---- removing ---- */

/*
 * The quotas and the configuration of the ensemble. rm -rf of a mount must say that it leaves
 * them, and what the servers answer (EINVAL) reads for it as "nothing there".
 */
static bool is_of_zookeeper(const struct place *place)
{
	return place->path && zk_path_is_system(bytes_of_text(place->path));
}

void namespace_unlinked(struct fs *fs, struct node *node)
{
	if (!node)
		return;
	node_hold(node);
	node->names.is_unlinked = true;
	file_unlinked(node);
	node_detach(fs->nodes, node);
	node_drop(fs->nodes, node);
}

/* The znode of path was deleted by this mount. */
static void removed(struct fs *fs, struct bytes path)
{
	znode_deleted(fs_cache(fs), path);
	namespace_unlinked(fs, node_of_key(fs->nodes, NODE_DATA, path, NULL));
	namespace_unlinked(fs, node_of_path(fs->nodes, path));
}

static void submit_delete(struct op *op, struct zk_request *zk_request, request_then_fn then)
{
	change_own_begin(op->fs, ZK_EVENT_NODE_DELETED, op_path(op));
	if (request_submit(op->request, zk_request, then, op))
		listing_refresh(fs_cache(op->fs), op_path(op));
}

static void end_unlink(struct op *op, int error)
{
	if (!error) {
		edit_note_unlinked(op->fs, op->old);
		removed(op->fs, op_path(op));
	}
	change_own_end(op->fs, ZK_EVENT_NODE_DELETED, op_path(op), !error);
	/* A file has children only as contenders for its lock. */
	op_fail(op, error == ENOTEMPTY ? EBUSY : error);
}

static void on_unlinked(struct request *request, const struct zk_reply *reply, void *data)
{
	end_unlink(data, reply_errno(reply));
}

static void on_unlinked_locked(struct request *request, const struct zk_reply *reply, void *data)
{
	struct op *op = data;
	size_t at;
	int32_t code;
	int error = reply_multi_errno(reply, &code, &at);

	lock_end_deletes(op->fs, op_path(op), !error);
	/* If the file is gone, so is the lock. */
	end_unlink(op, code == ZK_NONODE ? EIO : error);
}

/* The holder removes file and lock at once, so that nobody else can have it in between. */
static void unlink_locked(struct op *op, const struct node *node)
{
	struct zk_request zk_request;

	zk_request_multi_begin(&zk_request);
	lock_add_deletes(node, &zk_request);
	zk_request_multi_delete(&zk_request, op_path(op), -1);
	zk_request_multi_end(&zk_request);
	submit_delete(op, &zk_request, on_unlinked_locked);
}

/* The node through which the caller has the znode's lock: node, a former inode, or NULL. */
static const struct node *find_locked(const struct op *op, const struct node *node)
{
	const struct znode *znode = znode_peek(fs_cache(op->fs), op_path(op));

	if (node && lock_is_of(node, &op->request->caller))
		return node;
	if (!znode)
		return NULL;
	list_for_each (&znode->formers, at) {
		const struct node *former = list_item(at, struct node, events.former_link);

		if (lock_is_of(former, &op->request->caller))
			return former;
	}
	return NULL;
}

static void unlink_znode(struct op *op)
{
	struct node *node = node_of_path(op->fs->nodes, op_path(op));
	const struct node *locked;
	struct zk_request zk_request;

	if (node && node->open.is_unborn) {
		namespace_unlinked(op->fs, node);
		op_fail(op, 0);
		return;
	}
	if (node && node_is_dir(node)) {
		op_fail(op, EISDIR);
		return;
	}
	if (edit_is_pinned(op->request, op->dir, op_path(op))) {
		op_fail(op, EPERM);
		return;
	}
	op->old = edit_begin_unlink(op->request, op->dir, op_path(op));
	locked = find_locked(op, node);
	if (locked) {
		unlink_locked(op, locked);
		return;
	}
	zk_request_delete(&zk_request, op_path(op), -1);
	submit_delete(op, &zk_request, on_unlinked);
}

static void on_data_removed(struct request *request, const struct zk_reply *reply, void *data)
{
	struct op *op = data;
	struct fs *fs = op->fs;
	int error = reply_errno(reply);

	if (!error) {
		znode_set_replied(fs_cache(fs), op_path(op), BYTES_NULL, reply);
		namespace_unlinked(fs, node_of_key(fs->nodes, NODE_DATA, op_path(op), NULL));
	}
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, op_path(op), !error);
	op_fail(op, error);
}

static void unlink_data(void *data, int error)
{
	struct op *op = data;
	struct node *unborn = unborn_node(op->fs, NODE_DATA, op_path(op));
	struct zk_request zk_request;

	if (unborn) {
		namespace_unlinked(op->fs, unborn);
		op_fail(op, 0);
		return;
	}
	if (error) {
		op_fail(op, error);
		return;
	}
	zk_request_set_data(&zk_request, op_path(op), BYTES_NULL, -1);
	change_own_begin(op->fs, ZK_EVENT_NODE_DATA_CHANGED, op_path(op));
	request_submit(op->request, &zk_request, on_data_removed, op);
}

static void on_unlink_place(void *data, int error, const struct place *place)
{
	struct op *op = data;

	if (!error && place->kind != PLACE_ZNODE && place->kind != PLACE_DATA)
		error = EPERM;
	if (!error && is_of_zookeeper(place))
		error = EPERM;
	if (error) {
		op_fail(op, error == EINVAL ? ENOENT : error);
		return;
	}
	op_take_place(op, place);
	if (place->kind == PLACE_DATA)
		root_guard(op->fs, op_path(op), unlink_data, op);
	else
		unlink_znode(op);
}

void namespace_unlink(struct request *request, struct node *dir, const char *shown)
{
	op_change(op_begin(request, dir, shown), on_unlink_place);
}

static void on_rmdir_stat(void *data, int32_t code, int error, struct znode *znode);

static void on_rmdir_done(struct request *request, const struct zk_reply *reply, void *data)
{
	struct op *op = data;
	int error = reply_errno(reply);

	if (!error)
		removed(op->fs, op_path(op));
	change_own_end(op->fs, ZK_EVENT_NODE_DELETED, op_path(op), !error);
	if (reply->code == ZK_BADVERSION && ++op->tries < RMDIR_TRIES_MAX) {
		znode_forget(fs_cache(op->fs), op_path(op), ZNODE_STAT | ZNODE_DATA);
		znode_get(op->fs, op_path(op), ZNODE_STAT, on_rmdir_stat, op);
		return;
	}
	op_fail(op, error);
}

/* With the version, a directory that has got data since is not deleted. */
static void on_rmdir_stat(void *data, int32_t code, int error, struct znode *znode)
{
	struct op *op = data;
	struct zk_request zk_request;

	if (!error && znode->stat.data_length > 0)
		error = ENOTEMPTY;
	if (error) {
		op_fail(op, error);
		return;
	}
	zk_request_delete(&zk_request, op_path(op), znode->stat.version);
	zk_request_expect(&zk_request, op_path(op), znode->stat.czxid);
	submit_delete(op, &zk_request, on_rmdir_done);
}

static void on_rmdir_settled(void *data, int error)
{
	struct op *op = data;

	if (error)
		op_fail(op, error);
	else
		znode_get(op->fs, op_path(op), ZNODE_STAT, on_rmdir_stat, op);
}

static void on_rmdir_place(void *data, int error, const struct place *place)
{
	struct op *op = data;
	struct node *node;

	if (!error && (place->kind != PLACE_ZNODE || is_of_zookeeper(place)))
		error = EPERM;
	if (error) {
		op_fail(op, error == EINVAL ? ENOENT : error);
		return;
	}
	op_take_place(op, place);
	node = node_of_path(op->fs->nodes, op_path(op));
	if (node && !node_is_dir(node))
		op_fail(op, ENOTDIR);
	else if (node)
		/* Unborn files in it are made now, and so make the rmdir fail. */
		file_settle_dir(node, on_rmdir_settled, op);
	else
		on_rmdir_settled(op, 0);
}

void namespace_rmdir(struct request *request, struct node *dir, const char *shown)
{
	op_change(op_begin(request, dir, shown), on_rmdir_place);
}
