/*
 * Opening what is there, and creating what isn't.
 *
 *	open     settle what this process has uncommitted, then ask at once for
 *	         the permission to write and for the value, then answer
 *	create   plain or sequential: the file is unborn until its first commit (handle.h);
 *	         other modes, O_EXCL of a plain name, a parent that may refuse: made at open
 */
#include "fs/file/handle.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/core/inval.h"
#include "fs/core/name.h"
#include "fs/core/reply.h"
#include "fs/events/change.h"
#include "fs/events/inject.h"
#include "fs/file/access.h"
#include "fs/file/commit.h"
#include "fs/file/due.h"
#include "fs/file/settle.h"
#include "fs/file/tether.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

/* __FMODE_EXEC: the kernel leaves it in the flags of a file that execve(2) opens. */
enum { OPEN_TO_RUN = 0x20 };

struct opening {
	struct fs *fs;
	struct request *request; /* held */
	struct node *node;       /* held; NULL while it is being created */
	struct node *runs;       /* held: the inode that execve(2) opens; or NULL */
	struct join *join;
	struct value *value;
	uint64_t ino; /* of the inode that the kernel opens; 0: it is that of node */
	pid_t thread;
	enum retry retry;
	int flags;
	struct caller_credentials *credentials; /* for a file that the kernel has not checked */
	/* Of a create: */
	struct node *dir; /* held; NULL: an open without O_CREAT */
	char *shown;
	char *path;
	struct create_mode mode;
	struct birth birth;
	bool is_data;
	bool is_mknod;
	bool has_made;            /* the znode, now */
	bool creates;             /* by the first commit */
	int tries;                /* to open what has replaced the file */
	struct fuse_file_info fi; /* a copy, as the answer comes after the handler has returned */
};

static struct opening *opening_new(struct request *request, struct node *node,
				   const struct fuse_file_info *fi)
{
	struct opening *opening = mem_zalloc(sizeof(*opening));
	struct fs *fs = request->fs;

	request_hold(request);
	opening->fs = fs;
	opening->request = request;
	opening->thread = fuse_req_ctx(request->fuse)->pid;
	opening->retry = retry_of(&fs->retries, opening->thread, loop_now_ms(fs->loop));
	retry_end(&fs->retries, opening->thread);
	opening->node = node;
	opening->ino = node ? node->ino : 0;
	if (node)
		node_hold(node);
	if (fi) {
		opening->fi = *fi;
		opening->flags = fi->flags;
	}
	return opening;
}

static void opening_free(struct opening *opening)
{
	struct fs *fs = opening->fs;

	if (opening->node)
		node_drop(fs, opening->node);
	if (opening->runs) {
		opening->runs->running_count--;
		node_drop(fs, opening->runs);
	}
	if (opening->dir)
		node_drop(fs, opening->dir);
	value_drop(opening->value);
	birth_release(&opening->birth);
	credentials_free(opening->credentials);
	free(opening->shown);
	free(opening->path);
	request_drop(opening->request);
	free(opening);
}

static void refuse(struct opening *opening, int error)
{
	request_reply_error(opening->request, error);
	opening_free(opening);
}

static bool is_writing(const struct opening *opening)
{
	return (opening->flags & O_ACCMODE) != O_RDONLY || (opening->flags & O_TRUNC);
}

/* ---- answering ---- */

/* Say once that /proc does not tell what fs/file/opener.h and fs/file/holder.h need. */
static void check_writer(struct fs *fs, pid_t thread, pid_t process)
{
	if (fs->callers_fault)
		return;
	if (thread == 0)
		fs->callers_fault = "hidden: a writer is outside of the mount's pid namespace";
	else if (process == 0)
		fs->callers_fault = "hidden: /proc does not show a writer";
	else if (!fs->files->holders.can_tell)
		fs->callers_fault = "hidden: /proc does not show which files a writer has open";
	else
		return;
	log_warn("mount", "callers are %s; see CONTAINERS in zkfsd-operations(7)",
		 fs->callers_fault);
}

static pid_t opener_of(const struct opening *opening)
{
	pid_t process;

	if ((opening->flags & O_ACCMODE) == O_RDONLY)
		return 0;
	process = process_group_of_thread(opening->thread);
	/* A caller that was killed while it waited is missing from /proc, too. */
	if (!opening->request->answered)
		check_writer(opening->fs, opening->thread, process);
	return process;
}

/* Release a handle that the kernel didn't take: its caller is gone. */
static void untake(struct handle *handle)
{
	struct file *file = handle->file;

	file_hold(file);
	content_discard(&handle->content);
	if (handle->creates)
		file_stillborn(file);
	handle_release(handle);
	file_drop(file);
}

static void answer(struct opening *opening, int flags)
{
	struct file *file = file_of(opening->fs, opening->node);
	struct handle *handle = handle_new(file, flags, opener_of(opening));
	bool taken;

	handle->viewer = opening->request->caller;
	handle->creates = opening->creates;
	handle->is_tethered = opening->mode.tethered;
	handle->is_new = opening->has_made;
	handle->runs = opening->runs;
	opening->runs = NULL;
	handle->held = (struct held_file){
		.ino = opening->ino ? opening->ino : opening->node->ino,
		.flags = flags,
	};
	if (is_writing(opening) || opening->creates)
		handle->held.last_pid = holder_last_pid(&opening->fs->files->holders);
	if (opening->value && content_is_clean(&handle->content))
		content_take(&handle->content, opening->value);
	handle_changed(handle);
	/* The next fstat(2) has to tell the size of this version. */
	if (handle->content.base && handle->content.base->mzxid != opening->node->cached_mzxid) {
		if (handle_is_alone(handle))
			inval_size(opening->fs, opening->node->nodeid,
				   value_data(handle->content.base));
		inval_inode(opening->fs, opening->node->nodeid);
	}
	opening->node->cached_until_ms = 0; /* a read or a write outdates the kernel's times */
	handle->hidden = opening->dir && opening->dir->kind == NODE_MODE;
	opening->fi.fh = (uintptr_t)handle;
	opening->fi.direct_io = 1;
	if (opening->dir)
		taken = request_reply_create(opening->request, opening->node, &opening->fi);
	else
		taken = request_reply_open(opening->request, &opening->fi);
	if (taken && (flags & O_TRUNC) && !opening->creates)
		due_clear_setuid(handle, &handle->viewer);
	if (!taken)
		untake(handle);
	else if (handle->hidden && !opening->creates)
		inject_reveal(opening->fs, opening->dir, opening->shown, opening->node);
	opening_free(opening);
}

/* ---- opening ---- */

static void begin_create(struct opening *opening);

/* Create the file after all, if the node that a create has found turns out to be gone. */
static bool creates_after_all(struct opening *opening, int error)
{
	if (!opening->dir || (error != ENOENT && error != ESTALE))
		return false;
	node_detach(opening->fs, opening->node);
	node_drop(opening->fs, opening->node);
	opening->node = NULL;
	value_drop(opening->value);
	opening->value = NULL;
	begin_create(opening);
	return true;
}

static void open_existing(struct opening *opening);

/* The kernel looks the name up anew, and creates the file if it is to (fs/core/retry.h). */
static void ask_for_retry(struct opening *opening)
{
	struct fs *fs = opening->fs;

	retry_begin(&fs->retries, opening->thread, RETRY_OF_OPEN, loop_now_ms(fs->loop));
	refuse(opening, ESTALE);
}

/* The directories that the kernel has checked may have been replaced together with the file. */
static bool may_reach(const struct opening *opening)
{
	const struct fs *fs = opening->fs;
	struct bytes path = bytes_of_text(opening->node->path);

	while (opening->credentials && fs->options->posix && !fs_is_root(fs, path)) {
		const struct node *dir;

		path = zk_path_parent(path);
		dir = node_of_path(fs, path);
		if (!dir || !credentials_permit(opening->credentials, &dir->attrs, ATTRS_DIR, X_OK))
			return false;
	}
	return true;
}

static void on_replacement(void *data, int32_t code, int error, struct znode *znode)
{
	struct opening *opening = data;
	struct node *replaced = opening->node;

	if (code == ZK_NONODE && opening->retry == RETRY_PERHAPS) {
		ask_for_retry(opening);
		return;
	}
	if (!opening->credentials)
		opening->credentials = credentials_new(opening->request);
	if (code == ZK_OK && (znode_is_shown_as_dir(opening->fs, znode) ||
			      node_shows_link(opening->fs, znode) || !may_reach(opening)))
		error = ESTALE;
	if (error) {
		refuse(opening, error);
		return;
	}
	opening->node = node_of_znode(opening->fs, znode);
	node_hold(opening->node);
	/* The kernel has opened the old inode, and asks that for the attributes. */
	node_take_stat(replaced, znode);
	replaced->is_replaced = true;
	node_drop(opening->fs, replaced);
	open_existing(opening);
}

static void on_replacement_read(void *data, int32_t code, int error, struct znode *znode)
{
	struct opening *opening = data;

	if (error && code != ZK_NOAUTH)
		on_replacement(opening, code, error, znode);
	else
		znode_get_shown(opening->fs, bytes_of_text(znode->path), on_replacement, opening);
}

/* A file that had the name during this open(2) can be read as it was, beside its other handles. */
static bool opens_remains(struct opening *opening)
{
	const struct node *node = opening->node;
	struct value *remains = node->file ? node->file->remains : node->remains;

	if (opening->retry != RETRY_FOUND || is_writing(opening) || !remains)
		return false;
	value_drop(opening->value);
	opening->value = value_hold(remains);
	answer(opening, opening->flags);
	return true;
}

/*
 * The file that the kernel has under the name is gone. A retry gets the newest one under the old
 * inode. Its value is asked for first: that answer fills the cache for the steps that follow, so
 * that the file can't be replaced again between them.
 */
static void open_gone(struct opening *opening)
{
	enum { TRIES_MAX = 100 };

	if (opens_remains(opening))
		return;
	if (opening->retry == RETRY_NONE)
		ask_for_retry(opening);
	else if (++opening->tries > TRIES_MAX)
		refuse(opening, ESTALE);
	else
		znode_get(opening->fs, bytes_of_text(opening->node->path), ZNODE_DATA,
			  on_replacement_read, opening);
}

static void on_opened(void *data, int error)
{
	struct opening *opening = data;

	if (!error)
		answer(opening, opening->flags);
	else if (error == ESTALE && !opening->dir && opening->node->kind == NODE_FILE)
		open_gone(opening);
	else if (!creates_after_all(opening, error))
		refuse(opening, error);
}

/* Whether the znode is still that of the node. ESTALE makes the kernel look the name up again. */
static int check_identity(const struct node *node, const struct znode *znode)
{
	bool is_null = (znode->known & ZNODE_DATA) && znode->value->is_null;

	if (node->kind == NODE_DATA)
		return is_null ? ENOENT : 0;
	if (node->is_former || (node->czxid && node->czxid != znode->stat.czxid))
		return ESTALE;
	return is_null ? ESTALE : 0;
}

static bool mode_permits(const struct opening *opening, const struct znode *znode)
{
	int want = is_writing(opening) ? W_OK : 0;

	if ((opening->flags & O_ACCMODE) != O_WRONLY)
		want |= opening->runs ? X_OK : R_OK;
	return credentials_permit(opening->credentials, &znode->attrs, ATTRS_FILE, want);
}

static void on_value(void *data, int32_t code, int error, struct znode *znode)
{
	struct opening *opening = data;

	if (code == ZK_OK)
		error = check_identity(opening->node, znode);
	if (code == ZK_OK && !error && !mode_permits(opening, znode))
		error = EACCES;
	if (code == ZK_OK && !error && (znode->known & ZNODE_DATA))
		opening->value = value_hold(znode->value);
	join_done(opening->join, error);
}

static void on_settled(void *data, int error)
{
	struct opening *opening = data;
	struct node *node = opening->node;
	struct bytes path = bytes_of_text(node->path);
	bool needs_value = !(opening->flags & O_TRUNC) || node->kind == NODE_DATA;

	(void)error; /* the file keeps it, and fsync reports it */
	if (!node->attached || (node->file && node->file->gone)) {
		on_opened(opening, ESTALE);
		return;
	}
	if (needs_value)
		ahead_open(opening->fs, node);
	opening->join = join_begin(on_opened, opening);
	if (is_writing(opening)) {
		join_wait(opening->join);
		access_check_write(opening->fs, path, join_done, opening->join);
	}
	join_wait(opening->join);
	znode_get(opening->fs, path, needs_value ? ZNODE_STAT | ZNODE_DATA : ZNODE_STAT, on_value,
		  opening);
	join_end(opening->join);
}

/* touch(1) opens so, to set the times alone; should it write all the same, nothing is lost. */
static bool is_touching(const struct opening *opening)
{
	return (opening->flags & (O_ACCMODE | O_NONBLOCK | O_TRUNC | O_APPEND)) ==
	       (O_WRONLY | O_NONBLOCK);
}

/* Nobody's reading or touching makes a part of a value public. */
static void open_without_writing(struct opening *opening)
{
	const struct file *file = opening->node->file;
	const struct handle *draft = view_draft(file, &opening->request->caller);

	if (draft && !is_writing(opening))
		opening->value = view_value(draft);
	if (opening->node->attached && (draft || file->unborn))
		answer(opening, opening->flags);
	else
		on_settled(opening, 0);
}

/* By way of /proc/self/fd, as /dev/stdin is: the file is there as long as somebody has it open. */
static void open_unlinked(struct opening *opening)
{
	struct value *remains = opening->node->file->remains;

	if (remains && !opening->value)
		opening->value = value_hold(remains);
	answer(opening, opening->flags);
}

static void open_existing(struct opening *opening)
{
	struct file *file = opening->node->file;

	if (!file)
		on_settled(opening, 0);
	else if (file->unlinked)
		open_unlinked(opening);
	else if (is_writing(opening) && !is_touching(opening))
		file_settle_of(file, file->unborn ? 0 : opening->thread, on_settled, opening);
	else
		open_without_writing(opening);
}

static void open_to_run(void *data)
{
	struct opening *opening = data;

	/* At the end of the mount, the client is gone by now. */
	if (opening->request->answered)
		opening_free(opening);
	else
		open_existing(opening);
}

void file_open(struct request *request, struct node *node, struct fuse_file_info *fi)
{
	struct opening *opening;

	if (node->is_misplaced) {
		request_reply_error(request, ESTALE);
		return;
	}
	opening = opening_new(request, node, fi);
	if (!(fi->flags & OPEN_TO_RUN)) {
		open_existing(opening);
		return;
	}
	opening->runs = node;
	node_hold(node);
	node->running_count++;
	/* While the notifier has the file open for writing, execve(2) would fail with ETXTBSY. */
	inject_when_done(request->fs, node, open_to_run, opening);
}

/* ---- creating by the first commit ---- */

static int32_t create_flags(const struct fs *fs, const struct create_mode *mode)
{
	struct create_mode actual = *mode;

	/* The option ephemeral is for all that can be ephemeral. */
	if (fs->options->ephemeral && !mode->container && !mode->ttl_ms)
		actual.ephemeral = true;
	return name_mode_flags(&actual);
}

static void create_unborn(struct opening *opening)
{
	struct fs *fs = opening->fs;
	struct file *file;

	/* Any number of these can be written under one name. */
	if (opening->mode.sequential || opening->mode.tethered)
		opening->node = node_new_detached(fs, NODE_FILE, bytes_of_text(opening->path));
	else
		opening->node = node_get(fs, opening->is_data ? NODE_DATA : NODE_FILE,
					 bytes_of_text(opening->path), NULL, 0);
	node_hold(opening->node);
	file = file_of(fs, opening->node);
	file->unborn = true;
	file->dir = opening->dir;
	node_hold(file->dir);
	file->shown = mem_strdup(opening->shown);
	file->create_flags = create_flags(fs, &opening->mode);
	file->made_ms = msec_wall();
	birth_move(&opening->birth, &file->birth);
	if (!opening->is_data)
		opening->node->attrs = file->birth.attrs;
	credentials_free(file->maker);
	file->maker = opening->credentials;
	opening->credentials = NULL;
	opening->creates = true;
	list_append(&file->dir->unborn, &file->unborn_link);
	answer(opening, opening->flags);
}

/* ---- creating now ---- */

/* The new file is empty: O_TRUNC would only cause another write. */
static void answer_made(struct opening *opening)
{
	if (!opening->is_mknod) {
		answer(opening, opening->flags & ~O_TRUNC);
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

	opening->value = value_new(bytes_of("", 0), stat);
	if (opening->is_data) {
		znode_set(fs, path, opening->value, stat);
	} else {
		znode_created(fs, path, bytes_of("", 0), stat);
		znode_acl_set(fs, path, &opening->birth.acls, stat);
		tether_note_created(fs, path, stat->czxid);
		opening->has_made = true;
	}
	opening->node =
		node_get(fs, opening->is_data ? NODE_DATA : NODE_FILE, path, NULL, stat->czxid);
	node_hold(opening->node);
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

	if (code != ZK_OK) {
		refuse(opening, error);
	} else if (znode_is_shown_as_dir(fs, znode)) {
		refuse(opening, opening->mode.ephemeral ? EEXIST : EISDIR);
	} else if (node_shows_link(fs, znode)) {
		ask_for_retry(opening); /* the kernel follows it */
	} else if (opening->mode.ephemeral &&
		   znode->stat.ephemeral_owner !=
			   zk_client_session_id(client_session(fs->client))) {
		refuse(opening, EEXIST);
	} else {
		opening->node = node_get(fs, NODE_FILE, bytes_of_text(opening->path), NULL,
					 znode->stat.czxid);
		node_hold(opening->node);
		open_existing(opening);
	}
}

static bool may_be_other_s(const struct opening *opening)
{
	const struct create_mode *mode = &opening->mode;

	return !(opening->flags & O_EXCL) && !opening->is_mknod && !mode->sequential &&
	       !mode->container && mode->ttl_ms == 0;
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
		refuse(opening, EIO); /* it has been made, and a lookup will find it */
		return;
	}
	file_locked_by_name(opening->fs, opening->node, &opening->request->caller);
	answer_made(opening);
}

static void on_created(struct request *request, const struct zk_reply *reply, void *data)
{
	struct opening *opening = data;
	struct fs *fs = opening->fs;
	struct bytes path = bytes_of_text(opening->path);

	(void)request; /* it is opening->request */
	if (reply_errno(reply) == 0) {
		take_created(opening, reply);
		return;
	}
	change_own_end(fs, ZK_EVENT_NODE_CREATED, path, false);
	if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_NODEEXISTS &&
	    may_be_other_s(opening))
		znode_get_shown(fs, path, on_other, opening);
	else
		refuse(opening, reply_errno(reply));
}

static void create_now(void *data, int error)
{
	struct opening *opening = data;
	struct fs *fs = opening->fs;
	struct bytes path = bytes_of_text(opening->path);
	struct zk_request request;

	if (error) {
		refuse(opening, error);
		return;
	}
	zk_request_create(&request, path, bytes_of("", 0), &opening->birth.acls,
			  create_flags(fs, &opening->mode), opening->mode.ttl_ms);
	request.session_bound = true;
	change_own_begin(fs, ZK_EVENT_NODE_CREATED, path);
	if (!request_submit(opening->request, &request, on_created, opening))
		return;
	birth_after_create(&opening->birth, fs, path, opening->mode.sequential);
	/* Unlike exists, this sets the data watch only if the create succeeds. */
	if (fs->znodes.one_shot && !opening->mode.sequential)
		znode_refresh(fs, path, ZNODE_DATA);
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

	(void)request; /* it is opening->request */
	if (!error && reply_stat(reply, &stat)) {
		made(opening, path, &stat);
		change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, path, true);
		answer_made(opening);
		return;
	}
	znode_forget(fs, path, ZNODE_STAT | ZNODE_DATA);
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, path, !error);
	if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_BADVERSION)
		make_data_now(opening); /* the value has changed: look again */
	else
		refuse(opening, error ? error : EIO);
}

static void on_dir_value(void *data, int32_t code, int error, struct znode *znode)
{
	struct opening *opening = data;
	struct fs *fs = opening->fs;
	struct bytes path = bytes_of_text(opening->path);
	struct zk_request request;

	if (code != ZK_OK) {
		refuse(opening, error);
	} else if (znode->value->is_null) {
		zk_request_set_data(&request, path, bytes_of("", 0), znode->stat.version);
		zk_request_expect(&request, path, znode->stat.czxid);
		request.session_bound = true;
		change_own_begin(fs, ZK_EVENT_NODE_DATA_CHANGED, path);
		request_submit(opening->request, &request, on_data_set, opening);
	} else if (opening->flags & O_EXCL || opening->is_mknod) {
		refuse(opening, EEXIST);
	} else {
		opening->node = node_get(fs, NODE_DATA, path, NULL, znode->stat.czxid);
		node_hold(opening->node);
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
		birth_refresh(&opening->birth, opening->fs, bytes_of_text(opening->path),
			      create_now, opening);
}

static void on_may_create(void *data, int error)
{
	struct opening *opening = data;

	if (!error)
		create_unborn(opening);
	else if (error == EACCES && !opening->mode.tethered)
		make_now(opening); /* a refusal must be seen at open(2) */
	else
		refuse(opening, error);
}

/* Whether open(2) can succeed before the server knows of the file. */
static bool can_be_unborn(const struct opening *opening)
{
	const struct create_mode *mode = &opening->mode;

	if (opening->is_mknod || mode->ephemeral || mode->container || mode->ttl_ms != 0)
		return false;
	return mode->sequential || !(opening->flags & O_EXCL);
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
		access_check_create(opening->fs, bytes_of_text(opening->dir->path), on_may_create,
				    opening);
	else
		refuse(opening, code == ZK_OK || code == ZK_NOAUTH ? EEXIST : error);
}

static void begin_create(struct opening *opening)
{
	struct fs *fs = opening->fs;
	struct bytes dir_path = bytes_of_text(opening->dir->path);

	if (opening->mode.tethered)
		znode_get(fs, bytes_of_text(opening->path), ZNODE_STAT, on_tethered_name, opening);
	else if (!can_be_unborn(opening) || parent_is_ephemeral(opening))
		make_now(opening);
	else if (opening->is_data)
		access_check_write(fs, dir_path, on_may_create, opening);
	else
		access_check_create(fs, dir_path, on_may_create, opening);
}

void file_create(struct request *request, struct node *dir, const char *shown_name,
		 struct bytes path, const struct create_mode *mode, struct birth *birth,
		 struct fuse_file_info *fi)
{
	struct fs *fs = request->fs;
	struct opening *opening = opening_new(request, NULL, fi);

	opening->dir = dir;
	node_hold(dir);
	opening->shown = mem_strdup(shown_name);
	opening->path = bytes_dup(path);
	if (mode)
		opening->mode = *mode;
	/* A znode of that name would be shown escaped (fs/core/name.h). */
	opening->is_data = strcmp(shown_name, ".data") == 0;
	opening->is_mknod = !fi;
	birth_move(birth, &opening->birth);
	opening->credentials = credentials_new(request);
	/* A node that lookup didn't find in .ephemeral is another session's: EEXIST. */
	if (may_be_other_s(opening) && !opening->mode.ephemeral)
		opening->node =
			node_of_key(fs, opening->is_data ? NODE_DATA : NODE_FILE, path, NULL);
	if (opening->node && opening->node->is_link) {
		opening->node = NULL;
		ask_for_retry(opening);
		return;
	}
	if (!opening->node) {
		begin_create(opening);
		return;
	}
	node_hold(opening->node);
	open_existing(opening);
}
