/* A start finds the files that lead to the stored tree, from the newest to the oldest. */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/history/archive.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"

/* A read error must last this long before it costs any history. */
enum { READ_TRIES = 5, READ_PAUSE_US = 500000 };

static int compare_numbers(const void *a, const void *b)
{
	uint32_t first = *(const uint32_t *)a, second = *(const uint32_t *)b;

	return (first > second) - (first < second);
}

struct undo_log_numbers undo_log_list_files(const char *dir)
{
	struct undo_log_numbers numbers = {0};
	DIR *stream = disk_open_dir(dir);
	struct dirent *entry;
	uint32_t number;

	if (!stream)
		return (struct undo_log_numbers){.error = -errno};
	for (errno = 0; (entry = readdir(stream)); errno = 0) {
		if (!undo_log_file_parse_name(entry->d_name, &number))
			continue;
		numbers.items =
			mem_grow(numbers.items, numbers.count, &numbers.capacity, sizeof(number));
		numbers.items[numbers.count++] = number;
	}
	numbers.error = -errno;
	(void)closedir(stream); /* It was only read. */
	if (numbers.count > 0)
		qsort(numbers.items, numbers.count, sizeof(number), compare_numbers);
	return numbers;
}

/* Removes the files that the archive does not hold; all of them without an archive. */
static bool remove_others(const char *dir, const struct undo_log_archive *archive)
{
	struct undo_log_numbers numbers = undo_log_list_files(dir);

	for (size_t i = 0; i < numbers.count; i++) {
		char *path = undo_log_file_path(dir, numbers.items[i]);

		if (!archive || !undo_log_archive_file(archive, numbers.items[i]))
			(void)unlink(path); /* Every start tries again. */
		free(path);
	}
	free(numbers.items);
	return numbers.count > 0;
}

bool undo_log_remove_files(const char *dir)
{
	return remove_others(dir, NULL);
}

struct loading {
	struct undo_log_archive *archive;
	const struct undo_log_target *target;
};

static bool visit_block(const struct undo_log_block *block, void *data)
{
	const struct loading *loading = data;
	const struct undo_log_target *target = loading->target;
	struct undo_log_author author;
	struct undo_log_entry entry;

	for (size_t at = UNDO_LOG_BLOCK_HEAD_SIZE;
	     target->on_author && undo_log_entry_read(block->bytes, at, &entry) == 0;
	     at = entry.end)
		if (entry.kind == UNDO_LOG_ENTRY_AUTHOR &&
		    undo_log_entry_read_author(&entry, &author) == 0)
			target->on_author(&author, target->data);
	loading->archive->end = *block;
	return block->is_checkpoint && block->last_zxid == target->zxid &&
	       block->digest == target->digest;
}

/* -ERANGE: the file begins after the checkpoint. -ENOENT: it is missing, or has no checkpoint. */
static int load_last(struct undo_log_archive *archive, const struct undo_log_target *target,
		     uint32_t number, bool *ret_may_be_earlier)
{
	struct loading loading = {archive, target};
	struct undo_log_file file;
	int error = undo_log_file_open(&file, archive->dir, number, target->is_writable);

	*ret_may_be_earlier = error || file.head.first_zxid >= target->zxid;
	if (!error && file.head.first_zxid > target->zxid)
		error = -ERANGE;
	if (!error)
		error = undo_log_file_load_until(&file, visit_block, &loading);
	if (!error && target->is_writable)
		error = undo_log_file_cut(&file);
	if (error == -EIO && target->is_writable)
		log_warn("history", "%s: %s", file.path, strerror(-error));
	if (error)
		undo_log_file_close(&file);
	else
		undo_log_archive_prepend(archive, &file);
	return error;
}

static bool is_temporary(int error, bool is_last_try)
{
	return undo_log_error_is_temporary(error) || (error == -EIO && !is_last_try);
}

static int load_previous(struct undo_log_archive *archive, bool is_writable, bool is_last_try)
{
	const struct undo_log_file *next = &archive->files[0];
	struct undo_log_file file;
	int error = undo_log_file_open(&file, archive->dir, next->number - 1, is_writable);

	if (!error)
		error = undo_log_file_load_sealed(&file);
	if (!error && undo_log_file_last_zxid(&file) != next->head.first_zxid)
		error = -EBADMSG;
	if (error && error != -ENOENT && !is_temporary(error, is_last_try) && is_writable)
		log_warn("history", "%s: %s; the history up to this file is discarded", file.path,
			 error == -EBADMSG ? "the file is damaged" : strerror(-error));
	if (error)
		undo_log_file_close(&file);
	else
		undo_log_archive_prepend(archive, &file);
	return error;
}

/* Returns only a temporary error. Any other error is where the history begins. */
static int load_files(struct undo_log_archive *archive, const struct undo_log_target *target,
		      const struct undo_log_numbers *numbers, bool is_last_try)
{
	bool may_be_earlier = true;
	int error = numbers->error;

	for (size_t i = numbers->count;
	     i > 0 && archive->count == 0 && may_be_earlier && !is_temporary(error, is_last_try);
	     i--)
		error = load_last(archive, target, numbers->items[i - 1], &may_be_earlier);
	while (archive->count > 0 && !error)
		error = load_previous(archive, target->is_writable, is_last_try);
	return is_temporary(error, is_last_try) ? error : 0;
}

/* A start cannot tell a long stop from a clock that is ahead, so it reports what expires. */
static void tend_at_start(struct undo_log_archive *archive)
{
	uint32_t first = archive->count > 0 ? archive->files[0].number : 0;

	undo_log_archive_tend(archive);
	if (archive->origin == UNDO_LOG_EXPIRED && archive->count > 0)
		log_warn("history",
			 "%" PRIu32 " history files, up to zxid 0x%" PRIx64
			 ", have expired while the server was stopped, according to the clock",
			 archive->files[0].number - first,
			 (uint64_t)archive->files[0].head.first_zxid);
}

int undo_log_archive_load(struct undo_log_archive *archive, const struct undo_log_target *target)
{
	struct undo_log_numbers numbers = undo_log_list_files(archive->dir);
	int error;

	ASSERT(archive->count == 0);
	error = load_files(archive, target, &numbers, false);
	for (int tries = 2; error == -EIO; tries++) {
		undo_log_archive_unload(archive);
		(void)usleep(READ_PAUSE_US); /* A shorter pause does no harm. */
		free(numbers.items);
		numbers = undo_log_list_files(archive->dir);
		error = load_files(archive, target, &numbers, tries == READ_TRIES);
	}
	if (error) {
		undo_log_archive_unload(archive);
		free(numbers.items);
		return error;
	}
	if (archive->count > 0) {
		archive->next_number = archive->files[archive->count - 1].number + 1;
	} else {
		archive->end = (struct undo_log_block){.last_zxid = -1};
		archive->next_number +=
			numbers.count > 0 ? numbers.items[numbers.count - 1] + 2 : 1;
	}
	archive->origin = UNDO_LOG_STARTED;
	archive->is_loaded = target->is_writable;
	if (target->is_writable && remove_others(archive->dir, archive) && archive->count == 0)
		log_warn("history",
			 "the history in %s does not lead to the stored tree, and is discarded",
			 archive->dir);
	tend_at_start(archive);
	free(numbers.items);
	return archive->count > 0;
}
