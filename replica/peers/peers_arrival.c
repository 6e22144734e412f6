/*
 * Whether the other voters can reach this server, which has just started.
 *
 * A new pod has a new address, and DNS caches keep the old one for a while. The pod follows the
 * leader all the same, over connections that it makes itself. But a voter that has the old address
 * can neither call it back nor follow it, so the two are no quorum. The next pod must not be
 * stopped yet, and so /ready waits until each running voter has found this server:
 *
 *	a voter with a higher ID   has connected, which it does only by name
 *	a voter with a lower ID    says so in its answer to a probe (peers_probe.c)
 *
 * A lower voter that runs Apache's server has no such answer, and is not waited for.
 *
 * Nothing here changes whom a server dials or admits. A call back to the caller's own address
 * would be faster, but a clone with a copy of zoo.cfg looks just like a pod that has moved.
 */
#include <inttypes.h>

#include "replica/peers/peers_impl.h"
#include "src/base/log.h"

enum { ASK_AGAIN_MS = 250 };

static bool is_arriving(const struct peers_election *peers)
{
	return !peers->has_arrived && peers_now_ms(peers) - peers->opened_ms < PEERS_ARRIVAL_MS_MAX;
}

void peer_ask_if_found(struct peer *peer)
{
	struct peers_election *peers = peer->peers;
	struct wire *wire = peer->wire;

	if (peer->has_found_us || !wire || !wire->has_voted || !is_arriving(peers))
		return;
	if (peer->sid > peers->options.myid || !wire->answers_probes) {
		peer->has_found_us = true;
		return;
	}
	if (wire->ask_at_ms <= peers_now_ms(peers)) {
		wire->ask_at_ms = peers_now_ms(peers) + ASK_AGAIN_MS;
		wire_ask_about_line(wire);
	}
	peers_wake_at(peers, wire->ask_at_ms);
}

static bool may_take_part(const struct ensemble_member *member)
{
	return member->state == ENSEMBLE_STATE_UNKNOWN ||
	       (member->role != ENSEMBLE_NO_ROLE && member->state != ENSEMBLE_SILENT);
}

static const struct peer *find_awaited(const struct peers_election *peers,
				       const struct ensemble_view *view)
{
	const struct ensemble_member *self = ensemble_find(view, peers->options.myid);

	if (!self || !self->is_voter)
		return NULL;
	map_for_each (&peers->peers, entry) {
		const struct peer *peer = map_item(entry, struct peer, by_sid);
		const struct ensemble_member *member = ensemble_find(view, peer->sid);

		if (member && member->is_voter && may_take_part(member) && !peer->has_found_us)
			return peer;
	}
	return NULL;
}

bool peers_election_awaits(struct peers_election *peers, const struct ensemble_view *view,
			   int64_t *ret_sid)
{
	const struct peer *peer;

	if (!is_arriving(peers) || view->grade == ENSEMBLE_NOT_SERVING)
		return false;
	peer = find_awaited(peers, view);
	if (!peer) {
		peers->has_arrived = true;
		return false;
	}
	if (!peers->has_logged_wait)
		log_info("election",
			 "server %" PRId64
			 " has not reached this server at its configured address; "
			 "/ready waits for that, up to %d s after the start",
			 peer->sid, PEERS_ARRIVAL_MS_MAX / 1000);
	peers->has_logged_wait = true;
	*ret_sid = peer->sid;
	return true;
}
