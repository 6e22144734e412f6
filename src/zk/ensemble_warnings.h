#ifndef ZK_ENSEMBLE_WARNINGS_H
#define ZK_ENSEMBLE_WARNINGS_H

#include "src/zk/ensemble.h"

/*
 * The warnings that are shown for a server: those of its checkup, one of the kind "settings" for
 * each setting in which it differs from most members, and one of the kind "connections" if the
 * others could not take its clients. The reader of a view compares the members, because under an
 * Apache leader only a client can collect all checkups.
 */
struct ensemble_warnings {
	size_t count;
	struct ensemble_warning items[ENSEMBLE_WARNINGS_MAX + ENSEMBLE_SETTINGS_MAX + 1];
};

void ensemble_get_warnings(const struct ensemble_view *view, const struct ensemble_member *member,
			   struct ensemble_warnings *ret_warnings);
/* Counts the warnings of all members, joiners and listed servers. */
size_t ensemble_count_warnings(const struct ensemble_view *view);

/*
 * A leader that refuses writes says so in a warning. The same warning of any other member is left
 * over from its time as the leader.
 */
const char *ensemble_find_refusal(const struct ensemble_view *view); /* the text, or NULL */
/* Makes the summary begin with that text. */
void ensemble_summarize_refusal(struct ensemble_view *view);

/*
 * Calls visit with each warning but the refusal, as a text that names its server: "Server 3: The
 * disk ...".
 */
void ensemble_visit_warnings(const struct ensemble_view *view,
			     void (*visit)(void *data, const char *text), void *data);

#endif
