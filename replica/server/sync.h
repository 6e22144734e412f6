#ifndef SERVER_SYNC_H
#define SERVER_SYNC_H

#include "replica/server/queue.h"

/* Syncs wait for the leader or its quorum, and then for a zxid. */

struct sync_answer {
	bool is_barrier;
	struct connection *ready; /* This connection can have its reply now; or NULL. */
};

/* Queue a client's sync and send it. Return false if it is malformed: it fails in its turn. */
bool sync_ask(struct server *server, struct connection *connection,
	      const struct client_request *request);
/* Send a sync that is in its queue, unless its connection is held. */
void sync_send(struct server *server, struct queued *queued, struct bytes body);
/* Queue and send the sync that precedes the welcome of a resumed session (forward.h). */
void sync_catch_up(struct server *server, struct connection *connection);
/* Send the sync of an observer, which also gets the answer. */
void sync_relay(struct server *server, zab_link_t observer, const struct zab_request *request,
		const struct auth_ids *ids);
/* Send the sync that ends a hold. */
void sync_send_barrier(struct server *server);
/* Find out when the leader has handled the requests of closed connections, if they are many. */
void sync_reclaim(struct server *server);

/* The oldest sync that was sent has its answer. Return false if there is none. */
bool sync_take_answer(struct server *server, struct sync_answer *ret_answer);
/* Let the sync wait for the zxid. Return false if that is applied already. */
bool sync_await(struct server *server, struct queued *queued, zxid_t zxid);
/* Return the connection of the next sync whose zxid is applied, or NULL. */
struct connection *sync_take_applied(struct server *server);

void sync_forget_observer(struct server *server, zab_link_t observer);
void sync_forget_all(struct server *server);

#endif
