#include "replica/zab/leader_inform.h"

#include "replica/zab/action.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/patience.h"
#include "replica/zab/reconfig.h"
#include "replica/zab/storage.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"
#include "src/zk/jute.h"

/* By the newest configuration; a follower that observers follow has it from its leader. */
static int64_t successor_of(const struct zab *zab)
{
	return zab_is_master(zab) ? zab->follow->named : zab->lead->successor;
}

/* The commit of a reconfig begins with who leads by it; an observer's has the transaction behind.
 */
static void commit_reconfig(struct zab *zab, const struct learner *learner,
			    const struct history_entry *entry)
{
	struct zab_packet packet = zab_plain(
		learner->is_observer ? ZAB_INFORMANDACTIVATE : ZAB_COMMITANDACTIVATE, entry->zxid);
	struct buf data;

	buf_init(&data, SIZE_MAX);
	jute_write_long(&data, successor_of(zab));
	if (learner->is_observer)
		buf_append(&data, entry->txn->bytes, entry->txn->size);
	packet.data = buf_bytes(&data);
	zab_send_packet(zab, learner->link, &packet);
	buf_release(&data);
}

void leader_inform_one(struct zab *zab, struct learner *learner, const struct history_entry *entry)
{
	if (zab_is_reconfig(zab, entry->txn))
		commit_reconfig(zab, learner, entry);
	else if (learner->is_observer)
		zab_send_txn(zab, learner->link, ZAB_INFORM, entry->zxid, entry->txn);
	else
		zab_send_txn(zab, learner->link, ZAB_COMMIT, entry->zxid, NULL);
	learner->informed = entry->zxid;
	if (!learner->is_observer)
		return;
	ASSERT(entry->zxid > learner->sent);
	learner->sent = entry->zxid;
}

void leader_inform_all(struct zab *zab, const struct history_entry *entry, bool is_covered)
{
	zab->lead->informed = entry->zxid;
	leader_for_each(zab, learner)
	{
		if (learner->phase != LEARNER_SYNCED || learner->feed.is_behind)
			continue;
		if (is_covered && learner->has_extensions && !learner->is_observer)
			continue;
		leader_inform_one(zab, learner, entry);
		ASSERT(entry->zxid <= learner->sent);
	}
}

void leader_inform(struct zab *zab, zxid_t known_before)
{
	size_t end = history_after(&zab->history, zab->known);

	for (size_t i = history_after(&zab->history, known_before); i < end; i++)
		leader_inform_all(zab, history_at(&zab->history, i), false);
}

/* A PROPOSAL that is not acked for syncLimit ends the connection (LearnerHandler.SyncLimitCheck).
 */
void leader_watch_acks(struct zab *zab, struct learner *learner)
{
	if (learner->is_observer || learner->phase != LEARNER_SYNCED)
		return;
	if (learner->acked >= learner->sent) {
		learner->watched = 0;
	} else if (learner->watched == 0 || learner->acked >= learner->watched) {
		learner->watched = learner->sent;
		learner->watched_until_ms = zab->now_ms + zab_sync_limit_ms(zab);
	}
}

void leader_check_lag(struct zab *zab)
{
	size_t size_max = zab->config.pinned_size_max;

	if (history_size_after(&zab->history, zab->history.base) <= size_max)
		return;
	leader_for_each(zab, learner)
	{
		if (learner->phase == LEARNER_SYNCED && !learner->feed.is_behind &&
		    history_size_after(&zab->history,
				       learner->is_observer ? learner->informed : learner->acked) >
			    size_max)
			leader_drop(zab, learner, LOG_LEVEL_WARN, "is more than %zu bytes behind",
				    size_max);
	}
	zab_trim(zab);
}
