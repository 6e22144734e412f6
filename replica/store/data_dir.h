#ifndef REPLICA_STORE_DATA_DIR_H
#define REPLICA_STORE_DATA_DIR_H

#include <stddef.h>

/*
 * What a server does in its data directory beside the databases (which are the
 * store's, replica/store/store.h): it makes the directory, and while it serves, a file
 * says where. So who finds the directory locked can name the address that
 * serves it.
 */

/* An absolute path and what is missing above it (mkdir -p), durably. 0 or a negative errno. */
int data_dir_make(const char *path);

/*
 * The file gets that text, all at once and durably, whatever was there, and keeps its mode; NULL
 * removes it. 0 or a negative errno.
 */
int data_dir_write_file(const char *path, const char *text);

/* Durably, on one file system. To a folder that isn't empty: -ENOTEMPTY or -EEXIST. */
int data_dir_rename(const char *from, const char *to);

/*
 * Makes a folder for work in progress if it is missing, and locks it until *ret_fd is closed.
 * 0 or a negative errno; -EWOULDBLOCK if another process has the lock.
 */
int data_dir_lock_new(const char *path, int *ret_fd);

/* Whether a process has the store in this folder open. */
bool data_dir_is_locked(const char *databases);

/* Where the databases are: path/zkfs-1. The caller frees it. */
char *data_dir_databases(const char *path);

/*
 * Remove the databases in path, if nobody has them open; first the one that says that the others
 * are valid. What can't be removed stays.
 */
void data_dir_remove_databases(const char *path);

/*
 * The file `initialize` in path, by which zkServer-initialize.sh says that this is a new
 * ensemble: an empty server may vote at once. It counts once.
 */
bool data_dir_may_bootstrap(const char *path);
void data_dir_forget_bootstrap(const char *path);

/* "host:port" for this machine's clients, in the file `address`. 0 or a negative errno. */
int data_dir_write_address(const char *databases, const char *address);
void data_dir_remove_address(const char *databases);

/* What stands there, for the caller to free; NULL if nothing does. */
char *data_dir_read_address(const char *databases);

#endif
