#include "replica/server/action.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

/* An action, and what of its packet lies in server->actions.packets until it is taken. */
struct action_step {
	struct server_action action;
	size_t packet_at;
	const struct connection *connection; /* of a SEND */
};

static struct action_step *add_step(struct server *server, const struct server_action *action)
{
	struct server_actions *actions = &server->actions;
	struct action_step *step;

	actions->steps = mem_grow(actions->steps, actions->count, &actions->capacity,
				  sizeof(*actions->steps));
	step = &actions->steps[actions->count++];
	step->action = *action;
	step->packet_at = 0;
	return step;
}

void action_emit(struct server *server, const struct server_action *action)
{
	(void)add_step(server, action); /* no packet to place */
}

void action_log(const struct server *server, enum log_level level, const char *format, ...)
{
	char text[256];
	va_list arguments;

	if (!server->config.log || (level == LOG_LEVEL_DEBUG && !server->config.traces))
		return;
	va_start(arguments, format);
	(void)vsnprintf(text, sizeof(text), format, arguments); /* a long one is cut */
	va_end(arguments);
	server->config.log(level, text, server->config.log_data);
}

struct buf *action_packet_begin(struct server *server, enum server_action_type type,
				zab_link_t link, enum zab_packet_type packet)
{
	const struct server_action action = {
		.type = type,
		.link = link,
		.packet = {.type = packet, .zxid = -1, .data = BYTES_NULL, .auth_count = -1},
	};

	add_step(server, &action)->packet_at = server->actions.packets.size;
	return &server->actions.packets;
}

void action_packet_end(struct server *server, const struct auth_ids *ids)
{
	struct server_actions *actions = &server->actions;
	struct action_step *step = &actions->steps[actions->count - 1];
	struct zab_packet *packet = &step->action.packet;

	/* Where it lies is known when nothing more is appended. */
	packet->data = bytes_of("", actions->packets.size - step->packet_at);
	if (!ids)
		return;
	packet->auth_count = ids->count;
	packet->auth = ids->encoded;
	buf_append(&actions->packets, ids->encoded.data, bytes_size(ids->encoded));
}

void action_send_sync(struct server *server, zab_link_t link)
{
	const struct server_action sync = {
		.type = SERVER_TO_LEARNER,
		.link = link,
		.packet = {.type = ZAB_SYNC, .data = BYTES_NULL, .auth_count = -1},
	};

	action_emit(server, &sync);
}

/* The buffer is at its final place: nothing more comes before the actions are taken. */
static void place_packet(const struct server *server, const struct action_step *step,
			 struct zab_packet *packet)
{
	const uint8_t *at =
		(const uint8_t *)buf_bytes(&server->actions.packets).data + step->packet_at;

	if (!bytes_is_null(packet->data))
		packet->data = bytes_of(at, bytes_size(packet->data));
	packet->auth = bytes_of(at + bytes_size(packet->data), bytes_size(packet->auth));
}

void action_send_output(struct server *server, struct connection *connection)
{
	const struct server_action send = {.type = SERVER_SEND, .connection = connection->id};

	list_append(&server->actions.outgoing, &connection->outgoing);
	add_step(server, &send)->connection = connection;
}

void action_cut_inserts(struct connection *connection, size_t at)
{
	while (connection->insert_count > 0 &&
	       connection->inserts[connection->insert_count - 1].at > at)
		blob_unref(connection->inserts[--connection->insert_count].blob);
	if (connection->insert_count > 0)
		return;
	free(connection->inserts);
	connection->inserts = NULL;
	connection->insert_capacity = 0;
}

/*
 * The pieces of an output alternate between a stretch of its buffer and an insert. Return whether
 * another piece follows.
 */
static bool take_piece(const struct connection *connection, size_t piece,
		       struct server_action *action)
{
	const struct insert *inserts = connection->inserts;
	size_t index = piece / 2;
	size_t begin = index > 0 ? inserts[index - 1].at : 0;
	size_t end = index < connection->insert_count ? inserts[index].at : connection->out.size;

	if (piece % 2 == 0) {
		action->bytes = bytes_of(connection->out.data + begin, end - begin);
		return index < connection->insert_count;
	}
	action->blob = inserts[index].blob;
	action->bytes = blob_bytes(action->blob);
	return end < connection->out.size;
}

static void take_output(struct server *server, const struct connection *connection,
			struct server_action *action)
{
	struct server_actions *actions = &server->actions;

	if (connection->insert_count == 0)
		action->bytes = buf_bytes(&connection->out);
	else if (take_piece(connection, actions->piece_at++, action))
		actions->taken_count--;
	else
		actions->piece_at = 0;
}

bool action_take(struct server *server, struct server_action *ret_action)
{
	struct server_actions *actions = &server->actions;
	const struct action_step *step;

	if (actions->taken_count == actions->count)
		return false;
	step = &actions->steps[actions->taken_count++];
	*ret_action = step->action;
	if (step->action.type == SERVER_SEND)
		take_output(server, step->connection, ret_action);
	if (step->action.type == SERVER_TO_LEADER || step->action.type == SERVER_TO_LEARNER)
		place_packet(server, step, &ret_action->packet);
	return true;
}

static void empty(struct buf *buf)
{
	if (buf->capacity > CONNECTION_OUTPUT_SIZE_KEPT)
		buf_release(buf);
	buf_reset(buf);
}

/* Everything of the last event was performed: its bytes are no longer needed. */
void action_begin_event(struct server *server)
{
	struct server_actions *actions = &server->actions;

	ASSERT(server->started);
	ASSERT(actions->taken_count == actions->count);
	actions->taken_count = actions->count = 0;
	empty(&actions->packets);
	actions->output_size = 0;
	list_for_each_safe (&actions->outgoing, at) {
		struct connection *connection = list_item(at, struct connection, outgoing);

		list_remove(&connection->outgoing);
		empty(&connection->out);
		connection->out_charged_size = 0;
		if (connection->inserts)
			action_cut_inserts(connection, 0);
	}
}
