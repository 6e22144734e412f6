#include "replica/server/reply.h"

#include <errno.h>

#include "replica/server/action.h"
#include "replica/server/limiting.h"
#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/mem.h"

enum { FRAME_LENGTH_SIZE = 4, LONG_OUTPUT_SIZE = 1 << 20 };

/* The memory budget changes the limit, but a buffer keeps the memory that it has. */
static void follow_limit(const struct server *server, struct buf *out)
{
	size_t size_max = server->config.output_size_max;

	if (size_max > CONNECTION_OUTPUT_SIZE_MAX)
		size_max = CONNECTION_OUTPUT_SIZE_MAX;
	out->size_max = size_max > out->capacity ? size_max : out->capacity;
}

struct buf *reply_begin_bare(struct server *server, struct connection *connection)
{
	struct buf *out = &connection->out;

	follow_limit(server, out);
	ASSERT(connection->state != CONNECTION_CLOSED);
	if (!list_is_linked(&connection->outgoing))
		action_send_output(server, connection);
	if (!out->error)
		connection->frame_at = out->size;
	connection->frame_inserted_size = 0;
	(void)buf_extend(out, FRAME_LENGTH_SIZE); /* NULL is the sticky error, seen at the end */
	return out;
}

struct buf *reply_begin_at(struct server *server, struct connection *connection, int64_t xid,
			   zxid_t zxid, enum zk_code err)
{
	const struct zk_reply_header header = {.xid = (int32_t)xid, .zxid = zxid, .err = err};
	struct buf *out = reply_begin_bare(server, connection);

	if (connection->has_xid_64)
		jute_write_int(out, (int32_t)(xid >> 32));
	zk_reply_header_write(out, &header);
	return out;
}

struct buf *reply_begin(struct server *server, struct connection *connection, int64_t xid,
			enum zk_code err)
{
	return reply_begin_at(server, connection, xid, tree_zxid(server->tree), err);
}

bool reply_is_long(const struct connection *connection)
{
	return connection->out.size + connection->frame_inserted_size > LONG_OUTPUT_SIZE;
}

void reply_insert(struct connection *connection, struct blob *blob)
{
	connection->frame_inserted_size += blob->size;
	if (connection->out.size + connection->frame_inserted_size > CONNECTION_OUTPUT_SIZE_MAX)
		connection->out.error = -ENOBUFS;
	if (connection->out.error)
		return;
	connection->inserts = mem_grow(connection->inserts, connection->insert_count,
				       &connection->insert_capacity, sizeof(*connection->inserts));
	connection->inserts[connection->insert_count++] =
		(struct insert){.at = connection->out.size, .blob = blob_ref(blob)};
}

/* One transaction can send large events to thousands of watchers before the driver sees any. */
bool reply_fits(struct server *server, struct connection *connection)
{
	struct buf *out = &connection->out;

	if (out->capacity <= CONNECTION_OUTPUT_SIZE_KEPT)
		return !out->error;
	server->actions.output_size += out->capacity - connection->out_charged_size;
	connection->out_charged_size = out->capacity;
	if (server->actions.output_size > server->config.output_size_max)
		out->error = -ENOBUFS;
	return !out->error;
}

void reply_refuse(struct server *server, struct connection *connection)
{
	if (connection->out.error) {
		limiting_close(server, connection, connection->executing, LIMIT_REPLY_SIZE,
			       connection->out.size_max);
		return;
	}
	metrics_count(server->config.metrics, METRIC_CLOSED_FOR_MEMORY, 1);
	limiting_close(server, connection, NULL, LIMIT_CLIENT_MEMORY,
		       server->config.memory_size_max >> 20);
}

/* The frame's size; 0: it has no room, and the connection ends. */
static size_t end_frame(struct server *server, struct connection *connection)
{
	struct buf *out = &connection->out;
	size_t size = out->size - connection->frame_at - FRAME_LENGTH_SIZE +
		      connection->frame_inserted_size;

	if (!reply_fits(server, connection)) {
		reply_refuse(server, connection);
		return 0;
	}
	endian_put_u32(out->data + connection->frame_at, (uint32_t)size);
	connection->stats.packets_sent++;
	server->stats.packets_sent++;
	return size;
}

void reply_end(struct server *server, struct connection *connection)
{
	size_t size = end_frame(server, connection);
	struct server_stats *stats = &server->stats;

	if (size == 0)
		return;
	metrics_count(server->config.metrics, METRIC_RESPONSE_BYTES, size);
	stats->response_size = size;
	if (stats->response_size_min == 0 || size < stats->response_size_min)
		stats->response_size_min = size;
	if (size > stats->response_size_max)
		stats->response_size_max = size;
}

void reply_end_event(struct server *server, struct connection *connection)
{
	metrics_count(server->config.metrics, METRIC_WATCH_BYTES, end_frame(server, connection));
}

void reply_cancel(struct server *server, struct connection *connection)
{
	if (connection->out.error)
		return;
	buf_truncate(&connection->out, connection->frame_at);
	action_cut_inserts(connection, connection->frame_at);
}

void reply_code(struct server *server, struct connection *connection, int64_t xid, enum zk_code err)
{
	(void)reply_begin(server, connection, xid, err); /* there is no more to write */
	reply_end(server, connection);
}

void reply_count(struct server *server, struct connection *connection,
		 const struct client_request *request)
{
	struct server_connection_stats *own = &connection->stats;
	struct server_stats *all = &server->stats;
	msec_t latency_ms = server->now_ms - request->received_ms;

	if (all->latency_count == 0 || latency_ms < all->latency_min_ms)
		all->latency_min_ms = latency_ms;
	if (latency_ms > all->latency_max_ms)
		all->latency_max_ms = latency_ms;
	all->latency_sum_ms += (uint64_t)latency_ms;
	all->latency_count++;
	if (own->latency_count == 0 || latency_ms < own->latency_min_ms)
		own->latency_min_ms = latency_ms;
	if (latency_ms > own->latency_max_ms)
		own->latency_max_ms = latency_ms;
	own->latency_sum_ms += (uint64_t)latency_ms;
	own->latency_count++;
	own->last_latency_ms = latency_ms;
	own->last_reply_ms = server->now_ms;
	own->last_xid = request->cxid;
	own->last_opcode = request->opcode;
	own->last_zxid = tree_zxid(server->tree);
	metrics_observe(server->config.metrics,
			zk_opcode_is_write(request->opcode) ||
					request->opcode == ZK_OP_CREATE_SESSION
				? METRIC_UPDATE_LATENCY
				: METRIC_READ_LATENCY,
			latency_ms);
}
