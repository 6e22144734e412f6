#include "t/fuzz/fuzz.h"

#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/zk/code.h"
#include "src/zk/kind.h"
#include "src/zk/record.h"
#include "t/unit/lib/roundtrip.h"

/*
 * What a client reads from a server. The input is the opcode that is answered
 * (an int) and the frame without its length word; the frame is read as the
 * answer to a connect too. The claim is fuzz-request.c's.
 */
static int trip_connect(int32_t opcode, struct bytes bytes, struct buf *buf)
{
	struct zk_connect_response response;
	struct jute_reader reader;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), FUZZ_SIZE_MAX);
	zk_connect_response_read(&reader, &response);
	if (!reader.error)
		zk_connect_response_write(buf, &response);
	return reader.error;
}

static int trip_response(int32_t opcode, struct bytes bytes, struct buf *buf)
{
	struct zk_reply_header header;
	struct jute_reader reader;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), FUZZ_SIZE_MAX);
	zk_reply_header_read(&reader, &header);
	zk_reply_header_write(buf, &header);
	if (!reader.error && header.err == ZK_OK)
		(void)roundtrip_response(opcode, &reader, buf); /* unknown: no record */
	return reader.error;
}

static void check_trip(int32_t opcode, struct bytes bytes,
		       int (*trip)(int32_t opcode, struct bytes bytes, struct buf *buf))
{
	struct buf once;
	struct buf twice;

	buf_init(&once, 2 * FUZZ_SIZE_MAX);
	buf_init(&twice, 2 * FUZZ_SIZE_MAX);
	if (trip(opcode, bytes, &once) == 0) {
		ASSERT(!once.error);
		ASSERT(trip(opcode, buf_bytes(&once), &twice) == 0);
		ASSERT(bytes_equal(buf_bytes(&once), buf_bytes(&twice)));
	}
	buf_release(&once);
	buf_release(&twice);
}

/* The input is also tried as the extension after a valid record, which few mutations would find. */
static void check_kind(struct bytes bytes)
{
	struct jute_reader reader;
	struct zk_kind kind;
	struct buf reply;
	size_t size;

	(void)zk_kind_is_asked(bytes);
	jute_reader_init(&reader, bytes.data, bytes_size(bytes), FUZZ_SIZE_MAX);
	(void)zk_kind_read(reader, &kind);

	buf_init(&reply, 2 * FUZZ_SIZE_MAX);
	zk_acls_write(&reply, &(struct zk_acls){0});
	zk_stat_write(&reply, &(struct zk_stat){0});
	size = reply.size + sizeof(int32_t);
	zk_kind_write(&reply, (struct zk_kind){0});
	reply.size = size;
	buf_append(&reply, bytes.data, bytes_size(bytes));
	jute_reader_init(&reader, reply.data, reply.size, reply.size);
	if (zk_kind_read(reader, &kind))
		ASSERT(kind.is_container ? kind.ttl_ms == 0 : kind.ttl_ms >= 0);
	buf_release(&reply);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct jute_reader reader;
	int32_t opcode;

	if (size > FUZZ_SIZE_MAX)
		return 0;
	jute_reader_init(&reader, data, size, FUZZ_SIZE_MAX);
	opcode = jute_read_int(&reader);
	if (reader.error)
		return 0;
	check_kind(bytes_of(reader.at, jute_left(&reader)));
	check_trip(opcode, bytes_of(reader.at, jute_left(&reader)), trip_connect);
	check_trip(opcode, bytes_of(reader.at, jute_left(&reader)), trip_response);
	return 0;
}
