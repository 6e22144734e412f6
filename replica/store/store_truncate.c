#include "replica/store/store_truncate.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "replica/sqlite/others.h"
#include "replica/sqlite/store_resync.h"
#include "replica/sqlite/store_wal.h"
#include "replica/store/store_segment.h"
#include "src/base/assert.h"
#include "src/base/disk.h"
#include "src/base/mem.h"

/* The segment that zxid lies in. */
static int cut_segment(const struct store_dir *dir, const struct store_state_row *state,
		       struct error *ret_error)
{
	char *path = store_dir_log(dir, state->generation, state->segment_zxid);
	int error;

	if (disk_exists(path))
		error = store_segment_cut(dir, path, state->truncate_zxid, ret_error);
	else
		error = error_set(ret_error, -EBADMSG, "%s is missing", path);
	free(path);
	return error;
}

static int seal(const struct store_dir *dir, const char *path, struct error *ret_error)
{
	struct store_db db;
	int error = store_wal_check(path, ret_error);

	/* The sync of an earlier seal may have failed. */
	if (!error)
		error = store_resync(dir->vfs, path, true, ret_error);
	if (!error)
		error = store_db_open(&db, dir->vfs, path, ret_error);
	if (error)
		return error;
	error = store_db_seal(&db, ret_error);
	store_db_close(&db);
	return error;
}

/*
 * Another program that has the newest segment open since before a crash has kept
 * its wal-index alive. SQLite goes by that, and so doesn't see a commit that was
 * written, but not yet entered there when the process was killed; nobody was told
 * of it. When the segment is open nowhere any more, SQLite would find it in the
 * WAL: in the midst of a log that has gone on without it.
 */
static int drop_unseen(const struct store_dir *dir, const struct store_state_row *state,
		       struct error *ret_error)
{
	char *path = store_dir_log(dir, state->generation, state->segment_zxid);
	char *wal = mem_printf("%s-wal", path);
	int error = 0;

	if (disk_exists(path) && disk_exists(wal) && others_have_open(wal))
		error = seal(dir, path, ret_error);
	free(wal);
	free(path);
	return error;
}

int store_truncate_finish(const struct store_dir *dir, struct store_state_db *state,
			  struct error *ret_error)
{
	struct store_state_row row = state->row;
	int error;

	if (row.truncate_zxid == STORE_TRUNCATE_NONE)
		return drop_unseen(dir, &row, ret_error);
	/* The removal of the segments syncs the directory. */
	error = store_position_remove(dir, ret_error);
	if (!error)
		error = store_dir_remove_logs(dir, row.generation, row.truncate_zxid + 1, INT64_MAX,
					      ret_error);
	if (!error && row.segment_zxid != 0)
		error = cut_segment(dir, &row, ret_error);
	row.truncate_zxid = STORE_TRUNCATE_NONE;
	return error ? error : store_state_write(state, &row, ret_error);
}

/*
 * Forget the segments above zxid. The newest that is left, by its first zxid; 0
 * if all are gone, which can only be when the tree has passed all below zxid.
 */
static zxid_t forget_segments(struct store_log_worker *worker, zxid_t zxid)
{
	struct store_shared *shared = worker->shared;
	zxid_t newest = 0;

	store_lock(shared);
	while (shared->segment_count > 0 &&
	       shared->segments[shared->segment_count - 1].first_zxid > zxid)
		shared->segment_count--;
	if (shared->segment_count > 0)
		newest = shared->segments[shared->segment_count - 1].first_zxid;
	ASSERT(newest != 0 || zxid == shared->tree_zxid || zxid == worker->state_db.row.base_zxid);
	store_unlock(shared);
	return newest;
}

/* The segment that was written is closed: the next batch begins another. */
int store_truncate_log(struct store_log_worker *worker, zxid_t zxid, struct error *ret_error)
{
	struct store_shared *shared = worker->shared;
	struct store_state_row row = worker->state_db.row;
	int error;

	ASSERT(zxid >= row.base_zxid && zxid <= shared->durable_zxid);
	if (zxid == shared->durable_zxid)
		return 0;
	store_scrub_begin_change(shared);
	store_end_segment(worker);
	row.truncate_zxid = zxid;
	row.segment_zxid = forget_segments(worker, zxid);
	row.logged_zxid = zxid;
	if (row.segment_zxid == 0)
		row.base_zxid = zxid;
	error = store_state_write(&worker->state_db, &row, ret_error);
	if (!error)
		error = store_truncate_finish(&worker->fixed->dir, &worker->state_db, ret_error);
	if (error)
		return error;
	store_lock(shared);
	shared->durable_zxid = zxid;
	store_unlock(shared);
	store_scrub_end_change(shared);
	return 0;
}
