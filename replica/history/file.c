#include "replica/history/file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/crc/crc.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/base/number.h"

#define PREFIX  "history."
#define MAGIC   "zkfshis2"
#define MAGIC_1 "zkfshis1"

enum {
	MAGIC_SIZE = sizeof(MAGIC) - 1,
	NUMBER_SIZE = 8,
	CRC_SIZE = 4,
	EXTENT_SIZE = 20,
	FENCE_SIZE = 8,
	SET_BACK_SIZE = 16,
	GAP_SIZE = 32,
	GAP_COUNT_MAX = 1 << 16,
	TRAILER_SIZE = 16,
	RETRY_COUNT_MAX = 100,
	RETRY_US = 100000,
	/* A block joins the last extent unless that has reached a block's size, or this one. */
	EXTENT_BYTES_MAX = 2 * UNDO_LOG_BLOCK_SIZE,
};

/* ---- bytes ---- */

bool undo_log_error_is_temporary(int error)
{
	return error == -EMFILE || error == -ENFILE || error == -ENOMEM;
}

/* A failed write breaks the undo log, so it is repeated for a while if the kernel lacks memory. */
static bool should_write_again(int *retry_count)
{
	if (!undo_log_error_is_temporary(-errno) || (*retry_count)++ == RETRY_COUNT_MAX)
		return errno == EINTR;
	(void)usleep(RETRY_US); /* A shorter pause does no harm. */
	return true;
}

static int read_at(const struct undo_log_file *file, void *data, size_t size, uint64_t offset)
{
	for (size_t done = 0; done < size;) {
		ssize_t count =
			pread(file->fd, (char *)data + done, size - done, (off_t)(offset + done));

		if (count == 0)
			return -EBADMSG;
		if (count < 0 && errno != EINTR)
			return -errno;
		done += count < 0 ? 0 : (size_t)count;
	}
	return 0;
}

static int read_into(const struct undo_log_file *file, struct buf *buf, size_t size,
		     uint64_t offset)
{
	void *data;

	buf_reset(buf);
	data = buf_extend(buf, size);
	return data ? read_at(file, data, size, offset) : -EBADMSG;
}

static int write_at(struct undo_log_file *file, struct bytes bytes, uint64_t offset)
{
	int retry_count = 0;

	file->is_dirty = true;
	undo_log_direct_forget(&file->direct);
	for (size_t done = 0; done < bytes_size(bytes);) {
		ssize_t count = pwrite(file->fd, (const char *)bytes.data + done,
				       bytes_size(bytes) - done, (off_t)(offset + done));

		if (count < 0 && !should_write_again(&retry_count))
			return -errno;
		done += count < 0 ? 0 : (size_t)count;
	}
	return 0;
}

static void append_crc(struct buf *buf, size_t from)
{
	jute_write_int(buf, (int32_t)crc_add(0, buf->data + from, buf->size - from));
}

static bool ends_with_crc(const uint8_t *bytes, size_t size)
{
	return endian_get_u32(bytes + size - CRC_SIZE) == crc_add(0, bytes, size - CRC_SIZE);
}

/* ---- the name and the head ---- */

bool undo_log_file_parse_name(const char *name, uint32_t *ret_number)
{
	const char *digits = name + strlen(PREFIX);

	if (strlen(name) != strlen(PREFIX) + NUMBER_SIZE ||
	    strncmp(name, PREFIX, strlen(PREFIX)) != 0 ||
	    strspn(digits, "0123456789abcdef") != NUMBER_SIZE)
		return false;
	*ret_number = (uint32_t)strtoul(digits, NULL, 16);
	return true;
}

char *undo_log_file_path(const char *dir, uint32_t number)
{
	return mem_printf("%s/" PREFIX "%08" PRIx32, dir, number);
}

int undo_log_file_write_head(struct undo_log_file *file)
{
	struct buf buf;
	int error;

	buf_init(&buf, UNDO_LOG_FILE_HEAD_SIZE);
	buf_append_text(&buf, MAGIC);
	jute_write_long(&buf, file->head.first_zxid);
	jute_write_long(&buf, file->head.first_ms);
	jute_write_long(&buf, file->head.created_ms);
	jute_write_long(&buf, file->head.erased_zxid);
	jute_write_int(&buf, (int32_t)file->head.origin);
	append_crc(&buf, 0);
	error = write_at(file, buf_bytes(&buf), 0);
	buf_release(&buf);
	return error;
}

static int read_head(struct undo_log_file *file)
{
	uint8_t bytes[UNDO_LOG_FILE_HEAD_SIZE];
	struct jute_reader reader;
	uint32_t origin;
	int error = read_at(file, bytes, sizeof(bytes), 0);

	if (error)
		return error;
	if ((memcmp(bytes, MAGIC, MAGIC_SIZE) != 0 && memcmp(bytes, MAGIC_1, MAGIC_SIZE) != 0) ||
	    !ends_with_crc(bytes, sizeof(bytes)))
		return -EBADMSG;
	jute_reader_init(&reader, bytes + MAGIC_SIZE, sizeof(bytes) - MAGIC_SIZE, 0);
	file->head.first_zxid = jute_read_long(&reader);
	file->head.first_ms = jute_read_long(&reader);
	file->date_ms = file->head.created_ms = jute_read_long(&reader);
	file->head.erased_zxid = jute_read_long(&reader);
	origin = (uint32_t)jute_read_int(&reader);
	file->head.origin = origin <= UNDO_LOG_LOST ? (enum undo_log_origin)origin : UNDO_LOG_LOST;
	return 0;
}

/* ---- life ---- */

static int open_with(struct undo_log_file *file, const char *dir, uint32_t number, int flags,
		     mode_t mode)
{
	*file = (struct undo_log_file){
		.path = undo_log_file_path(dir, number),
		.number = number,
		.blocks_end = UNDO_LOG_FILE_HEAD_SIZE,
		.earliest_ms = INT64_MAX,
	};
	/* O_NONBLOCK: a FIFO with such a name must not hold up the server. */
	file->fd = open(file->path, flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, mode);
	return file->fd < 0 ? -errno : 0;
}

int undo_log_file_create(struct undo_log_file *file, const char *dir, uint32_t number, mode_t mode,
			 const struct undo_log_file_head *head)
{
	int error = open_with(file, dir, number, O_RDWR | O_CREAT | O_EXCL, mode);

	file->head = *head;
	file->date_ms = head->created_ms;
	return error ? error : undo_log_file_write_head(file);
}

int undo_log_file_open(struct undo_log_file *file, const char *dir, uint32_t number,
		       bool is_writable)
{
	int error = open_with(file, dir, number, is_writable ? O_RDWR : O_RDONLY, 0);

	/*
	 * After a failed sync, the kernel may have cached pages that the disk lacks. A writer must
	 * not build on them, so it reads the disk. The call fails only where the kernel lacks it.
	 */
	if (!error && is_writable)
		(void)posix_fadvise(file->fd, 0, 0, POSIX_FADV_DONTNEED);
	return error ? error : read_head(file);
}

void undo_log_file_close(struct undo_log_file *file)
{
	if (file->fd >= 0)
		(void)close(file->fd); /* Errors that matter are those of the sync. */
	undo_log_direct_close(&file->direct);
	undo_log_direct_pass_buffer(&file->direct, NULL);
	undo_log_index_release(&file->index);
	free(file->extents);
	free(file->gaps);
	free(file->path);
}

zxid_t undo_log_file_last_zxid(const struct undo_log_file *file)
{
	return file->extent_count > 0 ? file->extents[file->extent_count - 1].last_zxid
				      : file->head.first_zxid;
}

/* The size without the gaps, as in format 1. */
static uint64_t table_size(uint64_t extent_count, size_t item_count)
{
	return extent_count * EXTENT_SIZE +
	       (uint64_t)undo_log_index_page_count(item_count) * FENCE_SIZE + TRAILER_SIZE;
}

static uint64_t page_offset(const struct undo_log_file *file, size_t page)
{
	return file->blocks_end + (uint64_t)page * UNDO_LOG_PAGE_SIZE;
}

uint64_t undo_log_file_size(const struct undo_log_file *file)
{
	return page_offset(file, undo_log_index_page_count(file->index.count)) +
	       table_size(file->extent_count, file->index.count) + SET_BACK_SIZE +
	       file->gap_count * GAP_SIZE;
}

/* ---- appending ---- */

static struct undo_log_extent *add_extent(struct undo_log_file *file, uint32_t offset)
{
	file->extents = mem_grow(file->extents, file->extent_count, &file->extent_capacity,
				 sizeof(*file->extents));
	file->extents[file->extent_count] =
		(struct undo_log_extent){.offset = offset, .earliest_ms = INT64_MAX};
	return &file->extents[file->extent_count++];
}

static void extend(struct undo_log_file *file, struct undo_log_extent *extent, zxid_t last_zxid,
		   msec_t earliest_ms)
{
	extent->last_zxid = last_zxid;
	if (earliest_ms < extent->earliest_ms)
		extent->earliest_ms = earliest_ms;
	if (earliest_ms < file->earliest_ms)
		file->earliest_ms = earliest_ms;
}

static size_t extent_size(const struct undo_log_file *file, size_t extent)
{
	bool is_last = extent + 1 == file->extent_count;

	return (is_last ? file->blocks_end : file->extents[extent + 1].offset) -
	       file->extents[extent].offset;
}

static void add_gap(struct undo_log_file *file, struct undo_log_gap gap)
{
	file->gaps = mem_grow(file->gaps, file->gap_count, &file->gap_capacity, sizeof(gap));
	file->gaps[file->gap_count++] = gap;
}

int undo_log_file_note_block(struct undo_log_file *file, const struct undo_log_block *block)
{
	size_t size = bytes_size(block->bytes);
	size_t last_size = file->extent_count > 0 ? extent_size(file, file->extent_count - 1) : 0;

	ASSERT(!file->is_sealed);
	if (block->base_zxid != undo_log_file_last_zxid(file) ||
	    block->last_zxid < block->base_zxid || (block->ends_gap && block->base_zxid <= 0))
		return -EBADMSG;
	if (size > UINT32_MAX - file->blocks_end ||
	    file->extent_count == UNDO_LOG_EXTENT_COUNT_MAX || file->gap_count == GAP_COUNT_MAX)
		return -EFBIG;
	if (block->ends_gap)
		add_gap(file, (struct undo_log_gap){block->base_zxid - 1, block->last_zxid,
						    block->base_ms, block->last_ms});
	if (undo_log_is_set_back(block->base_ms, number_min(block->earliest_ms, block->last_ms))) {
		file->set_back_zxid = block->base_zxid + (block->base_zxid < block->last_zxid);
		file->set_back_ms = block->base_ms;
	}
	if (last_size == 0 || last_size >= UNDO_LOG_BLOCK_SIZE ||
	    last_size + size > EXTENT_BYTES_MAX)
		(void)add_extent(file, file->blocks_end); /* It is the last one now. */
	extend(file, &file->extents[file->extent_count - 1], block->last_zxid, block->earliest_ms);
	file->blocks_end += (uint32_t)size;
	return undo_log_index_add(&file->index, block->bytes, (uint32_t)file->extent_count - 1);
}

int undo_log_file_write_noted(struct undo_log_file *file, struct bytes blocks)
{
	uint64_t offset = file->blocks_end - bytes_size(blocks);

	file->is_dirty = true;
	if (undo_log_direct_append(&file->direct, file->path, file->fd, blocks, offset))
		return 0;
	return write_at(file, blocks, offset);
}

static void write_gaps(const struct undo_log_file *file, struct buf *buf)
{
	jute_write_long(buf, file->set_back_zxid);
	jute_write_long(buf, file->set_back_ms);
	for (size_t i = 0; i < file->gap_count; i++) {
		jute_write_long(buf, file->gaps[i].from_zxid);
		jute_write_long(buf, file->gaps[i].to_zxid);
		jute_write_long(buf, file->gaps[i].from_ms);
		jute_write_long(buf, file->gaps[i].to_ms);
	}
}

int undo_log_file_seal(struct undo_log_file *file)
{
	struct buf buf;
	size_t table_at;
	int error;

	buf_init(&buf, INT32_MAX);
	undo_log_index_seal(&file->index, &buf);
	table_at = buf.size;
	for (size_t i = 0; i < file->extent_count; i++) {
		jute_write_int(&buf, (int32_t)file->extents[i].offset);
		jute_write_long(&buf, file->extents[i].last_zxid);
		jute_write_long(&buf, file->extents[i].earliest_ms);
	}
	for (size_t i = 0; i < undo_log_index_page_count(file->index.count); i++)
		jute_write_long(&buf, (int64_t)file->index.items[i]);
	write_gaps(file, &buf);
	jute_write_int(&buf, (int32_t)file->blocks_end);
	jute_write_int(&buf, (int32_t)file->extent_count);
	jute_write_int(&buf, (int32_t)file->index.count);
	append_crc(&buf, table_at);
	file->is_sealed = true;
	undo_log_direct_close(&file->direct);
	error = write_at(file, buf_bytes(&buf), file->blocks_end);
	/* A direct write may have left padding after the end. */
	if (!error && ftruncate(file->fd, (off_t)(file->blocks_end + buf.size)) < 0)
		error = -errno;
	buf_release(&buf);
	return error;
}

/* ---- loading ---- */

static int read_gaps(struct undo_log_file *file, struct jute_reader *reader)
{
	if (jute_left(reader) > TRAILER_SIZE) {
		file->set_back_zxid = jute_read_long(reader);
		file->set_back_ms = jute_read_long(reader);
	}
	while (jute_left(reader) >= GAP_SIZE + TRAILER_SIZE) {
		struct undo_log_gap gap;

		gap.from_zxid = jute_read_long(reader);
		gap.to_zxid = jute_read_long(reader);
		gap.from_ms = jute_read_long(reader);
		gap.to_ms = jute_read_long(reader);
		if (gap.from_zxid >= gap.to_zxid)
			return -EBADMSG;
		add_gap(file, gap);
	}
	return jute_left(reader) == TRAILER_SIZE ? 0 : -EBADMSG;
}

static int read_table(struct undo_log_file *file, struct bytes table, size_t extent_count)
{
	size_t page_count = undo_log_index_page_count(file->index.count);
	uint64_t offset_min = UNDO_LOG_FILE_HEAD_SIZE;
	struct jute_reader reader;

	if (!ends_with_crc(table.data, bytes_size(table)))
		return -EBADMSG;
	jute_reader_init(&reader, table.data, bytes_size(table), 0);
	for (size_t i = 0; i < extent_count; i++) {
		uint32_t offset = (uint32_t)jute_read_int(&reader);
		zxid_t last_zxid = jute_read_long(&reader);
		msec_t earliest_ms = jute_read_long(&reader);

		if (offset < offset_min || offset >= file->blocks_end ||
		    last_zxid < undo_log_file_last_zxid(file))
			return -EBADMSG;
		extend(file, add_extent(file, offset), last_zxid, earliest_ms);
		offset_min = (uint64_t)offset + UNDO_LOG_BLOCK_HEAD_SIZE;
	}
	file->index.items = mem_alloc((page_count + 1) * sizeof(*file->index.items));
	for (size_t i = 0; i < page_count; i++)
		file->index.items[i] = (uint64_t)jute_read_long(&reader);
	file->is_sealed = true;
	return read_gaps(file, &reader);
}

static int get_size(const struct undo_log_file *file, uint64_t *ret_size)
{
	struct stat status;

	if (fstat(file->fd, &status) < 0)
		return -errno;
	*ret_size = (uint64_t)status.st_size;
	return 0;
}

int undo_log_file_load_sealed(struct undo_log_file *file)
{
	uint8_t trailer[TRAILER_SIZE];
	uint64_t file_size = 0, table_at, size_min;
	uint32_t extent_count;
	struct buf table;
	int error = get_size(file, &file_size);

	if (!error)
		error = read_at(file, trailer, sizeof(trailer), file_size - sizeof(trailer));
	if (error)
		return error;
	file->blocks_end = endian_get_u32(trailer);
	extent_count = endian_get_u32(trailer + 4);
	file->index.count = endian_get_u32(trailer + 8);
	table_at = page_offset(file, undo_log_index_page_count(file->index.count));
	size_min = table_at + table_size(extent_count, file->index.count);
	if (extent_count > UNDO_LOG_EXTENT_COUNT_MAX || file_size < size_min ||
	    file_size - size_min > SET_BACK_SIZE + GAP_COUNT_MAX * GAP_SIZE)
		return -EBADMSG;
	buf_init(&table, INT32_MAX);
	error = read_into(file, &table, file_size - table_at, table_at);
	if (!error)
		error = read_table(file, buf_bytes(&table), extent_count);
	buf_release(&table);
	return error;
}

static int load_block(struct undo_log_file *file, uint64_t file_size, struct buf *buf,
		      struct undo_log_block *ret_block)
{
	int error = read_into(file, buf, UNDO_LOG_BLOCK_HEAD_SIZE, file->blocks_end);

	if (!error && undo_log_block_size(buf->data) > file_size - file->blocks_end)
		error = -EBADMSG;
	if (!error)
		error = read_into(file, buf, undo_log_block_size(buf->data), file->blocks_end);
	if (!error)
		error = undo_log_block_read(buf_bytes(buf), ret_block);
	if (!error && !undo_log_block_is_intact(ret_block))
		error = -EBADMSG;
	return error ? error : undo_log_file_note_block(file, ret_block);
}

/* A direct write pads its last page with zeros (direct.h). */
static bool is_at_end(const struct undo_log_file *file, uint64_t file_size)
{
	static const uint8_t zeros[UNDO_LOG_DIRECT_ALIGNMENT];
	uint8_t rest[sizeof(zeros)];
	uint64_t size = file_size - file->blocks_end;

	return file->blocks_end >= file_size ||
	       (size < sizeof(rest) && file_size % sizeof(rest) == 0 &&
		read_at(file, rest, size, file->blocks_end) == 0 && memcmp(rest, zeros, size) == 0);
}

int undo_log_file_load_until(struct undo_log_file *file, undo_log_block_fn *visit, void *data)
{
	struct undo_log_block block;
	uint64_t file_size = 0;
	struct buf buf;
	int error = get_size(file, &file_size);

	buf_init(&buf, INT32_MAX);
	while (!error) {
		error = is_at_end(file, file_size) ? -ENOENT
						   : load_block(file, file_size, &buf, &block);
		if (!error && visit(&block, data))
			break;
	}
	buf_release(&buf);
	return error;
}

/* The records that follow will be written again, with the values that an erase had removed. */
int undo_log_file_cut(struct undo_log_file *file)
{
	uint64_t size = 0;
	int error = get_size(file, &size);

	if (!error && size > file->blocks_end && ftruncate(file->fd, file->blocks_end) < 0)
		error = -errno;
	if (file->head.erased_zxid > undo_log_file_last_zxid(file))
		file->head.erased_zxid = undo_log_file_last_zxid(file);
	/* The new head also names the format of the blocks that will be appended. */
	return error ? error : undo_log_file_write_head(file);
}

/* ---- reading ---- */

int undo_log_file_search(struct undo_log_file *file, const struct undo_log_search *search)
{
	uint8_t page[UNDO_LOG_PAGE_SIZE];
	size_t number;
	int result;

	if (file->index.count == 0)
		return -ENOENT;
	if (!file->is_sealed)
		return undo_log_index_search(&file->index, search);
	number = undo_log_index_find_page(&file->index, search);
	result = read_at(file, page, sizeof(page), page_offset(file, number));
	if (result == 0)
		result = undo_log_index_search_page(&file->index, search, number, page);
	return result >= (int)file->extent_count ? -EBADMSG : result;
}

int undo_log_file_check_pages(const struct undo_log_file *file)
{
	uint8_t page[UNDO_LOG_PAGE_SIZE];
	int error = 0;

	for (size_t i = 0; !error && i < undo_log_index_page_count(file->index.count); i++) {
		error = read_at(file, page, sizeof(page), page_offset(file, i));
		if (!error && !undo_log_index_is_intact(&file->index, i, page))
			error = -EBADMSG;
	}
	return error;
}

int undo_log_file_read_extent(const struct undo_log_file *file, size_t extent, struct buf *buf)
{
	return read_into(file, buf, extent_size(file, extent), file->extents[extent].offset);
}

int undo_log_file_rewrite_extent(struct undo_log_file *file, size_t extent, struct bytes bytes)
{
	ASSERT(bytes_size(bytes) == extent_size(file, extent));
	return write_at(file, bytes, file->extents[extent].offset);
}
