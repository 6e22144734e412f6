/*
 * nullserver: the floor for reads. It speaks just enough of the client protocol for zkload, and has
 * no tree, sessions or ACLs: every getData gets SIZE bytes and a Stat, and any other request
 * succeeds.
 *
 *	nullserver PORT SIZE
 */
#include <stdlib.h>

#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/io/conn.h"
#include "src/io/loop.h"
#include "src/zk/jute.h"
#include "src/zk/opcode.h"
#include "t/bench/tool.h"

enum { FRAME_SIZE_MAX = 4 << 20, OUTPUT_SIZE_MAX = 64 << 20, BACKLOG = 128, STAT_SIZE = 68 };

/* A reply's header has the xid, a zxid and the code. */
enum { XID_SIZE = 4, HEADER_SIZE = 16 };

/* zkload takes any frame as the answer to its connect request. */
static void on_frame(struct conn *conn, struct bytes frame, void *data)
{
	const struct buf *reply = data;
	struct buf *output = conn_output(conn);
	size_t size = HEADER_SIZE - XID_SIZE;

	if (bytes_size(frame) < XID_SIZE + sizeof(int32_t))
		die("a request is too short");
	if (endian_get_u32((const uint8_t *)frame.data + XID_SIZE) == ZK_OP_GET_DATA)
		size = reply->size;
	jute_write_int(output, (int32_t)(XID_SIZE + size));
	buf_append(output, frame.data, XID_SIZE);
	buf_append(output, reply->data, size);
}

static void on_closed(struct conn *conn, int error, void *data)
{
}

static void on_accept(struct listener *listener, struct conn *conn, void *data)
{
}

/* A reply to getData after its xid. */
static void make_reply(struct buf *reply, size_t size)
{
	uint8_t *zeros = mem_zalloc(HEADER_SIZE + size + STAT_SIZE);

	buf_init(reply, FRAME_SIZE_MAX);
	buf_append(reply, zeros, HEADER_SIZE - XID_SIZE);
	jute_write_int(reply, (int32_t)size);
	buf_append(reply, zeros, size + STAT_SIZE);
	free(zeros);
	if (reply->error)
		die("SIZE is too large");
}

int main(int argc, char **argv)
{
	static const struct conn_callbacks callbacks = {.on_frame = on_frame,
							.on_closed = on_closed};
	static const struct conn_options options = {
		.frame_size_max = FRAME_SIZE_MAX,
		.output_size_max = OUTPUT_SIZE_MAX,
		.output_kept_max = FRAME_SIZE_MAX,
		.callbacks = &callbacks,
	};
	static struct loop loop;
	static struct buf reply;
	struct listener *listener;

	if (argc != 3)
		die("usage: nullserver PORT SIZE");
	make_reply(&reply, strtoul(argv[2], NULL, 10));
	if (loop_init(&loop) < 0 ||
	    listener_open(&loop, "127.0.0.1", (uint16_t)strtoul(argv[1], NULL, 10), BACKLOG,
			  &options, on_accept, &reply, &listener) < 0)
		die("cannot listen on that port");
	loop_run(&loop);
	return 0;
}
