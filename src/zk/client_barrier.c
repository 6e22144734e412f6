/* The session's side of zk/read_lease.h: which of its writes are visible, and the notes. */
#include <errno.h>

#include "src/base/number.h"
#include "src/zk/client_impl.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

/* ---- a writer ---- */

void zk_client_ask_visible(struct zk_client *client)
{
	struct zk_request request;

	if (client->barrier.connection != BARRIER_UNASKED)
		return;
	client->barrier.connection = BARRIER_ASKED;
	zk_request_get_data(&request, bytes_of_text(ZK_VISIBLE_PATH), false);
	list_append(&client->control, &zk_call_new(CALL_VISIBLE, &request)->link);
}

bool zk_call_awaits_readers(const struct zk_client *client, const struct call *call)
{
	return client->options.awaits_readers && call->kind == CALL_REQUEST &&
	       !call->skips_barrier && !zk_call_is_repeatable(call);
}

void zk_client_note_written(struct zk_client *client, const struct call *call,
			    const struct zk_reply *reply)
{
	struct client_barrier *barrier = &client->barrier;
	size_t failed_at;

	if (!zk_call_awaits_readers(client, call) || reply->code != ZK_OK ||
	    (reply->outcome == ZK_OUTCOME_REPLIED && call->opcode == ZK_OP_MULTI &&
	     zk_multi_reply_error(reply->body, &failed_at) != ZK_OK))
		return;
	barrier->written_zxid = number_max(barrier->written_zxid, reply->zxid);
	if (barrier->connection == BARRIER_UNSUPPORTED)
		barrier->visible_zxid = barrier->written_zxid;
}

void zk_client_take_visible(struct zk_client *client, int32_t err, const struct jute_reader *body)
{
	if (err == ZK_OK && jute_left(body) == 0)
		return;
	client->barrier.connection = BARRIER_UNSUPPORTED;
	zk_client_note_visible(client, client->barrier.written_zxid);
}

void zk_client_note_visible(struct zk_client *client, zxid_t zxid)
{
	client->barrier.visible_zxid = number_max(client->barrier.visible_zxid, zxid);
}

zxid_t zk_client_written_zxid(const struct zk_client *client)
{
	return client->barrier.written_zxid;
}

bool zk_client_is_visible(const struct zk_client *client, zxid_t zxid)
{
	return zxid <= client->barrier.visible_zxid;
}

/* ---- notes ---- */

int zk_client_receive_note(struct zk_client *client, const struct zk_reply_header *header,
			   struct jute_reader *body)
{
	struct zk_lease_note note;

	zk_lease_note_read(body, &note);
	if (body->error)
		return -EBADMSG;
	if (note.kind == ZK_LEASE_VISIBLE) {
		zk_client_note_visible(client, header->zxid);
	} else if (client->callbacks.on_lease_note) {
		client->callback_depth++;
		client->callbacks.on_lease_note(&note, client->callbacks.data);
		zk_client_end_callback(client);
	}
	return 0;
}

void zk_client_confirm(struct zk_client *client)
{
	client->barrier.owes_confirmation = true;
}
