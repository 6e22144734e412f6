#include "replica/zab/destination.h"

#include <stdio.h>

#include "replica/zab/action.h"
#include "replica/zab/contacts.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/quorum.h"
#include "replica/zab/self.h"
#include "replica/zab/strangers.h"
#include "replica/zab/zab_impl.h"

enum { WARN_EVERY_MS = 60000, ADVICE_MS = 5 * ZAB_KEPT_OUT_PAUSE_MS };

static bool ids_differ(uint64_t a, uint64_t b)
{
	return a != 0 && b != 0 && a != b;
}

static bool names_differ(const struct zab_name *a, const struct zab_name *b)
{
	return ids_differ(a->ensemble_id, b->ensemble_id) ||
	       ids_differ(a->process_id, b->process_id);
}

static enum log_level next_log_level(struct zab *zab)
{
	if (zab->now_ms < zab->misdirection.warn_at_ms)
		return LOG_LEVEL_DEBUG;
	zab->misdirection.warn_at_ms = zab->now_ms + WARN_EVERY_MS;
	return LOG_LEVEL_WARN;
}

/* Apache's servers all have the same process ID, so their ensemble ID must match too. */
static bool is_name_of_follower(const struct zab *zab, const struct zab_name *name)
{
	for (size_t i = 0; name->process_id != 0 && i < zab->election.peer_count; i++) {
		int64_t sid = zab->election.peers[i].sid;
		const struct zab_name *voter = &contacts_get(zab, sid)->name;

		if (sid == zab->vote.leader || zab_is_stranger(zab, sid) ||
		    voter->process_id != name->process_id)
			continue;
		if (name->process_id != DESTINATION_APACHE_PROCESS ||
		    voter->ensemble_id == name->ensemble_id)
			return true;
	}
	return false;
}

static bool is_of_ensemble(const struct zab *zab, uint64_t ensemble_id, const struct zab_name *name)
{
	if (ensemble_id != 0 && name->ensemble_id != 0)
		return ensemble_id == name->ensemble_id;
	return is_name_of_follower(zab, name);
}

/* ---- the learner's side ---- */

/* A voter that has not spoken on its current election connection may have been restarted. */
static const struct contact *current_contact(const struct zab *zab, int64_t sid)
{
	const struct election_peer *peer = election_find_peer(&zab->election, sid);

	return contacts_get(zab, peer && peer->is_heard ? sid : ZAB_NOBODY);
}

static uint64_t wanted_ensemble(const struct zab *zab)
{
	const struct identity_holder own = zab_own_holder(zab);

	if (identity_is_binding(&own) && !MUTATES(zab, ZAB_MUTATION_IGNORE_MARKS))
		return zab->durable.identity.id;
	if (zab->follow->leader != zab->vote.leader)
		return current_contact(zab, zab->vote.leader)->name.ensemble_id;
	return 0;
}

void destination_choose(struct zab *zab)
{
	const struct contact *contact = current_contact(zab, zab->follow->leader);

	zab->follow->destination = (struct zab_name){
		.ensemble_id = wanted_ensemble(zab),
		.process_id = zab_own_process(zab) != 0 ? contact->name.process_id : 0,
	};
}

static bool is_wanted(const struct zab *zab, const struct zab_leader_info *info)
{
	const struct zab_name *wanted = &zab->follow->destination;
	const struct zab_name name = {
		.ensemble_id = info->identity.id,
		.process_id = info->process_id != 0 ? info->process_id : DESTINATION_APACHE_PROCESS,
	};

	if (zab->follow->leader != zab->vote.leader &&
	    is_of_ensemble(zab, wanted->ensemble_id, &name))
		return true;
	return !names_differ(wanted, &name);
}

void destination_explain(const struct zab *zab, char text[ZAB_REASON_SIZE_MAX])
{
	long long sid = zab->misdirection.missed_sid;

	(void)snprintf(
		text, ZAB_REASON_SIZE_MAX,
		"address of server %lld leads to another ensemble, unless that server has just "
		"restarted. This server keeps its data and tries again. Check the host name and "
		"the ports in server.%lld=%s%s",
		sid, sid, zab_line_of(zab, sid),
		zab->config.has_observer_masters ? ", and observerMasterPort"
						 : ""); /* A long line is cut. */
}

bool destination_is_in_doubt(const struct zab *zab)
{
	const struct misdirection *misdirection = &zab->misdirection;

	return misdirection->miss_count > 0 && !zab_is_stranger(zab, misdirection->missed_sid) &&
	       zab->now_ms - misdirection->missed_ms <= ADVICE_MS + zab->config.observer_pause_ms;
}

/* The address is not to blame if the voter itself has answered, or is known to have other data. */
static bool has_other_history(const struct zab *zab, const struct zab_leader_info *info)
{
	int64_t sid = zab->follow->leader;

	return zab_is_stranger(zab, sid) ||
	       (info->process_id != 0 && info->process_id == zab->follow->destination.process_id);
}

static void leave_other_history(struct zab *zab)
{
	zab->misdirection.miss_count = 0;
	zab->looking.is_kept_out = zab->strangers.has_said_kept_out;
	zab_leave(zab, zab->strangers.has_said_kept_out ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARN,
		  "server %lld has another history than this server: this server stays out, and "
		  "none of its data is replaced. " ZAB_STRANGER_ADVICE,
		  (long long)zab->follow->leader);
	zab->strangers.has_said_kept_out = true;
}

bool destination_is_reached(struct zab *zab, const struct zab_leader_info *info)
{
	struct misdirection *misdirection = &zab->misdirection;
	char text[ZAB_REASON_SIZE_MAX];

	if (is_wanted(zab, info) || MUTATES(zab, ZAB_MUTATION_FOLLOW_ANY_LEADER)) {
		misdirection->miss_count = 0;
		return true;
	}
	if (has_other_history(zab, info)) {
		leave_other_history(zab);
		return false;
	}
	misdirection->missed_ms = zab->now_ms;
	misdirection->missed_sid = zab->follow->leader;
	/* The first miss may come from a restart of the leader, so no pause follows it. */
	zab->looking.is_kept_out = misdirection->miss_count++ > 0;
	destination_explain(zab, text);
	zab_leave(zab, next_log_level(zab), "the %s", text);
	return false;
}

/* ---- the leader's side ---- */

bool destination_lacks_vote(const struct zab *zab, const struct zab_learner_info *info)
{
	return info->process_id == 0 && zab_own_process(zab) != 0 && !zab_is_master(zab) &&
	       !zab->misdirection.is_reconfigured && info->sid != zab->config.myid &&
	       members_is_voter(&zab->committed_members, info->sid) &&
	       contacts_get(zab, info->sid)->name.process_id == 0;
}

/* A member that returns to Apache votes before it connects, and that vote has no process ID. */
static bool is_misdirected(const struct zab *zab, const struct zab_learner_info *info)
{
	const struct zab_name own = {.ensemble_id = zab->lead->identity.id,
				     .process_id = zab_own_process(zab)};

	if (own.process_id == 0 || MUTATES(zab, ZAB_MUTATION_ADMIT_ANY_LEARNER))
		return false;
	if (zab_is_master(zab) && is_of_ensemble(zab, own.ensemble_id, &info->destination))
		return false;
	if (info->process_id != 0)
		return names_differ(&info->destination, &own);
	return destination_lacks_vote(zab, info) ||
	       ids_differ(contacts_get(zab, info->sid)->name.process_id,
			  DESTINATION_APACHE_PROCESS);
}

bool destination_admits(struct zab *zab, struct learner *learner,
			const struct zab_learner_info *info)
{
	struct zab_action *closing;

	if (!is_misdirected(zab, info))
		return true;
	/* An Apache learner would conclude from epoch 0 that its own data is foreign. */
	if (learner->process_id != 0)
		leader_send_info(zab, learner, 0);
	closing = zab_emit(zab, ZAB_CLOSE, NULL);
	closing->link = learner->link;
	closing->level = next_log_level(zab);
	closing->why = "this learner is refused: it belongs to another ensemble, unless one of the "
		       "two servers has just restarted. Check the server lines on that host";
	if (info->destination.process_id == zab_own_process(zab))
		closing->why = "this learner has another history than this server: it stays "
			       "out. " ZAB_STRANGER_ADVICE;
	else if (destination_lacks_vote(zab, info))
		closing->why = "this learner is refused: its vote has not arrived, so it may "
			       "belong to another ensemble. Check the server lines on that host, "
			       "and the election ports";
	learner->link = ZAB_LINK_NONE;
	leader_drop(zab, learner, LOG_LEVEL_DEBUG, "has ID %lld, and meant to reach another server",
		    (long long)info->sid);
	return false;
}
