/* Apache's files as they are read: whole, cut anywhere, and with any byte changed. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/tree/apache_log.h"
#include "replica/tree/apache_snapshot.h"
#include "replica/tree/apache_writer.h"
#include "replica/tree/txn.h"
#include "src/base/buf.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/vectors.h"

enum { FIELD_SIZE_MAX = 1 << 20, FILE_SIZE_MAX = 1 << 20 };

/* ---- snapshots ---- */

static int take_session(session_id_t id, int32_t timeout_ms, void *data)
{
	return tree_load_session(data, id, timeout_ms);
}

static int take_row(const struct tree_row *row, void *data)
{
	return tree_load_row(data, row);
}

/* -EBADMSG, or 0 and what the file says; fed in one go, from memory of its size. */
static int read_snapshot(struct bytes file, uint64_t *ret_digest, zxid_t *ret_applied_zxid)
{
	static const struct snapshot_handler handler = {take_session, take_row};
	struct apache_snapshot snapshot;
	struct tree *tree = tree_new(true);
	void *copy = mem_dup(file.data, bytes_size(file));
	size_t consumed;
	int error;

	apache_snapshot_init(&snapshot, FIELD_SIZE_MAX, &handler, tree);
	error = apache_snapshot_feed(&snapshot, bytes_of(copy, bytes_size(file)), &consumed);
	if (!error)
		error = apache_snapshot_finish(&snapshot, ret_applied_zxid);
	*ret_digest = tree_digest(tree);
	apache_snapshot_release(&snapshot);
	free(copy);
	tree_free(tree);
	return error;
}

/* snapshot.21 of 3.9.5; how long it is up to its first, second and third seal. */
static void load_snapshot(struct buf *file, size_t ends[3])
{
	struct vectors vectors;
	size_t count = 0;

	vectors_load(&vectors, "vectors-snapshot.txt");
	buf_init(file, FILE_SIZE_MAX);
	for (size_t i = 0; count < 3; i++) {
		buf_append(file, vectors.items[i].bytes.data, bytes_size(vectors.items[i].bytes));
		if (strncmp(vectors.items[i].note, "seal", 4) == 0)
			ends[count++] = file->size;
	}
	vectors_release(&vectors);
}

static void test_snapshot_is_whole_with_its_first_seal(void **state)
{
	uint64_t digest;
	size_t ends[3];
	struct buf file;

	load_snapshot(&file, ends);
	for (size_t size = 0; size <= file.size; size++) {
		zxid_t applied_zxid = -1;
		int error = read_snapshot(bytes_of(file.data, size), &digest, &applied_zxid);

		assert_int_equal(error, size < ends[0] ? -EBADMSG : 0);
		if (error)
			continue;
		assert_int_equal(digest, 0x4ac6fc046);
		assert_int_equal(applied_zxid, size < ends[1] ? 0 : 0x21);
	}
	buf_release(&file);
}

static void test_snapshot_with_a_changed_byte_is_none(void **state)
{
	uint64_t digest;
	zxid_t applied_zxid;
	size_t ends[3];
	struct buf file;

	load_snapshot(&file, ends);
	for (size_t at = 0; at < ends[0]; at++) {
		file.data[at] ^= 0x04;
		assert_int_equal(read_snapshot(buf_bytes(&file), &digest, &applied_zxid), -EBADMSG);
		file.data[at] ^= 0x04;
	}
	assert_int_equal(read_snapshot(buf_bytes(&file), &digest, &applied_zxid), 0);
	buf_release(&file);
}

static void test_snapshot_that_is_written_is_read(void **state)
{
	struct tree *tree = tree_new(true);
	const struct tree_create create = {
		.path = bytes_of_text("/a"),
		.data = BYTES_NULL,
		.acls = zk_acls_read_only(),
		.ephemeral_owner = 7,
		.parent_cversion = -1,
		.zxid = 5,
		.time_ms = 1000,
	};
	struct apache_writer writer;
	struct buf file, piece;
	zxid_t applied_zxid;
	uint64_t digest;

	tree_open_session(tree, 7, 4000);
	assert_int_equal(tree_create(tree, &create), ZK_OK);
	tree_set_zxid(tree, 5);
	buf_init(&file, FILE_SIZE_MAX);
	buf_init(&piece, FILE_SIZE_MAX);
	apache_writer_init(&writer, tree);
	for (; apache_writer_next(&writer, &piece); buf_reset(&piece))
		buf_append(&file, piece.data, piece.size);
	apache_writer_release(&writer);
	assert_int_equal(read_snapshot(buf_bytes(&file), &digest, &applied_zxid), 0);
	assert_int_equal(digest, tree_digest(tree));
	assert_int_equal(applied_zxid, 5);
	buf_release(&piece);
	buf_release(&file);
	tree_free(tree);
}

/* ---- logs ---- */

/* What 3.9.5 wrote, with the zeros that it writes ahead. */
static void load_log(struct buf *file)
{
	static const uint8_t ahead[64];
	struct vectors vectors;

	vectors_load(&vectors, "vectors-log.txt");
	buf_init(file, FILE_SIZE_MAX);
	for (size_t i = 0; i < vectors.count; i++) {
		if (strstr(vectors.items[i].note, "3.8.0"))
			break;
		buf_append(file, vectors.items[i].bytes.data, bytes_size(vectors.items[i].bytes));
	}
	buf_append(file, ahead, sizeof(ahead));
	vectors_release(&vectors);
}

/* How the entries end, their number, and where the last whole one ends. */
static enum apache_log_item read_log(struct bytes file, size_t *ret_count, size_t *ret_end)
{
	const uint8_t *data = file.data;
	size_t at = APACHE_LOG_HEADER_SIZE;
	size_t count = 0;

	for (;;) {
		enum apache_log_item item;
		struct bytes txn;
		size_t size;

		item = apache_log_next(bytes_of(data + at, bytes_size(file) - at), FIELD_SIZE_MAX,
				       &size, &txn);
		if (item != APACHE_LOG_TXN) {
			*ret_count = count;
			*ret_end = at;
			return item;
		}
		at += size;
		count++;
	}
}

static void test_log_has_all_entries(void **state)
{
	struct txn_header header;
	struct buf file;
	struct bytes txn;
	size_t count, end, size;

	load_log(&file);
	assert_int_equal(apache_log_check_header(buf_bytes(&file)), 0);
	assert_int_equal(read_log(buf_bytes(&file), &count, &end), APACHE_LOG_END);
	assert_int_equal(count, 34);
	assert_int_equal(end, file.size - 64);
	apache_log_next(bytes_of(file.data + APACHE_LOG_HEADER_SIZE, end), FIELD_SIZE_MAX, &size,
			&txn);
	assert_int_equal(txn_decode_header(txn, &header), 0);
	assert_int_equal(header.zxid, 1);
	buf_release(&file);
}

static void test_log_ends_where_it_is_cut(void **state)
{
	struct buf file;
	size_t last_end = APACHE_LOG_HEADER_SIZE;
	size_t count, end;

	load_log(&file);
	for (size_t size = APACHE_LOG_HEADER_SIZE; size < file.size - 64; size++) {
		assert_int_equal(read_log(bytes_of(file.data, size), &count, &end),
				 APACHE_LOG_SHORT);
		assert_true(end >= last_end && end <= size);
		last_end = end;
	}
	buf_release(&file);
}

static void test_log_entry_with_a_changed_byte_is_not_whole(void **state)
{
	struct buf file;
	size_t first_size, count, end;
	struct bytes txn;

	load_log(&file);
	apache_log_next(bytes_of(file.data + APACHE_LOG_HEADER_SIZE, 1000), FIELD_SIZE_MAX,
			&first_size, &txn);
	for (size_t at = 0; at < first_size; at++) {
		uint8_t *byte = &file.data[APACHE_LOG_HEADER_SIZE + at];

		*byte ^= 0x04;
		assert_int_not_equal(read_log(buf_bytes(&file), &count, &end), APACHE_LOG_TXN);
		assert_int_equal(count, 0);
		*byte ^= 0x04;
	}
	buf_release(&file);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_snapshot_is_whole_with_its_first_seal),
		cmocka_unit_test(test_snapshot_with_a_changed_byte_is_none),
		cmocka_unit_test(test_snapshot_that_is_written_is_read),
		cmocka_unit_test(test_log_has_all_entries),
		cmocka_unit_test(test_log_ends_where_it_is_cut),
		cmocka_unit_test(test_log_entry_with_a_changed_byte_is_not_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
