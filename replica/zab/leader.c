/*
 * A leader until its epoch is established (Apache's Leader.lead and LearnerHandler.run):
 *
 *	DISCOVERY   a quorum has told its acceptedEpoch: the epoch is the highest + 1 -> LEADERINFO
 *	PROMISES    a quorum has sent ACKEPOCH, the own acceptedEpoch is durable
 *	            -> DIFF, TRUNC or SNAP, NEWLEADER
 *	SYNC        a quorum has acknowledged NEWLEADER, the own currentEpoch is durable
 *	ESTABLISHED -> UPTODATE; leader_broadcast.c
 *
 * Where a formation has elected it (zab/formation.h) all voters take the part of the quorum
 * in the first two: so all have accepted the epoch before anybody has it, and a disk that
 * is lost later can be told from one that was there.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "replica/zab/election_votes.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/mem.h"

/* Above it zxids would be negative. */
enum { EPOCH_MAX = INT32_MAX };

/* ---- the learners ---- */

struct learner *leader_next(const struct zab *zab, const struct learner *learner)
{
	const struct list *at = learner ? learner->link_in_list.next : zab->lead.learners.next;

	while (at != &zab->lead.learners) {
		struct learner *next = list_item(at, struct learner, link_in_list);

		if (next->phase != LEARNER_GONE)
			return next;
		at = at->next;
	}
	return NULL;
}

struct learner *leader_find(const struct zab *zab, zab_link_t link)
{
	leader_for_each(zab, learner) if (learner->link == link) return learner;
	return NULL;
}

struct learner *leader_find_server(const struct zab *zab, int64_t sid)
{
	leader_for_each(zab, learner) if (learner->sid == sid) return learner;
	return NULL;
}

void leader_accept(struct zab *zab, zab_link_t link)
{
	struct learner *learner;

	if (zab->lead.learner_count >= ZAB_LINKS_MAX) {
		zab_log(zab, LOG_LEVEL_WARN, "closing a connection: %d others are already open",
			ZAB_LINKS_MAX);
		zab_close_link(zab, link, "there are too many learners");
		return;
	}
	learner = mem_zalloc(sizeof(*learner));
	learner->link = link;
	learner->sid = -1;
	leader_feed_init(&learner->feed);
	learner->deadline_ms = zab->now_ms + zab_init_limit_ms(zab) + zab_sync_limit_ms(zab);
	list_append(&zab->lead.learners, &learner->link_in_list);
	zab->lead.learner_count++;
}

void leader_drop(struct zab *zab, struct learner *learner, enum log_level level, const char *format,
		 ...)
{
	char text[256];
	va_list arguments;

	if (learner->phase == LEARNER_GONE)
		return;
	va_start(arguments, format);
	(void)vsnprintf(text, sizeof(text), format, arguments); /* a long one is cut */
	va_end(arguments);
	zab_log(zab, level, "learner %lld: %s", (long long)learner->sid, text);
	if (learner->link != ZAB_LINK_NONE)
		zab_close_link(zab, learner->link,
			       "the leader has dropped this learner, as logged above");
	leader_note_silence(zab, learner);
	view_lose_learner(zab, learner);
	learner->phase = LEARNER_GONE;
}

void leader_free_learner(struct learner *learner)
{
	list_remove(&learner->link_in_list);
	leader_feed_release(&learner->feed);
	blob_unref(learner->held.data);
	free(learner);
}

void leader_sweep(struct zab *zab)
{
	list_for_each_safe (&zab->lead.learners, at) {
		struct learner *learner = list_item(at, struct learner, link_in_list);

		if (learner->phase != LEARNER_GONE)
			continue;
		leader_free_learner(learner);
		zab->lead.learner_count--;
	}
}

/* ---- the handshake ---- */

void leader_send_info(struct zab *zab, const struct learner *learner, uint32_t epoch)
{
	struct zab_packet packet = zab_plain(ZAB_LEADERINFO, zxid_make(epoch, 0));
	struct zab_leader_info info = {.identity = zab->lead.identity};
	/* Otherwise the learner takes the voter set from this server's lines in NEWLEADER. */
	bool has_voter_sets =
		zab->is_master ? zab->voter_sets.count > 0
			       : !voter_sets_match(&zab->voter_sets, &zab->committed_members);
	struct buf data;

	if (has_voter_sets)
		info.voter_sets = zab->voter_sets;
	if (learner->process_id != 0)
		info.process_id = destination_own_process(zab);
	buf_init(&data, ZAB_LEADER_INFO_SIZE_MAX);
	zab_leader_info_write(&data, &info);
	packet.data = buf_bytes(&data);
	zab_send_packet(zab, learner->link, &packet);
	buf_release(&data);
}

static void send_leaderinfo(struct zab *zab, struct learner *learner)
{
	leader_send_info(zab, learner, zab->lead.epoch);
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
	if (!destination_admits(zab, learner, &info))
		return;
	if (zab->is_master && packet->type != ZAB_OBSERVERINFO) {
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
	} else if (learner->accepted_epoch >= EPOCH_MAX) {
		leader_drop(zab, learner, LOG_LEVEL_WARN,
			    "its acceptedEpoch %u leaves no further epoch",
			    learner->accepted_epoch);
	} else if (!duplicate_drop_if_replaced(zab, learner) &&
		   !duplicate_begin_probe(zab, learner)) {
		drop_older(zab, learner);
		learner->phase = LEARNER_INFORMED;
		view_note_info(zab, learner, info.version);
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
	const struct lead *lead = &zab->lead;
	/* A copy's data is replaced whatever it is, but its epochs never go back. */
	bool yields = MUTATES(zab, ZAB_MUTATION_YIELD_TO_OLD_DISK) ||
		      (peer && standing_traits(peer->disk.standing).may_lack_writes);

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
		send_leaderinfo(zab, learner);
	}
}

static void follow_up_info(struct zab *zab, struct learner *learner)
{
	struct lead *lead = &zab->lead;

	if (learner->phase != LEARNER_INFORMED)
		return;
	if (lead->phase != LEAD_DISCOVERY && learner->is_voter &&
	    learner->accepted_epoch > lead->epoch) {
		take_higher_epoch(zab, learner);
		return;
	}
	note_accepted_epoch(zab, learner);
	if (lead->phase != LEAD_DISCOVERY)
		send_leaderinfo(zab, learner);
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

static bool has_promised(const struct lead *lead, int64_t sid)
{
	for (size_t i = 0; i < lead->promise_count; i++)
		if (lead->promises[i] == sid)
			return true;
	return false;
}

static void add_promise(struct zab *zab, int64_t sid)
{
	struct lead *lead = &zab->lead;

	if (!has_promised(lead, sid) && lead->promise_count < MEMBERS_MAX)
		lead->promises[lead->promise_count++] = sid;
}

/*
 * A server that says nothing of its disk is taken for a member. One that was told to begin an
 * ensemble, and has elected its leader, is a member without a history.
 */
static bool has_vote(const struct zab *zab, int64_t sid)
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

	return learner->last_zxid <= 0 && zab->lead.history > 0 && peer && !peer->disk.is_known;
}

static void take_ackepoch(struct zab *zab, struct learner *learner, const struct zab_packet *packet)
{
	struct lead *lead = &zab->lead;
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
	is_newer = learner->current_epoch > (int64_t)zab->current_epoch ||
		   (learner->current_epoch == (int64_t)zab->current_epoch &&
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
	if (is_early && learner->is_voter && !has_promised(lead, learner->sid) &&
	    learner->current_epoch == -1 && learner->accepted_epoch >= lead->epoch &&
	    has_vote(zab, learner->sid)) {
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
	return zxid == zxid_make(zab->lead.epoch, 0);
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
	if (zab->lead.phase == LEAD_ESTABLISHED)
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

/* ---- the phases ---- */

static void enter(struct zab *zab, enum lead_phase phase)
{
	zab->lead.phase = phase;
	zab->lead.deadline_ms = zab->now_ms + zab_init_limit_ms(zab);
}

void leader_begin(struct zab *zab)
{
	ASSERT(list_is_empty(&zab->lead.learners));
	zab->lead = (struct lead){
		.history = zab->logged,
		.identity = zab->identity,
		.lonely_until_ms = zab->now_ms + leader_first_lonely_limit_ms(zab),
		.began_ms = zab->now_ms,
		.predecessor_ms = zab->lease.backed_ms,
		.moves_since = heartbeat_next_moves_since(zab),
		.silence_ms = INT64_MIN,
		.successor = zab->config.myid,
		.retire_at_ms = INT64_MAX,
	};
	list_init(&zab->lead.learners);
	if (!zab_traits(zab).is_of_ensemble)
		zab->lead.identity.id = zab->config.founding_id;
	if (zab->accepted_epoch > zab->accepted_max)
		zab->accepted_max = zab->accepted_epoch;
	if (zab_members_epoch(zab) > zab->accepted_max)
		zab->accepted_max = zab_members_epoch(zab);
	enter(zab, LEAD_DISCOVERY);
	zab_emit(zab, ZAB_LISTEN, NULL);
}

void leader_end(struct zab *zab)
{
	leader_for_each(zab, learner)
	{
		zab_close_link(zab, learner->link, "this server has stopped leading");
		view_lose_learner(zab, learner);
		learner->phase = LEARNER_GONE;
	}
	leader_sweep(zab);
	zab_emit(zab, ZAB_UNLISTEN, NULL);
}

/* Ourselves, and the voters that have come to a phase. */
static bool has_quorum(const struct zab *zab, enum learner_phase phase)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	leader_for_each(zab, learner)
	{
		if (learner->phase < phase)
			continue;
		if (learner->is_voter)
			zab_voters_add(&voters, learner->sid);
		else if (MUTATES(zab, ZAB_MUTATION_OBSERVER_COUNTS))
			zab_voters_add_any(&voters);
	}
	return zab_is_quorum(zab, &voters);
}

/* A leader whose voters have left steps down at once, unless a reconfig makes them leave. */
void leader_link_closed(struct zab *zab, struct learner *learner)
{
	learner->link = ZAB_LINK_NONE;
	leader_drop(zab, learner, LOG_LEVEL_INFO, "the connection has ended");
	if (!zab->is_master && !zab_last_seen(zab) && zab->lead.successor == zab->config.myid &&
	    !has_quorum(zab, LEARNER_INFORMED))
		zab->lead.check_at_ms = zab->now_ms;
}

static bool has_promises(const struct zab *zab)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	for (size_t i = 0; i < zab->lead.promise_count; i++)
		zab_voters_add(&voters, zab->lead.promises[i]);
	return zab_is_quorum(zab, &voters);
}

static const struct learner *find_voter(const struct zab *zab, int64_t sid)
{
	leader_for_each(zab, learner)
	{
		if (learner->sid == sid && learner->is_voter)
			return learner;
	}
	return NULL;
}

static bool has_come(const struct zab *zab, int64_t sid, enum learner_phase phase)
{
	const struct learner *learner = find_voter(zab, sid);

	return learner && learner->phase >= phase;
}

/* Whether those that have promised, or come to a phase, are a quorum without who has no vote. */
static bool are_members_enough(const struct zab *zab, enum learner_phase phase)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	if (zab_rights(zab).count < RIGHTS_COUNTS_IN_FORMATION ||
	    zab->election.right == ELECTION_BEGINS)
		zab_voters_add(&voters, zab->config.myid);
	for (size_t i = 0; i < zab->lead.promise_count; i++)
		if (has_vote(zab, zab->lead.promises[i]))
			zab_voters_add(&voters, zab->lead.promises[i]);
	leader_for_each(zab, learner)
	{
		if (learner->is_voter && learner->phase >= phase && has_vote(zab, learner->sid))
			zab_voters_add(&voters, learner->sid);
	}
	return zab_is_quorum(zab, &voters);
}

/*
 * Whether enough are there for this phase to end: a quorum; but all voters where it is one only by
 * those that form an ensemble.
 */
static bool has_enough(const struct zab *zab, enum learner_phase phase)
{
	const struct election *election = &zab->election;

	if (zab->lead.phase >= LEAD_SYNC)
		return has_quorum(zab, phase);
	if (are_members_enough(zab, phase))
		return true;
	for (size_t i = 0; i < election->peer_count; i++)
		if (!has_come(zab, election->peers[i].sid, phase))
			return false;
	return true;
}

/* Whether the learner's answer to LEADERINFO counts for nobody: a second one doesn't come. */
static bool has_promised_nothing(const struct zab *zab, const struct learner *learner)
{
	return zab->lead.phase == LEAD_PROMISES && learner->phase == LEARNER_PROMISED &&
	       !has_promised(&zab->lead, learner->sid);
}

/*
 * Without the voters that have begun another election and are not connected, and without those
 * whose promise can't come any more. Once a voter that elected this leader has left, those that
 * took no part are not waited for either: they may be cut off.
 */
static bool can_reach_quorum(const struct zab *zab)
{
	const struct election *election = &zab->election;
	bool has_lost_elector = election_has_lost_elector(election);
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_peer *peer = &election->peers[i];
		bool may_come = !peer->has_left && (peer->received.is_present || !has_lost_elector);
		const struct learner *learner = find_voter(zab, peer->sid);

		if (learner ? !has_promised_nothing(zab, learner) : may_come)
			zab_voters_add(&voters, peer->sid);
	}
	return zab_is_quorum(zab, &voters);
}

/* A leader doesn't wait for learners that elected it and have gone since. */
static bool is_deserted(struct zab *zab)
{
	struct lead *lead = &zab->lead;

	if (lead->phase == LEAD_ESTABLISHED || MUTATES(zab, ZAB_MUTATION_WAIT_FOR_GONE))
		return false;
	if (has_enough(zab, LEARNER_INFORMED))
		lead->lonely_until_ms = INT64_MAX;
	else if (lead->lonely_until_ms == INT64_MAX)
		lead->lonely_until_ms = zab->now_ms + leader_lonely_limit_ms(zab);
	if (zab->now_ms < lead->lonely_until_ms && can_reach_quorum(zab))
		return false;
	zab_leave(zab, LOG_LEVEL_WARN,
		  "too few voters follow, and no more will come: starting a new election");
	return true;
}

static bool has_voter_set_space(struct zab *zab)
{
	struct voter_sets voter_sets = zab->voter_sets;

	if (voter_sets_add(&voter_sets, &zab->committed_members))
		return true;
	zab_leave(zab, LOG_LEVEL_ERROR,
		  "the server lines have changed too often without an epoch being established: go "
		  "back to the previous lines first");
	return false;
}

static void establish(struct zab *zab)
{
	struct voter_sets own = voter_sets_of(&zab->committed_members);

	zab_set_voter_sets(zab, &own);
	enter(zab, LEAD_ESTABLISHED);
	leader_established(zab);
}

/* Nobody in the quorum has accepted this epoch before. All store it at the same time. */
static void fix_epoch(struct zab *zab)
{
	struct lead *lead = &zab->lead;

	lead->epoch = zab->accepted_max + 1;
	if (MUTATES(zab, ZAB_MUTATION_REUSE_EPOCH) && zab->accepted_max > 0)
		lead->epoch = zab->accepted_max;
	lead->proposed = zxid_make(lead->epoch, 0);
	if (MUTATES(zab, ZAB_MUTATION_REUSE_EPOCH) && lead->proposed < lead->history)
		lead->proposed = lead->history;
	ASSERT(lead->proposed >= lead->history);
	zab_begin_members(zab);
	zab_set_epochs(zab, lead->epoch, zab->current_epoch, zab->standing);
	enter(zab, LEAD_PROMISES);
	leader_for_each(zab, learner) if (learner->phase == LEARNER_INFORMED)
		send_leaderinfo(zab, learner);
}

static void enter_epoch(struct zab *zab, enum zab_standing standing)
{
	zab->next_identity = zab->lead.identity;
	zab->moves_since = zab->lead.moves_since;
	(void)voter_sets_add(&zab->voter_sets, &zab->committed_members); /* has_voter_set_space */
	zab_set_epochs(zab, zab->lead.epoch, zab->lead.epoch, standing);
}

/*
 * Data that was written alone is given away only when its own disk says so. Otherwise this server,
 * back after a crash, could begin without what the others did with that data, if they lost it.
 *
 * A copy first stores its new ID. Otherwise it would draw another one after a crash, and an
 * observer that already has the first one would stay out.
 */
static bool may_share_history(struct zab *zab)
{
	struct standing_traits traits = zab_traits(zab);

	if (traits.may_lack_writes) {
		if (zab->pending_count == 0)
			enter_epoch(zab, ZAB_MEMBER);
		return false;
	}
	if (!traits.is_alone || MUTATES(zab, ZAB_MUTATION_FORMING_ENDS_EARLY) ||
	    (traits.is_of_ensemble && zab->current_epoch == zab->lead.epoch))
		return true;
	if (zab->pending_count == 0)
		enter_epoch(zab, ZAB_FORMING);
	return false;
}

static bool may_establish(const struct zab *zab)
{
	return zab_rights(zab).serve != RIGHTS_NEVER_SERVES;
}

bool leader_advance(struct zab *zab)
{
	struct lead *lead = &zab->lead;

	if (is_deserted(zab))
		return true;
	switch (lead->phase) {
	case LEAD_DISCOVERY:
		if (zab->accepted_max >= EPOCH_MAX)
			zab_fatal(zab, "acceptedEpoch %u leaves no epoch", zab->accepted_max);
		if (zab->is_dead || !has_enough(zab, LEARNER_INFORMED))
			return false;
		if (has_voter_set_space(zab))
			fix_epoch(zab);
		return true;
	case LEAD_PROMISES:
		if (zab->pending_count > 0 && !MUTATES(zab, ZAB_MUTATION_SKIP_OWN_PROMISE))
			return false;
		if (!has_promises(zab) || !has_enough(zab, LEARNER_PROMISED) ||
		    !may_share_history(zab))
			return false;
		if (zab->current_epoch != lead->epoch && may_establish(zab))
			enter_epoch(zab, ZAB_MEMBER);
		enter(zab, LEAD_SYNC);
		lead->ping_at_ms = zab->now_ms + zab->config.tick_ms / 2;
		leader_for_each(zab, learner) if (learner->phase == LEARNER_PROMISED)
			leader_catch_up(zab, learner);
		return true;
	case LEAD_SYNC:
		if (!may_establish(zab))
			return suspect_advance(zab);
		if (zab->current_epoch != lead->epoch && zab->pending_count == 0)
			enter_epoch(zab, ZAB_MEMBER); /* it was a suspect until now */
		if (zab->current_epoch != lead->epoch || zab->pending_count > 0 ||
		    !has_quorum(zab, LEARNER_ACKED))
			return false;
		if (!zab_traits(zab).is_confirmed) {
			enter_epoch(zab, ZAB_MEMBER);
			return true;
		}
		establish(zab);
		return true;
	case LEAD_ESTABLISHED:
		return leader_retire(zab) || handover_advance(zab) || digests_advance(zab);
	}
	return false;
}
