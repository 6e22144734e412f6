#ifndef SERVER_PAST_H
#define SERVER_PAST_H

#include "replica/server/server_impl.h"

/*
 * Requests about the past (src/zk/past.h). The driver answers them on other threads.
 *
 * Such a request waits in its connection's queue like any read. When it is at the head, it goes to
 * the driver, together with those that follow it directly. A connection has one batch there at a
 * time. Its later writes wait until the last of them is answered, because a write must be
 * at the head of the queue when its transaction is applied.
 *
 * A mount sends the question of src/zk/changed.h by itself, so a slow disk or a busy thread must
 * not hold up its session. When that question is overdue, it fails here. The driver's replies to
 * its batch are then dropped, and the other requests of the batch go to the driver again.
 */

/* Return whether the path is at or below /zookeeper/at. */
bool past_has_path(const struct server *server, struct bytes path);
bool past_is_asked(const struct server *server, const struct client_request *request);
void past_enqueue(struct server *server, struct connection *connection,
		  const struct client_request *request);
/* A request about the past is at the head of the queue. The driver may have it already. */
void past_dispatch(struct server *server, struct connection *connection);
/* Send the replies that server_past_answered has brought. */
void past_answer(struct server *server, struct connection *connection, struct bytes replies);
/* Return whether the first request was such an overdue question, which has now failed. */
bool past_fail_overdue(struct server *server, struct connection *connection);
/* The past is read-only, and only the super user erases it. Any other write gets ZK_OK. */
enum zk_code past_check_write(const struct server *server, int32_t opcode, struct bytes body,
			      const struct auth_ids *ids);
/*
 * The ids under which a connection's request is checked. The server's owner is the super user for
 * the create of an erase's record and for the table of grants alone, which any leader then accepts.
 */
struct auth_ids past_ids_for(const struct connection *connection, int32_t opcode,
			     struct bytes body);

#endif
