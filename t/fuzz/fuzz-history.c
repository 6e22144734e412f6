#include "t/fuzz/fuzz.h"

#include <libdeflate.h>
#include <sys/mman.h>
#include <unistd.h>

#include "replica/history/delta.h"
#include "replica/history/records.h"
#include "src/base/endian.h"
#include "src/zk/path.h"

/* It keeps two bytes at each end of a value. */
#define DELTA "crc!\0\0\0\2\0\0\0\2value"

/* A sealed file with one block and one page, and where its parts are. */
struct sample {
	uint8_t bytes[4096];
	size_t page_at;
	size_t size;
};

static struct undo_log_file file_of(int fd)
{
	return (struct undo_log_file){.fd = dup(fd),
				      .head.first_zxid = 1,
				      .blocks_end = UNDO_LOG_FILE_HEAD_SIZE,
				      .earliest_ms = INT64_MAX};
}

static void write_block(struct buf *buf)
{
	const struct undo_log_author author = {1, 1, bytes_of_text("author"),
					       bytes_of_text("host user program")};
	struct undo_log_block_writer writer = {.head.last_zxid = 1};
	uint32_t author_entry;

	undo_log_block_begin(&writer, buf);
	author_entry = undo_log_block_add_author(&writer, &author);
	for (int kind = TREE_EDIT_CREATE; kind <= TREE_EDIT_UPKEEP; kind++)
		undo_log_block_add(
			&writer,
			&(struct undo_log_record){
				.kind = (enum tree_edit_kind)kind,
				.place = {.zxid = kind + 1},
				.path = bytes_of_text("/a/b"),
				.data = bytes_of(DELTA, sizeof(DELTA) - 1),
				.is_delta = kind == TREE_EDIT_SET_DATA || kind == TREE_EDIT_SET_ACL,
				.omits_acls = kind == TREE_EDIT_UPKEEP,
				.txn_type = kind == TREE_EDIT_DELETE ? ZK_OP_CLOSE_SESSION : 0,
				.acls = kind % 2 ? zk_acls_open() : zk_acls_read_only(),
			},
			author_entry);
	writer.head.ends_gap = true;
	undo_log_block_end(&writer);
}

static void make_sample(int fd, struct sample *sample)
{
	struct undo_log_file file = file_of(fd);
	struct undo_log_block block;
	struct buf buf;

	buf_init(&buf, sizeof(sample->bytes));
	write_block(&buf);
	ASSERT(undo_log_block_read(buf_bytes(&buf), &block) == 0);
	ASSERT(undo_log_file_note_block(&file, &block) == 0);
	ASSERT(undo_log_file_write_noted(&file, block.bytes) == 0);
	ASSERT(undo_log_file_seal(&file) == 0);
	sample->page_at = file.blocks_end;
	sample->size = undo_log_file_size(&file);
	ASSERT(pread(fd, sample->bytes, sizeof(sample->bytes), 0) == (ssize_t)sample->size);
	undo_log_file_close(&file);
	buf_release(&buf);
}

static void set_last_crc(uint8_t *bytes, size_t size)
{
	endian_put_u32(bytes + size - 4, libdeflate_crc32(0, bytes, size - 4));
}

/* Each 3 bytes are an offset and a value. Most of the page is filling, which is left out. */
static void damage(struct sample *sample, const uint8_t *data, size_t size)
{
	enum { FILLING = UNDO_LOG_PAGE_SIZE - 8 * UNDO_LOG_ITEM_SIZE };
	size_t table_at = sample->page_at + UNDO_LOG_PAGE_SIZE;

	for (; size >= 3; data += 3, size -= 3) {
		size_t at = ((size_t)data[0] << 8 | data[1]) % (sample->size - FILLING);

		sample->bytes[at < table_at - FILLING ? at : at + FILLING] = data[2];
	}
	undo_log_block_set_crc(sample->bytes + UNDO_LOG_FILE_HEAD_SIZE,
			       sample->page_at - UNDO_LOG_FILE_HEAD_SIZE);
	set_last_crc(sample->bytes + sample->page_at, UNDO_LOG_PAGE_SIZE);
	set_last_crc(sample->bytes + table_at, sample->size - table_at);
}

static void apply_delta(const struct undo_log_record *record)
{
	struct buf value;

	buf_init(&value, SIZE_MAX);
	buf_append_text(&value, "the next value");
	(void)undo_log_delta_apply(record->data, record->path, &value); /* It may be refused. */
	ASSERT(value.size <= strlen("the next value") + bytes_size(record->data));
	buf_release(&value);
}

static void read_record(const struct undo_log_entry *entry)
{
	struct undo_log_record record;
	struct zk_acl acl;
	int32_t count = 0;

	if (undo_log_entry_read_record(entry, &record) < 0)
		return;
	if (record.is_delta)
		apply_delta(&record);
	for (size_t at = 0; zk_acls_next(&record.acls, &at, &acl);)
		count++;
	ASSERT(count == record.acls.count || record.acls.count < 0);
	ASSERT(!undo_log_changes_parent(record.kind) ||
	       bytes_size(zk_path_parent(record.path)) > 0);
}

static void read_file(struct undo_log_file *file)
{
	struct undo_log_search search = {.key = undo_log_key_of_znode(bytes_of_text("/a/b"))};
	struct undo_log_records records;

	ASSERT(undo_log_file_search(file, &search) < (int)file->extent_count);
	search.is_forward = true;
	ASSERT(undo_log_file_search(file, &search) < (int)file->extent_count);
	undo_log_records_init(&records);
	for (size_t i = 0; i < file->extent_count; i++)
		if (undo_log_file_read_extent(file, i, &records.bytes) == 0 &&
		    undo_log_records_parse(&records) == 0)
			for (size_t at = 0; at < records.count; at++)
				read_record(&records.entries[at]);
	undo_log_records_release(&records);
}

static bool is_last(const struct undo_log_block *block, void *data)
{
	return true;
}

/*
 * Changes to a history file, whose checksums are then made right. Claims: the file is refused, or
 * its index names only extents that it has, and the paths and ACLs of its records can be used.
 */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int fd = memfd_create("history", MFD_CLOEXEC);
	struct undo_log_file file;
	struct sample sample;

	ASSERT(fd >= 0);
	make_sample(fd, &sample);
	damage(&sample, data, size);
	ASSERT(pwrite(fd, sample.bytes, sample.size, 0) == (ssize_t)sample.size);
	file = file_of(fd);
	if (undo_log_file_load_sealed(&file) == 0)
		read_file(&file);
	undo_log_file_close(&file);
	file = file_of(fd);
	if (undo_log_file_load_until(&file, is_last, NULL) == 0)
		read_file(&file);
	undo_log_file_close(&file);
	ASSERT(close(fd) == 0);
	return 0;
}
