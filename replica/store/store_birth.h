#ifndef REPLICA_STORE_STORE_BIRTH_H
#define REPLICA_STORE_STORE_BIRTH_H

#include "replica/store/store_dir.h"

/*
 * A file's birth time tells it from a copy, because no program can set that time. Device and inode
 * numbers don't: they can change at a mount, and are reused.
 *
 * The file birth-time, beside state.db, contains its own birth time as a line of decimal
 * nanoseconds. A member replaces it with a new file whenever it opens or closes its store, so an
 * old copy also shows if it was written over the existing files.
 *
 * An unknown birth time proves nothing, and neither does a missing or invalid file. A rollback of a
 * whole file system or block device keeps all birth times, and cannot be recognized.
 */

/* Return 0 if the file system or the C library has no birth time. */
int64_t store_birth_ns(int fd);
/* Return whether the file was last modified before its birth, as after cp -a, tar or rsync -a. */
bool store_birth_is_after_last_write(int fd);

/*
 * Return whether the data's directory is known to be a copy. Call this before state.db is opened
 * for writing. It changes nothing unless dir is locked.
 */
bool store_birth_shows_copy(const struct store_dir *dir);
/*
 * From now on, the directory passes for the original. A failure is only logged, so that a store on
 * a full disk can still be read. It leaves the earlier file, and so the earlier verdict.
 */
void store_birth_renew(const struct store_dir *dir);

#endif
