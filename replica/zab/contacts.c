#include "replica/zab/contacts.h"

#include "replica/quorum/release.h"
#include "replica/zab/action.h"
#include "replica/zab/destination.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/lead.h"
#include "replica/zab/patience.h"
#include "replica/zab/zab_impl.h"
#include "src/base/mem.h"

static const struct contact nobody = {
	.heard_ms = CONTACT_NEVER,
	.zxid = ENSEMBLE_NOT_KNOWN,
	.epoch = ENSEMBLE_NOT_KNOWN,
	.voted_ms = CONTACT_NEVER,
	.reported_ms = CONTACT_NEVER,
	.history_ms = CONTACT_NEVER,
};

static struct contact *find(const struct contacts *contacts, int64_t sid)
{
	for (size_t i = 0; i < contacts->count; i++)
		if (contacts->items[i].sid == sid)
			return &contacts->items[i];
	return NULL;
}

const struct contact *contacts_get(const struct zab *zab, int64_t sid)
{
	const struct contact *contact = find(&zab->contacts, sid);

	return contact ? contact : &nobody;
}

bool contacts_is_joiner(const struct zab *zab, const struct contact *contact)
{
	if (!zab->lead || members_find(&zab->committed_members, contact->sid))
		return false;
	return leader_find_server(zab, contact->sid) ||
	       (contact->reported_ms != CONTACT_NEVER &&
		zab->now_ms - contact->reported_ms <= view_patience_ms(zab));
}

static void forget_removed(struct zab *zab)
{
	struct contacts *contacts = &zab->contacts;

	for (size_t i = contacts->count; i > 0; i--)
		if (!members_find(&zab->committed_members, contacts->items[i - 1].sid) &&
		    !contacts_is_joiner(zab, &contacts->items[i - 1]))
			contacts->items[i - 1] = contacts->items[--contacts->count];
}

struct contact *contacts_admit(struct zab *zab, int64_t sid)
{
	struct contacts *contacts = &zab->contacts;
	struct contact *contact = find(contacts, sid);

	if (contact || sid == zab->config.myid || sid < 0)
		return contact;
	forget_removed(zab);
	if (contacts->count >= MEMBERS_MAX && !members_find(&zab->committed_members, sid))
		return NULL;
	contacts->items =
		mem_grow(contacts->items, contacts->count, &contacts->capacity, sizeof(*contact));
	contact = &contacts->items[contacts->count++];
	*contact = nobody;
	contact->sid = sid;
	return contact;
}

struct contact *contacts_edit(struct zab *zab, int64_t sid)
{
	return members_find(&zab->committed_members, sid) ? contacts_admit(zab, sid)
							  : find(&zab->contacts, sid);
}

/* ---- what the election port tells ---- */

static bool is_known_process(const struct contacts *contacts, uint64_t process_id)
{
	for (size_t i = 0; i < contacts->count; i++)
		if (contacts->items[i].name.process_id == process_id)
			return true;
	return false;
}

static void note_claim(const struct contacts *contacts, struct contact *contact,
		       const struct claim *claim)
{
	if (claim->process_id == contact->replaced_process)
		contact->replaced_process = 0;
	/* An outdated address can lead to another member, whose process replaces nobody. */
	if (!is_known_process(contacts, claim->process_id))
		contact->replaced_process = contact->name.process_id;
	contact->name = (struct zab_name){
		.ensemble_id =
			standing_traits(claim->standing).is_of_ensemble ? claim->identity.id : 0,
		.process_id = claim->process_id,
	};
	contact->has_heartbeat = true;
	contact->standing = claim->standing;
	contact->zxid = claim->logged < 0 ? ENSEMBLE_NOT_KNOWN : claim->logged;
	contact->epoch = claim->current_epoch;
	ensemble_set_text(contact->version, sizeof(contact->version), claim->version);
}

/* Without a claim, only a server's vote for itself says what it has. */
static void note_vote(struct contact *contact, const struct notification *notification,
		      struct bytes version)
{
	const struct zab_vote *vote = &notification->vote;

	contact->name = (struct zab_name){.process_id = DESTINATION_APACHE_PROCESS};
	contact->has_heartbeat = false;
	contact->standing = election_is_empty_vote(vote) ? ZAB_EMPTY : ZAB_MEMBER;
	ensemble_set_text(contact->version, sizeof(contact->version), version);
	if (notification->state != ZAB_LOOKING || vote->leader != contact->sid || vote->zxid < 0)
		return;
	contact->zxid = vote->zxid;
	contact->epoch = vote->peer_epoch;
}

bool contacts_is_unsupported(const struct zab *zab, int64_t sid)
{
	return release_is_unsupported(bytes_of_text(contacts_get(zab, sid)->version));
}

/* 1.3.0 reports 0.1.0 in words that don't tell it from Apache's server. */
void contacts_note_reported_version(struct contact *contact, const char *version)
{
	if (!release_is_unsupported(bytes_of_text(contact->version)) ||
	    release_is_supported(bytes_of_text(version)))
		ensemble_set_text(contact->version, sizeof(contact->version),
				  bytes_of_text(version));
}

static void note_unsupported(struct zab *zab, struct contact *contact,
			     const struct notification *notification, struct bytes version)
{
	bool is_news = !contacts_is_unsupported(zab, contact->sid);

	note_vote(contact, notification, version);
	if (!is_news)
		return;
	zab->view.is_due = true;
	zab_log(zab, LOG_LEVEL_WARN,
		"server %lld runs %s, which this release does not support: this server neither "
		"counts, follows nor admits it. " RELEASE_ADVICE,
		(long long)contact->sid, contact->version);
}

void contacts_note_notification(struct zab *zab, int64_t sid, struct bytes bytes)
{
	struct notification notification;
	struct contact *contact;
	enum claim_kind kind;
	struct claim claim;

	if (notification_read(bytes, &notification) < 0)
		return;
	kind = claim_read(notification.rest, &claim);
	/* The log also names an unsupported server that wants to join. */
	contact = kind == CLAIM_UNSUPPORTED ? contacts_admit(zab, sid) : contacts_edit(zab, sid);
	if (!contact)
		return;
	if (!contacts_has_recent_vote(zab, contact))
		zab->view.is_due = true;
	contact->reach = ELECTION_REACHABLE;
	contact->heard_ms = contact->voted_ms = zab->now_ms;
	contact->state = notification.state;
	contact->has_refused = false;
	if (kind == CLAIM_VALID)
		note_claim(&zab->contacts, contact, &claim);
	else if (kind == CLAIM_UNSUPPORTED)
		note_unsupported(zab, contact, &notification, claim.version);
	else
		note_vote(contact, &notification, bytes_of_text("Apache ZooKeeper"));
}

void contacts_note_reach(struct zab *zab, int64_t sid, enum election_reach reach)
{
	struct contact *contact = contacts_edit(zab, sid);

	if (!contact || contact->reach == reach)
		return;
	contact->reach = reach;
	if (reach == ELECTION_UNREACHABLE)
		contact->voted_ms = CONTACT_NEVER;
	zab->view.is_due = true;
}

void zab_note_refused(struct zab *zab, int64_t sid)
{
	struct contact *contact = contacts_edit(zab, sid);

	if (contact && !zab->is_serving)
		contact->has_refused = true;
}

bool contacts_is_refused(const struct zab *zab)
{
	for (size_t i = 0; i < zab->contacts.count; i++)
		if (zab->contacts.items[i].has_refused)
			return true;
	return false;
}

bool contacts_has_recent_vote(const struct zab *zab, const struct contact *contact)
{
	/* A server that is kept out pauses between its elections. */
	msec_t pause_ms = zab_is_stranger(zab, contact->sid) ? ZAB_KEPT_OUT_PAUSE_MS : 0;

	if (!contact->has_heartbeat)
		pause_ms = zab->election.resend_max_ms;
	return contact->voted_ms != CONTACT_NEVER &&
	       zab->now_ms - contact->voted_ms <= pause_ms + view_patience_ms(zab);
}
