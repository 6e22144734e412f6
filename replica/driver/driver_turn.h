#ifndef REPLICA_DRIVER_TURN_H
#define REPLICA_DRIVER_TURN_H

#include "replica/driver/driver_ports.h"

/*
 * All clients share a few milliseconds of each turn of the loop, so that heartbeats and commits
 * pass at any load. A client has two jobs: to have its requests handled, and to be sent the next
 * slice of a long output. A job runs at once if the turn is young and no other job waits.
 *
 * Otherwise it waits for the end of a turn. Half of the time there goes to the cheapest jobs, so a
 * modest client overtakes greedy ones. The other half goes to the oldest jobs, so none starves.
 *
 * Large reads also wait in two other cases:
 *  - Replies that are being sent take half of clientMemoryLimitMb. Stuck replies do not count,
 *    because their clients may never read. driver_memory.h closes those at the limit.
 *  - The server would answer too many of them after one commit (server_should_defer).
 *
 * The pings of a waiting client are not read, so this module renews its session: until the client
 * hangs up, and for at most maxSessionTimeout.
 */

/* These are callbacks of a client's conn. */
bool driver_allows_frame(struct conn *conn, struct bytes input, void *data);
bool driver_allows_slice(struct conn *conn, void *data);

/* Renew the session of a client that is alive. This calls driver_enter. */
void driver_note_heard(struct driver *driver, connection_id_t id);
/* Call this when the server stops reading from a client for a reason of its own. */
void driver_note_wait(struct client_socket *client);

/* Call this once in each turn. */
void driver_run_jobs(struct driver *driver);
/* Call this after the last event of a turn, and before driver_jobs_due_ms. */
void driver_unblock_jobs(struct driver *driver);
msec_t driver_jobs_due_ms(const struct driver *driver);

#endif
