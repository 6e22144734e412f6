#include "replica/store/store_convert.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/msec.h"

enum {
	/* The rows in memory at a time. */
	BATCH_SIZE = 1 << 20,
	PROGRESS_INTERVAL_MS = 2000,
};

struct copy {
	struct store_tree_db *from;
	struct store_tree_db to;
	struct store_writeout *batch;
	int64_t row_count; /* written so far */
	msec_t reported_ms;
	/* store_tree_load would report a callback's error as damage, so it is kept here. */
	int error;
	struct error why;
};

/* ---- the copy ---- */

static void report_progress(struct copy *copy)
{
	int64_t total = copy->from->head.row_count;

	if (msec_monotonic() - copy->reported_ms < PROGRESS_INTERVAL_MS || total <= 0)
		return;
	copy->reported_ms = msec_monotonic();
	log_info("store", "converting the tree: %" PRId64 " of %" PRId64 " rows (%" PRId64 "%%)",
		 copy->row_count, total, copy->row_count * 100 / total);
}

static int write_batch(struct copy *copy)
{
	copy->error = store_tree_write(&copy->to, copy->batch, &copy->why);
	if (!copy->error)
		copy->row_count += (int64_t)copy->batch->count;
	store_writeout_free(copy->batch);
	copy->batch = store_writeout_new(copy->from->head.zxid, copy->from->head.digest);
	report_progress(copy);
	return copy->error;
}

static int copy_change(struct copy *copy, const struct tree_change *change)
{
	struct store_writeout *batch = copy->batch;

	store_writeout_add(batch, change);
	if (batch->bytes.size + batch->count * sizeof(*batch->changes) < BATCH_SIZE)
		return 0;
	return write_batch(copy);
}

static int copy_row(const struct tree_row *row, void *data)
{
	return copy_change(
		data, &(struct tree_change){.type = TREE_ZNODE_PUT, .is_new = true, .row = *row});
}

static int copy_session(session_id_t id, int32_t timeout_ms, void *data)
{
	return copy_change(data, &(struct tree_change){.type = TREE_SESSION_PUT,
						       .session_id = id,
						       .timeout_ms = timeout_ms});
}

static int copy_rows(struct copy *copy, struct error *ret_error)
{
	static const struct store_loader loader = {.row = copy_row, .session = copy_session};
	int error;

	copy->batch = store_writeout_new(copy->from->head.zxid, copy->from->head.digest);
	error = store_tree_load(copy->from, &loader, copy, ret_error);
	if (!error)
		error = write_batch(copy);
	store_writeout_free(copy->batch);
	if (!copy->error)
		return error;
	*ret_error = copy->why;
	return copy->error;
}

/* An operator may convert as root, and may have changed the mode of the original. */
static int copy_permissions(const char *from, const char *to, struct error *ret_error)
{
	struct stat status;

	if (stat(from, &status) < 0)
		return error_of_file(ret_error, from);
	if (geteuid() == 0 && chown(to, status.st_uid, status.st_gid) < 0)
		return error_of_file(ret_error, to);
	(void)chmod(to, status.st_mode & 0777); /* some file systems have no modes */
	return 0;
}

/* The copy is durable and closed when this returns. The count is set after a failure too. */
static int make_copy(struct store_tree_db *from, const struct store_dir *dir, const char *path,
		     int64_t *ret_row_count, struct error *ret_error)
{
	struct copy copy = {.from = from, .reported_ms = msec_monotonic()};
	int error = store_tree_make_at(dir, path, from->head.zxid, ret_error);

	if (!error)
		error = copy_permissions(from->db.path, path, ret_error);
	if (!error)
		error = store_tree_open_to_fill_at(&copy.to, dir, path, ret_error);
	if (!error)
		error = copy_rows(&copy, ret_error);
	if (!error)
		error = store_db_end_filling(&copy.to.db, ret_error);
	store_tree_close(&copy.to);
	*ret_row_count = copy.row_count;
	return error;
}

/* ---- the switch ---- */

/*
 * SQLite would apply the original's WAL to the copy. So the WAL is emptied into the original, and
 * is gone for good before the rename.
 */
static int replace(struct store_tree_db *tree, const struct store_dir *dir, const char *made,
		   const char *path, struct error *ret_error)
{
	int error = store_db_empty_wal(&tree->db, ret_error);

	if (error)
		return error;
	store_tree_close(tree);
	error = store_dir_remove_beside(dir, path, ret_error);
	if (!error && fsync(dir->data_fd) != 0)
		error = error_of_file(ret_error, dir->data);
	return error ? error : store_db_rename(made, path, dir->data_fd, ret_error);
}

/* The copy may be larger than the original, so the part that was written is extrapolated. */
static int explain_no_space(const char *path, const char *made, int64_t copied, int64_t total,
			    struct error *ret_error)
{
	char *wal = mem_printf("%s-wal", path);
	size_t size = disk_file_size(path) + disk_file_size(wal);
	size_t extrapolated =
		copied > 0 ? disk_file_size(made) / (size_t)copied * (size_t)total : 0;

	free(wal);
	return error_set(ret_error, -ENOSPC,
			 "%s can't be converted to format %d: no space left on the disk; the data "
			 "is unchanged, and the conversion needs about %zu MiB of free space",
			 path, STORE_TREE_FORMAT,
			 ((size > extrapolated ? size : extrapolated) >> 20) + 1);
}

int store_convert_tree(struct store_tree_db *tree, const struct store_dir *dir, uint32_t generation,
		       struct error *ret_error)
{
	char *made = store_dir_new_tree(dir);
	char *path = store_dir_tree(dir, generation);
	int64_t total = tree->head.row_count, copied = 0;
	struct error ignored;
	int error;

	log_info("store", "converting %s from format %d to format %d: %" PRId64 " rows", path,
		 tree->db.format, STORE_TREE_FORMAT, total);
	error = store_db_begin_writing(&tree->db, ret_error);
	if (!error)
		error = store_tree_finish_resync(tree, ret_error);
	if (!error)
		error = make_copy(tree, dir, made, &copied, ret_error);
	if (!error)
		error = replace(tree, dir, made, path, ret_error);
	if (error == -ENOSPC)
		error = explain_no_space(path, made, copied, total, ret_error);
	if (error)
		(void)store_dir_remove(dir, made, &ignored); /* or the next start removes it */
	if (!error)
		error = store_tree_open(tree, dir, generation, ret_error);
	if (!error)
		log_info("store", "the tree has format %d now", STORE_TREE_FORMAT);
	free(made);
	free(path);
	return error;
}
