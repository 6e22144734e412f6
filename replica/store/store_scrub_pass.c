/*
 * A pass checks each database in three steps. Each step has a new connection, so that it sees no
 * page that SQLite has cached before.
 *
 *	1. reread	Slowly replace the cached pages with what the disk has.
 *	2. structure	Check the WAL's frames and the b-trees.
 *	3. rows		Check the checksums, the tree's digest, and that nothing is missing.
 *
 * Steps 2 and 3 each need one read transaction, during which the WAL can't be reset. So they run at
 * full speed, mostly from the page cache, and the rest comes after them.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "replica/sqlite/store_live.h"
#include "replica/store/store_work.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/number.h"

/* A step gives up if the WAL grows by this much, or by this share of the free space. */
enum { WAL_GROWTH_MAX = 1 << 30, FREE_SPACE_SHARE = 4 };

struct target;
typedef int step_fn(struct target *target, struct error *ret_error);

/* A target is one database. */
struct target {
	struct store_shared *shared;
	char *path;
	step_fn *check_rows;
	zxid_t first_zxid; /* It names a segment, and is 0 for other databases. */
	zxid_t end_zxid;   /* The database must reach at least this zxid. */
	zxid_t read_zxid;  /* The rows of a segment were read up to this zxid. */
	char *wal;
	size_t wal_size_max;
	struct store_tree_db file; /* Other targets than the tree use only its db. */
};

/* Return whether the target is a segment that the store no longer needs. */
static bool is_retired(const struct target *target)
{
	struct store_shared *shared = target->shared;
	bool is_so;

	store_lock(shared);
	is_so = target->first_zxid != 0 &&
		(shared->segment_count == 0 || shared->segments[0].first_zxid > target->first_zxid);
	store_unlock(shared);
	return is_so;
}

static bool is_current(const struct target *target)
{
	bool is_wanted;

	store_lock(target->shared);
	is_wanted = store_scrub_is_wanted(target->shared);
	store_unlock(target->shared);
	return is_wanted && !is_retired(target);
}

/* ---- the rows ---- */

static int check_end(struct target *target, zxid_t zxid, struct error *ret_error)
{
	if (zxid >= target->end_zxid)
		return 0;
	return store_db_damaged(&target->file.db, ret_error,
				"it ends at zxid 0x%" PRIx64 ", but 0x%" PRIx64
				" was written to it",
				(uint64_t)zxid, (uint64_t)target->end_zxid);
}

static int check_state_row(struct target *target, struct error *ret_error)
{
	struct store_state_row row;

	return store_state_read_from(&target->file.db, &row, ret_error);
}

static int check_tree_rows(struct target *target, struct error *ret_error)
{
	static const struct store_loader loader = {.checks_digest = true};
	int error = store_tree_begin_reading(&target->file, ret_error);

	if (!error)
		error = store_tree_load(&target->file, &loader, NULL, ret_error);
	return error ? error : check_end(target, target->file.head.zxid, ret_error);
}

static int check_log_row(const struct store_log_row *row, void *data, struct error *ret_error)
{
	struct target *target = data;

	if (target->read_zxid == 0 ? row->first_zxid != target->first_zxid
				   : row->previous_zxid != target->read_zxid)
		return store_db_damaged(&target->file.db, ret_error,
					"a row is missing before zxid 0x%" PRIx64,
					(uint64_t)row->first_zxid);
	target->read_zxid = row->last_zxid;
	return 0;
}

static int skip_txn(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error)
{
	return 0;
}

static int check_log_rows(struct target *target, struct error *ret_error)
{
	int error;

	target->read_zxid = 0;
	error = store_segment_read(&target->file.db, check_log_row, skip_txn, target, ret_error);
	/* Cached pages only slow down the writer, which bypasses them (store_append.h). */
	(void)disk_drop_cache(target->wal, 0, 0);
	return error ? error : check_end(target, target->read_zxid, ret_error);
}

/* ---- the steps ---- */

static bool rest(void *data)
{
	const struct target *target = data;

	store_scrub_rest(target->shared);
	return is_current(target);
}

static int reread(struct target *target, struct error *ret_error)
{
	return store_live_reread(&target->file.db, rest, target, ret_error);
}

static bool may_pin_wal(void *data)
{
	const struct target *target = data;

	return is_current(target) && disk_file_size(target->wal) <= target->wal_size_max;
}

static int run_guarded(struct target *target, step_fn *step, struct error *ret_error)
{
	int64_t growth = WAL_GROWTH_MAX;
	struct store_live_guard guard;
	struct statvfs disk;
	int error;

	if (statvfs(target->path, &disk) == 0 && disk.f_blocks > 0)
		growth = number_min(growth,
				    (int64_t)(disk.f_bavail * disk.f_frsize / FREE_SPACE_SHARE));
	target->wal_size_max = disk_file_size(target->wal) + (size_t)growth;
	store_live_begin_guard(&guard, &target->file.db, may_pin_wal, target);
	error = step(target, ret_error);
	if (!store_live_end_guard(&guard))
		return error_set(ret_error, -EAGAIN, "%s has grown too much meanwhile",
				 target->wal);
	return error;
}

static int check_btrees(struct target *target, struct error *ret_error)
{
	return target->check_rows == check_tree_rows
		       ? store_tree_check_structure(&target->file, ret_error)
		       : store_db_check(&target->file.db, ret_error);
}

static int check_structure(struct target *target, struct error *ret_error)
{
	int error = store_live_check_header(&target->file.db, ret_error);

	if (!error)
		error = store_live_check_wal(&target->file.db, ret_error);
	return error ? error : run_guarded(target, check_btrees, ret_error);
}

static int check_rows(struct target *target, struct error *ret_error)
{
	return run_guarded(target, target->check_rows, ret_error);
}

/* SQLite would delete the WAL beside an empty database. */
static int check_presence(const char *path, struct error *ret_error)
{
	struct stat status;

	if (stat(path, &status) < 0)
		return errno == ENOENT ? error_set(ret_error, -EBADMSG, "%s is missing", path)
				       : error_of_file(ret_error, path);
	return status.st_size == 0 ? error_set(ret_error, -EBADMSG, "%s is empty", path) : 0;
}

/* Opening a file that has replaced a worker's would make SQLite reset the worker's wal-index. */
static int open_target(struct target *target, struct error *ret_error)
{
	struct store_shared *shared = target->shared;
	int error;

	ASSERT(pthread_mutex_lock(&shared->scrub.opening) == 0);
	error = is_current(target) ? store_scrub_check_names(shared, ret_error) : -ECANCELED;
	if (!error)
		error = check_presence(target->path, ret_error);
	if (!error)
		error = store_db_open_in_passing(&target->file.db, target->path, ret_error);
	ASSERT(pthread_mutex_unlock(&shared->scrub.opening) == 0);
	/* This process has written or loaded the file, so it can't have a newer format. */
	if (error == -ENOTSUP)
		return error_set(ret_error, -EBADMSG, "%s is damaged: its header is wrong",
				 target->path);
	return error;
}

static int run_steps(struct target *target, struct error *ret_error)
{
	step_fn *const steps[] = {reread, check_structure, check_rows};
	int error = 0;

	for (size_t i = 0; !error && i < sizeof(steps) / sizeof(steps[0]); i++) {
		error = open_target(target, ret_error);
		if (error)
			break;
		error = steps[i](target, ret_error);
		store_db_close(&target->file.db);
		if (!error)
			store_scrub_rest(target->shared);
	}
	/* A database that the store has given up or changed says nothing about the disk. */
	if (is_current(target))
		return error;
	return is_retired(target) ? 0 : -ECANCELED;
}

/* It frees the target's path. */
static int check_target(struct target *target, struct error *ret_error)
{
	int error;

	target->wal = mem_printf("%s-wal", target->path);
	error = run_steps(target, ret_error);
	if (error == -EBADMSG) {
		store_scrub_pause(target->shared);
		error = run_steps(target, ret_error);
	}
	free(target->wal);
	free(target->path);
	return error;
}

/* ---- the databases ---- */

static int check_state(struct store_shared *shared, struct error *ret_error)
{
	struct target target = {.shared = shared,
				.path = store_dir_state(&shared->fixed->dir),
				.check_rows = check_state_row};

	return check_target(&target, ret_error);
}

static int check_tree(struct store_shared *shared, struct error *ret_error)
{
	struct target target = {.shared = shared, .check_rows = check_tree_rows};

	store_lock(shared);
	target.path = store_dir_tree(&shared->fixed->dir, shared->generation);
	target.end_zxid = shared->tree_zxid;
	store_unlock(shared);
	return check_target(&target, ret_error);
}

/* Make the target the segment that follows it. Return false if none begins up to last_zxid. */
static bool find_next_segment(struct target *target, zxid_t last_zxid)
{
	struct store_shared *shared = target->shared;
	size_t at = 0;
	bool is_found;

	store_lock(shared);
	while (at < shared->segment_count && shared->segments[at].first_zxid <= target->first_zxid)
		at++;
	is_found = at < shared->segment_count && shared->segments[at].first_zxid <= last_zxid;
	if (is_found) {
		target->first_zxid = shared->segments[at].first_zxid;
		target->path =
			store_dir_log(&shared->fixed->dir, shared->generation, target->first_zxid);
		target->end_zxid = at + 1 < shared->segment_count
					   ? shared->segments[at + 1].previous_zxid
					   : shared->durable_zxid;
	}
	store_unlock(shared);
	return is_found;
}

/* Segments that begin later are left to the next pass, or a busy log would never let this end. */
static int check_log(struct store_shared *shared, struct error *ret_error)
{
	struct target target = {.shared = shared, .check_rows = check_log_rows};
	zxid_t last_zxid;
	int error = 0;

	store_lock(shared);
	last_zxid = shared->durable_zxid;
	store_unlock(shared);
	while (!error && find_next_segment(&target, last_zxid))
		error = check_target(&target, ret_error);
	return error;
}

int store_scrub_pass(struct store_shared *shared, struct error *ret_error)
{
	const struct target whole = {.shared = shared};
	int error = check_state(shared, ret_error);

	if (!error)
		error = check_tree(shared, ret_error);
	if (!error)
		error = check_log(shared, ret_error);
	if (!error)
		error = store_scrub_check_names(shared, ret_error);
	return is_current(&whole) ? error : -ECANCELED;
}
