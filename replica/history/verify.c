/*
 * Only the history up to the stored tree has to be intact. A crash may have torn what follows, and
 * a start records that part again.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/history/archive.h"
#include "replica/history/records.h"
#include "src/base/disk.h"
#include "src/base/log.h"

static int check_sealed(struct undo_log_file *file)
{
	struct undo_log_records records;
	int error = undo_log_file_check_pages(file);

	undo_log_records_init(&records);
	for (size_t i = 0; !error && i < file->extent_count; i++) {
		error = undo_log_file_read_extent(file, i, &records.bytes);
		if (!error)
			error = undo_log_records_parse(&records);
	}
	undo_log_records_release(&records);
	return error;
}

static bool reaches_tree(const struct undo_log_block *block, void *data)
{
	const zxid_t *tree_zxid = data;

	return block->last_zxid > *tree_zxid ||
	       (block->last_zxid == *tree_zxid && block->is_checkpoint);
}

/* Return 1 if the file reaches the tree or is the newest, 0 if another follows, or an error. */
static int check_unloaded(const char *dir, uint32_t number, bool is_newest, zxid_t tree_zxid)
{
	struct undo_log_file file;
	int result = undo_log_file_open(&file, dir, number, false);
	bool is_incomplete = file.fd >= 0 && disk_file_size(file.path) < UNDO_LOG_FILE_HEAD_SIZE;

	if (result == 0) {
		result = undo_log_file_load_until(&file, reaches_tree, &tree_zxid);
		is_incomplete = result == -ENOENT;
	}
	undo_log_file_close(&file);
	if (result == 0 || (is_newest && is_incomplete))
		return 1;
	result = undo_log_file_open(&file, dir, number, false);
	if (result == 0)
		result = undo_log_file_load_sealed(&file);
	if (result == 0)
		result = check_sealed(&file);
	undo_log_file_close(&file);
	return result;
}

static int refuse(const char *dir, uint32_t number, int error, struct error *ret_error)
{
	char *path = undo_log_file_path(dir, number);

	if (error == -EBADMSG || error == -ENOENT)
		error = error_set(ret_error, -EBADMSG, "%s is %s, which affects only the history",
				  path, disk_exists(path) ? "damaged" : "missing");
	else
		(void)error_set(ret_error, error, "%s: %s", path, strerror(-error));
	free(path);
	return error;
}

/* The load has checked the blocks of the last file, and stopped at the first that did not fit. */
static int check_loaded(struct undo_log_archive *archive, uint32_t oldest_number,
			struct error *ret_error)
{
	for (size_t i = 0; i + 1 < archive->count; i++) {
		int error = check_sealed(&archive->files[i]);

		if (error)
			return refuse(archive->dir, archive->files[i].number, error, ret_error);
	}
	if (archive->files[0].number > oldest_number)
		return refuse(archive->dir, archive->files[0].number - 1, -EBADMSG, ret_error);
	return 0;
}

/* Intact files can end before the tree, as after a crash that followed a snapshot. */
static int find_cause(const char *dir, const struct undo_log_numbers *numbers, zxid_t tree_zxid,
		      struct error *ret_error)
{
	int result = 0;

	for (size_t i = 0; result == 0 && i < numbers->count; i++) {
		uint32_t number = numbers->items[0] + (uint32_t)i;

		result = check_unloaded(dir, number, i + 1 == numbers->count, tree_zxid);
		if (result < 0)
			return refuse(dir, number, result, ret_error);
	}
	log_warn("history",
		 "the history in %s does not lead to the stored tree, so a start will discard it",
		 dir);
	return 0;
}

int undo_log_verify_files(const char *dir, zxid_t tree_zxid, uint64_t tree_digest,
			  struct error *ret_error)
{
	const struct undo_log_target target = {.zxid = tree_zxid, .digest = tree_digest};
	struct undo_log_numbers numbers = undo_log_list_files(dir);
	struct undo_log_archive archive;
	int result;

	undo_log_archive_init(&archive, &(struct undo_log_options){.dir = dir});
	result = numbers.error ? numbers.error : undo_log_archive_load(&archive, &target);
	if (result < 0)
		(void)error_set(ret_error, result, "%s: %s", dir, strerror(-result));
	else if (numbers.count > 0)
		result = result > 0 ? check_loaded(&archive, numbers.items[0], ret_error)
				    : find_cause(dir, &numbers, tree_zxid, ret_error);
	undo_log_archive_release(&archive);
	free(numbers.items);
	return result < 0 ? result : 0;
}
