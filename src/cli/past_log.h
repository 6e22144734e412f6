#ifndef CLI_PAST_LOG_H
#define CLI_PAST_LOG_H

#include "src/cli/past.h"

/* A walk over the changes of a path, newest first. */
struct past_log {
	struct bytes path; /* whole */
	bool is_recursive;
	zxid_t first_zxid; /* of the oldest transaction to visit, or 0 for no limit */
	zxid_t last_zxid;  /* of the newest, or 0 for no limit */

	/*
	 * The result: some changes within the limits could not be read. Without a first_zxid, the
	 * time before the oldest history does not count.
	 */
	bool has_missed;
};

/*
 * Returns SHELL_OK to continue, PAST_LOG_STOP to end the walk with success, or SHELL_FAILED. The
 * change is valid during the call, which may send requests and begin other walks.
 */
enum { PAST_LOG_STOP = -1 };
typedef int past_log_visit(const struct zk_past_change *change, void *data);

/* A status. A server without history is no failure: it sets has_missed, and prints nothing. */
int past_log_walk(struct shell *shell, struct past_log *log, past_log_visit *visit, void *data);

#endif
