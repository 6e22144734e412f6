#include "replica/zab/leader_feed.h"

#include "replica/zab/action.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_answers.h"
#include "replica/zab/leader_inform.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/leader_sync.h"
#include "replica/zab/patience.h"
#include "replica/zab/quorum.h"
#include "replica/zab/storage.h"
#include "replica/zab/view_exchange.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"

static msec_t patience_ms(const struct zab *zab)
{
	return zab_init_limit_ms(zab) + zab_sync_limit_ms(zab);
}

/* ---- the backlog ---- */

void leader_fall_behind(struct zab *zab, struct learner *learner)
{
	const struct history *history = &zab->history;
	struct feed *feed = &learner->feed;
	size_t i = history_after(history, learner->informed);

	if (feed->is_behind)
		return;
	ASSERT(feed->backlog.count == 0);
	feed->is_behind = true;
	history_init(&feed->backlog, i > 0 ? history_at(history, i - 1)->zxid : history->base);
	for (; i < history->count; i++)
		history_append(&feed->backlog, history_at(history, i)->zxid,
			       history_at(history, i)->txn);
}

/* Where the learner's next transaction is; NULL if only the log has it. */
static const struct history *source_of(const struct zab *zab, const struct learner *learner)
{
	if (!learner->feed.is_behind || learner->informed >= zab->history.base)
		return &zab->history;
	return learner->informed < history_last(&learner->feed.backlog) ? &learner->feed.backlog
									: NULL;
}

zxid_t zab_log_needed_after(const struct zab *zab, zab_link_t *ret_link)
{
	zxid_t needed = ZAB_NEEDS_NO_LOG;

	leader_for_each(zab, learner)
	{
		zxid_t in_memory = history_last(&learner->feed.backlog);
		zxid_t after = in_memory > learner->informed ? in_memory : learner->informed;

		if (learner->feed.is_behind && after < needed) {
			needed = after;
			*ret_link = learner->link;
		}
	}
	return needed;
}

/* ---- batches ---- */

static void send_committed(struct zab *zab, struct learner *learner,
			   const struct history_entry *entry)
{
	bool is_history = learner->phase == LEARNER_HISTORY;

	if ((is_history || !learner->is_observer) && entry->zxid > learner->sent) {
		zab_send_txn(zab, learner->link, ZAB_PROPOSAL, entry->zxid, entry->txn);
		learner->sent = entry->zxid;
	}
	if (is_history) {
		zab_send_txn(zab, learner->link, ZAB_COMMIT, entry->zxid, NULL);
		learner->informed = entry->zxid;
	} else {
		leader_inform_one(zab, learner, entry);
	}
	leader_send_answers(zab, learner);
}

static size_t size_of_lacking(const struct zab *zab, const struct learner *learner)
{
	return history_size_after(&zab->history, learner->informed) -
	       history_size_after(&zab->history, leader_committed(zab));
}

static bool is_last_batch(const struct zab *zab, const struct learner *learner)
{
	return source_of(zab, learner) == &zab->history &&
	       size_of_lacking(zab, learner) <= zab->config.batch_size;
}

static void send_batch(struct zab *zab, struct learner *learner)
{
	const struct history *source = source_of(zab, learner);
	size_t size = 0;
	size_t end;

	if (!source)
		return;
	end = history_after(source, leader_committed(zab));
	for (size_t i = history_after(source, learner->informed);
	     i < end && size <= zab->config.batch_size; i++) {
		send_committed(zab, learner, history_at(source, i));
		size += history_size_of(history_at(source, i));
	}
	history_trim(&learner->feed.backlog, learner->informed, 0, 0);
}

/* A follower also gets the proposals that are outstanding. */
static void join_broadcast(struct zab *zab, struct learner *learner)
{
	const struct history *history = &zab->history;

	learner->informed = leader_committed(zab);
	leader_send_answers(zab, learner);
	for (size_t i = history_after(history, learner->sent);
	     !learner->is_observer && i < history->count; i++) {
		learner->sent = history_at(history, i)->zxid;
		zab_send_txn(zab, learner->link, ZAB_PROPOSAL, learner->sent,
			     history_at(history, i)->txn);
	}
	ASSERT(list_is_empty(&learner->feed.answers));
	history_release(&learner->feed.backlog);
	learner->feed.is_behind = false;
}

static void ask_for_batch(struct zab *zab, const struct learner *learner)
{
	struct zab_action *action = zab_emit(zab, ZAB_AWAIT_DRAIN, NULL);

	action->link = learner->link;
	action->zxid = source_of(zab, learner) ? ZAB_NEEDS_NO_LOG : learner->informed;
}

/* ---- the handshake ---- */

void leader_send_newleader(struct zab *zab, struct learner *learner)
{
	struct zab_packet packet = zab_plain(ZAB_NEWLEADER, zxid_make(zab->lead->epoch, 0));
	/* A learner takes that for committed at UPTODATE. What is proposed in this epoch it gets as
	 * a transaction. */
	const struct members *members =
		zab->lead->phase == LEAD_ESTABLISHED && !MUTATES(zab, ZAB_MUTATION_ACTIVATE_EARLY)
			? &zab->committed_members
			: zab_newest_members(zab);

	packet.data = bytes_of(members->text, members->text_size);
	zab_send_packet(zab, learner->link, &packet);
}

static void await_newleader_ack(struct zab *zab, struct learner *learner)
{
	if (!MUTATES(zab, ZAB_MUTATION_NEWLEADER_BEFORE_SNAP) || !learner->has_snapshot)
		leader_send_newleader(zab, learner);
	learner->phase = LEARNER_SYNCING;
	heartbeat_send(zab, learner);
}

static void send_uptodate(struct zab *zab, struct learner *learner)
{
	struct zab_packet packet = zab_plain(ZAB_UPTODATE, learner->has_readers ? ZAB_READERS : -1);

	zab_send_packet(zab, learner->link, &packet);
	learner->phase = LEARNER_SYNCED;
	learner->deadline_ms = zab->now_ms + zab_sync_limit_ms(zab);
	leader_sync_ask(zab, learner);
	if (learner->heartbeat.is_wanted)
		zab->lead->heartbeat_at_ms = zab->now_ms;
	zab->digests.is_due = true;
	view_gain_learner(zab, learner);
	zab_log(zab, LOG_LEVEL_INFO, "learner %lld: is up to date at 0x%llx",
		(long long)learner->sid, (unsigned long long)leader_committed(zab));
}

static bool applies_before_newleader(const struct zab *zab, const struct learner *learner)
{
	const struct election_peer *peer = election_find_peer(&zab->election, learner->sid);

	return learner->has_snapshot && !learner->has_extensions &&
	       !(peer && peer->disk.is_claimed);
}

/* NEWLEADER carries the committed configuration, so its transaction must have come before. */
static bool is_newleader_due(const struct zab *zab, const struct learner *learner)
{
	if (MUTATES(zab, ZAB_MUTATION_NEWLEADER_BEFORE_HISTORY))
		return true;
	return learner->informed >= learner->asked && zab->lead->phase == LEAD_ESTABLISHED &&
	       (!zab->config.may_reconfigure ||
		learner->informed >= zab->committed_members.version) &&
	       !applies_before_newleader(zab, learner);
}

static zxid_t lag_of(const struct zab *zab, const struct learner *learner)
{
	return leader_committed(zab) - learner->informed;
}

static void expect_gain(struct zab *zab, struct learner *learner)
{
	learner->feed.lag = lag_of(zab, learner);
	learner->feed.gain_due_ms = zab->now_ms + patience_ms(zab);
}

void leader_feed(struct zab *zab, struct learner *learner)
{
	bool is_last = is_last_batch(zab, learner);

	ASSERT(learner->phase == LEARNER_HISTORY || learner->phase >= LEARNER_ACKED);
	if (learner->phase == LEARNER_ACKED && (is_last || !learner->has_extensions)) {
		send_uptodate(zab, learner);
		expect_gain(zab, learner);
	}
	if (learner->phase != LEARNER_SYNCED)
		leader_note_progress(zab, learner);
	send_batch(zab, learner);
	if (is_last)
		join_broadcast(zab, learner);
	else
		leader_fall_behind(zab, learner);
	leader_watch_acks(zab, learner);
	if (learner->phase == LEARNER_HISTORY && (is_last || is_newleader_due(zab, learner)))
		await_newleader_ack(zab, learner);
	else if (!is_last)
		ask_for_batch(zab, learner);
	zab_trim(zab);
}

void leader_link_drained(struct zab *zab, struct learner *learner, struct history *txns)
{
	ASSERT(learner->feed.is_behind);
	if (txns) {
		ASSERT(txns->base == learner->informed && txns->count > 0);
		history_release(&learner->feed.backlog);
		learner->feed.backlog = *txns;
		history_init(txns, 0);
	}
	leader_feed(zab, learner);
}

/* ---- time ---- */

/* A learner that serves old data has to get closer, or its clients would never see the present. */
void leader_feed_tick(struct zab *zab, struct learner *learner)
{
	struct feed *feed = &learner->feed;

	if (learner->phase == LEARNER_SYNCING && !feed->is_behind &&
	    size_of_lacking(zab, learner) > zab->config.batch_size)
		leader_fall_behind(zab, learner);
	if (learner->phase != LEARNER_SYNCED || !feed->is_behind)
		return;
	if (feed->answers_size > zab->config.pinned_size_max)
		leader_drop(zab, learner, LOG_LEVEL_WARN,
			    "has too many requests while it is behind");
	else if (zab->now_ms >= feed->gain_due_ms && lag_of(zab, learner) >= feed->lag)
		leader_drop(zab, learner, LOG_LEVEL_WARN,
			    "is slower than the ensemble's writes, and does not catch up");
	else if (zab->now_ms >= feed->gain_due_ms)
		expect_gain(zab, learner);
}

/* A new leader that needs this voter for its quorum waits as long as the voter makes progress. */
void leader_note_progress(struct zab *zab, struct learner *learner)
{
	learner->deadline_ms = zab->now_ms + patience_ms(zab);
	if (!learner->is_voter || zab->lead->phase != LEAD_SYNC)
		return;
	zab->lead->deadline_ms = zab->now_ms + zab_init_limit_ms(zab);
	zab->advanced_ms = zab->now_ms;
}
