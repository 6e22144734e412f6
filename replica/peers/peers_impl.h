#ifndef REPLICA_PEERS_PEERS_IMPL_H
#define REPLICA_PEERS_PEERS_IMPL_H

#include <uv.h>

#include "replica/peers/initiation.h"
#include "replica/peers/peers_election.h"
#include "replica/peers/peers_names.h"
#include "replica/peers/sparse_log.h"
#include "src/base/buf.h"
#include "src/base/list.h"
#include "src/base/map.h"
#include "src/io/conn.h"

/*
 * Only peers_election.c and the files that have a section below include this.
 *
 * A wire is one TCP connection, and belongs to
 *
 *	nobody yet	accepted, on `half_open` until its initiation is there, and SASL is over
 *	a newcomer	accepted, and not read while the peer's wire is probed
 *	a peer's dial	being connected, or a check (peers_dial.c)
 *	a peer's wire	the connection that notifications go over
 *
 * A wire that is not wanted any more is closed and freed at once; conn_close
 * promises that nothing comes from it after that.
 */
struct wire {
	struct peers_election *peers;
	struct conn *conn;
	struct peer *peer;     /* NULL: it has not said who it is */
	struct list half_open; /* ... and is on the list until then */
	uint64_t number;       /* conn_number; 0: it is not connected yet */
	msec_t begin_ms;       /* when it was dialed, accepted, or became its peer's */
	bool is_check;
	bool is_to_line;               /* It was dialed to an address of the server line. */
	bool is_held;                  /* a check that is connected */
	bool awaits_refusal;           /* a call that is made, and left open (peers_dial.c) */
	struct peers_sasl *sasl;       /* NULL: nobody asks who it is, or all is said */
	bool had_sasl;                 /* accepted: it has authenticated */
	struct initiation *initiation; /* accepted: what it has said before that */

	/* These fields belong to peers_idle.c. */
	enum { KEEPALIVE_NONE, KEEPALIVE_VOTE, KEEPALIVE_FILLER } keepalive;
	msec_t sent_ms; /* The wire counts as idle since this time. */

	/* These fields belong to peers_probe.c. */
	struct newcomer *newcomer; /* It owns this wire; or NULL. */
	uint16_t election_port;    /* It was dialed or announced; 0 if the peer named none. */
	bool answers_probes;
	msec_t first_refused_ms; /* Both are 0 until this wire has kept a newcomer out. */
	msec_t refused_ms;

	/* These fields belong to peers_arrival.c. */
	bool has_voted; /* So answers_probes is known. */
	msec_t ask_at_ms;
};

/* A newcomer has connected with the ID of a peer that has a wire. */
struct newcomer {
	struct wire *wire; /* It is NULL if the newcomer has left. */
	struct initiation initiation;
	char address[CONN_ADDRESS_SIZE];
	int64_t token;
	msec_t due_ms;
	bool is_last_look;
};

struct peer {
	struct map_entry by_sid;
	int64_t sid;
	struct peers_election *peers;
	const struct quorum_server *server; /* NULL: a stranger */
	struct peers_names *names;          /* of server */
	struct wire *wire;
	struct wire *dial;
	struct newcomer *newcomer; /* the latest one, or NULL */
	/* Where it asked to be called back; a configured one's is forgotten after the call. */
	struct initiation_address called[INITIATION_ADDRESSES_MAX];
	size_t called_count;
	bool called_with_sasl; /* it authenticated in that call */
	size_t address_at;     /* of both lists, one behind the other: which is dialed next */
	bool is_name_unknown;  /* the name did not resolve, and that was logged */
	bool is_called;        /* it is to be dialed, whether there is a message or not */
	bool has_called;       /* while it was being dialed, which may fail, or take long */
	bool has_reached_line; /* The server line needs no further call (peers_dial.c). */
	bool is_displaced;     /* A call to the line took the wire, and no vote has come since. */
	bool has_found_us;     /* It can reach this server by name (peers_arrival.c). */
	msec_t dial_at_ms;     /* not before that */
	msec_t pause_ms;       /* behind the next round of dialing */
	msec_t lost_pause_ms;  /* before the dialing behind the next lost wire */
	struct buf slot;
	bool is_full; /* the slot */
	struct buf last;
	bool has_last;
	enum election_reach reach;
	bool is_reach_due; /* a stranger that is connected has become a member */
};

struct peers_election {
	struct loop *loop;
	struct peers_election_options options;
	struct peers_election_events events;
	void *data;
	const struct quorum_server *self;
	struct peers_names *own_names; /* known in advance, for peers_places_find */
	struct peers_listen *listen;
	struct map peers; /* of struct peer, by sid */
	size_t stranger_count;
	struct list half_open; /* of struct wire, the oldest first */
	size_t half_open_count;
	int64_t anonymous_next; /* the number of the next observer that has none */
	struct loop_hook hook;
	bool is_clogged; /* a full slot waits for a peer to read */
	uv_timer_t timer;
	msec_t timer_ms; /* what it is set to; INT64_MAX: nothing */
	struct sparse_log refused;
	struct sparse_log strangers;

	/* These fields belong to peers_arrival.c. */
	msec_t opened_ms;
	bool has_arrived;
	bool has_logged_wait;
};

/* ---- peers_election.c ---- */

msec_t peers_now_ms(const struct peers_election *peers);
void peers_wake_at(struct peers_election *peers, msec_t at_ms);

/* Return NULL if there is none. */
struct peer *peers_find(const struct peers_election *peers, int64_t sid);
struct peer *peers_add(struct peers_election *peers, int64_t sid,
		       const struct quorum_server *server);
/* Make wire the connection to its peer. */
void peer_adopt(struct peer *peer, struct wire *wire);
void peer_tell_reach_if_news(struct peer *peer, enum election_reach reach);
/* A stranger is forgotten when nothing connects us any more. The peer may be gone then. */
void peer_forget_if_stranger(struct peer *peer);

/* ---- peers_wire.c ---- */

struct wire *wire_new(struct peers_election *peers, struct peer *peer);
/* The wire's conn is gone, or has another owner. */
void wire_free(struct wire *wire);
void wire_drop(struct wire *wire, const char *why); /* takes NULL */
/* Without TLS: what is dialed only to see whether somebody listens says nothing. */
extern const struct conn_options wire_options;

void peers_accept(struct conn *conn, void *data);
/* Return why that server is kept out, or NULL. vote may be null. */
const char *wire_find_refusal(const struct wire *wire, int64_t sid, struct bytes vote);
/* A wire is half open until its caller has identified itself. */
void wire_leave_half_open(struct wire *wire);
void peers_expire_half_open(struct peers_election *peers);
/* Admit one caller whose probe of the earlier connection has failed. False: there is none. */
bool peers_admit_newcomer(struct peers_election *peers);

/* ---- peers_arrival.c ---- */

/* Find out whether the peer can reach this server, and set the timer to ask again. */
void peer_ask_if_found(struct peer *peer);

/* ---- peers_idle.c ---- */

/* These two learn which keepalive the peer accepts, and whether it answers probes. */
void wire_note_frame(struct wire *wire, struct bytes frame);
/* Send a keepalive if one is due, and set the timer for the next one. */
void peer_keep_alive(struct peer *peer);

/* ---- peers_probe.c ---- */

/* Whether the wire's other end is known to be at an address of the member's server line. */
bool peer_is_at_line(const struct peer *peer, const struct wire *wire);
/* Log that wire, which is at the line, replaces the peer's wire from elsewhere. */
void peer_log_return(const struct peer *peer, const struct wire *wire);
/* True: the peer's wire is being probed, and peer->newcomer describes the accepted wire. */
bool peer_begin_probe(struct peer *peer, const struct wire *wire,
		      const struct initiation *initiation);
/* Ask whether the peer has reached this server's line. The answer sets has_found_us. */
void wire_ask_about_line(struct wire *wire);
/* False: the frame is neither a probe nor an answer. */
bool wire_take_probe(struct wire *wire, struct bytes frame);
/* Return whether a newcomer may now replace the peer's wire. If it must wait, set the timer. */
bool peer_has_failed_probe(struct peer *peer);
void peer_drop_newcomer(struct peer *peer, const char *why);

/* ---- peers_dial.c ---- */

size_t peer_address_count(const struct peer *peer);
/* Dial if there is no connection, but a message or a call; or if the line needs a call. */
void peer_dial_if_wanted(struct peer *peer);
/* Answer the peer's call (peer->called), which names an address. */
void peer_dial_back(struct peer *peer);
/* Dial, or dial back, if that is due. A stranger may be gone then. */
void peer_dial_on_time(struct peer *peer);

/* wire_options: what became of peer->dial. */
void peer_note_connected(struct conn *conn, void *data);
/* The link's SASL is over: the state says how. */
void peer_note_sasl(void *data);
void peer_note_failed_dial(struct peer *peer, const struct conn *conn, bool is_check, int error);
/* The peer's wire has ended, by its will or with its process. */
void peer_lose(struct peer *peer, msec_t lasted_ms, int error);

#endif
