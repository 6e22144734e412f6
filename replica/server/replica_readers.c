/* What a replica must remember of read leases while it has no server (sides.h). */
#include "replica/server/replica_impl.h"
#include "src/zk/read_lease.h"

static bool is_in_set(const void *data, int64_t sid)
{
	return sid_set_has(data, sid);
}

static bool is_quorum(const void *data, const struct sid_set *set)
{
	const struct replica *replica = data;

	return members_is_quorum(zab_members(replica->zab), is_in_set, set);
}

static bool has_plain_learner(const void *data)
{
	const struct replica *replica = data;

	return replica->zab && zab_has_learner_without_readers(replica->zab);
}

void replica_begin_readers(struct replica *replica)
{
	replica->readers = (struct readers_memory){
		.myid = replica->config.zab.myid,
		.is_quorum = is_quorum,
		.has_plain_learner = has_plain_learner,
		.data = replica,
		.new_until_ms = replica->now_ms + ZK_READ_LEASE_MS,
		.orphans_until_ms = ZAB_NEVER_MS,
		.blind_until_ms = ZAB_NEVER_MS,
		.others_until_ms = ZAB_NEVER_MS,
	};
	replica->config.server.readers = &replica->readers;
	if (replica->zab)
		replica->readers_members = zab_members(replica->zab)->version;
}

/* A follower may confirm a sync before it has heard which servers have holders. */
void replica_note_role_for_readers(struct replica *replica, const struct zab_action *role)
{
	struct readers_memory *memory = &replica->readers;

	if (role->state != replica->state) {
		if (replica->state == ZAB_FOLLOWING && !memory->is_informed)
			memory->blind_until_ms = replica->now_ms + ZK_READ_LEASE_MS;
		memory->is_informed = false;
	}
	memory->has_knowing_leader = role->has_readers;
}

/* A quorum of the new members need not include a server that has confirmed an earlier lease. */
void replica_note_members_for_readers(struct replica *replica)
{
	zxid_t version = zab_members(replica->zab)->version;

	if (version != replica->readers_members)
		replica->readers.blind_until_ms = replica->now_ms + ZK_READ_LEASE_MS;
	replica->readers_members = version;
}

bool replica_end_read_leases(struct replica *replica)
{
	replica->readers.is_ending = true;
	return replica->server && server_revoke_read_leases(replica->server);
}
