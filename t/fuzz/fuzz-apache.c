#include "t/fuzz/fuzz.h"

#include "replica/tree/apache_log.h"
#include "replica/tree/apache_snapshot.h"
#include "src/base/assert.h"

/*
 * Apache's files, which a start takes over. The input's first byte says in what pieces the rest
 * comes. Claims: as a snapshot, the pieces make no difference, and no more is taken than was given;
 * as a log, an entry lies within what was given, and there is an end.
 */
enum { FIELD_SIZE_MAX = 1 << 16 };

struct taken {
	struct tree *tree;
	zxid_t applied_zxid;
};

static int take_session(session_id_t id, int32_t timeout_ms, void *data)
{
	struct taken *taken = data;

	(void)tree_load_session(taken->tree, id, timeout_ms); /* the reader needs no tree */
	return 0;
}

static int take_row(const struct tree_row *row, void *data)
{
	struct taken *taken = data;

	(void)tree_load_row(taken->tree, row); /* likewise */
	return 0;
}

static int read_snapshot(const uint8_t *data, size_t size, size_t piece_size, struct taken *taken)
{
	static const struct snapshot_handler handler = {take_session, take_row};
	struct apache_snapshot snapshot;
	size_t begin = 0;
	int error = 0;

	apache_snapshot_init(&snapshot, FIELD_SIZE_MAX, &handler, taken);
	for (size_t end = 0; !error && end < size;) {
		size_t consumed;

		end = piece_size < size - end ? end + piece_size : size;
		error = apache_snapshot_feed(&snapshot, bytes_of(data + begin, end - begin),
					     &consumed);
		ASSERT(consumed <= end - begin);
		begin += consumed;
		if (!error)
			ASSERT(end - begin < snapshot_reader_rest_size_max(&snapshot.tree));
	}
	if (!error)
		error = apache_snapshot_finish(&snapshot, &taken->applied_zxid);
	apache_snapshot_release(&snapshot);
	return error;
}

static void read_log(const uint8_t *data, size_t size)
{
	enum apache_log_item item = APACHE_LOG_TXN;

	(void)apache_log_check_header(bytes_of(data, size));
	while (item == APACHE_LOG_TXN) {
		struct bytes txn;
		size_t entry_size;

		item = apache_log_next(bytes_of(data, size), FIELD_SIZE_MAX, &entry_size, &txn);
		if (item != APACHE_LOG_TXN)
			break;
		ASSERT(entry_size <= size && bytes_size(txn) < entry_size);
		ASSERT((const uint8_t *)txn.data > data && bytes_size(txn) <= FIELD_SIZE_MAX);
		data += entry_size;
		size -= entry_size;
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct taken whole = {.tree = tree_new(true)};
	struct taken pieces = {.tree = tree_new(true)};
	size_t piece_size;

	if (size > 0 && size <= FUZZ_SIZE_MAX) {
		piece_size = (size_t)data[0] * data[0] + 1;
		ASSERT(read_snapshot(data + 1, size - 1, size, &whole) ==
		       read_snapshot(data + 1, size - 1, piece_size, &pieces));
		ASSERT(whole.applied_zxid == pieces.applied_zxid);
		ASSERT(tree_digest(whole.tree) == tree_digest(pieces.tree));
		read_log(data + 1, size - 1);
		if (size > APACHE_LOG_HEADER_SIZE)
			read_log(data + 1 + APACHE_LOG_HEADER_SIZE,
				 size - 1 - APACHE_LOG_HEADER_SIZE);
	}
	tree_free(whole.tree);
	tree_free(pieces.tree);
	return 0;
}
