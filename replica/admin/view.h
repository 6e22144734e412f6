#ifndef ADMIN_VIEW_H
#define ADMIN_VIEW_H

#include <stddef.h>
#include <stdint.h>

#include "replica/admin/events.h"
#include "replica/admin/monitor.h"
#include "replica/admin/request.h"
#include "replica/admin/trend.h"
#include "replica/server/replica.h"

/*
 * Everything that an answer is made of: the replica, which is only looked at, and what its driver
 * knows beside it. It is valid for the time of one answer.
 */

/* A client's connection, as its socket is. */
struct admin_connection {
	connection_id_t id;
	const char *address; /* "127.0.0.1:40000" */
	unsigned interest;   /* SelectionKey's bits: 1 it is read, 4 it has output that waits */
	bool is_secure;
	int64_t opened_wall_ms;
};

/* A learner of this server, with the address of its socket. */
struct admin_learner {
	const char *address;
	int64_t opened_wall_ms;
	uint64_t queued_count; /* packets that wait to leave, and their bytes */
	size_t queued_size;
	uint64_t packets_received;
	uint64_t packets_sent;
	uint64_t request_count;
};

typedef void admin_pair_fn(void *data, const char *key, const char *value);

/* What is asked for only when an answer needs it. owner is the driver. */
struct admin_sources {
	/* False at the end; *at is 0 before the first. Connections may come and go in between. */
	bool (*next_connection)(const void *owner, size_t *at,
				struct admin_connection *ret_connection);
	bool (*find_connection)(const void *owner, connection_id_t id,
				struct admin_connection *ret_connection);
	bool (*find_learner)(const void *owner, zab_link_t link, struct admin_learner *ret_learner);
	void (*reset_learners)(const void *owner); /* what went over their links */
	void (*visit_environment)(const void *owner, admin_pair_fn *visit, void *data);
	void (*visit_properties)(const void *owner, admin_pair_fn *visit, void *data);
};

/* The configuration, as far as commands tell it. */
struct admin_settings {
	int client_port; /* -1: none, as the next */
	int secure_client_port;
	int http_port;
	const char *hostname;
	const char *data_dir;
	const char *log_dir;
	int tick_ms;
	int max_client_cnxns;
	int jute_maxbuffer_size;
	int min_session_timeout_ms;
	int max_session_timeout_ms;
	int64_t server_id;
	int listen_backlog;
	const char *file_text;            /* zoo.cfg as it was at the start, without its secrets */
	const struct quorum_server *self; /* NULL: a standalone */
	const struct auth_rules *auth;
	bool skips_acls;
	bool shows_values;       /* admin.showValues */
	const char *command_url; /* "/commands" */
};

struct admin_view {
	struct monitor monitor;
	struct replica *replica;
	struct admin_settings settings;
	const struct admin_sources *sources;
	const void *owner;
	int64_t data_size; /* of the files in data_dir, and in log_dir */
	int64_t log_size;
	uint64_t slow_sync_count; /* beyond fsync.warningthresholdms */
	zxid_t tree_zxid;         /* of the tree's database */
	int64_t tree_wall_ms;     /* when that was written; -1: not known */
	const struct ensemble_view *ensemble;
	const struct zk_past_answer *history; /* to page_ask_history; or NULL */
	const struct trend *trend;
	const struct events *events;
	int room_level;         /* of the fullest disk: 0, or how many marks are passed (room.h) */
	bool has_replaced_tree; /* only in a checkup, as are the next four */
	bool has_damaged_files;
	bool has_given_up_data;
	const char *volatile_key;      /* It names a directory that is not durable; or NULL. */
	int64_t unfragmented_size_max; /* the tree's limit, if the heap were not exhausted */
	msec_t now_ms;                 /* in the time of server_connection_stats */
	msec_t wall_ms;
	bool is_stopping;
	bool awaits_voter; /* That voter cannot reach this server, which has just started. */
	int64_t awaited_sid;
	/* What commands may change. */
	struct metrics *metrics;
	uint64_t *word_count;
	int64_t *trace_mask;
};

#endif
