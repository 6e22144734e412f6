#ifndef REPLICA_IO_CLIENTS_H
#define REPLICA_IO_CLIENTS_H

#include <stddef.h>
#include <stdint.h>

#include "replica/metrics/limit.h"
#include "replica/server/server.h"
#include "src/base/heap.h"
#include "src/base/list.h"
#include "src/base/map.h"
#include "src/io/conn.h"
#include "src/sasl/exchange.h"
#include "src/zk/zxid.h"

/*
 * The client connections of a driver: which there are, by number and in the
 * order in which they came, and the limits that they keep. It makes no
 * decision about what they say.
 *
 * A connection's number is `sequence << CLIENTS_SLOT_BITS | slot`: the slot is
 * an index, so finding a client is one comparison; the sequence makes the
 * number unique for ever.
 *
 * Reading from a connection stops while the server wants it to (paused) or
 * while the peer does not take its replies (clogged). driver_turn.h explains the jobs.
 *
 * Invariants:
 *  1. slots[client->id & mask] is the client
 *  2. a host is in hosts while it has clients, and knows how many
 *  3. a client is on clogged exactly while its flag says so
 */
enum {
	CLIENTS_SLOT_BITS = 20,
	CLIENTS_COUNT_MAX = 1 << CLIENTS_SLOT_BITS,
	/* Unsent output at which reading stops, and below which it goes on. */
	CLIENTS_CLOGGED_SIZE = 1 << 20,
	CLIENTS_DRAINED_SIZE = 256 << 10,
	/* Unsent output that ends a connection, without the values that it only refers to. */
	CLIENTS_OUTPUT_SIZE_MAX = 256 << 20,
};

struct client_host {
	struct map_entry entry; /* by address */
	char address[CONN_ADDRESS_SIZE];
	int count;
};

struct driver;

struct client_job {
	struct client_socket *client;
	struct list link; /* A job that waits is on jobs or on blocked. */
	struct heap_entry by_cost;
	size_t cost;       /* The unit is that of server_reads_cost. */
	bool needs_memory; /* It will make a large reply. */
};

struct client_socket {
	connection_id_t id;
	struct driver *driver; /* the owner's */
	struct conn *conn;     /* NULL once it is closed, which the server is told soon */
	struct client_host *host;
	struct list link;    /* in order of arrival */
	struct list nascent; /* ... until it has a session */
	struct list clogged_link;
	struct client_job input;
	struct client_job output;
	/* Requests about the past that wait until the client has read its earlier answers. */
	struct blob *past_batch;
	struct list deferred;
	struct list closing; /* the owner's */
	msec_t opened_ms;
	msec_t opened_wall_ms;
	msec_t output_moved_ms; /* A large reply was made, or the client took output, then. */
	msec_t wait_began_ms;   /* The client last had to wait for the server then. */
	bool paused;
	bool clogged;
	bool awaits_group_check; /* Nothing is read until its user is known to be in clientGroup. */
	uid_t user;              /* That user. */
	bool has_xid_64;
	bool is_admitted; /* it has requested a session, and may keep its descriptor */
	bool is_own;      /* it came by the port of the replica's own mount */
	bool said_word;   /* it came for a four-letter word */
	/* A long answer to its word is being made. The replica has forgotten such a client. */
	struct word_listing *listing;
	struct client_sasl {
		struct exchange *exchange; /* NULL: there is none now */
		bool is_over;              /* there was one, and its end */
		struct list stepped;       /* the owner's, until the replica is told of: */
		enum exchange_outcome outcome;
		struct bytes answer; /* the exchange's */
	} sasl;
};

/*
 * What many clients do again and again is one line of the log, and another an interval later, which
 * says how often it happened in between.
 */
enum { CLIENTS_NOTICE_INTERVAL_MS = 60000 };

struct clients_notice {
	msec_t told_ms; /* 0: never */
	uint64_t untold_count;
};

struct clients {
	struct client_socket **slots;
	size_t slot_count;
	size_t slot_next; /* where the search for a free one begins */
	size_t count;
	uint64_t sequence;
	struct list all;
	struct list nascent;
	struct list clogged;
	struct list jobs;         /* These jobs wait for a turn; the oldest is first. */
	struct heap jobs_by_cost; /* It has the same jobs. */
	struct list blocked;      /* These jobs wait for their clients' earlier requests. */
	struct list deferred;     /* those with a past_batch */
	struct map hosts;
	struct map refused_hosts; /* Sessions from these addresses were recently refused. */
	msec_t refused_ms;        /* The last one was refused at this time. */
	msec_t retry_ms;          /* Their attempts have used up their allowance until this time. */
	uint64_t retry_turn;      /* The last one came in this turn of the loop, */
	msec_t retry_turn_ms;     /* and the first one of that turn at this time. */
	struct clients_notice ahead; /* refused, as they had seen more than there is here */
	/* Limits; 0 is none. */
	int per_host_max;
	int count_max;
};

void clients_init(struct clients *clients, int per_host_max, int count_max);
/* Every client must have been removed. */
void clients_release(struct clients *clients);

/*
 * A client for an accepted connection, or NULL and in *ret_hit the limit that is reached;
 * then conn stays the caller's.
 */
struct client_socket *clients_add(struct clients *clients, struct conn *conn, msec_t now_ms,
				  msec_t wall_ms, struct limit_hit *ret_hit);
/* Frees the client; its conn must be gone. */
void clients_remove(struct clients *clients, struct client_socket *client);

/* Remember that a full server has refused a session from this address. */
void clients_note_refused(struct clients *clients, const char *address, msec_t now_ms);
/*
 * Return false if that happened to this address, and all such addresses together retry too often
 * or have had their time in this turn of the loop. now_ms must advance during a turn.
 * Turns that continue postponed handshakes count as one.
 */
bool clients_allow_retry(struct clients *clients, const char *address, msec_t now_ms,
			 uint64_t turn);

/* NULL if it is gone. */
struct client_socket *clients_find(const struct clients *clients, connection_id_t id);

/* The server's wish to read, or not, from it. */
void clients_set_paused(struct clients *clients, struct client_socket *client, bool paused);
void clients_set_awaiting(struct client_socket *client, bool awaits_group_check);
/* Call it after output was appended. Return true if the client has just become clogged. */
bool clients_check_output(struct clients *clients, struct client_socket *client);
/* Call it once a turn: reads again from those whose output has drained. */
void clients_unclog(struct clients *clients);

void clients_add_job(struct clients *clients, struct client_job *job);
/* This does nothing if the job does not wait. */
void clients_remove_job(struct clients *clients, struct client_job *job);

/* In order of arrival; NULL at the end. */
struct client_socket *clients_first(const struct clients *clients);
struct client_socket *clients_next(const struct clients *clients,
				   const struct client_socket *client);

/* The client that is without a session for the longest time, or NULL. */
struct client_socket *clients_first_nascent(const struct clients *clients);

/*
 * Note that something happened. True: it is time for a line in the log, and ret_untold_count is how
 * often none was written.
 */
bool clients_notice_is_due(struct clients_notice *notice, msec_t now_ms,
			   uint64_t *ret_untold_count);

void clients_check(const struct clients *clients);

#endif
