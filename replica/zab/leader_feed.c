/*
 * How a leader sends a learner the committed transactions that it lacks, however many there are.
 *
 * A learner that lacks more than one batch is behind: the broadcast skips it, and it gets the
 * next batch whenever its link has drained. The batches come from three sources:
 *
 *	its backlog	what the history held when it fell behind; the log may not have all of that
 *	the log		what came later and has left the history; the driver keeps it on disk
 *	the history	the rest
 *
 * The handshake goes on between the batches, in the order that costs each kind of learner bounded
 * memory:
 *
 *  - A learner holds everything before NEWLEADER in memory. So NEWLEADER comes as soon as it has
 *    the history as it was when it asked, like a learner that synchronized then and is slow since.
 *    Only Apache's servers apply what follows a SNAP at once, and get NEWLEADER last.
 *  - A learner with extensions applies commits between NEWLEADER and UPTODATE, and gets UPTODATE
 *    with the last batch. Others get it when they have acknowledged NEWLEADER, and serve while
 *    they catch up. Answers to their requests then wait for their place among the commits.
 */
#include <stdlib.h>

#include "replica/zab/election_votes.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

struct held_answer {
	struct list link;
	zxid_t after; /* the last commit that the broadcast had sent before it */
	struct blob *packet;
};

static msec_t patience_ms(const struct zab *zab)
{
	return zab_init_limit_ms(zab) + zab_sync_limit_ms(zab);
}

/* ---- answers that wait ---- */

static void free_answer(struct feed *feed, struct held_answer *answer)
{
	feed->answers_size -= sizeof(*answer) + answer->packet->size;
	list_remove(&answer->link);
	blob_unref(answer->packet);
	free(answer);
}

void leader_answer(struct zab *zab, struct learner *learner, const struct zab_packet *packet)
{
	struct feed *feed = &learner->feed;
	struct held_answer *answer;

	/* A batch may have brought every commit, although the learner is still behind. */
	if (!feed->is_behind || learner->informed >= zab->lead.informed) {
		zab_send_packet(zab, learner->link, packet);
		return;
	}
	answer = mem_alloc(sizeof(*answer));
	answer->after = zab->lead.informed;
	answer->packet = zab_encode(zab, packet);
	list_append(&feed->answers, &answer->link);
	feed->answers_size += sizeof(*answer) + answer->packet->size;
}

static void send_answers(struct zab *zab, struct learner *learner)
{
	list_for_each_safe (&learner->feed.answers, at) {
		struct held_answer *answer = list_item(at, struct held_answer, link);

		if (answer->after > learner->informed)
			return;
		zab_send_encoded(zab, learner->link, blob_ref(answer->packet));
		free_answer(&learner->feed, answer);
	}
}

/* ---- the backlog ---- */

void leader_feed_init(struct feed *feed)
{
	*feed = (struct feed){0};
	list_init(&feed->answers);
}

void leader_feed_release(struct feed *feed)
{
	history_release(&feed->backlog);
	list_for_each_safe (&feed->answers, at)
		free_answer(feed, list_item(at, struct held_answer, link));
}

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

	if (!zab_has_learners(zab))
		return needed;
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
	send_answers(zab, learner);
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
	send_answers(zab, learner);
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
	return learner->informed >= learner->asked && zab->lead.phase == LEAD_ESTABLISHED &&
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
		leader_uptodate(zab, learner);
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
		leader_send_newleader(zab, learner);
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
	if (!learner->is_voter || zab->lead.phase != LEAD_SYNC)
		return;
	zab->lead.deadline_ms = zab->now_ms + zab_init_limit_ms(zab);
	zab->advanced_ms = zab->now_ms;
}
