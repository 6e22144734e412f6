#include "replica/zab/leader_broadcast.h"

#include "replica/zab/action.h"
#include "replica/zab/announce.h"
#include "replica/zab/delivery.h"
#include "replica/zab/digests.h"
#include "replica/zab/duplicate.h"
#include "replica/zab/handover.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_catch_up.h"
#include "replica/zab/leader_feed.h"
#include "replica/zab/leader_inform.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/leader_sync.h"
#include "replica/zab/patience.h"
#include "replica/zab/quorum.h"
#include "replica/zab/reconfig.h"
#include "replica/zab/storage.h"
#include "replica/zab/view_exchange.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"

/* ---- commits ---- */

static zxid_t own_ack(const struct zab *zab)
{
	return MUTATES(zab, ZAB_MUTATION_LEADER_COUNTS_UNLOGGED) ? zab_appended(zab)
								 : zab->durable.logged;
}

static void add_ackers(const struct zab *zab, zxid_t zxid, struct zab_voters *voters)
{
	zab_voters_init(zab, voters);
	if (MUTATES(zab, ZAB_MUTATION_MINORITY))
		zab_voters_add_any(voters);
	/* Nobody asks for who is no voter. */
	if (own_ack(zab) >= zxid)
		zab_voters_add(voters, zab->config.myid);
	leader_for_each(zab, learner)
	{
		if (learner->phase != LEARNER_ACKED && learner->phase != LEARNER_SYNCED)
			continue;
		if (!learner->is_observer && learner->acked >= zxid)
			zab_voters_add(voters, learner->sid);
		else if (MUTATES(zab, ZAB_MUTATION_OBSERVER_COUNTS) && learner->is_observer)
			zab_voters_add_any(voters);
	}
}

static bool is_acked(const struct zab *zab, zxid_t zxid)
{
	zxid_t until = zab->lead->former_until < zxid ? zab->lead->former_until : zxid;
	struct zab_voters voters;

	add_ackers(zab, zxid, &voters);
	if (!zab_is_quorum(zab, &voters))
		return false;
	if (!leader_needs_former(zab))
		return true;
	add_ackers(zab, until, &voters);
	return zab_voters_are_quorum_of(&voters, &zab->lead->former_members);
}

/* The highest of the acks that a quorum has reached or passed. Acks are cumulative. */
static zxid_t quorum_acked(const struct zab *zab)
{
	zxid_t best = zab->known;

	if (own_ack(zab) > best && is_acked(zab, own_ack(zab)))
		best = own_ack(zab);
	leader_for_each(zab, learner) if (!learner->is_observer &&
					  learner->phase >= LEARNER_ACKED &&
					  learner->acked > best && is_acked(zab, learner->acked))
		best = learner->acked;
	return best;
}

/* ---- a leader that another one succeeds ---- */

static void begin_to_retire(struct zab *zab, int64_t successor)
{
	zab->lead->successor = successor;
	zab->lead->retire_at_ms = zab->now_ms + zab_sync_limit_ms(zab);
}

bool leader_retire(struct zab *zab)
{
	const struct lead *lead = zab->lead;

	if (lead->successor == zab->config.myid || zab->is_leaving)
		return false;
	if (zab->now_ms < lead->retire_at_ms)
		leader_for_each(zab, learner) if (learner->phase == LEARNER_SYNCED &&
						  learner->is_voter) return false;
	zab->looking.appointed = lead->successor;
	zab_leave(zab, LOG_LEVEL_INFO,
		  "this server no longer leads, according to the new configuration");
	return true;
}

/* ---- what a quorum has ---- */

/*
 * Behind a reconfig another quorum counts. So of what is acknowledged that is the last one to be
 * committed now, and who leads by it is known before anybody is told.
 */
static size_t end_of_quorum(struct zab *zab, size_t from, size_t to)
{
	struct members members;
	int64_t successor;

	for (size_t i = from; i < to; i++) {
		const struct blob *txn = history_at(&zab->history, i)->txn;

		if (!zab_is_reconfig(zab, txn) || !zab_read_reconfig(txn, &members))
			continue;
		successor = zab_successor_by(zab, &members);
		members_release(&members);
		if (successor != zab->config.myid)
			begin_to_retire(zab, successor);
		return i + 1;
	}
	return to;
}

/* False: nothing more has a quorum. */
static bool commit_some(struct zab *zab)
{
	zxid_t acked = quorum_acked(zab);
	size_t from, to;

	if (acked <= zab->known)
		return false;
	/* Of an earlier epoch nothing is committed by counting (the history was by NEWLEADER). */
	ASSERT(acked > zab->lead->history);
	from = history_after(&zab->history, zab->known);
	to = end_of_quorum(zab, from, history_after(&zab->history, acked));
	zab->known = history_at(&zab->history, to - 1)->zxid;
	zab->lead->awaited_since_ms = zab->now_ms;
	for (size_t i = from; i < to; i++) {
		const struct history_entry *entry = history_at(&zab->history, i);

		leader_sync_before_commit(zab, entry->zxid);
		leader_inform_all(zab, entry, i + 1 < to && !leader_sync_is_waiting(zab));
	}
	zab_advance(zab);
	leader_sync_advance(zab);
	return true;
}

void leader_commit(struct zab *zab)
{
	while (zab->lead->phase == LEAD_ESTABLISHED && zab->lead->successor == zab->config.myid &&
	       commit_some(zab))
		;
	/* The last counter of an epoch is never used: the next epoch begins first. */
	if (zab->lead->phase == LEAD_ESTABLISHED &&
	    zxid_counter(zab->lead->proposed) >= UINT32_MAX - 1 &&
	    zab->known == zab->lead->proposed)
		zab_leave(zab, LOG_LEVEL_INFO, "epoch %u has no zxids left", zab->lead->epoch);
}

/* ---- the epoch begins ---- */

void leader_established(struct zab *zab)
{
	zab->lead->deadline_ms = INT64_MAX;
	zab->lead->ping_at_ms = zab->now_ms + zab->config.tick_ms / 2;
	zab->lead->check_at_ms = zab->now_ms + zab->config.tick_ms;
	zab->known = zab->lead->informed = leader_committed(zab);
	zab->may_deliver = true;
	zab->lead->syncs.confirmed_ms = zab->now_ms;
	zab_advance(zab);
	zab_activate_members(zab, zab_newest_members(zab), ZAB_NOBODY);
	/* The followers learn that from NEWLEADER's configuration, and elect. */
	if (!members_is_voter(&zab->committed_members, zab->config.myid))
		begin_to_retire(zab, ZAB_NOBODY);
	zab_log(zab, LOG_LEVEL_INFO, "leads epoch %u from 0x%llx on", zab->lead->epoch,
		(unsigned long long)zab->known);
	zab_serve(zab, zab->lead->epoch);
	heartbeat_send_all(zab);
	leader_for_each(zab, learner) if (learner->phase == LEARNER_ACKED)
		leader_feed(zab, learner);
}

/* ---- proposals ---- */

void leader_propose(struct zab *zab, zxid_t zxid, struct blob *txn)
{
	ASSERT(zab->state == ZAB_LEADING && zab->lead->phase == LEAD_ESTABLISHED);
	ASSERT(zxid == zab->lead->proposed + 1);
	ASSERT(zxid_counter(zxid) < UINT32_MAX);
	leader_for_each(zab, learner)
	{
		if (learner->is_observer || learner->phase < LEARNER_SYNCING ||
		    learner->feed.is_behind)
			continue;
		ASSERT(learner->sent < zxid);
		zab_send_txn(zab, learner->link, ZAB_PROPOSAL, zxid, txn);
		learner->sent = zxid;
		leader_watch_acks(zab, learner);
	}
	if (!leader_awaits_commit(zab))
		zab->lead->awaited_since_ms = zab->now_ms;
	zab->lead->proposed = zxid;
	zab_append(zab, zxid, txn);
	leader_check_lag(zab);
	if (MUTATES(zab, ZAB_MUTATION_LEADER_COUNTS_UNLOGGED))
		leader_commit(zab);
}

/* ---- what learners send ---- */

static void take_ack(struct zab *zab, struct learner *learner, zxid_t zxid)
{
	/* Not of a proposal of this epoch: of NEWLEADER or UPTODATE, of history, of nothing. */
	if (zxid_counter(zxid) == 0 || zxid <= learner->acked || zxid > learner->sent)
		return;
	learner->acked = zxid;
	leader_watch_acks(zab, learner);
	leader_commit(zab);
}

static void pass_to_application(struct zab *zab, const struct learner *learner,
				const struct zab_packet *packet)
{
	struct zab_action *action = zab_emit(zab, ZAB_RECEIVED, NULL);

	action->link = learner->link;
	action->sid = learner->sid;
	action->packet = *packet;
}

void leader_take_report(struct zab *zab, struct learner *learner, const struct zab_packet *packet)
{
	if (packet->type == ZAB_HEARTBEAT)
		heartbeat_take_from_learner(zab, learner, packet->zxid);
	else if (bytes_is_null(packet->data) || bytes_size(packet->data) % ZAB_SESSION_SIZE != 0)
		leader_drop(zab, learner, LOG_LEVEL_WARN, "its PING is malformed");
	else
		pass_to_application(zab, learner, packet);
}

void leader_broadcast_packet(struct zab *zab, struct learner *learner,
			     const struct zab_packet *packet)
{
	bool is_synced = learner->phase == LEARNER_SYNCED;

	learner->deadline_ms = zab->now_ms + zab_sync_limit_ms(zab);
	switch (packet->type) {
	case ZAB_ACK:
		if (!learner->is_observer)
			take_ack(zab, learner, packet->zxid);
		return;
	case ZAB_PING:
	case ZAB_HEARTBEAT:
		if (packet->type == ZAB_PING) {
			leader_sync_take_ping(zab, learner, packet->zxid);
			duplicate_take_ping(zab, learner, packet->zxid);
		}
		if (is_synced)
			leader_take_report(zab, learner, packet);
		return;
	case ZAB_VIEW:
		view_take_from_learner(zab, learner, packet->data);
		return;
	case ZAB_DIGESTS:
		digests_take_from_learner(zab, learner, packet);
		return;
	case ZAB_HANDOVER_REQUEST:
	case ZAB_HANDOVER_READY:
		handover_take_from_learner(zab, learner, packet);
		return;
	case ZAB_REQUEST:
	case ZAB_REVALIDATE:
	case ZAB_READERS:
		if (is_synced)
			pass_to_application(zab, learner, packet);
		return;
	default:
		return; /* as Apache's leader */
	}
}

/* ---- time ---- */

static void ping(struct zab *zab)
{
	struct zab_packet packet = zab_plain(ZAB_PING, zab->lead->proposed);

	leader_for_each(zab, learner) if (learner->phase >= LEARNER_SYNCING)
		zab_send_packet(zab, learner->link, &packet);
	zab->lead->ping_at_ms = zab->now_ms + zab->config.tick_ms / 2;
	digests_note_ping(zab);
	leader_review_snapshots(zab);
	view_note_ping(zab);
}

/* The synced set: ourselves, and whom we have heard of within syncLimit. */
static void check_quorum(struct zab *zab)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	leader_for_each(zab, learner)
	{
		if (learner->phase != LEARNER_SYNCED)
			continue;
		if (!learner->is_observer)
			zab_voters_add(&voters, learner->sid);
		else if (MUTATES(zab, ZAB_MUTATION_OBSERVER_COUNTS))
			zab_voters_add_any(&voters);
	}
	zab->lead->check_at_ms = zab->now_ms + zab->config.tick_ms;
	if (leader_is_quorum(zab, &voters))
		return;
	/* A leader that has a successor expects its followers to leave. It stops waiting now. */
	zab->lead->retire_at_ms = zab->now_ms;
	if (!leader_retire(zab))
		zab_leave(zab, LOG_LEVEL_WARN, "no quorum follows any more: stepping down");
}

/* A quorum of others can commit what this server can't write: then one of them should lead. */
static void watch_own_log(struct zab *zab)
{
	struct lead *lead = zab->lead;

	if (zab->durable.logged == zab_appended(zab)) {
		lead->is_log_busy = false;
	} else if (!lead->is_log_busy || zab->durable.logged > lead->log_at) {
		lead->is_log_busy = true;
		lead->log_at = zab->durable.logged;
		lead->log_until_ms = zab->now_ms + zab_sync_limit_ms(zab);
	} else if (zab->now_ms >= lead->log_until_ms && !MUTATES(zab, ZAB_MUTATION_STALLED_LEADS)) {
		zab_leave(zab, LOG_LEVEL_ERROR,
			  "this server's log has stored nothing after 0x%llx within syncLimit: "
			  "stepping down",
			  (unsigned long long)lead->log_at);
	}
}

/* The driver ends a snapshot's stream that does not move. */
static bool is_streaming_to_voter(const struct zab *zab)
{
	leader_for_each(zab, learner) if (learner->is_voter &&
					  learner->phase == LEARNER_SNAPSHOT) return true;
	return false;
}

/*
 * The sync of one voter can take longer than initLimit, and those that are done must wait for it:
 * without them there is no quorum either. No learner answers a PING before UPTODATE.
 */
static void keep_waiting_learners(struct zab *zab)
{
	const struct zab_packet packet = zab_plain(ZAB_PING, zab->lead->proposed);

	leader_for_each(zab, learner)
	{
		if (learner->phase != LEARNER_ACKED)
			continue;
		zab_send_packet(zab, learner->link, &packet);
		learner->deadline_ms =
			zab->now_ms + zab_init_limit_ms(zab) + zab_sync_limit_ms(zab);
	}
	zab->lead->ping_at_ms = zab->now_ms + zab->config.tick_ms / 2;
}

void leader_tick(struct zab *zab)
{
	struct lead *lead = zab->lead;

	leader_for_each(zab, learner)
	{
		duplicate_tick(zab, learner);
		if (zab->now_ms >= learner->deadline_ms)
			leader_drop(zab, learner, LOG_LEVEL_WARN, "has been silent for too long");
		else if (learner->watched != 0 && zab->now_ms >= learner->watched_until_ms)
			leader_drop(zab, learner, LOG_LEVEL_WARN,
				    "has not acknowledged 0x%llx in time",
				    (unsigned long long)learner->watched);
		else
			leader_feed_tick(zab, learner);
	}
	if (lead->phase != LEAD_ESTABLISHED) {
		if (is_streaming_to_voter(zab))
			lead->deadline_ms = zab->now_ms + zab_init_limit_ms(zab);
		if (zab->now_ms >= lead->deadline_ms)
			zab_leave(zab, LOG_LEVEL_WARN, "no quorum has followed within initLimit");
		else if (lead->phase == LEAD_SYNC && zab->now_ms >= lead->ping_at_ms)
			keep_waiting_learners(zab);
		return;
	}
	if (!zab_is_master(zab))
		watch_own_log(zab);
	leader_sync_advance(zab); /* a new configuration may need fewer answers */
	if (zab->now_ms >= lead->ping_at_ms)
		ping(zab);
	if (zab->now_ms >= lead->heartbeat_at_ms)
		heartbeat_send_all(zab);
	if (zab->now_ms >= lead->check_at_ms)
		check_quorum(zab);
}

static msec_t earlier(msec_t a, msec_t b)
{
	return a < b ? a : b;
}

msec_t leader_next_tick_ms(const struct zab *zab)
{
	const struct lead *lead = zab->lead;
	msec_t next = lead->deadline_ms;

	if (lead->phase == LEAD_ESTABLISHED)
		next = earlier(earlier(lead->retire_at_ms, lead->heartbeat_at_ms),
			       earlier(lead->ping_at_ms, lead->check_at_ms));
	else
		next = earlier(next, lead->lonely_until_ms);
	if (lead->phase == LEAD_SYNC)
		next = earlier(next, lead->ping_at_ms);
	if (lead->handover.phase != HANDOVER_NONE)
		next = earlier(next, lead->handover.deadline_ms);
	leader_for_each(zab, learner)
	{
		next = earlier(next, learner->deadline_ms);
		if (duplicate_is_waiting(zab, learner))
			next = earlier(next, learner->probe.due_ms);
		if (learner->watched != 0)
			next = earlier(next, learner->watched_until_ms);
	}
	return next;
}
