#include "replica/data/verify.h"

#include <stdlib.h>

#include "replica/history/undo_log_life.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_reader.h"
#include "src/base/disk.h"

static int verify_folder(const char *folder, struct error *ret_error)
{
	const struct store_files files = {.data = folder, .log = folder, .skips_log = true};
	struct store_reader reader;
	int error = store_reader_open(&reader, &files, ret_error);

	if (!error)
		error = store_db_check(&reader.tree.db, ret_error);
	if (!error && !data_dir_is_locked(folder))
		error = undo_log_verify_files(folder, reader.tree.head.zxid, ret_error);
	store_reader_close(&reader);
	return error;
}

int verify_rest_of_store(const char *path, struct error *ret_error)
{
	char *databases = data_dir_databases(path);
	const char *folder = disk_exists_in(databases, "state.db") ? databases : path;
	int error = disk_exists_in(folder, "state.db") ? verify_folder(folder, ret_error) : 0;

	free(databases);
	return error;
}
