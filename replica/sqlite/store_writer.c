#include "replica/sqlite/store_writer.h"

#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

/* The places of the locks that are kept, among those that xShmLock is called with. */
enum { WRITE_LOCK, CHECKPOINT_LOCK, KEPT_COUNT };

struct store_writer {
	sqlite3_io_methods methods; /* the file's, so they lead here */
	const sqlite3_io_methods *below;
	sqlite3_file *file;
	bool has_lock[KEPT_COUNT];
};

static struct store_writer *writer_of(sqlite3_file *file)
{
	return (struct store_writer *)file->pMethods;
}

static int take(struct store_writer *writer, int lock)
{
	int code;

	if (writer->has_lock[lock])
		return SQLITE_OK;
	code = writer->below->xShmLock(writer->file, lock, 1,
				       SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE);
	writer->has_lock[lock] = code == SQLITE_OK;
	return code;
}

/* The checkpoint lock comes first, as in SQLite, so no write begins during another's checkpoint. */
static int lock_index(sqlite3_file *file, int offset, int count, int flags)
{
	struct store_writer *writer = writer_of(file);
	int code = SQLITE_OK;

	if (offset >= KEPT_COUNT)
		return writer->below->xShmLock(file, offset, count, flags);
	ASSERT(flags & SQLITE_SHM_EXCLUSIVE);
	for (int lock = CHECKPOINT_LOCK; code == SQLITE_OK && lock >= offset; lock--)
		code = flags & SQLITE_SHM_LOCK ? take(writer, lock) : SQLITE_OK;
	/* The recovery of a wal-index asks for a range of locks. */
	if (code == SQLITE_OK && offset + count > KEPT_COUNT)
		code = writer->below->xShmLock(file, KEPT_COUNT, offset + count - KEPT_COUNT,
					       flags);
	return code;
}

struct store_writer *store_writer_new(sqlite3 *sqlite)
{
	struct store_writer *writer;
	sqlite3_file *file = NULL;

	if (sqlite3_file_control(sqlite, "main", SQLITE_FCNTL_FILE_POINTER, &file) != SQLITE_OK ||
	    !file->pMethods || file->pMethods->iVersion < 2 || !file->pMethods->xShmLock)
		return NULL;
	writer = mem_zalloc(sizeof(*writer));
	writer->methods = *file->pMethods;
	writer->methods.xShmLock = lock_index;
	writer->below = file->pMethods;
	writer->file = file;
	file->pMethods = &writer->methods;
	return writer;
}

void store_writer_free(struct store_writer *writer)
{
	if (!writer)
		return;
	writer->file->pMethods = writer->below;
	/* Nobody else can have them, so giving them back can't fail; the file is closed next. */
	for (int lock = 0; lock < KEPT_COUNT; lock++)
		if (writer->has_lock[lock])
			(void)writer->below->xShmLock(writer->file, lock, 1,
						      SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE);
	free(writer);
}
