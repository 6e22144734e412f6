#ifndef REPLICA_IO_FOURLETTER_H
#define REPLICA_IO_FOURLETTER_H

#include <stdint.h>

#include "replica/admin/monitor.h"
#include "replica/config/configuration.h"
#include "replica/driver/clients.h"
#include "replica/server/replica.h"
#include "src/base/buf.h"

/*
 * The four-letter words: what a connection says instead of a connect request,
 * and is answered in plain text (FourLetterCommands, server.command). The
 * texts are Apache's byte for byte, because scripts parse them.
 *
 * 4lw.commands.whitelist says which are executed: a comma list, or '*' for all;
 * srvr always is. So is ENSEMBLE_WORD, except for clients that enforced authentication
 * refuses: they get it only if the list names it. In a closed ensemble, only administrators get
 * more than the server's health.
 */
struct fourletter {
	uint32_t allowed; /* a bit a word, in the order of the table */
};

void fourletter_init(struct fourletter *fourletter, const char *whitelist);

/* ZooTrace's default, which scripts expect. */
enum { FOURLETTER_TRACE_MASK = 306 };

/* Everything that an answer is made of. */
struct fourletter_view {
	const struct config *config;
	const struct quorum_server *self; /* its line; NULL: a standalone */
	const struct clients *clients;
	struct replica *replica;
	const struct monitor *monitor; /* but for its process */
	struct metrics *metrics;
	const char *data_dir; /* where the databases are, and the logs */
	const char *log_dir;
	int client_port; /* -1: none, as below */
	int secure_client_port;
	uint64_t *word_count; /* words answered since srst: each is a packet received */
	int64_t *trace_mask;  /* at first FOURLETTER_TRACE_MASK */
	struct bytes rest;    /* what came with the word */
	bool is_admitted;     /* replica_client_is_admitted */
	bool is_restricted;   /* The ensemble is closed, and this is no administrator. */
	msec_t now_ms;
	msec_t wall_ms;
};

/* What a client's socket waits for, as SelectionKey's bits. */
unsigned fourletter_interest(const struct client_socket *client);

/* Is it a word? Anything else is the length of a frame. */
bool fourletter_is_word(const char word[4]);

/*
 * The answers of cons, stat, dump, wchc and wchp grow with the number of clients, ephemerals or
 * watches. A listing makes such an answer in slices, and the server goes on between them. It shows
 * what was there when it began, without what has gone since.
 */
struct fourletter_listing {
	/* This appends one item and may set another step. It is NULL at the end. */
	void (*step)(struct fourletter_listing *listing, const struct fourletter_view *view,
		     struct buf *answer);
	struct fourletter_row *rows; /* The steps are going through these. */
	size_t row_count;
	size_t row_at;
	struct watch_walk walk;
};

/* A row stands for a session or a connection. */
struct fourletter_row {
	msec_t due_ms; /* The word dump shows when it expires. */
	session_id_t session_id;
	connection_id_t connection; /* It is 0 for a session. */
};

/* Return true, and begin the listing, if the word is one of those and is to be executed. */
bool fourletter_begin_listing(const struct fourletter *fourletter, const char word[4],
			      const struct fourletter_view *view,
			      struct fourletter_listing *listing);
/* Append a slice of about a millisecond's work. Return false if it was the last. */
bool fourletter_continue(struct fourletter_listing *listing, const struct fourletter_view *view,
			 struct buf *answer);
void fourletter_end_listing(struct fourletter_listing *listing);

/* Appends the answer to a word for which no listing begins. */
void fourletter_answer(const struct fourletter *fourletter, const char word[4],
		       const struct fourletter_view *view, struct buf *answer);

/* zk_version of src/zk/version.h */
const char *fourletter_version(void);

#endif
