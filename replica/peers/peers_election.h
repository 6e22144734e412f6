#ifndef REPLICA_PEERS_PEERS_ELECTION_H
#define REPLICA_PEERS_PEERS_ELECTION_H

#include <stddef.h>
#include <stdint.h>

#include "replica/peers/peers_listen.h"
#include "replica/peers/peers_sasl.h"
#include "replica/quorum/quorum_server.h"
#include "replica/zab/election.h"
#include "src/base/bytes.h"
#include "src/base/error.h"
#include "src/base/msec.h"
#include "src/io/loop.h"
#include "src/zk/ensemble.h"

/*
 * The connections of leader election (Apache's QuorumCnxManager): one between
 * each pair of servers, which carries notifications as frames.
 * It knows who is connected, and nothing of their votes. peers_idle.c keeps idle ones in use.
 *
 * Of the two that may dial, the connection of the one with the larger sid stays:
 *
 *	dialing    a larger sid    say who we are, close, and wait for its call
 *	           a smaller one   keep it, in place of any older
 *	accepting  a smaller sid   close it and any older one, and call back: first where it
 *	                           said, then where the configuration says. If the one that is
 *	                           there was connected after that call, it stays
 *	           a larger one    keep it, in place of any older
 *	           our own         close it: it is a mistake of an operator
 *
 * An accepted connection has no effect if the older one still answers a probe, unless only the new
 * one comes from the configured address (peers_probe.c).
 *
 * Towards each server there is one slot: a newer message replaces one that has
 * not gone yet. On a new connection with an empty slot the last message goes
 * again. While the slot is full and nobody is connected, it is dialed, again
 * and again, with pauses that grow. All are dialed side by side, and their names
 * are looked up each time; peers_names.h keeps the last known addresses.
 *
 * Reach is about the server, not about one connection: two that dial each other at once
 * drop one for another, and that is no loss. So when a connection ends, the server's port
 * is tried, at once. A process that was killed has no port any more: it is UNREACHABLE as
 * soon as the kernel there says so, or has not answered for PEERS_CHECK_TIMEOUT_MS. Where
 * somebody listens nothing is told, and unless a newer connection comes, one is made.
 *
 * A connection that loses its packets is ended after a few seconds, and its last message goes back
 * into the slot. So the server is dialed until the network is back, and TCP's back-off is not
 * waited for.
 *
 * A server that is not configured is a stranger. As in ZooKeeper it may connect
 * (or be called back) and is answered, which is how observers not listed, and
 * servers about to join, learn who leads. A stranger is forgotten with its
 * connection.
 *
 * What is bounded: strangers, connections that have not said who they are (the
 * oldest goes when there are too many, and each after a time), the size of a
 * frame, and the output, by the slot.
 */
enum {
	PEERS_FRAME_SIZE_MAX = 512 * 1024,
	PEERS_STRANGERS_MAX = 64,
	PEERS_HALF_OPEN_MAX = 64,
	PEERS_CONNECT_TIMEOUT_MS = 5000,
	/* A connection ends when a message is unacknowledged this long, or for the connect timeout.
	 */
	PEERS_ACKNOWLEDGE_MS_MIN = 5000,
	/* Between two rounds of dialing one server. */
	PEERS_REDIAL_MS_MIN = 100,
	PEERS_REDIAL_MS_MAX = 3000,
	/* After a connection ended: for its server's port to answer, and to stay open then. */
	PEERS_CHECK_TIMEOUT_MS = 500,
	PEERS_CHECK_HOLD_MS = 50,
	PEERS_DOUBT_MS = 10000,
	/* Refused connections prove a second server only if they are this far apart. */
	PEERS_LATE_CALL_MS = 1000,
	/* Once the pause between calls is this long, each call waits so long for a refusal. */
	PEERS_IGNORED_PAUSE_MS = 800,
	PEERS_REFUSAL_WAIT_MS = 500,
	/* The limit of peers_election_awaits. It covers a DNS cache of 30 s, and the next call. */
	PEERS_ARRIVAL_MS_MAX = 60000,
};

struct peers_election;

struct peers_election_options {
	/* The members, which must outlive it or be set anew, and the own sid, which is one of them.
	 */
	const struct quorum_server *servers;
	size_t server_count;
	int64_t myid;
	const struct peers_places *places;   /* where it listens; needed while it opens */
	bool tells_all_addresses;            /* multiAddress.enabled */
	msec_t initiation_timeout_ms;        /* tickTime * syncLimit */
	msec_t connect_timeout_ms;           /* 0: PEERS_CONNECT_TIMEOUT_MS */
	msec_t idle_ms;                      /* A keepalive follows this much silence; 0: never. */
	bool keeps_alive;                    /* conn_set_keep_alive */
	const struct peers_sasl_rules *sasl; /* NULL: nobody authenticates; it must outlive it */
	struct peers_tls tls;
	size_t unknown_max; /* See peers_listen_new. */
};

/* notification, reach and idle may call peers_election_send. */
struct peers_election_events {
	/* Is that frame a notification? Who sends another is refused. NULL: each is. */
	bool (*is_notification)(struct bytes frame);
	/*
	 * Return why that server is kept out, as the rest of a sentence about it; or NULL. The
	 * vote is null before there is one. Without this event, nobody is kept out.
	 */
	const char *(*refuse)(int64_t sid, const struct conn *conn, struct bytes vote, void *data);
	/* A frame of sid's, without its length; valid during the call. */
	void (*notification)(int64_t sid, struct bytes frame, void *data);
	/*
	 * Of a configured server: REACHABLE for each new connection, even if it was so before, and
	 * before its first frame; else when it is news (election_set_reachable).
	 */
	void (*reach)(int64_t sid, enum election_reach reach, void *data);
	/* The connection is idle, and should get the current vote. Do not set the servers here. */
	void (*idle)(int64_t sid, void *data);
	/* Is the server that is connected as sid known to belong to another ensemble? */
	bool (*is_foreign)(int64_t sid, void *data);
	/* A second server with a member's ID was refused. The addresses are those of conn_peer. */
	void (*duplicate)(int64_t sid, const char *kept, const char *refused, void *data);
	/* That server refuses this one, because another with its ID answers. Call nothing here. */
	void (*refused)(int64_t sid, void *data);
};

/*
 * Listens from now on. 0, or a negative errno with a sentence: a port is taken. events and options
 * are copied.
 */
int peers_election_open(struct loop *loop, const struct peers_election_options *options,
			const struct peers_election_events *events, void *data,
			struct peers_election **ret_peers, struct error *ret_error);
/* Takes NULL. No event comes any more. */
void peers_election_close(struct peers_election *peers);

/*
 * The members have changed. Whoever is none any more is a stranger from here on; one whose
 * address is another keeps its connection as long as that lasts.
 */
void peers_election_set_servers(struct peers_election *peers, const struct quorum_server *servers,
				size_t count);
/*
 * This server's own place has changed: listens there from now on. 0, or a negative errno with a
 * sentence.
 */
int peers_election_move(struct peers_election *peers, const struct peers_places *places,
			struct error *ret_error);

/* Into sid's slot; to nobody if it is a stranger that has gone. Not to the own sid. */
void peers_election_send(struct peers_election *peers, int64_t sid, struct bytes message);

/*
 * The connection to sid may lead to a wrong server. Close it if it is older than PEERS_DOUBT_MS, so
 * that the next message resolves the name again.
 */
void peers_election_doubt(struct peers_election *peers, int64_t sid);

/*
 * True: this server has just started and serves, but a voter that runs according to view cannot
 * reach it yet (peers_arrival.c). Once this has been false for a server that serves, it stays so.
 */
bool peers_election_awaits(struct peers_election *peers, const struct ensemble_view *view,
			   int64_t *ret_sid);

/* ---- what tests look at ---- */

bool peers_election_is_connected(const struct peers_election *peers, int64_t sid);
size_t peers_election_half_open_count(const struct peers_election *peers);
size_t peers_election_stranger_count(const struct peers_election *peers);
void peers_election_check(const struct peers_election *peers);

#endif
