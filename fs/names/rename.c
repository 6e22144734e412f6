/*
 * rename(2) of a file, as one multi:
 *
 *	target        operations
 *	------        ----------
 *	absent        create target with the value and the ACL, delete source
 *	a file        set target to the value, delete source
 *	a file with   delete target, create it with the value and the ACL, delete source:
 *	more readers  a multi can't hold a setACL (fs/core/protect.h)
 *	a file with   the same, with the target's permissions and the source's attributes
 *	another mode
 *	or owner
 *	.data of D    set D to the value, delete source
 *	in a mode     create as the mode says, delete source
 *
 * Before the source is deleted, a witness is created and deleted where the target can have one
 * (fs/core/witness.h).
 *
 * With the option posix the mtime stays. A setData can't do that, so a setACL follows it.
 *
 * The delete names the version of the value that was read. Whoever is faster
 * makes the whole fail, and it begins anew with what is there then:
 *
 *	find both places -> settle the source -> read source and target with their ACLs -> multi
 *
 * No watch reports a setACL, so the ACLs are read again, in one round trip for both. The exception
 * is a source that this mount has just created with an open ACL: its getACL goes out together with
 * the multi (fs/core/repair.h).
 *
 * A directory, and RENAME_EXCHANGE, go to rename_tree.c.
 * What doesn't go this way is EXDEV: mv(1)
 * copies then. If that copy would have more readers, it is EACCES.
 */
#include <errno.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>

#include "fs/core/attr_store.h"
#include "fs/core/birth.h"
#include "fs/core/inval.h"
#include "fs/core/listing.h"
#include "fs/core/name.h"
#include "fs/core/place.h"
#include "fs/core/protect.h"
#include "fs/core/repair.h"
#include "fs/core/reply.h"
#include "fs/core/witness.h"
#include "fs/events/change.h"
#include "fs/file/file.h"
#include "fs/names/namespace.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

enum { RENAME_TRIES_MAX = 5, WITNESS_OPERATIONS = 2 };

enum target {
	TARGET_ABSENT,
	TARGET_FILE,
	TARGET_EXPOSED, /* a file with more readers than the source has, or other attributes */
	TARGET_DATA,
	TARGET_MODE,
};

struct renaming {
	struct request *request;
	struct fs *fs;
	struct node *to_dir; /* held */
	char *to_shown;
	unsigned flags;      /* RENAME_* */
	char *from;          /* the source's path */
	struct node *source; /* held; NULL if the kernel holds none */
	char *to;            /* the target's path; in a sequential mode without the digits */
	enum target target;
	struct create_mode mode;
	struct value *value; /* of the source */
	struct zk_stat stat; /* the source's */
	bool has_witness;    /* in the multi that was sent last */
	bool omits_witness;  /* the server has refused it */
	size_t source_at;    /* the position of the first operation on the source in that multi */
	bool trusts_acls;    /* they are from the cache */
	int32_t target_aversion; /* of a target that stays */
	struct buf acl_memory;
	struct zk_acls acls;  /* the source's; then those to create the target with */
	struct attrs attrs;   /* the source's, with its mtime */
	bool target_differs;  /* in its type, mode, owner or group */
	zxid_t set_mzxid;     /* of the target, after a setData; 0: none, or not known */
	int32_t set_aversion; /* with set_mzxid */
	bool must_copy;       /* no multi can do it */
	int tries;
	unsigned losses; /* of connections that carried the multi */
};

static void begin_anew(struct renaming *renaming);

static struct bytes from_path(const struct renaming *renaming)
{
	return bytes_of_text(renaming->from);
}

static struct bytes to_path(const struct renaming *renaming)
{
	return bytes_of_text(renaming->to);
}

static void release(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;

	if (renaming->source)
		node_drop(fs, renaming->source);
	node_drop(fs, renaming->to_dir);
	value_drop(renaming->value);
	buf_release(&renaming->acl_memory);
	request_drop(renaming->request);
	free(renaming->to_shown);
	free(renaming->from);
	free(renaming->to);
	free(renaming);
}

static void finish(struct renaming *renaming, int error)
{
	request_reply_error(renaming->request, error);
	release(renaming);
}

/* Use the permissions of acls, and the attributes of the source. */
static void take_acls(struct renaming *renaming, const struct zk_acls *acls, struct bytes text)
{
	struct buf memory;

	buf_init(&memory, SIZE_MAX); /* replies bound it */
	renaming->acls = attrs_join_text(acls, text, &memory);
	buf_release(&renaming->acl_memory);
	renaming->acl_memory = memory;
}

/* ---- after the multi ---- */

static enum zk_event_type target_event(const struct renaming *renaming)
{
	bool sets = renaming->target == TARGET_FILE || renaming->target == TARGET_DATA;

	return sets ? ZK_EVENT_NODE_DATA_CHANGED : ZK_EVENT_NODE_CREATED;
}

/* Move the source's node to the target. The node that was there has no name any more. */
static void move_node(struct renaming *renaming, struct bytes path, zxid_t czxid)
{
	struct fs *fs = renaming->fs;
	struct node *replaced = renaming->target == TARGET_DATA
					? node_of_key(fs, NODE_DATA, path, NULL)
					: node_of_path(fs, path);

	if (replaced != renaming->source)
		namespace_unlinked(fs, replaced);
	if (!renaming->source)
		return;
	switch (renaming->target) {
	case TARGET_ABSENT:
	case TARGET_FILE:
	case TARGET_EXPOSED:
		node_move(fs, renaming->source, path, czxid);
		return;
	case TARGET_MODE:
		if (!renaming->mode.sequential) {
			node_move(fs, renaming->source, path, czxid);
			break;
		}
		/* The name that the kernel has it under is free for the next file. */
		if (renaming->source->file)
			file_move(renaming->source, node_get(fs, NODE_FILE, path, NULL, czxid));
		node_detach(fs, renaming->source);
		renaming->source->is_misplaced = true;
		break;
	case TARGET_DATA:
		/* The inode of a file can't become that of .data. */
		namespace_unlinked(fs, renaming->source);
		renaming->source->is_misplaced = true;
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
	znode_set_replied(fs, to_path(renaming), value_data(renaming->value), &set);
	file_renamed(renaming->source, renaming->value, stat.mzxid);
	move_node(renaming, to_path(renaming), stat.czxid);
	change_own_end(fs, ZK_EVENT_NODE_DELETED, from_path(renaming), true);
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, to_path(renaming), true);
	/* The Stat in the reply does not show the witness yet. */
	if (renaming->has_witness)
		znode_forget(fs, to_path(renaming), ZNODE_STAT);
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
		znode_deleted(fs, to_path(renaming));
	znode_forget(fs, to_path(renaming), ZNODE_STAT | ZNODE_DATA);
	if (renaming->value->size == 0)
		znode_made_as_file(fs, to_path(renaming), czxid);
	znode_listed_anew(fs, to_path(renaming));
	listing_expect(fs, to_path(renaming), true);
	file_renamed(renaming->source, renaming->value, czxid);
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
	finish(data, 0);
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
		.follows_mv = true,
		.aversion = renaming->set_aversion,
	};

	renaming->request->on_withdraw = succeed_now;
	attr_store(renaming->fs, renaming->source, &change, on_time_kept, renaming);
}

static void on_repaired(void *data, int error)
{
	finish(data, error);
}

/* The source's ACL, if the cache's was outdated. The result points into renaming->acl_memory. */
static bool take_newer_acl(struct renaming *renaming)
{
	const struct znode *source = znode_peek(renaming->fs, from_path(renaming));

	if (!renaming->trusts_acls || !source || !source->acl.memory ||
	    source->acl.aversion == renaming->stat.aversion)
		return false;
	take_acls(renaming, &source->acl.list, attrs_text_of(&source->acl.list));
	return true;
}

static void repair_target(struct renaming *renaming)
{
	const struct repair_order order = {
		.path = to_path(renaming),
		.acls = renaming->acls,
		.aversion = renaming->target == TARGET_FILE ? renaming->target_aversion : 0,
	};

	if (renaming->source)
		inval_inode(renaming->fs, renaming->source->nodeid);
	request_awaits_change(renaming->request, renaming->to);
	repair_acl(renaming->fs, &order, on_repaired, renaming);
}

/* The nodes are moved before events of later changes come, which are about the new ones. */
static void renamed(struct renaming *renaming, const struct zk_reply *reply)
{
	bool needs_repair = take_newer_acl(renaming);

	znode_deleted(renaming->fs, from_path(renaming));
	if (target_event(renaming) == ZK_EVENT_NODE_CREATED)
		target_created(renaming, reply);
	else
		target_set(renaming, reply);
	/* Others may just have made a directory of the source, or of the target. */
	if (renaming->source && renaming->source->attached &&
	    (renaming->value->is_null || renaming->target == TARGET_FILE))
		change_check_type(renaming->fs, renaming->source);
	if (needs_repair)
		repair_target(renaming);
	else if (renaming->fs->options->posix && renaming->set_mzxid && renaming->source &&
		 renaming->source->attached)
		keep_time(renaming);
	else
		finish(renaming, 0);
}

/* Whether the multi failed by a change. Operation 0 is on the target. */
static bool is_worth_another_try(const struct renaming *renaming, int32_t code, size_t at)
{
	if (renaming->tries >= RENAME_TRIES_MAX)
		return false;
	if (renaming->trusts_acls && code == ZK_NOAUTH)
		return true;
	if (at >= renaming->source_at)
		return code == ZK_BADVERSION;
	return (renaming->target == TARGET_ABSENT && code == ZK_NODEEXISTS) ||
	       ((renaming->target == TARGET_FILE || renaming->target == TARGET_EXPOSED) &&
		code == ZK_NONODE);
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
	/* The target's ACL or a quota may forbid the witness. */
	if (reply->outcome == ZK_OUTCOME_REPLIED && renaming->has_witness &&
	    at < renaming->source_at && at + WITNESS_OPERATIONS >= renaming->source_at) {
		renaming->omits_witness = true;
		begin_anew(renaming);
		return;
	}
	if (reply->outcome == ZK_OUTCOME_NOT_SENT ||
	    (reply->outcome == ZK_OUTCOME_REPLIED && is_worth_another_try(renaming, code, at))) {
		begin_anew(renaming);
		return;
	}
	/* The children of a file are lock contenders. */
	if (code == ZK_NOTEMPTY)
		error = EBUSY;
	finish(renaming, error);
}

/* ---- the multi ---- */

static bool can_have_witness(const struct renaming *renaming)
{
	return !renaming->omits_witness && renaming->target != TARGET_DATA &&
	       !renaming->mode.ephemeral && !renaming->mode.sequential;
}

static void add_witness(struct renaming *renaming, struct zk_request *zk_request)
{
	const struct witness witness = {
		.session = (uint64_t)zk_client_session_id(client_session(renaming->fs->client)),
		.source_hash = witness_hash(from_path(renaming)),
	};
	const struct zk_acls open = zk_acls_open();
	char *path = witness_path(to_path(renaming), &witness);

	zk_request_multi_create(zk_request, bytes_of_text(path), bytes_of("", 0), &open, 0);
	zk_request_multi_delete(zk_request, bytes_of_text(path), -1);
	renaming->source_at += WITNESS_OPERATIONS;
	free(path);
}

static void build(struct renaming *renaming, struct zk_request *ret_request)
{
	struct bytes data = value_data(renaming->value);

	zk_request_multi_begin(ret_request);
	renaming->source_at = 1;
	if (renaming->target == TARGET_EXPOSED) {
		zk_request_multi_delete(ret_request, to_path(renaming), -1);
		renaming->source_at++;
	}
	if (target_event(renaming) == ZK_EVENT_NODE_CREATED)
		zk_request_multi_create(ret_request, to_path(renaming), data, &renaming->acls,
					name_mode_flags(&renaming->mode));
	else
		zk_request_multi_set_data(ret_request, to_path(renaming), data, -1);
	if (renaming->has_witness)
		add_witness(renaming, ret_request);
	/* A check needs READ, so the getACL that comes first was not refused. */
	if (renaming->trusts_acls)
		zk_request_multi_check(ret_request, from_path(renaming), -1);
	/* The client proves by the last operation that a lost multi was not applied. */
	zk_request_multi_delete(ret_request, from_path(renaming), renaming->stat.version);
	zk_request_multi_end(ret_request);
}

static void leave_to_copy(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;
	struct zk_acls of_copy = birth_acls_of_copy(fs, to_path(renaming), file_acls(fs));

	finish(renaming, protect_allows(&renaming->acls, &of_copy) ? EXDEV : EACCES);
}

/* The kernel asks for the directories next, and often for the target. */
static void refresh_after_multi(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;

	listing_refresh(fs, from_path(renaming));
	if (renaming->target != TARGET_DATA)
		listing_refresh(fs, to_path(renaming));
	if (!renaming->mode.sequential)
		znode_refresh(fs, to_path(renaming), ZNODE_STAT);
}

static void submit(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;
	struct zk_request zk_request;

	renaming->has_witness = can_have_witness(renaming);
	build(renaming, &zk_request);
	if (renaming->has_witness && zk_request_size(&zk_request) > fs->options->jute_maxbuffer) {
		zk_request_release(&zk_request);
		renaming->has_witness = false;
		build(renaming, &zk_request);
	}
	if (zk_request_size(&zk_request) > fs->options->jute_maxbuffer) {
		zk_request_release(&zk_request);
		leave_to_copy(renaming);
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
	if (renaming->trusts_acls)
		znode_refresh_acl(fs, from_path(renaming));
	if (request_submit(renaming->request, &zk_request, on_multi, renaming))
		refresh_after_multi(renaming);
}

/* ---- the ACLs ---- */

/* The source's attributes get a stamp for the target, which keeps the mtime. */
static void stamp_acls(struct renaming *renaming)
{
	char memory[ATTRS_TEXT_SIZE_MAX];

	attrs_stamp_new(&renaming->attrs, to_path(renaming), renaming->value->size, 0);
	take_acls(renaming, &renaming->acls, attrs_format(&renaming->attrs, memory));
}

static void create_target(struct renaming *renaming)
{
	if (renaming->target != TARGET_MODE)
		renaming->mode.ephemeral = renaming->stat.ephemeral_owner != 0;
	if (protect_is_masked(&renaming->acls))
		leave_to_copy(renaming);
	else
		submit(renaming);
}

/* The target keeps its permissions, which are as strict as those of the source. */
static void keep_target_acl(struct renaming *renaming, const struct zk_acls *acls)
{
	if (renaming->target != TARGET_FILE || !renaming->target_differs) {
		submit(renaming);
	} else if (protect_is_masked(acls)) {
		finish(renaming, EACCES);
	} else {
		take_acls(renaming, acls, attrs_text_of(&renaming->acls));
		renaming->target = TARGET_EXPOSED;
		create_target(renaming);
	}
}

static void on_target_acl(void *data, int32_t code, int error, struct znode *znode)
{
	struct renaming *renaming = data;

	if (!error && znode->acl.is_refused)
		error = EACCES;
	if (!error && protect_allows(&renaming->acls, &znode->acl.list)) {
		keep_target_acl(renaming, &znode->acl.list);
	} else if (error && error != EACCES && error != ENOENT) {
		finish(renaming, error);
	} else if (renaming->target == TARGET_DATA) {
		finish(renaming, error ? error : EACCES); /* a directory can't be created again */
	} else {
		renaming->target = error == ENOENT ? TARGET_ABSENT : TARGET_EXPOSED;
		create_target(renaming);
	}
}

/* The source's ACL is known, and so is the kind of target. */
static void choose_acls(struct renaming *renaming)
{
	if (renaming->fs->options->posix && !renaming->must_copy)
		stamp_acls(renaming);
	if (renaming->must_copy)
		leave_to_copy(renaming);
	else if (target_event(renaming) == ZK_EVENT_NODE_CREATED)
		create_target(renaming);
	else if (protect_is_public(&renaming->acls) && !renaming->target_differs)
		submit(renaming);
	else
		znode_get(renaming->fs, to_path(renaming), ZNODE_STAT, on_target_acl, renaming);
}

static void on_acl_of_copied(void *data, int32_t code, int error, struct znode *znode)
{
	struct renaming *renaming = data;

	if (!error && znode->acl.is_refused)
		error = EACCES;
	if (error) {
		finish(renaming, error);
		return;
	}
	take_acls(renaming, &znode->acl.list, attrs_text_of(&znode->acl.list));
	leave_to_copy(renaming);
}

/* Make the next znode_get of path wait for an ACL that is read now. */
static void distrust_acl(struct fs *fs, struct bytes path)
{
	znode_refresh_acl(fs, path);
	znode_forget(fs, path, ZNODE_STAT);
}

static bool is_new_and_open(const struct fs *fs, struct bytes path)
{
	const struct znode *znode = znode_peek(fs, path);

	return znode && znode->made_ms &&
	       loop_now_ms(fs->loop) - znode->made_ms < ZNODE_RECENT_MS &&
	       znode_is_recent(fs, znode) && protect_is_open(&znode->acl.list);
}

/* ---- looking at source and target ---- */

static void compare_with_target(struct renaming *renaming, const struct znode *znode)
{
	const struct fs_options *options = renaming->fs->options;
	enum attrs_type type = node_shows_link(renaming->fs, znode) ? ATTRS_LINK : ATTRS_FILE;
	struct attrs target = attrs_shown(&znode->attrs, type, options);
	struct attrs source =
		attrs_shown(&renaming->attrs,
			    renaming->source ? node_type(renaming->source) : ATTRS_FILE, options);

	/* A target whose ACL is hidden can't be created again with it. */
	renaming->target_differs =
		options->posix && !znode->acl.is_refused && attrs_differences(&source, &target);
}

static void on_target(void *data, int32_t code, int error, struct znode *znode)
{
	struct renaming *renaming = data;

	if (code == ZK_NONODE) {
		renaming->target = TARGET_ABSENT;
		choose_acls(renaming);
	} else if (error) {
		finish(renaming, error);
	} else if (renaming->flags & RENAME_NOREPLACE) {
		finish(renaming, EEXIST);
	} else if (node_of_znode(renaming->fs, znode)->kind == NODE_DIR) {
		finish(renaming, EISDIR);
	} else {
		renaming->target = TARGET_FILE;
		renaming->mode.ephemeral = false;
		renaming->target_aversion = znode->stat.aversion;
		compare_with_target(renaming, znode);
		if (renaming->trusts_acls &&
		    (renaming->target_differs || !protect_is_open(&znode->acl.list)))
			begin_anew(renaming);
		else
			choose_acls(renaming);
	}
}

static void on_target_settled(void *data, int error)
{
	struct renaming *renaming = data;

	/* Handles of the target are about to lose their name, and keep their errors. */
	(void)error;
	znode_get_shown(renaming->fs, to_path(renaming), on_target, renaming);
}

/* .data has the mode of its directory, and is no link. */
static int check_data_target(const struct renaming *renaming)
{
	const struct fs_options *options = renaming->fs->options;
	struct attrs source = attrs_shown(&renaming->attrs, ATTRS_FILE, options);
	struct attrs target = attrs_shown(&renaming->to_dir->attrs, ATTRS_FILE, options);

	if (renaming->source && renaming->source->is_link)
		return EPERM;
	return options->posix && attrs_add_readers(&source, &target) ? EACCES : 0;
}

static void look_at_target(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;
	struct node *node;

	if (renaming->target == TARGET_DATA || renaming->target == TARGET_MODE) {
		choose_acls(renaming);
		return;
	}
	node = node_of_path(fs, to_path(renaming));
	if (node && node_is_unborn(node)) {
		if (renaming->flags & RENAME_NOREPLACE)
			finish(renaming, EEXIST);
		else
			file_settle(node, on_target_settled, renaming);
		return;
	}
	if (listing_lacks(fs, to_path(renaming)))
		on_target(renaming, ZK_NONODE, ENOENT, NULL);
	else
		znode_get_shown(fs, to_path(renaming), on_target, renaming);
}

static void on_source(void *data, int32_t code, int error, struct znode *znode)
{
	struct renaming *renaming = data;
	session_id_t session_id = zk_client_session_id(client_session(renaming->fs->client));

	if (!error && znode->stat.ephemeral_owner && znode->stat.ephemeral_owner != session_id)
		error = EPERM;
	if (error) {
		finish(renaming, error);
		return;
	}
	/* The kernel may have cached the attributes from before another client's setACL. */
	if (renaming->source && renaming->source->stat.aversion != znode->stat.aversion)
		inval_inode(renaming->fs, renaming->source->nodeid);
	take_acls(renaming, &znode->acl.list, attrs_text_of(&znode->acl.list));
	renaming->attrs = node_attrs_to_keep(znode, false);
	value_drop(renaming->value);
	renaming->value = value_hold(znode->value);
	renaming->stat = znode->stat;
	error = renaming->target == TARGET_DATA ? check_data_target(renaming) : 0;
	if (error)
		finish(renaming, error);
	else
		look_at_target(renaming);
}

/* The questions about the target go out with those about the source. */
static void read_source(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;

	if (!renaming->trusts_acls) {
		distrust_acl(fs, from_path(renaming));
		znode_refresh(fs, from_path(renaming), ZNODE_DATA);
		if (renaming->target != TARGET_MODE && !listing_lacks(fs, to_path(renaming))) {
			distrust_acl(fs, to_path(renaming));
			znode_refresh(fs, to_path(renaming), ZNODE_STAT);
		}
	}
	znode_get(fs, from_path(renaming), ZNODE_DATA, on_source, renaming);
}

static void on_source_settled(void *data, int error)
{
	struct renaming *renaming = data;

	if (error) {
		finish(renaming, error);
		return;
	}
	renaming->trusts_acls = renaming->target != TARGET_DATA && !renaming->must_copy &&
				is_new_and_open(renaming->fs, from_path(renaming));
	read_source(renaming);
}

static void begin_anew(struct renaming *renaming)
{
	renaming->tries++;
	renaming->trusts_acls = false;
	znode_forget(renaming->fs, to_path(renaming), ZNODE_STAT | ZNODE_DATA);
	read_source(renaming);
}

static void read_acl_of_copied(struct renaming *renaming)
{
	distrust_acl(renaming->fs, from_path(renaming));
	znode_get(renaming->fs, from_path(renaming), ZNODE_STAT, on_acl_of_copied, renaming);
}

/* ---- the places ---- */

static int take_target(struct renaming *renaming, const struct place *place)
{
	if (place->kind == PLACE_DATA) {
		renaming->target = TARGET_DATA;
	} else if (place->kind != PLACE_ZNODE) {
		return EPERM;
	} else if (place->has_mode) {
		/* Not every server can create these in a multi. */
		renaming->must_copy |= place->mode.container || place->mode.ttl_ms;
		renaming->target = TARGET_MODE;
		renaming->mode = place->mode;
	}
	renaming->to = mem_strdup(place->path);
	if (place->kind == PLACE_ZNODE && !zk_path_name_is_valid(zk_path_name(to_path(renaming))))
		return EINVAL;
	return 0;
}

/* A sequential mode is refused: the paths below the directory aren't known beforehand. */
static void rename_tree(struct renaming *renaming)
{
	if (renaming->target == TARGET_DATA || renaming->target == TARGET_MODE ||
	    ((renaming->flags & RENAME_EXCHANGE) && zk_path_is_system(to_path(renaming)))) {
		finish(renaming, EPERM);
		return;
	}
	namespace_rename_tree(renaming->request, from_path(renaming), to_path(renaming),
			      renaming->flags);
	release(renaming);
}

static void on_turn(void *data, int error)
{
	struct renaming *renaming = data;

	if ((renaming->flags & RENAME_EXCHANGE) && renaming->must_copy)
		finish(renaming, EPERM);
	else if (renaming->flags & RENAME_EXCHANGE)
		rename_tree(renaming);
	else if (renaming->must_copy && !(renaming->source && node_is_unborn(renaming->source)))
		read_acl_of_copied(renaming);
	else if (renaming->source && node_is_dir(renaming->source))
		rename_tree(renaming);
	else if (renaming->source)
		file_settle(renaming->source, on_source_settled, renaming);
	else
		on_source_settled(renaming, 0);
}

static void on_to_place(void *data, int error, const struct place *place)
{
	struct renaming *renaming = data;

	if (!error)
		error = take_target(renaming, place);
	if (!error && !renaming->must_copy && renaming->target != TARGET_DATA &&
	    bytes_equal(from_path(renaming), to_path(renaming))) {
		finish(renaming, 0);
		return;
	}
	if (error)
		finish(renaming, error);
	else
		file_after_released(renaming->fs, on_turn, renaming);
}

/* For .data it is EXDEV: mv(1) copies it, and removes it afterwards. */
static int take_source(struct renaming *renaming, const struct place *place)
{
	renaming->must_copy = place->kind == PLACE_DATA;
	if (place->kind != PLACE_ZNODE && place->kind != PLACE_DATA)
		return EPERM;
	if (name_is_contender(zk_path_name(bytes_of_text(place->path))) ||
	    zk_path_is_system(bytes_of_text(place->path)))
		return EPERM;
	renaming->from = mem_strdup(place->path);
	renaming->source = node_of_path(renaming->fs, from_path(renaming));
	if (renaming->source)
		node_hold(renaming->source);
	return 0;
}

static void on_from_place(void *data, int error, const struct place *place)
{
	struct renaming *renaming = data;

	if (!error)
		error = take_source(renaming, place);
	else if (error == EINVAL)
		error = ENOENT;
	if (error)
		finish(renaming, error);
	else
		place_find(renaming->fs, renaming->to_dir, renaming->to_shown, on_to_place,
			   renaming);
}

void namespace_rename(struct request *request, struct node *dir, const char *shown,
		      struct node *to_dir, const char *to_shown, unsigned flags)
{
	struct renaming *renaming;

	if (flags && flags != RENAME_NOREPLACE &&
	    (flags != RENAME_EXCHANGE || !request->fs->options->posix)) {
		request_reply_error(request, EINVAL);
		return;
	}
	renaming = mem_zalloc(sizeof(*renaming));
	buf_init(&renaming->acl_memory, SIZE_MAX); /* a reply bounds it */
	renaming->request = request;
	renaming->fs = request->fs;
	renaming->to_dir = to_dir;
	renaming->to_shown = mem_strdup(to_shown);
	renaming->flags = flags;
	request_hold(request);
	node_hold(to_dir);
	place_find(renaming->fs, dir, shown, on_from_place, renaming);
}
