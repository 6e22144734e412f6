/*
 * Election connections carry nothing while a leader serves. Firewalls and proxies drop such
 * connections, and a proxy does not forward TCP keepalives. So an idle connection gets a frame.
 *
 * No frame suits all peers. zkfsd closes the connection after an invalid notification, so it gets
 * the current vote. Apache's server logs each valid notification, but silently drops one with an
 * unknown state (FastLeaderElection.WorkerReceiver), so it gets such a filler.
 */
#include "replica/peers/peers_impl.h"
#include "replica/quorum/claim.h"
#include "replica/quorum/notification.h"

enum { UNKNOWN_STATE = ZAB_OBSERVING + 1 };

/*
 * Apache's server parses the configuration first, and resolves its names while it holds a lock.
 * This one is valid and has no names. No server adopts it, because its version is the lowest.
 */
static const char filler_config[] = "server.1=127.0.0.1:1:2:participant\n"
				    "server.2=127.0.0.1:3:4:participant\n"
				    "server.3=127.0.0.1:5:6:participant\n"
				    "version=0";

static void send_filler(struct wire *wire)
{
	const struct notification filler = {
		.state = (enum zab_state)UNKNOWN_STATE,
		.vote = {.leader = -1, .zxid = -1},
		.version = NOTIFICATION_VERSION,
		.config = bytes_of_text(filler_config),
	};
	size_t begin = conn_frame_begin(wire->conn);

	notification_write(conn_output(wire->conn), &filler);
	conn_frame_end(wire->conn, begin);
}

void wire_note_frame(struct wire *wire, struct bytes frame)
{
	struct notification notification;
	struct claim claim;

	if (notification_read(frame, &notification) < 0)
		return;
	wire->peer->is_displaced = false;
	wire->has_voted = true;
	wire->answers_probes = claim_read(notification.rest, &claim) == CLAIM_VALID;
	if (bytes_size(notification.rest) > 0)
		wire->keepalive = KEEPALIVE_VOTE;
	else if (notification.version == NOTIFICATION_VERSION)
		wire->keepalive = KEEPALIVE_FILLER;
}

void peer_keep_alive(struct peer *peer)
{
	struct peers_election *peers = peer->peers;
	struct wire *wire = peer->wire;
	bool is_due;

	if (!wire || peers->options.idle_ms == 0)
		return;
	is_due = wire->sent_ms + peers->options.idle_ms <= peers_now_ms(peers);
	if (is_due)
		wire->sent_ms = peers_now_ms(peers);
	peers_wake_at(peers, wire->sent_ms + peers->options.idle_ms);
	if (!is_due || conn_output_size(wire->conn) > 0)
		return;
	if (wire->keepalive == KEEPALIVE_FILLER)
		send_filler(wire);
	else if (wire->keepalive == KEEPALIVE_VOTE && peer->server)
		peers->events.idle(peer->sid, peers->data);
}
