#include "replica/history/eraser.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

struct history_erase *history_erase_new(struct bytes path, zxid_t zxid)
{
	struct history_erase *erase = mem_alloc(sizeof(*erase) + bytes_size(path));

	memcpy(erase->bytes, path.data, bytes_size(path));
	erase->path = bytes_of(erase->bytes, bytes_size(path));
	erase->zxid = zxid;
	return erase;
}

void history_erases_free(struct list *erases)
{
	list_for_each_safe (erases, at)
		free(list_item(at, struct history_erase, link));
	list_init(erases);
}

void history_eraser_init(struct history_eraser *eraser)
{
	*eraser = (struct history_eraser){0};
	list_init(&eraser->erases);
	map_init(&eraser->by_path);
	history_records_init(&eraser->records);
}

void history_eraser_release(struct history_eraser *eraser)
{
	map_release(&eraser->by_path);
	history_erases_free(&eraser->erases);
	history_records_release(&eraser->records);
}

static bool concerns(const struct history_erase *erase, const struct history_file *file)
{
	return file->head.first_zxid <= erase->zxid && file->head.erased_zxid < erase->zxid;
}

bool history_erase_is_pending(const struct history_erase *erase,
			      const struct history_archive *archive)
{
	for (size_t i = 0; i < archive->count; i++)
		if (concerns(erase, &archive->files[i]))
			return true;
	return false;
}

static struct history_erase *find(const struct history_eraser *eraser, struct bytes path)
{
	struct map_entry *entry = map_find(&eraser->by_path, path);

	return entry ? map_item(entry, struct history_erase, by_path) : NULL;
}

static void add(struct history_eraser *eraser, struct history_erase *erase)
{
	struct history_erase *same = find(eraser, erase->path);

	list_append(&eraser->erases, &erase->link);
	if (!same)
		map_insert(&eraser->by_path, &erase->by_path, erase->path);
	else if (erase->zxid > same->zxid)
		same->zxid = erase->zxid;
}

void history_eraser_add(struct history_eraser *eraser, struct list *erases,
			const struct history_archive *archive)
{
	list_for_each_safe (erases, at) {
		struct history_erase *erase = list_item(at, struct history_erase, link);

		list_remove(at);
		if (!history_erase_is_pending(erase, archive)) {
			free(erase);
			continue;
		}
		if (list_is_empty(&eraser->erases) || erase->zxid > eraser->last_zxid)
			eraser->last_zxid = erase->zxid;
		add(eraser, erase);
		eraser->file = archive->files[0].number;
		eraser->extent = 0;
	}
}

/* 1 if the record's value has to go, else 0 or -EBADMSG. */
static int is_to_be_erased(const struct history_eraser *eraser, const struct history_entry *entry)
{
	struct history_record record;

	if (entry->is_erased || entry->kind == TREE_EDIT_CREATE)
		return 0;
	for (struct bytes path = entry->path;; path = zk_path_parent(path)) {
		const struct history_erase *erase = find(eraser, path);

		if (erase && history_entry_read_record(entry, &record) < 0)
			return -EBADMSG;
		if (erase && record.place.zxid <= erase->zxid)
			return 1;
		if (bytes_size(path) <= 1)
			return 0;
	}
}

/* Returns the number of values that were overwritten in memory, or -EBADMSG. */
static int erase_records(struct history_eraser *eraser)
{
	struct history_records *records = &eraser->records;
	struct buf *bytes = &records->bytes;
	int count = 0;

	for (size_t i = 0; i < records->count; i++) {
		const struct history_entry *entry = &records->entries[i];
		size_t block_at = (size_t)((const uint8_t *)entry->block.data - bytes->data);
		int result = is_to_be_erased(eraser, entry);

		if (result < 0)
			return result;
		if (result > 0)
			history_entry_erase(entry, bytes->data + block_at);
		count += result;
	}
	for (size_t at = 0; count > 0 && at < bytes->size;
	     at += history_block_size(bytes->data + at))
		history_block_set_crc(bytes->data + at, history_block_size(bytes->data + at));
	return count;
}

static int erase_extent(struct history_eraser *eraser, struct history_archive *archive,
			struct history_file *file)
{
	size_t extent = eraser->extent;
	int result = history_file_read_extent(file, extent, &eraser->records.bytes);

	if (result == 0)
		result = history_records_parse(&eraser->records);
	if (result == 0)
		result = erase_records(eraser);
	if (result <= 0)
		return result;
	archive->revision++;
	return history_file_rewrite_extent(file, extent, buf_bytes(&eraser->records.bytes));
}

/* The head must not claim more than is durable. */
static int finish_file(const struct history_eraser *eraser, struct history_file *file)
{
	if (fdatasync(file->fd) < 0)
		return -errno;
	file->head.erased_zxid = eraser->last_zxid;
	return history_file_write_head(file);
}

static bool has_work(const struct history_eraser *eraser, const struct history_file *file)
{
	return file->head.first_zxid <= eraser->last_zxid &&
	       file->head.erased_zxid < eraser->last_zxid;
}

static bool has_extent(const struct history_eraser *eraser, const struct history_file *file)
{
	return eraser->extent < file->extent_count &&
	       (eraser->extent == 0 ||
		file->extents[eraser->extent - 1].last_zxid <= eraser->last_zxid);
}

static void finish(struct history_eraser *eraser)
{
	log_info("history", "the erases up to zxid 0x%" PRIx64 " are complete in the history files",
		 (uint64_t)eraser->last_zxid);
	history_eraser_release(eraser);
	history_eraser_init(eraser);
}

/* A file in which the values cannot be overwritten is removed. */
bool history_eraser_step(struct history_eraser *eraser, struct history_archive *archive)
{
	struct history_file *file;
	int error = 0;

	if (list_is_empty(&eraser->erases))
		return false;
	if (archive->count > 0 && eraser->file < archive->files[0].number) {
		eraser->file = archive->files[0].number;
		eraser->extent = 0;
	}
	file = history_archive_file(archive, eraser->file);
	if (!file) {
		finish(eraser);
		return false;
	}
	if (has_work(eraser, file) && has_extent(eraser, file)) {
		error = erase_extent(eraser, archive, file);
		eraser->extent += !error;
	} else {
		if (has_work(eraser, file))
			error = finish_file(eraser, file);
		eraser->file += !error;
		eraser->extent = 0;
	}
	if (history_error_is_temporary(error))
		return false;
	if (error)
		history_archive_give_up(archive, file->number, error);
	return true;
}
