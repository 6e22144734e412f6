#include "replica/sqlite/store_resync.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/sqlite/store_wal.h"
#include "src/base/assert.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/number.h"

enum {
	/* The kernel drops only whole folios from its cache, and none crosses such a boundary. */
	CHUNK_SIZE = 2 << 20,
	/* A larger write would make a larger folio, all of which a small commit dirties later. */
	PIECE_SIZE = 32 << 10,
	/* The layout of the wal-index is in https://www.sqlite.org/walformat.html. */
	INDEX_REGION_SIZE = 32 << 10,
	INDEX_BACKFILL_OFFSET = 96,
};

static int rewrite_chunk(sqlite3_file *wal, const char *path, int64_t offset, uint8_t *bytes,
			 int size)
{
	int code = SQLITE_OK;

	for (int at = 0; code == SQLITE_OK && at < size; at += PIECE_SIZE)
		code = wal->pMethods->xRead(wal, bytes + at, (int)number_min(size - at, PIECE_SIZE),
					    offset + at);
	if (code == SQLITE_OK && disk_drop_cache(path, offset, CHUNK_SIZE) < 0)
		code = SQLITE_CANTOPEN;
	for (int at = 0; code == SQLITE_OK && at < size; at += PIECE_SIZE)
		code = wal->pMethods->xWrite(wal, bytes + at,
					     (int)number_min(size - at, PIECE_SIZE), offset + at);
	return code;
}

static int rewrite_wal(const struct store_db *db)
{
	sqlite3_file *wal = store_db_file(db, SQLITE_FCNTL_JOURNAL_POINTER);
	char *path = mem_printf("%s-wal", db->path);
	uint8_t *bytes = mem_alloc(CHUNK_SIZE);
	sqlite3_int64 size = 0;
	int code = wal->pMethods->xFileSize(wal, &size);

	for (int64_t at = 0; code == SQLITE_OK && at < size; at += CHUNK_SIZE)
		code = rewrite_chunk(wal, path, at, bytes, (int)number_min(size - at, CHUNK_SIZE));
	free(bytes);
	free(path);
	return code == SQLITE_OK ? wal->pMethods->xSync(wal, SQLITE_SYNC_NORMAL) : code;
}

/*
 * The wal-index counts the frames that a checkpoint has copied, also if a reader stopped it before
 * its sync. SQLite resets that count at a start, unless another program has the database open.
 */
static int forget_checkpoints(const struct store_db *db)
{
	sqlite3_file *file = store_db_file(db, SQLITE_FCNTL_FILE_POINTER);
	volatile void *index = NULL;
	int code = file->pMethods->xShmMap(file, 0, INDEX_REGION_SIZE, 0, &index);

	if (code == SQLITE_OK) {
		ASSERT(index);
		((volatile uint32_t *)index)[INDEX_BACKFILL_OFFSET / sizeof(uint32_t)] = 0;
	}
	return code;
}

int store_resync_wal(struct store_db *db, struct error *ret_error)
{
	int error = store_db_begin_writing(db, ret_error);
	int code;

	if (error)
		return error;
	/* SQLite opens a write-protected file read-only, and then takes no write lock. */
	code = sqlite3_db_readonly(db->sqlite, "main") ? SQLITE_READONLY : forget_checkpoints(db);
	if (code == SQLITE_OK)
		code = rewrite_wal(db);
	if (code == SQLITE_FULL)
		return error_set(ret_error, -ENOSPC, "%s-wal: no space left on the disk", db->path);
	if (code != SQLITE_OK)
		return error_set(ret_error, -EIO, "%s-wal can't be rewritten: %s", db->path,
				 sqlite3_errstr(code));
	return 0;
}

/* A checkpoint adds blocks only at the end of the database, and fewer than the WAL has. */
static int drop_new_blocks(const char *path, size_t wal_size, struct error *ret_error)
{
	size_t size = disk_file_size(path);
	size_t from = size > wal_size ? (size - wal_size) / CHUNK_SIZE * CHUNK_SIZE : 0;
	int error = disk_drop_cache(path, (off_t)from, 0);

	return error ? error_set(ret_error, error, "%s: %s", path, strerror(-error)) : 0;
}

/*
 * The connection is not passed on to the caller. Its wal-index may list frames that the kernel
 * evicted before they were rewritten.
 */
int store_resync(const char *vfs, const char *path, bool may_wait, struct error *ret_error)
{
	const atomic_bool is_hurried = !may_wait;
	char *wal = mem_printf("%s-wal", path);
	size_t wal_size = disk_file_size(wal);
	struct store_db db;
	/* The sync comes first, because dirty pages can't leave the cache. */
	int error = store_wal_sync(path, ret_error);

	free(wal);
	if (error || wal_size == 0)
		return error;
	error = drop_new_blocks(path, wal_size, ret_error);
	if (!error)
		error = store_db_open(&db, vfs, path, ret_error);
	if (error)
		return error;
	db.is_hurried = &is_hurried;
	error = store_resync_wal(&db, ret_error);
	store_db_close(&db);
	return error;
}
