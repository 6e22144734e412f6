/* Taking, converting and releasing locks. */
#include "fs/lock/lock.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "fs/base/reply.h"
#include "fs/core/inval.h"
#include "fs/file/closer.h"
#include "fs/file/commit.h"
#include "fs/file/fence.h"
#include "fs/file/outage.h"
#include "fs/file/temporary.h"
#include "fs/lock/lock_impl.h"
#include "fs/request/timer.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/code.h"

static void contend_queued(struct file *file);

static struct lock *find_in_state(const struct file *file, enum lock_state state)
{
	list_for_each_item (&file->locks, struct lock, lock) {
		/* The analyzer doesn't see that a lock leaves the list before it is freed. */
		if (lock->state == state) /* NOLINT(clang-analyzer-unix.Malloc) */
			return lock;
	}
	return NULL;
}

static struct lock *find_held(const struct file *file, struct lock_owner owner)
{
	list_for_each_item (&file->locks, struct lock, lock) {
		if (lock_is_owned_by(lock, owner) && lock_is_held(lock))
			return lock;
	}
	return NULL;
}

static struct lock *find_awaited(const struct file *file, struct lock_owner owner)
{
	list_for_each_item (&file->locks, struct lock, lock) {
		if (lock_is_owned_by(lock, owner) &&
		    (lock->parking || !list_is_empty(&lock->callers)))
			return lock;
	}
	return NULL;
}

/* One check is enough: a handle's strongest lock excludes everybody whom its others exclude. */
static void update_fence(struct handle *handle)
{
	const struct contender *strongest = NULL;

	list_for_each_item (&handle->file->locks, const struct lock, lock) {
		if (lock->handle == handle && lock->state >= LOCK_HELD &&
		    (!strongest || lock->contender->exclusive))
			strongest = lock->contender;
	}
	fence_set(handle, strongest ? contender_path(strongest).data : NULL);
}

static void unpark(struct lock *lock)
{
	timer_free(lock->parking);
	lock->parking = NULL;
}

static void end(struct lock *lock)
{
	struct handle *handle = lock->handle;

	unpark(lock);
	list_remove(&lock->link);
	if (lock->scope)
		scope_end(lock->scope, lock->contender, lock->state == LOCK_RELEASING);
	update_fence(handle);
	if (lock->contender)
		contender_end(lock->contender);
	free(lock);
	handle_drop(handle);
}

/* ---- who waits for a lock ---- */

struct caller {
	struct list link; /* in lock->callers */
	struct lock *lock;
	struct request *request; /* unanswered */
};

/* A wait for a lock lasts for as long as there is a server. */
static void limit_wait(struct request *request)
{
	const struct fs *fs = request->fs;

	request_wait_at_most(request, fs->session.is_live || fs->options->hard
					      ? UINT64_MAX
					      : (uint64_t)fs->options->timeout_ms);
}

static void on_parked_too_long(uv_timer_t *timer)
{
	end(timer->data);
}

static void park(struct lock *lock)
{
	lock->parking = timer_new(lock->handle->file->fs, lock);
	timer_start(lock->parking, on_parked_too_long, PARKING_MS);
}

static struct request *caller_end(struct caller *caller)
{
	struct request *request = caller->request;

	request->on_withdraw = NULL;
	list_remove(&caller->link);
	free(caller);
	return request;
}

/* A signal, or no server for too long. In the other states, the next step ends the lock. */
static void on_withdraw(struct request *request, int error)
{
	struct caller *caller = request->data;
	struct lock *lock = caller->lock;

	(void)error; /* the request is answered with it */
	caller_end(caller);
	if (!list_is_empty(&lock->callers) || lock->state != LOCK_CONTENDING)
		return;
	if (request_is_overdue(request))
		park(lock);
	else
		end(lock);
}

static void add_caller(struct lock *lock, struct request *request)
{
	struct caller *caller = mem_alloc(sizeof(*caller));

	*caller = (struct caller){.lock = lock, .request = request};
	unpark(lock);
	list_append(&lock->callers, &caller->link);
	request->data = caller;
	request->on_withdraw = on_withdraw;
	limit_wait(request);
}

static void answer(struct lock *lock, int error)
{
	list_for_each_safe (&lock->callers, at)
		request_reply_error(caller_end(list_item(at, struct caller, link)), error);
}

/* End a lock that has failed, or that nobody waits for any more. */
static bool give_up(struct lock *lock, int error)
{
	if (!error && !list_is_empty(&lock->callers))
		return false;
	answer(lock, error);
	end(lock);
	return true;
}

/* ---- losing a lock ---- */

static void report_loss(struct lock *lock, const char *why)
{
	const struct file *file = lock->handle->file;

	lock->is_lost = true;
	if (lock->scope)
		scope_set_state(lock->scope, GRANT_LOST);
	incident_count(&file->fs->incidents.lock_lost);
	log_warn("lock", "%s: the %s lock of process %d is lost: %s", file->node->path,
		 lock_kind(lock), (int)lock->process, why);
}

/* The handle fails from now on. A lock that is being released ends when its commits have failed. */
static void lose_handle(struct handle *handle, const char *why)
{
	handle_hold(handle);
	handle->lost = true;
	list_for_each_item_safe (&handle->file->locks, struct lock, lock) {
		if (lock->handle != handle || lock->state < LOCK_HELD || lock->is_lost)
			continue;
		report_loss(lock, why);
		if (lock->state == LOCK_HELD) {
			handle->lock_count--;
			end(lock);
		}
	}
	handle_commit(handle, NULL, NULL);
	handle_drop(handle);
}

static struct lock *find_newly_lost(const struct file *file)
{
	list_for_each_item (&file->locks, struct lock, lock) {
		if (lock->state >= LOCK_HELD && !lock->is_lost && lock->contender->is_lost)
			return lock;
	}
	return NULL;
}

void lock_end_lost(struct fs *fs, const char *why)
{
	struct file *held = NULL;

	/* A failed commit can free any file, so the loop holds one until it holds the next. */
	list_for_each_item (&fs->files->all, struct file, file) {
		if (!find_newly_lost(file))
			continue;
		file_hold(file);
		if (held)
			file_drop(held);
		held = file;
		for (struct lock *lock; (lock = find_newly_lost(file));)
			lose_handle(lock->handle, why);
	}
	if (held)
		file_drop(held);
}

/* ---- releasing a lock ---- */

struct releasing {
	struct lock *lock;
	struct request *request;     /* held; NULL: nobody waits */
	struct fuse_file_info flush; /* of the request, if that is a FLUSH; else fh is 0 */
};

static void on_released(struct request *request, const struct zk_reply *reply, void *data)
{
	struct releasing *releasing = data;

	(void)reply; /* without a server, the lock ends with the session at the latest */
	/* The handle of a caller that has stopped waiting may be gone. */
	if (releasing->flush.fh && !request->answered)
		file_flush(request, &releasing->flush);
	else
		request_reply_error(request, 0);
	request_drop(request);
	free(releasing);
}

static void on_committed(void *data, int error)
{
	struct releasing *releasing = data;
	struct request *request = releasing->request;
	struct handle *handle = releasing->lock->handle;
	struct file *file = handle->file;
	struct zk_request exists;

	(void)error; /* the file keeps it for fsync, and the handle for close */
	file_hold(file);
	outage_note_unlock(file->fs);
	/* Writes that wait for a late commit would be sent after the release, without a fence. */
	if (commit_is_late(&handle->commit) && !draft_is_empty(&handle->content.draft))
		lose_handle(handle, "no server answered before its release");
	end(releasing->lock);
	if (!request) {
		free(releasing);
	} else if (request->answered || !file->fs->session.is_live) {
		on_released(request, NULL, releasing);
	} else {
		/* A session is answered in order, so by then the lock is free for all mounts. */
		zk_request_exists(&exists, bytes_of_text(file->node->path), false);
		request_submit(request, &exists, on_released, releasing);
	}
	contend_queued(file);
	file_drop(file);
}

static void settle_process(struct file *file, pid_t process, struct join *join)
{
	if (process == 0)
		return;
	file_react(file, ON_UNLOCK, process, join_done, join_wait(join));
}

/* Commit what was written under a lock, end it, and answer. request and flush may be NULL. */
static void release(struct lock *lock, struct request *request, const struct fuse_file_info *flush)
{
	struct releasing *releasing = mem_alloc(sizeof(*releasing));
	struct join *join = join_begin(on_committed, releasing);

	*releasing = (struct releasing){.lock = lock, .request = request};
	if (flush)
		releasing->flush = *flush;
	if (request) {
		request_hold(request);
		/* The lock is free before that wait. */
		request->awaits_readers = handle_is_uncommitted(lock->handle);
	}
	lock->state = LOCK_RELEASING;
	lock->handle->lock_count--;
	handle_commit(lock->handle, join_done, join_wait(join));
	file_before_sync(lock->handle->file->fs, join_done, join_wait(join));
	settle_process(lock->handle->file, lock->process, join);
	if (lock->opener != lock->process)
		settle_process(lock->handle->file, lock->opener, join);
	join_end(join);
}

void lock_flush(struct request *request, struct fuse_file_info *fi)
{
	struct lock_owner owner = {.id = fi->lock_owner};
	struct lock *lock = find_held(handle_of(fi)->file, owner);

	scopes_note_close(handle_of(fi), &request->caller);
	scopes_end_lost(handle_of(fi), &owner);
	if (!lock) {
		file_flush(request, fi);
		return;
	}
	closer_before_unlock(lock->handle->file, request->caller.thread);
	release(lock, request, fi);
}

static struct lock *find_of_handle(const struct handle *handle)
{
	list_for_each_item (&handle->file->locks, struct lock, lock) {
		if (lock->handle == handle && lock->state == LOCK_HELD)
			return lock;
	}
	return NULL;
}

void lock_release(const struct fuse_file_info *fi)
{
	for (struct lock *lock; (lock = find_of_handle(handle_of(fi)));)
		release(lock, NULL, NULL);
	scopes_end_lost(handle_of(fi), NULL);
}

/* ---- what a process has already ---- */

/* Two open file descriptions exclude each other, in one process, too. */
static bool has_rival_at(const struct lock *lock, const struct contender *contender)
{
	list_for_each_item (&lock->handle->file->locks, const struct lock, other) {
		if (other->contender == contender &&
		    other->owner.is_flock == lock->owner.is_flock &&
		    other->owner.id != lock->owner.id)
			return true;
	}
	return false;
}

/*
 * A contender of that type which the lock must not wait for: its owner's, or the one that its
 * process has by the other system call.
 */
static struct contender *find_own(const struct lock *lock, bool exclusive)
{
	list_for_each_item (&lock->handle->file->locks, const struct lock, other) {
		bool is_of_process = other->process && other->process == lock->process;

		if (lock_is_held(other) && other->contender->exclusive == exclusive &&
		    (lock_is_owned_by(other, lock->owner) ||
		     (is_of_process && !has_rival_at(lock, other->contender))))
			return other->contender;
	}
	return NULL;
}

/* ---- taking a lock ---- */

static void grant(void *data, int error)
{
	struct lock *lock = data;
	struct file *file = lock->handle->file;
	struct lock *converted = find_held(file, lock->owner);

	/* The refresh has waited for a server, and the session may have expired meanwhile. */
	if (file->fs->outage.lacks_quorum)
		error = EROFS;
	if (file->fs->ending.closing)
		error = EIO;
	if (give_up(lock, lock->handle->lost || lock->contender->is_lost ? EIO : error))
		return;
	lock->state = LOCK_HELD;
	lock->since_ms = msec_wall();
	lock->handle->lock_count++;
	if (lock->ranges.exclusive && !lock->contender->is_unlinked)
		lock->scope = scope_new(lock->handle, lock->owner, lock->process,
					contender_path(lock->contender));
	update_fence(lock->handle);
	handle_changed(lock->handle);
	/* The last holder may have created names that no event reports. */
	znode_end_recent(file->fs->cache);
	/* lseek(SEEK_END) goes by the size that the kernel has cached. */
	inval_inode(file->fs, file->node->nodeid);
	if (converted)
		release(converted,
			caller_end(list_item(list_first(&lock->callers), struct caller, link)),
			NULL);
	answer(lock, 0);
}

/* What others have written under the lock is read from now on, and written over, as in NFS. */
static void refresh(struct lock *lock)
{
	lock->state = LOCK_REFRESHING;
	if (find_held(lock->handle->file, lock->owner))
		grant(lock, 0);
	else
		file_refresh(lock->handle, grant, lock);
}

static void on_contended(void *data, int error)
{
	struct lock *lock = data;
	bool is_refused = error == EWOULDBLOCK || error == EDEADLK;
	/* An exclusive lock stays so while a writer waits, which would else be next. */
	struct contender *kept = is_refused ? find_own(lock, true) : NULL;

	if (error)
		lock->contender = kept ? contender_share(kept) : NULL;
	if (!give_up(lock, kept ? 0 : error))
		refresh(lock);
}

/* After "flock 9", the process that took the lock is gone, and its shell holds the descriptor. */
static char *name_owner(const struct lock *lock)
{
	char host[HOST_NAME_MAX + 1] = "";

	(void)gethostname(host, sizeof(host)); /* the buffer is large enough */
	if (lock->opener == 0 || lock->opener == lock->process)
		return mem_printf("%s pid %d", host, (int)lock->process);
	return mem_printf("%s pid %d opener %d", host, (int)lock->process, (int)lock->opener);
}

static void contend(struct lock *lock)
{
	struct file *file = lock->handle->file;
	bool exclusive = lock->ranges.exclusive != 0;
	struct contender *own = find_own(lock, exclusive);
	struct contest contest = {
		.path = bytes_of_text(file->node->path),
		.exclusive = exclusive,
		.may_wait = lock->may_wait,
		.beside = find_own(lock, !exclusive),
		.author = lock->author,
	};
	char *who;

	if (give_up(lock, file->fs->ending.closing ? EIO : 0) ||
	    give_up(lock, file->node->attached || file->node->events.former_of ? 0 : ESTALE))
		return;
	if (own) {
		lock->contender = contender_share(own);
		refresh(lock);
		return;
	}
	contest.who = who = name_owner(lock);
	lock->state = LOCK_CONTENDING;
	lock->contender = contender_new(file->fs, &contest, on_contended, lock);
	free(who);
	/* The contender outdates the file's Stat, which the grant needs for a writer. */
	if (lock->handle->writable)
		znode_refresh(fs_cache(file->fs), contest.path, ZNODE_DATA);
}

/* Releases go first: close(2) doesn't wait for them, and LOCK_NB behind it has to succeed. */
static void contend_queued(struct file *file)
{
	struct lock *lock;

	file_hold(file);
	while (!find_in_state(file, LOCK_RELEASING) && (lock = find_in_state(file, LOCK_QUEUED)))
		contend(lock);
	file_drop(file);
}

static void on_settled(void *data, int error)
{
	struct lock *lock = data;

	if (give_up(lock, error))
		return;
	lock->state = LOCK_QUEUED;
	contend_queued(lock->handle->file);
}

static void take(struct request *request, struct handle *handle, const struct lock_call *call,
		 struct lock_ranges ranges)
{
	struct file *file = handle->file;
	struct lock *lock = mem_alloc(sizeof(*lock));

	*lock = (struct lock){
		.handle = handle_hold(handle),
		.state = LOCK_SETTLING,
		.owner = call->owner,
		.ranges = ranges,
		.may_wait = call->may_wait,
		.since_ms = msec_wall(),
		.process = process_group_of_thread(request->caller.thread),
		.opener = handle->viewer.process,
		.author = *request_author(request),
	};
	list_init(&lock->callers);
	list_append(&file->locks, &lock->link);
	add_caller(lock, request);
	file_react(file, ON_LOCK, request->caller.thread, on_settled, lock);
}

/* ---- asking for a lock again ---- */

static void on_synced(struct request *request, const struct zk_reply *reply, void *data)
{
	if (reply_errno(reply))
		request_reply_error(request, reply_errno(reply));
}

static void on_confirmed(struct request *request, const struct zk_reply *reply, void *data)
{
	request_reply_error(request, reply->code == ZK_NONODE ? EIO : reply_errno(reply));
}

/*
 * A holder that asks for its lock again wants to know whether that is still so. Only the leader can
 * tell: it may have ended the session of a mount that is cut off, and an operator may have deleted
 * the contender. Half of the session's timeout leaves the caller time to stop before another can
 * have the lock.
 */
static void confirm(struct request *request, const struct lock *lock)
{
	msec_t timeout_ms = zk_client_timeout_ms(client_session(request->fs->client));
	struct zk_request sync;
	struct zk_request exists;

	zk_request_sync(&sync, contender_path(lock->contender));
	zk_request_exists(&exists, contender_path(lock->contender), false);
	sync.session_bound = exists.session_bound = true;
	request_wait_at_most(request, (uint64_t)timeout_ms / 2);
	request_hold(request);
	request_submit(request, &sync, on_synced, NULL);
	request_submit(request, &exists, on_confirmed, NULL);
	request_drop(request);
}

/* ---- ranges ---- */

enum { PENDING_BYTE = 0x40000000, READERS_SIZE = 510 };

unsigned lock_range_of(off_t start, off_t length)
{
	if (start == 0 && length == 0)
		return LOCK_RANGE_WHOLE;
	if (start == PENDING_BYTE && length == 1)
		return LOCK_RANGE_PENDING;
	if (start == PENDING_BYTE && length == 2)
		return LOCK_RANGE_PENDING | LOCK_RANGE_RESERVED;
	if (start == PENDING_BYTE + 1 && length == 1)
		return LOCK_RANGE_RESERVED;
	if (start == PENDING_BYTE + 2 && length == READERS_SIZE)
		return LOCK_RANGE_READERS;
	return 0;
}

/* What an owner has after it has set that range to that type. */
static struct lock_ranges ranges_set(struct lock_ranges ranges, unsigned range, enum lock_type type)
{
	ranges.locked &= ~range;
	ranges.exclusive &= ~range;
	if (type != LOCK_TYPE_NONE)
		ranges.locked |= range;
	if (type == LOCK_TYPE_EXCLUSIVE)
		ranges.exclusive |= range;
	return ranges;
}

/* The lock of the whole file that stands for them. */
static enum lock_type ranges_type(struct lock_ranges ranges)
{
	if (ranges.exclusive)
		return LOCK_TYPE_EXCLUSIVE;
	return ranges.locked ? LOCK_TYPE_SHARED : LOCK_TYPE_NONE;
}

/* ---- the system calls ---- */

/* The owner has no lock of that type, and wants one. */
static void ask(struct request *request, struct handle *handle, const struct lock_call *call,
		struct lock_ranges ranges)
{
	struct lock *held = find_held(handle->file, call->owner);
	struct lock *awaited = find_awaited(handle->file, call->owner);
	bool is_same = awaited && awaited->may_wait && call->may_wait &&
		       awaited->ranges.locked == ranges.locked &&
		       awaited->ranges.exclusive == ranges.exclusive;

	if (awaited && awaited->parking && !is_same) {
		end(awaited);
		awaited = NULL;
	}
	if (!awaited) {
		if (held && call->owner.is_flock && call->type == LOCK_TYPE_EXCLUSIVE)
			release(held, NULL, NULL);
		take(request, handle, call, ranges);
	} else if (!call->may_wait) {
		request_reply_error(request, EWOULDBLOCK);
	} else if (is_same) {
		add_caller(awaited, request);
	} else {
		request_reply_error(request, EDEADLK); /* another thread asks for another lock */
	}
}

void lock_set(struct request *request, struct fuse_file_info *fi, const struct lock_call *call)
{
	struct handle *handle = handle_of(fi);
	struct lock *held = find_held(handle->file, call->owner);
	struct lock_ranges before = held ? held->ranges : (struct lock_ranges){0};
	struct lock_ranges after = ranges_set(before, call->range, call->type);

	if (call->type == LOCK_TYPE_NONE)
		scopes_end_lost(handle, &call->owner);
	if (handle->lost && call->type != LOCK_TYPE_NONE) {
		request_reply_error(request, EIO);
	} else if (held && !after.locked) {
		release(held, request, NULL);
	} else if (!after.locked) {
		request_reply_error(request, 0); /* another thread may wait for it, and goes on */
	} else if (!held || ranges_type(after) != ranges_type(before)) {
		ask(request, handle, call, after);
	} else {
		held->ranges = after;
		if (call->range == LOCK_RANGE_WHOLE && !handle->file->unlinked)
			confirm(request, held);
		else
			request_reply_error(request, 0);
	}
}

/* ---- all locks of the mount ---- */

void lock_connection_changed(struct fs *fs)
{
	list_for_each_item (&fs->files->all, struct file, file) {
		list_for_each (&file->locks, link) {
			struct lock *lock = list_item(link, struct lock, link);

			list_for_each (&lock->callers, caller)
				limit_wait(list_item(caller, struct caller, link)->request);
		}
	}
}

static struct lock *find_unleased(const struct fs *fs)
{
	list_for_each_item (&fs->files->all, struct file, file) {
		list_for_each_item (&file->locks, struct lock, lock) {
			/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): as in find_in_state */
			if (lock->state == LOCK_CONTENDING ||
			    (lock_is_held(lock) && !lock_handle_is_leased(lock->handle)))
				return lock;
		}
	}
	return NULL;
}

void lock_end_unleased(struct fs *fs)
{
	for (struct lock *lock; (lock = find_unleased(fs));) {
		if (lock->state == LOCK_HELD)
			lose_handle(lock->handle, "the mount is stopping");
		else
			(void)give_up(lock, EIO); /* an error always ends the lock */
	}
}

bool lock_any_in_transit(const struct fs *fs)
{
	list_for_each_item (&fs->files->all, const struct file, file) {
		if (find_in_state(file, LOCK_REFRESHING) || find_in_state(file, LOCK_RELEASING))
			return true;
	}
	return !contenders_are_all_held(fs);
}

void lock_free_all(struct fs *fs)
{
	scopes_free(fs);
	list_for_each_item (&fs->files->all, struct file, file) {
		list_for_each_safe (&file->locks, link) {
			unpark(list_item(link, struct lock, link));
			list_remove(link);
			free(list_item(link, struct lock, link));
		}
	}
}
