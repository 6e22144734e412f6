#include "replica/zab/role.h"

#include "replica/zab/action.h"
#include "replica/zab/announce.h"
#include "replica/zab/candidacy.h"
#include "replica/zab/contacts.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/handover.h"
#include "replica/zab/leader.h"
#include "replica/zab/leader_handshake.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/learner.h"
#include "replica/zab/master.h"
#include "replica/zab/patience.h"
#include "replica/zab/quorum.h"
#include "replica/zab/reconfig.h"
#include "replica/zab/self.h"
#include "replica/zab/storage.h"
#include "replica/zab/suspect.h"
#include "replica/zab/view_exchange.h"
#include "replica/zab/zab_impl.h"
#include "src/base/mem.h"

/* Between roles that fail: 12, 25, ... 400 ms. */
enum { RETRY_MS = 6, RETRY_STEPS = 6 };

/* A server that stands second waits for one pause of the candidacy, and the last for so many. */
enum { LAST_TURNS = 3 };

/* So many heartbeats in a row must be missing before a server is called silent. */
enum { HEARTBEATS_MISSED = 3 };

/* ---- notifications ---- */

/*
 * While the log drains there is no vote yet, and the last one no longer holds: a
 * peer that was answered with it would look for a leader that is none. What comes then
 * waits, the latest of each member, and is heard when the election has begun.
 */
static void hold(struct zab *zab, int64_t sid, struct bytes bytes)
{
	size_t i = 0;

	if (!members_find(&zab->committed_members, sid))
		return;
	while (i < zab->looking.held_count && zab->looking.held[i].sid != sid)
		i++;
	if (!zab->looking.held)
		zab->looking.held = mem_alloc(MEMBERS_MAX * sizeof(*zab->looking.held));
	if (i < zab->looking.held_count)
		blob_unref(zab->looking.held[i].bytes);
	else
		zab->looking.held_count++;
	zab->looking.held[i] = (struct zab_held){.sid = sid, .bytes = blob_new(bytes)};
}

void zab_forget_held_of(struct zab *zab, int64_t sid)
{
	for (size_t i = 0; i < zab->looking.held_count; i++) {
		if (zab->looking.held[i].sid != sid)
			continue;
		blob_unref(zab->looking.held[i].bytes);
		zab->looking.held_count--;
		for (; i < zab->looking.held_count; i++)
			zab->looking.held[i] = zab->looking.held[i + 1];
	}
}

void zab_forget_held(struct zab *zab)
{
	for (size_t i = 0; i < zab->looking.held_count; i++)
		blob_unref(zab->looking.held[i].bytes);
	zab->looking.held_count = 0;
}

/* Where reconfiguration is off the own configuration stays; but the operator should know. */
static void warn_of_newer_config(struct zab *zab)
{
	const struct election *election = &zab->election;

	if (zab->config.may_reconfigure || election->newer_version <= zab->looking.warned_version)
		return;
	zab->looking.warned_version = election->newer_version;
	zab_log(zab, LOG_LEVEL_WARN,
		"server %lld has a newer configuration than ours, version %llx",
		(long long)election->newer_version_sid,
		(unsigned long long)election->newer_version);
}

/* No election has checked an observer master, or a leader that was appointed. */
static void leave_if_unsupported(struct zab *zab)
{
	if (contacts_is_unsupported(zab, zab->follow->leader))
		zab_leave(zab, LOG_LEVEL_WARN, "server %lld runs an unsupported release",
			  (long long)zab->follow->leader);
}

void zab_hear(struct zab *zab, int64_t sid, struct bytes bytes)
{
	contacts_note_notification(zab, sid, bytes);
	if (zab->state == ZAB_LOOKING && !zab->looking.is_electing) {
		hold(zab, sid, bytes);
		return;
	}
	election_notification(&zab->election, sid, bytes, zab->now_ms);
	if (zab->state == ZAB_FOLLOWING)
		learner_heard(zab, sid);
	if (zab->follow && zab->follow->destination.process_id == 0)
		leave_if_unsupported(zab); /* It was chosen before its vote was heard. */
	warn_of_newer_config(zab);
	zab_adopt_members(zab, sid, bytes);
}

/* Notifications are heard one at a time: what one decides is settled before the next. */
static bool hear_oldest_held(struct zab *zab)
{
	struct zab_held oldest;

	if (zab->looking.held_count == 0)
		return false;
	oldest = zab->looking.held[0];
	blob_ref(oldest.bytes);
	zab_forget_held_of(zab, oldest.sid);
	zab_hear(zab, oldest.sid, blob_bytes(oldest.bytes));
	blob_unref(oldest.bytes);
	return true;
}

/* ---- repeated votes ---- */

/* Only the reachable voters that have sent their version expect that. */
static void repeat_vote(struct zab *zab)
{
	for (size_t i = 0; i < zab->contacts.count; i++) {
		const struct contact *contact = &zab->contacts.items[i];

		if (contact->has_heartbeat && contact->reach == ELECTION_REACHABLE &&
		    election_find_peer(&zab->election, contact->sid))
			election_repeat(&zab->election, contact->sid);
	}
}

msec_t zab_votes_due_ms(const struct zab *zab)
{
	msec_t first_ms = zab->looking.since_ms + view_patience_ms(zab) / HEARTBEATS_MISSED;

	if (!zab->config.version || !zab->looking.is_electing ||
	    !election_is_searching(&zab->election))
		return INT64_MAX;
	return first_ms > zab->looking.repeat_at_ms ? first_ms : zab->looking.repeat_at_ms;
}

void zab_tick_votes(struct zab *zab)
{
	if (zab->now_ms < zab_votes_due_ms(zab))
		return;
	zab->looking.repeat_at_ms = zab->now_ms + view_patience_ms(zab) / HEARTBEATS_MISSED;
	repeat_vote(zab);
}

/* ---- roles ---- */

/*
 * At once after a role that served, and once more; who is refused again and again waits a
 * little longer each time.
 */
static msec_t next_look_ms(struct zab *zab)
{
	uint32_t step = zab->looking.failures > RETRY_STEPS ? RETRY_STEPS : zab->looking.failures;
	bool is_observer = !zab_is_voter(zab, zab->config.myid);
	msec_t now_ms = zab->now_ms + (is_observer ? zab->config.observer_pause_ms : 0);

	zab->looking.failures = zab->is_serving ? 0 : zab->looking.failures + 1;
	if (zab->looking.is_kept_out)
		return now_ms + ZAB_KEPT_OUT_PAUSE_MS;
	if (zab->looking.failures <= 1 || zab->looking.is_awaited)
		return now_ms;
	return now_ms + ((msec_t)RETRY_MS << step);
}

static void leave_role(struct zab *zab)
{
	zab->is_leaving = false;
	zab->looking.begin_at_ms = next_look_ms(zab);
	zab->looking.is_kept_out = false;
	zab->looking.is_awaited = false;
	if (zab->state == ZAB_LEADING && leader_was_cut_off(zab))
		candidacy_fail(&zab->election, zab->now_ms);
	if (zab->state == ZAB_LEADING)
		leader_end(zab);
	else if (zab->state != ZAB_LOOKING)
		learner_end(zab);
	zab_abort_staged(zab);
	zab->known = zab->committed;
	zab->may_deliver = false;
	zab->state = ZAB_LOOKING;
	zab->looking.is_electing = false;
	zab->looking.since_ms = zab->now_ms;
	zab_take_role(zab, ZAB_LOOKING, 0, false);
}

static struct zab_vote own_vote(const struct zab *zab)
{
	struct zab_vote vote = {
		.leader = zab->config.myid,
		.zxid = zab->durable.logged,
		.peer_epoch = zab->durable.current_epoch,
	};

	/* A voter of the last seen configuration alone supports others, as those that have
	 * not seen it take no vote for it. */
	if (!members_is_voter(&zab->committed_members, zab->config.myid))
		return (struct zab_vote){INT64_MIN, INT64_MIN, INT64_MIN};
	if (MUTATES(zab, ZAB_MUTATION_VOTE_DELIVERED))
		vote.zxid = zab->delivered;
	if (zab_rights(zab).vote > RIGHTS_VOTES_LATE)
		vote.zxid = MUTATES(zab, ZAB_MUTATION_EMPTY_VOTES) ? 0 : -1;
	return vote;
}

/* The new configuration's commit, or a handover, has named the leader. */
static struct zab_vote vote_for_appointed(const struct zab *zab)
{
	return (struct zab_vote){
		.leader = zab->looking.appointed,
		.zxid = zab->durable.logged,
		.peer_epoch = zab->durable.current_epoch,
	};
}

/* Only a log that stands still is voted with. */
static bool begin_election(struct zab *zab)
{
	const struct election_disk disk = {
		.is_known = true,
		.standing = zab->durable.standing,
		.accepted_epoch = zab->durable.accepted_epoch,
		.current_epoch = zab->durable.current_epoch,
		.logged = zab->durable.logged,
		.voter_sets = zab->storing.voter_sets,
	};
	enum rights_stand stand;

	if (MUTATES(zab, ZAB_MUTATION_NO_DRAIN) && zab->storing.pending_count == 0)
		history_truncate(&zab->history,
				 zab->durable.logged); /* the rest comes later, unseen */
	if (!zab_is_drained(zab) || zab->now_ms < zab->looking.begin_at_ms ||
	    !suspect_may_elect(zab))
		return false;
	if (zab_traits(zab).is_blank && zab_appended(zab) > zab->durable.base) {
		/* Part of a history whose rest never came: it counts for nothing. */
		zab_truncate(zab, zab->durable.base);
		return true;
	}
	election_set_disk(&zab->election, &disk);
	zab->election.candidacy.patience_ms_max = leader_lonely_limit_ms(zab);
	stand = zab_rights(zab).stand;
	if (stand != RIGHTS_STANDS_FIRST)
		candidacy_defer(&zab->election, zab->now_ms,
				stand == RIGHTS_STANDS_LAST ? LAST_TURNS : 1);
	if (zab->looking.appointed != ZAB_NOBODY) {
		election_appoint(&zab->election, vote_for_appointed(zab), zab->now_ms);
	} else {
		zab->misdirection.is_reconfigured = false;
		election_start(&zab->election, own_vote(zab), zab->now_ms);
	}
	zab->looking.appointed = ZAB_NOBODY;
	zab->looking.is_electing = true;
	return true;
}

static void explain_withdrawal(struct zab *zab)
{
	if (!zab->election.candidacy.is_withdrawn || zab->looking.has_said_withdrawn ||
	    zab_rights(zab).stand != RIGHTS_STANDS_FIRST ||
	    zab->election.candidacy.abstain_until_ms != 0)
		return;
	zab->looking.has_said_withdrawn = true;
	zab_log(zab, LOG_LEVEL_INFO,
		"too few voters have elected or followed this server: it lets another one lead, "
		"and tries again when it hears a quorum that has no leader");
}

/* The target of a handover may have died while this server's log was draining. */
static void check_target(struct zab *zab)
{
	if (zab->state == ZAB_FOLLOWING &&
	    contacts_get(zab, zab->vote.leader)->reach == ELECTION_UNREACHABLE)
		learner_set_reachable(zab, zab->vote.leader, false);
}

static bool look(struct zab *zab)
{
	bool is_retry;

	if (!zab->looking.is_electing)
		return begin_election(zab);
	explain_withdrawal(zab);
	if (!election_decided(&zab->election, &zab->vote))
		return hear_oldest_held(zab);
	zab->looking.is_electing = false;
	zab->looking.election_ms = zab->now_ms - zab->looking.since_ms;
	zab->advanced_ms = zab->now_ms;
	if (zab->vote.leader == zab->config.myid)
		zab->state = ZAB_LEADING;
	else
		zab->state = zab_learner_role(zab);
	election_settle(&zab->election, zab->state, zab->vote);
	if (zab->looking.is_handed_over)
		repeat_vote(zab); /* no election has carried the current claims */
	zab_take_role(zab, zab->state, 0, false);
	is_retry = zab->misdirection.miss_count > 0 &&
		   zab->misdirection.missed_sid == zab->vote.leader;
	zab_log(zab, is_retry ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO,
		"%s after %lld ms: server %lld leads", zab_state_name(zab->state),
		(long long)zab->looking.election_ms, (long long)zab->vote.leader);
	if (zab->state == ZAB_LEADING)
		leader_begin(zab);
	else if (zab->state == ZAB_OBSERVING && zab->config.has_observer_masters)
		learner_begin(zab, master_choose(zab));
	else
		learner_begin(zab, zab->vote.leader);
	if (zab->follow)
		leave_if_unsupported(zab);
	if (zab->looking.is_handed_over)
		check_target(zab);
	zab->looking.is_handed_over = false;
	return true;
}

void zab_settle(struct zab *zab)
{
	bool again = true;

	while (again && !zab->is_dead) {
		if (zab->lead)
			leader_sweep(zab);
		if (zab->is_leaving)
			leave_role(zab);
		else if (zab->state == ZAB_LOOKING)
			again = look(zab);
		else
			again = hear_oldest_held(zab) ||
				(zab->lead && leader_take_held_info(zab)) ||
				(zab->state == ZAB_LEADING && leader_advance(zab));
	}
	if (zab->is_dead)
		return;
	zab_store_marks(zab);
	handover_answer_offer(zab);
	view_publish(zab);
}
