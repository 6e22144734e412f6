#ifndef FS_LOCK_IMPL_H
#define FS_LOCK_IMPL_H

#include "fs/file/handle.h"
#include "fs/lock/contender_impl.h"
#include "fs/lock/scope.h"

/* What the lock*.c files share. A lock goes through these states, in this order. */
enum lock_state {
	LOCK_SETTLING,   /* what the caller has written is being committed */
	LOCK_QUEUED,     /* behind this mount's releases of the file's lock */
	LOCK_CONTENDING, /* on the server */
	LOCK_REFRESHING, /* won: the handle is getting the newest value */
	LOCK_HELD,
	LOCK_RELEASING, /* nobody's any more: what was written under it is being committed */
};

struct lock {
	struct list link;      /* in handle->file->locks */
	struct handle *handle; /* held */
	enum lock_state state;
	struct lock_owner owner;
	struct lock_ranges ranges;
	struct author author;
	bool may_wait;
	msec_t since_ms; /* the wall clock at the request, and then at the grant */
	bool is_lost;    /* the loss has been logged */
	bool is_leased;  /* see fs/lock/lock.h */
	bool knows_stop; /* its holder has been told that the mount is stopping */
	msec_t wait_ms;  /* how long its holder wants a stopping mount to wait */
	pid_t process;   /* that has taken it */
	pid_t opener;    /* that has opened the file: its children may be the ones to lock it */
	struct contender *contender; /* from LOCK_CONTENDING on; several locks may have the same */
	struct list callers;         /* who waits for it: threads, and heirs of the descriptor */
	uv_timer_t *parking;         /* set while it contends without a caller */
	struct scope *scope;         /* from LOCK_HELD on, if it is exclusive; else NULL */
};

/* Whether the lock is held, and not lost. */
static inline bool lock_is_held(const struct lock *lock)
{
	return lock->state == LOCK_HELD && !lock->handle->lost;
}

static inline const char *lock_kind(const struct lock *lock)
{
	return lock->ranges.exclusive ? "exclusive" : "shared";
}

static inline bool lock_is_owned_by(const struct lock *lock, struct lock_owner owner)
{
	return lock->owner.is_flock == owner.is_flock && lock->owner.id == owner.id;
}

bool lock_handle_is_leased(const struct handle *handle);

#endif
