#ifndef ZAB_SECURE_LINES_H
#define ZAB_SECURE_LINES_H

#include "replica/zab/zab.h"

/*
 * zkfsd 1.2.0 and earlier can't read a server line with a secure part (quorum/quorum_server.h), and
 * go on with their old members. A leader therefore lets no reconfig bring the two together. A
 * server that is down is judged by its last known version. Apache's servers don't report theirs
 * to a leader, so zkcli asks them (src/cli/old_members.h).
 */

/*
 * Return the version of a server that prevents a reconfig to these members, and set ret_sid to its
 * ID. Return NULL if none is known.
 */
const char *secure_lines_find_old_server(const struct zab *zab, const struct members *members,
					 int64_t *ret_sid);

#endif
