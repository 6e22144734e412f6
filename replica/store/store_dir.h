#ifndef REPLICA_STORE_STORE_DIR_H
#define REPLICA_STORE_STORE_DIR_H

#include <stddef.h>
#include <stdint.h>

#include "replica/store/store.h"
#include "src/zk/zxid.h"

/*
 * The directories of a store and the names in them:
 *
 *	dataDir/zkfs-1/state.db
 *	dataDir/zkfs-1/tree.<generation>.db
 *	dataLogDir/zkfs-1/log.<generation>.<first zxid, 16 hex digits>.db
 *
 * and, while it is made, a file that has no name yet: state.new.db,
 * tree.new.db, log.<generation>.next.db, log.<generation>.now.db. Beside each
 * SQLite keeps its own (-wal, -shm, -journal).
 *
 * A directory stays locked while it is open. The lock is flock(2)'s on the
 * directory itself, so it ends with the process, whatever kills that. Who comes
 * while that process is ending waits for it.
 */
struct store_dir {
	const char *vfs;
	const char *append_vfs; /* store_append.h's over vfs, for the log's writer */
	char *data;             /* dataDir/zkfs-1 */
	char *log;              /* dataLogDir/zkfs-1 */
	int data_fd;            /* both locked, and synced after a rename */
	int log_fd;             /* data_fd, if it is the same directory */
	bool is_new;            /* there is no state.db */
	bool lacks_log;         /* there is, but no log directory: see store_log_place.h */
	bool accepts_copy;      /* The log of a copy may end early: see store_position.h. */
};

/*
 * Make what is missing, lock, and look for what forbids to go on: a directory
 * of a newer format. But the log's directory is only made for a new store. vfs
 * must live as long as dir.
 */
int store_dir_open(struct store_dir *dir, const struct store_options *options,
		   struct error *ret_error);
/* Make and lock the log's directory for a store that lacks it. */
int store_dir_make_log(struct store_dir *dir, struct error *ret_error);
/* Takes one that store_dir_open failed on. */
void store_dir_close(struct store_dir *dir);

/* Return -EBADMSG if a path no longer leads to the directory that is locked. On any thread. */
int store_dir_check_place(const struct store_dir *dir, struct error *ret_error);

/* The caller frees them. */
char *store_dir_state(const struct store_dir *dir);
char *store_dir_new_state(const struct store_dir *dir);
char *store_dir_tree(const struct store_dir *dir, uint32_t generation);
char *store_dir_new_tree(const struct store_dir *dir);
char *store_dir_log(const struct store_dir *dir, uint32_t generation, zxid_t first_zxid);
/* made_when is "next" or "now": who makes it. */
char *store_dir_new_log(const struct store_dir *dir, uint32_t generation, const char *made_when);

/* A WAL whose segment is gone, kept for the next; as if a database were beside it. */
char *store_dir_old_log(const struct store_dir *dir, uint32_t generation);

/* Remove a closed database, durably, with what SQLite keeps beside it. */
int store_dir_remove(const struct store_dir *dir, const char *path, struct error *ret_error);

/* Remove only what SQLite keeps beside a closed database. The directory is not synced. */
int store_dir_remove_beside(const struct store_dir *dir, const char *path, struct error *ret_error);

/*
 * As store_dir_remove, but its WAL gets the name of the WAL of kept, where nothing may be.
 * Whether it had one.
 */
int store_dir_remove_but_wal(const struct store_dir *dir, const char *path, const char *kept,
			     bool *ret_has_wal, struct error *ret_error);

/* The first zxids of a generation's log segments, ascending; the caller frees them. */
int store_dir_list_logs(const struct store_dir *dir, uint32_t generation, zxid_t **ret_zxids,
			size_t *ret_count, struct error *ret_error);
/* The same, but a segment also counts if only its WAL is left. */
int store_dir_list_remains(const struct store_dir *dir, uint32_t generation, zxid_t **ret_zxids,
			   size_t *ret_count, struct error *ret_error);
/* Return whether that list is not empty. An unreadable directory counts as empty. */
bool store_dir_has_log(const struct store_dir *dir, uint32_t generation);
/* Return whether the log's directory has no segment, but that of the data has one. */
bool store_dir_has_log_beside_data(const struct store_dir *dir, uint32_t generation);
/* Return whether the data and the log share one directory, whatever their paths say. */
bool store_dir_is_shared(const struct store_dir *dir);
/* Return the lowest generation that has a file, or 0. */
uint32_t store_dir_lowest_generation(const struct store_dir *dir);

/* Move the tree and the log of a generation into a folder of that name in their directories. */
int store_dir_move_generation(const struct store_dir *dir, uint32_t generation, const char *folder,
			      struct error *ret_error);

/* Remove the log segments of a generation whose first zxids are from min to max. */
int store_dir_remove_logs(const struct store_dir *dir, uint32_t generation, zxid_t min, zxid_t max,
			  struct error *ret_error);

/* Remove everything of one generation, which nobody has open. */
int store_dir_remove_generation(const struct store_dir *dir, uint32_t generation,
				struct error *ret_error);

/*
 * Remove what is not of this generation, and what was being made or removed
 * when a process ended. Only after everything of this generation was found good.
 */
int store_dir_remove_void(const struct store_dir *dir, uint32_t generation,
			  struct error *ret_error);

/* -ENOTSUP if dataDir or dataLogDir holds the databases of a newer zkfsd. */
int store_dir_check_format(const char *parent, struct error *ret_error);

/* For a new directory: 0 if no file of a store is in it but tree.1.db, else -EBADMSG. */
int store_dir_check_new(const struct store_dir *dir, struct error *ret_error);

#endif
