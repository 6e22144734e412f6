#include "replica/zab/suspect.h"

#include "replica/zab/action.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"

void suspect_begin(struct zab *zab, const char *why, zxid_t zxid)
{
	zab->suspect = SUSPECT_DRAINING;
	zab->dispute.is_on_probation = true;
	zab_leave(zab, LOG_LEVEL_ERROR,
		  "digest mismatch: %s at 0x%llx, so this server does not serve until it has saved "
		  "and replaced its own",
		  why, (unsigned long long)zxid);
}

bool suspect_may_elect(struct zab *zab)
{
	if (zab->suspect == SUSPECT_DRAINING) {
		zab->suspect = SUSPECT_SAVING;
		(void)zab_emit(zab, ZAB_SAVE_TREE, NULL); /* it has no fields */
	}
	if (zab_is_suspect(zab)) {
		/* An appointment does not say where the leader's log ends. */
		zab->looking.appointed = ZAB_NOBODY;
		zab->looking.is_handed_over = false;
	}
	return zab->suspect != SUSPECT_SAVING;
}

void suspect_note_saved(struct zab *zab)
{
	ASSERT(zab->suspect == SUSPECT_SAVING);
	zab->suspect = SUSPECT_WAITING;
}

/*
 * A suspect refuses data that lacks a transaction that it has delivered. The exception is a suspect
 * that has delivered nothing since a snapshot: Apache's snapshots can hold uncommitted changes.
 */
bool suspect_may_install(struct zab *zab)
{
	if (!zab_is_suspect(zab) || zab->delivered == zab->durable.base ||
	    zab_appended(zab) >= zab->delivered)
		return true;
	zab_leave(zab, LOG_LEVEL_ERROR,
		  "the data of server %lld ends at 0x%llx, but 0x%llx was committed: it is refused",
		  (long long)zab->follow->leader, (unsigned long long)zab_appended(zab),
		  (unsigned long long)zab->delivered);
	return false;
}

/*
 * The log may lack the end of an earlier epoch. Within an epoch, the counters prove it whole.
 * Apache's server stores the new epoch before the transactions, and would lead without them.
 */
bool suspect_may_send_log(const struct zab *zab, const struct learner *learner)
{
	if (!zab_is_suspect(zab) || learner->last_zxid == zab->lead->history)
		return true;
	return learner->has_extensions && learner->last_zxid > 0 &&
	       zxid_epoch(learner->last_zxid) >= zxid_epoch(zab->lead->history);
}
