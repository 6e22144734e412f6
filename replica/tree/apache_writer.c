#include "replica/tree/apache_writer.h"

#include <libdeflate.h>

#include "replica/tree/apache_format.h"
#include "src/base/assert.h"
#include "src/zk/jute.h"

enum {
	/* Of sessions, lists or znodes in one piece, whatever their size. */
	PIECE_COUNT = 64,
};

void apache_writer_init(struct apache_writer *writer, const struct tree *tree)
{
	*writer = (struct apache_writer){.tree = tree, .adler = APACHE_ADLER_OF_NOTHING};
	snapshot_writer_init(&writer->snapshot);
	buf_init(&writer->path, INT32_MAX);
}

void apache_writer_release(struct apache_writer *writer)
{
	snapshot_writer_release(&writer->snapshot);
	buf_release(&writer->path);
}

static void write_header(struct buf *buf, int32_t magic, int64_t dbid)
{
	jute_write_int(buf, magic);
	jute_write_int(buf, APACHE_FILE_VERSION);
	jute_write_long(buf, dbid);
}

/* All lists come before the first znode. */
static void begin(struct apache_writer *writer, struct buf *buf)
{
	const struct tree *tree = writer->tree;

	for (const struct znode *at = tree_walk_next(tree, NULL); at;
	     at = tree_walk_next(tree, at)) {
		struct zk_acls acls = acl_list_acls(at->acls);

		snapshot_writer_note_acls(&writer->snapshot, &acls);
	}
	apache_write_snapshot_header(buf);
	snapshot_writer_begin(&writer->snapshot, buf, (int32_t)tree_session_count(tree));
	writer->state = APACHE_WRITER_SESSIONS;
}

static void write_sessions(struct apache_writer *writer, struct buf *buf)
{
	for (int i = 0; i < PIECE_COUNT; i++) {
		const struct tree_session *session;

		session = writer->session = tree_next_session(writer->tree, writer->session);
		if (!session) {
			writer->state = APACHE_WRITER_ACLS;
			return;
		}
		if (session->open)
			snapshot_writer_session(&writer->snapshot, buf, session->id,
						session->timeout_ms);
	}
}

/* adler is of all that precedes the buf's bytes from begin on; what is returned, of the seal, too.
 */
static uint32_t write_seal(struct buf *buf, size_t begin, uint32_t adler)
{
	size_t seal;

	if (buf->size > begin)
		adler = libdeflate_adler32(adler, buf->data + begin, buf->size - begin);
	seal = buf->size;
	jute_write_long(buf, adler);
	jute_write_ustring(buf, bytes_of_text("/"));
	return libdeflate_adler32(adler, buf->data + seal, buf->size - seal);
}

void apache_write_tail(struct buf *buf, uint32_t adler, zxid_t zxid, uint64_t digest)
{
	size_t begin = buf->size;

	adler = write_seal(buf, begin, adler);
	begin = buf->size;
	jute_write_long(buf, zxid);
	jute_write_int(buf, APACHE_DIGEST_VERSION);
	jute_write_long(buf, (int64_t)digest);
	adler = write_seal(buf, begin, adler);
	begin = buf->size;
	jute_write_long(buf, zxid);
	(void)write_seal(buf, begin, adler); /* nothing follows */
}

uint32_t apache_adler(uint32_t adler, struct bytes bytes)
{
	return bytes_size(bytes) > 0 ? libdeflate_adler32(adler, bytes.data, bytes_size(bytes))
				     : adler;
}

void apache_write_snapshot_header(struct buf *buf)
{
	write_header(buf, APACHE_SNAPSHOT_MAGIC, -1);
}

/* The terminator is what snapshot_writer_end writes before its signature, which a file doesn't
 * have.
 */
static void end(struct apache_writer *writer, struct buf *buf)
{
	uint32_t adler;

	jute_write_ustring(buf, bytes_of_text("/"));
	adler = libdeflate_adler32(writer->adler, buf->data, buf->size);
	apache_write_tail(buf, adler, tree_zxid(writer->tree), tree_digest(writer->tree));
	writer->state = APACHE_WRITER_DONE;
}

static void write_znodes(struct apache_writer *writer, struct buf *buf)
{
	for (int i = 0; i < PIECE_COUNT; i++) {
		const struct znode *znode;
		struct tree_row row;

		znode = writer->znode = tree_walk_next(writer->tree, writer->znode);
		if (!znode) {
			end(writer, buf);
			return;
		}
		row = (struct tree_row){
			.path = znode_path(znode, &writer->path),
			.data = znode_data(znode),
			.acls = acl_list_acls(znode->acls),
			.stat = znode_stored_stat(znode),
		};
		snapshot_writer_row(&writer->snapshot, buf, &row);
	}
}

bool apache_writer_next(struct apache_writer *writer, struct buf *buf)
{
	ASSERT(buf->size == 0);
	switch (writer->state) {
	case APACHE_WRITER_BEGIN:
		begin(writer, buf);
		break;
	case APACHE_WRITER_SESSIONS:
		write_sessions(writer, buf);
		break;
	case APACHE_WRITER_ACLS:
		if (!snapshot_writer_acls(&writer->snapshot, buf))
			writer->state = APACHE_WRITER_ZNODES;
		break;
	case APACHE_WRITER_ZNODES:
		write_znodes(writer, buf);
		if (writer->state == APACHE_WRITER_DONE)
			return true;
		break;
	default:
		return false;
	}
	writer->adler = libdeflate_adler32(writer->adler, buf->data, buf->size);
	return true;
}

void apache_write_log_header(struct buf *buf)
{
	write_header(buf, APACHE_LOG_MAGIC, 0);
}

void apache_write_log_entry(struct buf *buf, struct bytes txn)
{
	static const uint8_t end_byte = APACHE_LOG_END_BYTE;

	jute_write_long(buf,
			libdeflate_adler32(APACHE_ADLER_OF_NOTHING, txn.data, bytes_size(txn)));
	jute_write_buffer(buf, txn);
	buf_append(buf, &end_byte, 1);
}
