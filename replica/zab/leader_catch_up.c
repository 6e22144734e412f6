#include "replica/zab/leader_catch_up.h"

#include "replica/zab/action.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/large_txn.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_feed.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/lineage.h"
#include "replica/zab/patience.h"
#include "replica/zab/self.h"
#include "replica/zab/strangers.h"
#include "replica/zab/suspect.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"

/* The learner has everything up to zxid, which may be that of no transaction: epoch, 0. */
static void send_history(struct zab *zab, struct learner *learner, zxid_t zxid)
{
	const struct history *history = &zab->history;
	size_t first = history_after(history, zxid);

	if (MUTATES(zab, ZAB_MUTATION_DIFF_WITH_HOLE) && first + 1 < history->count &&
	    history_at(history, first)->zxid <= leader_committed(zab))
		zxid = history_at(history, first)->zxid;
	learner->phase = LEARNER_HISTORY;
	learner->sent = learner->informed = zxid;
	leader_feed(zab, learner);
}

static void sync_by(struct zab *zab, struct learner *learner, enum zab_packet_type type,
		    zxid_t zxid, zxid_t from)
{
	struct zab_packet packet = zab_plain(type, zxid);

	zab_log(zab, LOG_LEVEL_INFO, "learner %lld: at 0x%llx, %s(0x%llx)", (long long)learner->sid,
		(unsigned long long)learner->last_zxid, zab_packet_name(type),
		(unsigned long long)zxid);
	zab_send_packet(zab, learner->link, &packet);
	send_history(zab, learner, from);
}

static void sync_by_snapshot(struct zab *zab, struct learner *learner)
{
	if (MUTATES(zab, ZAB_MUTATION_NEWLEADER_BEFORE_SNAP))
		leader_send_newleader(zab, learner);
	learner->phase = LEARNER_SNAPSHOT;
	learner->has_snapshot = true;
	learner->informed = zab->durable.tree;
	leader_fall_behind(zab, learner);
	learner->deadline_ms = INT64_MAX;
	zab_emit(zab, ZAB_SEND_SNAPSHOT, NULL)->link = learner->link;
}

static bool withholds_tree(const struct zab *zab, const struct learner *learner)
{
	enum rights_send send = zab_rights(zab).send;

	if (send == RIGHTS_SENDS_UNTIL_SERVING)
		return zab->is_serving;
	if (send == RIGHTS_SENDS_TO_EMPTY)
		return learner->last_zxid > 0 ||
		       (zab->is_serving && learner->sid != zab->dispute.opponent);
	return send == RIGHTS_NEVER_SENDS;
}

static void offer_snapshot(struct zab *zab, struct learner *learner)
{
	learner->awaits_snapshot = withholds_tree(zab, learner);
	if (learner->awaits_snapshot)
		zab_log(zab, LOG_LEVEL_WARN,
			"learner %lld: gets no snapshot while this server's tree may be "
			"wrong. " ZAB_WRONG_TREE_ADVICE,
			(long long)learner->sid);
	else
		sync_by_snapshot(zab, learner);
}

void leader_review_snapshots(struct zab *zab)
{
	leader_for_each(zab, learner)
	{
		if (withholds_tree(zab, learner) && learner->has_snapshot &&
		    learner->phase < LEARNER_SYNCING)
			leader_drop(zab, learner, LOG_LEVEL_WARN,
				    "its snapshot may be wrong, and is canceled");
		if (!learner->awaits_snapshot || withholds_tree(zab, learner))
			continue;
		learner->asked = history_last(&zab->history);
		offer_snapshot(zab, learner);
	}
}

/* Whether our history has the learner's last transaction: that itself, not another at its zxid. */
static bool has_last_of(const struct zab *zab, const struct learner *learner,
			const struct election_disk *disk)
{
	const struct mark *last = marks_find(&disk->marks, learner->last_zxid);

	return zab_has_source_of(zab, disk) || (last && zab_compare_mark(zab, last) == MARKS_SAME);
}

/*
 * The learner's data was written without an ensemble, and is not replaced. A TRUNC, which takes
 * nothing, tells it so, and it leaves (is_replacing_alone in learner.c).
 */
static void refuse_alone(struct zab *zab, struct learner *learner)
{
	struct zab_packet packet = zab_plain(ZAB_TRUNC, learner->last_zxid);

	zab_keep_out(zab, learner->sid);
	zab_send_packet(zab, learner->link, &packet);
	learner->deadline_ms = zab->now_ms + zab_sync_limit_ms(zab);
}

/*
 * The learner's log ends with proposals that were never committed, as a deposed leader's often
 * does. Apache's leader sends a SNAP then. This one orders a TRUNC to its own last transaction
 * before that end. If the learner has that transaction, the two logs are equal up to it. Otherwise
 * the learner asks for a SNAP.
 *
 * A deeper cut would remove transactions that the learner has acknowledged, and a crash could then
 * leave it voting without them.
 */
static bool sync_from_common(struct zab *zab, struct learner *learner)
{
	const struct history *history = &zab->history;
	size_t after = history_after(history, learner->last_zxid);
	zxid_t common = after > 0 ? history_at(history, after - 1)->zxid : history->base;

	if (learner->trunc_floor <= 0 || common < learner->trunc_floor || zab_has_diverged(zab))
		return false;
	if (MUTATES(zab, ZAB_MUTATION_TRUNC_TO_APPLIED) && learner->trunc_floor >= history->base)
		common = learner->trunc_floor;
	sync_by(zab, learner, MUTATES(zab, ZAB_MUTATION_KEEP_OLD_TAIL) ? ZAB_DIFF : ZAB_TRUNC,
		common, common);
	return true;
}

/*
 * LearnerHandler.syncFollower's decision; false if only a SNAP will do. The window is without a
 * gap, so a zxid within it that it does not hold is one of an epoch that we know to have ended
 * before it, or of no transaction: epoch, 0.
 */
bool leader_sync_by_log(struct zab *zab, struct learner *learner)
{
	const struct history *history = &zab->history;
	zxid_t last = leader_committed(zab);
	zxid_t zxid = learner->last_zxid;
	bool is_new_epoch = zxid_counter(zxid) == 0;

	if (zxid <= 0) {
		/* The learner is empty, so the window has to begin at the first transaction ever.
		 */
		if (last != 0 && (history->base != 0 || learner->current_epoch != 0))
			return false;
		sync_by(zab, learner, ZAB_DIFF, last, 0);
	} else if (zxid == last) {
		sync_by(zab, learner, ZAB_DIFF, last, last);
	} else if (zxid > last && !is_new_epoch) {
		sync_by(zab, learner, ZAB_TRUNC, last, last);
	} else if (zxid > last || zxid < history->base) {
		return false;
	} else if (is_new_epoch || history_has(history, zxid)) {
		sync_by(zab, learner, ZAB_DIFF, last, zxid);
	} else {
		return sync_from_common(zab, learner);
	}
	return true;
}

void leader_catch_up(struct zab *zab, struct learner *learner)
{
	zxid_t zxid = learner->last_zxid;
	const struct election_peer *peer = election_find_peer(&zab->election, learner->sid);
	struct rights rights = rights_of(peer ? peer->disk.standing : ZAB_MEMBER, 0);

	learner->asked = history_last(&zab->history);
	if (zab_is_master(zab) && zxid > leader_committed(zab) && zxid_counter(zxid) != 0) {
		/* The observer has that from another master, and this follower will have it soon.
		 */
		leader_drop(zab, learner, LOG_LEVEL_INFO, "is ahead, at 0x%llx",
			    (unsigned long long)zxid);
	} else if (peer && rights.overwrite == RIGHTS_NEVER_OVERWRITTEN &&
		   !has_last_of(zab, learner, &peer->disk) &&
		   !MUTATES(zab, ZAB_MUTATION_REPLACE_ALONE)) {
		refuse_alone(zab, learner);
	} else if (rights.needs_snapshot || large_txn_prevents_diff(zab, learner) ||
		   !suspect_may_send_log(zab, learner) || !leader_sync_by_log(zab, learner)) {
		offer_snapshot(zab, learner);
	}
}

void leader_snapshot_opened(struct zab *zab, struct learner *learner, zxid_t zxid)
{
	struct zab_packet packet = zab_plain(ZAB_SNAP, zxid);

	if (learner->phase != LEARNER_SNAPSHOT)
		return;
	ASSERT(zxid >= learner->informed);
	ASSERT(zxid <= zab->delivered);
	learner->informed = zxid;
	history_trim(&learner->feed.backlog, zxid, 0, 0);
	zab_log(zab, LOG_LEVEL_INFO, "learner %lld: at 0x%llx, SNAP(0x%llx)",
		(long long)learner->sid, (unsigned long long)learner->last_zxid,
		(unsigned long long)zxid);
	zab_send_packet(zab, learner->link, &packet);
}

/* NEWLEADER follows the last byte of the stream: the learner acknowledges all before it. */
void leader_snapshot_sent(struct zab *zab, struct learner *learner)
{
	if (learner->phase == LEARNER_SNAPSHOT)
		send_history(zab, learner, learner->informed);
}
