#include "replica/zab/announce.h"

#include "replica/zab/action.h"
#include "replica/zab/candidacy.h"
#include "replica/zab/digests.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/view_exchange.h"
#include "replica/zab/zab_impl.h"

void zab_take_role(struct zab *zab, enum zab_state state, uint32_t epoch, bool is_serving)
{
	struct zab_action *action = zab_emit(zab, ZAB_ROLE, NULL);

	action->state = state;
	action->epoch = epoch;
	action->is_serving = is_serving;
	action->sid = zab->looking.appointed;
	action->is_master =
		is_serving && state == ZAB_OBSERVING && zab->follow->leader != zab->vote.leader;
	action->has_lease = heartbeat_is_active(zab);
	action->has_keeper_writes = heartbeat_has_keeper_writes(zab);
	action->has_readers = zab->follow && zab->follow->has_readers;
	action->moves_since = zab->moves_since;
	zab->is_serving = is_serving;
	digests_note_role(zab);
	view_note_role(zab);
}

void zab_serve(struct zab *zab, uint32_t epoch)
{
	zab->strangers.has_said_kept_out = false;
	zab->misdirection.miss_count = 0;
	zab->looking.has_said_withdrawn = false;
	candidacy_succeed(&zab->election.candidacy, zab->vote.leader);
	/* Else servers that restart may never agree with those that didn't. */
	if (!MUTATES(zab, ZAB_MUTATION_STALE_VOTE)) {
		zab->vote.peer_epoch = epoch;
		election_settle(&zab->election, zab->state, zab->vote);
	}
	zab_take_role(zab, zab->state, epoch, true);
}
