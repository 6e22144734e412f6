/*
 * Only the history up to the stored tree has to be intact. A crash may have torn what follows, and
 * a start records that part again.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/history/archive.h"
#include "replica/history/records.h"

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

/* Return 1 if the file reaches the tree or is the newest, 0 if the next one follows, or an error. */
static int check_file(const char *dir, uint32_t number, bool is_newest, zxid_t tree_zxid)
{
	struct undo_log_file file;
	int result = undo_log_file_open(&file, dir, number, false);
	bool is_open = result == 0;

	if (is_open)
		result = undo_log_file_load_until(&file, reaches_tree, &tree_zxid);
	undo_log_file_close(&file);
	if (result == 0 || (is_open && is_newest && result == -ENOENT))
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
				  path, error == -ENOENT ? "missing" : "damaged");
	else
		(void)error_set(ret_error, error, "%s: %s", path, strerror(-error));
	free(path);
	return error;
}

int undo_log_verify_files(const char *dir, zxid_t tree_zxid, struct error *ret_error)
{
	struct undo_log_numbers numbers = undo_log_list_files(dir);
	int result = numbers.error;

	if (result < 0)
		return error_set(ret_error, result, "%s: %s", dir, strerror(-result));
	for (size_t i = 0; result == 0 && i < numbers.count; i++) {
		uint32_t number = numbers.items[0] + (uint32_t)i;

		result = check_file(dir, number, i + 1 == numbers.count, tree_zxid);
		if (result < 0)
			result = refuse(dir, number, result, ret_error);
	}
	free(numbers.items);
	return result < 0 ? result : 0;
}
