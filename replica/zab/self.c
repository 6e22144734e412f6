#include "replica/zab/self.h"

#include "replica/zab/election_votes.h"
#include "replica/zab/zab_impl.h"

bool zab_is_suspect(const struct zab *zab)
{
	return zab->suspect != SUSPECT_NONE;
}

bool zab_has_diverged(const struct zab *zab)
{
	return zab->dispute.is_disputed || zab->dispute.is_contradicted || zab_is_suspect(zab);
}

struct rights zab_rights(const struct zab *zab)
{
	unsigned conditions = (zab->has_torn_log ? RIGHTS_TORN_LOG : 0) |
			      (zab->has_broken_log ? RIGHTS_BROKEN_LOG : 0) |
			      (zab->dispute.since != 0 ? RIGHTS_ONCE_DISPUTED : 0) |
			      (zab->dispute.is_contradicted ? RIGHTS_CONTRADICTED : 0) |
			      (zab->dispute.is_disputed ? RIGHTS_DISPUTED : 0) |
			      (zab_is_suspect(zab) ? RIGHTS_SUSPECT : 0);

	return election_rights_of(&zab->election, zab->durable.standing, conditions);
}

struct standing_traits zab_traits(const struct zab *zab)
{
	return standing_traits(zab->durable.standing);
}

struct identity_holder zab_own_holder(const struct zab *zab)
{
	return (struct identity_holder){
		.identity = zab->durable.identity,
		.standing = zab->durable.standing,
		.accepted_epoch = zab->durable.accepted_epoch,
		.current_epoch = zab->durable.current_epoch,
		.logged = zab->durable.logged,
	};
}

uint64_t zab_own_process(const struct zab *zab)
{
	return zab->config.version ? zab->config.founding_id : 0;
}
