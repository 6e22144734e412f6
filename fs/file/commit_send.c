/* The requests of the commit under way, and their outcomes. */
#include "fs/file/commit_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/base/reply.h"
#include "fs/events/change.h"
#include "fs/events/inject.h"
#include "fs/file/access.h"
#include "fs/file/admit.h"
#include "fs/file/due.h"
#include "fs/file/tether.h"
#include "src/base/log.h"
#include "src/client/protect.h"
#include "src/zk/code.h"

/* ---- sending ---- */

static void on_reply(const struct zk_reply *reply, void *data);

static void fail(struct handle *handle, int error)
{
	handle->commit.then(handle, &(struct commit_result){RESULT_FAILED, .error = error});
}

static void leave_unsent(struct handle *handle, int error)
{
	handle->commit.then(handle, &(struct commit_result){RESULT_UNSENT, .error = error});
}

static bool is_create(const struct handle *handle)
{
	return handle->commit.write == COMMIT_BY_CREATE;
}

/* Unlike an unborn .data, such a file has no znode yet. */
static bool needs_create(const struct node *node)
{
	return node->open.is_unborn && node->kind == NODE_FILE;
}

static enum zk_event_type own_change(const struct handle *handle)
{
	return is_create(handle) ? ZK_EVENT_NODE_CREATED : ZK_EVENT_NODE_DATA_CHANGED;
}

/* False: it was not sent, and the handle may be freed. */
static bool submit(struct handle *handle, struct zk_request *request)
{
	struct file *file = handle->file;
	struct fs *fs = file->fs;
	int error;

	/* In another session it would be another client's write. */
	request->session_bound = true;
	/* After a lost connection the path may name another znode, with the same version. */
	request->connection_bound |= !is_create(handle);
	request->losses = handle->commit.losses;
	author_sign(&fs->authors, &handle->commit.author, request);
	handle->commit.sent_after = zk_client_last_zxid(client_session(fs->client));
	commit_begin_request(&handle->commit, COMMIT_SENT, file->node->path);
	change_own_begin(fs, own_change(handle), bytes_of_text(handle->commit.path));
	error = checks_add(fs, &handle->grants, handle->fence, request, &handle->checks);
	if (!error)
		error = fetch_submit(fs, request, on_reply, handle, NULL);
	if (!error)
		return true;
	change_own_end(fs, own_change(handle), bytes_of_text(handle->commit.path), false);
	free(commit_end_request(&handle->commit));
	leave_unsent(handle, -error);
	return false;
}

static void add_due_to_birth(struct file *file, size_t size)
{
	struct attrs change = file->node->open.due;

	if (file->node->open.loses_setuid && ((change.has | file->birth.attrs.has) & ATTRS_MODE)) {
		change.mode = attrs_without_setuid(
			change.has & ATTRS_MODE ? change.mode : file->birth.attrs.mode);
		change.has |= ATTRS_MODE;
	}
	/* With emptydir, only a stored type keeps other mounts from showing a directory. */
	if (size == 0 && file->fs->options->emptydir && !zk_create_is_ephemeral(file->create_flags))
		file->birth.attrs.has |= ATTRS_TYPE;
	attrs_stamp_new(&change, bytes_of_text(file->node->path), size, 0);
	file->birth.attrs.has &= ATTRS_ACCESS;
	birth_change(&file->birth, &change);
}

static void send_create(struct handle *handle)
{
	struct file *file = handle->file;
	struct bytes path = bytes_of_text(file->node->path);
	struct zk_request request;
	int error = content_commit_value(&handle->content, NULL, &handle->commit.value);

	if (error) {
		fail(handle, -error);
		return;
	}
	add_due_to_birth(file, handle->commit.value.size);
	birth_build(&file->birth, &request, path, buf_bytes(&handle->commit.value),
		    file->create_flags, 0);
	handle->commit.write = COMMIT_BY_CREATE;
	if (handle->is_tethered && !handle->tether)
		handle->tether = tether_new(file->fs, file->node->path, &handle->commit.author);
	if (submit(handle, &request))
		birth_after_create(&file->birth, path, zk_create_is_sequential(file->create_flags));
}

/* End a read that a commit has waited for. False: the file has changed meanwhile. */
static bool end_read(struct handle *handle)
{
	const struct file *file = handle->file;
	bool moved = strcmp(handle->commit.path, file->node->path) != 0;

	free(commit_end_request(&handle->commit));
	return !file->unlinked && !file->gone && !handle_is_barred(handle) && !moved &&
	       !grants_have(&handle->grants, GRANT_RELEASING);
}

static void on_birth_prepared(void *data, int error)
{
	struct handle *handle = data;

	if (!end_read(handle))
		commit_proceed(handle);
	else if (error)
		leave_unsent(handle, error);
	else
		send_create(handle);
}

static void begin_create(struct handle *handle)
{
	struct file *file = handle->file;

	commit_begin_request(&handle->commit, COMMIT_READING, file->node->path);
	birth_prepare(&file->birth, bytes_of_text(file->node->path),
		      draft_size(&handle->content.sending, 0), on_birth_prepared, handle);
}

/* .data belongs to its directory. The root has no czxid, so that of the value is used. */
static zxid_t czxid_to_write(const struct handle *handle, const struct value *newest)
{
	const struct value *read =
		handle->content.rule == COMMIT_COMPARE ? handle->content.base : newest;
	const struct node *own = handle->file->node;
	const struct node *node = own->kind == NODE_DATA ? node_of_path(handle->file->fs->nodes,
									bytes_of_text(own->path))
							 : own;
	zxid_t czxid = node ? node->czxid : 0;

	return czxid == 0 && read ? read->czxid : czxid;
}

static void send_set(struct handle *handle, const struct value *newest, int32_t version)
{
	struct zk_request request;
	int error = content_commit_value(&handle->content, newest, &handle->commit.value);

	if (error) {
		fail(handle, -error);
		return;
	}
	zk_request_set_data(&request, bytes_of_text(handle->file->node->path),
			    buf_bytes(&handle->commit.value), version);
	handle->commit.write = COMMIT_BY_SET;
	/* The znode of a lock is a child of the file, so a fence proves the file's identity too. */
	handle->commit.czxid = handle->fence ? 0 : czxid_to_write(handle, newest);
	if (!handle->fence)
		zk_request_expect(&request, bytes_of_text(handle->file->node->path),
				  handle->commit.czxid);
	handle->commit.version = version;
	if (handle->origin == HANDLE_CREATED && version == 0 && !handle_is_fenced(handle))
		due_store_ahead(handle, handle->commit.value.size, 1);
	(void)submit(handle, &request); /* it ends the commit after a failure */
}

/* ---- the newest version ---- */

/* Whether the file was renamed after its base was read: it has another znode and version then. */
static bool base_has_moved(const struct handle *handle)
{
	const struct value *base = handle->content.base;
	const struct node *node = handle->file->node;

	return node->czxid != 0 && base->czxid != node->czxid;
}

/* Whether the znode holds the version that the handle has read, or a rename's copy of it. */
static bool holds_base(const struct handle *handle, const struct zk_stat *stat)
{
	if (base_has_moved(handle))
		return stat->mzxid == handle->moved_mzxid;
	return stat->mzxid == handle->content.base->mzxid;
}

static bool must_yield_to(const struct handle *handle, const struct zk_stat *stat)
{
	return handle->commit.yields && handle->content.rule != COMMIT_COMPARE &&
	       stat->mzxid > handle->seen.mzxid && stat->data_length > 0;
}

/* A truncation counts as done before the later value was written, as on a local disk. */
static void yield_to(struct handle *handle, const struct znode *later)
{
	struct content *content = &handle->content;

	if (draft_size(&content->sending, 0) > 0) {
		fail(handle, ESTALE);
		return;
	}
	if (content->sending.sized)
		log_info("file", "%s: not truncated, because somebody has written to it meanwhile",
			 handle->file->node->path);
	content_commit_done(content, content->rule == COMMIT_WHOLE ? NULL : later->value);
	handle_see(handle, &later->stat);
	handle->commit.then(handle, &(struct commit_result){.kind = RESULT_YIELDED});
}

/* Whether a whole value must be sent with a version. */
static bool is_conditional(const struct handle *handle)
{
	return handle->commit.yields || handle->commit.is_guarded;
}

static bool is_guarded_from(const struct handle *handle, const struct zk_stat *stat)
{
	enum commit_rule rule = handle->content.rule;

	return handle->commit.is_guarded && (rule == COMMIT_WHOLE || rule == COMMIT_OVER) &&
	       stat->mzxid > handle->commit.contact_zxid;
}

static void lay_over(struct handle *handle, const struct znode *newest)
{
	if (must_yield_to(handle, &newest->stat) || is_guarded_from(handle, &newest->stat)) {
		yield_to(handle, newest);
		return;
	}
	switch (handle->content.rule) {
	case COMMIT_WHOLE:
		send_set(handle, NULL, is_conditional(handle) ? newest->stat.version : -1);
		return;
	case COMMIT_COMPARE:
		if (holds_base(handle, &newest->stat))
			send_set(handle, NULL, newest->stat.version);
		else
			fail(handle, ESTALE);
		return;
	case COMMIT_OVER:
	case COMMIT_APPEND:
		send_set(handle, newest->value, newest->value->version);
		return;
	}
}

/*
 * The handle has read a file that was not there, and a rival has created it first. It has seen the
 * rival's version only if that is still empty. With nothing to write, only its next commit fails.
 */
static void compare_with_absent(struct handle *handle, const struct znode *rival)
{
	enum { VERSION_IMPOSSIBLE = INT32_MIN };
	bool is_untouched = rival->stat.data_length == 0 && rival->stat.version == 0;
	struct zk_stat unseen = {.czxid = rival->stat.czxid, .version = VERSION_IMPOSSIBLE};
	struct value *base = value_new(bytes_of("", 0), is_untouched ? &rival->stat : &unseen);

	content_commit_compares(&handle->content, base);
	if (draft_is_empty(&handle->content.sending)) {
		content_commit_done(&handle->content, base);
		handle->commit.then(handle, &(struct commit_result){.kind = RESULT_NOTHING});
	} else {
		lay_over(handle, rival);
	}
	value_drop(base);
}

/* Whether more users could read the value in the rival's file than the writer was shown. */
static bool rival_exposes(const struct handle *handle, const struct znode *rival)
{
	const struct fs_options *options = handle->file->fs->options;
	struct attrs theirs = attrs_shown(&rival->attrs, ATTRS_FILE, options);
	const struct attrs *birth = &handle->file->birth.attrs;
	struct attrs own = attrs_shown(birth, ATTRS_FILE, options);

	attrs_merge(&own, &handle->file->node->open.due);
	return content_size(&handle->content) > 0 &&
	       (attrs_add_readers(&own, &theirs) ||
		(birth->narrowing.world_perms && protect_is_public(&rival->acl.list)));
}

/* A rival has created the unborn file first. The kernel has not checked the rival's mode. */
static int check_rival(const struct handle *handle, const struct znode *rival)
{
	const struct file *file = handle->file;

	if (znode_is_shown_as_dir(file->fs->cache, rival) &&
	    !znode_is_empty_dir(file->fs->cache, rival))
		return EISDIR;
	if (znode_shows_link(rival))
		return EEXIST;
	if (handle->duty.has_due && !credentials_own(file->maker, &rival->attrs))
		return EPERM;
	if (rival_exposes(handle, rival))
		return EACCES;
	return credentials_permit(file->maker, &rival->attrs, ATTRS_FILE,
				  handle->content.readable ? R_OK | W_OK : W_OK)
		       ? 0
		       : EACCES;
}

static void on_newest(void *data, int32_t code, int error, struct znode *znode)
{
	struct handle *handle = data;
	struct file *file = handle->file;
	struct node *node = file->node;
	bool is_other = !error && !file->node->open.is_unborn && node->czxid &&
			znode->stat.czxid != node->czxid;

	if (!error && needs_create(node))
		error = check_rival(handle, znode);
	if (!end_read(handle)) {
		commit_proceed(handle);
	} else if (code == ZK_NONODE && needs_create(node)) {
		begin_create(handle); /* it was there for a moment only */
	} else if (code == ZK_NONODE || is_other) {
		file->gone = true;
		fail(handle, ESTALE);
	} else if (error) {
		leave_unsent(handle, error);
	} else {
		bool has_read_absent = needs_create(node) && handle->content.was_read &&
				       handle->content.rule == COMMIT_OVER;

		if (file->node->open.is_unborn)
			file_born(file, znode->stat.czxid);
		file->unverified = false;
		if (has_read_absent)
			compare_with_absent(handle, znode);
		else
			lay_over(handle, znode);
	}
}

static void get_newest(struct handle *handle)
{
	struct file *file = handle->file;
	/* The children tell whether a znode that was made meanwhile is a file. */
	unsigned want = ZNODE_STAT | ZNODE_DATA | (needs_create(file->node) ? ZNODE_CHILDREN : 0u);

	/* A file that may only be written to can be replaced as a whole. */
	if (!file->node->open.is_unborn && handle->content.rule == COMMIT_WHOLE)
		want = ZNODE_STAT;
	commit_begin_request(&handle->commit, COMMIT_READING, file->node->path);
	znode_get(file->fs, bytes_of_text(file->node->path), want, on_newest, handle);
}

/*
 * Apache's older servers give a znode the version -1, which means "any version" in a request.
 * Reading the znode again narrows the window, but does not close it: the set that follows is
 * unconditional, and overwrites a write that comes between the two.
 */
static bool can_send_base_version(const struct handle *handle)
{
	return !base_has_moved(handle) && handle->content.base->version != -1;
}

/* A handle that was to create the file has seen no version. */
static bool can_send_seen_version(const struct handle *handle)
{
	return handle->seen.mzxid != 0 && handle->seen.version != -1;
}

static void on_refuted(void *data, int error)
{
	struct handle *handle = data;

	free(commit_end_request(&handle->commit));
	if (error) {
		leave_unsent(handle, error);
		return;
	}
	handle->commit.is_in_doubt = false;
	commit_proceed(handle);
}

static void refute_last_write(struct handle *handle)
{
	struct commit *commit = &handle->commit;
	struct zk_doubt doubt = {.base = commit->sent_after};

	commit_begin_request(commit, COMMIT_READING, handle->file->node->path);
	doubt.change = (struct zk_change){
		.opcode = is_create(handle) ? ZK_OP_CREATE : ZK_OP_SET_DATA,
		.path = bytes_of_text(commit->path),
		.data = buf_bytes(&commit->value),
		.version = commit->version,
		.flags = is_create(handle) ? handle->file->create_flags : 0,
	};
	doubt_refute(handle->file->fs, &doubt,
		     is_create(handle) && protect_is_public(&handle->file->birth.acls), on_refuted,
		     handle);
}

static void on_releases_answered(const struct zk_reply *reply, void *data)
{
	struct handle *handle = data;

	free(commit_end_request(&handle->commit));
	if (reply->outcome == ZK_OUTCOME_REPLIED || reply->outcome == ZK_OUTCOME_EXPIRED)
		commit_proceed(handle);
	else
		leave_unsent(handle, reply_errno(reply));
}

/* A lock may have been lost before its release. A session is answered in order. */
static void await_releases(struct handle *handle)
{
	const char *path = handle->file->node->path;
	struct zk_request request;
	int error;

	zk_request_exists(&request, bytes_of_text(path), false);
	request.session_bound = true;
	error = fetch_submit(handle->file->fs, &request, on_releases_answered, handle, NULL);
	if (error)
		leave_unsent(handle, -error);
	else
		commit_begin_request(&handle->commit, COMMIT_READING, path);
}

void commit_proceed(struct handle *handle)
{
	struct file *file = handle->file;
	/* An unborn file that needs no create is D/.data, and D may have got data meanwhile. */
	bool is_known =
		!file->node->open.is_unborn && !file->unverified && !handle->commit.is_guarded;

	if (file->unlinked || handle_is_barred(handle) || grants_have(&handle->grants, GRANT_LOST))
		fail(handle, EIO);
	else if (handle->commit.is_in_doubt)
		refute_last_write(handle);
	else if (grants_have(&handle->grants, GRANT_RELEASING))
		await_releases(handle);
	else if (file->gone)
		fail(handle, ESTALE);
	else if (needs_create(file->node))
		begin_create(handle);
	else if (is_known && handle->content.rule == COMMIT_WHOLE && !handle->commit.yields)
		send_set(handle, NULL, -1);
	else if (is_known && handle->content.rule == COMMIT_WHOLE && can_send_seen_version(handle))
		send_set(handle, NULL, handle->seen.version);
	else if (is_known && handle->content.rule == COMMIT_COMPARE &&
		 can_send_base_version(handle))
		send_set(handle, NULL, handle->content.base->version);
	else
		get_newest(handle);
}

/* ---- outcomes ---- */

/*
 * The version that a set has made. After -2, some servers make -1 and others 0. Either guess
 * could overwrite another client's value, so the result stays -2, and the next comparison fails.
 */
static int32_t version_after(int32_t version)
{
	return version == -2 ? version : (int32_t)((uint32_t)version + 1);
}

/* The Stat of what was written; false if the reply has none, or that of a newer version. */
static bool stat_of_reply(const struct handle *handle, const struct zk_reply *reply,
			  struct zk_stat *ret_stat)
{
	/* An ephemeral may be resolved by its owner after another client has set it. */
	int32_t version = is_create(handle) ? 0 : version_after(handle->commit.version);
	struct zk_create2_response created;
	bool has_stat = is_create(handle) ? reply_created(reply, &created)
					  : reply_stat(reply, &created.stat);

	if (!has_stat || (reply->outcome == ZK_OUTCOME_RESOLVED && created.stat.version != version))
		return false;
	*ret_stat = created.stat;
	return true;
}

/* Without a Stat, a commit that compared still knows the version that it has made; else NULL. */
static struct value *value_to_compare(const struct handle *handle, const struct zk_reply *reply)
{
	struct zk_stat stat = {
		.czxid = handle->file->node->czxid,
		.mzxid = reply->zxid,
		.mtime = handle->written_ms,
		.version = version_after(handle->commit.version),
	};

	if (handle->content.rule != COMMIT_COMPARE || is_create(handle))
		return NULL;
	return value_new(buf_bytes(&handle->commit.value), &stat);
}

/* Delete a file that was unlinked while its create was under way. */
static void delete_again(struct fs *fs, const char *path, zxid_t czxid)
{
	struct zk_request request;

	zk_request_delete(&request, bytes_of_text(path), 0);
	zk_request_expect(&request, bytes_of_text(path), czxid);
	request.session_bound = true;
	znode_deleted(fs_cache(fs), bytes_of_text(path));
	if (fetch_submit(fs, &request, NULL, NULL, NULL) != 0)
		log_warn("file", "%s: it was unlinked while it was being created, and stays", path);
}

/* If another client has replaced its directory, the kernel raises its events in the old one. */
static bool is_displaced(const struct handle *handle)
{
	const struct node *dir = node_find(handle->file->fs->nodes, handle->dir_nodeid);

	return dir && dir->kind == NODE_DIR && !dir->attached && !dir->names.is_unlinked;
}

static void take_success(struct handle *handle, const struct zk_reply *reply, const char *path)
{
	struct file *file = handle->file;
	struct fs *fs = file->fs;
	struct zk_create2_response created = {.path = bytes_of_text(path)};
	/* A sequential file has its name only now; the kernel has it in the mode directory. */
	bool is_named = is_create(handle) && reply_created(reply, &created) &&
			file->node->open.is_unborn && file->dir->kind == NODE_MODE;
	struct bytes path_bytes = created.path;
	struct value *value = NULL;
	struct zk_stat stat;
	bool has_stat = stat_of_reply(handle, reply, &stat);

	if (has_stat) {
		value = value_new(buf_bytes(&handle->commit.value), &stat);
		if (is_create(handle)) {
			znode_created(fs_cache(fs), path_bytes, buf_bytes(&handle->commit.value),
				      &stat);
			znode_acl_set(fs_cache(fs), path_bytes, &file->birth.acls, &stat);
		} else {
			znode_set(fs_cache(fs), path_bytes, value, &stat);
		}
	} else {
		znode_forget(fs_cache(fs), path_bytes, ZNODE_STAT | ZNODE_DATA);
		value = value_to_compare(handle, reply);
	}
	if (is_create(handle))
		access_learn_created(fs, path_bytes, &file->birth.acls);
	else
		access_learn(fs, path_bytes, ZK_PERM_WRITE);
	admit_note_stored(fs, path_bytes, handle->commit.value.size, is_create(handle));
	if (is_create(handle))
		tether_note_created(fs, path_bytes, created.stat.czxid);
	if (is_create(handle) && !file->unlinked)
		predecessors_note_successor(&fs->names.predecessors, path_bytes);
	if (is_named)
		node_move(fs->nodes, file->node, path_bytes, created.stat.czxid);
	change_own_end_as(fs, own_change(handle), bytes_of_text(path), path_bytes, 0);
	if (is_create(handle) && is_displaced(handle))
		change_raise_created(fs, path_bytes);
	/* An open file may have become a directory, whose .data shows this value. */
	if (!is_create(handle) &&
	    (!file->node->attached || handle->name == HANDLE_ALIASED || is_displaced(handle)))
		change_raise_value(fs, path_bytes);
	if (is_named)
		inject_reveal(fs, file->dir, file->shown, file->node);
	if (file->node->open.is_unborn)
		file_born(file, value ? value->czxid : reply->zxid);
	if (is_create(handle))
		birth_note_creator(&file->birth, file->node, &handle->viewer);
	if (file->unlinked && is_create(handle))
		delete_again(fs, path, file->node->czxid);
	content_commit_done(&handle->content, value);
	handle_see(handle, has_stat ? &stat : NULL);
	handle->commit.then(handle, &(struct commit_result){RESULT_WRITTEN,
							    .mzxid = value ? value->mzxid : 0,
							    .stat = has_stat ? &stat : NULL});
	value_drop(value);
}

static int outcome_errno(const struct handle *handle, const struct zk_reply *reply)
{
	/* The file of a handle was there, so it has been deleted. */
	if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_NONODE && !is_create(handle))
		return ESTALE;
	return reply_errno(reply);
}

/*
 * Nothing waits for a late commit, so the unlock or the change that followed its close is sent
 * first. Sent again, the commit could overwrite the next holder's value. An append can't.
 */
static bool is_overtaken(const struct handle *handle)
{
	if (handle->commit.delay == COMMIT_LATE)
		return handle->released && handle->content.rule != COMMIT_APPEND;
	return handle->commit.delay == COMMIT_LATE_UNLOCKED;
}

static void take_failure(struct handle *handle, const struct zk_reply *reply, const char *path)
{
	struct file *file = handle->file;
	struct fs *fs = file->fs;
	int32_t code = reply->outcome == ZK_OUTCOME_REPLIED ? reply->code : ZK_OK;
	bool moved = strcmp(path, file->node->path) != 0;
	bool is_exclusive = handle->is_tethered || (handle->held.flags & O_EXCL);
	bool may_lay_over = handle->commit.delay != COMMIT_LATE_UNLOCKED &&
			    handle->content.rule != COMMIT_COMPARE &&
			    (handle->content.rule != COMMIT_WHOLE || is_conditional(handle));

	znode_forget(fs_cache(fs), bytes_of_text(path), ZNODE_STAT | ZNODE_DATA);
	change_own_end(fs, own_change(handle), bytes_of_text(path), false);
	if (handle->tether && is_create(handle) && reply->outcome == ZK_OUTCOME_UNKNOWN) {
		tether_cut_in_doubt(handle->tether);
		handle->tether = NULL;
	}
	if (is_create(handle) && birth_is_outdated(&file->birth, reply)) {
		handle->commit.losses = reply->losses;
		handle->commit.delay = COMMIT_ON_TIME;
		commit_proceed(handle);
	} else if (reply->outcome == ZK_OUTCOME_NOT_SENT && is_overtaken(handle)) {
		fail(handle, ETIMEDOUT);
	} else if (reply->outcome == ZK_OUTCOME_NOT_SENT) {
		handle->commit.losses = reply->losses;
		handle->commit.delay = COMMIT_ON_TIME;
		get_newest(handle);
	} else if (reply->outcome == ZK_OUTCOME_EXPIRED && handle->survives &&
		   handle->commit.is_patient && !moved) {
		handle->commit.is_in_doubt = reply->sent;
		commit_proceed(handle);
	} else if (moved &&
		   (code == ZK_NONODE || (code == ZK_BADVERSION && handle->commit.version == -1))) {
		commit_proceed(handle); /* an own rename was faster */
	} else if ((code == ZK_NODEEXISTS && is_create(handle) && !is_exclusive) ||
		   (code == ZK_BADVERSION && may_lay_over)) {
		get_newest(handle); /* lay it over the version that was faster */
	} else if (reply->outcome == ZK_OUTCOME_TIMED_OUT ||
		   (code == ZK_THROTTLEDOP && handle_has_patience(handle))) {
		leave_unsent(handle, reply_errno(reply));
	} else {
		if (code == ZK_NONODE && !is_create(handle))
			file->gone = true;
		fail(handle, outcome_errno(handle, reply));
	}
}

/* Apache's server can't check the czxid of a set, but its reply shows which znode it has hit. */
static bool has_hit_other_file(const struct handle *handle, const struct zk_reply *reply)
{
	struct zk_stat stat;

	return !is_create(handle) && handle->commit.czxid != 0 &&
	       stat_of_reply(handle, reply, &stat) && stat.czxid != handle->commit.czxid;
}

/* ESTALE would claim that nothing was changed. */
static void take_wrong_hit(struct handle *handle, const char *path)
{
	struct file *file = handle->file;

	log_warn("file", "%s: it was removed and created again, and a write has hit the new file",
		 path);
	znode_forget(fs_cache(file->fs), bytes_of_text(path), ZNODE_STAT | ZNODE_DATA);
	change_own_end(file->fs, own_change(handle), bytes_of_text(path), false);
	file->gone = true;
	fail(handle, EIO);
}

static void take_reply(struct handle *handle, const struct zk_reply *reply)
{
	char *path;

	reply_log_unknown(reply, handle->commit.path);
	if (reply->outcome == ZK_OUTCOME_LATE) {
		handle->commit.then(handle, &(struct commit_result){.kind = RESULT_LATE});
		return;
	}
	path = commit_end_request(&handle->commit);
	if (reply->outcome == ZK_OUTCOME_REPLIED)
		handle->commit.losses = 0; /* the request does not break connections */
	if (reply_errno(reply) != 0)
		take_failure(handle, reply, path);
	else if (has_hit_other_file(handle, reply))
		take_wrong_hit(handle, path);
	else
		take_success(handle, reply, path);
	free(path);
}

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct handle *handle = data;
	struct fs *fs = handle->file->fs;
	struct checked_reply checked;

	checked_reply_init(&checked, &handle->checks, reply);
	take_reply(handle, &checked.plain);
	checked_reply_release(&checked, fs);
}
