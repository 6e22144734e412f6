#ifndef REPLICA_DRIVER_LIMITS_H
#define REPLICA_DRIVER_LIMITS_H

#include <pthread.h>

#include "replica/driver/clients.h"
#include "replica/driver/driver_impl.h"

/*
 * This part counts and logs the limits that are reached (replica/metrics/limit.h). Each limit has
 * its own interval between two lines, so that a frequent one does not hide the others.
 */
struct driver_limits {
	const struct clients *clients;
	pthread_mutex_t mutex; /* It guards the arrays, since the HTTP threads also report. */
	uint64_t counts[LIMIT_COUNT];
	struct clients_notice notices[LIMIT_COUNT];
};

/* Receive all that is passed to metrics_report_limit from now on. */
void driver_init_limits(struct driver *driver, const struct clients *clients);

/* Report a limit for which no request is known. */
void driver_report_client(struct driver *driver, const struct client_socket *client,
			  enum limit limit, uint64_t max);
/* Do the same for a connection that has not become a client. */
void driver_report_conn(struct driver *driver, const struct conn *conn, enum limit limit,
			uint64_t max);

void driver_get_limit_counts(const struct driver *driver, uint64_t ret_counts[LIMIT_COUNT]);

#endif
