#include "replica/zab/learner.h"

#include <limits.h>
#include <stdlib.h>

#include "replica/zab/action.h"
#include "replica/zab/announce.h"
#include "replica/zab/contacts.h"
#include "replica/zab/delivery.h"
#include "replica/zab/destination.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/learner_broadcast.h"
#include "replica/zab/lineage.h"
#include "replica/zab/master.h"
#include "replica/zab/patience.h"
#include "replica/zab/quorum.h"
#include "replica/zab/reconfig.h"
#include "replica/zab/self.h"
#include "replica/zab/storage.h"
#include "replica/zab/strangers.h"
#include "replica/zab/suspect.h"
#include "replica/zab/view_exchange.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/mem.h"

enum {
	/* A connection that was replaced is back within it. */
	LOST_MS = 200,
	/* A timer that fires later than this shows that the process was stalled. */
	LATE_MS = 50,
	/* An elected leader listens at once; but the way may be long. */
	OBSERVER_CONNECT_TICKS = 2,
	OBSERVER_CONNECT_MS_MIN = 1000,
	/* Longer than a new leader waits for its followers: the leader notices first. */
	FOLLOWER_CONNECT_MS_MIN = CANDIDACY_PATIENCE_MS_MIN + 3 * ELECTION_FINALIZE_MS,
};

static void set_deadline(struct zab *zab, msec_t limit_ms)
{
	zab->follow->deadline_ms = zab->now_ms + limit_ms;
}

static void enter(struct zab *zab, enum follow_phase phase)
{
	zab->follow->phase = phase;
	set_deadline(zab, zab_init_limit_ms(zab));
}

/* Voters whose vote gets better tell only voters: an observer may wait for one that never leads. */
static msec_t observer_connect_limit_ms(const struct zab *zab)
{
	msec_t limit_ms = OBSERVER_CONNECT_TICKS * zab->config.tick_ms;

	return limit_ms > OBSERVER_CONNECT_MS_MIN ? limit_ms : OBSERVER_CONNECT_MS_MIN;
}

/*
 * An Apache leader loads its data before it listens. One that makes claims listens at once, and
 * the others may need this server for an election while it waits for a leader that is cut off.
 */
static msec_t follower_connect_limit_ms(const struct zab *zab)
{
	const struct election_peer *leader =
		election_find_peer(&zab->election, zab->follow->leader);
	msec_t limit_ms = zab_sync_limit_ms(zab);

	if (!leader || !leader->disk.is_claimed || zab->config.connect_limit > 0)
		return INT64_MAX;
	return limit_ms > FOLLOWER_CONNECT_MS_MIN ? limit_ms : FOLLOWER_CONNECT_MS_MIN;
}

static msec_t connect_limit_ms(const struct zab *zab)
{
	msec_t limit_ms = zab->state == ZAB_OBSERVING ? observer_connect_limit_ms(zab)
						      : follower_connect_limit_ms(zab);
	msec_t limit_max_ms = zab->config.connect_limit > 0
				      ? zab->config.connect_limit * zab->config.tick_ms
				      : zab_init_limit_ms(zab);

	return limit_ms < limit_max_ms ? limit_ms : limit_max_ms;
}

void learner_begin(struct zab *zab, int64_t leader)
{
	struct zab_action *action;

	ASSERT(!zab->lead && !zab->follow);
	zab->follow = mem_alloc(sizeof(*zab->follow));
	*zab->follow = (struct follow){
		.leader = leader,
		.snapshot = INT64_MIN,
		.heard_ms = CONTACT_NEVER,
		.lost_at_ms = INT64_MAX,
		.needed_at_ms = INT64_MAX,
		.silent_at_ms = INT64_MAX,
	};
	destination_choose(zab);
	enter(zab, FOLLOW_CONNECTING);
	set_deadline(zab, connect_limit_ms(zab));
	action = zab_emit(zab, ZAB_CONNECT, NULL);
	action->sid = leader;
	action->is_master = leader != zab->vote.leader;
	action->deadline_ms = zab->follow->deadline_ms;
}

void learner_free(struct zab *zab)
{
	if (!zab->follow)
		return;
	members_release(&zab->follow->members);
	ensemble_view_release(&zab->follow->told);
	free(zab->follow);
	zab->follow = NULL;
}

void learner_end(struct zab *zab)
{
	view_lose_leader(zab);
	if (zab->lead)
		leader_end(zab);
	if (zab->follow->phase == FOLLOW_CONNECTING)
		zab_emit(zab, ZAB_DISCONNECT, NULL)->sid = zab->follow->leader;
	else if (zab->follow->link != ZAB_LINK_NONE)
		zab_close_link(zab, zab->follow->link, "this server has stopped following");
	learner_free(zab);
}

/* Where the leader is gone, nobody will answer: the others elect already. */
void learner_set_reachable(struct zab *zab, int64_t sid, bool is_reachable)
{
	struct follow *follow = zab->follow;

	if (follow->phase != FOLLOW_CONNECTING || follow->leader != sid)
		return;
	if (is_reachable)
		follow->lost_at_ms = INT64_MAX;
	else if (follow->lost_at_ms == INT64_MAX)
		follow->lost_at_ms = zab->now_ms + LOST_MS;
}

/* Whether this follower is a quorum with the voters that were LOOKING after its leader spoke. */
static bool is_needed_for_election(const struct zab *zab)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	for (size_t i = 0; i < zab->election.peer_count; i++) {
		const struct election_peer *peer = &zab->election.peers[i];
		const struct contact *contact = contacts_get(zab, peer->sid);

		if (contact->state == ZAB_LOOKING && contact->voted_ms >= zab->follow->heard_ms &&
		    rights_has_vote(contact->standing) && !peer->is_stranger)
			zab_voters_add(&voters, peer->sid);
	}
	return voters.count > 1 && zab_is_quorum(zab, &voters);
}

/*
 * A follower that has lost its leader later than the others would keep them waiting for up to
 * syncLimit once more. It waits only half as long, but at least for two pings.
 */
static void consider_joining_election(struct zab *zab)
{
	msec_t limit_ms = zab_sync_limit_ms(zab) / 2;
	msec_t at_ms;

	if (limit_ms < zab->config.tick_ms)
		limit_ms = zab->config.tick_ms;
	if (zab->follow->needed_at_ms != INT64_MAX || !is_needed_for_election(zab))
		return;
	at_ms = zab->follow->heard_ms + limit_ms;
	zab->follow->needed_at_ms = at_ms > zab->now_ms ? at_ms : zab->now_ms;
}

/* The leader's packets may be waiting unread while this server is stalled, or its log is behind. */
static void join_election(struct zab *zab)
{
	struct follow *follow = zab->follow;

	if (!is_needed_for_election(zab))
		follow->needed_at_ms = INT64_MAX;
	else if (zab->now_ms - follow->needed_at_ms > LATE_MS ||
		 zab->durable.logged < zab_appended(zab))
		follow->needed_at_ms = zab->now_ms + LATE_MS;
	else
		zab_leave(zab, LOG_LEVEL_WARN,
			  "the leader, server %lld, has been silent for %lld ms, and enough other "
			  "voters are waiting for an election",
			  (long long)follow->leader, (long long)(zab->now_ms - follow->heard_ms));
}

/*
 * If that server has begun a later round, this one joins it without a pause. Otherwise it could
 * return just after each election, and the new leader would give up because it seems to have left.
 * In the same round the pause stays, because a new round would interrupt the others.
 */
static void leave_elected(struct zab *zab, const struct election_peer *elected)
{
	zab->looking.is_awaited = elected->is_ahead;
	zab_leave(zab, LOG_LEVEL_INFO, "server %lld does not lead", (long long)elected->sid);
}

/* The server that was elected may have heard of a better vote, and elect on. */
void learner_heard(struct zab *zab, int64_t sid)
{
	const struct election_peer *peer = election_find_peer(&zab->election, sid);

	if (zab->follow->phase == FOLLOW_CONNECTING && zab->follow->leader == sid && peer &&
	    peer->has_left)
		leave_elected(zab, peer);
	else if (zab->follow->phase == FOLLOW_BROADCAST &&
		 !MUTATES(zab, ZAB_MUTATION_IGNORE_ELECTION))
		consider_joining_election(zab);
}

/*
 * An observer master can be behind, and what it lacks isn't lost. This observer has told its
 * clients of it, and finds another master, or the same one when it has caught up.
 */
static bool is_left_behind(struct zab *zab, bool is_behind)
{
	if (!is_behind || zab->follow->leader == zab->vote.leader)
		return false;
	zab_leave(zab, LOG_LEVEL_INFO, "server %lld is behind this observer",
		  (long long)zab->follow->leader);
	return true;
}

/* ---- the handshake ---- */

void learner_connected(struct zab *zab, zab_link_t link)
{
	struct zab_learner_info info = {
		.sid = zab->config.myid,
		.protocol_version = ZAB_PROTOCOL_VERSION,
		.config_version = zab_told_version(zab),
		.version = bytes_of_text(zab->config.version),
		.wants_heartbeats = zab->config.heartbeat_ms > 0,
		.process_id = zab_own_process(zab),
		.destination = zab->follow->destination,
		.trunc_floor = zab_traits(zab).is_confirmed ? zab->delivered : 0,
		.has_readers = zab->config.has_readers,
		.has_grants = zab->config.has_grants,
	};
	struct zab_packet packet =
		zab_plain(zab->state == ZAB_OBSERVING ? ZAB_OBSERVERINFO : ZAB_FOLLOWERINFO,
			  zxid_make(zab->durable.accepted_epoch, 0));
	struct buf buf;

	enter(zab, FOLLOW_INFO);
	zab->follow->lost_at_ms = INT64_MAX;
	if (link == ZAB_LINK_NONE) {
		zab_leave(zab, LOG_LEVEL_WARN, "no connection to the leader, server %lld",
			  (long long)zab->follow->leader);
		return;
	}
	zab->follow->link = link;
	buf_init(&buf, 72 + ENSEMBLE_VERSION_SIZE);
	zab_learner_info_write(&buf, &info);
	packet.data = buf_bytes(&buf);
	zab_send_packet(zab, link, &packet);
	buf_release(&buf);
}

/* Return whether the leader was elected with a history that is as new as this server's. */
static bool is_leader_newer(const struct zab *zab)
{
	if (zab->vote.peer_epoch != zab->durable.current_epoch)
		return zab->vote.peer_epoch > zab->durable.current_epoch;
	return zab->vote.zxid >= zab->durable.logged;
}

static bool does_promise_count(const struct zab *zab)
{
	enum rights_count count = zab_rights(zab).count;

	if (count == RIGHTS_COUNTS_FOR_NEWER)
		return is_leader_newer(zab);
	if (count == RIGHTS_COUNTS || MUTATES(zab, ZAB_MUTATION_EMPTY_VOTES))
		return true;
	/* An appointment gives the right of a member to any server. */
	return count == RIGHTS_COUNTS_IN_FORMATION && zab->election.right != ELECTION_MEMBER &&
	       election_counts(&zab->election);
}

/* What a leader decides our sync by; -1 is not counted in its quorum. */
static zxid_t reported_zxid(const struct zab *zab)
{
	if (zab_rights(zab).needs_snapshot)
		return 0;
	return zab_traits(zab).is_blank && !does_promise_count(zab) ? -1 : zab->durable.logged;
}

/* A currentEpoch of -1 promises nothing: who has data without a vote is synced, but not counted. */
static void send_ackepoch(struct zab *zab, uint32_t current_epoch)
{
	struct zab_packet packet = zab_plain(ZAB_ACKEPOCH, reported_zxid(zab));
	bool is_promise = zab_traits(zab).is_blank || does_promise_count(zab);
	uint8_t data[4];

	endian_put_u32(data, is_promise ? current_epoch : UINT32_MAX);
	packet.data = bytes_of(data, sizeof(data));
	zab_send_packet(zab, zab->follow->link, &packet);
	enter(zab, FOLLOW_PROMISED);
}

/*
 * Says why this server's data can't become part of the leader's ensemble, once; the next tries are
 * quiet.
 */
static void stay_out(struct zab *zab, const char *why)
{
	zab->looking.is_kept_out = true;
	zab_leave(zab, zab->strangers.has_said_kept_out ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARN,
		  "server %lld leads an ensemble in epoch %u %s: this server stays out, and none "
		  "of its data is replaced. " ZAB_STRANGER_ADVICE,
		  (long long)zab->follow->leader, zab->follow->epoch, why);
	zab->strangers.has_said_kept_out = true;
}

/* A leader that knows no identity continues a member's history, so the member keeps its own. */
static void note_leaderinfo(struct zab *zab, const struct zab_leader_info *info)
{
	const struct identity_holder own = zab_own_holder(zab);
	struct identity told = info->identity;

	zab->follow->identity =
		told.id == 0 && identity_is_binding(&own) ? zab->durable.identity : told;
	zab->follow->joint = info->voter_sets;
	if (zab->follow->leader != zab->vote.leader && zab->follow->joint.count == 0)
		zab->follow->joint = zab->storing.voter_sets;
	zab->follow->leaders = zab->follow->joint;
}

static void take_leaderinfo(struct zab *zab, const struct zab_packet *packet)
{
	struct zab_leader_info info = zab_leader_info_read(packet->data);
	uint32_t epoch = zxid_epoch(packet->zxid);

	if (packet->type != ZAB_LEADERINFO) {
		zab_leave(zab, LOG_LEVEL_WARN, "the leader began with %s: 3.3 or older",
			  zab_packet_name(packet->type));
		return;
	}
	if (!destination_is_reached(zab, &info))
		return;
	zab->follow->epoch = epoch;
	note_leaderinfo(zab, &info);
	if (is_left_behind(zab, epoch < zab->durable.current_epoch))
		return;
	if (epoch < zab->durable.current_epoch) {
		stay_out(zab, "that never had this server's data, which is from a later epoch");
	} else if (epoch > INT32_MAX ||
		   (epoch < zab->durable.accepted_epoch && zab->state != ZAB_OBSERVING)) {
		zab_leave(zab, LOG_LEVEL_WARN,
			  "the leader's epoch is %u, but %u was already accepted", epoch,
			  zab->durable.accepted_epoch);
	} else if (epoch <= zab->durable.accepted_epoch) {
		/*
		 * Accepted before: not to be counted twice. Or an observer's, which no quorum has
		 * counted: if it held, it could not come back before the next election.
		 */
		send_ackepoch(zab, UINT32_MAX);
	} else {
		zab_set_epochs(zab, epoch, zab->durable.current_epoch, zab->durable.standing);
		enter(zab, FOLLOW_ACCEPTING);
		if (MUTATES(zab, ZAB_MUTATION_SKIP_ACCEPTED_EPOCH))
			send_ackepoch(zab, zab->durable.current_epoch);
	}
}

/* ---- DIFF, TRUNC, SNAP ---- */

static void begin_history(struct zab *zab, zxid_t zxid)
{
	if (zxid > zab->known)
		zab->known = zxid;
	if (MUTATES(zab, ZAB_MUTATION_APPLY_BEFORE_UPTODATE) && !zab->storing.is_staging) {
		zab->may_deliver = true;
		zab_advance(zab);
	}
	if (MUTATES(zab, ZAB_MUTATION_EPOCH_BEFORE_HISTORY) && !zab->storing.is_staging)
		zab_set_epochs(zab, zab->follow->epoch, zab->follow->epoch, ZAB_MEMBER);
	enter(zab, FOLLOW_HISTORY);
}

/* The log can't be brought to what the leader has: everything stays, and the next sync replaces it.
 */
static void need_snapshot(struct zab *zab, const char *why)
{
	zab->has_broken_log = true;
	zab_leave(zab, LOG_LEVEL_WARN,
		  "%s (the log ends at 0x%llx, delivered 0x%llx): asking for a SNAP", why,
		  (unsigned long long)zab_appended(zab), (unsigned long long)zab->delivered);
}

static void take_diff(struct zab *zab, zxid_t zxid)
{
	bool has_other_id = zab_traits(zab).is_confirmed && zab->durable.identity.id != 0 &&
			    zab->durable.identity.id != zab->follow->identity.id;

	if (zab_rights(zab).needs_snapshot && zab_appended(zab) > 0) {
		zab_leave(zab, LOG_LEVEL_ERROR,
			  "the leader sent DIFF to a server that has asked for a SNAP");
		return;
	}
	/* The leader has what was written here alone. The log's end won't be that from now on, and
	 * after a crash nobody could tell where it was. Likewise, the leader's transactions must
	 * not be found under the ID of a founding that failed. */
	if (zab_traits(zab).is_alone || has_other_id) {
		zab->storing.identity = zab->follow->identity;
		zab_set_epochs(zab, zab->durable.accepted_epoch, zab->durable.current_epoch,
			       ZAB_MEMBER);
	}
	begin_history(zab, zxid);
}

/*
 * What is delivered was committed, so no leader may take it back: but an Apache
 * leader's SNAP can hold transactions of its tail that never get committed.
 * As long as nothing was committed behind it, that can have been one.
 */
static void take_trunc(struct zab *zab, zxid_t zxid)
{
	if (zab_rights(zab).needs_snapshot) {
		zab_leave(zab, LOG_LEVEL_ERROR,
			  "the leader sent TRUNC to a server that has asked for a SNAP");
	} else if (zxid < zab->durable.base && zab->delivered == zab->durable.base) {
		need_snapshot(zab, "a received snapshot contained uncommitted transactions");
	} else if (zxid < zab->delivered) {
		zab_fatal(zab,
			  "The leader, server %lld, wants the log cut at 0x%llx, but 0x%llx was "
			  "committed and served: a quorum has lost what it had acknowledged",
			  (long long)zab->follow->leader, (unsigned long long)zxid,
			  (unsigned long long)zab->delivered);
	} else if (!history_has(&zab->history, zxid)) {
		need_snapshot(zab, "TRUNC to a transaction that the log does not hold");
	} else {
		if (zxid < zab_appended(zab)) {
			zab_log(zab, LOG_LEVEL_INFO, "truncating the log from 0x%llx to 0x%llx",
				(unsigned long long)zab_appended(zab), (unsigned long long)zxid);
			zab_truncate(zab, zxid);
		}
		begin_history(zab, zxid);
	}
}

static void take_snap(struct zab *zab, zxid_t zxid)
{
	struct zab_action *action;

	/* A negative zxid has an epoch above all others. */
	if (zxid_epoch(zxid) > zab->follow->epoch) {
		zab_leave(zab, LOG_LEVEL_WARN, "SNAP at 0x%llx from the leader of epoch %u",
			  (unsigned long long)zxid, zab->follow->epoch);
		return;
	}
	if (zab_rights(zab).overwrite == RIGHTS_OVERWRITTEN_AFTER_SAVING) {
		suspect_begin(zab, "the leader can only send its whole tree", zxid);
		return;
	}
	action = zab_emit(zab, ZAB_RECEIVE_SNAPSHOT, NULL);
	action->link = zab->follow->link;
	action->zxid = zxid;
	zab_log(zab, LOG_LEVEL_INFO, "server %lld sends its tree at 0x%llx, by SNAP",
		(long long)zab->follow->leader, (unsigned long long)zxid);
	zab->storing.is_staging = true;
	zab->follow->snapshot = zxid;
	history_init(&zab->storing.staged, zxid);
	enter(zab, FOLLOW_SNAPSHOT);
	zab->follow->deadline_ms = INT64_MAX;
}

void learner_snapshot_received(struct zab *zab, bool is_good)
{
	if (zab->follow->phase != FOLLOW_SNAPSHOT)
		return;
	if (!is_good) {
		zab_leave(zab, LOG_LEVEL_WARN, "the leader's snapshot could not be read");
		return;
	}
	begin_history(zab, zab->storing.staged.base);
}

/*
 * What a standalone has written is complete, and no ensemble may have it: the leader has to go on
 * from its end, and shows that by the end's mark. One that says nothing of its disk can't: it is
 * believed only where this server has led its ensemble, and the zxids fit.
 */
static bool is_replacing_alone(const struct zab *zab, const struct zab_packet *packet)
{
	const struct election_peer *leader =
		election_find_peer(&zab->election, zab->follow->leader);

	if (MUTATES(zab, ZAB_MUTATION_REPLACE_ALONE) || packet->type == ZAB_PING ||
	    zab_rights(zab).overwrite != RIGHTS_NEVER_OVERWRITTEN)
		return false;
	if (leader && !leader->disk.is_claimed)
		return packet->type != ZAB_DIFF || !zab_traits(zab).is_of_ensemble;
	return packet->type == ZAB_TRUNC || !leader || !zab_has_our_end(zab, &leader->disk);
}

static void take_sync(struct zab *zab, const struct zab_packet *packet)
{
	if (is_left_behind(zab, packet->type != ZAB_PING && packet->zxid < zab->delivered))
		return;
	if (is_replacing_alone(zab, packet)) {
		stay_out(zab, "without the data that this server wrote alone");
		return;
	}
	switch (packet->type) {
	case ZAB_DIFF:
		take_diff(zab, packet->zxid);
		break;
	case ZAB_TRUNC:
		take_trunc(zab, packet->zxid);
		break;
	case ZAB_SNAP:
		take_snap(zab, packet->zxid);
		break;
	case ZAB_PING:
		break;
	default:
		zab_leave(zab, LOG_LEVEL_WARN, "%s where DIFF, TRUNC or SNAP was expected",
			  zab_packet_name(packet->type));
		break;
	}
}

/* ---- NEWLEADER, UPTODATE ---- */

static void send_newleader_ack(struct zab *zab)
{
	struct zab_packet packet = zab_plain(ZAB_ACK, zxid_make(zab->follow->epoch, 0));

	zab_send_packet(zab, zab->follow->link, &packet);
}

/*
 * The leader's last seen configuration is that of its epoch, whatever was seen here. Where
 * reconfiguration is off the own one stays; but the operator should know.
 */
static void take_config(struct zab *zab, struct bytes text)
{
	struct members members = {0};

	if (bytes_size(text) <= 1)
		return;
	if (members_parse(text, &members) < 0) {
		zab_refuse_unreadable(zab, text, 0);
		if (!zab->is_dead)
			zab_log(zab, LOG_LEVEL_WARN, "the leader's configuration can't be read");
		return;
	}
	/* An observer master's lines may be others than the leader's. */
	if (zab->follow->leader == zab->vote.leader) {
		(void)voter_sets_add(&zab->follow->joint, &members); /* checked by the leader */
		zab->follow->leaders = voter_sets_of(&members);
	}
	if (zab->config.may_reconfigure) {
		zab_see_members(zab, members.version > zab->committed_members.version
					     ? &members
					     : &zab->committed_members);
		zab_see_history(zab);
		members_release(&zab->follow->members);
		zab->follow->members = members;
		/* The leader may need its vote to finish what was proposed. */
		if (zab_learner_role(zab) != zab->state) {
			zab->looking.appointed = zab->vote.leader;
			zab_leave(zab, LOG_LEVEL_INFO,
				  "this server has a different role in the leader's configuration");
		}
		return;
	}
	if (members.version > zab->committed_members.version)
		zab_log(zab, LOG_LEVEL_WARN,
			"the leader's configuration is newer: version %llx, ours is %llx",
			(unsigned long long)members.version,
			(unsigned long long)zab->committed_members.version);
	else if (!members_equal(&members, &zab->committed_members))
		zab_log(zab, LOG_LEVEL_WARN, "the leader's configuration has different members");
	members_release(&members);
}

static void take_newleader(struct zab *zab, const struct zab_packet *packet)
{
	/* An observer's may be higher. */
	uint32_t accepted_epoch = zab->durable.accepted_epoch > zab->follow->epoch
					  ? zab->durable.accepted_epoch
					  : zab->follow->epoch;

	if (packet->zxid != zxid_make(zab->follow->epoch, 0)) {
		zab_leave(zab, LOG_LEVEL_WARN, "NEWLEADER of epoch %u, where LEADERINFO said %u",
			  zxid_epoch(packet->zxid), zab->follow->epoch);
		return;
	}
	if (suspect_may_install(zab))
		take_config(zab, packet->data);
	if (zab->is_leaving || zab->is_dead)
		return;
	/* What has come with its COMMIT is never acknowledged. */
	zab->follow->acked = zab->known;
	zab->moves_since = 0;
	zab_take_over_marks(zab, zab->follow->leader);
	zab_set_voter_sets(zab, &zab->follow->joint);
	/* One durable step behind all that was appended, or a crash would leave a vote that is too
	 * high. */
	zab_set_epochs(zab, accepted_epoch, zab->follow->epoch, ZAB_MEMBER);
	enter(zab, FOLLOW_STORING);
	if (MUTATES(zab, ZAB_MUTATION_ACK_NEWLEADER_EARLY) && !zab->storing.is_staging) {
		send_newleader_ack(zab);
		enter(zab, FOLLOW_ACKED);
	}
}

void learner_epochs_durable(struct zab *zab)
{
	if (zab->follow->phase == FOLLOW_ACCEPTING) {
		send_ackepoch(zab, zab->durable.current_epoch);
	} else if (zab->follow->phase == FOLLOW_STORING && zab->storing.pending_count == 0) {
		ASSERT(zab->durable.current_epoch == zab->follow->epoch);
		send_newleader_ack(zab);
		enter(zab, FOLLOW_ACKED);
	}
}

/* An Apache leader tells what it has proposed, too. That comes as a transaction by itself. */
static bool has_committed_config(const struct zab *zab)
{
	zxid_t version = zab->follow->members.version;

	return zab->follow->members.count > 0 &&
	       (zxid_counter(version) == 0 || version <= zab->known ||
		MUTATES(zab, ZAB_MUTATION_ACTIVATE_EARLY));
}

static void take_uptodate(struct zab *zab, const struct zab_packet *uptodate)
{
	zab->follow->phase = FOLLOW_BROADCAST;
	zab->follow->has_readers = uptodate->zxid == ZAB_READERS && zab->config.has_readers;
	set_deadline(zab, zab_sync_limit_ms(zab));
	zab_set_voter_sets(zab, &zab->follow->leaders);
	zab->may_deliver = true;
	zab_advance(zab);
	if (has_committed_config(zab))
		zab_activate_members(zab, &zab->follow->members, ZAB_NOBODY);
	if (zab->is_leaving)
		return;
	zab_log(zab, LOG_LEVEL_INFO, "follows server %lld in epoch %u, up to date at 0x%llx",
		(long long)zab->follow->leader, zab->follow->epoch,
		(unsigned long long)zab->delivered);
	zab_serve(zab, zab->follow->epoch);
	zab_advance(zab); /* The wait for the log begins now. */
	send_newleader_ack(zab);
	learner_ack(zab);
	if (zab->config.has_observer_masters && zab->state == ZAB_FOLLOWING)
		master_begin(zab);
}

static void take_history(struct zab *zab, const struct zab_packet *packet)
{
	enum follow_phase phase = zab->follow->phase;

	if (learner_transaction(zab, packet))
		return;
	if (packet->type == ZAB_NEWLEADER && phase == FOLLOW_HISTORY)
		take_newleader(zab, packet);
	else if (packet->type == ZAB_UPTODATE && phase == FOLLOW_ACKED)
		take_uptodate(zab, packet);
	else if (packet->type == ZAB_HEARTBEAT && phase != FOLLOW_HISTORY)
		heartbeat_take_from_leader(zab, packet->data);
	else if (packet->type == ZAB_NEWLEADER || packet->type == ZAB_UPTODATE)
		zab_leave(zab, LOG_LEVEL_WARN, "unexpected %s", zab_packet_name(packet->type));
	/* PING, and types that are unknown: no answer before UPTODATE, as Apache's learners */
}

void learner_packet(struct zab *zab, const struct zab_packet *packet)
{
	zab->follow->heard_ms = zab->now_ms;
	zab->follow->needed_at_ms = INT64_MAX;
	heartbeat_note_heard(zab);
	if (zab->follow->deadline_ms != INT64_MAX)
		set_deadline(zab, zab->follow->phase == FOLLOW_BROADCAST ? zab_sync_limit_ms(zab)
									 : zab_init_limit_ms(zab));
	switch (zab->follow->phase) {
	case FOLLOW_INFO:
		take_leaderinfo(zab, packet);
		break;
	case FOLLOW_PROMISED:
		take_sync(zab, packet);
		break;
	case FOLLOW_HISTORY:
	case FOLLOW_STORING:
	case FOLLOW_ACKED:
		take_history(zab, packet);
		break;
	case FOLLOW_BROADCAST:
		learner_broadcast_packet(zab, packet);
		break;
	case FOLLOW_CONNECTING:
	case FOLLOW_ACCEPTING:
	case FOLLOW_SNAPSHOT:
		zab_leave(zab, LOG_LEVEL_WARN, "unexpected %s", zab_packet_name(packet->type));
		break;
	}
}

msec_t learner_next_tick_ms(const struct zab *zab)
{
	const struct follow *follow = zab->follow;

	return msec_min(msec_min(follow->lost_at_ms, follow->deadline_ms),
			msec_min(follow->needed_at_ms, follow->silent_at_ms));
}

void learner_tick(struct zab *zab)
{
	if (zab->now_ms >= zab->follow->lost_at_ms)
		zab_leave(zab, LOG_LEVEL_WARN, "the leader, server %lld, is unreachable",
			  (long long)zab->follow->leader);
	else if (zab->now_ms >= zab->follow->deadline_ms)
		zab_leave(zab, LOG_LEVEL_WARN,
			  "the leader, server %lld, has been silent for too long",
			  (long long)zab->follow->leader);
	else if (zab->now_ms >= zab->follow->needed_at_ms)
		join_election(zab);
	else if (zab->now_ms >= zab->follow->silent_at_ms)
		heartbeat_check_silence(zab);
}
