#include "replica/zab/heartbeat.h"

#include "replica/zab/action.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_sync.h"
#include "replica/zab/patience.h"
#include "replica/zab/quorum.h"
#include "replica/zab/zab_impl.h"

/* A learner reads its sockets for this long before it believes that they are empty. */
enum { LAST_LOOK_MS = 50 };

/* A learner is silent after so many heartbeats. That is before any of its leases can end. */
enum { SILENT_HEARTBEATS = 4 };

/* With the packaged timing, so many times silence_ms is syncLimit. */
enum { PREDECESSOR_SILENCES = 5 };

bool heartbeat_is_active(const struct zab *zab)
{
	return zab->state == ZAB_LEADING ? zab->config.heartbeat_ms > 0
					 : zab->follow && zab->follow->has_heartbeats;
}

bool heartbeat_has_keeper_writes(const struct zab *zab)
{
	return zab->state == ZAB_LEADING || (zab->follow && zab->follow->has_keeper_writes);
}

struct zab_lease zab_get_lease(const struct zab *zab)
{
	struct zab_lease lease = zab->lease;

	if (zab->state == ZAB_LEADING && zab->is_serving)
		lease.reported_ms = zab->now_ms + 1;
	return lease;
}

/* Return until when the previous leader may only be paused. */
static msec_t predecessor_due_ms(const struct zab *zab)
{
	msec_t silence_ms = zab->config.silence_ms;

	if (zab->lead->began_ms - zab->lead->predecessor_ms < silence_ms)
		return ZAB_NEVER_MS;
	return zab->lead->predecessor_ms +
	       msec_min(zab_sync_limit_ms(zab), PREDECESSOR_SILENCES * silence_ms);
}

/* A reconnection needs both an answer of a quorum and a commit. */
static bool is_stalled(const struct zab *zab, msec_t now_ms)
{
	msec_t limit_ms =
		msec_max(zab->config.tick_ms, SILENT_HEARTBEATS * zab->config.heartbeat_ms);

	return now_ms - zab->lead->syncs.confirmed_ms > limit_ms ||
	       (leader_awaits_commit(zab) && now_ms - zab->lead->awaited_since_ms > limit_ms);
}

msec_t zab_expiry_pause_end_ms(const struct zab *zab, msec_t now_ms)
{
	if (zab->state != ZAB_LEADING || !zab->is_serving)
		return ZAB_NEVER_MS;
	return zab->config.tick_ms + (is_stalled(zab, now_ms) ? now_ms : predecessor_due_ms(zab));
}

/* ---- a leader or an observer master ---- */

void heartbeat_init_peer(const struct zab *zab, struct learner *learner, bool is_wanted)
{
	const struct heartbeat_report none = {ZAB_NEVER_MS, ZAB_NEVER_MS};

	learner->heartbeat = (struct heartbeat_peer){
		.is_wanted = is_wanted && heartbeat_is_active(zab),
		.is_silent = true,
		.last = none,
		.pending = none,
		.reported_ms = ZAB_NEVER_MS,
	};
}

uint32_t heartbeat_next_moves_since(const struct zab *zab)
{
	if (!zab->config.logs_moves || zab->config.heartbeat_ms == 0)
		return 0;
	if (MUTATES(zab, ZAB_MUTATION_ALL_LOG_MOVES))
		return 1;
	return zab->moves_since != 0 ? zab->moves_since : zab->durable.current_epoch + 1;
}

static bool is_replaceable(const struct zab *zab)
{
	struct zab_voters voters;

	if (zab_is_master(zab))
		return zab->follow->is_replaceable;
	zab_voters_init(zab, &voters);
	leader_for_each(zab, learner)
	{
		if (learner->phase != LEARNER_SYNCED || !learner->is_voter)
			continue;
		if (!learner->heartbeat.is_wanted)
			return false;
		zab_voters_add(&voters, learner->sid);
	}
	return zab_is_quorum(zab, &voters);
}

/* Such a follower's own report proves the leadership, sooner than a round does. */
static bool completes_quorum(const struct zab *zab, const struct learner *learner)
{
	struct zab_voters voters;

	if (learner->is_observer || learner->phase != LEARNER_SYNCED)
		return false;
	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	zab_voters_add(&voters, learner->sid);
	return leader_is_quorum(zab, &voters);
}

static struct zab_lease grant_lease(const struct zab *zab, struct learner *learner)
{
	struct heartbeat_peer *peer = &learner->heartbeat;
	struct zab_lease own = zab_get_lease(zab);
	msec_t age_ms = msec_max(0, peer->last.received_ms - own.backed_ms);

	if (completes_quorum(zab, learner) || MUTATES(zab, ZAB_MUTATION_LEASE_WITHOUT_QUORUM))
		age_ms = 0;
	if (peer->last.received_ms < own.reported_ms)
		peer->pending = peer->last;
	if (peer->pending.received_ms < own.reported_ms) {
		peer->reported_ms = peer->pending.sent_ms;
		peer->pending = peer->last;
	}
	/* The sessions that the learner has held must reach this leader first. */
	if (peer->reported_ms == ZAB_NEVER_MS)
		return (struct zab_lease){ZAB_NEVER_MS, ZAB_NEVER_MS};
	return (struct zab_lease){.reported_ms = peer->reported_ms,
				  .backed_ms = peer->last.sent_ms - age_ms};
}

bool heartbeat_wants_early_report(const struct zab *zab, const struct learner *learner)
{
	return (learner->phase == LEARNER_SYNCING || learner->phase == LEARNER_ACKED) &&
	       learner->heartbeat.is_wanted && zab->lead->phase == LEAD_ESTABLISHED;
}

void heartbeat_send(struct zab *zab, struct learner *learner)
{
	struct zab_packet packet = zab_plain(ZAB_HEARTBEAT, 0);
	struct zab_heartbeat heartbeat;
	struct buf data;

	if (!learner->heartbeat.is_wanted)
		return;
	heartbeat = (struct zab_heartbeat){
		.lease = grant_lease(zab, learner),
		.moves_since = zab_is_master(zab) ? zab->moves_since : zab->lead->moves_since,
		.silence_ms = (int32_t)msec_min(zab->config.silence_ms, INT32_MAX),
		.is_replaceable = is_replaceable(zab),
		.has_keeper_writes = heartbeat_has_keeper_writes(zab),
		.wants_early_report = heartbeat_wants_early_report(zab, learner),
	};
	buf_init(&data, ZAB_HEARTBEAT_SIZE);
	zab_heartbeat_write(&data, &heartbeat);
	packet.data = buf_bytes(&data);
	zab_send_packet(zab, learner->link, &packet);
	buf_release(&data);
}

static void watch_reports(struct zab *zab, struct learner *learner)
{
	struct heartbeat_peer *peer = &learner->heartbeat;
	msec_t limit_ms = SILENT_HEARTBEATS * zab->config.heartbeat_ms;

	if (peer->is_silent || zab->now_ms - peer->last.received_ms < limit_ms)
		return;
	peer->is_silent = true;
	zab_emit(zab, ZAB_LEARNER_SILENT, NULL)->link = learner->link;
}

void heartbeat_send_all(struct zab *zab)
{
	if (!heartbeat_is_active(zab)) {
		zab->lead->heartbeat_at_ms = INT64_MAX;
		return;
	}
	zab->lead->heartbeat_at_ms = zab->now_ms + zab->config.heartbeat_ms;
	leader_sync_renew(zab);
	leader_for_each(zab, learner)
	{
		watch_reports(zab, learner);
		if (learner->phase >= LEARNER_SYNCING)
			heartbeat_send(zab, learner);
	}
}

void heartbeat_take_from_learner(struct zab *zab, struct learner *learner, msec_t sent_ms)
{
	if (sent_ms <= ZAB_NEVER_MS)
		return;
	learner->heartbeat.last = (struct heartbeat_report){sent_ms, zab->now_ms};
	/* The learner's leases may be about to end. */
	if (learner->heartbeat.is_silent)
		heartbeat_send(zab, learner);
	learner->heartbeat.is_silent = false;
}

/* ---- a learner ---- */

static void advance(const struct zab *zab, msec_t *known_ms, msec_t told_ms)
{
	if (told_ms > *known_ms && told_ms <= zab->now_ms)
		*known_ms = told_ms;
}

void heartbeat_take_from_leader(struct zab *zab, struct bytes data)
{
	struct follow *follow = zab->follow;
	struct zab_heartbeat heartbeat;

	if (zab->config.heartbeat_ms == 0 || zab_heartbeat_read(data, &heartbeat) < 0)
		return;
	follow->has_heartbeats = true;
	follow->is_replaceable = heartbeat.is_replaceable;
	follow->has_keeper_writes = heartbeat.has_keeper_writes;
	follow->silence_ms = msec_max(zab->config.silence_ms, heartbeat.silence_ms);
	zab->moves_since = heartbeat.moves_since;
	if (follow->phase != FOLLOW_BROADCAST && !heartbeat.wants_early_report)
		return;
	advance(zab, &zab->lease.reported_ms, heartbeat.lease.reported_ms);
	advance(zab, &zab->lease.backed_ms, heartbeat.lease.backed_ms);
	heartbeat_note_heard(zab);
	follow->owes_heartbeat = true;
	zab_emit(zab, ZAB_PINGED, NULL)->link = follow->link;
}

void zab_sessions_reported(struct zab *zab)
{
	const struct zab_packet packet = zab_plain(ZAB_HEARTBEAT, zab->now_ms);

	if (zab->is_dead || !zab->follow || !zab->follow->owes_heartbeat)
		return;
	zab_send_packet(zab, zab->follow->link, &packet);
	zab->follow->owes_heartbeat = false;
}

void heartbeat_note_heard(struct zab *zab)
{
	struct follow *follow = zab->follow;

	follow->is_last_look = false;
	follow->silent_at_ms = follow->is_replaceable && follow->phase == FOLLOW_BROADCAST
				       ? zab->now_ms + follow->silence_ms
				       : INT64_MAX;
}

/* A late timer shows that this server was stalled, so it looks once more. */
void heartbeat_check_silence(struct zab *zab)
{
	struct follow *follow = zab->follow;

	if (follow->is_last_look && zab->now_ms - follow->silent_at_ms <= LAST_LOOK_MS) {
		zab_leave(zab, LOG_LEVEL_WARN,
			  "the leader, server %lld, has been silent for too long: leaderTimeoutMs "
			  "is %lld",
			  (long long)follow->leader, (long long)follow->silence_ms);
		return;
	}
	follow->is_last_look = true;
	follow->silent_at_ms = zab->now_ms + LAST_LOOK_MS;
}
