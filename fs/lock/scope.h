#ifndef FS_SCOPE_H
#define FS_SCOPE_H

#include "fs/lock/lock.h"

/*
 * The scope of an exclusive lock: the processes whose changes depend on it (fs/base/grant.h). A
 * process is in it while the lock's descriptor is open in it or in a living ancestor.
 *
 *	holder   the process that took the lock, and those of its ancestors that had the descriptor
 *	         then, as the shell of "flock 9" does, until they close it
 *	elder    another child that a holder had at the grant. It and its descendants are exempt
 *	heir     a process that has inherited the descriptor, and does not descend from a holder any
 *	         more, as a daemon does
 *
 * The scope outlasts the loss of its lock, until the owner unlocks or closes the descriptor.
 *
 * Without a scope, nothing reads /proc. With any number of them, a change reads the status of the
 * caller's ancestors once, and descriptors only after a locked one has been closed somewhere.
 * Callers that /proc hides are in no scope.
 */
struct contender;
struct handle;
struct scope;

/* The lock of that owner has been granted to a process, and has that znode. */
struct scope *scope_new(struct handle *handle, struct lock_owner owner, pid_t process,
			struct bytes znode);
/* The lock has ended. The scope stays only if that is a loss, and the owner has not given it up. */
void scope_end(struct scope *scope, struct contender *contender, bool is_given_up);
/* A grant that is released or lost keeps that state. */
void scope_set_state(struct scope *scope, enum grant_state state);

/* The holders' unlink of the locked file at path has ended. */
void scopes_end_removal(struct fs *fs, struct bytes path, bool succeeded);
/* The caller has closed a descriptor of the handle. */
void scopes_note_close(const struct handle *handle, const struct viewer *caller);
/* End the scopes of lost locks: an owner's of the handle's file, or with NULL the handle's. */
void scopes_end_lost(const struct handle *handle, const struct lock_owner *owner);

/* Set request->grants to those of the scopes that the caller is in. */
void scopes_find(struct request *request);

void scopes_free(struct fs *fs);

#endif
