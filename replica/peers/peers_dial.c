/*
 * Whom an election connection is made to, when, and where.
 *
 * The end of a peer's wire has two causes that look the same. The peer's process has
 * ended: so has its listener, and who connects is refused at once. Or the peer closed
 * the wire to make a newer one, whose beginning may come before that end or after it.
 * So a check is dialed, which says nothing:
 *
 *	refused, or no answer in time	the peer is out of reach
 *	connected, and ended by it	the same: its process was just ending
 *	connected for a while		it is there; unless it calls, it is dialed again
 *	the newer wire comes		the check is dropped, whatever it was at
 *
 * A wire from elsewhere than the member's server line may be a clone's, and a settled original
 * connects only when it is called. So the line is called until one call gets through. That call may
 * cost a member that has moved or is behind NAT its wire, so a new wire is no reason for another.
 * The line needs a call again only after the member was out of reach, or has asked for one there.
 * The loss of such a call before its first vote is no reason: only a proxy may have been there.
 *
 * A peer with a higher ID that gets calls and does not call back may refuse this server as a clone.
 * Further calls stay open briefly, so that it can say so (peers_probe.c). The first ones do not,
 * because a peer with optional SASL calls back only when the call has ended.
 */
#include "replica/peers/peers_impl.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "src/base/log.h"
#include "src/io/conn.h"

/* A pause before another try; the next is twice as long. */
static msec_t take_pause(msec_t *pause_ms)
{
	msec_t taken_ms = *pause_ms;

	*pause_ms = taken_ms * 2 < PEERS_REDIAL_MS_MAX ? taken_ms * 2 : PEERS_REDIAL_MS_MAX;
	return taken_ms;
}

size_t peer_address_count(const struct peer *peer)
{
	return peer->called_count + (peer->server ? peer->server->address_count : 0);
}

/* What is dialed now, or was last. */
static const char *dialed_host(const struct peer *peer, uint16_t *ret_port)
{
	const struct quorum_address *at;

	if (peer->address_at < peer->called_count) {
		*ret_port = peer->called[peer->address_at].port;
		return peer->called[peer->address_at].host;
	}
	at = &peer->server->addresses[peer->address_at - peer->called_count];
	*ret_port = (uint16_t)at->election_port;
	return at->host;
}

static msec_t connect_timeout_ms(const struct peers_election *peers)
{
	msec_t timeout_ms = peers->options.connect_timeout_ms;

	return timeout_ms > 0 ? timeout_ms : PEERS_CONNECT_TIMEOUT_MS;
}

static bool is_in_line(const struct quorum_server *server, const char *host, uint16_t port)
{
	for (size_t i = 0; server && i < server->address_count; i++)
		if (server->addresses[i].election_port == port &&
		    strcmp(server->addresses[i].host, host) == 0)
			return true;
	return false;
}

static void dial(struct peer *peer, bool is_check)
{
	msec_t timeout_ms = is_check ? PEERS_CHECK_TIMEOUT_MS : connect_timeout_ms(peer->peers);
	uint16_t port;
	const char *host = dialed_host(peer, &port);
	struct conn_options options = wire_options;

	if (!is_check)
		options.tls = peer->peers->options.tls.outgoing;
	peer->dial = wire_new(peer->peers, peer);
	peer->dial->is_check = is_check;
	peer->dial->election_port = port;
	peer->dial->is_to_line = is_in_line(peer->server, host, port);
	if (peer->dial->is_to_line && peer->address_at < peer->called_count)
		peer->has_reached_line = false;
	peer->dial->conn = conn_connect(peer->peers->loop, host, port, (uint64_t)timeout_ms,
					&options, peer->dial);
}

static bool wants_dial(const struct peer *peer)
{
	if (!peer->wire)
		return peer->is_full || peer->is_called;
	/* A server that answers no probes would give up its wire for any call. */
	return peer->server && !peer->has_reached_line && peer->called_count == 0 &&
	       peer->wire->answers_probes && !peer_is_at_line(peer, peer->wire);
}

void peer_dial_if_wanted(struct peer *peer)
{
	if (peer->dial || !wants_dial(peer))
		return;
	if (peer_address_count(peer) == 0)
		return;
	if (peer->dial_at_ms > peers_now_ms(peer->peers))
		peers_wake_at(peer->peers, peer->dial_at_ms);
	else
		dial(peer, false);
}

/* Where it called from first, and at once. */
static void dial_back(struct peer *peer)
{
	peer->has_called = false;
	peer->address_at = 0;
	peer->dial_at_ms = 0;
	peer->is_called = true;
	peer_dial_if_wanted(peer);
}

/* All addresses have been tried: the next round comes after a pause. */
static void pause_dialing(struct peer *peer)
{
	peer->address_at = 0;
	peer->is_called = false;
	if (peer->server)
		peer->called_count = 0;
	peer->dial_at_ms = peers_now_ms(peer->peers) + take_pause(&peer->pause_ms);
	peer_dial_if_wanted(peer);
}

/* Once, until it is connected: the cause is the name, and not the network. */
static void note_name(struct peer *peer, const char *why)
{
	uint16_t port;

	if (peer->is_name_unknown)
		return;
	peer->is_name_unknown = true;
	log_warn("election", "server %" PRId64 ": its name, %s, can't be resolved: %s", peer->sid,
		 dialed_host(peer, &port), why);
}

static const char *explain_failure(const struct conn *conn, int error)
{
	if (conn_unresolved(conn))
		return "its name does not resolve";
	return conn_insecure(conn) ? conn_insecure(conn) : strerror(-error);
}

void peer_note_failed_dial(struct peer *peer, const struct conn *conn, bool is_check, int error)
{
	if (peer->has_called) {
		dial_back(peer);
		return;
	}
	if (peer->wire) {
		/* The peer has connected from another address, so it is not out of reach. */
		if (++peer->address_at < peer_address_count(peer))
			peer_dial_if_wanted(peer);
		else
			pause_dialing(peer);
		return;
	}
	if (conn_unresolved(conn))
		note_name(peer, conn_unresolved(conn));
	if (++peer->address_at < peer_address_count(peer)) {
		dial(peer, is_check);
		return;
	}
	if (!peer->server) {
		peer_forget_if_stranger(peer);
		return;
	}
	if (peer->reach != ELECTION_UNREACHABLE)
		log_info("election", "server %" PRId64 " can't be reached: %s", peer->sid,
			 explain_failure(conn, error));
	/* A proxy that accepts each call and then closes it would take the wire again and again. */
	if (!peer->is_displaced)
		peer->has_reached_line = false;
	/* A dial that has waited for its whole timeout needs no long pause after it. */
	if (error == -ETIMEDOUT)
		peer->pause_ms = PEERS_REDIAL_MS_MIN;
	pause_dialing(peer);
	peer_tell_reach_if_news(peer, ELECTION_UNREACHABLE);
}

static void end_call(struct wire *wire)
{
	log_closed("election", conn_peer(wire->conn), "the peer has the higher ID and calls back");
	conn_close_after_flush(wire->conn);
	wire_free(wire);
}

static void end_call_if_due(struct peer *peer)
{
	struct wire *call = peer->dial;

	if (!call || !call->awaits_refusal)
		return;
	if (call->begin_ms + PEERS_REFUSAL_WAIT_MS > peers_now_ms(peer->peers))
		peers_wake_at(peer->peers, call->begin_ms + PEERS_REFUSAL_WAIT_MS);
	else
		end_call(call);
}

static bool has_ignored_calls(const struct peer *peer)
{
	return !peer->wire && peer->reach == ELECTION_REACHABLE &&
	       peer->pause_ms >= PEERS_IGNORED_PAUSE_MS;
}

/* The peer knows who this is. */
static void finish_call(struct wire *wire)
{
	struct peer *peer = wire->peer;

	if (wire->is_to_line)
		peer->has_reached_line = true;
	if (peer->sid < peer->peers->options.myid) {
		if (peer->wire) {
			peer_log_return(peer, wire);
			peer->is_displaced = true;
		}
		peer->address_at = 0;
		if (peer->server)
			peer->called_count = 0;
		peer_adopt(peer, wire);
		return;
	}
	/* The lost challenge: it calls back now. */
	if (has_ignored_calls(peer)) {
		wire->awaits_refusal = true;
		wire->begin_ms = peers_now_ms(peer->peers);
		peers_wake_at(peer->peers, wire->begin_ms + PEERS_REFUSAL_WAIT_MS);
	} else {
		end_call(wire);
	}
	pause_dialing(peer);
	peer_tell_reach_if_news(peer, ELECTION_REACHABLE);
}

/* A call that came meanwhile is answered. A stranger may be gone after this. */
static void give_up_sasl(struct peer *peer)
{
	wire_drop(peer->dial, "the SASL login failed");
	if (peer->has_called) {
		dial_back(peer);
		return;
	}
	pause_dialing(peer);
	peer_forget_if_stranger(peer);
}

void peer_note_sasl(void *data)
{
	struct wire *wire = data;
	struct peer *peer = wire->peer;
	bool is_done = peers_sasl_state(wire->sasl) == PEERS_SASL_DONE;
	unsigned left_out;

	if (!is_done &&
	    sparse_log_is_due(&peer->peers->refused, peers_now_ms(peer->peers), &left_out))
		log_warn("election", "server %" PRId64 ", %s: %s (%u such before)", peer->sid,
			 conn_peer(wire->conn), peers_sasl_error(wire->sasl), left_out);
	peers_sasl_free(wire->sasl);
	wire->sasl = NULL;
	if (is_done) {
		finish_call(wire);
		return;
	}
	give_up_sasl(peer);
}

void peer_note_connected(struct conn *conn, void *data)
{
	struct wire *wire = data;
	struct peer *peer = wire->peer;
	struct peers_election *peers = wire->peers;
	const struct peers_sasl_rules *sasl = peers->options.sasl;
	const char *host;
	uint16_t port;

	wire->number = conn_number(conn);
	peer->is_name_unknown = false;
	if (wire->is_check) {
		wire->is_held = true;
		wire->begin_ms = peers_now_ms(peers);
		peers_wake_at(peers, wire->begin_ms + PEERS_CHECK_HOLD_MS);
		return;
	}
	/* A login that fails is not repeated while the member has a wire. */
	if (peer->wire)
		peer->has_reached_line = true;
	initiation_write(conn_output(conn), peers->self, peers->options.tells_all_addresses);
	conn_flush(conn);
	/* A stranger is called back the way it called: it may have no SASL, or may require it. */
	if (!sasl || !sasl->connects || (!peer->server && !peer->called_with_sasl)) {
		finish_call(wire);
		return;
	}
	wire->begin_ms = peers_now_ms(peers);
	host = peer->server ? peer->server->addresses[0].host : dialed_host(peer, &port);
	wire->sasl = peers_sasl_connect(peers->loop, sasl, host, conn, peer_note_sasl, wire);
	peers_wake_at(peers, wire->begin_ms + peers->options.initiation_timeout_ms);
}

/* ---- calls ---- */

/* The peer has called. A dial in progress may still wait for where the peer was before. */
static void dial_back_if_due(struct peer *peer)
{
	msec_t due_ms;

	if (!peer->has_called)
		return;
	due_ms = peer->dial->is_check ? 0 : peer->dial->begin_ms + PEERS_REDIAL_MS_MIN;
	if (due_ms > peers_now_ms(peer->peers)) {
		peers_wake_at(peer->peers, due_ms);
		return;
	}
	wire_drop(peer->dial, "the peer did not answer in time");
	dial_back(peer);
}

void peer_dial_back(struct peer *peer)
{
	if (!peer->dial) {
		dial_back(peer);
		return;
	}
	peer->has_called = true;
	dial_back_if_due(peer);
}

/* ---- lost wires ---- */

static void end_check_if_due(struct peer *peer)
{
	struct wire *check = peer->dial;

	if (!check || !check->is_held)
		return;
	if (check->begin_ms + PEERS_CHECK_HOLD_MS > peers_now_ms(peer->peers)) {
		peers_wake_at(peer->peers, check->begin_ms + PEERS_CHECK_HOLD_MS);
		return;
	}
	/* The peer is there, and has made no newer wire. The last message may be lost with the
	 * older. */
	wire_drop(check, "it only checked that the peer is there");
	peer->address_at = 0;
	peer->is_called = true;
	peer->dial_at_ms = peers_now_ms(peer->peers) + take_pause(&peer->lost_pause_ms);
}

/* The network has lost the last message. Unless a newer one waits, it is to be sent again. */
static void take_last_back(struct peer *peer)
{
	struct buf empty = peer->slot;

	if (peer->is_full || !peer->has_last)
		return;
	peer->slot = peer->last;
	peer->last = empty;
	peer->is_full = true;
	peer->has_last = false;
}

void peer_lose(struct peer *peer, msec_t lasted_ms, int error)
{
	if (!peer->server) {
		peer_forget_if_stranger(peer);
		return;
	}
	log_debug("election", "the connection to server %" PRId64 " has ended: %s", peer->sid,
		  strerror(-error));
	if (error == -ETIMEDOUT || error == -EHOSTUNREACH || error == -ENETUNREACH)
		take_last_back(peer);
	if (lasted_ms > PEERS_REDIAL_MS_MAX)
		peer->lost_pause_ms = PEERS_REDIAL_MS_MIN;
	peer->address_at = 0;
	peer->pause_ms = PEERS_REDIAL_MS_MIN; /* Calls to the line may have raised it. */
	wire_drop(peer->dial, "a check replaces it");
	dial(peer, true);
}

/* A peer that says nothing more of SASL. */
static bool is_sasl_overdue(struct peer *peer)
{
	msec_t due_ms;

	if (!peer->dial || !peer->dial->sasl)
		return false;
	due_ms = peer->dial->begin_ms + peer->peers->options.initiation_timeout_ms;
	if (due_ms <= peers_now_ms(peer->peers))
		return true;
	peers_wake_at(peer->peers, due_ms);
	return false;
}

void peer_dial_on_time(struct peer *peer)
{
	if (is_sasl_overdue(peer)) {
		give_up_sasl(peer);
		return;
	}
	end_call_if_due(peer);
	end_check_if_due(peer);
	dial_back_if_due(peer);
	peer_dial_if_wanted(peer);
}
