#include "replica/store/store_spare.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "replica/sqlite/others.h"
#include "replica/sqlite/store_db.h"
#include "replica/sqlite/store_probe.h"
#include "replica/sqlite/store_wal.h"
#include "replica/store/store_segment.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/msec.h"

enum {
	/*
	 * The kernel caches what is written at once in pages as large, and counts such a
	 * page as written whole whenever a part of it is.
	 */
	FILL_SIZE = 8 << 10,
	/*
	 * Synced at a time. A commit of the log waits at the disk behind all of it:
	 * longer with larger steps, and with smaller ones more than one in a hundred do.
	 */
	SYNC_SIZE = 8 << 20,
	/* The disk must have room for so much more than a WAL takes, or it stays as it is. */
	ROOM_FACTOR = 2,
	/* What a log that is hardly written to has of a WAL. */
	SHORT_SIZE = 2 << 20,
};

/* The next segment is asked for when half of one is written: within this time that is much. */
#define BUSY_US (INT64_C(600) * 1000000)

/* ---- the WAL ---- */

/* Through SQLite's VFS, as whatever the database is. */
static int open_wal(const struct store_dir *dir, const char *path, sqlite3_file **ret_file)
{
	sqlite3_vfs *files = sqlite3_vfs_find(dir->vfs);
	sqlite3_file *file = mem_zalloc((size_t)files->szOsFile);
	int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_WAL;
	int code = files->xOpen(files, path, file, flags, NULL);

	if (code != SQLITE_OK)
		free(file);
	else
		*ret_file = file;
	return code;
}

static void close_wal(sqlite3_file *file)
{
	(void)file->pMethods->xClose(file); /* it was synced */
	free(file);
}

static int fill_from(sqlite3_file *file, sqlite3_int64 at, sqlite3_int64 size)
{
	char *zeros = mem_zalloc(FILL_SIZE);
	int code = SQLITE_OK;

	while (code == SQLITE_OK && at < size) {
		sqlite3_int64 part = size - at < FILL_SIZE ? size - at : FILL_SIZE;

		code = file->pMethods->xWrite(file, zeros, (int)part, at);
		at += part;
		if (code == SQLITE_OK && (at == size || at % SYNC_SIZE < FILL_SIZE))
			code = file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
	}
	free(zeros);
	return code;
}

/* The mark first: what lies behind it is no WAL any more. */
static int fill(sqlite3_file *file, sqlite3_int64 size)
{
	sqlite3_int64 at;
	int code;

	code = file->pMethods->xWrite(file, STORE_WAL_MARK, STORE_WAL_HEADER_SIZE, 0);
	if (code == SQLITE_OK)
		code = file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
	if (code == SQLITE_OK)
		code = file->pMethods->xFileSize(file, &at);
	return code == SQLITE_OK ? fill_from(file, at, size) : code;
}

static bool disk_has_room(const struct store_dir *dir, size_t size)
{
	struct statvfs disk;

	/* A filesystem that doesn't tell its size counts as one with room: a write will fail if it
	 * has none. */
	return statvfs(dir->log, &disk) != 0 ||
	       (uint64_t)disk.f_bavail * disk.f_frsize >= (uint64_t)size * ROOM_FACTOR;
}

static int remove_wal(const struct store_dir *dir, const char *path, struct error *ret_error)
{
	sqlite3_vfs *files = sqlite3_vfs_find(dir->vfs);
	int code = files->xDelete(files, path, 0);

	if (code != SQLITE_OK && code != SQLITE_IOERR_DELETE_NOENT)
		return error_set(ret_error, -EIO, "%s can't be removed", path);
	return 0;
}

static int make_wal(const struct store_dir *dir, const char *path, size_t size,
		    struct error *ret_error)
{
	size_t size_now = disk_file_size(path);
	sqlite3_file *file;
	int code;

	if (size > size_now && !disk_has_room(dir, size - size_now))
		size = size_now;
	if (size == 0)
		return 0;
	code = open_wal(dir, path, &file);
	if (code == SQLITE_OK) {
		code = fill(file, (sqlite3_int64)size);
		close_wal(file);
		/* Cached pages only slow down the writer, which bypasses them (store_append.h). */
		(void)disk_drop_cache(path, 0, 0);
	}
	if (code == SQLITE_OK)
		return 0;
	if (code == SQLITE_FULL)
		return remove_wal(dir, path, ret_error);
	return error_set(ret_error, -EIO, "%s can't be written", path);
}

/* ---- the spare ---- */

static size_t choose_wal_size(struct store_spare *spare, size_t segment_size)
{
	size_t size = store_segment_wal_size(segment_size);
	int64_t now_us = usec_monotonic();
	int64_t idle_us = spare->made_us ? now_us - spare->made_us : INT64_MAX;

	spare->made_us = now_us;
	return idle_us < BUSY_US || size < SHORT_SIZE ? size : SHORT_SIZE;
}

int store_spare_make(struct store_spare *spare, const struct store_dir *dir, uint32_t generation,
		     size_t segment_size, struct error *ret_error)
{
	char *path = store_dir_new_log(dir, generation, "next");
	char *wal = mem_printf("%s-wal", path);
	char *old = store_dir_old_log(dir, generation);
	char *old_wal = mem_printf("%s-wal", old);
	int error;

	error = store_segment_make(dir, path, ret_error);
	if (!error && spare->old_generation == generation && rename(old_wal, wal) != 0)
		error = error_of_file(ret_error, wal);
	if (!error && !store_is_plain())
		error = make_wal(dir, wal, choose_wal_size(spare, segment_size), ret_error);
	if (!error)
		spare->old_generation = 0;
	free(path);
	free(wal);
	free(old);
	free(old_wal);
	return error;
}

int store_spare_recycle(struct store_spare *spare, const struct store_dir *dir, uint32_t generation,
			zxid_t first_zxid, struct error *ret_error)
{
	char *path = store_dir_log(dir, generation, first_zxid);
	char *old = store_dir_old_log(dir, generation);
	char *old_wal = mem_printf("%s-wal", old);
	bool has_old = spare->old_generation == generation;
	int error;

	if (has_old || store_is_plain())
		error = store_dir_remove(dir, path, ret_error);
	else
		error = store_dir_remove_but_wal(dir, path, old, &has_old, ret_error);
	/*
	 * Whoever has the segment open, zkfsd --log or a shell, may read on in what was
	 * removed, but not while other frames are written there.
	 */
	if (!error && has_old && others_have_open(old_wal)) {
		error = remove_wal(dir, old_wal, ret_error);
		has_old = false;
	}
	if (!error)
		spare->old_generation = has_old ? generation : 0;
	free(path);
	free(old);
	free(old_wal);
	return error;
}
