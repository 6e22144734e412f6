#include "replica/zab/quorum.h"

#include "replica/zab/lead.h"
#include "replica/zab/zab_impl.h"

void zab_voters_init(const struct zab *zab, struct zab_voters *voters)
{
	voters->count = 0;
#ifdef WITH_MUTATIONS
	voters->spare = MUTATES(zab, ZAB_MUTATION_MINORITY_ELECTION) ? 1 : 0;
#endif
}

void zab_voters_add(struct zab_voters *voters, int64_t sid)
{
	for (size_t i = 0; i < voters->count; i++)
		if (voters->sids[i] == sid)
			return;
	if (voters->count < MEMBERS_MAX)
		voters->sids[voters->count++] = sid;
}

static bool has_voter(const void *data, int64_t sid)
{
	const struct zab_voters *voters = data;

	for (size_t i = 0; i < voters->count; i++)
		if (voters->sids[i] == sid)
			return true;
	return false;
}

#ifdef WITH_MUTATIONS
void zab_voters_add_any(struct zab_voters *voters)
{
	voters->spare++;
}

static void add_spare(const struct zab *zab, struct zab_voters *voters)
{
	const struct members *members = &zab->committed_members;

	for (size_t i = 0; i < members->count && voters->spare > 0; i++) {
		const struct member *member = &members->members[i];

		if (member->is_observer || has_voter(voters, member->sid))
			continue;
		zab_voters_add(voters, member->sid);
		voters->spare--;
	}
}
#endif

static bool is_last_seen_newer(const struct zab *zab)
{
	return zab->last_seen_members.version > zab->committed_members.version;
}

const struct members *zab_newest_members(const struct zab *zab)
{
	return is_last_seen_newer(zab) ? &zab->last_seen_members : &zab->committed_members;
}

const struct members *zab_members(const struct zab *zab)
{
	return &zab->committed_members;
}

const struct members *zab_last_seen(const struct zab *zab)
{
	const struct members *newest = zab_newest_members(zab);

	return newest == &zab->committed_members ? NULL : newest;
}

const char *zab_line_of(const struct zab *zab, int64_t sid)
{
	const struct member *member = members_find(zab_newest_members(zab), sid);

	if (!member)
		member = members_find(&zab->committed_members, sid);
	return member ? member->address : "(removed)";
}

bool zab_is_quorum(const struct zab *zab, const struct zab_voters *voters)
{
#ifdef WITH_MUTATIONS
	struct zab_voters more = *voters;

	add_spare(zab, &more);
	voters = &more;
#endif
	if (!members_is_quorum(&zab->committed_members, has_voter, voters))
		return false;
	if (zab->state == ZAB_LEADING && zab->lead->phase != LEAD_ESTABLISHED &&
	    !MUTATES(zab, ZAB_MUTATION_NEW_LINES_SUFFICE) &&
	    voter_sets_find_unmet(&zab->storing.voter_sets, has_voter, voters))
		return false;
	return !is_last_seen_newer(zab) || MUTATES(zab, ZAB_MUTATION_OLD_QUORUM_SUFFICES) ||
	       members_is_quorum(&zab->last_seen_members, has_voter, voters);
}

bool zab_voters_are_quorum_of(const struct zab_voters *voters, const struct members *members)
{
	return members_is_quorum(members, has_voter, voters);
}

bool leader_is_quorum(const struct zab *zab, const struct zab_voters *voters)
{
	return zab_is_quorum(zab, voters) &&
	       (!leader_needs_former(zab) ||
		zab_voters_are_quorum_of(voters, &zab->lead->former_members));
}

int64_t zab_tolerated_failures(const struct zab *zab, const struct zab_voters *voters)
{
	size_t margin = members_quorum_margin(&zab->committed_members, has_voter, voters);
	size_t next = members_quorum_margin(zab_newest_members(zab), has_voter, voters);

	return (int64_t)(next < margin ? next : margin) - 1;
}

bool zab_is_voter(const struct zab *zab, int64_t sid)
{
	return members_is_voter(&zab->committed_members, sid) ||
	       (is_last_seen_newer(zab) && members_is_voter(&zab->last_seen_members, sid));
}

bool zab_counts(const struct zab *zab, const struct learner *learner)
{
	/* An observer that has not seen what was proposed: it comes back as a voter when
	 * NEWLEADER has told it. */
	bool is_late = !members_is_voter(&zab->committed_members, learner->sid);

	return zab_is_voter(zab, learner->sid) && (!learner->is_observer || is_late);
}

enum zab_state zab_learner_role(const struct zab *zab)
{
	const struct member *self = members_find(&zab->committed_members, zab->config.myid);

	/* A server that is no member follows without a vote, as one does that is to join. */
	return self && self->is_observer && !zab_is_voter(zab, zab->config.myid) ? ZAB_OBSERVING
										 : ZAB_FOLLOWING;
}

/* A configuration that reconfig maintains is its own voter set, in case its files get lost. */
void zab_set_voter_sets(struct zab *zab, const struct voter_sets *voter_sets)
{
	struct voter_sets next = *voter_sets;

	if (zab->config.may_reconfigure && zab->committed_members.version > 0)
		next = voter_sets_of(&zab->committed_members);
	if (!voter_sets_equal(&next, &zab->storing.voter_sets))
		zab->storing.has_new_mark = true;
	zab->storing.voter_sets = next;
}

bool zab_may_reach_quorum(const struct zab *zab)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	for (size_t i = 0; i < zab->election.peer_count; i++)
		if (zab->election.peers[i].reach != ELECTION_UNREACHABLE)
			zab_voters_add(&voters, zab->election.peers[i].sid);
	return zab_is_quorum(zab, &voters);
}
