#ifndef SERVER_ACTION_H
#define SERVER_ACTION_H

#include "replica/server/server_impl.h"

/* An event collects its actions, and the driver takes them in order. */

/* Call it first in each event. It frees the bytes that the last event's actions named. */
void action_begin_event(struct server *server);
bool action_take(struct server *server, struct server_action *ret_action);

void action_emit(struct server *server, const struct server_action *action);
/* Emit an action with a packet. Append its data to the returned buffer, then end the packet. */
struct buf *action_packet_begin(struct server *server, enum server_action_type type,
				zab_link_t link, enum zab_packet_type packet);
/* The ids are copied, and may be NULL. */
void action_packet_end(struct server *server, const struct auth_ids *ids);
/* Answer the sync of the learner at link. */
void action_send_sync(struct server *server, zab_link_t link);
/* Send everything that this event appends to the connection's output. Call it once per event. */
void action_send_output(struct server *server, struct connection *connection);
/* Drop the output's inserts after the offset. */
void action_cut_inserts(struct connection *connection, size_t at);
void action_log(const struct server *server, enum log_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
