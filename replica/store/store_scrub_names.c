/*
 * Writes to a removed file succeed, and are lost at the next start. So the workers note which files
 * they have open, and the scrub compares those with the directory.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "replica/store/store_work.h"
#include "src/base/disk.h"
#include "src/base/mem.h"

static void note_file(struct store_shared *shared, size_t index, char *path)
{
	struct store_held_file *file = &shared->scrub.files[index];
	struct stat status = {0};

	if (path && stat(path, &status) < 0) {
		free(path);
		path = NULL;
	}
	store_lock(shared);
	free(file->path);
	*file = (struct store_held_file){
		.path = path, .device = status.st_dev, .inode = status.st_ino};
	shared->scrub.files_revision++;
	store_unlock(shared);
}

void store_scrub_note_held(struct store_shared *shared, enum store_held which,
			   const struct store_db *db)
{
	note_file(shared, 2 * (size_t)which, db ? mem_strdup(db->path) : NULL);
	note_file(shared, 2 * (size_t)which + 1, db ? mem_printf("%s-wal", db->path) : NULL);
}

static int compare(const struct store_held_file *file, struct error *ret_error)
{
	struct stat status;

	if (stat(file->path, &status) < 0)
		return errno == ENOENT
			       ? error_set(
					 ret_error, -EBADMSG,
					 "%s was removed or renamed while the server was using it",
					 file->path)
			       : error_of_file(ret_error, file->path);
	if (status.st_dev != file->device || status.st_ino != file->inode)
		return error_set(ret_error, -EBADMSG,
				 "%s was replaced while the server was using it", file->path);
	return 0;
}

/* Return false if a worker may have closed and removed the file meanwhile. */
static bool check_file(struct store_shared *shared, size_t index, int *ret_code,
		       struct error *ret_error)
{
	struct store_held_file file;
	uint64_t revision;
	bool is_valid;

	store_lock(shared);
	revision = shared->scrub.files_revision;
	file = shared->scrub.files[index];
	file.path = file.path ? mem_strdup(file.path) : NULL;
	store_unlock(shared);
	*ret_code = file.path ? compare(&file, ret_error) : 0;
	free(file.path);
	store_lock(shared);
	is_valid = *ret_code == 0 || revision == shared->scrub.files_revision;
	store_unlock(shared);
	return is_valid;
}

/* Return the first zxid of the first segment that begins after zxid, or 0. */
static zxid_t segment_after(struct store_shared *shared, zxid_t zxid, uint32_t *ret_generation)
{
	zxid_t first_zxid = 0;

	store_lock(shared);
	*ret_generation = shared->generation;
	for (size_t i = shared->segment_count; i > 0 && shared->segments[i - 1].first_zxid > zxid;
	     i--)
		first_zxid = shared->segments[i - 1].first_zxid;
	store_unlock(shared);
	return first_zxid;
}

/* A segment leaves the list before it is removed. Other programs may remove a closed one's WAL. */
static int check_segments(struct store_shared *shared, struct error *ret_error)
{
	uint32_t generation;
	zxid_t zxid = 0;
	int error = 0;

	while (!error && (zxid = segment_after(shared, zxid, &generation)) != 0) {
		char *path = store_dir_log(&shared->fixed->dir, generation, zxid);
		struct stat status;

		if (stat(path, &status) < 0 && errno == ENOENT &&
		    segment_after(shared, zxid - 1, &generation) == zxid)
			error = error_set(ret_error, -EBADMSG, "%s is missing", path);
		free(path);
	}
	return error;
}

int store_scrub_check_names(struct store_shared *shared, struct error *ret_error)
{
	int error = store_dir_check_place(&shared->fixed->dir, ret_error);

	for (size_t i = 0; !error && i < 2 * (size_t)STORE_HELD_COUNT; i++)
		while (!check_file(shared, i, &error, ret_error))
			continue;
	return error ? error : check_segments(shared, ret_error);
}

static bool is_in_place(struct store *store, enum store_held which)
{
	struct error why;
	int error;

	while (!check_file(&store->shared, 2 * (size_t)which, &error, &why))
		continue;
	return error == 0;
}

bool store_scrub_finds_other_store(struct store *store)
{
	return !is_in_place(store, STORE_HELD_STATE) && !is_in_place(store, STORE_HELD_TREE) &&
	       disk_exists_in(store->fixed.dir.data, "state.db");
}
