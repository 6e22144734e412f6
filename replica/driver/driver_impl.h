#ifndef REPLICA_DRIVER_IMPL_H
#define REPLICA_DRIVER_IMPL_H

#include "replica/driver/driver.h"
#include "replica/driver/tls_setup.h"
#include "replica/server/replica.h"
#include "replica/store/store.h"

/*
 * The state that all parts of the driver share. Each part keeps its own fields in its own header,
 * and may include only the parts that are listed before it (t/t0001-layers.sh checks this):
 *
 *	driver_limits		the warnings and counts of limits that are reached
 *	driver_metrics		measurements of the disk and of elections
 *	driver_room		free space on the disks
 *	driver_history		the recording of history
 *	driver_store		the store's events and actions, and how far it may lag
 *	driver_repair		replacing damaged files from memory
 *	driver_wrong_tree	saving a wrong tree before it is replaced
 *	driver_past		requests about the past, and erases
 *	driver_sasl		authentication by SASL
 *	driver_memory		the limit on the memory of all connections
 *	driver_turn		the clients' share of each turn of the loop
 *	driver_words		the four-letter words, which report on driver_ports.h
 *	driver_grants		which servers may take part in a closed ensemble
 *	driver_clients		the connections of clients
 *	driver_listen		the client ports
 *	driver_feeds		learners that catch up from the log
 *	driver_peers		the other servers of an ensemble
 *	driver_members		changes of the ensemble's configuration
 *	driver_commit		when the log is committed
 *	driver_open		opening the data, also after a restore (driver_restore.c)
 *	driver_transfer		snapshots that are served or received over HTTP
 *	driver_admin		everything else that is served over HTTP (also driver_view.c)
 *	driver.c		the life cycle, the loop's turns, and the replica's actions
 *
 * A part calls driver_enter before it gives the replica an event, and driver_pump afterwards.
 * These two callbacks are the only calls that go up the list.
 */
enum driver_state { DRIVER_SERVING, DRIVER_STOPPING, DRIVER_STOPPED, DRIVER_FAILED };

struct driver_servers {
	struct quorum_server *servers;
	size_t count;
};

struct driver {
	struct loop *loop;
	const struct config *config;
	struct store *store;
	struct undo_log *undo_log; /* It is NULL if history is switched off. */
	msec_t history_share_at_ms;
	struct replica *replica;
	struct metrics *metrics;
	struct budget_plan plan; /* These limits on memory apply now. */
	struct tls_setup tls;
	char *data_path; /* This directory holds the tree's database. */
	char *log_path;  /* This directory holds the log's databases. */
	/* The servers are those of the committed configuration and of the last one seen. */
	struct driver_servers servers;
	const struct quorum_server *self; /* A standalone server has NULL here. */

	enum driver_state state;
	bool ticked; /* The replica has been given the time in this turn. */
	/* An eventfd wakes the loop, which would spin on a uv_async_t until its sender is done. */
	int news_fd;
	void (*begin_turn)(struct driver *driver);
	void (*pump)(struct driver *driver);

	struct driver_limits *limits;
	struct driver_measures *measures;
	struct driver_room *room;
	struct driver_disk *disk;
	struct driver_repair *repair;
	struct driver_wrong_tree *wrong_tree;
	struct driver_past *past;
	struct driver_sasl *sasl;
	struct driver_memory *memory;
	struct driver_budget *budget;
	struct driver_ports *ports;
	struct driver_feeds *feeds;
	struct driver_peers *peers;
	struct driver_grants *grants;
	struct driver_gather *gather;
	struct driver_admin *admin; /* It is NULL before HTTP is opened and after it is closed. */
};

/*
 * The first call in a turn gives the replica the time and performs the actions that follow. These
 * may close the very client or link that the caller's event is about.
 */
static inline void driver_enter(struct driver *driver)
{
	if (!driver->ticked)
		driver->begin_turn(driver);
}

/* Perform the replica's actions, in order. */
static inline void driver_pump(struct driver *driver)
{
	driver->pump(driver);
}

/* A driver that has failed or stopped gives the replica no more events. */
static inline bool driver_is_over(const struct driver *driver)
{
	return driver->state == DRIVER_FAILED || driver->state == DRIVER_STOPPED;
}

/* Log the sentence and stop the loop: nothing is performed or answered any more. */
void driver_fail(struct driver *driver, const char *area, const char *sentence);

/* Return the session of a client's connection, or 0. */
session_id_t driver_session_of(const struct driver *driver, connection_id_t id);

#endif
