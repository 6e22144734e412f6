/*
 * A member that answers a probe keeps its election connection, and so its vote, against a newcomer
 * with its ID (zab/duplicate.h). The probe and its answer are frames that are no notifications:
 *
 *	int "zkp?" or "zkp!" | long sender | long receiver | long token
 *
 * Only a peer with a valid claim gets a probe. The answer repeats the token. It is sent
 * only if both IDs are right, so a connection that an outdated address has misdirected is replaced.
 *
 * A clone may connect first. So a newcomer at the address of the member's server line replaces a
 * connection from elsewhere without a probe, and then keeps its own by answering probes. An address
 * alone refuses nobody, because a member may have moved or be behind NAT.
 *
 * A probe with the token 0 is not about a newcomer. Its answer ends with one more byte: whether the
 * sender has reached the receiver's server line (peers_arrival.c).
 *
 * A newcomer that keeps being refused gets an answer with the token -1 before its connection is
 * closed, and so learns why. Apache's server ignores it. A newcomer with the lower ID only asks to
 * be called back, so it reads that answer only after an unanswered call (peers_dial.c).
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "replica/peers/peers_impl.h"
#include "replica/zab/duplicate.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/jute.h"

enum { QUESTION = 0x7a6b703f, ANSWER = 0x7a6b7021, LINE_TOKEN = 0, REFUSAL_TOKEN = -1 };

/*
 * Behind NAT the wire is never at the line, but a call to the line gets through (peers_dial.c).
 * That call may have reached a predecessor that vanished without closing its connection. The wrong
 * answer then costs one more round of an election.
 */
static bool knows_line(const struct peer *peer)
{
	return !peer->server || peer->has_reached_line || peer_is_at_line(peer, peer->wire);
}

static void send_probe(const struct peer *peer, struct wire *wire, int32_t kind, int64_t token)
{
	size_t begin = conn_frame_begin(wire->conn);
	struct buf *output = conn_output(wire->conn);

	jute_write_int(output, kind);
	jute_write_long(output, wire->peers->options.myid);
	jute_write_long(output, peer->sid);
	jute_write_long(output, token);
	if (kind == ANSWER && token == LINE_TOKEN)
		jute_write_boolean(output, knows_line(peer));
	conn_frame_end(wire->conn, begin);
	conn_flush(wire->conn);
}

/* A member's own calls can arrive after its connection, but they don't keep coming. */
static bool has_duplicate(const struct wire *wire)
{
	return wire->refused_ms - wire->first_refused_ms >= PEERS_LATE_CALL_MS &&
	       peers_now_ms(wire->peers) - wire->refused_ms < DUPLICATE_MEMORY_MS;
}

static void set_deadline(struct peer *peer)
{
	struct peers_election *peers = peer->peers;
	msec_t wait_ms = has_duplicate(peer->wire) ? peers->options.initiation_timeout_ms
						   : DUPLICATE_PROBE_MS;

	peer->newcomer->is_last_look = false;
	peer->newcomer->due_ms = peers_now_ms(peers) + wait_ms;
	peers_wake_at(peers, peer->newcomer->due_ms);
}

bool peer_is_at_line(const struct peer *peer, const struct wire *wire)
{
	for (size_t i = 0; i < peer->server->address_count; i++) {
		const struct quorum_address *at = &peer->server->addresses[i];

		if ((wire->election_port == 0 || wire->election_port == at->election_port) &&
		    peers_names_match(peer->names, at->host, conn_peer_host(wire->conn)))
			return true;
	}
	return false;
}

void peer_log_return(const struct peer *peer, const struct wire *wire)
{
	log_info("election",
		 "server %" PRId64
		 " at its configured address, %s, replaces the connection with %s",
		 peer->sid, conn_peer(wire->conn), conn_peer(peer->wire->conn));
}

/* A server of another ensemble must not keep the real member out. */
static bool may_keep_wire(const struct peer *peer)
{
	const struct peers_election *peers = peer->peers;

	return peer->wire->answers_probes && !peers->events.is_foreign(peer->sid, peers->data);
}

bool peer_begin_probe(struct peer *peer, const struct wire *wire,
		      const struct initiation *initiation)
{
	struct newcomer *newcomer = peer->newcomer;

	if (!peer->server || !peer->wire)
		return false;
	if (peer_is_at_line(peer, wire) && !peer_is_at_line(peer, peer->wire)) {
		peer_log_return(peer, wire);
		return false;
	}
	if (!may_keep_wire(peer))
		return false;
	if (!newcomer) {
		newcomer = peer->newcomer = mem_zalloc(sizeof(*newcomer));
		set_deadline(peer);
	}
	wire_drop(newcomer->wire, "a newer connection replaces it");
	newcomer->initiation = *initiation;
	newcomer->token = (int64_t)wire->number;
	(void)snprintf(newcomer->address, sizeof(newcomer->address), "%s",
		       conn_peer(wire->conn)); /* it fits */
	send_probe(peer, peer->wire, QUESTION, newcomer->token);
	return true;
}

void peer_drop_newcomer(struct peer *peer, const char *why)
{
	if (peer->newcomer)
		wire_drop(peer->newcomer->wire, why);
	free(peer->newcomer);
	peer->newcomer = NULL;
}

static void tell_newcomer(struct peer *peer)
{
	struct wire *wire = peer->newcomer->wire;

	if (!wire)
		return;
	send_probe(peer, wire, ANSWER, REFUSAL_TOKEN);
	log_closed("election", conn_peer(wire->conn), "another server with its ID still answers");
	conn_close_after_flush(wire->conn);
	wire_free(wire);
}

static void refuse_newcomer(struct peer *peer)
{
	struct peers_election *peers = peer->peers;
	struct wire *wire = peer->wire;

	if (wire->refused_ms == 0 || peers_now_ms(peers) - wire->refused_ms >= DUPLICATE_MEMORY_MS)
		wire->first_refused_ms = peers_now_ms(peers);
	wire->refused_ms = peers_now_ms(peers);
	if (has_duplicate(wire)) {
		peers->events.duplicate(peer->sid, conn_peer(wire->conn), peer->newcomer->address,
					peers->data);
		tell_newcomer(peer);
	}
	peer_drop_newcomer(peer, "another server with its ID still answers");
}

void wire_ask_about_line(struct wire *wire)
{
	send_probe(wire->peer, wire, QUESTION, LINE_TOKEN);
}

bool wire_take_probe(struct wire *wire, struct bytes frame)
{
	struct peer *peer = wire->peer;
	int64_t sender, receiver, token;
	struct jute_reader reader;
	int32_t kind;

	jute_reader_init(&reader, frame.data, bytes_size(frame), bytes_size(frame));
	kind = jute_read_int(&reader);
	sender = jute_read_long(&reader);
	receiver = jute_read_long(&reader);
	token = jute_read_long(&reader);
	if (reader.error || (kind != QUESTION && kind != ANSWER))
		return false;
	if (sender != peer->sid || receiver != wire->peers->options.myid)
		return true;
	if (kind == ANSWER && token == REFUSAL_TOKEN) {
		wire->peers->events.refused(peer->sid, wire->peers->data);
		return true;
	}
	if (wire != peer->wire)
		return true;
	if (kind == QUESTION)
		send_probe(peer, wire, ANSWER, token);
	else if (token == LINE_TOKEN)
		peer->has_found_us = jute_read_boolean(&reader) || peer->has_found_us;
	else if (peer->newcomer && token == peer->newcomer->token)
		refuse_newcomer(peer);
	else if (peer->newcomer)
		set_deadline(peer); /* The answer to the latest probe may follow. */
	return true;
}

bool peer_has_failed_probe(struct peer *peer)
{
	struct newcomer *newcomer = peer->newcomer;
	msec_t now_ms = peers_now_ms(peer->peers);

	if (!newcomer)
		return false;
	if (!peer->wire || (now_ms >= newcomer->due_ms && newcomer->is_last_look))
		return true;
	if (now_ms >= newcomer->due_ms) {
		newcomer->is_last_look = true;
		newcomer->due_ms = now_ms + DUPLICATE_LAST_LOOK_MS;
	}
	peers_wake_at(peer->peers, newcomer->due_ms);
	return false;
}
