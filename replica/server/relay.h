#ifndef SERVER_RELAY_H
#define SERVER_RELAY_H

#include "replica/server/server_impl.h"

/*
 * A follower passes the requests of its observers on to the leader, in their order (ObserverMaster,
 * FollowerZooKeeperServer). The observers learn the results from the commits.
 *
 * The leader takes all their sessions for the follower's. So the follower must stop a late write of
 * a session that has moved to another observer, or here: it would follow the client's newer writes.
 * An Apache observer answers nothing more until it has a transaction for that write, and the new
 * connection could take such a transaction for its own. So the observer's link is closed instead.
 */

void relay_begin_role(struct server *server);
void relay_end_role(struct server *server);

void relay_request(struct server *server, zab_link_t observer, const struct zab_request *request,
		   const struct auth_ids *ids);
void relay_revalidate(struct server *server, zab_link_t observer,
		      const struct zab_session *session);
/* Pass the leader's answer on. Return false if no observer has asked for it. */
bool relay_revalidated(struct server *server, session_id_t session_id, bool is_valid);
/* The session's client has come here. */
void relay_take_session(struct server *server, session_id_t id);
/* The session is over. */
void relay_forget_session(struct server *server, session_id_t id);
void relay_forget(struct server *server, zab_link_t observer);

#endif
