#include "replica/history/cursor.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/log.h"

static void lock(const struct undo_log_cursor *cursor)
{
	ASSERT(!cursor->lock || pthread_mutex_lock(cursor->lock) == 0);
}

static void unlock(const struct undo_log_cursor *cursor)
{
	ASSERT(!cursor->lock || pthread_mutex_unlock(cursor->lock) == 0);
}

void undo_log_cursor_init(struct undo_log_cursor *cursor, struct undo_log_archive *archive,
			  pthread_mutex_t *lock)
{
	*cursor = (struct undo_log_cursor){.archive = archive, .lock = lock};
	undo_log_records_init(&cursor->records);
}

void undo_log_cursor_release(struct undo_log_cursor *cursor)
{
	undo_log_records_release(&cursor->records);
}

static int fail(const struct undo_log_cursor *cursor, uint32_t number, int error,
		struct error *ret_error)
{
	char *path = undo_log_file_path(cursor->archive->dir, number);

	(void)error_set(ret_error, -EIO, "the history file %s %s%s", strrchr(path, '/') + 1,
			error == -EBADMSG ? "is damaged" : "cannot be read: ",
			error == -EBADMSG ? "" : strerror(-error));
	free(path);
	return -EIO;
}

/* ---- seeking ---- */

static bool ends_too_early(zxid_t last_zxid, zxid_t zxid, bool is_forward)
{
	return is_forward ? last_zxid < zxid : last_zxid <= zxid;
}

static size_t find_extent(const struct undo_log_file *file, zxid_t zxid, bool is_forward)
{
	size_t low = 0, high = file->extent_count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (ends_too_early(file->extents[middle].last_zxid, zxid, is_forward))
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

int undo_log_cursor_seek(struct undo_log_cursor *cursor, zxid_t zxid, bool is_forward,
			 const uint32_t *key)
{
	const struct undo_log_archive *archive = cursor->archive;
	const struct undo_log_file *file, *last;
	int error = -ERANGE;

	cursor->is_forward = is_forward;
	cursor->has_key = key;
	cursor->key = key ? *key : 0;
	cursor->left = 0;
	lock(cursor);
	if (archive->count > 0 && (!is_forward || zxid > archive->files[0].head.first_zxid)) {
		file = archive->files;
		last = &archive->files[archive->count - 1];
		while (file < last &&
		       ends_too_early(undo_log_file_last_zxid(file), zxid, is_forward))
			file++;
		cursor->file = file->number;
		cursor->extent = (int64_t)find_extent(file, zxid, is_forward);
		cursor->last_file = last->number;
		error = 0;
	}
	unlock(cursor);
	return error;
}

/* ---- moving ---- */

/* The next extent of this file that may have a record for the cursor, or -ENOENT. */
static int search(struct undo_log_cursor *cursor, struct undo_log_file *file)
{
	int64_t count = (int64_t)file->extent_count;
	int64_t extent =
		!cursor->is_forward && cursor->extent >= count ? count - 1 : cursor->extent;

	if (extent < 0 || extent >= count)
		return -ENOENT;
	if (!cursor->has_key)
		return (int)extent;
	return undo_log_file_search(file,
				    &(struct undo_log_search){.key = cursor->key,
							      .extent = (uint32_t)extent,
							      .is_forward = cursor->is_forward});
}

static int read_extent(struct undo_log_cursor *cursor, const struct undo_log_file *file,
		       size_t extent)
{
	if (cursor->has_records && cursor->is_records_final &&
	    cursor->records_file == file->number && cursor->records_extent == extent &&
	    cursor->revision == cursor->archive->revision)
		return 0;
	cursor->has_records = false;
	cursor->records_file = file->number;
	cursor->records_extent = extent;
	cursor->is_records_final = file->is_sealed || extent + 1 < file->extent_count;
	cursor->revision = cursor->archive->revision;
	return undo_log_file_read_extent(file, extent, &cursor->records.bytes);
}

static void log_read_error(struct undo_log_cursor *cursor, int error)
{
	struct undo_log_file *file;

	lock(cursor);
	file = undo_log_archive_file(cursor->archive, cursor->file);
	if (file && !file->has_logged_error) {
		file->has_logged_error = true;
		log_warn("history", "%s: %s; requests that need this part of the history fail",
			 file->path, error == -EBADMSG ? "the file is damaged" : strerror(-error));
	}
	unlock(cursor);
}

/* Make the next extent of the current file the current one. -ENOENT: there is none. */
static int step_in_file(struct undo_log_cursor *cursor)
{
	struct undo_log_file *file;
	int extent, error;

	lock(cursor);
	file = undo_log_archive_file(cursor->archive, cursor->file);
	extent = file ? search(cursor, file) : -ERANGE;
	error = extent < 0 ? extent : read_extent(cursor, file, (size_t)extent);
	unlock(cursor);
	if (!error && !cursor->has_records)
		error = undo_log_records_parse(&cursor->records);
	if (error == -EBADMSG || error == -EIO)
		log_read_error(cursor, error);
	if (error)
		return error;
	cursor->has_records = true;
	cursor->extent = extent + (cursor->is_forward ? 1 : -1);
	cursor->left = cursor->records.count;
	cursor->read_size += cursor->records.bytes.size;
	return 0;
}

int undo_log_cursor_next(struct undo_log_cursor *cursor, const struct undo_log_entry **ret_entry,
			 struct error *ret_error)
{
	while (cursor->left == 0) {
		int error = step_in_file(cursor);

		if (error == -ERANGE)
			return cursor->is_forward ? error : 0;
		if (error == -ENOENT && cursor->is_forward && cursor->file == cursor->last_file)
			return 0;
		if (error == -ENOENT) {
			cursor->file = cursor->is_forward ? cursor->file + 1 : cursor->file - 1;
			cursor->extent = cursor->is_forward ? 0 : INT64_MAX;
		} else if (error) {
			return fail(cursor, cursor->file, error, ret_error);
		}
	}
	cursor->left--;
	*ret_entry = &cursor->records
			      .entries[cursor->is_forward ? cursor->records.count - 1 - cursor->left
							  : cursor->left];
	return 1;
}

int undo_log_cursor_read(struct undo_log_cursor *cursor, const struct undo_log_entry *entry,
			 struct undo_log_record *ret_record, struct error *ret_error)
{
	int error = undo_log_entry_read_record(entry, ret_record);

	return error ? fail(cursor, cursor->records_file, error, ret_error) : 0;
}

/* ---- times ---- */

/* The last zxid of the last extent that has a record of that time or earlier. */
static zxid_t bound_by_time(const struct undo_log_archive *archive, msec_t time_ms)
{
	for (size_t i = archive->count; i-- > 0;) {
		const struct undo_log_file *file = &archive->files[i];

		for (size_t at = file->extent_count; file->earliest_ms <= time_ms && at-- > 0;)
			if (file->extents[at].earliest_ms <= time_ms)
				return file->extents[at].last_zxid;
	}
	return archive->files[0].head.first_zxid;
}

/* Leaders' clocks differ and can be set back, so times are not in order. */
int undo_log_cursor_find_time(struct undo_log_cursor *cursor, msec_t time_ms, zxid_t *ret_zxid,
			      struct error *ret_error)
{
	const struct undo_log_entry *entry;
	struct undo_log_record record;
	const struct undo_log_gap *gap;
	struct undo_log_span span;
	zxid_t zxid = -1;
	int result;

	lock(cursor);
	if (undo_log_archive_span(cursor->archive, &span) && time_ms >= span.first_ms)
		zxid = bound_by_time(cursor->archive, time_ms);
	unlock(cursor);
	result = zxid < 0 ? -ERANGE : undo_log_cursor_seek(cursor, zxid, false, NULL);
	if (result < 0)
		return result;
	*ret_zxid = span.first_zxid;
	while ((result = undo_log_cursor_next(cursor, &entry, ret_error)) > 0) {
		if (undo_log_cursor_read(cursor, entry, &record, ret_error) < 0)
			return -EIO;
		if (record.place.zxid > span.first_zxid && record.time_ms > time_ms)
			continue;
		if (record.place.zxid <= span.first_zxid)
			return 0;
		gap = undo_log_span_find_gap(&span, record.place.zxid);
		if (gap ? time_ms < gap->to_ms : record.txn_type == UNDO_LOG_TXN_BRIDGE)
			return -ERANGE;
		*ret_zxid = gap ? gap->to_zxid : record.place.zxid;
		return 0;
	}
	return result;
}
