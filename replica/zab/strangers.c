/*
 * Disks of another ensemble: an old one that comes back to servers that were begun anew,
 * a standalone's data beside that of others. Nothing here decides which is right; the
 * log on both sides tells the operator, who has to choose.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "replica/zab/election_votes.h"
#include "replica/zab/zab_impl.h"
#include "src/base/mem.h"

/* ---- who is one ---- */

static struct zab_stranger *find(const struct zab *zab, int64_t sid)
{
	for (size_t i = 0; i < zab->stranger_count; i++)
		if (zab->strangers[i].sid == sid)
			return &zab->strangers[i];
	return NULL;
}

static void remember(struct zab *zab, const struct zab_stranger *stranger)
{
	struct zab_stranger *known = find(zab, stranger->sid);

	if (!known) {
		zab->strangers = mem_realloc(zab->strangers,
					     (zab->stranger_count + 1) * sizeof(*zab->strangers));
		known = &zab->strangers[zab->stranger_count++];
	}
	*known = *stranger;
}

static void forget(struct zab *zab, int64_t sid)
{
	struct zab_stranger *known = find(zab, sid);

	if (known)
		*known = zab->strangers[--zab->stranger_count];
}

bool zab_is_stranger(const struct zab *zab, int64_t sid)
{
	return find(zab, sid) != NULL;
}

const char *zab_line_of(const struct zab *zab, int64_t sid)
{
	const struct member *member = members_find(zab_newest_members(zab), sid);

	if (!member)
		member = members_find(&zab->committed_members, sid);
	return member ? member->address : "(removed)";
}

bool zab_has_readable_data(const struct zab *zab)
{
	for (size_t i = 0; i < zab->stranger_count; i++)
		if (zab->strangers[i].is_restored)
			return false;
	for (size_t i = 0; zab_traits(zab).is_blank && i < zab->election.peer_count; i++)
		if (zab->election.peers[i].disk.logged > 0 ||
		    standing_traits(zab->election.peers[i].disk.standing).is_given_up)
			return false;
	return zab_rights(zab).serve != RIGHTS_NEVER_SERVES;
}

/* ---- identities ---- */

struct identity_holder zab_own_holder(const struct zab *zab)
{
	return (struct identity_holder){
		.identity = zab->identity,
		.standing = zab->standing,
		.accepted_epoch = zab->accepted_epoch,
		.current_epoch = zab->current_epoch,
		.logged = zab->logged,
	};
}

bool zab_has_source_of(const struct zab *zab, const struct election_disk *disk)
{
	struct identity_holder own = zab_own_holder(zab);
	struct identity_holder peer = election_holder_of(disk);

	return identity_shares_source(&peer, &own);
}

/* ---- marks ---- */

static bool find_mark(const struct zab *zab, zxid_t zxid, struct mark *ret_mark)
{
	const struct mark *mark = marks_find(&zab->marks, zxid);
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

	if (!find_mark(zab, mark->zxid, &own))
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
	       (zab->is_staging && mark->zxid == zab->staged.base);
}

bool zab_has_our_end(const struct zab *zab, const struct election_disk *disk)
{
	const struct mark *end = marks_find(&disk->marks, zab->logged);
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
	struct mark end = {.zxid = zab->tree, .hash = zab->digest};

	if (find_mark(zab, zab->logged, &end) || (zab->logged == zab->tree && zab->digest != 0))
		marks_add(&zab->marks, &end);
}

void zab_take_over_marks(struct zab *zab, int64_t leader)
{
	const struct election_peer *peer = election_find_peer(&zab->election, leader);
	bool is_claimed = peer && peer->disk.is_claimed;
	bool was_member = zab_traits(zab).keeps_id && !zab_traits(zab).is_alone;
	struct marks marks = {0};

	/* What a SNAP replaces was a member's, and so of this history; or it was not. */
	if (!zab->is_staging || (was_member && !is_claimed))
		marks = zab->marks;
	for (size_t i = 0; is_claimed && i < peer->disk.marks.count; i++) {
		const struct mark *mark = &peer->disk.marks.marks[i];

		if (is_lasting(zab, &peer->disk, mark) && mark->zxid <= zab_appended(zab))
			marks_add(&marks, mark);
	}
	for (size_t i = 0; zab->is_staging && i < zab->staged.count; i++) {
		const struct history_entry *entry = history_at(&zab->staged, i);
		struct mark mark = mark_of(entry->zxid, entry->txn);

		if (zxid_counter(entry->zxid) == 1)
			marks_add(&marks, &mark);
	}
	zab->marks = marks;
	zab->next_identity = zab->follow.identity;
}

void zab_store_marks(struct zab *zab)
{
	if (zab->has_new_mark && zab->may_deliver && zab->pending_count == 0)
		zab_set_epochs(zab, zab->accepted_epoch, zab->current_epoch, zab->standing);
}

/* ---- what this server says ---- */

static enum claim_part part_of(const struct election *election)
{
	if (election->right == ELECTION_BEGINS)
		return CLAIM_BEGINS;
	return election->waits_for_data && !election->may_bootstrap ? CLAIM_WAITS : CLAIM_FORMS;
}

void zab_write_claim(const struct zab *zab, int64_t sid, struct buf *buf)
{
	const struct zab_stranger *stranger = find(zab, sid);
	const struct election_peer *peer = election_find_peer(&zab->election, sid);
	struct claim claim = {
		.standing = zab->standing,
		.part = part_of(&zab->election),
		.accepted_epoch = zab->accepted_epoch,
		.current_epoch = zab->current_epoch,
		.logged = zab_traits(zab).is_blank ? 0 : zab->logged,
		.version = bytes_of_text(zab->config.version),
		.process_id = destination_own_process(zab),
	};
	struct mark own;

	if (!zab_traits(zab).is_blank) {
		claim.marks = zab->marks;
		claim.identity = zab->identity;
		claim.voter_sets = zab->voter_sets;
		if (find_mark(zab, zab->logged, &own))
			marks_add(&claim.marks, &own);
	}
	/* What tells the two apart, so that the other side sees it, too; or that they are one. */
	if (stranger && find_mark(zab, stranger->mark.zxid, &own))
		marks_add(&claim.marks, &own);
	if (peer && standing_traits(peer->disk.standing).is_alone &&
	    find_mark(zab, peer->disk.logged, &own))
		marks_add(&claim.marks, &own);
	claim_write(buf, &claim);
}

/* ---- what others say ---- */

static bool claims(const struct claim *claim, const struct mark *mark)
{
	const struct mark *claimed = marks_find(&claim->marks, mark->zxid);

	return claimed && claimed->hash == mark->hash;
}

/*
 * False: nothing tells them apart. A copy is replaced by whatever history its ensemble has. Two
 * servers that have written alone are one history only if that can be seen.
 */
static bool is_other_history(const struct zab *zab, const struct claim *claim,
			     struct mark *ret_mark)
{
	struct standing_traits own = zab_traits(zab), its = standing_traits(claim->standing);
	bool is_same = false;

	if (own.may_lack_writes || its.may_lack_writes || own.is_blank || its.is_blank)
		return false;
	for (size_t i = 0; i < claim->marks.count; i++) {
		const struct mark *mark = &claim->marks.marks[i];
		enum marks_relation relation = zab_compare_mark(zab, mark);

		is_same = is_same || relation == MARKS_SAME;
		if (relation != MARKS_DIFFER)
			continue;
		*ret_mark = *mark;
		return true;
	}
	*ret_mark = (struct mark){0};
	return own.is_alone && its.is_alone && !is_same;
}

static void say_other_history(struct zab *zab, const struct zab_stranger *stranger,
			      enum identity_conflict conflict)
{
	static const char *const reasons[] = {
		[IDENTITY_OTHER_ENSEMBLE] = "it belongs to another ensemble",
		[IDENTITY_PEER_NOT_RESTORED] = "this server's data comes from a restore or "
					       "recovery, and its data does not "
					       "come from the same",
		[IDENTITY_PEER_RESTORED] = "its data comes from a restore or recovery, and this "
					   "server's data does not come from the same",
	};
	long long sid = stranger->sid;

	if (conflict != IDENTITY_PEER_RESTORED && conflict != IDENTITY_PEER_NOT_RESTORED)
		zab_log(zab, LOG_LEVEL_WARN,
			"the data of server %lld is foreign. Before you change any data, check "
			"that server.%lld=%s is right, and that no other ensemble uses this "
			"server's address",
			sid, sid, zab_line_of(zab, sid));
	if (conflict != IDENTITY_NO_CONFLICT)
		zab_log(zab, LOG_LEVEL_WARN,
			"server %lld has another history than this server: %s. Neither follows the "
			"other or counts its votes. " ZAB_STRANGER_ADVICE,
			sid, reasons[conflict]);
	else if (stranger->mark.zxid != 0)
		zab_log(zab, LOG_LEVEL_WARN,
			"server %lld has another history than this server: its transaction 0x%llx "
			"is different. Neither follows the other or counts its "
			"votes. " ZAB_STRANGER_ADVICE,
			sid, (unsigned long long)stranger->mark.zxid);
	else
		zab_log(zab, LOG_LEVEL_WARN,
			"server %lld has data that was written without an ensemble, as this server "
			"has, and nothing shows that it is the same. " ZAB_STRANGER_ADVICE,
			sid);
}

/* A foreign server and the member with its number take the election connection in turn. */
static bool is_new_process(struct zab *zab, int64_t sid, const struct claim *claim)
{
	struct contact *contact = contacts_edit(zab, sid);

	if (!contact || claim->process_id == 0)
		return true;
	if (contact->foreign_process == claim->process_id)
		return false;
	contact->foreign_process = claim->process_id;
	return true;
}

bool zab_judge(void *data, int64_t sid, const struct claim *claim)
{
	struct zab *zab = data;
	const struct zab_stranger *known = find(zab, sid);
	struct zab_stranger stranger = {.sid = sid};
	const struct identity_holder own = zab_own_holder(zab);
	const struct identity_holder peer = {
		.identity = claim->identity,
		.standing = claim->standing,
		.current_epoch = claim->current_epoch,
		.logged = claim->logged,
	};
	enum identity_conflict conflict = identity_compare(&own, &peer);
	bool is_same_source =
		identity_shares_source(&own, &peer) || identity_shares_source(&peer, &own);

	if (MUTATES(zab, ZAB_MUTATION_IGNORE_MARKS))
		return false;
	if (conflict == IDENTITY_NO_CONFLICT &&
	    (is_same_source || !is_other_history(zab, claim, &stranger.mark))) {
		/* What told them apart may be gone from memory; or the own history was replaced. */
		if (known && known->mark.zxid != 0 && claims(claim, &known->mark) &&
		    zab_compare_mark(zab, &known->mark) != MARKS_SAME)
			return true;
		if (known && !(known->is_kept_out && known->its_epoch == claim->current_epoch))
			forget(zab, sid);
		return false;
	}
	if (known && !known->is_kept_out)
		return true;
	stranger.is_restored = conflict == IDENTITY_PEER_RESTORED;
	remember(zab, &stranger);
	if (is_new_process(zab, sid, claim))
		say_other_history(zab, &stranger, conflict);
	return true;
}

/* False: the log already says that this server stays out with its data of that epoch. */
static bool is_newly_kept_out(struct zab *zab, int64_t sid, int64_t its_epoch)
{
	const struct zab_stranger *known = find(zab, sid);

	if (known && known->is_kept_out && known->its_epoch == its_epoch)
		return false;
	remember(zab,
		 &(struct zab_stranger){.sid = sid, .is_kept_out = true, .its_epoch = its_epoch});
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
			(long long)sid, (long long)disk->current_epoch, zab->lead.epoch);
}

/* Observers, Apache's servers and earlier versions show their old data only in ACKEPOCH. */
bool zab_keeps_out_older(struct zab *zab, int64_t sid, zxid_t zxid)
{
	const struct election_peer *peer = election_find_peer(&zab->election, sid);

	if (!identity_is_after(&zab->lead.identity, zxid) ||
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
