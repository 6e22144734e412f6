/*
 * The connection is lost: requests in flight are in doubt. On the next one, the writes among them
 * are looked into (client_inquiry.c); what had no effect is sent again, before anything newer.
 *
 *	flight --loss--> doubt --inquiry--> flight again, or its final reply
 */
#include "src/base/assert.h"
#include "src/zk/client_impl.h"
#include "src/zk/code.h"

/* ---- the loss ---- */

/*
 * Requests in flight are older than those that were still in doubt. Whatever became of them
 * happened after the writes that were answered before them.
 */
static void put_flight_in_doubt(struct zk_client *client)
{
	list_for_each (&client->flight, at) {
		struct call *call = list_item(at, struct call, link);

		call->losses++;
		if (call->base < client->passed_zxid)
			call->base = client->passed_zxid;
	}
	client->flight_count = 0;
	list_splice(&client->flight, &client->doubt);
	list_splice(&client->doubt, &client->flight);
}

/* A write is given up only after the inquiry. A read-only server has applied none. */
static bool is_given_up(const struct zk_client *client, const struct call *call)
{
	return call->losses >= LOSSES_MAX && (zk_call_is_repeatable(call) || client->is_read_only);
}

void zk_client_take_calls(struct zk_client *client, struct list *calls,
			  bool (*chosen)(const struct zk_client *client, const struct call *call),
			  struct list *ret_taken)
{
	list_init(ret_taken);
	list_for_each_safe (calls, at) {
		if (!chosen(client, list_item(at, struct call, link)))
			continue;
		list_remove(at);
		list_append(ret_taken, at);
	}
}

void zk_client_lost(struct zk_client *client)
{
	struct list dropped;

	ASSERT(client->phase == PHASE_ESTABLISHED);
	zk_client_try_next(client);
	put_flight_in_doubt(client);
	zk_client_reset_inquiry(client);
	if (client->is_read_only)
		zk_client_forget_session(client);
	zk_client_take_calls(client, &client->doubt, is_given_up, &dropped);
	client->patience_end_ms = client->now_ms + client->options.timeout_ms;
	zk_client_set_state(client, ZK_CLIENT_DISCONNECTED, false);
	zk_client_end_list(client, &dropped, ZK_OUTCOME_DROPPED, ZK_CONNECTIONLOSS);
	if (client->closing && client->callback_depth == 0)
		zk_client_finish_close(client);
}

void zk_client_hang_up(struct zk_client *client, const char *why)
{
	client->disconnect_wanted = why;
	zk_client_lost(client);
	client->patience_end_ms = msec_max(client->now_ms, zk_client_silence_end(client)) +
				  client->options.timeout_ms;
}

/* ---- a move away from a silent server ---- */

msec_t zk_client_waiting_since(const struct zk_client *client)
{
	const struct list *first = list_first(&client->flight);
	msec_t sent_ms = client->ping_count > 0 ? client->first_ping_ms : INT64_MAX;

	if (client->phase != PHASE_ESTABLISHED)
		return client->phase == PHASE_DEAD ? INT64_MAX : client->last_progress_ms;
	if (first)
		sent_ms = msec_min(sent_ms, list_item(first, struct call, link)->sent_ms);
	return msec_max(sent_ms, client->last_progress_ms);
}

static bool may_switch(const struct zk_client *client, size_t server)
{
	if (client->phase == PHASE_DEAD || client->closing || client->asks)
		return false;
	list_for_each (&client->flight, at)
		if (list_item(at, struct call, link)->losses > 0)
			return false;
	return client->phase == PHASE_WAITING || server != client->server;
}

bool zk_client_switch_server(struct zk_client *client, size_t server, msec_t now_ms)
{
	static const char why[] = "the server is silent, and another one answers";
	size_t count = client->options.server_count;

	ASSERT(server < count && client->callback_depth == 0);
	zk_client_set_now(client, now_ms);
	if (!may_switch(client, server))
		return false;
	if (client->phase == PHASE_ESTABLISHED) {
		zk_client_hang_up(client, why);
	} else {
		if (client->phase != PHASE_WAITING)
			client->disconnect_wanted = why;
		zk_client_try_next(client);
	}
	while (client->order[(client->order_at + 1) % count] != server)
		client->order_at = (client->order_at + 1) % count;
	client->retry_at_ms = now_ms;
	return true;
}

/* ---- a move home ---- */

void zk_client_move_home(struct zk_client *client)
{
	struct zk_request sync;

	ASSERT(client->phase == PHASE_ESTABLISHED && client->options.begins_with_first);
	if (client->is_leaving || client->closing)
		return;
	client->is_leaving = true;
	zk_request_sync(&sync, bytes_of_text("/"));
	list_append(&client->control, &zk_call_new(CALL_LEAVE, &sync)->link);
}

void zk_client_leave(struct zk_client *client)
{
	ASSERT(client->flight_count == 0);
	client->disconnect_wanted = "the session moves to the nearest server";
	client->attempts = 0;
	zk_client_try_next(client);
	client->is_moving = true;
	client->patience_end_ms = client->now_ms + client->options.timeout_ms;
	zk_client_set_state(client, ZK_CLIENT_DISCONNECTED, false);
}

bool zk_client_is_moving(const struct zk_client *client)
{
	return client->is_moving;
}

/* ---- no session, no server ---- */

static bool is_in_doubt_for_good(const struct zk_client *client, const struct call *call)
{
	return call->session_bound || !zk_call_is_read(call);
}

static bool is_session_bound(const struct zk_client *client, const struct call *call)
{
	return call->session_bound;
}

void zk_client_expire_calls(struct zk_client *client)
{
	struct list ended;
	struct list ended_waiting;

	zk_client_take_calls(client, &client->doubt, is_in_doubt_for_good, &ended);
	zk_client_take_calls(client, &client->waiting, is_session_bound, &ended_waiting);
	list_splice(&ended, &ended_waiting);
	zk_client_end_list(client, &ended, ZK_OUTCOME_EXPIRED, ZK_SESSIONEXPIRED);
}

static bool is_read(const struct zk_client *client, const struct call *call)
{
	return zk_call_is_read(call);
}

/* The callbacks may abandon others meanwhile, never end them: those in doubt were sent. */
static void tell_late(struct zk_client *client)
{
	const struct zk_reply reply = {
		.outcome = ZK_OUTCOME_LATE, .code = ZK_OPERATIONTIMEOUT, .sent = true};

	list_for_each (&client->doubt, at) {
		struct call *call = list_item(at, struct call, link);

		if (call->late || !call->on_reply || zk_call_is_read(call))
			continue;
		call->late = true;
		client->callback_depth++;
		call->on_reply(&reply, call->data);
		zk_client_end_callback(client);
	}
}

void zk_client_end_waiting(struct zk_client *client)
{
	struct list ended;

	zk_client_take_calls(client, &client->doubt, is_read, &ended);
	list_splice(&ended, &client->waiting);
	zk_client_end_list(client, &ended, ZK_OUTCOME_TIMED_OUT, ZK_OPERATIONTIMEOUT);
}

void zk_client_end_patience(struct zk_client *client)
{
	client->patience_is_over = true;
	tell_late(client);
	zk_client_end_waiting(client);
}
