/*
 * Opening a file that exists: settle what this process has uncommitted, then ask at once for the
 * permission to write and for the value, then answer.
 */
#include "fs/file/open_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/base/reply.h"
#include "fs/core/inval.h"
#include "fs/events/change.h"
#include "fs/events/inject.h"
#include "fs/file/access.h"
#include "fs/file/admit.h"
#include "fs/file/commit.h"
#include "fs/file/due.h"
#include "fs/file/fence.h"
#include "fs/host/call.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

/* __FMODE_EXEC: the kernel leaves it in the flags of a file that execve(2) opens. */
enum { OPEN_TO_RUN = 0x20 };

struct opening *opening_new(struct request *request, struct node *node,
			    const struct fuse_file_info *fi)
{
	struct opening *opening = mem_zalloc(sizeof(*opening));
	struct fs *fs = request->fs;

	opening->fs = fs;
	opening->request = request_hold(request);
	opening->thread = fuse_req_ctx(request->fuse)->pid;
	opening->retry =
		retry_at(&fs->requests.retries, opening->thread, node, loop_now_ms(fs->loop));
	retry_end(&fs->requests.retries, opening->thread);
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

void opening_free(struct opening *opening)
{
	struct fs *fs = opening->fs;

	node_drop(fs->nodes, opening->node);
	if (opening->runs) {
		opening->runs->open.running_count--;
		node_drop(fs->nodes, opening->runs);
	}
	node_drop(fs->nodes, opening->dir);
	value_drop(opening->value);
	birth_release(&opening->birth);
	free(opening->credentials);
	free(opening->shown);
	free(opening->path);
	request_drop(opening->request);
	free(opening);
}

void opening_refuse(struct opening *opening, int error)
{
	request_reply_error(opening->request, error);
	opening_free(opening);
}

void opening_set_value(struct opening *opening, struct value *value)
{
	value_drop(opening->value);
	opening->value = value;
	if (value)
		opening->stat = value_stat(value);
}

bool opening_is_writing(const struct opening *opening)
{
	return (opening->flags & O_ACCMODE) != O_RDONLY || (opening->flags & O_TRUNC);
}

static bool needs_owner(const struct opening *opening)
{
	return (opening->node->names.is_claimed || opening->mode.ephemeral) &&
	       opening_is_writing(opening);
}

/* ---- answering ---- */

/* Say once that /proc does not tell what fs/file/closer.h needs. */
static void check_writer(struct fs *fs, pid_t thread, pid_t process)
{
	const char *advice = "see CONTAINERS in zkfsd-operations(7)";

	if (fs->files->callers_fault)
		return;
	if (thread == 0) {
		fs->files->callers_fault =
			"hidden: a writer is outside of the mount's pid namespace";
	} else if (process == 0) {
		fs->files->callers_fault = "hidden: /proc does not show a writer";
	} else if (fs->files->holders.lacks_inodes) {
		fs->files->callers_fault =
			"hidden: Linux before 5.14 does not show which files a writer has open";
		advice = "an empty file is committed just after its close; see WRITING in "
			 "zkfs-semantics(7)";
	} else if (!fs->files->holders.can_tell) {
		fs->files->callers_fault =
			"hidden: /proc does not show which files a writer has open";
	} else {
		return;
	}
	log_warn("mount", "callers are %s; %s", fs->files->callers_fault, advice);
}

/* Reading the status of a thread would add half to the time of a cached open. */
static struct viewer resolve_caller(const struct opening *opening)
{
	struct files *files = opening->fs->files;
	struct viewer caller = opening->request->caller;

	if (process_has_thread(files->last_opener, caller.thread))
		caller.process = files->last_opener;
	caller = viewer_resolve(&caller);
	files->last_opener = caller.process;
	return caller;
}

static pid_t opener_of(const struct opening *opening, pid_t process)
{
	if ((opening->flags & O_ACCMODE) == O_RDONLY)
		return 0;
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
	if (handle->origin == HANDLE_CREATES)
		handle_give_up_creation(handle);
	handle_release(handle);
	file_drop(file);
}

/* uutils' cp opens its target twice, and writes only through the second descriptor. */
static void supersede(const struct opening *opening, struct handle *handle)
{
	struct file *file = handle->file;

	list_for_each_item (&file->handles, struct handle, other) {
		if (other != handle && handle_is_unfinished(other))
			handle_react(other, ON_REPLACED, facts_of_caller(other, opening->thread),
				     NULL, NULL);
	}
	if (!handle->is_sequential || !file->node->open.is_unborn)
		return;
	/* Each open of a sequential name has a file of its own, and each thread its own job. */
	list_for_each (&file->dir->open.unborn, at) {
		struct file *earlier = list_item(at, struct file, unborn_link);
		struct handle *other = list_item(earlier->handles.next, struct handle, link);

		if (earlier != file && opening->thread != 0 &&
		    other->viewer.thread == opening->thread &&
		    strcmp(earlier->shown, file->shown) == 0)
			handle_react(other, ON_REPLACED, DESCENDANT, NULL, NULL);
	}
}

void opening_answer(struct opening *opening, int flags)
{
	struct file *file = file_of(opening->fs, opening->node);
	struct viewer caller = resolve_caller(opening);
	struct handle *handle = handle_new(file, flags, opener_of(opening, caller.process));
	bool taken;

	handle->viewer = caller;
	if ((flags & O_TRUNC) || opening->origin != HANDLE_OPENED)
		handle->author = *request_author(opening->request);
	handle->origin = opening->origin;
	handle->owes_value |= opening->origin != HANDLE_OPENED;
	handle_see(handle, &opening->stat);
	handle->is_sequential = opening->mode.sequential;
	handle->is_tethered = opening->mode.tethered;
	handle->runs = opening->runs;
	opening->runs = NULL;
	handle->held = (struct held_file){
		.ino = opening->ino ? opening->ino : opening->node->ino,
		.flags = flags,
	};
	/* fs/lock/scope.h must tell the descriptors of a locked file apart. */
	if (opening_is_writing(opening) || opening->origin == HANDLE_CREATES ||
	    opening->fs->locks.scopes)
		handle->held.last_pid = holder_last_pid(&opening->fs->files->holders);
	if (opening->value && content_is_clean(&handle->content))
		content_take(&handle->content, opening->value);
	(void)fence_edit(handle, opening->request); /* after a loss, its writes and commit fail */
	handle_changed(handle);
	/* The next fstat(2) has to tell the size of this version. */
	if (handle->content.base &&
	    handle->content.base->mzxid != opening->node->shown.cached_mzxid) {
		if (handle_is_alone(handle))
			inval_size(opening->fs, opening->node->nodeid,
				   value_data(handle->content.base));
		inval_inode(opening->fs, opening->node->nodeid);
	}
	inval_note_lifetime(opening->node, 0); /* a read or a write outdates the kernel's times */
	handle->dir_nodeid = opening->dir ? opening->dir->nodeid : opening->node->parent_nodeid;
	if (opening->is_confirmed)
		handle->name = HANDLE_ALIASED;
	else if (opening->dir && opening->dir->kind == NODE_MODE)
		handle->name = HANDLE_HIDDEN;
	opening->fi.fh = (uintptr_t)handle;
	opening->fi.direct_io = 1;
	if (opening->dir)
		taken = request_reply_create(opening->request, opening->node, &opening->fi);
	else
		taken = request_reply_open(opening->request, &opening->fi);
	if (taken && (flags & O_TRUNC) && opening->origin != HANDLE_CREATES)
		due_clear_setuid(handle, &handle->viewer);
	if (taken && (flags & O_TRUNC))
		supersede(opening, handle);
	if (!taken)
		untake(handle);
	else if (handle->name == HANDLE_HIDDEN && opening->origin != HANDLE_CREATES)
		inject_reveal(opening->fs, opening->dir, opening->shown, opening->node);
	opening_free(opening);
}

/* ---- the owner of an ephemeral ---- */

struct confirming {
	const struct node *node;
	struct join *join;
};

/* A check that fails has gone through the quorum as well. */
static void on_quorum(struct request *request, const struct zk_reply *reply, void *join)
{
	int32_t code;
	size_t at;
	int error = reply_multi_errno(reply, &code, &at);

	join_done(join, error == ENOENT || error == EACCES ? 0 : error);
}

static void on_owner_stat(struct request *request, const struct zk_reply *reply, void *data)
{
	struct confirming confirming = *(struct confirming *)data;
	session_id_t session_id = zk_client_session_id(client_session(request->fs->client));
	int error = reply_errno(reply);
	struct zk_stat stat;

	free(data);
	if (!error && !reply_stat(reply, &stat))
		error = EIO;
	if (error == ENOENT || (!error && stat.ephemeral_owner != session_id)) {
		znode_forget(fs_cache(request->fs), bytes_of_text(confirming.node->path),
			     ZNODE_STAT | ZNODE_DATA);
		error = ESTALE;
	}
	join_done(confirming.join, error);
}

/*
 * Ask the ensemble whether this session owns the ephemeral of a node, which the caller holds. then
 * gets 0, ESTALE if the znode is gone or belongs to another session, or the errno of a failure.
 *
 * Scripts take the success of `echo >.ephemeral/leader` as proof that they lead, and shells report
 * only the errors of open(2). Neither the cache nor one server's tree is such a proof, so the Stat
 * is read after a transaction that changes nothing: only a quorum can commit that.
 */
static void owner_confirm(struct request *request, const struct node *node, file_then_fn then,
			  void *data)
{
	const struct confirming confirming = {node, join_begin(then, data)};
	struct bytes path = bytes_of_text(node->path);
	struct zk_request check, exists;

	zk_request_multi_begin(&check);
	zk_request_multi_check(&check, path, -1);
	zk_request_multi_end(&check);
	check.intent = ZK_INTENT_AGAIN;
	check.session_bound = true;
	request_submit(request, &check, on_quorum, join_wait(confirming.join));

	zk_request_exists(&exists, path, false);
	exists.session_bound = true;
	join_wait(confirming.join);
	request_submit(request, &exists, on_owner_stat, mem_dup(&confirming, sizeof(confirming)));
	join_end(confirming.join);
}

/* ---- opening ---- */

/* The kernel looks the name up again, and with O_CREAT creates the file (fs/inode/retry.h). */
void opening_ask_for_retry(struct opening *opening)
{
	struct fs *fs = opening->fs;

	retry_begin(&fs->requests.retries, opening->thread, RETRY_OF_OPEN, opening->node,
		    loop_now_ms(fs->loop));
	opening_refuse(opening, ESTALE);
}

/* The directories that the kernel has checked may have been replaced together with the file. */
static bool may_reach(const struct opening *opening)
{
	const struct fs *fs = opening->fs;
	struct bytes path = bytes_of_text(opening->node->path);

	while (opening->credentials && !fs_is_root(fs, path)) {
		const struct node *dir;

		path = zk_path_parent(path);
		dir = node_of_path(fs->nodes, path);
		if (!dir || !credentials_permit(opening->credentials, &dir->attrs, ATTRS_DIR, X_OK))
			return false;
	}
	return true;
}

/* Open an empty file that has no name, as if it had been removed right after this open(2). */
static void open_as_removed(struct opening *opening)
{
	struct fs *fs = opening->fs;
	struct node *removed = opening->node;

	opening->node =
		node_hold(node_new_detached(fs->nodes, NODE_FILE, bytes_of_text(removed->path)));
	file_of(fs, opening->node)->gone = true;
	removed->open.is_replaced = true;
	node_drop(fs->nodes, removed);
	opening_set_value(opening, value_new(bytes_of("", 0), &opening->node->stat));
	opening_answer(opening, opening->flags);
}

static void open_lost_again(struct opening *opening);

static void on_delay(struct request *request, const struct zk_reply *reply, void *data)
{
	open_lost_again(data);
}

/*
 * The name is missing, and the kernel's only retry is used up, or may be. An OPEN can't create a
 * file, but O_CREAT must not fail. After RETRY_FOUND, a caller that can't read the old value need
 * not be asked for that flag.
 */
static void open_lost_again(struct opening *opening)
{
	struct request *request = opening->request;
	bool reads = (opening->flags & O_ACCMODE) != O_WRONLY && !(opening->flags & O_TRUNC);
	bool is_retry = opening->retry == RETRY_FOUND;
	enum system_call call = is_retry && !reads ? CALL_CREATE : call_of_thread(opening->thread);
	struct zk_request delay;

	if (call == CALL_CREATE && is_retry) {
		open_as_removed(opening);
	} else if (call == CALL_PENDING && !request->answered &&
		   loop_now_ms(opening->fs->loop) - request->begun_ms < THREAD_DELAY_MS) {
		/* A round trip gives the thread time to fall asleep. */
		zk_request_exists(&delay, bytes_of_text(opening->node->path), false);
		request_submit(request, &delay, on_delay, opening);
	} else if (call == CALL_OPEN || is_retry) {
		opening_refuse(opening, ENOENT);
	} else {
		opening_ask_for_retry(opening);
	}
}

static void on_replacement(void *data, int32_t code, int error, struct znode *znode)
{
	struct opening *opening = data;
	struct node *replaced = opening->node;

	if (code == ZK_NONODE && opening->retry != RETRY_OF_OPEN) {
		open_lost_again(opening);
		return;
	}
	if (!opening->credentials)
		opening->credentials = credentials_new(opening->request);
	if (code == ZK_OK && (znode_is_shown_as_dir(opening->fs->cache, znode) ||
			      znode_shows_link(znode) || !may_reach(opening)))
		error = ESTALE;
	if (error) {
		opening_refuse(opening, error);
		return;
	}
	opening->node = node_hold(node_of_znode(opening->fs, znode));
	/* The kernel has opened the old inode, and asks that for the attributes. */
	node_take_stat(replaced, znode);
	replaced->open.is_replaced = true;
	node_drop(opening->fs->nodes, replaced);
	opening_set_value(opening, NULL);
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
	struct value *remains = node->file ? node->file->remains : node->events.remains;

	if (opening->retry != RETRY_FOUND || opening_is_writing(opening) || !remains)
		return false;
	opening_set_value(opening, value_hold(remains));
	opening_answer(opening, opening->flags);
	return true;
}

/*
 * The file that the kernel has under the name is gone. A retry gets the newest one under the old
 * inode. Its value is asked for first: that answer fills the cache for the steps that follow, so
 * that the file can't be replaced again between them.
 */
static void open_gone(struct opening *opening)
{
	if (opens_remains(opening))
		return;
	if (opening->retry == RETRY_NONE || needs_owner(opening))
		opening_ask_for_retry(opening);
	else if (++opening->tries > OPENING_TRIES_MAX)
		opening_refuse(opening, ESTALE);
	else
		znode_get(opening->fs, bytes_of_text(opening->node->path), ZNODE_DATA,
			  on_replacement_read, opening);
}

static void on_opened(void *data, int error)
{
	struct opening *opening = data;
	/* An OPEN does not show O_CREAT, so only the kernel's retry may end with ENOENT. */
	bool is_gone = error == ESTALE || error == ENOENT;

	if (!error)
		opening_answer(opening, opening->flags);
	else if (is_gone && opening->node->kind == NODE_FILE)
		open_gone(opening);
	else if (is_gone && opening->retry < RETRY_OF_OPEN)
		opening_ask_for_retry(opening);
	else
		opening_refuse(opening, error);
}

/* Whether the znode is still that of the node. ESTALE makes the kernel look the name up again. */
static int check_identity(const struct opening *opening, const struct znode *znode)
{
	const struct node *node = opening->node;
	bool is_null = (znode->known & ZNODE_DATA) && znode->value->is_null;

	/* A writer creates .data again if it was removed after the lookup of the retry. */
	if (node->kind == NODE_DATA && opening->retry >= RETRY_OF_OPEN &&
	    opening_is_writing(opening))
		return 0;
	if (node->kind == NODE_DATA)
		return is_null ? ENOENT : 0;
	if (node->events.is_former || (node->czxid && node->czxid != znode->stat.czxid))
		return ESTALE;
	return is_null ? ESTALE : 0;
}

static bool mode_permits(const struct opening *opening, const struct znode *znode)
{
	int want = opening_is_writing(opening) ? W_OK : 0;

	if ((opening->flags & O_ACCMODE) != O_WRONLY)
		want |= opening->runs ? X_OK : R_OK;
	return credentials_permit(opening->credentials, &znode->attrs, ATTRS_FILE, want);
}

static void on_value(void *data, int32_t code, int error, struct znode *znode)
{
	struct opening *opening = data;

	if (code == ZK_OK)
		error = check_identity(opening, znode);
	if (code == ZK_OK && !error && !mode_permits(opening, znode))
		error = EACCES;
	if (code == ZK_OK && !error) {
		bool is_new = (znode->known & ZNODE_DATA) && znode->value->open_count == 0;

		error = budget_admit(&opening->fs->budget, is_new ? znode->value->size : 0);
	}
	if (code == ZK_OK && !error)
		opening->stat = znode->stat;
	if (code == ZK_OK && !error && (znode->known & ZNODE_DATA))
		opening_set_value(opening, value_hold(znode->value));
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
		opening->then(opening, ESTALE);
		return;
	}
	/* Whichever handle is committed first creates the file, with its whole value. */
	if (node->open.is_unborn && (opening->flags & O_TRUNC)) {
		opening->origin = HANDLE_CREATES;
		opening_answer(opening, opening->flags);
		return;
	}
	if (needs_value)
		ahead_open(opening->fs, node);
	opening->join = join_begin(opening->then, opening);
	if (opening_is_writing(opening) &&
	    !access_is_known(opening->fs, path, ZK_PERM_WRITE, loop_now_ms(opening->fs->loop))) {
		access_ask(opening->fs, path, ZK_PERM_WRITE, join_done, join_wait(opening->join));
		admit_prepare(opening->fs, path);
	}
	join_wait(opening->join);
	znode_get(opening->fs, path, needs_value ? ZNODE_STAT | ZNODE_DATA : ZNODE_STAT, on_value,
		  opening);
	join_end(opening->join);
}

/* The renewal of a TTL needs the znode, and so does a mode that the kernel has not checked. */
static enum policy_event event_of(const struct opening *opening)
{
	bool needs_znode = opening->mode.ttl_ms || opening->credentials;

	return (opening->flags & O_TRUNC) && !needs_znode ? ON_REPLACE : ON_REOPEN;
}

/* Nobody's reading or touching makes a part of a value public. */
static void open_without_writing(struct opening *opening)
{
	const struct file *file = opening->node->file;
	const struct handle *draft = view_draft(file, &opening->request->caller);

	if (draft && !opening_is_writing(opening))
		opening_set_value(opening, view_value(draft));
	if (opening->node->attached && (draft || file->node->open.is_unborn))
		opening_answer(opening, opening->flags);
	else
		on_settled(opening, 0);
}

/* By way of /proc/self/fd, as /dev/stdin is: the file is there as long as somebody has it open. */
static void open_unlinked(struct opening *opening)
{
	struct value *remains = opening->node->file->remains;

	if (remains && !opening->value)
		opening_set_value(opening, value_hold(remains));
	opening_answer(opening, opening->flags);
}

static void on_owner(void *data, int error)
{
	struct opening *opening = data;

	opening->is_confirmed = !error;
	if (error)
		opening->then(opening, error);
	else
		open_existing(opening);
}

void open_existing(struct opening *opening)
{
	struct file *file = opening->node->file;

	if (file && file->unlinked)
		open_unlinked(opening);
	else if (needs_owner(opening) && !opening->is_confirmed)
		owner_confirm(opening->request, opening->node, on_owner, opening);
	else if (!file)
		on_settled(opening, 0);
	else if (opening_is_writing(opening) &&
		 (!file_flags_touch(opening->flags) || opening->mode.ttl_ms))
		file_react(file, event_of(opening), opening->thread, on_settled, opening);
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

	if (node->names.is_misplaced) {
		request_reply_error(request, ESTALE);
		return;
	}
	opening = opening_new(request, node, fi);
	opening->then = on_opened;
	if (!(fi->flags & OPEN_TO_RUN)) {
		open_existing(opening);
		return;
	}
	opening->runs = node_hold(node);
	node->open.running_count++;
	/* While the notifier has the file open for writing, execve(2) would fail with ETXTBSY. */
	inject_when_done(request->fs, node, open_to_run, opening);
}
