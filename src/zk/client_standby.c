/*
 * A session can't move to a server without a quorum, because that server can't tell whether the
 * session is alive. So the session keeps looking for a quorum, and a second one, the standby,
 * answers its reads meanwhile. This file moves reads between the two.
 */
#include "src/base/assert.h"
#include "src/zk/client_impl.h"
#include "src/zk/opcode.h"

bool zk_request_is_movable(const struct zk_request *request)
{
	return zk_opcode_is(request->opcode, ZK_OPCODE_READ) && !request->session_bound &&
	       !request->connection_bound;
}

static bool is_movable(const struct zk_client *client, const struct call *call)
{
	return call->kind == CALL_REQUEST && zk_opcode_is(call->opcode, ZK_OPCODE_READ) &&
	       !call->session_bound && !call->connection_bound;
}

static bool has_movable(const struct zk_client *client, const struct list *calls)
{
	list_for_each (calls, at)
		if (is_movable(client, list_item(at, struct call, link)))
			return true;
	return false;
}

void zk_client_release_reads(struct zk_client *client, msec_t now_ms)
{
	zk_client_set_now(client, now_ms);
	if (client->phase != PHASE_ESTABLISHED || client->closing ||
	    (!has_movable(client, &client->flight) && !has_movable(client, &client->waiting)))
		return;
	zk_client_hang_up(client, "reads are waiting, and no quorum answers");
}

/* Returns how many were moved. */
static size_t move_list(struct zk_client *from, struct list *calls, struct zk_client *to)
{
	struct list moved;
	size_t count = 0;

	zk_client_take_calls(from, calls, is_movable, &moved);
	list_for_each (&moved, at) {
		struct call *call = list_item(at, struct call, link);

		map_remove(&from->by_id, &call->by_id);
		from->request_count--;
		from->byte_count -= call->frame.size;
		call->sent = false;
		call->losses = 0;
		map_insert(&to->by_id, &call->by_id, bytes_of(&call->id, sizeof(call->id)));
		to->request_count++;
		to->byte_count += call->frame.size;
		count++;
	}
	list_splice(&to->waiting, &moved);
	return count;
}

void zk_client_move_reads(struct zk_client *from, struct zk_client *to)
{
	from->flight_count -= move_list(from, &from->flight, to);
	(void)move_list(from, &from->doubt, to);
	(void)move_list(from, &from->waiting, to);
}

void zk_client_copy_auths(const struct zk_client *from, struct zk_client *to)
{
	for (size_t i = 0; i < from->auth_count; i++) {
		int error = zk_client_add_auth(to, from->auths[i].scheme, from->auths[i].payload);

		ASSERT(!error); /* both have the same limits */
	}
}

void zk_client_note_zxid(struct zk_client *client, zxid_t zxid)
{
	if (zxid > client->noted_zxid)
		client->noted_zxid = zxid;
}

void zk_client_stop_waiting(struct zk_client *client)
{
	ASSERT(client->phase != PHASE_ESTABLISHED && client->callback_depth == 0);
	client->has_stopped_waiting = true;
	zk_client_end_waiting(client);
}

void zk_client_resume_waiting(struct zk_client *client)
{
	client->has_stopped_waiting = false;
	/* If the timeout has passed, the next tick ends the reads that have moved back. */
	client->patience_is_over = false;
}

void zk_client_limit_patience(struct zk_client *client, msec_t end_ms)
{
	client->options.hard = false;
	client->patience_end_ms = end_ms;
}
