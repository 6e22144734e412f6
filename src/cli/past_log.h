#ifndef CLI_PAST_LOG_H
#define CLI_PAST_LOG_H

#include "src/cli/past.h"

/* A walk over the changes of a path, newest first, on all members that it needs (members.h). */
struct past_log {
	struct bytes path; /* whole */
	bool is_recursive;
	zxid_t first_zxid; /* of the oldest transaction to visit, or 0 for no limit */
	zxid_t last_zxid;  /* of the newest, or 0 for no limit */
	msec_t first_ms;   /* The walk ends at a change that is older than this time. */
	bool is_verbose;   /* Print the span of each member, and what is missing. */
	/* The walk ends after so many pages in a row without a change, or never for 0. */
	size_t empty_page_count_max;

	/* During a visit: the page, and the place of its next change, for zk_past_changes_next. */
	struct jute_strings page;
	size_t next_at;

	/*
	 * The result: some changes within the limits could not be read. Without a lower limit, the
	 * time before the oldest history does not count.
	 */
	bool has_missed;
	bool has_hidden;   /* as in struct zk_past_log */
	bool is_exhausted; /* It ended because no member that was asked has older history. */
	struct zk_past_moment end; /* That place, or ZK_PAST_NO_MOMENT if none has any history. */
};

/*
 * Returns SHELL_OK to continue, PAST_LOG_STOP to end the walk with success, or SHELL_FAILED. The
 * change is valid during the call, which may send requests and begin other walks. Meanwhile
 * shell->session is that of the member which has the change.
 */
enum { PAST_LOG_STOP = -1 };
typedef int past_log_visit(const struct zk_past_change *change, void *data);

/* A status. A server without history is no failure: it sets has_missed, and prints nothing. */
int past_log_walk(struct shell *shell, struct past_log *log, past_log_visit *visit, void *data);

#endif
