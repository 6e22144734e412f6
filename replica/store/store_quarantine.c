#include "replica/store/store_quarantine.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/store/data_dir.h"
#include "replica/store/store_repair.h"
#include "replica/store/store_tree.h"
#include "src/base/buf.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/msec.h"
#include "src/base/number.h"

enum { TIMES_SIZE_MAX = 4096 };

/* ---- the limit ---- */

/* The file has whole seconds. */
static msec_t now_in_whole_seconds_ms(void)
{
	return msec_wall() / 1000 * 1000;
}

/* A line that is missing or is no number counts as 1970. */
static struct store_repair_times read_times(const struct store_dir *dir)
{
	char *path = mem_printf("%s/repairs", dir->data);
	struct store_repair_times times = {0};
	char *text = NULL;
	size_t size;

	(void)disk_read_file(path, TIMES_SIZE_MAX, &text, &size); /* The file is usually missing. */
	for (char *at = text; at && times.count < STORE_REPAIRS_MAX; times.count++)
		times.last_ms[times.count] =
			1000 * number_min(number_max(strtoll(at, &at, 10), 0), INT64_MAX / 1000);
	free(text);
	free(path);
	return times;
}

int store_quarantine_check_limit(const struct store_dir *dir, struct error *ret_error)
{
	struct store_repair_times times = read_times(dir);

	if (store_repair_times_count_recent(&times, now_in_whole_seconds_ms()) < STORE_REPAIRS_MAX)
		return 0;
	return error_set(ret_error, -EBADMSG,
			 "this server has already replaced damaged data %d times in 24 hours: "
			 "replace the disk",
			 STORE_REPAIRS_MAX);
}

static int add_time(const struct store_dir *dir, struct error *ret_error)
{
	char *path = mem_printf("%s/repairs", dir->data);
	struct store_repair_times times = read_times(dir);
	msec_t now_ms = now_in_whole_seconds_ms();
	struct buf lines;
	int error;

	store_repair_times_add(&times, now_ms);
	buf_init(&lines, TIMES_SIZE_MAX);
	for (size_t i = 0; i < store_repair_times_count_recent(&times, now_ms); i++)
		buf_printf(&lines, "%" PRId64 "\n", times.last_ms[i] / 1000);
	buf_append(&lines, "", 1);
	error = data_dir_write_file(path, (const char *)lines.data);
	if (error)
		(void)error_set(ret_error, error, "%s: %s", path, strerror(-error));
	buf_release(&lines);
	free(path);
	return error;
}

/* ---- the files ---- */

/* Make the folder, or remove an earlier set of files from it. row is NULL for that of the log. */
static int prepare_folder(const struct store_dir *dir, const char *parent,
			  const struct store_state_row *row, struct error *ret_error)
{
	char *path = mem_printf("%s/" STORE_QUARANTINE_FOLDER, parent);
	struct store_dir kept = {
		.vfs = dir->vfs, .data = path, .log = mem_strdup(path), .data_fd = -1};
	char *state = store_dir_state(&kept);
	int error = data_dir_make(path);

	if (!error)
		error = data_dir_lock_new(path, &kept.data_fd);
	if (error)
		(void)error_set(ret_error, error, "%s: %s", path, strerror(-error));
	kept.log_fd = kept.data_fd;
	if (!error)
		error = store_dir_remove(&kept, state, ret_error);
	if (!error)
		error = store_dir_remove_void(&kept, 0, ret_error);
	if (!error && row)
		error = store_state_make(&kept, row, ret_error);
	free(state);
	store_dir_close(&kept);
	return error;
}

static bool has_data_to_lose(const struct store_state_row *row)
{
	struct standing_traits traits = standing_traits(row->standing);

	if (traits.is_given_up || (traits.is_blank && row->current_epoch == 0))
		return false;
	return !traits.is_confirmed || row->logged_zxid > 0 || row->segment_zxid > 0;
}

/* A member that has already given up reuses its generation, and so keeps its first set. */
int store_quarantine_begin(const struct store_dir *dir, struct store_state_db *state,
			   const struct store_state_row *known, struct error *ret_error)
{
	struct store_state_row row = *known;
	int error = 0;

	row.generation += !standing_traits(known->standing).is_given_up;
	row.base_zxid = row.segment_zxid = row.logged_zxid = 0;
	row.truncate_zxid = STORE_TRUNCATE_NONE;
	row.log_ends = 1;
	if (has_data_to_lose(known)) {
		row.standing = ZAB_DAMAGED;
		error = prepare_folder(dir, dir->log, NULL, ret_error);
		if (!error)
			error = prepare_folder(dir, dir->data, known, ret_error);
	}
	if (!error)
		error = store_dir_remove_generation(dir, row.generation, ret_error);
	if (!error)
		error = store_tree_make(dir, row.generation, 0, ret_error);
	if (!error)
		error = store_state_write(state, &row, ret_error);
	return error ? error : add_time(dir, ret_error);
}

int store_quarantine_finish(const struct store_dir *dir, const struct store_state_row *row,
			    struct error *ret_error)
{
	return store_dir_move_generation(dir, row->generation - 1, STORE_QUARANTINE_FOLDER,
					 ret_error);
}

int store_quarantine_refuse(const char *folder, struct error *ret_error)
{
	return error_set(ret_error, -ENODATA,
			 "%s has no data, because its server has given up damaged files: start it "
			 "in its ensemble, or run zkfsd --salvage; " STORE_DAMAGE_ADVICE,
			 folder);
}
