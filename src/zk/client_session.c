/*
 * The session's life on the wire: which server to try, the handshake, what to
 * send next, pings, expiry and the end. Times follow the Java client: a server
 * that said nothing for two thirds of the timeout is given up, and all servers
 * get a share of the timeout to answer a try (ClientCnxn.SendThread).
 */
#include <string.h>

#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/zk/caller.h"
#include "src/zk/client_impl.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

static_assert(sizeof(ZK_CALLER_QUESTION) - 1 == ZK_PASSWORD_SIZE);

enum {
	ATTEMPT_MIN_MS = 1000,
	ATTEMPT_SHARES_MIN = 3,
	/* The first round over the servers: only so much that many clients don't come as one. */
	FIRST_JITTER_MS = 20,
	BACKOFF_MIN_MS = 50,
	BACKOFF_MAX_MS = 1000,
};

/* ---- which server, and when ---- */

/* Doubled with each round over all servers; from half of it on by chance. */
static msec_t backoff(struct zk_client *client)
{
	size_t round = client->attempts / client->options.server_count;
	msec_t delay_ms = BACKOFF_MIN_MS;

	if (round == 0)
		return (msec_t)prng_below(&client->prng, FIRST_JITTER_MS);
	while (--round > 0 && delay_ms < BACKOFF_MAX_MS)
		delay_ms *= 2;
	if (delay_ms > BACKOFF_MAX_MS)
		delay_ms = BACKOFF_MAX_MS;
	return delay_ms / 2 + (msec_t)prng_below(&client->prng, (uint64_t)delay_ms / 2 + 1);
}

void zk_client_try_next(struct zk_client *client)
{
	zk_client_drop_own(client);
	client->phase = PHASE_WAITING;
	client->asks = client->is_leaving = client->is_moving = false;
	client->retry_at_ms = client->now_ms + backoff(client);
}

/*
 * Java's is the timeout over the number of servers. With few of them a try that hangs would take
 * all the patience there is, and some do: an Apache server that is just starting can accept a
 * connection and never look at it again (seen on 3.8.0).
 */
static msec_t attempt_ms(const struct zk_client *client)
{
	size_t shares = client->options.server_count > ATTEMPT_SHARES_MIN
				? client->options.server_count
				: ATTEMPT_SHARES_MIN;
	msec_t share_ms = client->options.timeout_ms / (msec_t)shares;

	return share_ms > ATTEMPT_MIN_MS ? share_ms : ATTEMPT_MIN_MS;
}

static void begin_attempt(struct zk_client *client, struct zk_client_action *ret_action)
{
	size_t count = client->options.server_count;

	/* A move steps back, so that the server which it has left is the next one. */
	if (!client->asks)
		client->order_at = (client->order_at + (client->is_moving ? count - 1 : 1)) % count;
	client->refused_tries++;
	client->server = client->is_moving ? 0 : client->order[client->order_at];
	client->attempts++;
	client->phase = PHASE_CONNECTING;
	client->attempt_end_ms = client->now_ms + attempt_ms(client);
	*ret_action =
		(struct zk_client_action){.type = ZK_CLIENT_CONNECT, .server = client->server};
}

static bool is_trying(const struct zk_client *client)
{
	return client->phase == PHASE_CONNECTING || client->phase == PHASE_HANDSHAKE ||
	       client->phase == PHASE_SASL || client->phase == PHASE_ASKING ||
	       client->phase == PHASE_INQUIRY;
}

size_t zk_client_tries(const struct zk_client *client)
{
	return client->attempts;
}

bool zk_client_has_failed(const struct zk_client *client)
{
	return client->phase == PHASE_WAITING && client->attempts > 0;
}

void zk_client_connected(struct zk_client *client, msec_t now_ms)
{
	zk_client_set_now(client, now_ms);
	if (client->disconnect_wanted || client->phase != PHASE_CONNECTING)
		return;
	client->phase = PHASE_HANDSHAKE;
	client->handshake_sent = false;
}

void zk_client_disconnected(struct zk_client *client, msec_t now_ms)
{
	zk_client_set_now(client, now_ms);
	/* The connection that we wanted to close is gone: done. */
	if (client->disconnect_wanted) {
		client->disconnect_wanted = NULL;
		return;
	}
	if (client->phase == PHASE_ESTABLISHED)
		zk_client_lost(client);
	else if (client->phase == PHASE_HANDSHAKE && client->handshake_sent)
		zk_client_refused(client);
	else if (is_trying(client))
		zk_client_try_next(client);
}

/* ---- the session begins, goes on, ends ---- */

static void queue_set_watches(struct zk_client *client)
{
	size_t half = zk_client_frame_size_max(client) / 2;
	size_t batch_size = half < ZK_WATCHES_BATCH_SIZE ? half : ZK_WATCHES_BATCH_SIZE;
	struct zk_watches_cursor at = {.entry = NULL};
	struct zk_request request;

	for (;;) {
		zk_request_init(&request, 0, ZK_INTENT_AGAIN);
		request.opcode = zk_watches_encode(&client->watches, &at, batch_size,
						   client->has_void_watches ? 0 : client->last_zxid,
						   &request.frame);
		if (!request.opcode)
			break;
		list_append(&client->control, &zk_call_new(CALL_SET_WATCHES, &request)->link);
	}
	zk_request_release(&request);
	if (list_is_empty(&client->control))
		client->has_void_watches = false;
}

/* A standby may have read newer data while the handshake was on its way. */
static void queue_catch_up(struct zk_client *client)
{
	struct zk_request sync;

	if (client->noted_zxid <= client->handshake_zxid)
		return;
	zk_request_sync(&sync, bytes_of_text("/"));
	list_append(&client->control, &zk_call_new(CALL_CATCH_UP, &sync)->link);
}

static bool is_connection_bound(const struct zk_client *client, const struct call *call)
{
	return call->connection_bound;
}

void zk_client_established(struct zk_client *client, bool new_session)
{
	struct list bound;
	struct list bound_waiting;

	zk_client_take_calls(client, &client->doubt, is_connection_bound, &bound);
	zk_client_take_calls(client, &client->waiting, is_connection_bound, &bound_waiting);
	list_splice(&bound, &bound_waiting);
	client->phase = PHASE_ESTABLISHED;
	client->last_ping_ms = client->now_ms;
	client->patience_is_over = false;
	if (client->is_moving)
		client->order_at = 0;
	client->is_moving = false;
	queue_set_watches(client);
	queue_catch_up(client);
	if (!zk_client_is_visible(client, zk_client_written_zxid(client)))
		zk_client_ask_visible(client);
	zk_client_set_state(client, ZK_CLIENT_CONNECTED, new_session);
	zk_client_end_list(client, &bound, ZK_OUTCOME_NOT_SENT, ZK_CONNECTIONLOSS);
}

void zk_client_accepted(struct zk_client *client, const struct zk_connect_response *response)
{
	bool new_session = response->session_id != client->session_id;

	client->session_id = response->session_id;
	client->timeout_ms = response->timeout_ms;
	client->is_read_only = response->read_only;
	memcpy(client->password, response->password.data, ZK_PASSWORD_SIZE);
	client->is_refused = false;
	client->found_zxid = 0;
	client->pinged_zxid = 0;
	client->auths_sent = 0;
	client->ping_count = 0;
	if (response->caller_frame_size_max > 0) {
		client->offer.caller_frame_size_max = (size_t)response->caller_frame_size_max;
		client->has_met_callers = true;
	}
	zk_client_begin_lease(client, new_session);
	/* A new session inherits only the writes that were sent to a read-only server. */
	if (new_session || !zk_client_begin_inquiry(client))
		zk_client_established(client, new_session);
}

void zk_client_forget_session(struct zk_client *client)
{
	client->session_id = 0;
	memset(client->password, 0, sizeof(client->password));
}

void zk_client_expired(struct zk_client *client)
{
	zk_client_forget_session(client);
	client->disconnect_wanted = "the session has expired";
	if (client->options.onexpire == ZK_ONEXPIRE_FAIL)
		client->phase = PHASE_DEAD;
	else
		zk_client_try_next(client);
	zk_client_set_state(client, ZK_CLIENT_EXPIRED, false);
	if (client->options.onexpire == ZK_ONEXPIRE_FAIL)
		zk_client_end_all(client, ZK_OUTCOME_EXPIRED, ZK_SESSIONEXPIRED);
	else
		zk_client_expire_calls(client);
}

void zk_client_die(struct zk_client *client)
{
	if (client->phase != PHASE_WAITING && client->phase != PHASE_DEAD)
		client->disconnect_wanted = "the session is closed or refused";
	client->is_moving = false;
	client->phase = PHASE_DEAD;
}

void zk_client_refuse_auth(struct zk_client *client)
{
	zk_client_die(client);
	zk_client_set_state(client, ZK_CLIENT_AUTH_FAILED, false);
	zk_client_end_all(client, ZK_OUTCOME_CLOSED, ZK_AUTHFAILED);
}

void zk_client_finish_close(struct zk_client *client)
{
	zk_client_die(client);
	zk_client_end_all(client, ZK_OUTCOME_CLOSED, ZK_CLOSING);
	zk_client_set_state(client, ZK_CLIENT_CLOSED, false);
}

/* ---- time ---- */

/* Idle means that one of the two ends has said nothing; one ping at a time. */
static msec_t ping_at(const struct zk_client *client)
{
	msec_t idle_since = client->last_heard_ms < client->last_sent_ms ? client->last_heard_ms
									 : client->last_sent_ms;

	if (idle_since < client->last_ping_ms)
		idle_since = client->last_ping_ms;
	return idle_since + client->timeout_ms / 6 + 1;
}

msec_t zk_client_silence_end(const struct zk_client *client)
{
	return client->last_heard_ms + client->timeout_ms * 2 / 3;
}

static bool has_patience_to_end(const struct zk_client *client)
{
	return !client->options.hard && !client->patience_is_over &&
	       client->phase != PHASE_ESTABLISHED && client->phase != PHASE_DEAD;
}

static bool must_finish_close(const struct zk_client *client)
{
	return client->closing && client->state != ZK_CLIENT_CLOSED &&
	       client->phase != PHASE_ESTABLISHED && !client->is_moving;
}

static msec_t phase_deadline(const struct zk_client *client)
{
	msec_t ping_ms;
	msec_t silence_ms;

	switch (client->phase) {
	case PHASE_WAITING:
		return client->retry_at_ms;
	case PHASE_CONNECTING:
	case PHASE_HANDSHAKE:
	case PHASE_SASL:
	case PHASE_ASKING:
		return client->attempt_end_ms;
	case PHASE_INQUIRY:
		return zk_client_silence_end(client);
	case PHASE_ESTABLISHED:
		ping_ms = ping_at(client);
		silence_ms = zk_client_silence_end(client);
		return ping_ms < silence_ms ? ping_ms : silence_ms;
	case PHASE_DEAD:
		break;
	}
	return INT64_MAX;
}

msec_t zk_client_deadline(const struct zk_client *client)
{
	msec_t deadline_ms = phase_deadline(client);

	if (must_finish_close(client))
		return client->now_ms;
	if (has_patience_to_end(client) && client->patience_end_ms < deadline_ms)
		return client->patience_end_ms;
	return deadline_ms;
}

void zk_client_tick(struct zk_client *client, msec_t now_ms)
{
	zk_client_set_now(client, now_ms);
	if (client->phase == PHASE_ESTABLISHED && now_ms >= zk_client_silence_end(client)) {
		client->disconnect_wanted = "the server was silent for too long";
		zk_client_lost(client);
	} else if (is_trying(client) && now_ms >= phase_deadline(client)) {
		client->disconnect_wanted = "the server did not answer in time";
		zk_client_try_next(client);
	}
	if (has_patience_to_end(client) && now_ms >= client->patience_end_ms)
		zk_client_end_patience(client);
	if (must_finish_close(client))
		zk_client_finish_close(client);
}

/* ---- what to send ---- */

static size_t begin_frame(struct zk_client *client)
{
	buf_reset(&client->output);
	(void)buf_extend(&client->output, 4);
	return client->output.size;
}

static void end_frame(struct zk_client *client, struct zk_client_action *ret_action)
{
	ASSERT(!client->output.error); /* all that is built here has a small maximum */
	endian_put_u32(client->output.data, (uint32_t)(client->output.size - 4));
	client->last_sent_ms = client->now_ms;
	*ret_action = (struct zk_client_action){.type = ZK_CLIENT_SEND,
						.bytes = buf_bytes(&client->output)};
}

static bool send_handshake(struct zk_client *client, struct zk_client_action *ret_action)
{
	zxid_t seen_zxid = zk_client_seen_zxid(client);
	struct zk_connect_request record = {
		.last_zxid_seen = client->found_zxid > seen_zxid ? client->found_zxid : seen_zxid,
		.timeout_ms = (int32_t)client->options.timeout_ms,
		.session_id = client->session_id,
		.password = bytes_of(client->password, ZK_PASSWORD_SIZE),
		.has_read_only = true,
		.read_only = client->options.takes_read_only,
	};

	if (client->handshake_sent)
		return false;
	if (client->asks) {
		record.last_zxid_seen = 0;
		record.session_id = 0;
	}
	if (record.session_id == 0)
		record.password = bytes_of_text(ZK_CALLER_QUESTION);
	client->handshake_sent = true;
	client->lease.handshake_ms = client->now_ms;
	client->handshake_zxid = record.last_zxid_seen;
	(void)begin_frame(client);
	zk_connect_request_write(&client->output, &record);
	end_frame(client, ret_action);
	return true;
}

static void send_auth(struct zk_client *client, struct zk_client_action *ret_action)
{
	const struct client_auth *auth = &client->auths[client->auths_sent++];
	struct zk_request_header header = {.xid = ZK_XID_AUTH, .opcode = ZK_OP_AUTH};
	struct zk_auth_packet packet = {.scheme = auth->scheme, .auth = auth->payload};

	(void)begin_frame(client);
	zk_request_header_write(&client->output, &header);
	zk_auth_packet_write(&client->output, &packet);
	end_frame(client, ret_action);
}

void zk_client_send_token(struct zk_client *client, struct bytes token,
			  struct zk_client_action *ret_action)
{
	const struct zk_request_header header = {.xid = SASL_XID, .opcode = ZK_OP_SASL};
	const struct zk_sasl_token record = {.token = token};

	(void)begin_frame(client);
	zk_request_header_write(&client->output, &header);
	zk_sasl_token_write(&client->output, &record);
	end_frame(client, ret_action);
}

static void send_ping(struct zk_client *client, struct zk_client_action *ret_action)
{
	struct zk_request_header header = {.xid = ZK_XID_PING, .opcode = ZK_OP_PING};

	if (client->ping_count++ == 0)
		client->first_ping_ms = client->now_ms;
	client->last_ping_ms = client->now_ms;
	(void)begin_frame(client);
	zk_request_header_write(&client->output, &header);
	end_frame(client, ret_action);
}

static void send_confirmation(struct zk_client *client, struct zk_client_action *ret_action)
{
	const struct zk_request_header header = {.xid = ZK_XID_LEASE_NOTE, .opcode = ZK_OP_PING};
	msec_t sent_ms = client->last_sent_ms;

	client->barrier.owes_confirmation = false;
	(void)begin_frame(client);
	zk_request_header_write(&client->output, &header);
	end_frame(client, ret_action);
	client->last_sent_ms = sent_ms; /* It gets no reply, so it replaces no ping. */
}

/* sync, then closeSession: client_older.c */
static void send_question(struct zk_client *client, struct zk_client_action *ret_action)
{
	struct zk_request_header header = {.xid = client->question++,
					   .opcode = ZK_OP_CLOSE_SESSION};
	const struct zk_path_record root = {.path = bytes_of_text("/")};

	if (header.xid == QUESTION_SYNC)
		header.opcode = ZK_OP_SYNC;
	(void)begin_frame(client);
	zk_request_header_write(&client->output, &header);
	if (header.xid == QUESTION_SYNC)
		zk_path_record_write(&client->output, &root);
	end_frame(client, ret_action);
}

static bool next_question(struct zk_client *client, struct zk_client_action *ret_action)
{
	if (client->auths_sent < client->auth_count)
		send_auth(client, ret_action);
	else if (client->question < QUESTIONS_END)
		send_question(client, ret_action);
	else
		return false;
	return true;
}

static int32_t next_xid(struct zk_client *client)
{
	client->last_xid = client->last_xid == INT32_MAX ? 1 : client->last_xid + 1;
	return client->last_xid;
}

/* On its way: from here on a loss puts it in doubt. */
static void send_call(struct zk_client *client, struct call *call,
		      struct zk_client_action *ret_action)
{
	int32_t opcode;
	struct buf *frame = zk_client_choose_frame(client, call, &opcode);

	list_remove(&call->link);
	list_append(&client->flight, &call->link);
	client->flight_count++;
	/* Pings keep the base of an idle session recent: the later it is, the more can be proven.
	 */
	call->base = zk_client_watched_zxid(client);
	call->ceiling = INT64_MAX;
	call->sent = true;
	call->sent_ms = client->now_ms;
	call->cleared = false;
	call->xid = call->kind == CALL_SET_WATCHES ? ZK_XID_SET_WATCHES : next_xid(client);
	endian_put_u32(frame->data, (uint32_t)(frame->size - 4));
	endian_put_u32(frame->data + 4, (uint32_t)call->xid);
	endian_put_u32(frame->data + 8, (uint32_t)opcode);
	client->last_sent_ms = client->now_ms;
	*ret_action = (struct zk_client_action){.type = ZK_CLIENT_SEND, .bytes = buf_bytes(frame)};
}

static bool everything_is_answered(const struct zk_client *client)
{
	return list_is_empty(&client->control) && list_is_empty(&client->flight) &&
	       list_is_empty(&client->doubt) && list_is_empty(&client->waiting);
}

static struct call *make_close(struct zk_client *client)
{
	struct zk_request request;
	struct call *call;

	/* The answer to any last request ends the client. */
	if (client->keeps_session)
		zk_request_exists(&request, bytes_of_text("/"), false);
	else
		zk_request_init(&request, ZK_OP_CLOSE_SESSION, ZK_INTENT_AGAIN);
	call = zk_call_new(CALL_CLOSE, &request);
	list_append(&client->control, &call->link);
	return call;
}

static struct call *first_call(const struct list *calls)
{
	struct list *link = list_first(calls);

	return link ? list_item(link, struct call, link) : NULL;
}

/* Nothing goes out beside a call that is tried alone. */
static bool is_trying_alone(const struct zk_client *client)
{
	const struct call *first = first_call(&client->flight);

	return first && first->losses >= LOSSES_ALONE;
}

static struct call *next_request(const struct zk_client *client)
{
	struct call *again = first_call(&client->doubt);

	if (again)
		return again->losses >= LOSSES_ALONE && client->flight_count > 0 ? NULL : again;
	return client->flight_count < ZK_CLIENT_FLIGHT_MAX ? first_call(&client->waiting) : NULL;
}

static struct call *next_call(struct zk_client *client)
{
	struct call *call = next_request(client);

	if (!list_is_empty(&client->control))
		return first_call(&client->control);
	if (client->phase == PHASE_INQUIRY || client->is_leaving || is_trying_alone(client))
		return NULL;
	if (call && !zk_call_awaits_offer(client, call))
		return call;
	if (client->closing && everything_is_answered(client))
		return make_close(client);
	if (call || (client->wants_offer && !client->closing))
		zk_client_ask_offer(client);
	return first_call(&client->control);
}

static bool next_send(struct zk_client *client, struct zk_client_action *ret_action)
{
	struct call *call;

	if (client->auths_sent < client->auth_count) {
		send_auth(client, ret_action);
		return true;
	}
	if (client->barrier.owes_confirmation) {
		send_confirmation(client, ret_action);
		return true;
	}
	call = next_call(client);
	if (call) {
		send_call(client, call, ret_action);
		/* It follows the write, so a server that demands a login refuses that first. */
		if (zk_call_awaits_readers(client, call))
			zk_client_ask_visible(client);
		return true;
	}
	if (client->phase == PHASE_INQUIRY || client->now_ms < ping_at(client))
		return false;
	send_ping(client, ret_action);
	return true;
}

bool zk_client_next_action(struct zk_client *client, msec_t now_ms,
			   struct zk_client_action *ret_action)
{
	zk_client_set_now(client, now_ms);
	if (client->disconnect_wanted) {
		*ret_action = (struct zk_client_action){.type = ZK_CLIENT_DISCONNECT,
							.why = client->disconnect_wanted};
		client->disconnect_wanted = NULL;
		return true;
	}
	switch (client->phase) {
	case PHASE_WAITING:
		if (now_ms < client->retry_at_ms)
			return false;
		begin_attempt(client, ret_action);
		return true;
	case PHASE_HANDSHAKE:
		return send_handshake(client, ret_action);
	case PHASE_SASL:
		return zk_client_next_of_sasl(client, ret_action);
	case PHASE_ASKING:
		return next_question(client, ret_action);
	case PHASE_INQUIRY:
	case PHASE_ESTABLISHED:
		return next_send(client, ret_action);
	case PHASE_CONNECTING:
	case PHASE_DEAD:
		break;
	}
	return false;
}
