#include "replica/zab/handover_obstacles.h"

#include "replica/zab/lead.h"
#include "replica/zab/quorum.h"
#include "replica/zab/zab_impl.h"

static bool takes_part(const struct zab *zab, const struct ensemble_member *member)
{
	const struct learner *learner = leader_find_server(zab, member->sid);

	return member->sid == zab->config.myid ||
	       (learner && learner->has_extensions && learner->is_voter);
}

bool handover_is_changing(const struct zab *zab)
{
	return zab->lead->handover.phase != HANDOVER_NONE || zab_last_seen(zab) ||
	       zab->lead->successor != zab->config.myid;
}

static enum ensemble_obstacle obstacle_of(const struct zab *zab,
					  const struct ensemble_member *member, bool has_quorum)
{
	if (member->role == ENSEMBLE_OBSERVER ||
	    !members_may_lead(&zab->committed_members, member->sid))
		return ENSEMBLE_HAS_NO_VOTE;
	if (member->state != ENSEMBLE_IN_SYNC)
		return ENSEMBLE_IS_NOT_IN_SYNC;
	if (!takes_part(zab, member))
		return ENSEMBLE_IS_APACHE;
	if (handover_is_changing(zab))
		return ENSEMBLE_IS_CHANGING;
	return has_quorum ? ENSEMBLE_NO_OBSTACLE : ENSEMBLE_LACKS_QUORUM;
}

bool handover_has_quorum(const struct zab *zab, const struct ensemble_view *view, int64_t absent)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	for (size_t i = 0; i < view->member_count; i++)
		if (view->members[i].state == ENSEMBLE_IN_SYNC && view->members[i].sid != absent &&
		    takes_part(zab, &view->members[i]))
			zab_voters_add(&voters, view->members[i].sid);
	return zab_is_quorum(zab, &voters);
}

void handover_find_obstacles(const struct zab *zab, struct ensemble_view *view)
{
	bool has_quorum = handover_has_quorum(zab, view, ZAB_NOBODY);

	for (size_t i = 0; i < view->member_count; i++)
		view->members[i].obstacle = obstacle_of(zab, &view->members[i], has_quorum);
}
