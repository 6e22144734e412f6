/* Compiled for the simulators alone. */
#include "replica/zab/mutation.h"

#include "replica/zab/self.h"
#include "replica/zab/zab_impl.h"

/* Two votes of ours and none of another: a majority less one elects. */
static void weaken_election(struct zab *zab)
{
	struct members *members = &zab->weakened_members;
	bool has_lost = false;

	members_release(members);
	members_copy(members, &zab->committed_members);
	members->has_groups = true;
	for (size_t i = 0; i < members->count; i++) {
		struct member *member = &members->members[i];

		if (member->is_observer)
			continue;
		member->group = 1;
		member->weight = member->sid == zab->config.myid ? 2 : has_lost ? 1 : 0;
		has_lost = has_lost || member->weight == 0;
	}
	election_set_members(&zab->election, members, NULL);
}

void zab_set_mutation(struct zab *zab, enum zab_mutation mutation)
{
	zab->mutation = mutation;
	zab->election.mutation = mutation;
	if (mutation == ZAB_MUTATION_MINORITY_ELECTION)
		weaken_election(zab);
	if (mutation == ZAB_MUTATION_DAMAGED_IS_MEMBER && zab_traits(zab).is_given_up)
		zab->durable.standing = ZAB_MEMBER;
	if (mutation == ZAB_MUTATION_OLD_COPY_VOTES && zab_traits(zab).may_be_old)
		zab->durable.standing = ZAB_MEMBER;
	if (mutation == ZAB_MUTATION_LOGLESS_FORM && zab_traits(zab).lacks_log)
		zab->durable.standing = ZAB_COPY;
	if (mutation == ZAB_MUTATION_TORN_VOTES_AT_ONCE)
		zab->has_torn_log = false;
}
