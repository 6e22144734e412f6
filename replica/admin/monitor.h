#ifndef ADMIN_MONITOR_H
#define ADMIN_MONITOR_H

#include <stddef.h>
#include <stdint.h>

#include "replica/metrics/metrics.h"
#include "replica/server/replica.h"
#include "src/base/buf.h"

/*
 * What monitoring asks for, under Apache's names: one list of values, of which mntr, the command
 * monitor and Prometheus get the same in three forms.
 */

/* Sizes in bytes of what a leader proposed in its epoch; -1 before the first. */
struct monitor_proposals {
	int64_t last;
	int64_t min;
	int64_t max;
};

/* What the system says of this process. */
struct monitor_process {
	uint64_t open_files;
	uint64_t open_files_max;
	uint64_t resident_size; /* bytes, as is the next */
	uint64_t virtual_size;
	uint64_t cpu_ms;
	int64_t started_wall_ms;
};

/* When the certificate of a kind of port, or one of its issuers, expires. */
struct monitor_certificate {
	const char *port;
	int64_t expiry_s; /* Unix time; 0: the port has no TLS */
};

enum { MONITOR_CERTIFICATE_COUNT = 3 };

/* The disk of dataDir, and that of dataLogDir if it is another one. */
struct monitor_disk {
	const char *name;
	uint64_t size; /* 0: it is not known, or there is no such disk */
	uint64_t free_size;
};

enum { MONITOR_DISK_COUNT = 2 };

/* The numbers but retain_ms are 0 while there is no span. */
struct monitor_history {
	bool is_on;
	uint64_t size;
	zxid_t first_zxid;
	msec_t span_ms;
	msec_t retain_ms;
	size_t gap_count;
	msec_t gap_ms;     /* of all gaps */
	bool is_truncated; /* by a size limit, a full disk or an error */
};

struct monitor_data_check {
	bool is_damaged;
	bool lacks_files; /* The damage is that files were removed, renamed or replaced. */
	msec_t age_ms; /* The stored data last passed the check so long ago; 0 if it has not yet. */
	msec_t interval_ms;
	uint64_t repair_count;
	bool was_repaired; /* A repair has ended in the last 24 hours. */
	bool doubts_disk;  /* One of those repairs was not for missing files. */
};

struct monitor {
	bool is_closed; /* Grants are enforced, so the names of znodes are not public. */
	const char *version;
	const char *mode; /* NULL: it serves nobody, and all but the counts is empty */
	struct server_stats stats;
	struct zab_status status; /* of an ensemble's member */
	bool is_member;
	bool is_leader;
	struct monitor_proposals proposals;
	size_t voter_count;
	bool has_observers; /* of its own, if it follows */
	size_t connection_count;
	size_t client_memory_size; /* All connections together hold this memory. */
	size_t client_memory_size_max;
	int64_t tree_memory_size;
	int64_t tree_memory_size_max;       /* It is 0 if the budget is off. */
	size_t client_descriptor_count;     /* So many connections have requested a session. */
	size_t client_descriptor_count_max; /* The budget of descriptors allows so many. */
	uint64_t limit_counts[LIMIT_COUNT];
	size_t handshake_count;        /* of TLS, that are not over */
	uint64_t insecure_visit_count; /* METRIC_INSECURE_VISITS, which another thread counts */
	uint64_t word_count;           /* four-letter words since srst: each is a packet received */
	msec_t uptime_ms;
	msec_t role_ms;                       /* how long it has had its role */
	const struct ensemble_view *ensemble; /* for Prometheus; may be NULL */
	const struct metrics *metrics;
	struct monitor_certificate certificates[MONITOR_CERTIFICATE_COUNT];
	struct monitor_disk disks[MONITOR_DISK_COUNT];
	struct monitor_history history;
	struct monitor_data_check data_check;
	int64_t backup_due_s; /* A backup is overdue after this Unix time; 0 without a schedule. */
	const struct tree *tree; /* NULL while it serves nobody */
	struct monitor_process process;
	bool hides_process; /* from Prometheus (metricsProvider.exportJvmInfo) */
};

/* What the replica says of itself; the rest stays as it is. */
void monitor_look(struct monitor *monitor, struct replica *replica);

/* key tells apart what has one name: of ack_latency it is the learner. Else it is NULL. */
struct monitor_summary {
	const char *name;
	const char *key;
	enum metric_detail detail;
	const struct summary *summary;
};

/* Since 3.10, Apache gives Prometheus its counters with the suffix _total. */
enum monitor_kind {
	MONITOR_GAUGE,
	MONITOR_COUNTER,     /* Apache had it before, so Prometheus gets both names. */
	MONITOR_NEW_COUNTER, /* It is new in 3.10, and has only the name with the suffix. */
	MONITOR_OWN_COUNTER, /* Apache does not have it, and it has no suffix. */
};

struct monitor_visitor {
	void (*number)(void *data, const char *name, enum monitor_kind kind, int64_t value);
	/* A gauge that is no whole number: sum / count, and 0 for no count. */
	void (*ratio)(void *data, const char *name, uint64_t sum, uint64_t count);
	void (*summary)(void *data, const struct monitor_summary *summary);
	/* It gets one number of a set. If it is NULL, `number` gets the value as KEY_NAME. */
	void (*keyed)(void *data, const char *name, enum monitor_kind kind, const char *key,
		      int64_t value);
};
void monitor_visit(const struct monitor *monitor, const struct monitor_visitor *visitor,
		   void *data);

/* "following - broadcast"; NULL: it is no member, or looks for a leader. */
const char *monitor_peer_state(const struct monitor *monitor);

/* A summary as the numbers that mntr shows of it: avg_NAME, min_NAME and so on. */
void monitor_visit_summary(const struct monitor_summary *summary,
			   const struct monitor_visitor *visitor, void *data);

/* The answer to mntr (MonitorCommand, DefaultMetricsProvider). */
void monitor_write_words(const struct monitor *monitor, struct buf *text);

#endif
