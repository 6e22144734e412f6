#ifndef SERVER_SIDES_H
#define SERVER_SIDES_H

#include "replica/server/server_impl.h"

/*
 * The read leases at other servers (readers.h).
 *
 * The links of an ensemble form a tree, with the leader at its root. Each link of a server leads to
 * a side of that tree, and the server keeps one zxid for each side: how far it has confirmed. What
 * it reports on a link is the lowest of its own and of all other sides (quorum/readers_note.h).
 *
 *	writer's server             leader                 holder's server
 *	                            <--------------------- HOLD, and then the sync
 *	<-------------------------- STATE: a zxid
 *	WANT ---------------------> WANT ----------------> recalls
 *	<-------------------------- STATE <--------------- STATE
 *	<-------------------------- STATE: READERS_NONE, when the leases have ended
 *
 * To save that round, a write is followed by an EXPECT. The leader then sends its WANT with the
 * proposal, and the recalls go out with the watch events.
 *
 * After READERS_NONE a writer's server needs to ask nobody. The leader ends that promise as soon as
 * it gets a HOLD, so before it commits anything that the new lease could lack. It also ends the
 * leases of a silent side by its own clock.
 *
 * A new leader must wait for the leases of the old one. Each STATE of a leader therefore lists the
 * servers that have holders. It precedes the round in which a quorum confirms the holder's sync, so
 * any later quorum has a server that knows. A learner's first STATE repeats what it has heard, and
 * says what it has itself. Once a quorum has reported, the new leader waits only for the listed
 * servers that have not. A server is blind, and no part of that quorum, if it may have missed a
 * list: in its first role, after a reconfig, and after it has followed a leader that sent none.
 *
 * No lease is granted while a server is mixed in that does not know them, because the writes of
 * its clients would wait for nobody.
 */

/* Both are called with each role of a server that has read leases. */
void sides_begin_role(struct server *server);
void sides_end_role(struct server *server);

/* link is ZAB_LINK_NONE for that to the leader. */
void sides_take_note(struct server *server, zab_link_t link, int64_t sid, struct readers_note note,
		     const struct sid_set *sids);
void sides_forget(struct server *server, zab_link_t link);
/* A client asks for a lease, and will get one or not. */
void sides_note_request(struct server *server, bool is_granted);
/* A write that will wait at the barrier has just been proposed or forwarded. */
void sides_expect_write(struct server *server);
void sides_note_applied(struct server *server);
/* Return whether a learner has come or gone that does not know read leases. */
bool sides_review_learners(struct server *server);

/* Remember the limits of the leader, and pass them on if they are new. */
void sides_set_limits(struct server *server, struct readers_limits limits);

bool sides_are_mixed(const struct server *server);
/* Forget the leases that have ended. Return when the next ones end, or INT64_MAX. */
msec_t sides_expire(struct server *server);
/* Return the highest zxid that a side waits for, or 0. */
zxid_t sides_wanted(const struct server *server);

/*
 * Send what is due, given what this server's writers want and its holders have confirmed. Return
 * what all servers have confirmed, or READERS_NONE.
 */
zxid_t sides_exchange(struct server *server, zxid_t wanted, zxid_t confirmed);

#endif
