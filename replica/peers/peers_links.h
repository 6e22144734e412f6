#ifndef REPLICA_PEERS_PEERS_LINKS_H
#define REPLICA_PEERS_PEERS_LINKS_H

#include <stddef.h>
#include <stdint.h>

#include "replica/peers/peers_listen.h"
#include "replica/peers/peers_sasl.h"
#include "replica/quorum/quorum_server.h"
#include "replica/zab/zab.h"
#include "src/base/bytes.h"
#include "src/base/error.h"
#include "src/base/msec.h"
#include "src/io/loop.h"

/*
 * The connections of the quorum port: those of learners, while this server
 * leads, and the one to its leader, while it learns (zab.h: links); and those of
 * observers, on a port of their own, that follow a follower. They carry bytes;
 * what these mean is the replica's business.
 *
 * A link is a number, never used twice. Whoever closes one (peers_links_end)
 * hears nothing of it any more; of one that its peer or a limit ended, `closed`
 * tells, once.
 *
 * Output is bounded: a peer that does not read is closed when output_size_max
 * has gathered for it, and delays nobody until then. Accepted links that have
 * not said one whole thing are few: the oldest goes when there are too many,
 * and each after a time.
 *
 * A snapshot is streamed in chunks, each put on the link when the ones before
 * it have left. Nothing may come between them: what else is sent meanwhile is
 * held back until the stream is through, but pings, which are dropped, since
 * the learner neither answers nor expects any before NEWLEADER.
 */
enum {
	PEERS_LINKS_FRESH_MAX = 64,
	/* Between two tries to connect to the leader, at most. */
	PEERS_LINKS_RETRY_MS = 100,
	/* A stream wants its next chunk when less than that waits to leave. */
	PEERS_LINKS_STREAM_SIZE = 256 << 10,
};

struct peers_links;

struct peers_links_options {
	/* The members; they must outlive it, or be set anew. */
	const struct quorum_server *servers;
	size_t server_count;
	const struct peers_places *places; /* where it listens; copied */
	struct peers_tls tls;
	size_t unknown_max;    /* See peers_listen_new. */
	size_t input_size_max; /* of what is not whole yet */
	size_t output_size_max;
	/* For the first whole thing, and for a stream to move on: tickTime * initLimit. */
	msec_t first_timeout_ms;
	msec_t connect_timeout_ms;           /* of one try: tickTime * syncLimit */
	msec_t retry_ms;                     /* the longest pause; 0: PEERS_LINKS_RETRY_MS */
	const struct peers_sasl_rules *sasl; /* NULL: nobody authenticates; it must outlive it */
};

/* All may call what stands below, and close the link that they are about. */
struct peers_links_events {
	void (*accepted)(zab_link_t link, void *data);
	/* The end of peers_links_connect; ZAB_LINK_NONE: its deadline is over. */
	void (*connected)(zab_link_t link, void *data);
	/* As replica_link_bytes: one step of them; how many were used up. */
	size_t (*bytes)(zab_link_t link, struct bytes bytes, void *data);
	void (*closed)(zab_link_t link, void *data);
	/* The link's stream wants its next chunk. False: there is none yet, ask in another turn. */
	bool (*wants_chunk)(zab_link_t link, void *data);
};

struct peers_links *peers_links_new(struct loop *loop, const struct peers_links_options *options,
				    const struct peers_links_events *events, void *data);
/* Takes NULL. What was sent is offered to the kernel; no event comes any more. */
void peers_links_free(struct peers_links *links);

/* The members have changed. A connection that is being made goes on to where its server was. */
void peers_links_set_servers(struct peers_links *links, const struct quorum_server *servers,
			     size_t count);
/* This server's own place has changed: if it listens, it does so there from now on. */
void peers_links_move(struct peers_links *links, const struct peers_places *places);

/* 0, or what the system said with a sentence: can it listen at all? */
int peers_links_try_to_listen(struct peers_links *links, struct error *ret_error);

/* A port that is taken meanwhile is logged, and tried again until it is free. */
void peers_links_listen(struct peers_links *links);
void peers_links_listen_for_observers(struct peers_links *links);
void peers_links_unlisten(struct peers_links *links);

/*
 * To a member's quorum port, trying all its addresses again and again until
 * deadline_ms -> connected. One at a time. peers_links_disconnect ends the
 * tries, and nothing is told; it does not end a link that was told.
 */
void peers_links_connect(struct peers_links *links, int64_t sid, msec_t deadline_ms);
/* The same, to the port where it serves observers. */
void peers_links_connect_as_observer(struct peers_links *links, int64_t sid, msec_t deadline_ms);
void peers_links_disconnect(struct peers_links *links);

/* Send one whole packet; to a link that is gone it is dropped. */
void peers_links_send(struct peers_links *links, zab_link_t link, struct bytes packet);
/* Pass what was sent to the kernel now, and not at the end of the turn. It causes no event. */
void peers_links_flush(struct peers_links *links);
void peers_links_end(struct peers_links *links, zab_link_t link, const char *why);
/* End it, and report that by the event `closed`. */
void peers_links_fail(struct peers_links *links, zab_link_t link, const char *why);
/* While a link is paused nothing is read from it, and the peer has to wait. */
void peers_links_set_paused(struct peers_links *links, zab_link_t link, bool is_paused);

/* ---- a stream ---- */

void peers_links_begin_stream(struct peers_links *links, zab_link_t link);
void peers_links_chunk(struct peers_links *links, zab_link_t link, struct bytes chunk);
/* What was held back follows. */
void peers_links_end_stream(struct peers_links *links, zab_link_t link);
/* Once a turn: wants_chunk for each stream whose chunks have left. */
void peers_links_feed_streams(struct peers_links *links);

/* Close the worst link if more than size_max bytes wait for it, or three times that for all. */
void peers_links_close_clogged(struct peers_links *links, zab_link_t exempt, size_t size_max);

/* ---- looking at it ---- */

bool peers_links_has(const struct peers_links *links, zab_link_t link);
/* "/127.0.0.1:40000"; "" if it is gone. */
const char *peers_links_address(const struct peers_links *links, zab_link_t link);
/* Return NULL if it is gone. */
const struct conn *peers_links_conn(const struct peers_links *links, zab_link_t link);
/* What went over a link. */
struct peers_links_traffic {
	msec_t opened_ms;
	uint64_t received_count; /* packets, as are the next */
	uint64_t request_count;  /* REQUESTs among them */
	uint64_t sent_count;
	uint64_t queued_count; /* that were sent since nothing waited to leave; 0: nothing waits */
	size_t queued_size;    /* bytes that wait */
};
/* False: the link is gone. */
bool peers_links_get_traffic(const struct peers_links *links, zab_link_t link,
			     struct peers_links_traffic *ret_traffic);
/* Count packets anew. */
void peers_links_reset_traffic(struct peers_links *links);
size_t peers_links_count(const struct peers_links *links);
void peers_links_check(const struct peers_links *links);

#endif
