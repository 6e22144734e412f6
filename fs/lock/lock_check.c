/* The invariants of locks. */
#include "fs/lock/lock_impl.h"
#include "src/base/assert.h"

static void check_state(const struct lock *lock)
{
	ASSERT(lock->handle->use_count > 0);
	ASSERT(lock->ranges.locked != 0);
	ASSERT((lock->ranges.exclusive & ~lock->ranges.locked) == 0);
	ASSERT((lock->contender != NULL) == (lock->state >= LOCK_CONTENDING));
	if (lock->contender) {
		ASSERT((lock->contender->state == HELD) == (lock->state > LOCK_CONTENDING));
		ASSERT(!lock->ranges.exclusive || lock->contender->exclusive);
	}
	if (lock->state == LOCK_CONTENDING)
		ASSERT(list_is_empty(&lock->callers) == (lock->parking != NULL));
	if (lock->state == LOCK_HELD)
		ASSERT(!lock->handle->released);
	if (lock->state >= LOCK_HELD) {
		ASSERT(list_is_empty(&lock->callers));
		ASSERT(lock->is_lost || !lock->contender->is_lost);
	}
	if (lock->is_lost) {
		ASSERT(lock->state == LOCK_RELEASING);
		ASSERT(lock->handle->lost);
	}
}

/* An owner holds one lock of a file, and a queued lock has a release to wait for. */
static void check_among_others(const struct lock *lock)
{
	bool has_release = false;

	list_for_each_item (&lock->handle->file->locks, const struct lock, other) {
		has_release |= other->state == LOCK_RELEASING;
		if (other != lock && lock_is_held(other) && lock_is_held(lock))
			ASSERT(!lock_is_owned_by(other, lock->owner));
	}
	ASSERT(lock->state != LOCK_QUEUED || has_release);
}

/* A handle is fenced by one of its strongest locks, and only while it has one. */
static void check_handle(const struct handle *handle)
{
	const struct contender *fence = NULL;
	bool has_exclusive = false;
	unsigned held_count = 0;

	list_for_each_item (&handle->file->locks, const struct lock, lock) {
		if (lock->handle != handle || lock->state < LOCK_HELD)
			continue;
		ASSERT(handle->fence);
		held_count += lock->state == LOCK_HELD;
		has_exclusive |= lock->contender->exclusive;
		if (contender_path(lock->contender).data == handle->fence)
			fence = lock->contender;
	}
	ASSERT(handle->lock_count == held_count);
	ASSERT(fence || !handle->fence);
	ASSERT(!fence || fence->exclusive == has_exclusive);
}

void locks_check(const struct fs *fs)
{
	size_t user_count = 0;

	list_for_each_item (&fs->files->all, const struct file, file) {
		list_for_each_item (&file->locks, const struct lock, lock) {
			ASSERT(lock->handle->file == file);
			check_state(lock);
			check_among_others(lock);
			user_count += lock->contender != NULL;
		}
		list_for_each (&file->handles, link)
			check_handle(list_item(link, struct handle, link));
	}
	contenders_check(fs->locks.contenders, user_count);
}
