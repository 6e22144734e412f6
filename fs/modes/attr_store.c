#include "fs/modes/attr_store.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "fs/base/reply.h"
#include "fs/cache/listing.h"
#include "fs/core/inval.h"
#include "fs/modes/privacy.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/client/client.h"
#include "src/client/protect.h"
#include "src/zk/code.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"

enum { STORE_TRIES_MAX = 100 };

struct store {
	struct fs *fs;
	struct node *node; /* held */
	struct attr_change change;
	void (*then)(void *data, int error); /* NULL once it has run */
	void *data;
	int tries;
	unsigned losses; /* of connections that carried the setACL */
	/* The cversion of a directory after the notices of failed tries, and before the first. */
	int32_t noticed_cversion;
	int32_t first_cversion;
	bool is_before_write; /* the cache answers at once, so the setACL is sent first */
	bool must_walk;       /* below a directory, which has become private or is no longer */
	bool is_private;
	mode_t old_mode;
	/* The try under way: */
	char *path;
	zxid_t czxid;
	struct attrs attrs;
	struct zk_acls acls;
	struct buf memory;
	unsigned pending;
	bool notices_in_parent;
	bool must_retry;
	bool is_dispensable; /* a refusal is ignored */
	bool changes_perms;
	int error;
};

static void begin(struct store *store);

static struct bytes path_of(const struct store *store)
{
	return bytes_of_text(store->path);
}

static void answer(struct store *store, int error)
{
	void (*then)(void *data, int error) = store->then;

	store->then = NULL;
	if (then)
		then(store->data, error);
}

static void end(void *data, int error)
{
	struct store *store = data;

	answer(store, error);
	node_drop(store->fs->nodes, store->node);
	buf_release(&store->memory);
	free(store->path);
	free(store);
}

static void warn_of_skip(struct store *store)
{
	if (!store->fs->warned.of_skip)
		log_warn("attributes",
			 "%s keeps its time and mode, because its ACL gives this mount no admin "
			 "permission. This is logged once",
			 store->path);
	store->fs->warned.of_skip = true;
}

static void finish(struct store *store, int error)
{
	if (error == EACCES && store->is_dispensable) {
		warn_of_skip(store);
		end(store, 0);
	} else if (!error && store->must_walk) {
		privacy_walk(store->fs, path_of(store), store->is_private, store->old_mode,
			     &store->change.author, end, store);
	} else {
		end(store, error);
	}
}

static void one_less(struct store *store)
{
	if (--store->pending > 0)
		return;
	if (store->must_retry && store->then && ++store->tries < STORE_TRIES_MAX)
		begin(store);
	else
		finish(store, store->must_retry ? EAGAIN : store->error);
}

/* ---- the notice ---- */

static void send_notice(struct store *store);

/* Without a notice, other mounts see the change when their caches expire. */
static void on_notice(const struct zk_reply *reply, void *data)
{
	struct store *store = data;
	int32_t code;
	size_t at;

	if (reply->outcome == ZK_OUTCOME_LATE) {
		answer(store, store->must_retry ? ETIMEDOUT : store->error);
		return;
	}
	znode_noticed(fs_cache(store->fs),
		      store->notices_in_parent ? zk_path_parent(path_of(store)) : path_of(store));
	if (reply_multi_errno(reply, &code, &at) != 0 && reply->outcome == ZK_OUTCOME_REPLIED &&
	    !store->error && !store->notices_in_parent && !node_is_root(store->node)) {
		store->notices_in_parent = true;
		send_notice(store);
	}
	one_less(store);
}

static void send_notice(struct store *store)
{
	struct fs *fs = store->fs;
	const struct rename_marker notice = {
		.session = (uint64_t)zk_client_session_id(client_session(fs->client)),
		.source_hash = rename_marker_hash(path_of(store)),
	};
	struct zk_request request;

	notice_build(&request,
		     store->notices_in_parent ? zk_path_parent(path_of(store)) : path_of(store),
		     &notice);
	author_sign(&fs->authors, &store->change.author, &request);
	if (fetch_submit(fs, &request, on_notice, store, NULL) == 0)
		store->pending++;
}

/* ---- the setACL ---- */

static void take_success(struct store *store, const struct zk_reply *reply)
{
	struct node *node = store->node;
	bool sets_time = (store->change.attrs.has & ATTRS_MTIME) && !store->change.mzxid &&
			 !store->change.precedes_write;
	struct zk_stat stat;

	node->attrs = store->attrs;
	inval_inode(store->fs, node->nodeid);
	if (!reply_stat(reply, &stat)) {
		znode_forget(fs_cache(store->fs), path_of(store), ZNODE_ACL);
		return;
	}
	if (stat.czxid != store->czxid)
		log_error("attributes",
			  "%s was replaced while its attributes were set, and now has the mode, "
			  "owner and ACL of the old file",
			  store->path);
	if (node->creator.aversion + 1LL == stat.aversion)
		node->creator.aversion = stat.aversion;
	znode_acl_set(fs_cache(store->fs), path_of(store), &store->acls, &stat);
	if (store->changes_perms && store->attrs.is_protected)
		znode_doubt(fs_cache(store->fs), path_of(store));
	/* The stamp was made for a version that another client had replaced already. */
	store->must_retry =
		sets_time && store->tries + 1 < STORE_TRIES_MAX &&
		!attrs_mtime_holds(&store->attrs, path_of(store), &stat, node_is_dir(node));
}

static void on_set(const struct zk_reply *reply, void *data)
{
	struct store *store = data;

	reply_log_unknown(reply, store->path);
	store->error = reply_errno(reply);
	if (reply->outcome == ZK_OUTCOME_LATE) {
		answer(store, store->error);
		return;
	}
	store->losses = reply->outcome == ZK_OUTCOME_REPLIED ? 0 : reply->losses;
	store->must_retry = reply->outcome == ZK_OUTCOME_NOT_SENT ||
			    (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_BADVERSION);
	if (store->error)
		znode_forget(fs_cache(store->fs), path_of(store), ZNODE_ACL);
	else
		take_success(store, reply);
	one_less(store);
}

static void on_refreshed(void *data, int32_t code, int error, struct znode *znode)
{
	one_less(data);
}

static void send_all(struct store *store, const struct znode *znode)
{
	struct fs *fs = store->fs;
	struct zk_request request;
	int error;

	store->czxid = znode->stat.czxid;
	zk_request_set_acl(&request, path_of(store), &store->acls, znode->stat.aversion);
	zk_request_expect(&request, path_of(store), store->czxid);
	/* After a lost connection the path may name another znode, with the same aversion. */
	request.connection_bound = true;
	request.losses = store->losses;
	author_sign(&fs->authors, &store->change.author, &request);
	error = fetch_submit(fs, &request, on_set, store, NULL);
	if (error) {
		finish(store, -error);
		return;
	}
	store->pending = 1;
	if (store->is_before_write) {
		store->is_before_write = false;
		return;
	}
	store->notices_in_parent = !node_is_root(store->node) &&
				   (store->change.follows_mv || znode->stat.ephemeral_owner ||
				    znode_kind(znode, znode->stat.czxid).is_container);
	store->noticed_cversion = (int32_t)((uint32_t)znode->stat.cversion + 2);
	send_notice(store);
	/* The kernel may ask for the directory after a rename, and the notice outdates its Stat. */
	if (store->change.follows_mv)
		listing_refresh(fs_cache(fs), path_of(store));
	if (store->change.mzxid)
		return;
	store->pending++;
	znode_forget(fs_cache(fs), path_of(store), ZNODE_STAT);
	znode_get(fs, path_of(store), ZNODE_STAT, on_refreshed, store);
}

/* ---- the new attributes ---- */

/* The attributes in effect. A notice moves the mtime of a directory unless that is stored. */
static struct attrs attrs_in_effect(struct store *store, const struct znode *znode)
{
	bool is_dir = node_is_dir(store->node);
	struct attrs attrs = znode->attrs;
	struct zk_stat stat = znode->stat;

	if (store->tries == 0 || stat.cversion != store->noticed_cversion)
		store->first_cversion = stat.cversion;
	stat.cversion = store->first_cversion;
	if (attrs_mtime_holds(&attrs, path_of(store), &stat, is_dir))
		return attrs;
	attrs.has &= ~(unsigned)ATTRS_MTIME;
	return is_dir ? node_attrs_to_keep(znode, true) : attrs;
}

/*
 * Whether a change sets nothing but a time, and the mode of an ordinary umask where none is stored.
 */
static bool is_dispensable(const struct attrs *before, const struct attrs *shown,
			   const struct attrs *change)
{
	unsigned changed = attrs_differences(shown, change) & change->has & ATTRS_ACCESS;

	if (changed == ATTRS_MODE && !before->has)
		return (change->mode & ~(mode_t)S_IWGRP) == attrs_usual_mode(shown->type);
	return !changed && !attrs_are_private(&(struct attrs){
				   .has = change->has, .type = shown->type, .mode = change->mode});
}

/* Only a chmod decides anew whether the ACL is narrowed. */
static void choose_acls(struct store *store, const struct znode *znode, bool sets_mode)
{
	const struct fs *fs = store->fs;
	const struct zk_acl *holder = sets_mode ? identity_entry(&fs->identity) : NULL;
	bool was_narrowed = znode->attrs.narrowing.world_perms;
	bool has_private_mode = attrs_are_private(&store->attrs);

	store->is_private =
		sets_mode ? has_private_mode || privacy_is_inside(fs, path_of(store)) ||
				    privacy_has_unknown_cause(fs, path_of(store), &znode->attrs)
			  : was_narrowed;
	store->acls = privacy_apply(&fs->identity, holder, &znode->acl.list, &store->attrs,
				    store->is_private,
				    (int32_t)((uint32_t)znode->stat.aversion + 1), &store->memory);
	store->changes_perms = !protect_is_same(&store->acls, &znode->acl.list);
	if (!sets_mode || !node_is_dir(store->node))
		return;
	if (store->is_private)
		store->must_walk = holder && has_private_mode;
	else
		store->must_walk |= was_narrowed || (holder && attrs_are_private(&znode->attrs));
}

/* False: the znode has them already. */
static bool choose_attrs(struct store *store, const struct znode *znode)
{
	const struct node *node = store->node;
	struct attrs before = attrs_in_effect(store, znode);
	struct attrs change = store->change.attrs;
	struct attrs shown = attrs_shown(&before, node_type(node), store->fs->options);
	bool differs;

	if (store->change.mzxid && store->change.mzxid != znode->stat.mzxid)
		change.has &= ~(unsigned)ATTRS_MTIME;
	if (store->change.follows_mv)
		change.has &= store->change.aversion == znode->stat.aversion
				      ? ATTRS_MTIME
				      : ATTRS_MTIME & ~before.has;
	store->is_dispensable =
		(store->change.ends_edit && !before.has && attrs_are_private(&shown) &&
		 (change.mode & S_IROTH)) ||
		(!store->change.clears_setuid && is_dispensable(&before, &shown, &change));
	store->attrs = attrs_after(&before, &change, node_type(node), store->fs->options);
	if (store->change.clears_setuid)
		store->attrs.mode = attrs_without_setuid(store->attrs.mode);
	differs = attrs_differences(&store->attrs, &before) || znode->attrs_of.are_lost ||
		  (store->tries > 0 && store->attrs.has);
	if (store->tries == 0)
		store->old_mode = attrs_are_private(&shown) ? 0755 : shown.mode;
	if (!store->change.precedes_write)
		attrs_stamp(&store->attrs, &znode->stat, node_is_dir(node));
	if (store->attrs.has) {
		store->attrs.has |= ATTRS_CTIME;
		store->attrs.ctime_ms = msec_wall();
	}
	choose_acls(store, znode, change.has & ATTRS_MODE);
	return differs || store->changes_perms;
}

/* No watch reports another client's setACL, so the cache can be outdated. */
static void finish_unchanged(struct store *store)
{
	if (!store->change.distrusts_cache) {
		finish(store, 0);
		return;
	}
	store->change.distrusts_cache = false;
	znode_forget(fs_cache(store->fs), path_of(store), ZNODE_STAT | ZNODE_ACL);
	begin(store);
}

static bool has_other_owner(const struct store *store, const struct znode *znode)
{
	return store->change.owner &&
	       attrs_shown(&znode->attrs, ATTRS_FILE, store->fs->options).uid !=
		       store->change.owner;
}

static void on_znode(void *data, int32_t code, int error, struct znode *znode)
{
	struct store *store = data;
	const struct node *node = store->node;

	if (node->attached && !bytes_equal_text(path_of(store), node->path)) {
		begin(store); /* it was renamed through this mount meanwhile */
		return;
	}
	if (code == ZK_NONODE || (!error && node->czxid && node->czxid != znode->stat.czxid))
		error = ESTALE;
	if (error)
		finish(store, error);
	else if (has_other_owner(store, znode))
		finish(store, EPERM);
	else if (!choose_attrs(store, znode))
		finish_unchanged(store);
	else if (znode->acl.is_refused || protect_is_masked(&znode->acl.list))
		finish(store, EACCES);
	else
		send_all(store, znode);
}

static void begin(struct store *store)
{
	free(store->path);
	store->path = mem_strdup(store->node->path);
	store->must_retry = false;
	store->error = 0;
	znode_get(store->fs, path_of(store), ZNODE_STAT, on_znode, store);
}

void attr_store(struct fs *fs, struct node *node, const struct attr_change *change,
		void (*then)(void *data, int error), void *data)
{
	struct store *store = mem_alloc(sizeof(*store));

	*store = (struct store){
		.fs = fs, .node = node_hold(node), .change = *change, .then = then, .data = data};
	buf_init(&store->memory, SIZE_MAX); /* a reply bounds it */
	store->is_before_write =
		change->precedes_write && znode_peek_shown(fs_cache(fs), bytes_of_text(node->path));
	begin(store);
}
