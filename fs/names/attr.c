#include "fs/names/attr.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/base/reply.h"
#include "fs/events/change.h"
#include "fs/file/due.h"
#include "fs/file/file.h"
#include "fs/file/temporary.h"
#include "fs/host/call.h"
#include "fs/modes/attr_store.h"
#include "fs/names/gone.h"
#include "fs/request/credentials.h"
#include "fs/request/shown.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

/* A question about a node, which it holds: the caller may be gone before the answer comes. */
struct query {
	struct request *request;
	struct node *node;
	struct attrs attrs; /* this and the next: of the node, when the query began */
	unsigned shown_count;
	struct value *value; /* touch */
	struct attr_change change;
};

static struct query *query_begin(struct request *request, struct node *node)
{
	struct query *query = mem_zalloc(sizeof(*query));

	query->request = request_hold(request);
	query->node = node_hold(node);
	query->attrs = node->attrs;
	query->shown_count = node->shown.count;
	return query;
}

static void query_end(struct query *query)
{
	struct request *request = query->request;

	node_drop(request->fs->nodes, query->node);
	value_drop(query->value);
	request_drop(request);
	free(query);
}

static void query_fail(struct query *query, int error)
{
	request_reply_error(query->request, error);
	query_end(query);
}

/* ---- getattr ---- */

static bool is_same_znode(const struct node *node, const struct znode *znode)
{
	return node->czxid == 0 || node->czxid == znode->stat.czxid;
}

static bool has_same_type(const struct node *node, const struct znode *znode)
{
	return node->kind != NODE_FILE || node->is_link == znode_shows_link(znode);
}

static bool caller_loses_access(const struct query *query, const struct attrs *now)
{
	struct caller_credentials *credentials = credentials_new(query->request);
	bool loses = false;

	for (int want = X_OK; want <= R_OK; want <<= 1)
		loses |= credentials_permit(credentials, &query->attrs, ATTRS_DIR, want) &&
			 !credentials_permit(credentials, now, ATTRS_DIR, want);
	free(credentials);
	return loses;
}

/*
 * The kernel discards the attributes in a reply if it got others meanwhile, such as those for the
 * notifier. It would then let this caller enter a directory under its old mode.
 */
static bool would_keep_old_mode(const struct query *query, const struct znode *znode)
{
	const struct request *request = query->request;

	return !request->answered && query->node->kind == NODE_DIR &&
	       query->node->shown.count != query->shown_count &&
	       (attrs_differences(&query->attrs, &znode->attrs) & ATTRS_ACCESS) &&
	       caller_loses_access(query, &znode->attrs) &&
	       call_of_thread(request->caller.thread) != CALL_ONCE;
}

static void on_stat(void *data, int32_t code, int error, struct znode *znode)
{
	struct query *query = data;
	struct node *node = query->node;
	bool is_gone = code == ZK_NONODE || node->events.is_former ||
		       (!error && (!is_same_znode(node, znode) || !has_same_type(node, znode)));

	if (is_gone && !node_is_root(node))
		gone_getattr(query->request, node);
	else if (!error && would_keep_old_mode(query, znode))
		request_reply_error(query->request, ESTALE);
	else if (error && !is_gone)
		request_reply_error(query->request, error);
	else
		request_reply_attr(query->request, node);
	query_end(query);
}

/* A sync does not wait for the notifier, which would find a changed type a moment later. */
static void on_shown(void *data, int32_t code, int error, struct znode *znode)
{
	struct query *query = data;
	struct node *node = query->node;

	/* An earlier waiter for this answer may have found the new type, and detached the node. */
	if (code == ZK_OK && is_same_znode(node, znode) &&
	    (!node->attached || !change_is_of_value(query->request->fs, node, znode)))
		code = ZK_NONODE;
	on_stat(query, code, error, znode);
}

static void give_as_known(struct request *request, int error)
{
	struct query *query = request->data;

	request_reply_attr(request, query->node);
}

/*
 * The kernel asks for the root's mode on the way to everything below it, and
 * .zkfs/status must be readable while no server answers. So the root's
 * attributes are those known last if the server is silent; only its times can be
 * outdated, and the kernel doesn't cache them.
 */
static void get_root(struct request *request, struct node *root)
{
	struct query *query;

	if ((!request->fs->session.is_live || request->fs->outage.is_cut_off) &&
	    !request->fs->outage.standby_live) {
		request_reply_attr(request, root);
		return;
	}
	query = query_begin(request, root);
	request->data = query;
	request->on_withdraw = give_as_known;
	request_wait_at_most(request, SILENT_SERVER_MS);
	znode_get(request->fs, bytes_of_text(root->path), ZNODE_STAT, on_stat, query);
}

struct root_check {
	struct caller_credentials *credentials;
	int want;
	void (*then)(void *data, int error);
	void *data;
};

static void on_root(void *data, int32_t code, int error, struct znode *znode)
{
	struct root_check *check = data;

	if (!error &&
	    !credentials_permit(check->credentials, &znode->attrs, ATTRS_DIR, check->want))
		error = EACCES;
	check->then(check->data, error);
	free(check->credentials);
	free(check);
}

void attr_check_root(const struct request *request, const struct node *dir, int want,
		     void (*then)(void *data, int error), void *data)
{
	struct root_check check = {.want = want, .then = then, .data = data};

	if (request->precedes_root && node_is_root(dir))
		check.credentials = credentials_new(request);
	if (!check.credentials)
		then(data, 0);
	else
		znode_get(request->fs, bytes_of_text(dir->path), ZNODE_STAT, on_root,
			  mem_dup(&check, sizeof(check)));
}

void attr_get(struct request *request, struct node *node)
{
	node = request_follow(request, node);
	if (node_is_root(node)) {
		get_root(request, node);
		return;
	}
	if (!node_has_znode(node) || node->open.is_unborn) {
		request_reply_attr(request, node);
		return;
	}
	if (!node->attached) {
		gone_getattr(request, node);
		return;
	}
	if ((node->kind == NODE_FILE && !node->file) || node->is_empty_dir ||
	    (node->kind == NODE_DIR && node->stat.cversion == 0))
		znode_get_shown(request->fs, bytes_of_text(node->path), on_shown,
				query_begin(request, node));
	else
		znode_get(request->fs, bytes_of_text(node->path), ZNODE_STAT, on_stat,
			  query_begin(request, node));
}

/* ---- setattr ---- */

static void on_settled(void *data, int error)
{
	struct query *query = data;

	if (error) {
		query_fail(query, error);
		return;
	}
	attr_get(query->request, query->node);
	query_end(query);
}

static void on_touched(struct request *request, const struct zk_reply *reply, void *data)
{
	struct query *query = data;
	struct fs *fs = request->fs;
	struct bytes path = bytes_of_text(query->node->path);
	int error = reply_errno(reply);

	if (!error)
		znode_set_replied(fs_cache(fs), path, value_data(query->value), reply);
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, path, !error);
	/* Another client has just set the value, and so touched it. */
	if (reply->code == ZK_BADVERSION)
		znode_forget(fs_cache(fs), path, ZNODE_STAT | ZNODE_DATA);
	on_settled(query, reply->code == ZK_BADVERSION ? 0 : error);
}

static void on_touch_value(void *data, int32_t code, int error, struct znode *znode)
{
	struct query *query = data;
	struct zk_request zk_request;
	struct bytes path;

	if (!error && !is_same_znode(query->node, znode))
		error = ESTALE;
	if (error) {
		query_fail(query, error);
		return;
	}
	path = bytes_of_text(query->node->path);
	query->value = value_hold(znode->value);
	zk_request_set_data(&zk_request, path, value_data(query->value), znode->stat.version);
	zk_request_expect(&zk_request, path, znode->stat.czxid);
	change_own_begin(query->request->fs, ZK_EVENT_NODE_DATA_CHANGED, path);
	request_submit(query->request, &zk_request, on_touched, query);
}

static void touch(void *data, int error)
{
	struct query *query = data;
	struct request *request = query->request;

	due_cancel(query->node, ATTRS_MTIME);
	if (!file_settle_touched(query->node, &request->caller, on_settled, query))
		znode_get(request->fs, bytes_of_text(query->node->path), ZNODE_DATA, on_touch_value,
			  query);
}

static void on_stored(void *data, int error)
{
	struct query *query = data;

	request_awaits_change(query->request, NULL);
	if (error) {
		query_fail(query, error);
		return;
	}
	request_reply_attr(query->request, query->node);
	query_end(query);
}

static void store(void *data, int error)
{
	struct query *query = data;
	struct request *request = query->request;
	struct node *node = query->node;

	if (request->answered) {
		query_end(query); /* the caller has been told that nothing was done */
	} else if (due_defer(node, &request->caller, request_author(request),
			     &query->change.attrs)) {
		on_stored(query, 0);
	} else if (!node->attached) {
		query_fail(query, ESTALE);
	} else {
		due_cancel(node, query->change.attrs.has);
		request_awaits_change(request, node->path);
		attr_store(request->fs, node, &query->change, on_stored, query);
	}
}

static void store_after_commit(void *data, int error)
{
	struct query *query = data;

	file_after_commit(query->node, store, query);
}

static struct attrs change_of(const struct stat *attr, int to_set)
{
	bool sets_time = (to_set & FUSE_SET_ATTR_MTIME) && !(to_set & FUSE_SET_ATTR_MTIME_NOW);

	return (struct attrs){
		.has = (to_set & FUSE_SET_ATTR_MODE ? ATTRS_MODE : 0u) |
		       (to_set & FUSE_SET_ATTR_UID ? ATTRS_UID : 0u) |
		       (to_set & FUSE_SET_ATTR_GID ? ATTRS_GID : 0u) |
		       (sets_time ? ATTRS_MTIME : 0u),
		.mode = attr->st_mode & 07777,
		.uid = attr->st_uid,
		.gid = attr->st_gid,
		.mtime = attr->st_mtim,
	};
}

static struct attrs shown_to_caller(struct request *request, struct node *node)
{
	struct stat stat;

	node_stat(request->fs, node, &request->caller, &stat);
	return (struct attrs){.has = ATTRS_ACCESS,
			      .mode = stat.st_mode & 07777,
			      .uid = stat.st_uid,
			      .gid = stat.st_gid};
}

/*
 * .data has the attributes of its directory. Programs set those later: chown -R after all entries,
 * and cp and tar after the mode of the file that they are writing. So their changes are ignored.
 * Any other chmod must not pretend that it has changed who may read or write.
 */
static bool data_refuses(struct request *request, struct node *node, const struct attrs *change)
{
	return (change->has & ATTRS_MODE) &&
	       ((change->mode ^ shown_to_caller(request, node).mode) & 0666) &&
	       !file_is_written_by(node, &request->caller);
}

/* Callers in other PID namespaces are told apart by their user alone: see fs/names/edit.h. */
static bool is_own_successor(const struct node *node, const struct viewer *caller)
{
	const struct creator *creator = &node->creator;

	if (creator->caller.thread == 0 && caller->thread == 0)
		return creator->is_successor && creator->czxid == node->czxid &&
		       creator->caller.user == caller->user;
	return creator->is_successor && node_is_created_by(node, caller);
}

/*
 * An editor sets the mode that it has found, and `cp -r` completes the mode that the umask 002
 * gives a directory. Nobody has chosen those modes, so they must not mark or narrow the ACL.
 */
static bool is_unchosen_mode(struct request *request, struct node *node, mode_t mode)
{
	const struct viewer *caller = &request->caller;

	if (node_is_dir(node))
		return mode == 0775 && !node->attrs.has && node_is_created_by(node, caller);
	if (mode == attrs_usual_mode(ATTRS_FILE) || mode != shown_to_caller(request, node).mode)
		return false;
	if (is_own_successor(node, caller))
		return true;
	/* A mode that only fmode makes private has not protected the file yet. */
	return !node->attrs.has && (node->attrs.is_protected || (mode & S_IROTH)) &&
	       file_is_written_by(node, caller);
}

static void change_attrs(struct request *request, struct node *node, const struct attrs *change)
{
	struct query *query = query_begin(request, node);

	query->change.attrs = *change;
	query->change.author = *request_author(request);
	query->change.distrusts_cache = change->has & ATTRS_MODE;
	if (change->has == ATTRS_MODE) {
		query->change.ends_edit = is_own_successor(node, &request->caller);
		node->creator.is_successor = false;
	}
	/* The kernel has checked the last owner that it got, even if that was invalidated. */
	if ((request->caller.user == node->shown.access.uid ||
	     request->caller.user == node->shown.former_uid) &&
	    !(node->open.due.has & ATTRS_UID))
		query->change.owner = request->caller.user;
	file_before_change(request->fs, &request->caller, node, store_after_commit, query);
}

static void set_attrs(struct request *request, struct node *node, struct attrs change)
{
	if (zk_path_is_system(bytes_of_text(node->path)) ||
	    (node->kind == NODE_DATA && data_refuses(request, node, &change))) {
		request_reply_error(request, EPERM);
		return;
	}
	if ((change.has & ATTRS_MODE) && is_unchosen_mode(request, node, change.mode)) {
		change.has &= ~(unsigned)ATTRS_MODE;
		node->creator.has_group_write = node_is_dir(node);
	} else if (node->creator.has_group_write && !node->attrs.has &&
		   !(change.has & ATTRS_MODE) && (change.has & ATTRS_GID)) {
		attrs_merge(&change, &(struct attrs){.has = ATTRS_MODE, .mode = 0775});
	}
	if (node->kind == NODE_DATA || !change.has) {
		attr_get(request, node);
	} else if (temporary_may_defer(request->fs, node, &request->caller, &change)) {
		temporary_defer(request->fs, node, request_author(request), &change);
		request_reply_attr(request, node);
	} else {
		change_attrs(request, node, &change);
	}
}

void attr_set(struct request *request, struct node *node, const struct stat *attr, int to_set,
	      struct fuse_file_info *fi)
{
	struct attrs change = change_of(attr, to_set);

	if (!node_has_znode(node)) {
		request_reply_error(request, EPERM);
		return;
	}
	/* A truncate(2) that meets a moved file has come by an outdated name. */
	if (fi || !(to_set & FUSE_SET_ATTR_SIZE))
		node = request_follow(request, node);
	if (to_set & FUSE_SET_ATTR_SIZE) {
		file_truncate(request, node, fi, attr->st_size);
		return;
	}
	if (!node->attached && !node->file && !node->events.is_former) {
		gone_refuse(request, node);
		return;
	}
	if (change.has)
		set_attrs(request, node, change);
	else if ((to_set & FUSE_SET_ATTR_MTIME_NOW) && node->attached)
		file_before_change(request->fs, &request->caller, node, touch,
				   query_begin(request, node));
	else
		attr_get(request, node);
}
