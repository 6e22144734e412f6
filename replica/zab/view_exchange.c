#include "replica/zab/view_exchange.h"

#include "replica/zab/action.h"
#include "replica/zab/contacts.h"
#include "replica/zab/lead.h"
#include "replica/zab/view.h"
#include "replica/zab/zab_impl.h"

/* ---- events ---- */

static void set_progress(const struct zab *zab, struct zab_progress *progress, zxid_t reached,
			 zxid_t goal)
{
	if (reached >= progress->goal || reached == ENSEMBLE_NOT_KNOWN)
		*progress = (struct zab_progress){.goal = goal, .set_ms = zab->now_ms};
}

void view_note_role(struct zab *zab)
{
	zab->view.is_due = true;
	zab->view.progress = (struct zab_progress){0};
	for (size_t i = 0; i < zab->contacts.count; i++) {
		zab->contacts.items[i].reported_ms = CONTACT_NEVER;
		if (zab->is_serving)
			zab->contacts.items[i].has_refused = false;
	}
	/* An election can end within the event that began it. */
	if (!zab->is_serving && zab->view.grade != ENSEMBLE_NOT_SERVING) {
		zab->view.grade = ENSEMBLE_NOT_SERVING;
		zab->view.graded_ms = zab->now_ms;
	}
}

void view_note_ping(struct zab *zab)
{
	zab->view.is_due = true;
	set_progress(zab, &zab->view.progress, zab->durable.logged, zab_appended(zab));
	leader_for_each(zab, learner)
	{
		if (learner->phase == LEARNER_SYNCED)
			set_progress(zab, &learner->progress, view_zxid_of(zab, learner),
				     learner->sent);
	}
}

void view_note_info(struct zab *zab, struct learner *learner, struct bytes version)
{
	struct contact *contact = contacts_admit(zab, learner->sid);

	learner->has_extensions = zab->config.version && bytes_size(version) > 0;
	if (!contact)
		return;
	contact->reported_ms = CONTACT_NEVER;
	contact->has_diverged = false;
	contact->checkup.freshness = ENSEMBLE_UNREPORTED; /* it may have restarted */
	if (bytes_size(version) > 0)
		ensemble_set_text(contact->version, sizeof(contact->version), version);
}

void view_gain_learner(struct zab *zab, struct learner *learner)
{
	struct contact *contact = contacts_edit(zab, learner->sid);

	zab->view.is_due = true;
	learner->heard_ms = zab->now_ms; /* it could not answer pings before */
	if (contact)
		contact->standing = ZAB_MEMBER;
}

void view_lose_learner(struct zab *zab, const struct learner *learner)
{
	zxid_t zxid = view_zxid_of(zab, learner);
	struct contact *contact = contacts_edit(zab, learner->sid);

	if (!contact || learner->phase != LEARNER_SYNCED)
		return;
	zab->view.is_due = true;
	contact->reported_ms = CONTACT_NEVER;
	if (contact->heard_ms > learner->heard_ms)
		return; /* it has voted since */
	contact->voted_ms = CONTACT_NEVER;
	contact->heard_ms = learner->heard_ms;
	contact->zxid = zxid;
}

/* What the leader has told stays as the last that is known. */
static void remember(struct zab *zab, const struct ensemble_member *member)
{
	struct contact *contact = contacts_edit(zab, member->sid);
	msec_t heard_ms = zab->follow->told_ms - member->contact_ms;

	if (!contact)
		return;
	if (!zab_is_master(zab) || !leader_find_server(zab, member->sid))
		contact->checkup = member->checkup;
	if (member->contact_ms == ENSEMBLE_NOT_KNOWN || heard_ms < contact->heard_ms)
		return;
	contact->voted_ms = CONTACT_NEVER;
	contact->heard_ms = heard_ms;
	contact->zxid = member->zxid;
	contacts_note_reported_version(contact, member->version);
}

void view_lose_leader(struct zab *zab)
{
	struct contact *leader = contacts_edit(zab, zab->follow->leader);

	if (!leader || zab->follow->phase != FOLLOW_BROADCAST ||
	    leader->heard_ms > zab->follow->heard_ms)
		return;
	leader->voted_ms = CONTACT_NEVER;
	leader->heard_ms = zab->follow->heard_ms;
	leader->zxid = zab_appended(zab);
}

/* ---- packets ---- */

static void send_to_learners(struct zab *zab, struct bytes data)
{
	struct zab_packet packet = zab_plain(ZAB_VIEW, 0);

	packet.data = data;
	leader_for_each(zab, learner)
	{
		if (learner->phase == LEARNER_SYNCED && learner->has_extensions)
			zab_send_packet(zab, learner->link, &packet);
	}
}

static void encode(const struct ensemble_view *view, struct buf *ret_data)
{
	buf_init(ret_data, ENSEMBLE_ENCODED_SIZE_MAX);
	ensemble_view_write(ret_data, view);
}

/*
 * Observers acknowledge nothing, and the leader has no link to those of an observer master. Of a
 * voter, the leader lacks only the span of its history of changes, and its checkup.
 */
static void report(struct zab *zab)
{
	struct zab_packet packet = zab_plain(ZAB_VIEW, 0);
	struct ensemble_view view;
	struct buf data;

	if (zab->state == ZAB_FOLLOWING && !zab_is_master(zab) && !zab->config.compares_trees &&
	    !zab->view.has_history && zab->view.checkup.freshness == ENSEMBLE_UNREPORTED)
		return;
	view_take_report(zab, &view);
	encode(&view, &data);
	packet.data = buf_bytes(&data);
	zab_send_packet(zab, zab->follow->link, &packet);
	buf_release(&data);
	ensemble_view_release(&view);
}

void view_note_own_state(struct zab *zab)
{
	zab->view.is_due = true;
	if (zab->follow && zab->follow->has_extensions && zab->follow->link != ZAB_LINK_NONE)
		report(zab);
}

void view_take_from_leader(struct zab *zab, struct bytes data)
{
	struct ensemble_view told;

	/* A view is no reason to leave a leader: without one, the others are unknown. */
	if (!zab->config.version || ensemble_view_read(data, &told) < 0)
		return;
	ensemble_view_release(&zab->follow->told);
	zab->follow->has_extensions = true;
	zab->follow->told = told;
	zab->follow->told_ms = zab->now_ms;
	zab->view.is_due = true;
	for (size_t i = 0; i < told.member_count; i++)
		remember(zab, &told.members[i]);
	if (zab_is_master(zab))
		send_to_learners(zab, data);
	report(zab);
}

static void take_report(struct zab *zab, const struct ensemble_member *member)
{
	struct contact *contact = contacts_admit(zab, member->sid);

	if (!contact)
		return;
	if (contact->checkup.freshness == ENSEMBLE_UNREPORTED &&
	    member->checkup.freshness == ENSEMBLE_CURRENT)
		zab->view.is_due = true;
	contact->checkup = member->checkup;
	contact->history = member->history;
	contact->history_ms = zab->now_ms;
	if (contact->has_diverged != (member->state == ENSEMBLE_DIVERGED))
		zab->view.is_due = true;
	contact->has_diverged = member->state == ENSEMBLE_DIVERGED;
	if (members_is_voter(&zab->committed_members, member->sid))
		return;
	if (contact->reported_ms == CONTACT_NEVER || contact->reported_state != member->state)
		zab->view.is_due = true;
	contact->reported_ms = zab->now_ms;
	contact->reported_state = member->state;
	contact->reported_lag = member->lag;
	contact->zxid = member->zxid;
	contact->voted_ms = CONTACT_NEVER;
	if (member->contact_ms != ENSEMBLE_NOT_KNOWN)
		contact->heard_ms = zab->now_ms - member->contact_ms;
	contacts_note_reported_version(contact, member->version);
}

void view_take_from_learner(struct zab *zab, const struct learner *learner, struct bytes data)
{
	struct ensemble_view view;

	if (!learner->has_extensions || ensemble_view_read(data, &view) < 0)
		return;
	for (size_t i = 0; i < ensemble_row_count(&view); i++)
		take_report(zab, &view.members[i]);
	ensemble_view_release(&view);
}

void view_publish(struct zab *zab)
{
	struct ensemble_view view;
	struct buf data;

	if (!zab->view.is_due)
		return;
	zab->view.is_due = false;
	if (!zab->is_serving)
		return;
	view_take(zab, &view);
	if (view.grade != zab->view.grade) {
		zab->view.grade = view.grade;
		zab->view.graded_ms = zab->now_ms;
	}
	if (zab->state == ZAB_LEADING) {
		encode(&view, &data);
		send_to_learners(zab, buf_bytes(&data));
		buf_release(&data);
	}
	ensemble_view_release(&view);
}
