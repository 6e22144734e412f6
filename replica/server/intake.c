#include "replica/server/intake.h"

#include <stdlib.h>

#include "replica/server/action.h"
#include "replica/server/authentication.h"
#include "replica/server/barrier.h"
#include "replica/server/establish.h"
#include "replica/server/forward.h"
#include "replica/server/holders.h"
#include "replica/server/keeper.h"
#include "replica/server/learners.h"
#include "replica/server/limiting.h"
#include "replica/server/local.h"
#include "replica/server/past.h"
#include "replica/server/ping.h"
#include "replica/server/proposal.h"
#include "replica/server/queue.h"
#include "replica/server/read.h"
#include "replica/server/reply.h"
#include "replica/server/shed.h"
#include "replica/server/sync.h"
#include "replica/server/touch.h"
#include "replica/server/usage.h"
#include "replica/tree/request.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

enum {
	MODEST_SIZE_MAX = 4096,
	/* Pings do not throttle a connection that has at most so many of them waiting. */
	MODEST_PINGS_MAX = 4,
	/* server_reads_cost looks into so many frames. */
	GUESSED_FRAMES_MAX = 8,
};

static void take_backlog(struct server *server, struct connection *connection);

/* ---- the queue ---- */

void intake_resume(struct server *server, struct connection *connection, enum pause_reason reason)
{
	const struct server_action resume = {.type = SERVER_RESUME, .connection = connection->id};

	if (!(connection->paused & reason) || connection->state == CONNECTION_CLOSED)
		return;
	connection->paused &= ~(unsigned)reason;
	if (connection->paused != 0)
		return;
	connection->heard_ms = server->now_ms;
	action_emit(server, &resume);
	take_backlog(server, connection);
}

static void refuse(struct server *server, struct connection *connection,
		   const struct client_request *request, enum zk_code code)
{
	struct queued *queued = queue_add(server, connection, request, false);

	queued->kind = QUEUED_FAILED;
	queued->err = code;
	intake_drain(server, connection);
}

static bool answer_first(struct server *server, struct connection *connection,
			 const struct queued *queued)
{
	switch (queued->kind) {
	case QUEUED_READ:
		break;
	case QUEUED_ZXID:
		if (queued->zxid > role_applied(server))
			return false;
		break;
	case QUEUED_FAILED:
		reply_code(server, connection, queued->request.xid, queued->err);
		reply_count(server, connection, &queued->request);
		return true;
	case QUEUED_PAST:
		past_dispatch(server, connection);
		return false;
	default:
		return false;
	}
	if (!barrier_passes(server, connection, &queued->request))
		return false;
	read_execute(server, connection, &queued->request);
	return true;
}

static bool is_throttled(const struct server *server, const struct connection *connection)
{
	const struct server_queues *queues = &server->queues;
	size_t count = queues->count - queues->past_count;

	if (connection->ping_count <= MODEST_PINGS_MAX)
		count -= queues->ping_count;
	return connection->queue_count > 0 &&
	       (count > queues->count_max || connection->queued_size > CONNECTION_QUEUED_SIZE_MAX ||
		connection->answer_size > CONNECTION_ANSWER_SIZE_MAX);
}

static void throttle(struct server *server, struct connection *connection)
{
	if (connection->queued_size > CONNECTION_QUEUED_SIZE_MAX)
		limiting_report(server, connection, NULL, LIMIT_PIPELINE,
				CONNECTION_QUEUED_SIZE_MAX);
	else if (connection->answer_size > CONNECTION_ANSWER_SIZE_MAX)
		limiting_report(server, connection, NULL, LIMIT_PIPELINE,
				CONNECTION_ANSWER_SIZE_MAX);
	else
		limiting_report(server, connection, NULL, LIMIT_OUTSTANDING_REQUESTS,
				server->queues.count_max);
	connection_pause(server, connection, PAUSE_THROTTLE);
}

void intake_drain(struct server *server, struct connection *connection)
{
	struct queued *first;

	if (connection->state == CONNECTION_REVALIDATING && establish_resume(server, connection))
		intake_resume(server, connection, PAUSE_CONNECT);
	while (connection->state == CONNECTION_ESTABLISHED && (first = queue_first(connection)) &&
	       answer_first(server, connection, first)) {
		/* An answer that ends the connection takes the queue with it. */
		if (connection->state == CONNECTION_CLOSED)
			return;
		queue_remove(server, first);
	}
	if (connection->state == CONNECTION_ESTABLISHED && (connection->paused & PAUSE_SHED) &&
	    connection->queue_count == 0 && !shed_finish(server, connection))
		intake_resume(server, connection, PAUSE_SHED);
	if (connection->state == CONNECTION_ESTABLISHED && !is_throttled(server, connection))
		intake_resume(server, connection, PAUSE_THROTTLE);
	if (connection->visibility.sync_count == 0)
		intake_resume(server, connection, PAUSE_BARRIER);
}

void intake_drain_after_past(struct server *server, struct connection *connection)
{
	intake_drain(server, connection);
	if (connection->past_count == 0)
		intake_resume(server, connection, PAUSE_PAST);
}

static void take_read(struct server *server, struct connection *connection,
		      const struct client_request *request)
{
	struct queued *queued;

	if (connection->queue_count == 0 || MUTATES(server, SERVER_MUTATION_READ_OVERTAKES)) {
		read_execute(server, connection, request);
		return;
	}
	queued = queue_add(server, connection, request, true);
	queued->kind = QUEUED_READ;
	queued->answer_size = (uint32_t)read_estimate(server, connection, request);
	connection->answer_size += queued->answer_size;
	server->queues.answer_size += queued->answer_size;
	if (request->opcode == ZK_OP_PING && connection->ping_count == 1)
		ping_review(server, connection);
}

/*
 * sync is answered when everything proposed before it, by whomever, is applied. In an ensemble the
 * leader's quorum has to confirm it first (zab_sync).
 */
static void take_sync(struct server *server, struct connection *connection,
		      const struct client_request *request)
{
	bool must_queue = barrier_take_sync(server, connection, request);
	struct queued *queued;

	if (MUTATES(server, SERVER_MUTATION_SYNC_AT_ONCE)) {
		take_read(server, connection, request);
		return;
	}
	if (MUTATES(server, SERVER_MUTATION_SYNC_UNCONFIRMED) &&
	    server->role.kind == SERVER_LEADER &&
	    list_is_empty(&server->role.proposer->proposals)) {
		take_read(server, connection, request);
		return;
	}
	if (server->role.kind != SERVER_STANDALONE) {
		if (!sync_ask(server, connection, request))
			intake_drain(server, connection);
		return;
	}
	if (!must_queue && connection->queue_count == 0 &&
	    list_is_empty(&server->role.proposer->proposals)) {
		read_execute(server, connection, request);
		return;
	}
	queued = queue_add(server, connection, request, true);
	if (!sync_await(server, queued, server->role.proposed))
		intake_drain(server, connection);
}

static void forward(struct server *server, struct connection *connection,
		    const struct client_request *request)
{
	enum zk_code code = forward_write(server, connection, request);

	if (code != ZK_OK)
		refuse(server, connection, request, code);
	if (MUTATES(server, SERVER_MUTATION_ANSWER_EARLY))
		intake_drain(server, connection);
}

static void propose(struct server *server, struct connection *connection,
		    const struct client_request *request)
{
	struct queued *queued = queue_add(server, connection, request, server->terms.can_hold);

	proposal_send_write(server, queued, request);
	if (queued->kind == QUEUED_FAILED)
		intake_drain(server, connection);
}

static void take_write(struct server *server, struct connection *connection,
		       const struct client_request *request)
{
	struct auth_ids ids = past_ids_for(connection, request->opcode, request->body);
	enum zk_code code = past_check_write(server, request->opcode, request->body, &ids);

	/* An opcode that is not offered is answered like an unknown one. */
	if (!keeper_allows(server, request->opcode, request->body)) {
		if (request->opcode != ZK_OP_MULTI) {
			take_read(server, connection, request);
			return;
		}
		code = ZK_MARSHALLINGERROR;
	}
	usage_count_write(server, connection, request);
	if (request->opcode == ZK_OP_CLOSE_SESSION)
		holders_release(server, connection);
	if (request->opcode == ZK_OP_CLOSE_SESSION && local_find(server, connection->session_id)) {
		connection->is_closing = true;
		take_read(server, connection, request);
		return;
	}
	if (connection->is_read_only)
		code = ZK_NOTREADONLY;
	if (code != ZK_OK) {
		refuse(server, connection, request, code);
		return;
	}
	if (local_upgrade(server, connection, request))
		establish_create_session(server, connection);
	if (server->role.kind == SERVER_LEARNER)
		forward(server, connection, request);
	else
		propose(server, connection, request);
	barrier_take_write(server, connection);
}

/*
 * read_execute refuses it in its turn. A client ignores the failure of a request with a special
 * xid, such as setWatches, so that ends the connection.
 */
static void take_oversized(struct server *server, struct connection *connection,
			   const struct client_request *request)
{
	if (request->xid >= 0)
		take_read(server, connection, request);
	else
		limiting_close(server, connection, request, LIMIT_REQUEST_SIZE,
			       server->config.jute_maxbuffer);
}

/* throttled_op_wait_time: who has waited for so long is told to come again (RequestThrottler). */
static bool is_overdue(const struct server *server, const struct client_request *request)
{
	msec_t limit_ms = server->config.request_wait_max_ms;

	return limit_ms > 0 && server->now_ms - request->received_ms > limit_ms &&
	       request->opcode != ZK_OP_PING && request->opcode != ZK_OP_CLOSE_SESSION;
}

static void take_request(struct server *server, struct connection *connection,
			 const struct client_request *request)
{
	if (connection->offered_features && keeper_is_oversized(server, connection, request)) {
		take_oversized(server, connection, request);
	} else if (authentication_take(server, connection, request)) {
		return;
	} else if (is_overdue(server, request)) {
		metrics_count(server->config.metrics, METRIC_THROTTLED_OPS, 1);
		limiting_report(server, connection, request, LIMIT_REQUEST_WAIT,
				(uint64_t)server->config.request_wait_max_ms);
		refuse(server, connection, request, ZK_THROTTLEDOP);
	} else if (request->opcode == ZK_OP_SYNC && connection->is_read_only)
		refuse(server, connection, request, ZK_NOTREADONLY);
	else if (request->opcode == ZK_OP_SYNC)
		take_sync(server, connection, request);
	else if (zk_opcode_is_write(request->opcode))
		take_write(server, connection, request);
	else if (past_is_asked(server, request))
		past_enqueue(server, connection, request);
	else
		take_read(server, connection, request);
	if (connection->state == CONNECTION_ESTABLISHED && is_throttled(server, connection))
		throttle(server, connection);
}

/* ---- frames ---- */

/* A long xid gets a positive cxid, because servers use 0 and -1 for their own transactions. */
static int32_t cxid_of(int64_t xid)
{
	return xid == (int32_t)xid ? (int32_t)xid : (int32_t)(((uint64_t)xid - 1) % INT32_MAX) + 1;
}

static bool read_request(const struct connection *connection, struct bytes frame,
			 msec_t received_ms, struct client_request *ret_request)
{
	struct jute_reader reader;
	int32_t opcode;
	int64_t xid;

	jute_reader_init(&reader, frame.data, bytes_size(frame), bytes_size(frame));
	xid = connection->has_xid_64 ? jute_read_long(&reader) : jute_read_int(&reader);
	opcode = jute_read_int(&reader);
	if (reader.error)
		return false;
	*ret_request = (struct client_request){
		.xid = xid,
		.cxid = cxid_of(xid),
		.opcode = opcode,
		.received_ms = received_ms,
		.body = bytes_of(reader.at, jute_left(&reader)),
	};
	return true;
}

/* Request.isStale; who wants to end its session may do that at any time. */
static bool is_stale(const struct server *server, const struct connection *connection,
		     const struct client_request *request)
{
	return server->config.request_count_max > 0 && server->config.drops_stale_requests &&
	       request->opcode != ZK_OP_CLOSE_SESSION &&
	       server->now_ms - request->received_ms > connection->timeout_ms;
}

static void take_frame(struct server *server, struct connection *connection, struct bytes frame,
		       msec_t received_ms)
{
	struct client_request request;

	if (connection->state == CONNECTION_NEW) {
		establish_connect(server, connection, frame);
		return;
	}
	if (!read_request(connection, frame, received_ms, &request)) {
		connection_close(server, connection, "its request is malformed");
		return;
	}
	if (queue_large_size(server, &request) + server->queues.large_size >
	    (size_t)server->config.large_requests_size_max) {
		metrics_count(server->config.metrics, METRIC_LARGE_REQUESTS_REJECTED, 1);
		limiting_close(server, connection, &request, LIMIT_LARGE_REQUESTS,
			       (uint64_t)server->config.large_requests_size_max);
		return;
	}
	if (is_stale(server, connection, &request)) {
		metrics_count(server->config.metrics, METRIC_STALE_REQUESTS_DROPPED, 1);
		limiting_close(server, connection, &request, LIMIT_STALE_REQUEST,
			       (uint64_t)connection->timeout_ms);
		return;
	}
	if (server->config.request_count_max > 0)
		metrics_observe(server->config.metrics, METRIC_THROTTLE_TIME,
				server->now_ms - received_ms);
	/* The session is being closed: Java drops what comes after, and so the answer's all it
	 * gets. */
	if (!touch_session(server, connection))
		return;
	take_request(server, connection, &request);
}

/* A flood of large writes does not delay a client that has one small write. */
static bool is_modest(const struct connection *connection, struct bytes frame,
		      const struct client_request *request)
{
	return connection->queue_count == 0 &&
	       bytes_size(frame) + connection->auth.encoded.size <= MODEST_SIZE_MAX &&
	       !(request_features(request->opcode, request->body) & ZK_FEATURE(REMOVE_RECURSIVE));
}

static bool closes_large_session(const struct server *server, const struct connection *connection,
				 const struct client_request *request)
{
	const struct tree_session *session =
		tree_find_session(server->tree, connection->session_id);

	return request->opcode == ZK_OP_CLOSE_SESSION && session &&
	       session->ephemerals.count > TREE_FEW_EPHEMERALS;
}

/* Would looking at it now make a transaction, or send a request, that has to wait? */
static bool waits_for_intake(const struct server *server, const struct connection *connection,
			     struct bytes frame)
{
	struct client_request request;

	if (queue_takes_writes(server) || server->role.kind == SERVER_READ_ONLY)
		return false;
	if (connection->state == CONNECTION_NEW)
		return !server->intake.is_open &&
		       !establish_begins_reader(server, connection, frame);
	if (!read_request(connection, frame, 0, &request))
		return false;
	if (zk_opcode_is_write(request.opcode) && !server->intake.is_open)
		return true;
	return server->role.unapplied_size >= server->config.unapplied_size_max &&
	       (!is_modest(connection, frame, &request) ||
		closes_large_session(server, connection, &request)) &&
	       (zk_opcode_is_write(request.opcode) ||
		(request.opcode == ZK_OP_SYNC && server->role.kind == SERVER_LEARNER));
}

static bool is_write(const struct connection *connection, struct bytes frame)
{
	struct client_request request;

	return read_request(connection, frame, 0, &request) && zk_opcode_is_write(request.opcode);
}

static bool must_wait(struct server *server, struct connection *connection, struct bytes frame)
{
	if (connection->state == CONNECTION_ESTABLISHING ||
	    connection->state == CONNECTION_REVALIDATING ||
	    (connection->paused & (PAUSE_SASL | PAUSE_SHED)))
		return true;
	/* A transaction finds its request only at the head of the queue. */
	if ((connection->past_count > 0 || connection->visibility.sync_count > 0) &&
	    is_write(connection, frame)) {
		connection_pause(server, connection,
				 connection->past_count > 0 ? PAUSE_PAST : PAUSE_BARRIER);
		return true;
	}
	if (waits_for_intake(server, connection, frame)) {
		if (!list_is_linked(&connection->writer))
			list_append(&server->intake.writers, &connection->writer);
		if (server->intake.is_open)
			limiting_report(server, connection, NULL, LIMIT_WRITES_IN_PROGRESS,
					server->config.unapplied_size_max);
		connection_pause(server, connection, PAUSE_INTAKE);
		return true;
	}
	if (connection->state == CONNECTION_NEW || queue_takes_requests(server))
		return false;
	if (!list_is_linked(&connection->stalled))
		list_append(&server->intake.stalled, &connection->stalled);
	metrics_count(server->config.metrics, METRIC_REQUEST_WAITS, 1);
	limiting_report(server, connection, NULL, LIMIT_REQUEST_THROTTLE,
			(uint64_t)server->config.request_count_max);
	connection_pause(server, connection, PAUSE_STALLED);
	return true;
}

/* The waiting connections and the learners take turns. */
static void admit_writes(struct server *server)
{
	while ((!list_is_empty(&server->intake.writers) || learners_have_backlog(server)) &&
	       queue_takes_writes(server)) {
		struct list *first = list_first(&server->intake.writers);

		if (first) {
			list_remove(first);
			intake_resume(server, list_item(first, struct connection, writer),
				      PAUSE_INTAKE);
		}
		if (learners_have_backlog(server))
			learners_take_backlogs(server);
	}
}

static void pass_barrier(struct server *server)
{
	struct connection *connection;

	barrier_review(server);
	while ((connection = barrier_take_released(server)))
		intake_drain(server, connection);
}

void intake_unstall(struct server *server)
{
	struct list *first;

	pass_barrier(server);
	admit_writes(server);
	while (queue_takes_requests(server) && (first = list_first(&server->intake.stalled))) {
		struct connection *connection = list_item(first, struct connection, stalled);

		list_remove(first);
		intake_resume(server, connection, PAUSE_STALLED);
	}
}

static void postpone(struct server *server, struct connection *connection, struct bytes frame,
		     msec_t received_ms)
{
	/* The session is alive, however long we let it wait; one that is closing, or none, is not.
	 */
	(void)touch_session(server, connection);
	if (connection_push_backlog(connection, frame, received_ms))
		limiting_close(server, connection, NULL, LIMIT_BACKLOG,
			       CONNECTION_BACKLOG_SIZE_MAX);
}

static bool is_confirmation(const struct connection *connection, struct bytes frame)
{
	struct client_request request;

	return list_is_linked(&connection->holder.listener) &&
	       read_request(connection, frame, 0, &request) && request.xid == ZK_XID_LEASE_NOTE;
}

void intake_frame(struct server *server, struct connection *connection, struct bytes frame,
		  msec_t received_ms)
{
	if (connection->state == CONNECTION_CLOSED)
		return;
	connection->heard_ms = received_ms;
	connection->stats.packets_received++;
	server->stats.packets_received++;
	if (is_confirmation(connection, frame)) {
		holders_confirm(server, connection);
		(void)touch_session(server, connection); /* one that is closing stays so */
	} else if (!list_is_empty(&connection->backlog) || must_wait(server, connection, frame)) {
		postpone(server, connection, frame, received_ms);
	} else {
		take_frame(server, connection, frame, received_ms);
	}
}

static void take_backlog(struct server *server, struct connection *connection)
{
	struct backlog_frame *waiting;

	while (connection->state != CONNECTION_CLOSED &&
	       (waiting = connection_peek_backlog(connection))) {
		struct bytes frame = bytes_of(waiting->bytes, waiting->size);

		if (must_wait(server, connection, frame))
			return;
		connection_pop_backlog(connection, waiting);
		take_frame(server, connection, frame, waiting->received_ms);
		free(waiting);
		server_charge(server, connection);
	}
}

/* ---- the cost of frames that the driver still has ---- */

static size_t guess_reads(const struct server *server, const struct connection *connection,
			  struct bytes input, int count_max)
{
	struct jute_reader reader;
	size_t cost = 0;

	jute_reader_init(&reader, input.data, bytes_size(input), bytes_size(input));
	for (int count = 0; count < count_max; count++) {
		struct bytes frame = jute_read_buffer(&reader);
		struct client_request request;

		if (reader.error || bytes_size(frame) == 0 ||
		    !read_request(connection, frame, 0, &request))
			break;
		if (zk_opcode_is_write(request.opcode))
			continue;
		/* Looking into a long multiRead would itself be costly. */
		cost += bytes_size(frame) > MODEST_SIZE_MAX
				? SERVER_INPUT_BYTE_COST * bytes_size(frame)
				: read_guess(server, connection, &request);
	}
	return cost;
}

size_t server_reads_cost(const struct server *server, connection_id_t id, struct bytes input)
{
	const struct connection *connection = connection_find(server, id);

	return connection ? guess_reads(server, connection, input, GUESSED_FRAMES_MAX) : 0;
}

bool server_should_defer(const struct server *server, connection_id_t id, struct bytes input)
{
	return server->queues.answer_size > CONNECTION_ANSWER_SIZE_MAX &&
	       server_has_requests(server, id) &&
	       guess_reads(server, connection_find(server, id), input, 1) >= SERVER_LARGE_COST;
}

bool server_has_requests(const struct server *server, connection_id_t id)
{
	const struct connection *connection = connection_find(server, id);

	return connection && connection->queue_count > 0;
}
