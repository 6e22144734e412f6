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
		ASSERT(contender_is_held(lock->contender) == (lock->state > LOCK_CONTENDING));
		ASSERT(!lock->ranges.exclusive || contender_is_exclusive(lock->contender));
	}
	if (lock->state == LOCK_CONTENDING)
		ASSERT(list_is_empty(&lock->callers) == (lock->parking != NULL));
	if (lock->state == LOCK_HELD)
		ASSERT(!lock->handle->released);
	if (lock->state >= LOCK_HELD) {
		ASSERT(list_is_empty(&lock->callers));
		ASSERT(lock->is_lost || !contender_is_lost(lock->contender));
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

	list_for_each (&lock->handle->file->locks, at) {
		const struct lock *other = list_item(at, struct lock, link);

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

	list_for_each (&handle->file->locks, at) {
		const struct lock *lock = list_item(at, struct lock, link);

		if (lock->handle != handle || lock->state < LOCK_HELD)
			continue;
		ASSERT(handle->fence);
		held_count += lock->state == LOCK_HELD;
		has_exclusive |= contender_is_exclusive(lock->contender);
		if (contender_path(lock->contender).data == handle->fence)
			fence = lock->contender;
	}
	ASSERT(handle->lock_count == held_count);
	ASSERT(fence || !handle->fence);
	ASSERT(!fence || contender_is_exclusive(fence) == has_exclusive);
}

void locks_check(const struct fs *fs)
{
	size_t user_count = 0;

	list_for_each (&fs->files->all, at) {
		const struct file *file = list_item(at, struct file, link);

		list_for_each (&file->locks, link) {
			const struct lock *lock = list_item(link, struct lock, link);

			ASSERT(lock->handle->file == file);
			check_state(lock);
			check_among_others(lock);
			user_count += lock->contender != NULL;
		}
		list_for_each (&file->handles, link)
			check_handle(list_item(link, struct handle, link));
	}
	contenders_check(fs->contenders, user_count);
}
