#include "fs/file/admit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/base/reply.h"
#include "fs/file/access.h"
#include "fs/file/allowance.h"
#include "fs/file/handle.h"
#include "fs/request/timer.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

enum {
	/* A dry run needs less than this besides its path, its value and its ACL. */
	DRY_RUN_OVERHEAD_SIZE = 128,
	REVIEW_MS = 100,
};

struct admission {
	struct fs *fs;
	struct allowance *allowance;
	struct list applicants; /* oldest first */
	struct loop_hook hook;
	uv_timer_t timer;
	msec_t silent_since_ms; /* An edit has then stopped waiting for the server; or 0. */
};

/* The znode that a commit would write. */
struct admit_target {
	const char *path;
	const struct zk_acls *acls; /* NULL: it exists */
	int32_t flags;
};

/* An edit or a create that is being checked. It outlives its answer while it has a question. */
struct applicant {
	struct list link;
	struct admission *admission;
	struct request *request;
	struct handle *handle; /* or NULL */
	struct admit_edit edit;
	struct admit_target target; /* without a handle */
	struct admit_proof own_proof;
	struct admit_proof *proof; /* the handle's, while there is one */
	msec_t arrived_ms;
	bool is_asking;
	bool is_answered;
	int refusal;
	size_t needed_size; /* this and the next: of the dry run in flight */
	size_t tried_size;
	file_then_fn then;
	void *data;
};

static msec_t now_of(const struct applicant *applicant)
{
	return loop_now_ms(applicant->admission->fs->loop);
}

static msec_t since_of(const struct applicant *applicant)
{
	return applicant->arrived_ms - FRESH_PROOF_MS;
}

static struct admit_target target_of(const struct applicant *applicant)
{
	const struct file *file = applicant->handle ? applicant->handle->file : NULL;
	struct admit_target target = applicant->target;

	if (file) {
		target.path = file->node->path;
		target.acls = file->node->open.is_unborn && file->node->kind == NODE_FILE
				      ? &file->birth.acls
				      : NULL;
		target.flags = file->create_flags;
	}
	ASSERT(target.path);
	return target;
}

/* Return the size that the commit would store, if the server's value has stored_size. */
static size_t size_after(const struct applicant *applicant, size_t stored_size)
{
	struct admit_edit edit = applicant->edit;
	size_t size =
		applicant->handle ? content_size_over(&applicant->handle->content, stored_size) : 0;

	if (edit.kind == ADMIT_APPEND)
		return size + edit.size;
	return edit.kind == ADMIT_TRUNCATE || edit.size > size ? edit.size : size;
}

static struct allowance_use use_of(const struct applicant *applicant, size_t stored_size)
{
	/* The server keeps several copies of an ACL. */
	enum { ACL_FACTOR = 16 };
	struct admit_target target = target_of(applicant);
	struct allowance_use use = {
		.path = bytes_of_text(target.path),
		.bytes = (int64_t)size_after(applicant, stored_size) - (int64_t)stored_size,
	};

	if (target.acls) {
		use.count = 1;
		use.other_size = (int64_t)(2 * strlen(target.path) +
					   ACL_FACTOR * bytes_size(target.acls->encoded));
	}
	return use;
}

/* ---- questions ---- */

/* Return false if nobody waits for the answer any more. */
static bool end_question(struct applicant *applicant)
{
	applicant->is_asking = false;
	if (applicant->is_answered) {
		free(applicant);
		return false;
	}
	loop_again(applicant->admission->fs->loop);
	return true;
}

static void on_access(void *data, int error)
{
	struct applicant *applicant = data;

	if (!end_question(applicant))
		return;
	if (error == EACCES)
		applicant->refusal = error;
	else
		applicant->proof->permitted_ms = now_of(applicant);
}

static void note_stat(struct applicant *applicant, const struct zk_stat *stat)
{
	const struct node *node = applicant->handle->file->node;

	applicant->proof->stat_ms = now_of(applicant);
	applicant->proof->version = stat ? stat->version : 0;
	applicant->proof->stored_size = stat ? (size_t)stat->data_length : 0;
	applicant->proof->mzxid =
		stat && (!node->czxid || stat->czxid == node->czxid) ? stat->mzxid : 0;
}

static void on_stat(void *data, int32_t code, int error, struct znode *znode)
{
	struct applicant *applicant = data;

	if (end_question(applicant))
		note_stat(applicant, code == ZK_OK ? &znode->stat : NULL);
}

static void on_dry_run(const struct zk_reply *reply, void *data)
{
	struct applicant *applicant = data;
	struct admit_proof *proof = applicant->proof;
	size_t failed_at;
	int32_t code;
	int error;

	if (reply->outcome == ZK_OUTCOME_LATE || !end_question(applicant))
		return;
	error = reply_multi_errno(reply, &code, &failed_at);
	if (failed_at > 0) {
		struct allowance_use use = use_of(applicant, proof->stored_size);

		proof->tried_ms = now_of(applicant);
		proof->accepted_size = applicant->tried_size;
		if (proof->refused_size <= proof->accepted_size)
			proof->refused_size = 0;
		allowance_note_accepted(applicant->admission->allowance, &use);
	} else if (error != EDQUOT && error != ENOSPC && error != EACCES) {
		/* It is no refusal, and another size would fail alike. */
		proof->tried_ms = now_of(applicant);
		proof->accepted_size = SIZE_MAX;
	} else if (applicant->tried_size > applicant->needed_size) {
		proof->refused_size = applicant->tried_size;
	} else {
		applicant->refusal = error;
	}
}

static void send_dry_run(struct applicant *applicant, struct admit_target target)
{
	struct bytes path = bytes_of_text(target.path);
	void *zeros = mem_zalloc(applicant->tried_size + 1);
	struct bytes value = bytes_of(zeros, applicant->tried_size);
	int32_t version = applicant->tried_size > applicant->needed_size ? ZK_VERSION_TRIAL
									 : ZK_VERSION_DRY_RUN;
	struct zk_request request;

	zk_request_multi_begin(&request);
	if (target.acls)
		zk_request_multi_create(&request, path, value, target.acls, target.flags);
	else
		zk_request_multi_set_data(&request, path, value, -1);
	/* Versions wrap, but no znode has two. */
	zk_request_multi_check(&request, bytes_of_text("/"), version);
	zk_request_multi_check(&request, bytes_of_text("/"), ZK_VERSION_TRIAL + 1);
	zk_request_multi_end(&request);
	request.intent = ZK_INTENT_AGAIN;
	free(zeros);
	applicant->is_asking =
		fetch_submit(applicant->admission->fs, &request, on_dry_run, applicant, NULL) == 0;
}

/* ---- the checks: each returns 0, an errno or EINPROGRESS ---- */

static int check_by_dry_run(struct applicant *applicant, size_t size)
{
	struct admit_target target = target_of(applicant);
	struct admit_proof *proof = applicant->proof;
	size_t request_size_max = fs_request_size_max(applicant->admission->fs);
	size_t other_size = DRY_RUN_OVERHEAD_SIZE + strlen(target.path) +
			    (target.acls ? bytes_size(target.acls->encoded) : 0);
	size_t size_max = request_size_max > other_size ? request_size_max - other_size : 0;
	bool is_recent = proof->tried_ms != 0 && proof->tried_ms >= since_of(applicant);

	if (size > size_max)
		size = size_max;
	if (is_recent && size <= proof->accepted_size)
		return 0;
	applicant->needed_size = applicant->tried_size = size;
	if (!is_recent)
		proof->refused_size = 0;
	else if (proof->refused_size > size)
		applicant->tried_size += (proof->refused_size - size) / 2;
	else if (proof->refused_size == 0)
		applicant->tried_size = size < size_max / 2 ? 2 * size : size_max;
	send_dry_run(applicant, target);
	return applicant->is_asking ? EINPROGRESS : 0;
}

static int check_access(struct applicant *applicant)
{
	struct fs *fs = applicant->admission->fs;
	struct admit_target target = target_of(applicant);
	struct bytes path = bytes_of_text(target.path);
	struct bytes checked = target.acls ? zk_path_parent(path) : path;
	int32_t perm = target.acls ? ZK_PERM_CREATE : ZK_PERM_WRITE;

	if (!applicant->handle || applicant->proof->permitted_ms >= since_of(applicant) ||
	    access_is_known(fs, checked, perm, applicant->arrived_ms))
		return 0;
	applicant->is_asking = true;
	access_ask(fs, checked, perm, on_access, applicant);
	allowance_prepare(applicant->admission->allowance, path, applicant->arrived_ms);
	return EINPROGRESS;
}

/* Bring the Stat in the proof up to date. */
static int check_stat(struct applicant *applicant)
{
	struct fs *fs = applicant->admission->fs;
	struct admit_target target = target_of(applicant);
	struct bytes path = bytes_of_text(target.path);
	const struct znode *znode = target.acls ? NULL : znode_peek(fs_cache(fs), path);
	unsigned known = znode && znode_is_fresh(fs_cache(fs), znode) ? znode->known : 0;

	if (target.acls)
		return 0;
	/* The end of a lock's contender outdates the Stat, but not the value. */
	if (known & (ZNODE_STAT | ZNODE_DATA)) {
		note_stat(applicant, &znode->stat);
		return 0;
	}
	if (applicant->proof->stat_ms >= since_of(applicant))
		return 0;
	applicant->is_asking = true;
	znode_get(fs, path, ZNODE_STAT, on_stat, applicant);
	return EINPROGRESS;
}

static int check_version(struct applicant *applicant)
{
	const struct handle *handle = applicant->handle;
	const struct admit_proof *proof = applicant->proof;
	const struct value *base = handle ? content_compared_base(&handle->content) : NULL;
	int error;

	/* After an own rename, the base is that of another znode. */
	if (!base || handle->file->node->open.is_unborn || base->czxid != handle->file->node->czxid)
		return 0;
	error = check_stat(applicant);
	if (error)
		return error;
	return proof->mzxid > base->mzxid && proof->version != base->version ? ESTALE : 0;
}

static int check_limits(struct applicant *applicant)
{
	struct allowance *allowance = applicant->admission->allowance;
	struct allowance_use use = use_of(applicant, 0);
	size_t stored_size;
	int error;

	if (zk_path_is_system(use.path) ||
	    allowance_is_ample(allowance, &use, applicant->arrived_ms))
		return 0;
	error = check_stat(applicant);
	if (error)
		return error;
	stored_size = applicant->proof->stored_size;
	use = use_of(applicant, stored_size);
	if (applicant->edit.kind == ADMIT_TRUNCATE && use.bytes <= 0)
		return 0; /* writes usually follow */
	switch (allowance_judge(allowance, &use, applicant->arrived_ms)) {
	case ALLOWANCE_ASKING:
		return EINPROGRESS;
	case ALLOWANCE_DOUBTED:
		return check_by_dry_run(applicant, size_after(applicant, stored_size));
	default:
		return 0;
	}
}

/* The edit fails for another reason, or is never sent. */
static bool is_moot(const struct applicant *applicant)
{
	const struct handle *handle = applicant->handle;

	return handle &&
	       (handle->file->unlinked || handle->file->gone || handle->lost || handle->discarded ||
		size_after(applicant, 0) > handle->content.size_max ||
		(handle->content.broken && applicant->edit.kind != ADMIT_TRUNCATE));
}

static bool is_server_silent(const struct admission *admission)
{
	const struct fs *fs = admission->fs;

	return !fs->session.is_live || fs->outage.is_stale || fs->ending.closing ||
	       zk_client_last_heard(client_session(fs->client)) < admission->silent_since_ms;
}

static int check(struct applicant *applicant)
{
	struct admission *admission = applicant->admission;
	int error;

	if (is_moot(applicant))
		return 0;
	if (applicant->refusal)
		return applicant->refusal;
	if (is_server_silent(admission))
		return 0;
	if (applicant->is_asking ||
	    !allowance_is_current(admission->allowance, applicant->arrived_ms))
		return EINPROGRESS;
	error = check_access(applicant);
	if (!error)
		error = check_version(applicant);
	return error ? error : check_limits(applicant);
}

/* ---- waiting ---- */

static void finish(struct applicant *applicant, int error)
{
	if (error && !applicant->request->answered)
		log_warn("file", "%s: a write is refused: %s", target_of(applicant).path,
			 strerror(error));
	list_remove(&applicant->link);
	applicant->request->patient_until_ms = 0;
	applicant->is_answered = true;
	if (!applicant->is_asking)
		free(applicant);
}

static void answer(struct applicant *applicant, int error)
{
	file_then_fn then = applicant->then;
	void *data = applicant->data;

	finish(applicant, error);
	then(data, error);
}

static void review(struct applicant *applicant)
{
	struct loop *loop = applicant->admission->fs->loop;
	int error = applicant->request->answered ? EINTR : check(applicant);

	if (error == EINPROGRESS &&
	    now_of(applicant) - applicant->arrived_ms >= ADMIT_PATIENCE_MS) {
		log_info(
			"file",
			"%s: a write is not checked, because the server has not answered for %d ms",
			target_of(applicant).path, ADMIT_PATIENCE_MS);
		applicant->admission->silent_since_ms = now_of(applicant);
		error = 0;
	}
	if (error == EINPROGRESS)
		return;
	answer(applicant, error);
	loop_again(loop);
}

static void on_turn(struct loop_hook *hook)
{
	struct admission *admission = list_item(hook, struct admission, hook);

	list_for_each_safe (&admission->applicants, at)
		review(list_item(at, struct applicant, link));
	/* These calls can't fail. */
	if (list_is_empty(&admission->applicants))
		(void)uv_timer_stop(&admission->timer);
	else
		(void)uv_timer_start(&admission->timer, loop_wake, REVIEW_MS, REVIEW_MS);
}

static int apply(struct applicant wanted)
{
	struct applicant *applicant = mem_dup(&wanted, sizeof(wanted));
	struct admission *admission = wanted.request->fs->files->admission;
	int error;

	list_init(&applicant->link);
	applicant->admission = admission;
	applicant->proof = wanted.handle ? &wanted.handle->proof : &applicant->own_proof;
	applicant->arrived_ms = now_of(applicant);
	error = check(applicant);
	if (error != EINPROGRESS) {
		finish(applicant, error);
		return error;
	}
	/* Programs do not expect EINTR from a write to a file. */
	wanted.request->patient_until_ms = applicant->arrived_ms + 2 * (msec_t)ADMIT_PATIENCE_MS;
	list_append(&admission->applicants, &applicant->link);
	loop_again(admission->fs->loop);
	return EINPROGRESS;
}

int admit_edit(struct request *request, struct handle *handle, struct admit_edit edit,
	       file_then_fn then, void *data)
{
	return apply((struct applicant){
		.request = request, .handle = handle, .edit = edit, .then = then, .data = data});
}

int admit_create(struct request *request, const char *path, int32_t flags,
		 const struct zk_acls *acls, file_then_fn then, void *data)
{
	return apply((struct applicant){
		.request = request, .target = {path, acls, flags}, .then = then, .data = data});
}

void admit_prepare(struct fs *fs, struct bytes path)
{
	if (!is_server_silent(fs->files->admission))
		allowance_prepare(fs->files->admission->allowance, path, loop_now_ms(fs->loop));
}

void admit_note_stored(struct fs *fs, struct bytes path, size_t size, bool is_new)
{
	allowance_note_used(
		fs->files->admission->allowance,
		&(struct allowance_use){.path = path, .count = is_new, .bytes = (int64_t)size});
}

/* ---- life ---- */

struct admission *admit_new(struct fs *fs)
{
	struct admission *admission = mem_zalloc(sizeof(*admission));

	admission->fs = fs;
	admission->allowance = allowance_new(fs);
	list_init(&admission->applicants);
	timer_init(&admission->timer, fs, admission);
	loop_hook_add(fs->loop, &admission->hook, on_turn);
	return admission;
}

void admit_free(struct admission *admission)
{
	if (!admission)
		return;
	list_for_each_safe (&admission->applicants, at)
		answer(list_item(at, struct applicant, link), EIO);
	loop_hook_remove(&admission->hook);
	allowance_free(admission->allowance);
	uv_close((uv_handle_t *)&admission->timer, loop_free_data);
}
