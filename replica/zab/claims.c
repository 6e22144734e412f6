#include "replica/zab/claims.h"

#include "replica/zab/action.h"
#include "replica/zab/contacts.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/lineage.h"
#include "replica/zab/quorum.h"
#include "replica/zab/self.h"
#include "replica/zab/strangers.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"

/* ---- what this server says ---- */

static enum claim_part part_of(const struct election *election)
{
	if (election->right == ELECTION_BEGINS)
		return CLAIM_BEGINS;
	return election->waits_for_data && !election->may_bootstrap ? CLAIM_WAITS : CLAIM_FORMS;
}

static void write_claim(const struct zab *zab, int64_t sid, struct buf *buf)
{
	const struct zab_stranger *stranger = strangers_find(zab, sid);
	const struct election_peer *peer = election_find_peer(&zab->election, sid);
	struct claim claim = {
		.standing = zab->durable.standing,
		.part = part_of(&zab->election),
		.accepted_epoch = zab->durable.accepted_epoch,
		.current_epoch = zab->durable.current_epoch,
		.logged = zab_traits(zab).is_blank ? 0 : zab->durable.logged,
		.version = bytes_of_text(zab->config.version),
		.process_id = zab_own_process(zab),
		.has_grants = zab->config.has_grants,
	};
	struct mark own;

	if (!zab_traits(zab).is_blank) {
		claim.marks = zab->storing.marks;
		claim.identity = zab->durable.identity;
		claim.voter_sets = zab->storing.voter_sets;
		if (zab_find_mark(zab, zab->durable.logged, &own))
			marks_add(&claim.marks, &own);
	}
	/* What tells the two apart, so that the other side sees it, too; or that they are one. */
	if (stranger && zab_find_mark(zab, stranger->mark.zxid, &own))
		marks_add(&claim.marks, &own);
	if (peer && standing_traits(peer->disk.standing).is_alone &&
	    zab_find_mark(zab, peer->disk.logged, &own))
		marks_add(&claim.marks, &own);
	claim_write(buf, &claim);
}

void claims_notify(void *data, int64_t sid, struct bytes bytes)
{
	struct zab *zab = data;
	struct zab_action *action;
	struct blob *owned;

	buf_reset(&zab->scratch);
	buf_append(&zab->scratch, bytes.data, bytes_size(bytes));
	write_claim(zab, sid, &zab->scratch);
	ASSERT(zab->scratch.error == 0);
	owned = blob_new(buf_bytes(&zab->scratch));
	action = zab_emit(zab, ZAB_NOTIFY, owned);
	action->sid = sid;
	action->is_doubted = election_doubts(&zab->election, sid);
	action->bytes = blob_bytes(owned);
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

	if (zab_rights(zab).joins_any_ensemble || rights_of(claim->standing, 0).joins_any_ensemble)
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

bool claims_judge(void *data, int64_t sid, const struct claim *claim)
{
	struct zab *zab = data;
	const struct zab_stranger *known = strangers_find(zab, sid);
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
			strangers_forget(zab, sid);
		return false;
	}
	if (known && !known->is_kept_out)
		return true;
	stranger.is_restored = conflict == IDENTITY_PEER_RESTORED;
	strangers_remember(zab, &stranger);
	if (is_new_process(zab, sid, claim))
		say_other_history(zab, &stranger, conflict);
	return true;
}
