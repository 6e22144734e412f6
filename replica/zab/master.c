#include "replica/zab/master.h"

#include "replica/zab/action.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/leader_inform.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

void master_begin(struct zab *zab)
{
	struct zab_action *action;

	ASSERT(zab->state == ZAB_FOLLOWING && !zab->lead);
	zab->lead = mem_alloc(sizeof(*zab->lead));
	*zab->lead = (struct lead){
		.phase = LEAD_ESTABLISHED,
		.epoch = zab->follow->epoch,
		.proposed = zab->known,
		.informed = zab->known,
		.identity = zab->durable.identity,
		.deadline_ms = INT64_MAX,
		.lonely_until_ms = INT64_MAX,
		.ping_at_ms = zab->now_ms + zab->config.tick_ms / 2,
		.check_at_ms = INT64_MAX,
		.successor = zab->config.myid,
		.retire_at_ms = INT64_MAX,
	};
	list_init(&zab->lead->learners);
	heartbeat_send_all(zab);
	action = zab_emit(zab, ZAB_LISTEN, NULL);
	action->is_master = true;
}

void master_inform(struct zab *zab, zxid_t known_before)
{
	if (!zab_is_master(zab))
		return;
	leader_inform(zab, known_before);
	zab->lead->proposed = zab->known;
}

bool zab_has_foreign_master(const struct zab *zab)
{
	const struct election_peer *master;

	if (zab->state != ZAB_OBSERVING || zab->follow->leader == zab->vote.leader)
		return false;
	master = election_find_peer(&zab->election, zab->follow->leader);
	return !master || !master->disk.is_claimed;
}

static size_t count_others(const struct members *members, int64_t leader)
{
	return members_voter_count(members) - members_is_voter(members, leader);
}

static bool is_kept_out(const struct zab *zab, int64_t sid)
{
	return zab_is_stranger(zab, sid) || contacts_is_unsupported(zab, sid);
}

/*
 * The followers take turns, and each observer begins with another one. The leader comes behind
 * them: there may be none that serves observers. It also replaces one that is kept out.
 */
int64_t master_choose(const struct zab *zab)
{
	const struct members *members = &zab->committed_members;
	int64_t leader = zab->vote.leader;
	size_t count = count_others(members, leader);
	size_t turn = zab->looking.failures % (count + 1);
	size_t skip;

	if (turn == count)
		return leader;
	skip = ((uint64_t)zab->config.myid + turn) % count;
	for (size_t i = 0; i < members->count; i++) {
		const struct member *member = &members->members[i];

		if (!member->is_observer && member->sid != leader && skip-- == 0)
			return is_kept_out(zab, member->sid) ? leader : member->sid;
	}
	ASSERT(!"a follower");
	return leader;
}
