#ifndef ZAB_CONTACTS_H
#define ZAB_CONTACTS_H

#include <stddef.h>
#include <stdint.h>

#include "replica/quorum/packet.h"
#include "replica/zab/election.h"
#include "src/zk/ensemble.h"

/*
 * What this server last heard of each other member, on any connection. Contacts outlast elections
 * and roles. They feed the view (zab/view.h) and the check of a new link (zab/destination.h).
 */
struct zab;

#define CONTACT_NEVER INT64_MIN

struct contact {
	int64_t sid;
	enum election_reach reach;
	msec_t heard_ms; /* or CONTACT_NEVER, as are the other times */
	zxid_t zxid;     /* or ENSEMBLE_NOT_KNOWN */
	int64_t epoch;   /* its currentEpoch, by its last notification */
	char version[ENSEMBLE_VERSION_SIZE];
	bool has_diverged;  /* by its last VIEW */
	bool has_heartbeat; /* it repeats its vote steadily while it has no leader */

	/* This comes from its last notification. */
	struct zab_name name;

	uint64_t replaced_process; /* It voted before the present one (zab/duplicate.h); or 0. */
	uint64_t foreign_process;  /* The log has reported the data of this process as foreign. */
	/* It took this server for a clone. That lasts until it votes here, or this one serves. */
	bool has_refused;

	/* No handover for lack of memory goes to this process before that time. */
	uint64_t resting_process;
	msec_t memory_rest_ms;

	/* By its last notification, unless it has served since. */
	msec_t voted_ms;
	enum zab_state state;
	enum zab_standing standing;

	/* Of an observer: by its own last VIEW, or by that of its observer master. */
	msec_t reported_ms;
	enum ensemble_state reported_state;
	int64_t reported_lag;

	/* Of any learner, from the same source. */
	msec_t history_ms;
	struct ensemble_history history;
	struct ensemble_checkup checkup; /* A learner also keeps those of its leader's VIEW. */
};

struct contacts {
	struct contact *items; /* of the members, and at most MEMBERS_MAX others */
	size_t count;
	size_t capacity;
};

/* Of a server that was never heard of, a contact that knows nothing. */
const struct contact *contacts_get(const struct zab *zab, int64_t sid);
/* For changing it; NULL unless sid is another member or was admitted. Valid until the next call. */
struct contact *contacts_edit(struct zab *zab, int64_t sid);
/* The same for a learner, which need not be a member. NULL if there are too many. */
struct contact *contacts_admit(struct zab *zab, int64_t sid);
/* Whether it is no member, but follows this server directly or through an observer master. */
bool contacts_is_joiner(const struct zab *zab, const struct contact *contact);

void contacts_note_notification(struct zab *zab, int64_t sid, struct bytes bytes);
void contacts_note_reach(struct zab *zab, int64_t sid, enum election_reach reach);
/* Whether it last ran a release that is kept out (quorum/release.h). */
bool contacts_is_unsupported(const struct zab *zab, int64_t sid);
/* Take a version that another server reports. An unsupported one gives way only to a supported. */
void contacts_note_reported_version(struct contact *contact, const char *version);
/* Whether any member has refused this server as a clone. */
bool contacts_is_refused(const struct zab *zab);
/* Whether its last notification is recent enough to say what it does now. */
bool contacts_has_recent_vote(const struct zab *zab, const struct contact *contact);

#endif
