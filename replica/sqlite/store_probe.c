#include "replica/sqlite/store_probe.h"

#include <pthread.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/sqlite/store_wal.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

enum {
	FILE_SIZE_MAX = 128 << 10,
	PREPARED_SIZE = 16 << 10, /* of the WAL that is made in advance */
	INDEX_SIZE = 32 << 10,
	COMMIT_COUNT = 4,
};

struct content {
	size_t size;
	uint8_t bytes[FILE_SIZE_MAX];
};

/* A VFS with one database, its WAL and its wal-index. */
struct probe {
	sqlite3_vfs vfs;
	char name[32];
	int sector_size;
	int characteristics;
	struct content database;
	struct content wal;
	alignas(8) uint8_t index[INDEX_SIZE];
	/* of the WAL */
	size_t written_size;
	size_t synced_size;
	const char *difference;
};

struct probe_file {
	sqlite3_file base;
	struct probe *probe;
	struct content *content;
};

static struct probe *probe_of(sqlite3_file *base)
{
	return ((struct probe_file *)base)->probe;
}

static struct content *content_of(sqlite3_file *base)
{
	return ((struct probe_file *)base)->content;
}

static bool is_wal(sqlite3_file *base)
{
	return content_of(base) == &probe_of(base)->wal;
}

static void expect(struct probe *probe, bool is_as_expected, const char *difference)
{
	if (!is_as_expected && !probe->difference)
		probe->difference = difference;
}

/* ---- the files ---- */

static int close_file(sqlite3_file *base)
{
	return SQLITE_OK;
}

static int read_bytes(sqlite3_file *base, void *to, int size, sqlite3_int64 offset)
{
	const struct content *content = content_of(base);

	if (offset + size > FILE_SIZE_MAX)
		return SQLITE_IOERR_READ;
	memcpy(to, content->bytes + offset, (size_t)size);
	return (size_t)(offset + size) > content->size ? SQLITE_IOERR_SHORT_READ : SQLITE_OK;
}

static int write_bytes(sqlite3_file *base, const void *from, int size, sqlite3_int64 offset)
{
	struct probe *probe = probe_of(base);
	struct content *content = content_of(base);
	size_t end = (size_t)(offset + size);

	if (end > FILE_SIZE_MAX)
		return SQLITE_FULL;
	memcpy(content->bytes + offset, from, (size_t)size);
	if (end > content->size)
		content->size = end;
	if (!is_wal(base))
		return SQLITE_OK;
	expect(probe, (size_t)offset == probe->written_size, "SQLite writes its WAL out of order");
	expect(probe, end <= STORE_WAL_HEADER_SIZE || probe->synced_size >= STORE_WAL_HEADER_SIZE,
	       "SQLite does not sync the header of its WAL first");
	probe->written_size = end;
	return SQLITE_OK;
}

static int truncate_file(sqlite3_file *base, sqlite3_int64 size)
{
	struct content *content = content_of(base);

	if ((size_t)size < content->size) {
		memset(content->bytes + size, 0, content->size - (size_t)size);
		content->size = (size_t)size;
	}
	expect(probe_of(base), !is_wal(base), "SQLite truncates its WAL");
	return SQLITE_OK;
}

static int sync_file(sqlite3_file *base, int flags)
{
	if (is_wal(base))
		probe_of(base)->synced_size = probe_of(base)->written_size;
	return SQLITE_OK;
}

static int file_size(sqlite3_file *base, sqlite3_int64 *ret_size)
{
	*ret_size = (sqlite3_int64)content_of(base)->size;
	return SQLITE_OK;
}

static int accept_call(sqlite3_file *base, int argument)
{
	return SQLITE_OK;
}

static int check_lock(sqlite3_file *base, int *ret_is_locked)
{
	*ret_is_locked = 0;
	return SQLITE_OK;
}

static int control_file(sqlite3_file *base, int operation, void *argument)
{
	return SQLITE_NOTFOUND;
}

static int sector_size(sqlite3_file *base)
{
	return probe_of(base)->sector_size;
}

static int characteristics(sqlite3_file *base)
{
	return probe_of(base)->characteristics;
}

static int map_index(sqlite3_file *base, int region, int size, int extends, void volatile **ret_at)
{
	if (region > 0 || size > INDEX_SIZE)
		return SQLITE_IOERR_SHMMAP;
	*ret_at = probe_of(base)->index;
	return SQLITE_OK;
}

static int lock_index(sqlite3_file *base, int offset, int count, int flags)
{
	return SQLITE_OK;
}

/* SQLite calls it when it shows a commit to readers. */
static void order_index(sqlite3_file *base)
{
	struct probe *probe = probe_of(base);

	expect(probe, probe->synced_size == probe->written_size,
	       "SQLite does not end a commit with a sync");
}

static const sqlite3_io_methods methods = {
	.iVersion = 2,
	.xClose = close_file,
	.xRead = read_bytes,
	.xWrite = write_bytes,
	.xTruncate = truncate_file,
	.xSync = sync_file,
	.xFileSize = file_size,
	.xLock = accept_call,
	.xUnlock = accept_call,
	.xCheckReservedLock = check_lock,
	.xFileControl = control_file,
	.xSectorSize = sector_size,
	.xDeviceCharacteristics = characteristics,
	.xShmMap = map_index,
	.xShmLock = lock_index,
	.xShmBarrier = order_index,
	.xShmUnmap = accept_call,
};

/* ---- the VFS ---- */

static int open_file(sqlite3_vfs *vfs, const char *path, sqlite3_file *base, int flags,
		     int *ret_flags)
{
	struct probe *probe = (struct probe *)vfs;

	base->pMethods = NULL;
	if (!(flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)))
		return SQLITE_CANTOPEN;
	*(struct probe_file *)base = (struct probe_file){
		.base.pMethods = &methods,
		.probe = probe,
		.content = flags & SQLITE_OPEN_WAL ? &probe->wal : &probe->database,
	};
	if (ret_flags)
		*ret_flags = flags;
	return SQLITE_OK;
}

static int delete_file(sqlite3_vfs *vfs, const char *path, int syncs_directory)
{
	return SQLITE_OK;
}

/* SQLite finds the WAL by the database's header, and must find no journal. */
static int find_file(sqlite3_vfs *vfs, const char *path, int flags, int *ret_exists)
{
	*ret_exists = 0;
	return SQLITE_OK;
}

static int full_path(sqlite3_vfs *vfs, const char *path, int size, char *ret_path)
{
	(void)snprintf(ret_path, (size_t)size, "%s", path); /* it is short */
	return SQLITE_OK;
}

/* What a VFS says of its files decides whether SQLite pads commits. Any file will do. */
static void copy_characteristics(struct probe *probe, sqlite3_vfs *model)
{
	sqlite3_file *file = mem_zalloc((size_t)model->szOsFile);
	int flags = SQLITE_OPEN_READONLY | SQLITE_OPEN_SUPER_JOURNAL;

	expect(probe, model->xOpen(model, "/\0", file, flags, NULL) == SQLITE_OK,
	       "SQLite's way of writing could not be examined");
	if (file->pMethods) {
		probe->sector_size = file->pMethods->xSectorSize(file);
		probe->characteristics = file->pMethods->xDeviceCharacteristics(file);
		(void)file->pMethods->xClose(file); /* it was not written */
	}
	free(file);
}

static struct probe *new_probe(sqlite3_vfs *model)
{
	struct probe *probe = mem_zalloc(sizeof(*probe));

	(void)snprintf(probe->name, sizeof(probe->name), "zkfs-%p", (void *)probe); /* it fits */
	probe->vfs = *model;
	probe->vfs.pNext = NULL;
	probe->vfs.zName = probe->name;
	probe->vfs.szOsFile = sizeof(struct probe_file);
	probe->vfs.xOpen = open_file;
	probe->vfs.xDelete = delete_file;
	probe->vfs.xAccess = find_file;
	probe->vfs.xFullPathname = full_path;
	copy_characteristics(probe, model);
	return probe;
}

/* ---- the experiment ---- */

static void run(struct probe *probe, const char *sql)
{
	sqlite3 *sqlite;
	int code = sqlite3_open_v2("probe", &sqlite, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE,
				   probe->name);

	if (code == SQLITE_OK)
		code = sqlite3_db_config(sqlite, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
	if (code == SQLITE_OK)
		code = sqlite3_exec(sqlite, sql, NULL, NULL, NULL);
	expect(probe, code == SQLITE_OK, "SQLite failed to write a test database");
	(void)sqlite3_close(sqlite); /* no statement is left */
}

/* The commits are like those of a log segment; one of them is larger than the cache. */
static void experiment(struct probe *probe)
{
	run(probe, "pragma page_size = 4096; pragma journal_mode = off; "
		   "create table log (id integer primary key, txns blob); "
		   "pragma journal_mode = wal");
	memcpy(probe->wal.bytes, STORE_WAL_MARK, STORE_WAL_HEADER_SIZE);
	probe->wal.size = PREPARED_SIZE;
	memset(probe->index, 0, sizeof(probe->index));
	run(probe, "pragma synchronous = full; pragma cache_size = 4; pragma cache_spill = off; "
		   "insert into log values (1, zeroblob(3000)); "
		   "insert into log values (2, zeroblob(3000)); "
		   "insert into log values (3, zeroblob(40000)); "
		   "insert into log values (4, zeroblob(100))");
	expect(probe, probe->synced_size == probe->written_size,
	       "SQLite does not end a commit with a sync");
	expect(probe,
	       store_wal_count_commits(bytes_of(probe->wal.bytes, probe->written_size)) ==
		       COMMIT_COUNT,
	       "SQLite writes other frames to its WAL than expected");
}

const char *store_probe(const char *vfs)
{
	sqlite3_vfs *model = sqlite3_vfs_find(vfs);
	const char *difference;
	struct probe *probe;

	ASSERT(model);
	probe = new_probe(model);
	ASSERT(sqlite3_vfs_register(&probe->vfs, 0) == SQLITE_OK);
	experiment(probe);
	ASSERT(sqlite3_vfs_unregister(&probe->vfs) == SQLITE_OK);
	difference = probe->difference;
	free(probe);
	return difference;
}

/* A constant of the process, as its SQLite is. */
static const char *plain_reason;

static void decide(void)
{
	const char *forced = getenv("ZKFSD_PLAIN_SQLITE");

	plain_reason = forced && strcmp(forced, "1") == 0 ? "ZKFSD_PLAIN_SQLITE is set"
							  : store_probe(NULL);
}

const char *store_plain_reason(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	ASSERT(pthread_once(&once, decide) == 0);
	return plain_reason;
}
