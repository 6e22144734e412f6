/* The state of each member and the grade of the ensemble, from what the core knows. */
#include "replica/zab/view.h"

#include <string.h>

#include "replica/zab/contacts.h"
#include "replica/zab/handover_obstacles.h"
#include "replica/zab/lead.h"
#include "replica/zab/patience.h"
#include "replica/zab/quorum.h"
#include "replica/zab/zab_impl.h"

static msec_t age_of(const struct zab *zab, msec_t at_ms)
{
	return at_ms == CONTACT_NEVER ? ENSEMBLE_NOT_KNOWN : zab->now_ms - at_ms;
}

static bool is_recent(const struct zab *zab, msec_t at_ms)
{
	return at_ms != CONTACT_NEVER && zab->now_ms - at_ms <= view_patience_ms(zab);
}

static bool is_late(const struct zab *zab, const struct zab_progress *progress, zxid_t reached)
{
	return reached != ENSEMBLE_NOT_KNOWN && reached < progress->goal &&
	       !is_recent(zab, progress->set_ms);
}

/* How many committed transactions come after zxid. */
static int64_t lag_of(const struct zab *zab, zxid_t zxid)
{
	const struct history *history = &zab->history;

	if (zxid == ENSEMBLE_NOT_KNOWN || !zab->is_serving)
		return ENSEMBLE_NOT_KNOWN;
	if (zxid >= zab->known)
		return 0;
	if (zxid >= history->base)
		return (int64_t)(history_after(history, zab->known) - history_after(history, zxid));
	if (zxid_epoch(zxid) == zxid_epoch(zab->known))
		return zab->known - zxid;
	return ENSEMBLE_NOT_KNOWN;
}

static enum ensemble_role role_of(enum zab_state state)
{
	static const enum ensemble_role roles[] = {
		[ZAB_LOOKING] = ENSEMBLE_NO_ROLE,
		[ZAB_FOLLOWING] = ENSEMBLE_FOLLOWER,
		[ZAB_LEADING] = ENSEMBLE_LEADER,
		[ZAB_OBSERVING] = ENSEMBLE_OBSERVER,
	};

	return roles[state];
}

static enum ensemble_state looking_state_of(enum zab_standing standing)
{
	return rights_words(rights_of(standing, 0).group).state;
}

/* ---- the members ---- */

static void describe_self(const struct zab *zab, struct ensemble_member *member)
{
	member->role = role_of(zab->state);
	member->zxid = zab->durable.logged;
	member->lag = lag_of(zab, zab->durable.logged);
	member->contact_ms = 0;
	member->checkup = zab->view.checkup;
	if (zab->view.has_history)
		member->history = zab->view.history;
	ensemble_set_text(member->version, sizeof(member->version),
			  bytes_of_text(zab->config.version));
	if (zab->is_serving ? zab_has_diverged(zab) : zab_is_suspect(zab))
		member->state = ENSEMBLE_DIVERGED;
	else if (zab->is_serving)
		member->state = is_late(zab, &zab->view.progress, zab->durable.logged)
					? ENSEMBLE_LAGGING
					: ENSEMBLE_IN_SYNC;
	else if (zab->strangers.has_said_kept_out)
		member->state = ENSEMBLE_FOREIGN;
	else if (zab->state == ZAB_LOOKING)
		member->state = looking_state_of(zab->durable.standing);
	else
		member->state = ENSEMBLE_SYNCING;
}

zxid_t view_zxid_of(const struct zab *zab, const struct learner *learner)
{
	const struct contact *contact = contacts_get(zab, learner->sid);

	if (learner->phase < LEARNER_ACKED)
		return ENSEMBLE_NOT_KNOWN;
	if (!learner->is_observer)
		return learner->acked;
	return contact->reported_ms == CONTACT_NEVER ? ENSEMBLE_NOT_KNOWN : contact->zxid;
}

static void describe_learner(const struct zab *zab, const struct learner *learner,
			     struct ensemble_member *member)
{
	const struct contact *contact = contacts_get(zab, learner->sid);

	member->role = learner->is_observer ? ENSEMBLE_OBSERVER : ENSEMBLE_FOLLOWER;
	member->zxid = view_zxid_of(zab, learner);
	member->lag = lag_of(zab, member->zxid);
	member->contact_ms = age_of(zab, learner->heard_ms);
	if (learner->phase != LEARNER_SYNCED || learner->feed.is_behind)
		member->state = ENSEMBLE_SYNCING;
	else if (!is_recent(zab, learner->heard_ms))
		member->state = ENSEMBLE_SILENT;
	else if (is_late(zab, &learner->progress, member->zxid))
		member->state = ENSEMBLE_LAGGING;
	else if (contact->has_diverged)
		member->state = ENSEMBLE_DIVERGED;
	else
		member->state = ENSEMBLE_IN_SYNC;
	/* An observer's zxid is as old as its last report, and it has gone on since. */
	if (learner->is_observer && member->state == ENSEMBLE_IN_SYNC &&
	    member->zxid != ENSEMBLE_NOT_KNOWN)
		member->lag = contact->reported_lag;
}

/* The server that this one follows: the leader, or an observer master. */
static void describe_upstream(const struct zab *zab, struct ensemble_member *member)
{
	bool is_heard = is_recent(zab, zab->follow->heard_ms);

	member->role = member->sid == zab->vote.leader ? ENSEMBLE_LEADER : ENSEMBLE_FOLLOWER;
	member->state = is_heard ? ENSEMBLE_SERVING : ENSEMBLE_SILENT;
	member->zxid = zab->known;
	member->contact_ms = age_of(zab, zab->follow->heard_ms);
}

/* An observer master that sends no views hides its observers from the leader. */
static bool may_be_hidden(const struct zab *zab, const struct ensemble_member *member)
{
	if (member->is_voter || !zab->config.has_observer_masters)
		return false;
	leader_for_each(zab, learner)
	{
		if (!learner->is_observer && !learner->has_extensions)
			return true;
	}
	return false;
}

/* A member that has no link to this server. Only a leader can tell that it has none at all. */
static enum ensemble_state state_by_contact(const struct zab *zab, const struct contact *contact,
					    const struct ensemble_member *member)
{
	bool leads = zab->state == ZAB_LEADING && zab->is_serving && !may_be_hidden(zab, member);
	bool has_voted = contacts_has_recent_vote(zab, contact);

	if (contact->reach == ELECTION_UNREACHABLE)
		return ENSEMBLE_UNREACHABLE;
	if (contacts_is_unsupported(zab, member->sid))
		return ENSEMBLE_UNSUPPORTED;
	/* A server that finds its leader does not tell the other learners. */
	if (zab->is_serving && !leads)
		return ENSEMBLE_STATE_UNKNOWN;
	if (has_voted && !standing_traits(contact->standing).is_blank &&
	    zab_is_stranger(zab, contact->sid))
		return ENSEMBLE_FOREIGN;
	if (has_voted && contact->state == ZAB_LOOKING)
		return looking_state_of(contact->standing);
	if (leads)
		return ENSEMBLE_DISCONNECTED;
	if (!has_voted && member->is_voter && contact->has_heartbeat && zab->looking.is_electing &&
	    !is_recent(zab, zab->looking.since_ms))
		return ENSEMBLE_SILENT;
	return ENSEMBLE_STATE_UNKNOWN;
}

static void describe_contact(const struct zab *zab, const struct contact *contact,
			     struct ensemble_member *member)
{
	bool leads = zab->state == ZAB_LEADING && zab->is_serving;

	member->zxid = contact->zxid;
	member->contact_ms = age_of(zab, contact->heard_ms);
	if (leads && is_recent(zab, contact->reported_ms)) {
		member->role = ENSEMBLE_OBSERVER;
		member->state = contact->reported_state;
		member->lag = contact->reported_lag;
		return;
	}
	member->state = state_by_contact(zab, contact, member);
	if (!zab->is_serving && contacts_has_recent_vote(zab, contact))
		member->role = role_of(contact->state);
	if (zab->is_serving && member->state == ENSEMBLE_STATE_UNKNOWN)
		member->zxid = ENSEMBLE_NOT_KNOWN;
	if (leads && standing_traits(contact->standing).is_confirmed &&
	    !zab_is_stranger(zab, member->sid))
		member->lag = lag_of(zab, member->zxid);
}

/* The last warnings of a member that has dropped out may say why it did. */
static void add_checkup(const struct zab *zab, const struct contact *contact,
			struct ensemble_member *member)
{
	bool has_dropped_out =
		member->state == ENSEMBLE_SILENT ||
		(member->role == ENSEMBLE_NO_ROLE && member->state != ENSEMBLE_STATE_UNKNOWN);

	if (contact->checkup.freshness == ENSEMBLE_UNREPORTED ||
	    (!has_dropped_out && !is_recent(zab, contact->history_ms)))
		return;
	member->checkup = contact->checkup;
	if (has_dropped_out)
		member->checkup.freshness = ENSEMBLE_OUTDATED;
}

static void describe(const struct zab *zab, struct ensemble_member *member)
{
	const struct contact *contact = contacts_get(zab, member->sid);
	const struct learner *learner = leader_find_server(zab, member->sid);
	bool follows = zab->is_serving && zab->follow;

	memcpy(member->version, contact->version, sizeof(member->version));
	if (is_recent(zab, contact->history_ms))
		member->history = contact->history;
	if (member->sid == zab->config.myid)
		describe_self(zab, member);
	else if (learner &&
		 (learner->phase > LEARNER_PROMISED || !zab_is_stranger(zab, member->sid)))
		describe_learner(zab, learner, member);
	else if (follows && member->sid == zab->follow->leader)
		describe_upstream(zab, member);
	else
		describe_contact(zab, contact, member);
	if (follows && member->sid == zab->vote.leader)
		member->role = ENSEMBLE_LEADER;
	add_checkup(zab, contact, member);
}

static void add_joiner(const struct zab *zab, int64_t sid, struct ensemble_view *view)
{
	struct ensemble_member *joiner = ensemble_add_joiner(view, sid);

	if (joiner)
		describe(zab, joiner);
}

/* Adds the servers that follow this one but are no members, and this server if it has no row. */
static void add_joiners(const struct zab *zab, struct ensemble_view *view)
{
	for (size_t i = 0; i < zab->contacts.count; i++) {
		const struct contact *contact = &zab->contacts.items[i];

		if (contacts_is_joiner(zab, contact) && !ensemble_find_row(view, contact->sid))
			add_joiner(zab, contact->sid, view);
	}
	if (!ensemble_find_row(view, zab->config.myid))
		add_joiner(zab, zab->config.myid, view);
}

/* ---- the grade ---- */

bool view_is_miscast(const struct ensemble_member *member)
{
	return member->is_voter && member->role == ENSEMBLE_OBSERVER;
}

/* The lowest grade that the state of one member causes. */
static enum ensemble_grade grade_members(const struct ensemble_view *view)
{
	enum ensemble_grade grade = ENSEMBLE_HEALTHY;

	for (size_t i = 0; i < view->member_count; i++) {
		enum ensemble_state state = view->members[i].state;

		if (state == ENSEMBLE_STATE_UNKNOWN || state == ENSEMBLE_SERVING)
			grade = ENSEMBLE_GRADE_UNKNOWN;
		else if (state != ENSEMBLE_IN_SYNC || view_is_miscast(&view->members[i]))
			return ENSEMBLE_DEGRADED;
	}
	return grade;
}

static void grade_as_leader(const struct zab *zab, struct ensemble_view *view)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	for (size_t i = 0; i < view->member_count; i++)
		if ((view->members[i].state == ENSEMBLE_IN_SYNC ||
		     view->members[i].state == ENSEMBLE_DIVERGED) &&
		    !view_is_miscast(&view->members[i]))
			zab_voters_add(&voters, view->members[i].sid);
	/* A server that a reconfiguration is adding has no row yet. */
	leader_for_each(zab, learner)
	{
		if (learner->phase == LEARNER_SYNCED && !ensemble_find(view, learner->sid))
			zab_voters_add(&voters, learner->sid);
	}
	view->leader = view->self;
	view->epoch = zab->durable.current_epoch;
	view->tolerated_failures = zab_tolerated_failures(zab, &voters);
	view->grade = view->tolerated_failures < 0 ? ENSEMBLE_NOT_SERVING : grade_members(view);
	handover_find_obstacles(zab, view);
}

static void grade_as_learner(const struct zab *zab, struct ensemble_view *view)
{
	if (!is_recent(zab, zab->follow->heard_ms)) {
		view->grade = ENSEMBLE_GRADE_UNKNOWN;
		view->since_ms = zab->now_ms - zab->follow->heard_ms - view_patience_ms(zab);
		return;
	}
	view->leader = zab->vote.leader;
	view->epoch = zab->durable.current_epoch;
	view->grade = grade_members(view);
}

/* Elections prefer the later epoch, then the later zxid; and a member's data to any other. */
static int64_t find_newest(const struct zab *zab, const struct ensemble_view *view,
			   enum ensemble_state state)
{
	const struct ensemble_member *best = NULL;
	int64_t best_epoch = 0;

	for (size_t i = 0; i < view->member_count; i++) {
		const struct ensemble_member *member = &view->members[i];
		int64_t epoch = member->sid == view->self ? zab->durable.current_epoch
							  : contacts_get(zab, member->sid)->epoch;

		if (!member->is_voter || member->state != state ||
		    member->zxid == ENSEMBLE_NOT_KNOWN)
			continue;
		if (!best || epoch > best_epoch ||
		    (epoch == best_epoch && member->zxid > best->zxid)) {
			best = member;
			best_epoch = epoch;
		}
	}
	return best ? best->sid : ENSEMBLE_NOT_KNOWN;
}

static void grade_without_leader(const struct zab *zab, struct ensemble_view *view)
{
	view->grade = ENSEMBLE_NOT_SERVING;
	if (contacts_is_refused(zab))
		return;
	view->newest = find_newest(zab, view, ENSEMBLE_LOOKING);
	if (view->newest == ENSEMBLE_NOT_KNOWN)
		view->newest = find_newest(zab, view, ENSEMBLE_UNCONFIRMED);
}

/* ---- the view ---- */

static void take_own(const struct zab *zab, struct ensemble_view *view)
{
	const struct members *members = &zab->committed_members;

	ensemble_view_init(view);
	view->self = zab->config.myid;
	for (size_t i = 0; i < members->count; i++) {
		struct ensemble_member *member = ensemble_add(view, members->members[i].sid);

		member->is_voter = !members->members[i].is_observer;
		describe(zab, member);
	}
	if (!zab->is_serving)
		grade_without_leader(zab, view);
	else if (zab->follow)
		grade_as_learner(zab, view);
	else
		grade_as_leader(zab, view);
	if (view->since_ms == ENSEMBLE_NOT_KNOWN)
		view->since_ms =
			view->grade == zab->view.grade ? age_of(zab, zab->view.graded_ms) : 0;
}

static msec_t aged(msec_t age_ms, msec_t by_ms)
{
	return age_ms == ENSEMBLE_NOT_KNOWN ? age_ms : age_ms + by_ms;
}

static void take_told(const struct zab *zab, struct ensemble_view *view)
{
	const struct ensemble_view *told = &zab->follow->told;
	msec_t age_ms = age_of(zab, zab->follow->told_ms);

	ensemble_view_init(view);
	view->grade = told->grade;
	view->since_ms = aged(told->since_ms, age_ms);
	view->self = zab->config.myid;
	view->leader = told->leader;
	view->epoch = told->epoch;
	view->tolerated_failures = told->tolerated_failures;
	for (size_t i = 0; i < ensemble_row_count(told); i++) {
		int64_t sid = told->members[i].sid;
		struct ensemble_member *member = i < told->member_count
							 ? ensemble_add(view, sid)
							 : ensemble_add_joiner(view, sid);

		*member = told->members[i];
		member->contact_ms = aged(member->contact_ms, age_ms);
		if (member->sid == view->self)
			member->checkup = zab->view.checkup;
		if (member->sid == view->self && zab->view.has_history)
			member->history = zab->view.history;
	}
}

void view_take(const struct zab *zab, struct ensemble_view *ret_view)
{
	if (zab->follow && zab->follow->told.member_count > 0 &&
	    is_recent(zab, zab->follow->told_ms))
		take_told(zab, ret_view);
	else
		take_own(zab, ret_view);
	add_joiners(zab, ret_view);
}

void view_take_report(const struct zab *zab, struct ensemble_view *ret_view)
{
	const struct members *members = &zab->committed_members;

	ensemble_view_init(ret_view);
	for (size_t i = 0; i < members->count; i++) {
		int64_t sid = members->members[i].sid;
		bool is_observer = members->members[i].is_observer;

		if (sid == zab->config.myid ||
		    (is_observer && zab_is_master(zab) && leader_find_server(zab, sid)))
			describe(zab, ensemble_add(ret_view, sid));
	}
	add_joiners(zab, ret_view);
}

void zab_set_history(struct zab *zab, const struct ensemble_history *history)
{
	zab->view.has_history = true;
	zab->view.history = *history;
}

void zab_set_checkup(struct zab *zab, const struct ensemble_checkup *checkup)
{
	if (ensemble_has_warning(checkup, ENSEMBLE_KIND_REFUSAL) !=
	    ensemble_has_warning(&zab->view.checkup, ENSEMBLE_KIND_REFUSAL))
		zab->view.is_due = true;
	zab->view.checkup = *checkup;
}
