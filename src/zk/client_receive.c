/*
 * What a server says: one answer to the handshake, then replies in the order
 * of the requests, with events, pings and answers to auth packets in between.
 */
#include <errno.h>
#include <stdlib.h>

#include "src/zk/client_impl.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

static int receive_handshake(struct zk_client *client, struct jute_reader *reader)
{
	struct zk_connect_response response;

	zk_connect_response_read(reader, &response);
	/* A server in read-only mode may answer with an error instead. */
	if (reader->error || !client->handshake_sent ||
	    (response.read_only && !client->options.takes_read_only))
		return -EBADMSG;
	/* A server with a quorum is for the real session, whose watches report the changes there.
	 */
	if (!response.read_only && client->options.is_standby)
		return -EBADMSG;
	if (response.timeout_ms <= 0) {
		/* For a session that was never there it says nothing but "not here". A local
		 * session lives on at the server that a move has left. */
		if (client->session_id == 0 || client->asks || client->is_moving)
			return -EBADMSG;
		zk_client_expired(client);
		return 0;
	}
	if (response.session_id == 0 || bytes_size(response.password) != ZK_PASSWORD_SIZE)
		return -EBADMSG;
	zk_client_shake_hands(client, &response);
	return 0;
}

static int receive_event(struct zk_client *client, const struct zk_reply_header *header,
			 struct jute_reader *reader)
{
	struct zk_watcher_event record;
	struct zk_client_event event;

	zk_watcher_event_read(reader, &record);
	if (reader->error)
		return -EBADMSG;
	zk_watches_note_event(&client->watches, record.type, record.path);
	event = (struct zk_client_event){
		.type = record.type, .path = record.path, .zxid = header->zxid};
	client->callback_depth++;
	client->callbacks.on_event(&event, client->callbacks.data);
	zk_client_end_callback(client);
	return 0;
}

static int receive_auth(struct zk_client *client, const struct zk_reply_header *header)
{
	if (header->err != ZK_OK)
		zk_client_refuse_auth(client);
	return 0;
}

static void receive_ping(struct zk_client *client, const struct zk_reply_header *header)
{
	client->pinged_zxid = header->zxid;
	client->attempts = 0;
	if (client->ping_count == 0)
		return;
	client->ping_count--;
	zk_client_note_contact(client, client->first_ping_ms);
}

/* The server is older than addWatch: its caller has to watch by other means. */
static void drop_persistent_watches(struct zk_client *client, enum zk_watch_table table)
{
	struct bytes path;

	while (!bytes_is_null(path = zk_watches_first(&client->watches, table))) {
		char *copy = bytes_dup(path);
		struct zk_client_event event = {.type = ZK_EVENT_PERSISTENT_WATCH_REMOVED,
						.path = bytes_of(copy, bytes_size(path)),
						.zxid = -1};

		zk_watches_remove(&client->watches, table, path);
		client->callback_depth++;
		client->callbacks.on_event(&event, client->callbacks.data);
		zk_client_end_callback(client);
		free(copy);
	}
}

static bool has_set_watches(const struct list *calls)
{
	list_for_each (calls, at)
		if (list_item(at, struct call, link)->kind == CALL_SET_WATCHES)
			return true;
	return false;
}

static void set_watches_answered(struct zk_client *client, const struct call *call, int32_t err)
{
	if (!has_set_watches(&client->control) && !has_set_watches(&client->flight)) {
		client->has_void_watches = false;
		zk_client_notify(client, client->callbacks.on_watching);
	}
	if (err == ZK_OK || call->opcode != ZK_OP_SET_WATCHES2)
		return;
	drop_persistent_watches(client, ZK_WATCHES_PERSISTENT);
	drop_persistent_watches(client, ZK_WATCHES_RECURSIVE);
}

static void request_answered(struct zk_client *client, struct call *call,
			     const struct zk_reply_header *header, const struct jute_reader *body)
{
	struct zk_reply reply = {
		.outcome = ZK_OUTCOME_REPLIED,
		.code = header->err,
		.zxid = header->zxid,
		.body = *body,
	};

	zk_watches_note_reply(&client->watches, call->opcode, zk_call_record(call), header->err);
	if (header->err == ZK_OK && !zk_call_is_read(call) && header->zxid > client->passed_zxid)
		client->passed_zxid = header->zxid;
	zk_client_end_call(client, call, &reply);
}

/* The session's own calls end here. An error ends the connection. */
static int own_answered(struct zk_client *client, struct call *call,
			const struct zk_reply_header *header, struct jute_reader *body)
{
	int err = 0;

	if (call->kind == CALL_SET_WATCHES)
		set_watches_answered(client, call, header->err);
	else if (call->kind == CALL_FEATURES || call->kind == CALL_SIZE_LIMIT)
		zk_client_take_offer(client, call, header->err, body);
	else if (call->kind == CALL_LEASE_REPORT || call->kind == CALL_LEASE_CONFIRM)
		zk_client_take_renewal(client, call, header->err, body);
	else if (call->kind == CALL_VISIBLE)
		zk_client_take_visible(client, header->err, body);
	else if (call->kind == CALL_LEAVE)
		zk_client_leave(client);
	else if (call->kind == CALL_CLOSE)
		zk_client_finish_close(client);
	else if (call->kind != CALL_CATCH_UP)
		err = zk_client_inquiry_told(client, call, header, body);
	zk_call_free(call);
	return err;
}

static void advance(struct zk_client *client, zxid_t zxid)
{
	client->last_zxid = zxid;
	zk_client_notify(client, client->callbacks.on_advance);
}

static int receive_reply(struct zk_client *client, const struct zk_reply_header *header,
			 struct jute_reader *body)
{
	struct list *first = list_first(&client->flight);
	struct call *call = first ? list_item(first, struct call, link) : NULL;

	if (!call || call->xid != header->xid)
		return -EBADMSG;
	list_remove(&call->link);
	client->flight_count--;
	zk_client_note_contact(client, call->sent_ms);
	/* The watches are not set again yet, so the events up to that zxid are still to come. */
	if (client->phase != PHASE_INQUIRY && header->zxid > client->last_zxid)
		advance(client, header->zxid);
	if (call->kind != CALL_REQUEST)
		return own_answered(client, call, header, body);
	client->attempts = 0;
	request_answered(client, call, header, body);
	return 0;
}

static int receive_frame(struct zk_client *client, struct jute_reader *reader)
{
	struct zk_reply_header header;

	if (client->phase == PHASE_HANDSHAKE)
		return receive_handshake(client, reader);
	zk_reply_header_read(reader, &header);
	if (reader->error)
		return -EBADMSG;
	if (client->phase == PHASE_SASL)
		return zk_client_sasl_told(client, &header, reader);
	if (client->phase == PHASE_ASKING)
		return zk_client_told(client, &header);
	switch (header.xid) {
	case ZK_XID_NOTIFICATION:
		return receive_event(client, &header, reader);
	case ZK_XID_PING:
		receive_ping(client, &header);
		return 0;
	case ZK_XID_LEASE_NOTE:
		return zk_client_receive_note(client, &header, reader);
	case ZK_XID_AUTH:
		return receive_auth(client, &header);
	default:
		return receive_reply(client, &header, reader);
	}
}

static bool is_progress(const struct zk_client *client, struct jute_reader reader)
{
	int32_t xid = jute_read_int(&reader);

	return list_is_empty(&client->flight) || (xid != ZK_XID_PING && xid != ZK_XID_LEASE_NOTE);
}

void zk_client_receiving(struct zk_client *client, msec_t now_ms)
{
	client->last_heard_ms = now_ms;
}

int zk_client_received(struct zk_client *client, struct bytes frame, msec_t now_ms)
{
	struct jute_reader reader;
	int err;

	zk_client_set_now(client, now_ms);
	if (client->disconnect_wanted || client->phase == PHASE_WAITING ||
	    client->phase == PHASE_CONNECTING || client->phase == PHASE_DEAD)
		return 0;
	client->last_heard_ms = now_ms;
	jute_reader_init(&reader, frame.data, bytes_size(frame), bytes_size(frame));
	if (is_progress(client, reader))
		client->last_progress_ms = now_ms;
	err = receive_frame(client, &reader);
	if (!err)
		return 0;
	client->disconnect_wanted = "the server refused the client, or its answer is malformed";
	if (client->phase == PHASE_ESTABLISHED)
		zk_client_lost(client);
	else
		zk_client_try_next(client);
	return err;
}
