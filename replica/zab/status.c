/* What an operator sees of the core, and what must always be true of it. */
#include "replica/zab/health.h"
#include "replica/zab/lead.h"
#include "replica/zab/self.h"
#include "replica/zab/view.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"

static void count_learners(const struct zab *zab, struct zab_status *status)
{
	leader_for_each(zab, learner)
	{
		status->learner_count++;
		if (learner->phase != LEARNER_SYNCED || learner->feed.is_behind)
			continue;
		if (learner->is_observer)
			status->synced_observer_count++;
		else
			status->synced_follower_count++;
	}
}

static int64_t leader_of(const struct zab *zab)
{
	if (zab->state == ZAB_LEADING)
		return zab->config.myid;
	return zab->state == ZAB_LOOKING ? -1 : zab->follow->leader;
}

void zab_get_status(const struct zab *zab, struct zab_status *ret_status)
{
	*ret_status = (struct zab_status){
		.state = zab->state,
		.is_serving = zab->is_serving,
		.leader = leader_of(zab),
		.accepted_epoch = zab->durable.accepted_epoch,
		.current_epoch = zab->durable.current_epoch,
		.logged = zab->durable.logged,
		.committed = zab->committed,
		.delivered = zab->delivered,
		.election_ms = zab->looking.election_ms,
	};
	count_learners(zab, ret_status);
	if (zab->state == ZAB_LEADING && zab->lead->phase == LEAD_ESTABLISHED)
		ret_status->outstanding_count =
			zab->history.count - history_after(&zab->history, zab->known);
}

static void add_address(const struct zab *zab, struct ensemble_member *member)
{
	const struct member *configured = members_find(&zab->committed_members, member->sid);
	struct buf text;

	if (!configured)
		return;
	buf_init(&text, SIZE_MAX);
	members_write_address(configured, &text);
	ensemble_set_text(member->address, sizeof(member->address), buf_bytes(&text));
	buf_release(&text);
}

void zab_get_view(const struct zab *zab, struct ensemble_view *ret_view)
{
	view_take(zab, ret_view);
	for (size_t i = 0; i < ensemble_row_count(ret_view); i++)
		add_address(zab, &ret_view->members[i]);
	ret_view->ensemble_id = zab->is_serving ? zab->durable.identity.id : 0;
	health_describe(zab, ret_view);
}

bool zab_next_learner(const struct zab *zab, size_t *at, struct zab_learner_status *ret_status)
{
	size_t i = 0;

	leader_for_each(zab, learner)
	{
		if (i++ < *at)
			continue;
		*ret_status = (struct zab_learner_status){
			.sid = learner->sid,
			.link = learner->link,
			.is_observer = learner->is_observer,
			.is_synced = learner->phase == LEARNER_SYNCED,
			.acked = learner->acked,
		};
		*at = i;
		return true;
	}
	return false;
}

bool zab_has_learner_without_readers(const struct zab *zab)
{
	leader_for_each(zab, learner)
	{
		if (learner->phase >= LEARNER_SYNCING && !learner->has_readers)
			return true;
	}
	return false;
}

int64_t zab_link_sid(const struct zab *zab, zab_link_t link)
{
	const struct learner *learner = leader_find(zab, link);

	return learner ? learner->sid : -1;
}

static void check_leader(const struct zab *zab)
{
	const struct lead *lead = zab->lead;

	ASSERT(lead->phase < LEAD_SYNC || zab->durable.accepted_epoch == lead->epoch);
	ASSERT(lead->phase < LEAD_ESTABLISHED || zab->durable.current_epoch == lead->epoch);
	ASSERT(lead->phase < LEAD_ESTABLISHED || zab->known >= lead->history);
	ASSERT(lead->phase == LEAD_ESTABLISHED || zab_appended(zab) == lead->history);
	ASSERT(lead->phase != LEAD_ESTABLISHED || lead->proposed == zxid_make(lead->epoch, 0) ||
	       lead->proposed == zab_appended(zab));
	leader_for_each(zab, learner)
	{
		ASSERT(learner->phase >= LEARNER_ACKED || learner->acked == 0);
		ASSERT(learner->phase < LEARNER_SYNCED || lead->phase == LEAD_ESTABLISHED);
		ASSERT(learner->phase < LEARNER_SYNCING || lead->phase >= LEAD_SYNC);
		ASSERT(learner->acked <= learner->sent);
		history_check(&learner->feed.backlog);
	}
}

void zab_check(const struct zab *zab)
{
	ASSERT(zab->durable.accepted_epoch >= zab->durable.current_epoch);
	history_check(&zab->history);
	history_check(&zab->storing.staged);
	ASSERT(zab->durable.base <= zab->durable.tree);
	ASSERT(zab->durable.tree <= zab->delivered);
	ASSERT(zab->history.base <= zab->delivered);
	election_check(&zab->election);
	ASSERT((zab->follow != NULL) ==
	       (zab->state == ZAB_FOLLOWING || zab->state == ZAB_OBSERVING));
	ASSERT((zab->lead != NULL) == (zab->state == ZAB_LEADING) || zab->state == ZAB_FOLLOWING);
	/* What a deliberate fault breaks is the simulator's to find. */
	if (IS_MUTATED(zab))
		return;
	ASSERT(zab->delivered <= zab->committed);
	ASSERT(zab->committed <= history_last(&zab->history));
	ASSERT(zab->durable.logged <= history_last(&zab->history));
	ASSERT(zab->committed <= zab->known);
	ASSERT(!zab->is_serving || zab_rights(zab).serve == RIGHTS_SERVES);
	if (zab->state == ZAB_LEADING)
		check_leader(zab);
	else if (zab->state != ZAB_LOOKING && zab->follow->phase >= FOLLOW_ACKED)
		ASSERT(zab->durable.current_epoch == zab->follow->epoch);
}
