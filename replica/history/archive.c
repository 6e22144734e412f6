#include "replica/history/archive.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"

enum {
	/* History is removed a file at a time: this share of its size, or of its duration. */
	FILES_BY_SIZE = 32,
	FILES_BY_AGE = 16,
	FILE_SIZE_MAX = 256 << 20,
	DISK_BLOCK_SIZE = 4096,
	DEFAULT_DISK_SHARE = 10,
	/* History leaves this much of the disk free: more than that of the store's first warning.
	 */
	RESERVE_DISK_SHARE = 8,
	RESERVE_SIZE_MAX = 1 << 30,
	RETRY_MS = 10000,
};

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static struct undo_log_file *last_file(const struct undo_log_archive *archive)
{
	return archive->count > 0 ? &archive->files[archive->count - 1] : NULL;
}

struct undo_log_file *undo_log_archive_file(const struct undo_log_archive *archive, uint32_t number)
{
	uint32_t at = archive->count > 0 ? number - archive->files[0].number : 0;

	return at < archive->count ? &archive->files[at] : NULL;
}

/* No file is created in or removed from a directory that has taken the place of ours. */
static bool owns_dir(const struct undo_log_archive *archive)
{
	return !archive->owns_dir || archive->owns_dir(archive->data);
}

static uint64_t size_on_disk(const struct undo_log_file *file)
{
	return (undo_log_file_size(file) + DISK_BLOCK_SIZE - 1) / DISK_BLOCK_SIZE * DISK_BLOCK_SIZE;
}

static uint64_t total_size(const struct undo_log_archive *archive)
{
	const struct undo_log_file *last = last_file(archive);

	return archive->sealed_size + (last && !last->is_sealed ? size_on_disk(last) : 0);
}

static void begin_after(struct undo_log_span *span, const struct undo_log_gap *gap)
{
	span->first_zxid = gap->to_zxid;
	span->first_ms = gap->to_ms;
}

static void add_gap(struct undo_log_span *span, const struct undo_log_gap *gap)
{
	if (gap->from_zxid < span->first_zxid) { /* A part of its bridge was removed. */
		begin_after(span, gap);
		return;
	}
	if (span->gap_count == UNDO_LOG_GAP_COUNT_MAX) {
		begin_after(span, &span->gaps[0]);
		span->origin = UNDO_LOG_SNAPSHOT;
		memmove(span->gaps, span->gaps + 1, --span->gap_count * sizeof(*gap));
	}
	span->gaps[span->gap_count++] = *gap;
}

static void add_to_span(struct undo_log_span *span, const struct undo_log_file *file)
{
	if (file->set_back_zxid != 0) {
		span->set_back_zxid = file->set_back_zxid;
		span->set_back_ms = file->set_back_ms;
	}
	/* The history began while the clock was ahead. */
	if (span->first_ms > msec_wall())
		span->first_ms = number_min(span->first_ms, file->earliest_ms);
	for (size_t i = 0; i < file->gap_count; i++)
		add_gap(span, &file->gaps[i]);
}

bool undo_log_archive_span(const struct undo_log_archive *archive, struct undo_log_span *ret_span)
{
	*ret_span = (struct undo_log_span){.origin = archive->origin};
	if (archive->count == 0)
		return false;
	ASSERT(archive->files);
	*ret_span = (struct undo_log_span){
		.first_zxid = archive->files[0].head.first_zxid,
		.last_zxid = archive->end.last_zxid,
		.first_ms = archive->files[0].head.first_ms,
		.origin = archive->was_overrun ? UNDO_LOG_OVERRUN : archive->files[0].head.origin,
		.size = total_size(archive),
		.last_ms = archive->end.last_ms,
	};
	for (size_t i = 0; i < archive->count; i++)
		add_to_span(ret_span, &archive->files[i]);
	return true;
}

/* ---- removing ---- */

static void remove_oldest(struct undo_log_archive *archive, size_t count,
			  enum undo_log_origin origin)
{
	ASSERT(count <= archive->count && (count == 0 || archive->files));
	for (size_t i = 0; i < count; i++) {
		struct undo_log_file *file = &archive->files[i];

		if (file->is_sealed)
			archive->sealed_size -= least(size_on_disk(file), archive->sealed_size);
		if (owns_dir(archive))
			(void)unlink(file->path); /* The next start removes a file that stays. */
		undo_log_file_close(file);
	}
	archive->count -= count;
	archive->origin = origin;
	archive->was_overrun = false;
	if (archive->count == 0) {
		archive->sealed_size = 0;
		archive->next_number++; /* No file that stayed can pass for a predecessor. */
		return;
	}
	memmove(archive->files, archive->files + count, archive->count * sizeof(*archive->files));
	archive->files[0].head.origin = origin;
	(void)undo_log_file_write_head(&archive->files[0]); /* It only explains the span. */
}

void undo_log_archive_give_up(struct undo_log_archive *archive, uint32_t number, int error)
{
	const struct undo_log_file *file = undo_log_archive_file(archive, number);

	if (!file)
		return;
	log_warn("history", "%s: %s; the history up to this file is discarded", file->path,
		 error == -EBADMSG ? "the file is damaged" : strerror(-error));
	remove_oldest(archive, (size_t)(file - archive->files) + 1,
		      error == -ENOSPC || error == -EDQUOT ? UNDO_LOG_NO_SPACE : UNDO_LOG_LOST);
	if (archive->count == 0)
		archive->retry_ms = msec_monotonic() + RETRY_MS;
}

static void keep_within_limit(struct undo_log_archive *archive)
{
	enum undo_log_origin origin = archive->is_disk_low ? UNDO_LOG_NO_SPACE : UNDO_LOG_FULL;

	while (archive->count > 0 && total_size(archive) > archive->limit)
		remove_oldest(archive, 1, origin);
}

/* ---- appending ---- */

/* A start looks for its checkpoint in the last file, and the one before may be gone by then. */
static int repeat_checkpoint(struct undo_log_file *file, const struct undo_log_block *end)
{
	struct undo_log_block_writer writer = {.head = *end};
	struct undo_log_block block;
	struct buf buf;
	int error;

	buf_init(&buf, UNDO_LOG_BLOCK_HEAD_SIZE);
	undo_log_block_begin(&writer, &buf);
	writer.head.is_checkpoint = true;
	writer.head.digest = end->digest;
	undo_log_block_end(&writer);
	undo_log_block_set_crc(buf.data, buf.size);
	ASSERT(undo_log_block_read(buf_bytes(&buf), &block) == 0);
	error = undo_log_file_note_block(file, &block);
	if (!error)
		error = undo_log_file_write_noted(file, block.bytes);
	buf_release(&buf);
	return error;
}

static void give_up_on(struct undo_log_archive *archive, int error)
{
	if (error)
		undo_log_archive_give_up(archive, last_file(archive)->number, error);
}

/* False after a temporary error. Any other error is left to the caller. */
static bool create_file(struct undo_log_archive *archive, struct undo_log_file *file,
			int *ret_error)
{
	const struct undo_log_file_head head = {
		.first_zxid = archive->end.last_zxid,
		.first_ms = archive->end.last_ms,
		.created_ms = undo_log_archive_now_ms(archive),
		.origin = archive->count > 0 ? UNDO_LOG_LOST : archive->origin,
	};
	bool has_warned = archive->lacks_next_file;

	*ret_error = undo_log_file_create(file, archive->dir, archive->next_number, archive->mode,
					  &head);
	archive->lacks_next_file = file->fd < 0 && undo_log_error_is_temporary(*ret_error);
	if (!archive->lacks_next_file)
		return true;
	if (!has_warned)
		log_warn("history", "%s: %s; %s until this file can be created", file->path,
			 strerror(-*ret_error),
			 archive->count > 0 ? "the previous file grows" : "no history is kept");
	undo_log_file_close(file);
	return false;
}

/* The last file is sealed only once it has a successor. */
static void add_file(struct undo_log_archive *archive)
{
	struct undo_log_file file, *last = last_file(archive);
	int error;

	if (!owns_dir(archive) || !create_file(archive, &file, &error))
		return;
	if (!error && last) {
		error = undo_log_file_seal(last);
		archive->sealed_size += size_on_disk(last);
		undo_log_direct_pass_buffer(&last->direct, &file.direct);
	}
	if (!error && archive->end.is_checkpoint)
		error = repeat_checkpoint(&file, &archive->end);
	archive->files = mem_grow(archive->files, archive->count, &archive->capacity, sizeof(file));
	archive->files[archive->count++] = file;
	archive->next_number++;
	archive->is_dir_dirty = true;
	give_up_on(archive, error);
}

static void add_first_file(struct undo_log_archive *archive)
{
	if (archive->limit < DISK_BLOCK_SIZE)
		archive->origin = archive->is_disk_low ? UNDO_LOG_NO_SPACE : UNDO_LOG_FULL;
	else if (msec_monotonic() >= archive->retry_ms)
		add_file(archive);
}

static bool is_full(const struct undo_log_archive *archive, const struct undo_log_file *file)
{
	return undo_log_file_size(file) >= least(archive->limit / FILES_BY_SIZE, FILE_SIZE_MAX) &&
	       undo_log_file_size(file) >= UNDO_LOG_BLOCK_SIZE;
}

static void report_cost_of_gap(const struct undo_log_archive *archive)
{
	struct undo_log_span span;

	if (!undo_log_archive_span(archive, &span) || span.gap_count == 0)
		log_warn("history", "the history before the snapshot is gone: %s",
			 undo_log_origin_text(span.origin));
	else if (span.origin == UNDO_LOG_SNAPSHOT &&
		 span.first_zxid > archive->files[0].head.first_zxid)
		log_warn("history",
			 "the history has more than %d gaps, and now begins at zxid 0x%llx",
			 UNDO_LOG_GAP_COUNT_MAX, (unsigned long long)span.first_zxid);
}

/* Appends blocks with one write, as long as they go into one file. Returns their size. */
static size_t append_run(struct undo_log_archive *archive, uint8_t *bytes, size_t size)
{
	struct undo_log_file *file = last_file(archive);
	struct undo_log_block block;
	size_t at = 0;
	int error = 0;

	do {
		ASSERT(undo_log_block_read(bytes_of(bytes + at, size - at), &block) == 0);
		if (at > 0 && block.is_beginning)
			break;
		undo_log_block_set_crc(bytes + at, bytes_size(block.bytes));
		if (file)
			error = undo_log_file_note_block(file, &block);
		archive->end = block;
		at += bytes_size(block.bytes);
	} while (at < size && !error && !block.ends_gap && !(file && is_full(archive, file)));
	if (!error)
		keep_within_limit(archive);
	if (!error && archive->count > 0)
		error = undo_log_file_write_noted(last_file(archive), bytes_of(bytes, at));
	give_up_on(archive, error);
	if (archive->end.ends_gap)
		report_cost_of_gap(archive);
	return at;
}

void undo_log_archive_append(struct undo_log_archive *archive, struct buf *chunk)
{
	for (size_t at = 0; archive->is_loaded && at < chunk->size;) {
		struct undo_log_block block;

		ASSERT(undo_log_block_read(bytes_of(chunk->data + at, chunk->size - at), &block) ==
		       0);
		if (block.is_beginning) {
			remove_oldest(archive, archive->count, block.origin);
			archive->was_overrun = block.origin == UNDO_LOG_LOST;
			archive->end = (struct undo_log_block){.last_zxid = block.base_zxid,
							       .last_ms = block.base_ms};
		}
		if (archive->count == 0)
			add_first_file(archive);
		else if (is_full(archive, last_file(archive)))
			add_file(archive);
		at += append_run(archive, chunk->data + at, chunk->size - at);
	}
}

int undo_log_archive_take_dirty(struct undo_log_archive *archive, uint32_t *ret_number)
{
	uint32_t number;
	int fd;

	/* A failed sync removes files, so the loop goes by their numbers. */
	for (struct undo_log_file *file = archive->count > 0 ? archive->files : NULL; file;
	     file = undo_log_archive_file(archive, number + 1)) {
		number = file->number;
		if (!file->is_dirty)
			continue;
		file->is_dirty = false;
		/* ThreadSanitizer would take a duplicate for a socket that libuv has closed. */
		fd = open(file->path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
		if (fd >= 0) {
			*ret_number = number;
			return fd;
		}
		if (fdatasync(file->fd) < 0 && errno != EINVAL)
			undo_log_archive_fail_sync(archive, number, -errno);
	}
	if (!archive->is_dir_dirty || archive->count == 0)
		return -1;
	fd = open(archive->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	archive->is_dir_dirty = fd < 0;
	*ret_number = last_file(archive)->number;
	return fd;
}

void undo_log_archive_fail_sync(struct undo_log_archive *archive, uint32_t number, int error)
{
	struct undo_log_file *file = undo_log_archive_file(archive, number);

	if (file && undo_log_error_is_temporary(error))
		file->is_dirty = archive->is_dir_dirty = true;
	else
		undo_log_archive_give_up(archive, number, error);
}

/* ---- limits ---- */

static void set_limit(struct undo_log_archive *archive)
{
	uint64_t wanted = archive->size_max ? archive->size_max : UNDO_LOG_DEFAULT_SIZE_MAX;
	uint64_t disk_size, available, reserve;
	bool was_low = archive->is_disk_low;
	struct statvfs disk;

	archive->limit = wanted;
	if (statvfs(archive->dir, &disk) != 0 || disk.f_blocks == 0)
		return;
	disk_size = (uint64_t)disk.f_blocks * disk.f_frsize;
	available = (uint64_t)disk.f_bavail * disk.f_frsize + total_size(archive);
	reserve = least(disk_size / RESERVE_DISK_SHARE, RESERVE_SIZE_MAX);
	if (archive->size_max == 0)
		wanted = least(wanted, disk_size / DEFAULT_DISK_SHARE);
	archive->limit = least(wanted, available - least(reserve, available));
	/* The warning comes when history first loses something, and again after a clear recovery.
	 */
	if (archive->limit == wanted)
		archive->is_disk_low = false;
	else if (total_size(archive) + DISK_BLOCK_SIZE > archive->limit - archive->limit / 8)
		archive->is_disk_low = true;
	if (archive->is_disk_low && !was_low)
		log_warn("history",
			 "the disk of %s is low on free space: history is shortened to leave %llu "
			 "MiB free",
			 archive->dir, (unsigned long long)(reserve >> 20));
}

static bool is_older(const struct undo_log_archive *archive, const struct undo_log_file *file,
		     msec_t age_ms)
{
	return file->date_ms < undo_log_archive_now_ms(archive) - age_ms;
}

static bool is_removed(const struct undo_log_file *file)
{
	struct stat status;

	return fstat(file->fd, &status) == 0 && status.st_nlink == 0;
}

void undo_log_archive_tend(struct undo_log_archive *archive)
{
	if (!archive->is_loaded)
		return;
	undo_log_archive_follow_clock(archive);
	set_limit(archive);
	if (archive->count > 0 && is_removed(last_file(archive)))
		give_up_on(archive, -ENOENT);
	if (archive->count > 0 && last_file(archive)->earliest_ms != INT64_MAX &&
	    is_older(archive, last_file(archive), archive->retain_ms / FILES_BY_AGE))
		add_file(archive);
	/* A file has no change that is newer than its successor. */
	while (archive->count > 1 && is_older(archive, &archive->files[1], archive->retain_ms))
		remove_oldest(archive, 1, UNDO_LOG_EXPIRED);
	keep_within_limit(archive);
	if (archive->count == 0 && archive->end.last_zxid >= 0)
		add_first_file(archive);
}

/* ---- life ---- */

void undo_log_archive_prepend(struct undo_log_archive *archive, const struct undo_log_file *file)
{
	archive->files =
		mem_grow(archive->files, archive->count, &archive->capacity, sizeof(*file));
	memmove(archive->files + 1, archive->files, archive->count++ * sizeof(*file));
	archive->files[0] = *file;
	if (file->is_sealed)
		archive->sealed_size += size_on_disk(file);
}

void undo_log_archive_unload(struct undo_log_archive *archive)
{
	for (size_t i = 0; i < archive->count; i++)
		undo_log_file_close(&archive->files[i]);
	archive->count = 0;
	archive->sealed_size = 0;
	archive->revision++;
	archive->is_loaded = false;
}

void undo_log_archive_init(struct undo_log_archive *archive, const struct undo_log_options *options)
{
	*archive = (struct undo_log_archive){
		.dir = mem_strdup(options->dir),
		.owns_dir = options->owns_dir,
		.data = options->data,
		.mode = options->mode,
		.retain_ms = options->retain_ms,
		.size_max = options->size_max,
	};
}

void undo_log_archive_release(struct undo_log_archive *archive)
{
	undo_log_archive_unload(archive);
	free(archive->files);
	free(archive->dir);
}
