#ifndef SERVER_FORECAST_H
#define SERVER_FORECAST_H

#include "replica/server/server_impl.h"

/*
 * The limits that may refuse the next write, as clients hear of them (src/zk/write_limits.h).
 *
 * The leader decides on its memory, and on whether quotas are enforced. Each STATE carries both to
 * the learners (sides.h), and each server adds the changes of quotas from its own tree.
 *
 * The leader promises half of its free memory, and renews that when the promise is no longer
 * covered, or has become much too small. So a tree that fills up causes only a few notes.
 */

/* Return whether forecast_review has work. */
bool forecast_is_due(const struct server *server);
/* Bring the forecast up to date, and send it to the subscribers if it has changed. */
void forecast_review(struct server *server);
/* The client gets the forecast now, unless it assumes that one, and whenever it changes. */
void forecast_subscribe(struct server *server, struct connection *connection, bool assumes_none);

#endif
