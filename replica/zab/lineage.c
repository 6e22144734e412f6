#include "replica/zab/lineage.h"

#include "replica/zab/election_votes.h"
#include "replica/zab/self.h"
#include "replica/zab/zab_impl.h"

bool zab_has_source_of(const struct zab *zab, const struct election_disk *disk)
{
	struct identity_holder own = zab_own_holder(zab);
	struct identity_holder peer = election_holder_of(disk);

	return identity_shares_source(&peer, &own);
}

bool zab_find_mark(const struct zab *zab, zxid_t zxid, struct mark *ret_mark)
{
	const struct mark *mark = marks_find(&zab->storing.marks, zxid);
	size_t after = history_after(&zab->history, zxid);
	const struct history_entry *entry = after > 0 ? history_at(&zab->history, after - 1) : NULL;

	if (entry && entry->zxid == zxid)
		*ret_mark = mark_of(zxid, entry->txn);
	else if (mark)
		*ret_mark = *mark;
	else
		return false;
	return true;
}

enum marks_relation zab_compare_mark(const struct zab *zab, const struct mark *mark)
{
	struct mark own;

	if (!zab_find_mark(zab, mark->zxid, &own))
		return MARKS_UNKNOWN;
	return own.hash == mark->hash ? MARKS_SAME : MARKS_DIFFER;
}

/*
 * Where what was written alone ends, and who has that goes on from, stays known. The last
 * transaction of any other leader tells nothing later, but as the base of this server's log: nobody
 * else may know it.
 */
static bool is_lasting(const struct zab *zab, const struct election_disk *leader,
		       const struct mark *mark)
{
	return mark->zxid != leader->logged || zxid_counter(mark->zxid) == 1 ||
	       standing_traits(leader->standing).is_alone ||
	       (zab->storing.is_staging && mark->zxid == zab->storing.staged.base);
}

bool zab_has_our_end(const struct zab *zab, const struct election_disk *disk)
{
	const struct mark *end = marks_find(&disk->marks, zab->durable.logged);
	struct identity_holder own = zab_own_holder(zab);
	struct identity_holder peer = election_holder_of(disk);

	if (identity_is_freshly_restored(&own))
		return identity_shares_source(&own, &peer);
	return end && zab_compare_mark(zab, end) == MARKS_SAME;
}

/*
 * Without a log, as after an import, the tree tells who has the same data. Where others have a log
 * of that, it seems to be another; but nothing could show that it is not.
 */
void zab_mark_end(struct zab *zab)
{
	struct mark end = {.zxid = zab->durable.tree, .hash = zab->durable.first_digest};

	if (zab_find_mark(zab, zab->durable.logged, &end) ||
	    (zab->durable.logged == zab->durable.tree && zab->durable.first_digest != 0))
		marks_add(&zab->storing.marks, &end);
}

void zab_take_over_marks(struct zab *zab, int64_t leader)
{
	const struct election_peer *peer = election_find_peer(&zab->election, leader);
	bool is_claimed = peer && peer->disk.is_claimed;
	bool was_member = zab_traits(zab).keeps_id && !zab_traits(zab).is_alone;
	struct marks marks = {0};

	/* What a SNAP replaces was a member's, and so of this history; or it was not. */
	if (!zab->storing.is_staging || (was_member && !is_claimed))
		marks = zab->storing.marks;
	for (size_t i = 0; is_claimed && i < peer->disk.marks.count; i++) {
		const struct mark *mark = &peer->disk.marks.marks[i];

		if (is_lasting(zab, &peer->disk, mark) && mark->zxid <= zab_appended(zab))
			marks_add(&marks, mark);
	}
	for (size_t i = 0; zab->storing.is_staging && i < zab->storing.staged.count; i++) {
		const struct history_entry *entry = history_at(&zab->storing.staged, i);
		struct mark mark = mark_of(entry->zxid, entry->txn);

		if (zxid_counter(entry->zxid) == 1)
			marks_add(&marks, &mark);
	}
	zab->storing.marks = marks;
	zab->storing.identity = zab->follow->identity;
}
