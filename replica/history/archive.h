#ifndef REPLICA_HISTORY_ARCHIVE_H
#define REPLICA_HISTORY_ARCHIVE_H

#include "replica/history/file.h"
#include "replica/history/undo_log_life.h"

/*
 * The files of one history, within its limits. The caller provides the locking.
 *
 * History can begin at any block, because a record needs only later ones. So the answer to every
 * limit and every lasting error is the same: remove the oldest files, or all, and log why.
 *
 * Invariants:
 *  1. the files have consecutive numbers, and each begins with the last zxid of the one before
 *  2. all but the last are sealed
 */
struct undo_log_archive {
	char *dir;
	bool (*owns_dir)(void *data);
	void *data;
	mode_t mode;
	msec_t retain_ms;
	uint64_t size_max; /* as in struct undo_log_options */
	uint64_t limit;    /* what size_max and the disk allow now */
	bool is_disk_low;  /* The free space sets the limit. */
	bool is_loaded;

	struct undo_log_file *files; /* oldest first */
	size_t count;
	size_t capacity;
	uint64_t sealed_size;
	uint32_t next_number;
	bool is_dir_dirty;
	uint64_t revision; /* It changes when extents that were read earlier may be out of date. */

	struct undo_log_block end;   /* the head of the last block, even if it was not kept */
	enum undo_log_origin origin; /* why there is no file, if there is none */
	bool was_overrun;            /* The last removal of files was due to a full queue. */
	msec_t retry_ms;      /* After an error, no file is made before this monotonic time. */
	bool lacks_next_file; /* A temporary error makes the last file grow beyond its share. */
	msec_t boot_ms; /* The machine booted at this time, by the clock that dates the files. */
};

struct undo_log_numbers {
	uint32_t *items; /* in ascending order; the caller frees them */
	size_t count;
	size_t capacity;
	int error; /* of opening the directory */
};
struct undo_log_numbers undo_log_list_files(const char *dir);

void undo_log_archive_init(struct undo_log_archive *archive,
			   const struct undo_log_options *options);
void undo_log_archive_release(struct undo_log_archive *archive);

/*
 * Open the history up to the checkpoint of a tree: 1, or 0 if there is none. A writer removes all
 * else from the disk. A temporary error is returned, and removes no file. on_author, unless it is
 * NULL, gets the authors of the last file.
 */
struct undo_log_target {
	zxid_t zxid;
	uint64_t digest;
	bool is_writable;
	void (*on_author)(const struct undo_log_author *author, void *data);
	void *data;
};
int undo_log_archive_load(struct undo_log_archive *archive, const struct undo_log_target *target);
/* While loading: take over an open file, which becomes the oldest. */
void undo_log_archive_prepend(struct undo_log_archive *archive, const struct undo_log_file *file);
void undo_log_archive_unload(struct undo_log_archive *archive);

/* Append the recorder's blocks, and fill in their checksums. */
void undo_log_archive_append(struct undo_log_archive *archive, struct buf *chunk);
/* The wall clock, without any step that the dates of the files have not followed yet. */
msec_t undo_log_archive_now_ms(const struct undo_log_archive *archive);
/* Move the dates of the files with a step of the wall clock, so that they keep their ages. */
void undo_log_archive_follow_clock(struct undo_log_archive *archive);
/* Apply the limits of age and free space. It should be called about once a second. */
void undo_log_archive_tend(struct undo_log_archive *archive);
/* A file has an error: remove it and all before it. */
void undo_log_archive_give_up(struct undo_log_archive *archive, uint32_t number, int error);

/* A new descriptor of a file that needs a sync, which is then up to the caller; or -1. */
int undo_log_archive_take_dirty(struct undo_log_archive *archive, uint32_t *ret_number);
/* That sync has failed. After a temporary error, the next checkpoint repeats it. */
void undo_log_archive_fail_sync(struct undo_log_archive *archive, uint32_t number, int error);

/* NULL if it is gone, or not there yet. Valid until the archive changes. */
struct undo_log_file *undo_log_archive_file(const struct undo_log_archive *archive,
					    uint32_t number);
/* False if there is no file; the origin is set even then. */
bool undo_log_archive_span(const struct undo_log_archive *archive, struct undo_log_span *ret_span);

#endif
