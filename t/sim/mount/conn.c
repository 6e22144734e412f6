/* src/io/conn.h for a simulated process, which has one connection at a time. */
#include "src/io/conn.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/number.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"
#include "t/sim/mount/process.h"

enum { CONNECT_US_MAX = 150 * 1000, LENGTH_SIZE = 4, INPUT_SIZE_MAX = 16 << 20 };

static struct sim_process *process_of(const struct conn *conn)
{
	return list_item(conn, struct sim_process, conn);
}

/* ---- the trace ---- */

/* Return the path with which the rest of a frame begins, or an empty one. */
static struct bytes peek_path(struct jute_reader reader)
{
	struct bytes path = jute_read_buffer(&reader);

	if (reader.error || bytes_size(path) == 0 || *(const char *)path.data != '/')
		return bytes_of_text("");
	return path;
}

static void trace_request(struct sim_process *process, struct bytes frame)
{
	struct jute_reader reader;
	struct bytes path;
	int32_t xid, opcode;

	jute_reader_init(&reader, frame.data, bytes_size(frame), bytes_size(frame));
	xid = jute_read_int(&reader);
	opcode = jute_read_int(&reader);
	path = peek_path(reader);
	process->counts.requests++;
	sim_say(process->task.world, process->task.name, "sends %d %s %.*s", xid,
		zk_opcode_name(opcode), (int)path.size, (const char *)path.data);
}

static void trace_greeting(struct sim_process *process, struct bytes frame)
{
	struct zk_connect_response response;
	struct jute_reader reader;

	jute_reader_init(&reader, frame.data, bytes_size(frame), bytes_size(frame));
	zk_connect_response_read(&reader, &response);
	sim_say(process->task.world, process->task.name, "gets session 0x%" PRIx64,
		response.session_id);
	if (response.timeout_ms > 0 && response.session_id != process->session_id) {
		process->session_id = response.session_id;
		process->counts.sessions++;
	}
}

static void trace_reply(struct sim_process *process, struct bytes frame)
{
	struct zk_reply_header header;
	struct jute_reader reader;
	struct bytes path;
	int32_t kind;

	jute_reader_init(&reader, frame.data, bytes_size(frame), bytes_size(frame));
	zk_reply_header_read(&reader, &header);
	if (header.xid != ZK_XID_NOTIFICATION && header.xid != ZK_XID_LEASE_NOTE) {
		if (header.xid > 0)
			process->heard_zxid = number_max(process->heard_zxid, header.zxid);
		sim_say(process->task.world, process->task.name, "gets %d: code %d at 0x%" PRIx64,
			header.xid, header.err, header.zxid);
		return;
	}
	kind = jute_read_int(&reader);
	if (header.xid == ZK_XID_NOTIFICATION)
		(void)jute_read_int(&reader); /* the state of the session */
	path = peek_path(reader);
	sim_say(process->task.world, process->task.name, "gets %s %d %.*s at 0x%" PRIx64,
		header.xid == ZK_XID_NOTIFICATION ? "event" : "lease note", kind, (int)path.size,
		(const char *)path.data, header.zxid);
}

/* ---- what arrives ---- */

static void tell(void *data, const struct sim_event *event)
{
	struct sim_process *process = data;
	struct conn *conn = &process->conn;

	if (event->type == SIM_CONNECTED) {
		conn->link = event->link;
		conn->has_ended = event->link == 0;
	} else if (event->type == SIM_RECEIVED && event->link == conn->link) {
		buf_append(&conn->input, event->bytes.data, bytes_size(event->bytes));
	} else if (event->type == SIM_CLOSED && event->link == conn->link) {
		conn->link = 0;
		conn->has_ended = true;
	}
	sim_task_wake(&process->task);
}

static bool has_frame(const struct conn *conn)
{
	return conn->state == CONN_OPEN && !conn->is_paused && conn->input.size >= LENGTH_SIZE &&
	       conn->input.size - LENGTH_SIZE >= endian_get_u32(conn->input.data);
}

static bool has_just_connected(const struct conn *conn)
{
	return conn->state == CONN_CONNECTING && conn->link;
}

static bool has_just_ended(const struct conn *conn)
{
	return conn->state != CONN_NONE && conn->has_ended && !conn->is_paused;
}

bool sim_conn_is_ready(const struct conn *conn)
{
	return has_just_connected(conn) || has_frame(conn) || has_just_ended(conn);
}

void sim_conn_deliver(struct sim_process *process)
{
	struct conn *conn = &process->conn;

	if (has_just_connected(conn)) {
		conn->state = CONN_OPEN;
		process->counts.connections++;
		conn->callbacks->on_connected(conn, conn->data);
	}
	while (has_frame(conn)) {
		size_t size = endian_get_u32(conn->input.data);
		struct bytes frame = bytes_of(conn->input.data + LENGTH_SIZE, size);

		if (conn->is_greeted)
			trace_reply(process, frame);
		else
			trace_greeting(process, frame);
		conn->is_greeted = true;
		conn->callbacks->on_frame(conn, frame, conn->data);
		buf_consume(&conn->input, LENGTH_SIZE + size);
	}
	if (has_just_ended(conn)) {
		conn->state = CONN_NONE;
		sim_say(process->task.world, process->task.name, "loses its connection");
		conn->callbacks->on_closed(conn, -ECONNRESET, conn->data);
	}
}

static void break_link(void *data)
{
	struct sim_process *process = data;

	sim_net_break(process->net, process->node, process->conn.port);
}

void sim_conn_init(struct sim_process *process)
{
	buf_init(&process->conn.input, INPUT_SIZE_MAX);
	sim_timer_init(&process->breaker, break_link, process);
	sim_net_add(process->net, process->node, tell, process);
	sim_net_up(process->net, process->node);
}

/* ---- what the client calls ---- */

struct conn *conn_connect(struct loop *loop, const char *host, uint16_t port, uint64_t timeout_ms,
			  const struct conn_options *options, void *data)
{
	struct sim_process *process = sim_process_current();
	struct conn *conn = &process->conn;

	ASSERT(conn->state == CONN_NONE);
	buf_reset(&conn->input);
	*conn = (struct conn){.state = CONN_CONNECTING,
			      .callbacks = options->callbacks,
			      .data = data,
			      .port = port,
			      .input = conn->input};
	sim_say(process->task.world, process->task.name, "connects to %u", port);
	sim_net_connect(process->net, process->node, port, SIM_QUORUM_PORT,
			process->task.world->now_us + CONNECT_US_MAX);
	return conn;
}

void conn_close(struct conn *conn)
{
	struct sim_process *process;

	if (!conn)
		return;
	process = process_of(conn);
	sim_say(process->task.world, process->task.name, "disconnects");
	if (conn->link)
		sim_net_close(process->net, conn->link);
	else
		sim_net_disconnect(process->net, process->node);
	conn->link = 0;
	conn->state = CONN_NONE;
}

/* The break comes within a round trip, so it loses the request or its reply. */
static void count_down(struct sim_process *process)
{
	struct sim_world *world = process->task.world;

	if (process->frames_left > 0 && --process->frames_left == 0)
		sim_timer_set(world, &process->breaker,
			      world->now_us + sim_between(&process->task.chance, 0,
							  2 * process->net->delay_us_max));
}

void conn_write(struct conn *conn, struct bytes bytes)
{
	struct sim_process *process = process_of(conn);
	const uint8_t *frames = bytes.data;

	for (size_t at = 0, size; at < bytes_size(bytes); at += LENGTH_SIZE + size) {
		size = endian_get_u32(frames + at);
		if (conn->has_sent)
			trace_request(process, bytes_of(frames + at + LENGTH_SIZE, size));
		conn->has_sent = true;
		count_down(process);
	}
	sim_trace_bytes(process->task.world, bytes);
	if (conn->link)
		sim_net_send(process->net, conn->link, bytes);
}

void conn_pause(struct conn *conn)
{
	conn->is_paused = true;
}

void conn_resume(struct conn *conn)
{
	conn->is_paused = false;
}

void conn_raise_frame_size_max(struct conn *conn, size_t size_max)
{
}

size_t conn_output_size(const struct conn *conn)
{
	return 0;
}

const char *conn_unresolved(const struct conn *conn)
{
	return NULL;
}

const char *conn_insecure(const struct conn *conn)
{
	return NULL;
}

const char *conn_end_reason(const struct conn *conn, int error)
{
	return strerror(-error);
}

const char *conn_peer_host(const struct conn *conn)
{
	return "127.0.0.1";
}

uint16_t conn_peer_port(const struct conn *conn)
{
	return conn->port;
}
