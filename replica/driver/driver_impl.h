#ifndef REPLICA_IO_DRIVER_IMPL_H
#define REPLICA_IO_DRIVER_IMPL_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "replica/config/configuration.h"
#include "replica/driver/clients.h"
#include "replica/driver/driver.h"
#include "replica/driver/fourletter.h"
#include "replica/driver/tls_setup.h"
#include "replica/peers/peers_election.h"
#include "replica/peers/peers_links.h"
#include "replica/server/replica.h"
#include "replica/store/pace.h"
#include "replica/store/store.h"
#include "replica/system/room.h"
#include "src/io/conn.h"
#include "src/io/loop.h"
#include "src/sasl/login.h"

/*
 * The driver's parts, for its own files:
 *
 *	driver.c		life cycle, turns, and the replica's actions
 *	driver_commit.c	when the log is committed, and where
 *	driver_clients.c	connections: their events, and their limits
 *	driver_sasl.c	who clients are, by SASL
 *	driver_store.c	the store: its events, and how far it may lag
 *	driver_peers.c	the other servers of an ensemble: events and actions
 *	driver_members.c	who these are, where that changes
 *	driver_room.c	how full the disks are
 *	driver_metrics.c	what is measured of all this
 *	driver_admin.c	what is served over HTTP
 *	driver_view.c	and what is looked at for that
 *	driver_transfer.c	snapshots, as files, that are served or taken there
 *	driver_restore.c	other data in place of what there is
 *
 * Whoever has an event for the replica calls driver_enter before it and driver_pump
 * after it.
 */
/* A snapshot that comes: its rows, then the wait until it is durable. */
enum driver_staging { DRIVER_STAGING_NOTHING, DRIVER_STAGING_ROWS, DRIVER_STAGING_INSTALLED };

enum driver_state { DRIVER_SERVING, DRIVER_STOPPING, DRIVER_STOPPED, DRIVER_FAILED };

/* Of the ensemble's configurations, the committed and the last seen one. */
struct driver_servers {
	struct quorum_server *servers;
	size_t count;
};

struct driver {
	struct loop *loop;
	const struct config *config;
	struct store *store;
	struct replica *replica;
	struct tls_setup tls;
	struct listener *listener;        /* NULL: there is none, or not yet */
	struct listener *secure_listener; /* that of secureClientPort */
	struct clients clients;
	struct fourletter fourletter;
	struct metrics *metrics;
	struct driver_admin *admin; /* NULL: not yet, or not any more */

	struct loop_hook hook;
	uv_timer_t timer;
	/*
	 * The store has something to tell: an eventfd of our own, because the loop
	 * spins on a uv_async_t until its sender is done.
	 */
	int news_fd;
	uv_poll_t news;
	int handle_count;

	/* A commit that waits for company: driver_commit.c. */
	int gather_fd; /* a timerfd, as a loop's timers know milliseconds only */
	uv_poll_t gather;
	uv_idle_t look;         /* active between a commit on this thread and its news */
	int64_t gather_due_us;  /* what it is set to; INT64_MAX: nothing */
	uint64_t request_count; /* what came from clients since the last commit was told */
	uint64_t append_count;  /* and was appended */

	enum driver_state state;
	bool ticked; /* replica_tick was called in this turn */
	bool intake;
	struct pace pace;
	msec_t timer_ms;        /* what the timer is set to */
	msec_t due_ms;          /* and was to be done by then */
	int late_turns;         /* that still come first */
	msec_t changed_ms;      /* since when the tree is ahead of its database; 0: it is not */
	msec_t last_changed_ms; /* and since when it is at last_changed */
	zxid_t last_changed;
	msec_t started_ms;
	msec_t role_ms; /* since when it serves as leader or learner */
	/* Since when it has served nobody, and when it knew whom to follow; 0: it serves, or does
	 * not know. */
	msec_t unavailable_ms;
	msec_t voted_ms;
	uint64_t slow_sync_count; /* beyond fsync.warningthresholdms */
	int64_t tree_wall_ms;     /* when the tree's database was last written; -1: not known */
	msec_t refused_ms;        /* when a refused connection was last logged */
	enum driver_staging staging;
	bool wants_reload;          /* the tree in memory was given up for one that did not come */
	zxid_t written;             /* the tree's, in the last write-out */
	struct room data_room;      /* on the disk of data_path */
	struct room log_room;       /* on that of log_path, if it is another */
	msec_t room_due_ms;         /* when they are looked at next */
	msec_t move_due_ms;         /* when the new place for clients is tried again; 0: never */
	struct list closing;        /* clients whose end the replica is not told yet */
	struct login *client_login; /* NULL: clients can't authenticate by SASL */
	struct list sasl_stepped;   /* clients whose SASL step the replica is not told yet */
	struct peers_sasl_rules peer_sasl; /* accepts NULL: servers don't authenticate */
	char *heap_end;                    /* memory_follow_heap */
	uint64_t word_count;
	int64_t trace_mask; /* of the words gtmk and stmk */
	char *client_host;  /* of listener, as it was configured; NULL: all addresses */
	int client_port;    /* -1: none */
	int secure_client_port;
	char *address;   /* where clients of this machine reach it */
	char *data_path; /* the databases' directory */
	char *log_path;

	/* An ensemble's; NULL for a standalone, and from the beginning of the end. */
	struct peers_election *election;
	struct peers_links *links;
	struct driver_servers servers;
	zxid_t members_version; /* of the configuration that the files have */
	struct list streams;    /* snapshots on their way to learners: driver_peers.c */
	zab_link_t leader_link; /* the one to the leader, or ZAB_LINK_NONE */
	zab_link_t lost_link;   /* its end is just being told; NONE: the replica ended it, too */
	uint64_t connect_count; /* how often it wanted to connect, or not to */
	bool is_listening;
	bool is_leader_paused;              /* nothing is read from it: the disk is behind */
	struct monitor_proposals proposals; /* of what it made in this epoch */
};

/* ---- driver.c ---- */

/*
 * The first call in a turn tells the replica the time, and performs what it wants then: it may
 * close the very client or link that the event is about.
 */
void driver_enter(struct driver *driver);

/* At a turn's end: what it appended goes to the log, at once or with more. */
int driver_open_gather(struct driver *driver);
void driver_close_gather(struct driver *driver, uv_close_cb on_closed);
void driver_commit(struct driver *driver);
/* Perform what the replica wants, in its order. */
void driver_pump(struct driver *driver);
/* Say the sentence and end: nothing is performed or answered any more. */
void driver_fail(struct driver *driver, const char *area, const char *sentence);
/* Has it failed, or ended? Then nothing is told to the replica any more. */
bool driver_is_over(const struct driver *driver);
/* Since 1970. */
msec_t driver_wall_ms(void);

/* ---- driver_clients.c ---- */

int driver_listen(struct driver *driver, struct error *ret_error);
void driver_unlisten(struct driver *driver); /* idempotent */
/*
 * Clients are served there from now on; or, with an error in the log, where they are, until that
 * can be listened on.
 */
void driver_move_clients(struct driver *driver, const char *host, int port);
/* Once a turn. */
void driver_move_clients_if_due(struct driver *driver);
/* What the replica wants of a client's connection. */
void driver_perform_client(struct driver *driver, const struct server_action *action);
/* Close those that have had their time and asked for no session. */
void driver_drop_sessionless(struct driver *driver);
/* At the end: the replica is not told. */
void driver_close_clients(struct driver *driver);

/* ---- driver_sasl.c ---- */

int driver_open_sasl(struct driver *driver, struct error *ret_error);
/* How servers authenticate to each other; NULL: they don't. */
const struct peers_sasl_rules *driver_peer_sasl(const struct driver *driver);
void driver_close_sasl(struct driver *driver);
/* SERVER_SASL */
void driver_step_sasl(struct driver *driver, struct client_socket *client, struct bytes token);
/* Tell the replica of one step. False: it knows all. */
bool driver_report_sasl(struct driver *driver);

/* ---- driver_open.c ---- */

/* Open the store, and make the replica of what is in it. */
int driver_open_store(struct driver *driver, struct error *ret_error);

/* ---- driver_restore.c ---- */

/*
 * What a standalone has is replaced by the snapshot in a file; its
 * clients' connections end. It blocks the loop for as long as a start. 0, or a negative errno with
 * a sentence: then it goes on with what it had. Not within an event of the replica.
 */
int driver_restore(struct driver *driver, const char *path, struct error *ret_error);

/* ---- driver_store.c ---- */

/* The callbacks' data is the driver. */
extern const struct store_events driver_store_events;
/* An action on the disk; false: it is none. */
bool driver_perform_store(struct driver *driver, const struct replica_action *action);
/* Is there room for what a leader sends? */
bool driver_store_has_room(struct driver *driver);
/* Once a turn. */
void driver_reload_if_wanted(struct driver *driver);
/* Once a turn. */
void driver_warn_of_slow_disk(struct driver *driver);
/* Once a turn: let new transactions in, or not. */
void driver_update_intake(struct driver *driver);
/* When that may change by itself; INT64_MAX: not before something else happens. */
msec_t driver_intake_due_ms(const struct driver *driver);
/* Once a turn: hand the tree's changes to the store, if it is time. */
void driver_write_tree(struct driver *driver);
/* When it will be time; INT64_MAX: not before something else happens. */
msec_t driver_writeout_due_ms(const struct driver *driver);

/* ---- driver_room.c ---- */

/* Once a turn: say what is new about the disks' room. room_due_ms is when it is time again. */
void driver_look_for_room(struct driver *driver);

/* ---- driver_metrics.c ---- */

/* For store_events. */
void driver_note_log(int64_t took_us, size_t count, void *data);
void driver_note_tree(int64_t took_us, void *data);
/* All that monitoring asks for, but what the system says of this process. */
void driver_monitor(const struct driver *driver, struct monitor *monitor);
/* REPLICA_ROLE */
void driver_note_role(struct driver *driver, const struct zab_action *action);

/* ---- driver_admin.c ---- */

/* When the store has news, and after http has: a snapshot that is given or taken goes on. */
void driver_update_admin(struct driver *driver);
/* What can't be served is a warning. */
void driver_open_admin(struct driver *driver);
void driver_close_admin(struct driver *driver); /* idempotent */

/* ---- driver_peers.c ---- */

/* Of an ensemble: listen for the others. */
int driver_open_peers(struct driver *driver, struct error *ret_error);
/* Leave the others at once, so that they needn't find out. Idempotent. */
void driver_close_peers(struct driver *driver);
/* An action towards the others; false: it is none. */
bool driver_perform_peer(struct driver *driver, const struct zab_action *action);
/* Once a turn: read from the leader, or not; go on with streams. */
void driver_update_peers(struct driver *driver);

/* ---- driver_members.c ---- */

/* Of an ensemble: begin with those that are configured. */
void driver_begin_servers(struct driver *driver);
void driver_release_servers(struct driver_servers *servers);
/* The own line; NULL: a standalone has none. */
const struct quorum_server *driver_self(const struct driver *driver);
/* ZAB_MEMBERS: durable before it returns. */
void driver_follow_members(struct driver *driver);

#endif
