/* The multi of a file's rename (rename.c), and what its outcome means for the mount. */
#include "fs/names/rename_impl.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/cache/listing.h"
#include "fs/core/inval.h"
#include "fs/events/change.h"
#include "fs/file/file.h"
#include "fs/file/temporary.h"
#include "fs/file/ttl.h"
#include "fs/modes/attr_store.h"
#include "fs/names/edit.h"
#include "fs/names/mv_copy.h"
#include "fs/names/namespace.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"

enum { RENAME_TRIES_MAX = 5, TARGET_TRIES_MAX = 100, MARKER_OPERATIONS = 2 };

/* ---- after the multi ---- */

/* Move the source's node to the target. The node that was there has no name any more. */
static void move_node(struct renaming *renaming, struct bytes path, zxid_t czxid)
{
	struct fs *fs = renaming->fs;
	struct node *replaced = renaming->target == TARGET_DATA
					? node_of_key(fs->nodes, NODE_DATA, path, NULL)
					: node_of_path(fs->nodes, path);

	if (replaced != renaming->source)
		namespace_unlinked(fs, replaced);
	if (!renaming->source)
		return;
	switch (renaming->target) {
	case TARGET_ABSENT:
	case TARGET_FILE:
	case TARGET_EXPOSED:
		node_move(fs->nodes, renaming->source, path, czxid);
		return;
	case TARGET_MODE:
		if (!renaming->mode.sequential) {
			node_move(fs->nodes, renaming->source, path, czxid);
			renaming->source->names.is_claimed = renaming->mode.ephemeral;
			break;
		}
		/* The name that the kernel has it under is free for the next file. */
		if (renaming->source->file)
			file_move(renaming->source,
				  node_get(fs->nodes, NODE_FILE, path, NULL, czxid));
		node_detach(fs->nodes, renaming->source);
		renaming->source->names.is_misplaced = true;
		break;
	case TARGET_DATA:
		/* The inode of a file can't become that of .data. */
		namespace_unlinked(fs, renaming->source);
		renaming->source->names.is_misplaced = true;
		break;
	}
	/* ESTALE tells the kernel at once that the entry is outdated, and this removes it. */
	inval_inode(fs, renaming->source->nodeid);
	inval_entry(fs, renaming->to_dir->nodeid, renaming->to_shown);
}

/* The path of the znode that a sequential create has made. */
static char *read_created_path(const struct zk_reply *reply)
{
	struct jute_reader body = reply->body;
	struct zk_create2_response created2 = {0};
	struct zk_path_record created = {0};
	struct zk_multi_header header;

	zk_multi_header_read(&body, &header);
	if (header.type == ZK_OP_CREATE2) {
		zk_create2_response_read(&body, &created2);
		created.path = created2.path;
	} else {
		zk_path_record_read(&body, &created);
	}
	return body.error || bytes_is_null(created.path) ? NULL : bytes_dup(created.path);
}

static void target_set(struct renaming *renaming, const struct zk_reply *reply)
{
	struct fs *fs = renaming->fs;
	struct zk_reply set = *reply;
	struct zk_multi_header header;
	struct zk_stat stat = {0};

	zk_multi_header_read(&set.body, &header);
	(void)reply_stat(&set, &stat); /* czxid 0: not known */
	renaming->set_mzxid = stat.mzxid;
	renaming->set_aversion = stat.aversion;
	znode_set_replied(fs_cache(fs), to_path(renaming), value_data(renaming->value), &set);
	file_renamed(renaming->source, renaming->value, stat.mzxid);
	move_node(renaming, to_path(renaming), stat.czxid);
	change_own_end(fs, ZK_EVENT_NODE_DELETED, from_path(renaming), true);
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, to_path(renaming), true);
	/* The Stat in the reply does not show the rename marker yet. */
	if (renaming->has_marker)
		znode_forget(fs_cache(fs), to_path(renaming), ZNODE_STAT);
}

/* The target has the source's ACL, so whether it may be read isn't known: nothing is kept. */
static void target_created(struct renaming *renaming, const struct zk_reply *reply)
{
	struct fs *fs = renaming->fs;
	zxid_t czxid = reply->outcome == ZK_OUTCOME_REPLIED ? reply->zxid : reply->stat.czxid;
	char *asked = renaming->to;
	char *given = renaming->mode.sequential ? read_created_path(reply) : NULL;

	renaming->to = given ? given : mem_strdup(asked);
	if (renaming->target == TARGET_EXPOSED)
		znode_deleted(fs_cache(fs), to_path(renaming));
	znode_forget(fs_cache(fs), to_path(renaming), ZNODE_STAT | ZNODE_DATA);
	if (renaming->value->size == 0)
		znode_made_as_file(fs_cache(fs), to_path(renaming), czxid);
	ttl_remember(fs, to_path(renaming), &renaming->mode, czxid);
	znode_listed_anew(fs_cache(fs), to_path(renaming));
	listing_expect(fs_cache(fs), to_path(renaming), true);
	predecessors_note_successor(&fs->names.predecessors, to_path(renaming));
	file_renamed(renaming->source, renaming->value, czxid);
	/* A temporary file that has only got a new name is still one. */
	if (renaming->source && renaming->target == TARGET_ABSENT && !renaming->replaced &&
	    edit_is_temporary(renaming->moved))
		renaming->source->creator = (struct creator){
			.caller = renaming->moved->remover, .czxid = czxid, .is_default = true};
	move_node(renaming, to_path(renaming), czxid);
	change_own_end(fs, ZK_EVENT_NODE_DELETED, from_path(renaming), true);
	if (renaming->target == TARGET_EXPOSED)
		change_own_end(fs, ZK_EVENT_NODE_DELETED, to_path(renaming), true);
	change_own_end_as(fs, ZK_EVENT_NODE_CREATED, bytes_of_text(asked), to_path(renaming),
			  czxid);
	free(asked);
}

/* The rename has succeeded, whatever becomes of the time. */
static void on_time_kept(void *data, int error)
{
	struct renaming *renaming = data;

	renaming->then(renaming, 0);
}

static void succeed_now(struct request *request, int error)
{
	request_reply_error(request, 0);
}

static void keep_time(struct renaming *renaming)
{
	const struct attr_change change = {
		.attrs = renaming->attrs,
		.mzxid = renaming->set_mzxid,
		.author = *request_author(renaming->request),
		.follows_mv = true,
		.aversion = renaming->set_aversion,
	};

	renaming->request->on_withdraw = succeed_now;
	attr_store(renaming->fs, renaming->source, &change, on_time_kept, renaming);
}

/* The nodes are moved before events of later changes come, which are about the new ones. */
static void renamed(struct renaming *renaming, const struct zk_reply *reply)
{
	edit_note_renamed(renaming->fs, renaming->moved, to_path(renaming));
	znode_deleted(fs_cache(renaming->fs), from_path(renaming));
	if (target_event(renaming) == ZK_EVENT_NODE_CREATED)
		target_created(renaming, reply);
	else
		target_set(renaming, reply);
	/* The file may have the lifetime or the mode of the one that it has replaced. */
	if (renaming->source && (renaming->replaced || renaming->source->open.due.has))
		inval_inode(renaming->fs, renaming->source->nodeid);
	/* Others may just have made a directory of the source, or of the target. */
	if (renaming->source && renaming->source->attached &&
	    (renaming->value->is_null || renaming->target == TARGET_FILE))
		change_check_type(renaming->fs, renaming->source);
	if (renaming->source)
		temporary_renamed(renaming->fs, renaming->source);
	if ((renaming->attrs.has & ATTRS_MTIME) && renaming->set_mzxid && renaming->source &&
	    renaming->source->attached)
		keep_time(renaming);
	else
		renaming->then(renaming, 0);
}

/* Whether the multi failed by a change. */
static bool is_worth_another_try(const struct renaming *renaming, int32_t code, size_t at)
{
	if (renaming->tries - renaming->target_tries >= RENAME_TRIES_MAX)
		return false;
	if (at >= renaming->source_at)
		return code == ZK_BADVERSION;
	return (renaming->target == TARGET_ABSENT && code == ZK_NODEEXISTS) ||
	       ((renaming->target == TARGET_FILE || renaming->target == TARGET_EXPOSED) &&
		code == ZK_NONODE);
}

/* A name can be replaced whatever file it has now, but .data needs a new lookup. */
static bool is_target_replaced(const struct renaming *renaming, int32_t code, size_t at)
{
	return code == ZK_BADVERSION && at == renaming->target_at &&
	       renaming->target != TARGET_DATA;
}

static void on_multi(struct request *request, const struct zk_reply *reply, void *data)
{
	struct renaming *renaming = data;
	struct fs *fs = renaming->fs;
	int32_t code;
	size_t at;
	int error = reply_multi_errno(reply, &code, &at);

	if (!error) {
		renamed(renaming, reply);
		return;
	}
	change_own_end(fs, ZK_EVENT_NODE_DELETED, from_path(renaming), false);
	change_own_end(fs, target_event(renaming), to_path(renaming), false);
	if (renaming->target == TARGET_EXPOSED)
		change_own_end(fs, ZK_EVENT_NODE_DELETED, to_path(renaming), false);
	renaming->losses = reply->outcome == ZK_OUTCOME_REPLIED ? 0 : reply->losses;
	if (is_target_replaced(renaming, code, at) && renaming->target_tries < TARGET_TRIES_MAX) {
		renaming->target_tries++;
		error = RENAME_AGAIN;
	} else if (reply->outcome == ZK_OUTCOME_REPLIED && at < renaming->target_at) {
		renaming->omits_notice = true; /* a quota may forbid the notice */
		error = RENAME_AGAIN;
	} else if (reply->outcome == ZK_OUTCOME_REPLIED && renaming->has_marker &&
		   at < renaming->source_at && at + MARKER_OPERATIONS >= renaming->source_at) {
		renaming->omits_marker = true; /* the target's ACL or a quota may forbid it */
		error = RENAME_AGAIN;
	} else if (reply->outcome == ZK_OUTCOME_NOT_SENT ||
		   skip_after_refusal(&renaming->skips, code) ||
		   (reply->outcome == ZK_OUTCOME_REPLIED &&
		    is_worth_another_try(renaming, code, at))) {
		error = RENAME_AGAIN;
	} else if (code == ZK_NOTEMPTY) {
		error = EBUSY; /* the children of a file are lock contenders */
	}
	renaming->then(renaming, error);
}

/* ---- the multi ---- */

static bool can_have_children(const struct renaming *renaming)
{
	return !renaming->mode.ephemeral && !renaming->mode.sequential;
}

/* The leader removes a container once it has had a child. */
static bool can_have_marker(const struct renaming *renaming)
{
	bool is_container = renaming->target == TARGET_FILE ? renaming->replaced->kind.is_container
							    : renaming->mode.container;

	return !renaming->omits_marker && renaming->target != TARGET_DATA &&
	       can_have_children(renaming) && !is_container;
}

/* A znode without children is shown as a file, but may be an empty queue. */
static void keep_counter(struct renaming *renaming, struct zk_request *zk_request)
{
	struct fs *fs = renaming->fs;
	int32_t count = skip_choose(&renaming->skips, fs, &renaming->stat, false);

	/* The marker takes one number. */
	if (count > 0 && can_have_children(renaming))
		skip_append(&renaming->skips, fs, zk_request, to_path(renaming),
			    count - renaming->has_marker);
}

static struct rename_marker marker_with(const struct renaming *renaming, uint64_t hash)
{
	return (struct rename_marker){
		.session = (uint64_t)zk_client_session_id(client_session(renaming->fs->client)),
		.source_hash = hash,
	};
}

/* Create and delete a znode, and free its path. */
static void add_brief_znode(struct zk_request *zk_request, char *path, const char *value)
{
	const struct zk_acls open = zk_acls_open();

	zk_request_multi_create(zk_request, bytes_of_text(path), bytes_of_text(value), &open, 0);
	zk_request_multi_delete(zk_request, bytes_of_text(path), -1);
	free(path);
}

static void add_marker(const struct renaming *renaming, struct zk_request *zk_request)
{
	struct rename_marker marker =
		marker_with(renaming, rename_marker_hash(from_path(renaming)));

	add_brief_znode(zk_request, rename_marker_path(to_path(renaming), &marker),
			edit_is_temporary(renaming->moved) ? RENAME_MARKER_OF_TEMPORARY : "");
}

static void add_notice(const struct renaming *renaming, struct zk_request *zk_request)
{
	struct rename_marker notice =
		marker_with(renaming, notice_hash_of_target(to_path(renaming)));

	add_brief_znode(zk_request, notice_path(zk_path_parent(to_path(renaming)), &notice), "");
}

static void build(struct renaming *renaming, struct zk_request *ret_request)
{
	struct bytes data = value_data(renaming->value);

	zk_request_multi_begin(ret_request);
	renaming->skips.is_used = false;
	if (renaming->target == TARGET_EXPOSED && !renaming->omits_notice)
		add_notice(renaming, ret_request);
	renaming->target_at = (size_t)ret_request->part_count;
	if (renaming->target == TARGET_EXPOSED) {
		zk_request_multi_delete(ret_request, to_path(renaming), -1);
		zk_request_expect(ret_request, to_path(renaming), renaming->target_czxid);
	}
	if (target_event(renaming) == ZK_EVENT_NODE_CREATED) {
		zk_request_multi_create_ttl(ret_request, to_path(renaming), data, &renaming->acls,
					    name_mode_flags(&renaming->mode),
					    renaming->mode.ttl_ms);
		keep_counter(renaming, ret_request);
	} else {
		zk_request_multi_set_data(ret_request, to_path(renaming), data, -1);
		zk_request_expect(ret_request, to_path(renaming), renaming->target_czxid);
	}
	if (renaming->has_marker)
		add_marker(renaming, ret_request);
	renaming->source_at = (size_t)ret_request->part_count;
	/* The client proves by the last operation that a lost multi was not applied. */
	zk_request_multi_delete(ret_request, from_path(renaming), renaming->stat.version);
	zk_request_expect(ret_request, from_path(renaming), renaming->stat.czxid);
	zk_request_multi_end(ret_request);
}

void rename_leave_to_copy(struct renaming *renaming)
{
	enum mv_copy_scope scope = renaming->is_from_data        ? MV_COPY_VALUE
				   : renaming->is_lifetime_given ? MV_COPY_WITH_NEW_KIND
								 : MV_COPY_ALL;

	mv_copy_check(renaming->request, from_path(renaming), to_path(renaming), scope,
		      renaming->then, renaming);
}

/* The kernel asks for the directories next, and often for the target. */
static void refresh_after_multi(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;

	listing_refresh(fs_cache(fs), from_path(renaming));
	if (renaming->target != TARGET_DATA)
		listing_refresh(fs_cache(fs), to_path(renaming));
	if (!renaming->mode.sequential)
		znode_refresh(fs_cache(fs), to_path(renaming), ZNODE_STAT);
}

void rename_submit(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;
	size_t size_max = request_multi_size_max(renaming->request);
	struct zk_request zk_request;

	renaming->has_marker = can_have_marker(renaming);
	build(renaming, &zk_request);
	if (zk_request_size(&zk_request) > size_max &&
	    (skip_after_overflow(&renaming->skips) || renaming->has_marker ||
	     renaming->target_at > 0)) {
		zk_request_release(&zk_request);
		renaming->has_marker = false;
		renaming->omits_notice = true;
		build(renaming, &zk_request);
	}
	if (zk_request_size(&zk_request) > size_max) {
		zk_request_release(&zk_request);
		rename_leave_to_copy(renaming);
		return;
	}
	zk_request.session_bound = renaming->mode.ephemeral;
	/* After a lost connection the source may be another znode, with the same version. */
	zk_request.connection_bound = true;
	zk_request.losses = renaming->losses;
	change_own_begin(fs, ZK_EVENT_NODE_DELETED, from_path(renaming));
	if (renaming->target == TARGET_EXPOSED)
		change_own_begin(fs, ZK_EVENT_NODE_DELETED, to_path(renaming));
	change_own_begin(fs, target_event(renaming), to_path(renaming));
	if (request_submit(renaming->request, &zk_request, on_multi, renaming))
		refresh_after_multi(renaming);
}
