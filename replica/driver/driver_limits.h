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
	/* The hits that name a feature of Keeper's have their own intervals, and a warning. */
	struct clients_notice keeper_notices[LIMIT_COUNT];
	const char *keeper_feature; /* It was named last, at keeper_ms. */
	msec_t keeper_ms;
	const char *hidden_path; /* The log has named this server_hidden_keeper_path. */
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
/* Add the warnings about Keeper's extensions. */
void driver_warn_of_keeper(struct driver *driver, struct ensemble_checkup *checkup);

#endif
