#ifndef REPLICA_DRIVER_METRICS_H
#define REPLICA_DRIVER_METRICS_H

#include "replica/admin/events.h"
#include "replica/admin/monitor.h"
#include "replica/driver/driver_impl.h"

/* The fields of this part feed the four-letter words, the commands and the pages. */
struct driver_measures {
	msec_t started_ms;
	msec_t role_ms;           /* The current role began at this time. */
	msec_t unavailable_ms;    /* No client has been served since this time; 0 while serving. */
	msec_t voted_ms;          /* The election ended at this time; 0 while it runs. */
	uint64_t slow_sync_count; /* These commits took longer than fsync.warningthresholdms. */
	int64_t tree_wall_ms;     /* The tree's database was last written then; -1 if unknown. */
	struct monitor_proposals proposals; /* The sizes are those of the current epoch. */
	uint64_t word_count;                /* These words were answered since the last srst. */
	int64_t trace_mask;                 /* The word stmk sets it, and gtmk shows it. */
	struct events events;               /* The status page lists them. */
	struct http *http; /* The AdminServer, if there is one, counts its insecure visits. */
};

/* These two are callbacks of store_events. */
void driver_note_log(int64_t took_us, size_t count, void *data);
void driver_note_tree(int64_t took_us, void *data);
void driver_note_failover(struct driver *driver, const char *summary);
/* Record a REPLICA_ROLE action. */
void driver_note_role(struct driver *driver, const struct zab_action *action);

#endif
