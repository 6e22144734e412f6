#include "replica/quorum/identity.h"

void identity_write(struct buf *buf, const struct identity *identity)
{
	jute_write_long(buf, (int64_t)identity->id);
	jute_write_long(buf, (int64_t)identity->source);
	jute_write_long(buf, identity->restored_zxid);
}

struct identity identity_read(struct jute_reader *reader)
{
	struct identity identity = {0};

	if (reader->error || jute_left(reader) < IDENTITY_SIZE)
		return identity;
	identity.id = (uint64_t)jute_read_long(reader);
	identity.source = (uint64_t)jute_read_long(reader);
	identity.restored_zxid = jute_read_long(reader);
	return identity;
}

/* ---- restored data ---- */

bool identity_is_freshly_restored(const struct identity_holder *holder)
{
	const struct identity *identity = &holder->identity;
	struct standing_traits traits = standing_traits(holder->standing);

	return traits.is_alone && !traits.is_of_ensemble && identity->source != 0 &&
	       identity->id == 0 && holder->logged == identity->restored_zxid;
}

static bool keeps_id(const struct identity_holder *holder)
{
	return standing_traits(holder->standing).keeps_id;
}

/*
 * The same source can be restored again later, after the first ensemble has continued from it. The
 * founder has the highest restored_zxid of its voters, so a higher one is from such a later
 * restore.
 */
bool identity_shares_source(const struct identity_holder *restored,
			    const struct identity_holder *other)
{
	if (!identity_is_freshly_restored(restored) ||
	    other->identity.source != restored->identity.source)
		return false;
	return identity_is_freshly_restored(other) ||
	       (keeps_id(other) &&
		other->identity.restored_zxid >= restored->identity.restored_zxid);
}

bool identity_is_after(const struct identity *identity, zxid_t logged)
{
	return identity->source != 0 && logged > 0 && logged < identity->restored_zxid;
}

/* A copy has no say: any ensemble may replace it, unless that ensemble was restored later. */
static bool keeps_out(const struct identity_holder *restored, const struct identity_holder *other)
{
	if (rights_of(restored->standing, 0).joins_any_ensemble ||
	    identity_shares_source(restored, other) || identity_shares_source(other, restored))
		return false;
	if (identity_is_after(&restored->identity, other->logged))
		return true;
	return identity_is_freshly_restored(restored) && other->logged > 0 &&
	       (other->identity.id != 0 || other->identity.source != 0);
}

/* Every voter promises the founder's epoch before the founder has an ID. */
static bool has_missed_founding(const struct identity_holder *own,
				const struct identity_holder *peer)
{
	return identity_shares_source(own, peer) && keeps_id(peer) &&
	       own->accepted_epoch <= zxid_epoch(peer->identity.restored_zxid);
}

/* ---- IDs ---- */

static bool has_had_data(const struct identity_holder *holder)
{
	return holder->logged != 0 || standing_traits(holder->standing).is_given_up;
}

bool identity_is_binding(const struct identity_holder *holder)
{
	return keeps_id(holder) && has_had_data(holder);
}

/* A founding can fail before a quorum has the ID. A later one then has a higher epoch. */
static bool is_of_failed_founding(const struct identity_holder *holder,
				  const struct identity_holder *other)
{
	return !has_had_data(holder) &&
	       (!has_had_data(other) || holder->current_epoch < other->current_epoch);
}

bool identity_have_different_ids(const struct identity_holder *a, const struct identity_holder *b)
{
	return keeps_id(a) && keeps_id(b) && a->identity.id != 0 && b->identity.id != 0 &&
	       a->identity.id != b->identity.id && !is_of_failed_founding(a, b) &&
	       !is_of_failed_founding(b, a);
}

enum identity_conflict identity_compare(const struct identity_holder *own,
					const struct identity_holder *peer)
{
	if (standing_traits(own->standing).is_blank || standing_traits(peer->standing).is_blank)
		return IDENTITY_NO_CONFLICT;
	if (keeps_out(own, peer) || has_missed_founding(own, peer))
		return IDENTITY_PEER_NOT_RESTORED;
	if (keeps_out(peer, own))
		return IDENTITY_PEER_RESTORED;
	return identity_have_different_ids(own, peer) ? IDENTITY_OTHER_ENSEMBLE
						      : IDENTITY_NO_CONFLICT;
}
