#ifndef REPLICA_STORE_PRIVACY_H
#define REPLICA_STORE_PRIVACY_H

/*
 * A copy of data must not be more readable than its source. This takes from target, a file or a
 * folder, the permissions of its group and of other users if they can't read all of source: the
 * path to it, and the file or the files directly in the folder. It never adds a permission. A
 * source that does not exist restricts nothing. Returns 0 or a negative errno.
 */
int privacy_inherit(const char *target, const char *source);

/* The same, with the databases (zkfs-1) of a data directory as target or as source. */
int privacy_give_to_store(const char *data_dir, const char *source);
int privacy_take_from_store(const char *target, const char *data_dir);

#endif
