#include "replica/zab/strangers.h"

#include "replica/zab/action.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/lineage.h"
#include "replica/zab/self.h"
#include "replica/zab/zab_impl.h"
#include "src/base/mem.h"

struct zab_stranger *strangers_find(const struct zab *zab, int64_t sid)
{
	for (size_t i = 0; i < zab->strangers.count; i++)
		if (zab->strangers.items[i].sid == sid)
			return &zab->strangers.items[i];
	return NULL;
}

void strangers_remember(struct zab *zab, const struct zab_stranger *stranger)
{
	struct zab_stranger *known = strangers_find(zab, stranger->sid);

	if (!known) {
		zab->strangers.items =
			mem_realloc(zab->strangers.items,
				    (zab->strangers.count + 1) * sizeof(*zab->strangers.items));
		known = &zab->strangers.items[zab->strangers.count++];
	}
	*known = *stranger;
}

void strangers_forget(struct zab *zab, int64_t sid)
{
	struct zab_stranger *known = strangers_find(zab, sid);

	if (known)
		*known = zab->strangers.items[--zab->strangers.count];
}

bool zab_is_stranger(const struct zab *zab, int64_t sid)
{
	return strangers_find(zab, sid) != NULL;
}

bool zab_has_readable_data(const struct zab *zab)
{
	for (size_t i = 0; i < zab->strangers.count; i++)
		if (zab->strangers.items[i].is_restored)
			return false;
	for (size_t i = 0; zab_traits(zab).is_blank && i < zab->election.peer_count; i++)
		if (zab->election.peers[i].disk.logged > 0 ||
		    zab->election.peers[i].is_unsupported ||
		    standing_traits(zab->election.peers[i].disk.standing).is_given_up)
			return false;
	return zab_rights(zab).serve != RIGHTS_NEVER_SERVES;
}

/* False: the log already says that this server stays out with its data of that epoch. */
static bool is_newly_kept_out(struct zab *zab, int64_t sid, int64_t its_epoch)
{
	const struct zab_stranger *known = strangers_find(zab, sid);

	if (known && known->is_kept_out && known->its_epoch == its_epoch)
		return false;
	strangers_remember(zab, &(struct zab_stranger){
					.sid = sid, .is_kept_out = true, .its_epoch = its_epoch});
	return true;
}

void zab_keep_out(struct zab *zab, int64_t sid)
{
	const struct election_disk *disk = &election_find_peer(&zab->election, sid)->disk;

	if (!is_newly_kept_out(zab, sid, disk->current_epoch))
		return;
	if (standing_traits(disk->standing).is_alone)
		zab_log(zab, LOG_LEVEL_WARN,
			"server %lld has data that it wrote without an ensemble, and that this one "
			"doesn't have: it stays out. " ZAB_STRANGER_ADVICE,
			(long long)sid);
	else
		zab_log(zab, LOG_LEVEL_WARN,
			"server %lld has data of epoch %lld, which this ensemble, in epoch %u, "
			"never had: it stays out. " ZAB_STRANGER_ADVICE,
			(long long)sid, (long long)disk->current_epoch, zab->lead->epoch);
}

/* Observers and Apache's servers show their old data only in ACKEPOCH. */
bool zab_keeps_out_older(struct zab *zab, int64_t sid, zxid_t zxid)
{
	const struct election_peer *peer = election_find_peer(&zab->election, sid);

	if (!identity_is_after(&zab->lead->identity, zxid) ||
	    (peer && zab_has_source_of(zab, &peer->disk)) ||
	    MUTATES(zab, ZAB_MUTATION_IGNORE_MARKS))
		return false;
	if (members_find(&zab->committed_members, sid) &&
	    is_newly_kept_out(zab, sid, zxid_epoch(zxid)))
		zab_log(zab, LOG_LEVEL_WARN,
			"server %lld has data up to zxid 0x%llx, from before this ensemble was "
			"restored or recovered: it stays out. " ZAB_STRANGER_ADVICE,
			(long long)sid, (unsigned long long)zxid);
	return true;
}
