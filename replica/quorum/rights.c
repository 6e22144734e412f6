/*
 * Each row names only the rights that differ from a sound member's. The quotations are from
 * GUARANTEES in zkfsd(8).
 */
#include "replica/quorum/rights.h"

#include "src/base/assert.h"
#include "src/base/number.h"

static const struct {
	struct standing_traits traits;
	struct rights rights;
} by_standing[] = {
	/* Any two quorums share a member, and that member has kept its log and its promises. */
	[ZAB_MEMBER] = {{.is_confirmed = true,
			 .is_members = true,
			 .is_of_ensemble = true,
			 .keeps_id = true,
			 .is_expendable = true},
			{.group = RIGHTS_GROUP_VOTING}},

	/*
	 * The disk may have replaced one that held acknowledged writes. With its vote, a minority
	 * that lacks them could elect a leader. "No acknowledged write is lost if they restart
	 * empty".
	 */
	[ZAB_EMPTY] = {{.is_blank = true, .is_expendable = true},
		       {.vote = RIGHTS_VOTES_IN_FORMATION,
			.count = RIGHTS_COUNTS_IN_FORMATION,
			.serve = RIGHTS_SERVES_READ_ONLY,
			.overwrite = RIGHTS_OVERWRITTEN_FREELY,
			.group = RIGHTS_GROUP_EMPTY,
			.joins_any_ensemble = true}},

	/*
	 * Its zxids say nothing about an ensemble's history, so they must win no election. But it
	 * may have the only copy of acknowledged writes.
	 */
	[ZAB_ALONE] = {{.is_alone = true},
		       {.vote = RIGHTS_VOTES_IN_FORMATION,
			.count = RIGHTS_COUNTS_IN_FORMATION,
			.serve = RIGHTS_SERVES_READ_ONLY,
			.overwrite = RIGHTS_NEVER_OVERWRITTEN,
			.group = RIGHTS_GROUP_UNCONFIRMED,
			.data = "was written without an ensemble"}},

	/* The same holds until a quorum has stored that data. */
	[ZAB_FORMING] = {{.is_alone = true, .is_of_ensemble = true, .keeps_id = true},
			 {.vote = RIGHTS_VOTES_IN_FORMATION,
			  .count = RIGHTS_COUNTS_IN_FORMATION,
			  .serve = RIGHTS_SERVES_READ_ONLY,
			  .overwrite = RIGHTS_NEVER_OVERWRITTEN,
			  .group = RIGHTS_GROUP_UNCONFIRMED,
			  .data = "was written without an ensemble"}},

	/*
	 * It may lack writes that this server has acknowledged, like an empty disk. It may also be
	 * a copy of another history, so no transaction is appended to it.
	 */
	[ZAB_COPY] = {{.may_lack_writes = true},
		      {.vote = RIGHTS_VOTES_IN_FORMATION,
		       .count = RIGHTS_COUNTS_IN_FORMATION,
		       .serve = RIGHTS_SERVES_READ_ONLY,
		       .overwrite = RIGHTS_OVERWRITTEN_FREELY,
		       .needs_snapshot = true,
		       .group = RIGHTS_GROUP_UNCONFIRMED,
		       .data = "is a copy, or may lack its last transactions",
		       .joins_any_ensemble = true}},

	/*
	 * Its damaged files may hold the last copy of a write, so even all voters together must not
	 * go on without it. "A member that cannot load its data gets it from the others, and does
	 * not vote meanwhile. Without an undamaged quorum, the ensemble does not serve."
	 */
	[ZAB_DAMAGED] = {{.is_given_up = true, .keeps_id = true, .is_expendable = true},
			 {.vote = RIGHTS_NEVER_VOTES,
			  .count = RIGHTS_NEVER_COUNTS,
			  .serve = RIGHTS_NEVER_SERVES,
			  .send = RIGHTS_NEVER_SENDS,
			  .overwrite = RIGHTS_OVERWRITTEN_FREELY,
			  .needs_snapshot = true,
			  .group = RIGHTS_GROUP_DAMAGED}},

	/*
	 * An old copy may lack writes that this server has acknowledged, like an empty disk. What
	 * it does have is a member's history, which needs no snapshot.
	 */
	[ZAB_MOVED] = {{.is_members = true,
			.may_be_old = true,
			.is_of_ensemble = true,
			.keeps_id = true,
			.is_expendable = true},
		       {.vote = RIGHTS_VOTES_IN_FORMATION,
			.count = RIGHTS_COUNTS_IN_FORMATION,
			.serve = RIGHTS_SERVES_READ_ONLY,
			.group = RIGHTS_GROUP_MOVED}},

	/* Its missing log may hold the last copy of a write, as damaged files may. */
	[ZAB_LOGLESS] =
		{{.is_members = true, .lacks_log = true, .keeps_id = true, .is_expendable = true},
		 {.vote = RIGHTS_NEVER_VOTES,
		  .count = RIGHTS_NEVER_COUNTS,
		  .serve = RIGHTS_NEVER_SERVES,
		  .send = RIGHTS_NEVER_SENDS,
		  .overwrite = RIGHTS_OVERWRITTEN_FREELY,
		  .needs_snapshot = true,
		  .group = RIGHTS_GROUP_LOGLESS}},
};

static const struct {
	enum rights_condition condition;
	struct rights rights;
} by_condition[] = {
	/*
	 * The dropped commit was probably never acknowledged, but damage looks the same. "A member
	 * that finds a torn commit therefore votes five to ten seconds later if a voter is
	 * missing."
	 */
	{RIGHTS_TORN_LOG, {.vote = RIGHTS_VOTES_LATE}},

	/* It has lost nothing, but the same synchronization would fail again. */
	{RIGHTS_BROKEN_LOG, {.needs_snapshot = true}},

	/* Its tree may be the right one, although it serves under a leader with another. */
	{RIGHTS_ONCE_DISPUTED, {.overwrite = RIGHTS_OVERWRITTEN_AFTER_SAVING}},

	/*
	 * In the next two rows, it is not known which tree is right. The server keeps serving, but
	 * neither loses its tree nor spreads it.
	 */
	{RIGHTS_CONTRADICTED,
	 {.stand = RIGHTS_STANDS_SECOND,
	  .send = RIGHTS_SENDS_UNTIL_SERVING,
	  .overwrite = RIGHTS_OVERWRITTEN_AFTER_SAVING}},
	{RIGHTS_DISPUTED,
	 {.stand = RIGHTS_STANDS_SECOND,
	  .send = RIGHTS_SENDS_TO_EMPTY,
	  .overwrite = RIGHTS_OVERWRITTEN_AFTER_SAVING}},

	/*
	 * It has kept the end of its log and its promises, so it votes. It asks for a snapshot, so
	 * the leader can't compare their logs, and it does that itself. It has saved its tree
	 * before the election. "The server does not serve damaged data, or pass it on in a
	 * snapshot". If all voters are there and none has a better tree, an elected suspect stops
	 * being one (zab/suspect.h).
	 */
	{RIGHTS_SUSPECT,
	 {.stand = RIGHTS_STANDS_LAST,
	  .count = RIGHTS_COUNTS_FOR_NEWER,
	  .serve = RIGHTS_NEVER_SERVES,
	  .send = RIGHTS_NEVER_SENDS,
	  .overwrite = RIGHTS_OVERWRITTEN_FREELY,
	  .needs_snapshot = true}},

	/*
	 * Either side may have the only copy of some data, and only the operator can choose. Status
	 * and a formation ask this row. The rest of it holds because the election does not hear
	 * such a peer (zab/claims.h), and a leader drops its link (zab/leader_handshake.c).
	 */
	{RIGHTS_FOREIGN,
	 {.vote = RIGHTS_NEVER_VOTES,
	  .count = RIGHTS_NEVER_COUNTS,
	  .overwrite = RIGHTS_NEVER_OVERWRITTEN,
	  .group = RIGHTS_GROUP_FOREIGN}},

	/* Nothing is known of its data, so it is treated like that of another history. */
	{RIGHTS_UNSUPPORTED,
	 {.vote = RIGHTS_NEVER_VOTES,
	  .count = RIGHTS_NEVER_COUNTS,
	  .overwrite = RIGHTS_NEVER_OVERWRITTEN,
	  .group = RIGHTS_GROUP_UNSUPPORTED}},
};

static const struct rights_words words[] = {
	[RIGHTS_GROUP_VOTING] = {ENSEMBLE_LOOKING, NULL, NULL},
	[RIGHTS_GROUP_EMPTY] = {ENSEMBLE_EMPTY, "Empty, without a vote", NULL},
	[RIGHTS_GROUP_UNCONFIRMED] = {ENSEMBLE_UNCONFIRMED, "With data but without a vote", NULL},
	[RIGHTS_GROUP_MOVED] = {ENSEMBLE_UNCONFIRMED, "Copied or moved, without a vote", NULL},
	[RIGHTS_GROUP_LOGLESS] = {ENSEMBLE_UNCONFIRMED, "Log missing", "lacks its log"},
	[RIGHTS_GROUP_DAMAGED] = {ENSEMBLE_DAMAGED, "Damaged", "has damaged data"},
	[RIGHTS_GROUP_FOREIGN] = {ENSEMBLE_FOREIGN, "With another history", "has another history"},
	[RIGHTS_GROUP_UNSUPPORTED] = {ENSEMBLE_UNSUPPORTED, "Of an unsupported release",
				      "runs an unsupported release"},
};

static_assert(sizeof(by_standing) / sizeof(by_standing[0]) == STANDING_COUNT,
	      "each standing has a row");
static_assert(sizeof(by_condition) / sizeof(by_condition[0]) == RIGHTS_CONDITION_COUNT,
	      "each condition has a row");
static_assert(sizeof(words) / sizeof(words[0]) == RIGHTS_GROUP_COUNT, "each group has its words");

static void apply_row(struct rights *rights, const struct rights *row)
{
	rights->vote = number_max(rights->vote, row->vote);
	rights->stand = number_max(rights->stand, row->stand);
	rights->count = number_max(rights->count, row->count);
	rights->serve = number_max(rights->serve, row->serve);
	rights->send = number_max(rights->send, row->send);
	rights->overwrite = number_max(rights->overwrite, row->overwrite);
	rights->needs_snapshot = rights->needs_snapshot || row->needs_snapshot;
	rights->group = number_max(rights->group, row->group);
}

struct rights rights_of(enum zab_standing standing, unsigned conditions)
{
	struct rights rights;

	ASSERT(standing_is_valid(standing));
	rights = by_standing[standing].rights;
	for (size_t i = 0; i < RIGHTS_CONDITION_COUNT; i++)
		if (conditions & by_condition[i].condition)
			apply_row(&rights, &by_condition[i].rights);
	return rights;
}

bool rights_has_vote(enum zab_standing standing)
{
	return rights_of(standing, 0).vote == RIGHTS_VOTES;
}

struct standing_traits standing_traits(int64_t standing)
{
	return standing_is_valid(standing) ? by_standing[standing].traits
					   : (struct standing_traits){0};
}

struct rights_words rights_words(enum rights_group group)
{
	return words[group];
}
