#include "replica/zab/duplicate.h"

#include "replica/zab/action.h"
#include "replica/zab/contacts.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/patience.h"
#include "replica/zab/zab_impl.h"

/* This is neither a zxid nor the number of a round (leader_sync.h). */
static zxid_t token_of(const struct learner *newcomer)
{
	return INT64_MIN / 2 - (zxid_t)(newcomer->link & UINT32_MAX);
}

static struct learner *find_member(const struct zab *zab, const struct learner *newcomer)
{
	leader_for_each(zab, other)
	{
		if (other->sid == newcomer->sid && other->phase == LEARNER_SYNCED)
			return other;
	}
	return NULL;
}

static msec_t patience_ms(const struct zab *zab, const struct learner *member)
{
	if (member->probe.has_duplicate &&
	    zab->now_ms - member->probe.refused_ms < DUPLICATE_MEMORY_MS)
		return zab_sync_limit_ms(zab);
	return DUPLICATE_PROBE_MS;
}

bool duplicate_drop_if_replaced(struct zab *zab, struct learner *learner)
{
	if (learner->process_id == 0 || zab_is_stranger(zab, learner->sid) ||
	    learner->process_id != contacts_get(zab, learner->sid)->replaced_process)
		return false;
	leader_drop(zab, learner, LOG_LEVEL_INFO, "another process now votes with its ID");
	return true;
}

void duplicate_note_vote(struct zab *zab, int64_t sid)
{
	struct learner *learner = leader_find_server(zab, sid);

	if (learner)
		(void)duplicate_drop_if_replaced(zab, learner); /* Nothing else depends on it. */
}

bool duplicate_begin_probe(struct zab *zab, struct learner *newcomer)
{
	const struct zab_packet ping = zab_plain(ZAB_PING, token_of(newcomer));
	const struct learner *member = find_member(zab, newcomer);

	/* A core without a version acts as Apache's server. */
	if (!member || !zab->config.version)
		return false;
	if (member->process_id != 0 && member->process_id == newcomer->process_id)
		return false;
	zab_send_packet(zab, member->link, &ping);
	newcomer->probe = (struct duplicate_probe){
		.member = member->link,
		.due_ms = zab->now_ms + patience_ms(zab, member),
	};
	newcomer->sid = ZAB_NOBODY;
	newcomer->is_voter = false;
	return true;
}

bool duplicate_is_waiting(const struct zab *zab, const struct learner *newcomer)
{
	return newcomer->probe.member != ZAB_LINK_NONE && leader_find(zab, newcomer->probe.member);
}

static void refuse(struct zab *zab, struct learner *newcomer, struct learner *member)
{
	struct zab_action *closing = zab_emit(zab, ZAB_CLOSE, NULL);

	closing->link = newcomer->link;
	closing->member_link = member->link;
	closing->sid = member->sid;
	closing->level = LOG_LEVEL_DEBUG;
	closing->why = "another server with its ID still answers";
	member->probe.has_duplicate = true;
	member->probe.refused_ms = zab->now_ms;
	newcomer->link = ZAB_LINK_NONE;
	leader_drop(zab, newcomer, LOG_LEVEL_DEBUG, "is a second server with ID %lld",
		    (long long)member->sid);
}

void duplicate_take_ping(struct zab *zab, struct learner *member, zxid_t zxid)
{
	leader_for_each(zab, newcomer)
	{
		if (newcomer->probe.member == member->link && zxid == token_of(newcomer))
			refuse(zab, newcomer, member);
	}
}

void duplicate_tick(struct zab *zab, struct learner *newcomer)
{
	struct duplicate_probe *probe = &newcomer->probe;
	struct learner *member;
	bool is_silent;

	if (!duplicate_is_waiting(zab, newcomer) || zab->now_ms < probe->due_ms)
		return;
	member = leader_find(zab, probe->member);
	/* A member that sends other packets may have a backlog before the PING. */
	is_silent = zab->now_ms - member->heard_ms >= DUPLICATE_PROBE_MS;
	if (is_silent && probe->is_last_look)
		leader_drop(zab, member, LOG_LEVEL_INFO,
			    "has connected again, and its old connection is silent");
	probe->is_last_look = is_silent;
	probe->due_ms = zab->now_ms + DUPLICATE_LAST_LOOK_MS;
}
