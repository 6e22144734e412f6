#include "replica/zab/leader_handshake.h"

#include "replica/quorum/release.h"
#include "replica/zab/action.h"
#include "replica/zab/candidacy.h"
#include "replica/zab/contacts.h"
#include "replica/zab/destination.h"
#include "replica/zab/duplicate.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_broadcast.h"
#include "replica/zab/leader_catch_up.h"
#include "replica/zab/leader_feed.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/quorum.h"
#include "replica/zab/strangers.h"
#include "replica/zab/view_exchange.h"
#include "replica/zab/zab_impl.h"
#include "src/base/endian.h"

void leader_ask_promise(struct zab *zab, struct learner *learner)
{
	leader_send_info(zab, learner, zab->lead->epoch);
	learner->phase = LEARNER_PROMISING;
}

/* A server has one link. zab/duplicate.h says when a newer one may replace it. */
static void drop_older(struct zab *zab, const struct learner *learner)
{
	leader_for_each(zab, other) if (other != learner && other->sid == learner->sid)
		leader_drop(zab, other, LOG_LEVEL_INFO, "has connected again");
}

/* A server of another ensemble may have voted under the learner's number. */
static bool is_stranger(const struct zab *zab, const struct learner *learner)
{
	const struct election_peer *peer = election_find_peer(&zab->election, learner->sid);
	uint64_t voter = contacts_get(zab, learner->sid)->name.process_id;

	return peer && peer->is_stranger &&
	       (learner->process_id == 0 || learner->process_id == voter);
}

/* The info of zkfsd 0.1.0 looks like Apache's, but its vote does not. */
static bool drop_if_unsupported(struct zab *zab, struct learner *learner,
				const struct zab_learner_info *info)
{
	char version[ENSEMBLE_VERSION_SIZE];

	ensemble_set_text(version, sizeof(version),
			  bytes_size(info->version) > 0
				  ? info->version
				  : bytes_of_text(contacts_get(zab, info->sid)->version));
	if (!release_is_unsupported(bytes_of_text(version)))
		return false;
	leader_drop(zab, learner, LOG_LEVEL_WARN, "server %lld runs %s. " RELEASE_ADVICE,
		    (long long)info->sid, version);
	return true;
}

static void take_info(struct zab *zab, struct learner *learner, const struct zab_packet *packet)
{
	struct zab_learner_info info;

	if (packet->type != ZAB_FOLLOWERINFO && packet->type != ZAB_OBSERVERINFO) {
		leader_drop(zab, learner, LOG_LEVEL_WARN, "began with %s",
			    zab_packet_name(packet->type));
		return;
	}
	if (zab_learner_info_read(packet->data, &info) != 0) {
		leader_drop(zab, learner, LOG_LEVEL_WARN, "its %s is malformed",
			    zab_packet_name(packet->type));
		return;
	}
	learner->process_id = info.process_id;
	if (drop_if_unsupported(zab, learner, &info) || !destination_admits(zab, learner, &info))
		return;
	if (zab_is_master(zab) && packet->type != ZAB_OBSERVERINFO) {
		leader_drop(zab, learner, LOG_LEVEL_WARN,
			    "is not an observer, and this server is not the leader");
		return;
	}
	learner->sid = info.sid;
	learner->is_observer = packet->type == ZAB_OBSERVERINFO;
	learner->is_voter = zab_counts(zab, learner);
	learner->accepted_epoch = zxid_epoch(packet->zxid);
	learner->trunc_floor = info.trunc_floor;
	if (is_stranger(zab, learner)) {
		leader_drop(zab, learner, LOG_LEVEL_DEBUG, "has another history");
	} else if (info.protocol_version < ZAB_PROTOCOL_VERSION) {
		leader_drop(zab, learner, LOG_LEVEL_WARN,
			    "its protocol 0x%x is that of 3.3 or older",
			    (unsigned)info.protocol_version);
	} else if (info.sid < 0) {
		leader_drop(zab, learner, LOG_LEVEL_WARN, "its ID is invalid");
	} else if (info.sid == zab->config.myid) {
		leader_drop(zab, learner, LOG_LEVEL_WARN, "has this server's own ID");
	} else if (info.config_version > zab->committed_members.version) {
		leader_drop(zab, learner, LOG_LEVEL_WARN,
			    "its configuration, version %llx, is newer than ours",
			    (unsigned long long)info.config_version);
	} else if (learner->accepted_epoch >= LEADER_EPOCH_MAX) {
		leader_drop(zab, learner, LOG_LEVEL_WARN,
			    "its acceptedEpoch %u leaves no further epoch",
			    learner->accepted_epoch);
	} else if (!duplicate_drop_if_replaced(zab, learner) &&
		   !duplicate_begin_probe(zab, learner)) {
		drop_older(zab, learner);
		learner->phase = LEARNER_INFORMED;
		view_note_info(zab, learner, info.version);
		learner->has_readers = info.has_readers && zab->config.has_readers;
		heartbeat_init_peer(zab, learner, info.wants_heartbeats);
	}
}

/*
 * Epochs come to an end, and a server that is none of ours could use them all up. One that
 * observes us all the same follows whatever epoch there is; an Apache one waits for a higher.
 */
static void note_accepted_epoch(struct zab *zab, const struct learner *learner)
{
	if (learner->accepted_epoch > zab->accepted_max &&
	    members_find(&zab->committed_members, learner->sid))
		zab->accepted_max = learner->accepted_epoch;
}

/*
 * A voter has accepted a higher epoch than ours. If that came of an election that failed, it
 * would have to refuse us for ever, so the next epoch goes above it. But if it has data of a higher
 * epoch (currentEpoch), this quorum never had that epoch: two quorums have a server in common, and
 * who has promised a higher one doesn't follow a lower. That is another ensemble's disk, and
 * nothing to give up this one's epoch for: it refuses LEADERINFO by itself, as Apache's servers do.
 */
static void take_higher_epoch(struct zab *zab, struct learner *learner)
{
	const struct election_peer *peer = election_find_peer(&zab->election, learner->sid);
	const struct lead *lead = zab->lead;
	/* A copy's data is replaced whatever it is, but its epochs never go back. */
	bool yields = MUTATES(zab, ZAB_MUTATION_YIELD_TO_OLD_DISK) ||
		      (peer && rights_of(peer->disk.standing, 0).joins_any_ensemble);

	if (!yields && !(peer && peer->disk.is_known)) {
		/* The learner's vote is on the way, on another connection. */
		leader_drop(zab, learner, LOG_LEVEL_INFO,
			    "has accepted epoch %u, and its vote was not heard yet",
			    learner->accepted_epoch);
	} else if (yields || peer->disk.current_epoch <= (int64_t)lead->epoch) {
		note_accepted_epoch(zab, learner);
		zab_leave(zab, LOG_LEVEL_WARN, "server %lld has accepted epoch %u, ours is %u",
			  (long long)learner->sid, learner->accepted_epoch, lead->epoch);
	} else {
		zab_keep_out(zab, learner->sid);
		leader_ask_promise(zab, learner);
	}
}

static void follow_up_info(struct zab *zab, struct learner *learner)
{
	struct lead *lead = zab->lead;

	if (learner->phase != LEARNER_INFORMED)
		return;
	if (lead->phase != LEAD_DISCOVERY && learner->is_voter &&
	    learner->accepted_epoch > lead->epoch) {
		take_higher_epoch(zab, learner);
		return;
	}
	note_accepted_epoch(zab, learner);
	if (lead->phase != LEAD_DISCOVERY)
		leader_ask_promise(zab, learner);
}

static bool lacks_vote(const struct zab *zab, const struct zab_packet *packet)
{
	struct zab_learner_info info;

	return (packet->type == ZAB_FOLLOWERINFO || packet->type == ZAB_OBSERVERINFO) &&
	       zab_learner_info_read(packet->data, &info) == 0 &&
	       destination_lacks_vote(zab, &info);
}

static void take_or_hold_info(struct zab *zab, struct learner *learner,
			      const struct zab_packet *packet)
{
	struct held_info *held = &learner->held;

	if (held->data) {
		leader_drop(zab, learner, LOG_LEVEL_WARN, "unexpected %s",
			    zab_packet_name(packet->type));
		return;
	}
	if (!lacks_vote(zab, packet)) {
		take_info(zab, learner, packet);
		follow_up_info(zab, learner);
	}
	if (learner->phase == LEARNER_CONNECTED) {
		held->data = blob_new(packet->data);
		held->packet = zab_plain(packet->type, packet->zxid);
		held->packet.data = blob_bytes(held->data);
		held->until_ms = zab->now_ms + zab->config.tick_ms;
	}
}

/* A refusal is not urgent, so it has no timer and comes with the leader's next event. */
bool leader_take_held_info(struct zab *zab)
{
	leader_for_each(zab, learner)
	{
		struct held_info *held = &learner->held;

		if (!held->data || duplicate_is_waiting(zab, learner) ||
		    (zab->now_ms < held->until_ms && lacks_vote(zab, &held->packet)))
			continue;
		take_info(zab, learner, &held->packet);
		follow_up_info(zab, learner);
		if (duplicate_is_waiting(zab, learner))
			continue;
		blob_unref(held->data);
		*held = (struct held_info){0};
		return true;
	}
	return false;
}

bool leader_has_promise(const struct lead *lead, int64_t sid)
{
	for (size_t i = 0; i < lead->promise_count; i++)
		if (lead->promises[i] == sid)
			return true;
	return false;
}

static void add_promise(struct zab *zab, int64_t sid)
{
	struct lead *lead = zab->lead;

	if (!leader_has_promise(lead, sid) && lead->promise_count < MEMBERS_MAX)
		lead->promises[lead->promise_count++] = sid;
}

bool leader_takes_for_member(const struct zab *zab, int64_t sid)
{
	const struct election_peer *peer = election_find_peer(&zab->election, sid);

	return !peer || !peer->disk.is_claimed ||
	       rights_of(peer->disk.standing, 0).count == RIGHTS_COUNTS ||
	       peer->disk.part == CLAIM_BEGINS;
}

/*
 * A voter that reports no history may have a copy or an empty disk, and only its vote tells. If it
 * counted as a member, a formation could go on without all voters, and could not be resumed later.
 */
static bool is_standing_unknown(const struct zab *zab, const struct learner *learner)
{
	const struct election_peer *peer = election_find_peer(&zab->election, learner->sid);

	return learner->last_zxid <= 0 && zab->lead->history > 0 && peer && !peer->disk.is_known;
}

static void take_ackepoch(struct zab *zab, struct learner *learner, const struct zab_packet *packet)
{
	struct lead *lead = zab->lead;
	bool is_early = lead->phase <= LEAD_PROMISES;
	bool is_member = members_is_voter(&zab->committed_members, learner->sid);
	bool is_newer;

	if (packet->type != ZAB_ACKEPOCH || bytes_size(packet->data) != 4) {
		leader_drop(zab, learner, LOG_LEVEL_WARN, "%s where ACKEPOCH was expected",
			    zab_packet_name(packet->type));
		return;
	}
	if (zab_keeps_out_older(zab, learner->sid, packet->zxid)) {
		leader_drop(zab, learner, LOG_LEVEL_DEBUG, "has another history");
		return;
	}
	learner->last_zxid = packet->zxid;
	if (is_early && is_standing_unknown(zab, learner)) {
		leader_drop(zab, learner, LOG_LEVEL_INFO, "has no history, and has not voted yet");
		return;
	}
	learner->current_epoch = (int32_t)endian_get_u32(packet->data.data);
	is_newer = learner->current_epoch > (int64_t)zab->durable.current_epoch ||
		   (learner->current_epoch == (int64_t)zab->durable.current_epoch &&
		    learner->last_zxid > lead->history);
	/* A server that has a vote by the last seen configuration alone can't lead in this server's
	 * place: what it has beyond is on no quorum, and is cut. */
	if (is_early && learner->current_epoch != -1 && is_newer &&
	    (is_member || !learner->is_voter)) {
		leader_drop(zab, learner, LOG_LEVEL_WARN,
			    "epoch %d, zxid 0x%llx: its history is newer than ours",
			    learner->current_epoch, (unsigned long long)learner->last_zxid);
		if (is_member)
			zab_leave(zab, LOG_LEVEL_WARN, "server %lld should lead",
				  (long long)learner->sid);
		return;
	}
	learner->phase = LEARNER_PROMISED;
	if (learner->is_voter && learner->current_epoch != -1 && learner->last_zxid != -1)
		add_promise(zab, learner->sid);
	if (is_early && learner->is_voter && !leader_has_promise(lead, learner->sid) &&
	    learner->current_epoch == -1 && learner->accepted_epoch >= lead->epoch &&
	    leader_takes_for_member(zab, learner->sid)) {
		/* The learner promised this epoch to another leader, and we may need its vote. */
		zab_leave(zab, LOG_LEVEL_WARN, "server %lld had accepted epoch %u before",
			  (long long)learner->sid, lead->epoch);
		return;
	}
	if (lead->phase >= LEAD_SYNC)
		leader_catch_up(zab, learner);
}

static bool is_newleaders(const struct zab *zab, zxid_t zxid)
{
	return zxid == zxid_make(zab->lead->epoch, 0);
}

/* From here on the learner's acks count (zab.h, invariant 4). */
static void take_newleader_ack(struct zab *zab, struct learner *learner,
			       const struct zab_packet *packet)
{
	if (packet->type != ZAB_ACK) {
		leader_drop(zab, learner, LOG_LEVEL_WARN,
			    "%s where the ACK of NEWLEADER was expected",
			    zab_packet_name(packet->type));
		return;
	}
	if (!is_newleaders(zab, packet->zxid)) {
		zab_log(zab, LOG_LEVEL_WARN,
			"learner %lld: an ACK of 0x%llx came before that of NEWLEADER",
			(long long)learner->sid, (unsigned long long)packet->zxid);
		return;
	}
	learner->phase = LEARNER_ACKED;
	candidacy_note_follower(&zab->election, learner->sid);
	learner->acked = learner->informed < learner->sent ? learner->informed : learner->sent;
	if (zab->lead->phase == LEAD_ESTABLISHED)
		leader_feed(zab, learner);
}

void leader_packet(struct zab *zab, struct learner *learner, const struct zab_packet *packet)
{
	learner->heard_ms = zab->now_ms;
	/* A report renews sessions, but gives a synchronization no more time. */
	if ((packet->type == ZAB_PING || packet->type == ZAB_HEARTBEAT) &&
	    heartbeat_wants_early_report(zab, learner)) {
		leader_take_report(zab, learner, packet);
		return;
	}
	switch (learner->phase) {
	case LEARNER_CONNECTED:
		take_or_hold_info(zab, learner, packet);
		break;
	case LEARNER_PROMISING:
		take_ackepoch(zab, learner, packet);
		break;
	case LEARNER_SYNCING:
		take_newleader_ack(zab, learner, packet);
		break;
	case LEARNER_ACKED:
	case LEARNER_SYNCED:
		leader_broadcast_packet(zab, learner, packet);
		break;
	case LEARNER_INFORMED:
	case LEARNER_PROMISED:
	case LEARNER_SNAPSHOT:
	case LEARNER_HISTORY:
		leader_drop(zab, learner, LOG_LEVEL_WARN, "unexpected %s",
			    zab_packet_name(packet->type));
		break;
	case LEARNER_GONE:
		break;
	}
}
