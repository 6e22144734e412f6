#include "replica/sqlite/store_writer.h"

#include <stdbool.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

/* The write lock's place among those that xShmLock is called with. */
enum { WRITE_LOCK = 0 };

struct store_writer {
	sqlite3_io_methods methods; /* the file's, so they lead here */
	const sqlite3_io_methods *below;
	sqlite3_file *file;
	bool has_lock;
};

static struct store_writer *writer_of(sqlite3_file *file)
{
	return (struct store_writer *)file->pMethods;
}

static int lock_index(sqlite3_file *file, int offset, int count, int flags)
{
	struct store_writer *writer = writer_of(file);
	int code;

	if (offset != WRITE_LOCK)
		return writer->below->xShmLock(file, offset, count, flags);
	ASSERT(count == 1 && (flags & SQLITE_SHM_EXCLUSIVE));
	if (writer->has_lock || (flags & SQLITE_SHM_UNLOCK))
		return SQLITE_OK;
	code = writer->below->xShmLock(file, offset, count, flags);
	writer->has_lock = code == SQLITE_OK;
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
	/* Nobody else can have it, so giving it back can't fail; and the file is closed next. */
	if (writer->has_lock)
		(void)writer->below->xShmLock(writer->file, WRITE_LOCK, 1,
					      SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE);
	free(writer);
}
