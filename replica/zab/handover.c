#include "replica/zab/handover.h"

#include "replica/zab/action.h"
#include "replica/zab/contacts.h"
#include "replica/zab/handover_obstacles.h"
#include "replica/zab/lead.h"
#include "replica/zab/memory.h"
#include "replica/zab/self.h"
#include "replica/zab/slow_disk.h"
#include "replica/zab/view.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"
#include "src/base/number.h"
#include "src/zk/ensemble_text.h"

/* The longest that writes wait for a handover that fails: for each of the last two phases. */
enum { OFFER_LIMIT_MS = 3000, PAUSE_LIMIT_MS = 1000 };
enum { UNREADABLE_REST_MS = 10000 };
enum { MEMORY_SEARCH_MS = 200, MEMORY_PAUSE_MIN_MS = 5000, MEMORY_PAUSE_MAX_MS = 600000 };

static void send(struct zab *zab, zab_link_t link, enum zab_packet_type type, int64_t target)
{
	const struct zab_packet packet = zab_plain(type, target);

	zab_send_packet(zab, link, &packet);
}

static void follow_target(struct zab *zab, int64_t target)
{
	ASSERT(!zab->is_leaving);
	zab->looking.appointed = target;
	zab->looking.is_handed_over = true;
	zab_leave(zab, LOG_LEVEL_INFO, "the leadership is handed over to server %lld",
		  (long long)target);
}

/* ---- the leader ---- */

static void enter(struct zab *zab, enum handover_phase phase)
{
	static const msec_t limits_ms[] = {
		[HANDOVER_OFFERING] = OFFER_LIMIT_MS,
		[HANDOVER_LINGERING] = ZAB_FAREWELL_MS,
		[HANDOVER_DRAINING] = PAUSE_LIMIT_MS,
		[HANDOVER_PASSING] = PAUSE_LIMIT_MS,
	};

	zab->lead->handover.phase = phase;
	zab->lead->handover.deadline_ms = zab->now_ms + limits_ms[phase];
}

static void give_up(struct zab *zab, const char *why)
{
	zab_log(zab, LOG_LEVEL_WARN, "the handover to server %lld has failed: %s",
		(long long)zab->lead->handover.target, why);
	zab->lead->handover.phase = HANDOVER_NONE;
	zab->view.is_due = true;
}

static void begin(struct zab *zab, int64_t target, bool is_for_disk)
{
	char why[ENSEMBLE_TEXT_SIZE];
	struct ensemble_view view;
	bool is_possible;

	view_take(zab, &view);
	is_possible = ensemble_can_hand_over(&view, target, why);
	ensemble_view_release(&view);
	if (!is_possible) {
		zab_log(zab, LOG_LEVEL_WARN, "a handover is refused: %s", why);
		return;
	}
	zab_log(zab, LOG_LEVEL_INFO, "offers the leadership to server %lld", (long long)target);
	zab->lead->handover.target = target;
	zab->lead->handover.is_for_disk = is_for_disk;
	zab->lead->handover.link = leader_find_server(zab, target)->link;
	enter(zab, HANDOVER_OFFERING);
	send(zab, zab->lead->handover.link, ZAB_HANDOVER_OFFER, target);
}

typedef bool fitness_fn(const struct zab *zab, const struct learner *learner);

/*
 * Returns the possible target that has logged most, or NULL. The server absent does not count.
 * is_fit may be NULL.
 */
static const struct learner *find_relief(const struct zab *zab, int64_t absent, fitness_fn *is_fit)
{
	const struct learner *best = NULL;
	char why[ENSEMBLE_TEXT_SIZE];
	struct ensemble_view view;
	bool has_quorum;

	view_take(zab, &view);
	has_quorum = handover_has_quorum(zab, &view, absent);
	leader_for_each(zab, learner)
	{
		if (has_quorum && (!best || learner->acked > best->acked) &&
		    (!is_fit || is_fit(zab, learner)) &&
		    ensemble_can_hand_over(&view, learner->sid, why) &&
		    !ensemble_has_warning(&contacts_get(zab, learner->sid)->checkup,
					  ENSEMBLE_KIND_DAMAGE))
			best = learner;
	}
	ensemble_view_release(&view);
	return best;
}

static void begin_if_disk_is_slow(struct zab *zab)
{
	const struct learner *target;

	if (!zab->config.version || !slow_disk_is_due(zab) || handover_is_changing(zab))
		return;
	target = find_relief(zab, zab->config.myid, NULL);
	zab_log(zab, LOG_LEVEL_WARN,
		"this leader's disk is slow, %s: all writes wait for its tree's database",
		target ? "so it hands over" : "but no follower can take over");
	if (target)
		begin(zab, target->sid, true);
}

void zab_note_unreadable(struct zab *zab)
{
	if (zab->state == ZAB_LEADING && zab->now_ms >= zab->lead->handover.unreadable_rest_ms)
		zab->lead->handover.is_unreadable = true;
}

static void begin_if_unreadable(struct zab *zab)
{
	struct handover *handover = &zab->lead->handover;
	const struct learner *target;

	if (!zab->config.version || !handover->is_unreadable || handover_is_changing(zab))
		return;
	handover->is_unreadable = false;
	handover->unreadable_rest_ms = zab->now_ms + UNREADABLE_REST_MS;
	target = find_relief(zab, ZAB_NOBODY, NULL);
	zab_log(zab, LOG_LEVEL_WARN, "this leader can't send its damaged data, %s",
		target ? "so it hands over" : "and no follower can take over");
	if (target)
		begin(zab, target->sid, false);
}

/* An attempt that fails can pause the writes, so the attempts become rarer. */
static void begin_if_memory_is_short(struct zab *zab)
{
	struct handover *handover = &zab->lead->handover;
	const struct learner *target;

	if (!zab->config.version || zab->now_ms < handover->memory_rest_ms ||
	    !memory_needs_relief(zab))
		return;
	handover->memory_rest_ms = zab->now_ms + MEMORY_SEARCH_MS;
	target = find_relief(zab, ZAB_NOBODY, memory_can_relieve);
	if (!target) {
		if (!handover->has_logged_no_relief)
			zab_log(zab, LOG_LEVEL_INFO,
				"this leader is nearly out of memory, and no follower that is "
				"known to have more can take over now");
		handover->has_logged_no_relief = true;
		return;
	}
	handover->memory_pause_ms =
		number_min(number_max(2 * handover->memory_pause_ms, MEMORY_PAUSE_MIN_MS),
			   MEMORY_PAUSE_MAX_MS);
	handover->memory_rest_ms = zab->now_ms + handover->memory_pause_ms;
	/* If this attempt fails, the next one prefers another target. */
	memory_skip(zab, target->sid, handover->memory_pause_ms + OFFER_LIMIT_MS);
	zab_log(zab, LOG_LEVEL_WARN,
		"this leader is short of memory, so it hands over: the tree takes %lld of the %lld "
		"MiB "
		"that it may use here",
		(long long)(zab->tree_size >> 20),
		(long long)(zab->view.checkup.capacity.bulk_size_max >> 20));
	zab->view.is_due = true; /* The learners need the capacity for memory_note_handover. */
	begin(zab, target->sid, false);
}

/* A learner passes the request on, if its leader has shown that it knows handovers. */
void handover_request(struct zab *zab, int64_t target)
{
	if (!zab->is_serving || !zab->config.version)
		return;
	if (zab->state == ZAB_LEADING)
		begin(zab, target, false);
	else if (zab->follow->told.member_count > 0)
		send(zab, zab->follow->link, ZAB_HANDOVER_REQUEST, target);
}

void handover_take_from_learner(struct zab *zab, const struct learner *learner,
				const struct zab_packet *packet)
{
	const struct handover *handover = &zab->lead->handover;

	if (learner->phase != LEARNER_SYNCED || !learner->has_extensions)
		return;
	if (packet->type == ZAB_HANDOVER_REQUEST)
		handover_request(zab, packet->zxid);
	else if (handover->phase == HANDOVER_OFFERING && learner->link == handover->link)
		enter(zab, HANDOVER_LINGERING);
}

bool zab_awaits_apache(const struct zab *zab)
{
	leader_for_each(zab, learner)
	{
		if (learner->phase == LEARNER_SYNCED && !learner->has_extensions &&
		    !learner->is_observer && learner->acked < learner->sent)
			return true;
	}
	return false;
}

/* Expiring sessions are closed even while clients' writes wait, so the end can move. */
static bool is_drained(const struct zab *zab, const struct learner *target)
{
	zxid_t end = zab_appended(zab);

	return zab->known >= end && target->acked >= end &&
	       (zab->durable.logged == end || zab->lead->handover.is_for_disk);
}

/* The target listens by now, so nobody has to connect twice. */
static void pass(struct zab *zab)
{
	int64_t target = zab->lead->handover.target;

	leader_for_each(zab, learner)
	{
		if (learner->phase == LEARNER_SYNCED && learner->has_extensions)
			send(zab, learner->link, ZAB_HANDOVER, target);
	}
	if (zab->lead->handover.is_for_disk)
		slow_disk_rest(zab);
	follow_target(zab, target);
}

bool handover_advance(struct zab *zab)
{
	const struct handover *handover = &zab->lead->handover;
	const struct learner *target;

	ASSERT(!zab->is_leaving);
	begin_if_disk_is_slow(zab);
	begin_if_unreadable(zab);
	begin_if_memory_is_short(zab);
	if (handover->phase == HANDOVER_NONE)
		return false;
	target = leader_find(zab, handover->link);
	if (zab_last_seen(zab) || zab->lead->successor != zab->config.myid ||
	    !members_is_voter(&zab->committed_members, handover->target)) {
		give_up(zab, "the ensemble is being reconfigured");
	} else if (!target && handover->phase == HANDOVER_PASSING &&
		   contacts_get(zab, handover->target)->reach != ELECTION_UNREACHABLE) {
		pass(zab);
	} else if (!target) {
		give_up(zab, "its connection has ended");
	} else if (handover->phase == HANDOVER_LINGERING &&
		   (zab->now_ms >= handover->deadline_ms || !zab_awaits_apache(zab))) {
		enter(zab, HANDOVER_DRAINING);
	} else if (zab->now_ms >= handover->deadline_ms) {
		give_up(zab, handover->phase == HANDOVER_DRAINING ? "it has not caught up in time"
								  : "it has not answered in time");
	} else if (handover->phase == HANDOVER_DRAINING && is_drained(zab, target)) {
		enter(zab, HANDOVER_PASSING);
		send(zab, target->link, ZAB_HANDOVER, target->sid);
	} else {
		return false;
	}
	return true;
}

/* ---- the learners ---- */

void handover_take_from_leader(struct zab *zab, const struct zab_packet *packet)
{
	int64_t target = packet->zxid;

	if (!zab->config.version || !members_is_voter(&zab->committed_members, target))
		return;
	if (packet->type == ZAB_HANDOVER) {
		memory_note_handover(zab, zab->follow->leader);
		follow_target(zab, target);
	} else if (target == zab->config.myid && zab_rights(zab).stand == RIGHTS_STANDS_FIRST &&
		   !slow_disk_declines(zab)) {
		zab->follow->is_offered = true;
		zab->storing.has_new_mark =
			true; /* storing the epochs again shows that the disk works */
	}
}

void handover_answer_offer(struct zab *zab)
{
	if (!zab->follow || !zab->follow->is_offered || zab->storing.has_new_mark ||
	    zab->storing.pending_count > 0)
		return;
	zab->follow->is_offered = false;
	send(zab, zab->follow->link, ZAB_HANDOVER_READY, zab->config.myid);
}
