#include "replica/sqlite/store_live.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "replica/sqlite/store_wal.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/number.h"

enum {
	/* The kernel evicts only whole folios, and none crosses such a boundary. */
	CHUNK_SIZE = 2 << 20,
	PIECE_SIZE = 64 << 10,
	WRITE_VERSION_OFFSET = 18,
	WRITE_VERSION_WAL = 2,
	READS_PER_CALL = 256,
	/* The layout of the wal-index is in https://www.sqlite.org/walformat.html. */
	INDEX_REGION_SIZE = 32 << 10,
	INDEX_HEADER_WORDS = 12,
	INDEX_FRAME_COUNT_WORD = 4,
	INDEX_SALT_WORD = 8,
	INDEX_TRIES = 1000,
};

int store_live_check_header(struct store_db *db, struct error *ret_error)
{
	sqlite3_file *file = store_db_file(db, SQLITE_FCNTL_FILE_POINTER);
	uint8_t version;

	if (file->pMethods->xRead(file, &version, 1, WRITE_VERSION_OFFSET) == SQLITE_OK &&
	    version > WRITE_VERSION_WAL)
		return store_db_damaged(db, ret_error, "its header is wrong");
	return 0;
}

/* ---- the WAL ---- */

/* The writer changes the second copy of the header first, so equal copies are consistent. */
static bool copy_index_header(const volatile uint32_t *index, uint32_t *header)
{
	for (int i = 0; i < INDEX_HEADER_WORDS; i++)
		header[i] = __atomic_load_n(&index[i], __ATOMIC_ACQUIRE);
	for (int i = 0; i < INDEX_HEADER_WORDS; i++)
		if (header[i] != __atomic_load_n(&index[INDEX_HEADER_WORDS + i], __ATOMIC_ACQUIRE))
			return false;
	return true;
}

static int read_index(struct store_db *db, struct store_wal_end *ret_end, struct error *ret_error)
{
	sqlite3_file *file = store_db_file(db, SQLITE_FCNTL_FILE_POINTER);
	uint32_t header[INDEX_HEADER_WORDS];
	volatile void *index = NULL;

	*ret_end = (struct store_wal_end){0};
	if (!store_db_file(db, SQLITE_FCNTL_JOURNAL_POINTER)->pMethods)
		return 0; /* Another program has taken the database out of WAL mode. */
	(void)file->pMethods->xShmMap(file, 0, INDEX_REGION_SIZE, 0, &index); /* index tells. */
	for (int i = 0; index && i < INDEX_TRIES; i++) {
		if (copy_index_header(index, header)) {
			ret_end->frame_count = header[INDEX_FRAME_COUNT_WORD];
			memcpy(ret_end->salts, &header[INDEX_SALT_WORD], sizeof(ret_end->salts));
			return 0;
		}
		(void)sqlite3_sleep(1);
	}
	return error_set(ret_error, -EAGAIN, "%s-shm can't be read", db->path);
}

/* A writer that resets the WAL changes the salts in the index before it overwrites a frame. */
int store_live_check_wal(struct store_db *db, struct error *ret_error)
{
	struct store_wal_end before, after;
	int error = read_index(db, &before, ret_error);
	int finding;

	if (error || before.frame_count == 0)
		return error;
	finding = store_wal_check_up_to(db->path, &before, ret_error);
	error = read_index(db, &after, ret_error);
	if (error)
		return error;
	return memcmp(before.salts, after.salts, sizeof(after.salts)) == 0 ? finding : 0;
}

/* ---- the page cache ---- */

/*
 * SQLite has no call that returns a file's descriptor, so this relies on the beginning of its
 * struct unixFile. It returns -1 unless the kernel confirms that the descriptor is that of path.
 */
static int descriptor_of(const sqlite3_file *file, const char *path)
{
	enum { DESCRIPTOR_OFFSET = 3 * sizeof(void *) };
	struct stat by_path, by_descriptor;
	int fd;

	if (sqlite3_vfs_find(NULL)->szOsFile < DESCRIPTOR_OFFSET + (int)sizeof(fd))
		return -1;
	memcpy(&fd, (const char *)file + DESCRIPTOR_OFFSET, sizeof(fd));
	if (stat(path, &by_path) < 0 || fstat(fd, &by_descriptor) < 0 ||
	    by_path.st_dev != by_descriptor.st_dev || by_path.st_ino != by_descriptor.st_ino)
		return -1;
	return fd;
}

/* The writer may have shortened the file. SQLite reports EIO as SQLITE_IOERR_CORRUPTFS. */
static int read_range(sqlite3_file *file, const char *path, int64_t at, int64_t end,
		      struct error *ret_error)
{
	uint8_t *piece = mem_alloc(PIECE_SIZE);
	int code = SQLITE_OK;

	for (; code == SQLITE_OK && at < end; at += PIECE_SIZE)
		code = file->pMethods->xRead(file, piece, (int)number_min(end - at, PIECE_SIZE),
					     at);
	free(piece);
	if (code == SQLITE_OK || code == SQLITE_IOERR_SHORT_READ)
		return 0;
	if (code == SQLITE_IOERR_CORRUPTFS)
		return error_set(ret_error, -EBADMSG, "%s is damaged: the disk can't read it",
				 path);
	return error_set(ret_error, -EIO, "%s: %s", path, sqlite3_errstr(code));
}

static int reread_file(sqlite3_file *file, const char *path, int64_t size, store_live_fn *goes_on,
		       void *data, struct error *ret_error)
{
	int fd = descriptor_of(file, path);
	int error = 0;

	for (int64_t at = 0; !error && at < size; at += CHUNK_SIZE) {
		/* If this fails, the cached pages are checked. */
		(void)posix_fadvise(fd, at, CHUNK_SIZE, POSIX_FADV_DONTNEED);
		error = read_range(file, path, at, number_min(at + CHUNK_SIZE, size), ret_error);
		if (!error && !goes_on(data))
			error = -ECANCELED;
	}
	return error;
}

int store_live_reread(struct store_db *db, store_live_fn *goes_on, void *data,
		      struct error *ret_error)
{
	char *wal = mem_printf("%s-wal", db->path);
	struct store_wal_end end;
	int64_t page_size;
	int error = reread_file(store_db_file(db, SQLITE_FCNTL_FILE_POINTER), db->path,
				(int64_t)disk_file_size(db->path), goes_on, data, ret_error);

	if (!error)
		error = store_db_query_number(db, "pragma page_size", &page_size, ret_error);
	if (!error)
		error = read_index(db, &end, ret_error);
	if (!error && end.frame_count > 0)
		error = reread_file(store_db_file(db, SQLITE_FCNTL_JOURNAL_POINTER), wal,
				    STORE_WAL_HEADER_SIZE +
					    end.frame_count *
						    (STORE_WAL_FRAME_HEADER_SIZE + page_size),
				    goes_on, data, ret_error);
	free(wal);
	return error;
}

/* ---- the guard ---- */

static int read_if_allowed(sqlite3_file *file, void *bytes, int size, sqlite3_int64 offset)
{
	struct store_live_guard *guard = (struct store_live_guard *)file->pMethods;

	if (!guard->has_stopped && ++guard->read_count % READS_PER_CALL == 0)
		guard->has_stopped = !guard->goes_on(guard->data);
	return guard->has_stopped ? SQLITE_IOERR_READ
				  : guard->below->xRead(file, bytes, size, offset);
}

void store_live_begin_guard(struct store_live_guard *guard, struct store_db *db,
			    store_live_fn *goes_on, void *data)
{
	sqlite3_file *file = store_db_file(db, SQLITE_FCNTL_FILE_POINTER);

	*guard = (struct store_live_guard){
		.methods = *file->pMethods,
		.below = file->pMethods,
		.file = file,
		.goes_on = goes_on,
		.data = data,
	};
	guard->methods.xRead = read_if_allowed;
	file->pMethods = &guard->methods;
}

bool store_live_end_guard(struct store_live_guard *guard)
{
	guard->file->pMethods = guard->below;
	return !guard->has_stopped;
}
