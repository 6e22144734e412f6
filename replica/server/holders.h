#ifndef SERVER_HOLDERS_H
#define SERVER_HOLDERS_H

#include "replica/server/server_impl.h"
#include "src/zk/read_lease.h"

/*
 * The read leases of this server's clients (readers.h).
 *
 * The server starts a lease when the request arrives, so the client's copy always expires first. A
 * holder has one recall in flight, and its confirmation covers all events before that recall.
 *
 * A slow reader pays, not the writer. The first request for a lease measures the holder with a
 * recall for which nobody waits. If a writer then waits for a slow holder, its recall revokes the
 * lease. The holder gets no other while changes keep coming, unless a new measurement finds it
 * fast. A holder is also slow if this server is.
 *
 * A client may not notice that its connection has ended. So its lease becomes an orphan, which
 * confirms nothing until it ends.
 */

/* The connection asks for a lease with that sync. Return whether it will get one. */
bool holders_ask(struct server *server, struct connection *connection, int64_t xid);
/* The sync is being answered. Return whether its reply grants the lease. */
bool holders_grant(struct server *server, struct connection *connection, int64_t xid);
void holders_confirm(struct server *server, struct connection *connection);
/* The client is closing its session, and uses its cache no more. */
void holders_release(struct server *server, struct connection *connection);

/* The connection has got an event. */
void holders_note_event(struct server *server, struct connection *connection, zxid_t zxid);
/* It has not, because it may not read the znode. */
void holders_note_withheld(struct server *server, struct connection *connection, zxid_t zxid,
			   enum zk_event_type type, struct bytes path);
/* A setACL of the path is about to be applied. */
void holders_note_acl(struct server *server, zxid_t zxid, struct bytes path);

/* Recall the leases that may hide a write up to that zxid, or revoke all before a stop. */
void holders_recall(struct server *server, zxid_t wanted);
/* Forget the leases that have ended. Return when the next one ends, or INT64_MAX. */
msec_t holders_expire(struct server *server);
/* Return the zxid up to which all is confirmed here, or READERS_NONE. */
zxid_t holders_confirmed(const struct server *server);

void holders_send_note(struct server *server, struct connection *connection, zxid_t zxid,
		       struct zk_lease_note note);

#endif
