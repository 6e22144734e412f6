/* The first inputs of the fuzzers that make data folders. They are few, because each run is slow.
 */
#include "t/fuzz/corpus-folders.h"

#include "replica/tree/snapshot.h"
#include "replica/tree/txn.h"
#include "src/zk/jute.h"
#include "src/zk/opcode.h"
#include "t/fuzz/scratch-server.h"

enum { SESSION = 7 };

static void put_part(struct buf *input, char kind, int64_t number, struct bytes contents)
{
	jute_write_byte(input, (int8_t)kind);
	jute_write_long(input, number);
	jute_write_buffer(input, contents);
}

/* ---- version-2 ---- */

static const struct {
	const char *path;
	zxid_t czxid;
	session_id_t owner;
} znodes[] = {
	{"/", 0, 0},
	{"/app", 203, 0},
	{"/app/older", 2, 0},
	{"/app/held", 204, SESSION},
	{"/ttl", 3, ZNODE_OWNER_TTL_BITS | 1000},
	{"/ttl/container", 4, ZNODE_OWNER_CONTAINER},
	{"/zookeeper", 0, 0},
	{"/zookeeper/quota", 0, 0},
	{"/zookeeper/quota/app", 5, 0},
	{"/zookeeper/quota/app/zookeeper_limits", 5, 0},
	{"/zookeeper/quota/app/zookeeper_stats", 5, 0},
};

static void put_snapshot(struct buf *input, zxid_t zxid)
{
	const struct zk_acls acls = zk_acls_open();
	struct snapshot_writer writer;
	struct buf stream;

	buf_init(&stream, SIZE_MAX);
	jute_write_long(&stream, zxid);
	snapshot_writer_init(&writer);
	snapshot_writer_note_acls(&writer, &acls);
	snapshot_writer_begin(&writer, &stream, 1);
	snapshot_writer_session(&writer, &stream, SESSION, 4000);
	while (snapshot_writer_acls(&writer, &stream))
		continue;
	for (size_t i = 0; i < sizeof(znodes) / sizeof(znodes[0]); i++) {
		const struct tree_row row = {
			.path = bytes_of_text(znodes[i].path),
			.data = bytes_of_text("count=9"),
			.acls = acls,
			.stat = {.czxid = znodes[i].czxid, .ephemeral_owner = znodes[i].owner}};

		snapshot_writer_row(&writer, &stream, &row);
	}
	jute_write_ustring(&stream, bytes_of_text("/"));
	put_part(input, 'S', zxid, buf_bytes(&stream));
	snapshot_writer_release(&writer);
	buf_release(&stream);
}

static void put_log(struct buf *input, zxid_t zxid)
{
	const struct bytes path = bytes_of_text("/app/new");
	const struct txn_record records[] = {
		{.type = ZK_OP_CREATE_SESSION, .create_session = {.timeout_ms = 4000}},
		{.type = ZK_OP_CREATE,
		 .create = {.path = path, .data = path, .acls = zk_acls_open(), .ephemeral = true}},
		{.type = ZK_OP_SET_DATA, .set_data = {.path = path, .data = path, .version = 1}},
		{.type = ZK_OP_DELETE, .delete = {.path = bytes_of_text("/app/older")}},
		{.type = ZK_OP_CLOSE_SESSION},
	};
	struct buf bytes;

	buf_init(&bytes, SIZE_MAX);
	put_part(input, 'L', zxid, bytes_of("", 0));
	for (size_t i = 0; i < sizeof(records) / sizeof(records[0]); i++) {
		const struct txn txn = {.header = {.session_id = SESSION + 1,
						   .zxid = zxid++,
						   .type = records[i].type},
					.record = records[i]};

		buf_reset(&bytes);
		txn_encode(&bytes, &txn);
		put_part(input, 'T', 0, buf_bytes(&bytes));
	}
	buf_release(&bytes);
}

bool corpus_takeover(int number, struct buf *input)
{
	switch (number) {
	case 0:
		jute_write_byte(input, 0);
		put_snapshot(input, 0);
		put_log(input, 1);
		return true;
	case 1:
		jute_write_byte(input, SCRATCH_MEMBER | SCRATCH_EXTENDED_TYPES);
		put_part(input, 'C', 2, bytes_of("", 0));
		put_part(input, 'A', 2, bytes_of("", 0));
		put_snapshot(input, zxid_make(1, 5));
		put_log(input, zxid_make(2, 1));
		return true;
	default:
		return false;
	}
}

/* ---- zkfs-1 ---- */

static void put_edit(struct buf *input, int8_t table, int8_t column, char kind, int64_t number)
{
	jute_write_byte(input, table);
	jute_write_byte(input, column);
	jute_write_byte(input, 0);
	put_part(input, kind, number, bytes_of("\0", 1));
}

/* The edits leave the folder usable, so that damage to them reaches far. */
bool corpus_backup(int number, struct buf *input)
{
	enum { ZNODE, SESSIONS, HEAD, LOG, STATE };

	switch (number) {
	case 0:
		jute_write_byte(input, SCRATCH_CHECKS_ACLS | SCRATCH_RESTORES);
		put_edit(input, ZNODE, 2, 'O', 8);
		put_edit(input, SESSIONS, 1, 'N', 1);
		put_edit(input, LOG, 4, 'O', 0);
		return true;
	case 1:
		jute_write_byte(input, SCRATCH_MEMBER);
		put_edit(input, STATE, 1, 'A', 1);
		put_edit(input, LOG, 2, 'A', 0);
		put_edit(input, HEAD, 0, 'A', 0);
		return true;
	default:
		return false;
	}
}
