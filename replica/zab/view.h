#ifndef ZAB_VIEW_H
#define ZAB_VIEW_H

#include "src/zk/ensemble.h"

/*
 * Where the view of the ensemble (zk/ensemble.h) comes from.
 *
 * The leader knows best: it has every learner's acknowledgements and answers to its pings, and it
 * hears the notifications of servers that stay out. It sends its view after each ping and each
 * change, so that all members show the same.
 *
 *	learner                                   leader
 *	FOLLOWERINFO with its version      -->
 *	                                   <--    VIEW: all members and joiners
 *	VIEW: itself and its observers     -->    (a voter only for its history and checkup)
 *
 * A learner that sends no version is sent no VIEW, and a learner sends one only in answer to one.
 * An observer master passes the leader's view on to its observers.
 *
 * A server without a recent VIEW shows what it has seen itself (zab/contacts.h), and the rest as
 * unknown. That is the case without a leader, under an Apache leader, and under a frozen one.
 */
struct zab;
struct learner;

/* Whether a log keeps up: it must reach each goal within view_patience_ms. */
struct zab_progress {
	zxid_t goal;
	msec_t set_ms;
};

struct view {
	bool is_due; /* something has changed: view_publish has work to do */
	enum ensemble_grade grade;
	msec_t graded_ms;             /* when the grade last changed */
	struct zab_progress progress; /* of the own log */
	bool has_history;             /* zab_set_history was called */
	struct ensemble_history history;
	struct ensemble_checkup checkup;
};

/* The view without its addresses and sentences. The caller releases it. */
void view_take(const struct zab *zab, struct ensemble_view *ret_view);
/* What a learner reports: itself, and the observers that it serves. Likewise. */
void view_take_report(const struct zab *zab, struct ensemble_view *ret_view);
/* The last transaction that a learner is known to have, or ENSEMBLE_NOT_KNOWN. */
zxid_t view_zxid_of(const struct zab *zab, const struct learner *learner);

/* Whether a voter runs as an observer, because its own configuration says so. */
bool view_is_miscast(const struct ensemble_member *member);

#endif
