#ifndef SERVER_CONNECTION_H
#define SERVER_CONNECTION_H

#include <stdint.h>

#include "replica/server/readers.h"
#include "replica/server/server.h"
#include "replica/tree/auth.h"
#include "replica/tree/granted.h"
#include "replica/tree/watch.h"
#include "src/base/buf.h"
#include "src/base/heap.h"
#include "src/base/list.h"
#include "src/base/map.h"
#include "src/base/spool.h"
#include "src/zk/code.h"

/*
 * One client connection: who it is, its requests that aren't answered yet, and
 * the bytes that go out with the next action. Inside replica/server only.
 *
 * A client's connection is four records, each with what its layer knows of it:
 *
 *	struct conn		src/io/conn.h		the socket, and bytes on their way
 *	struct client_socket	replica/driver/clients.h	its number, address and limits
 *	struct replica_client	replica_impl.h		whether a server has it; outlives the roles
 *	struct connection	here			session, requests, watches
 */

/*
 *	NEW --------> ESTABLISHING --------> ESTABLISHED
 *	 |  connect        |     createSession    |
 *	 |  request        v     is applied       v
 *	 +-------------> CLOSED <-----------------+
 *
 * A reconnect goes from NEW to ESTABLISHED at once, but in an ensemble by way of REVALIDATING,
 * until the leader has answered that and the sync behind it. CLOSED means that a SERVER_CLOSE
 * was emitted; the driver reports the end later.
 */
enum connection_state {
	CONNECTION_NEW,
	CONNECTION_ESTABLISHING,
	CONNECTION_REVALIDATING,
	CONNECTION_ESTABLISHED,
	CONNECTION_CLOSED,
};

/*
 * This state decides what an election does to the connection (hold.h, move.h).
 *
 *	                    its own move,               a move
 *	AWAITS_OWN_MOVE --- or the welcome ---> READY ----------> MAY_HAVE_MOVED
 *	                                        |   ^
 *	                     the leader is lost |   | the barrier is applied
 *	                                        v   |
 *	                                        HELD
 *
 * An election closes the connection in the two outer states. A move closes it in HELD.
 */
enum connection_failover {
	FAILOVER_READY,
	FAILOVER_AWAITS_OWN_MOVE, /* It resumes a session, and no move has been applied since. */
	FAILOVER_MAY_HAVE_MOVED,  /* The session may have a later connection elsewhere. */
	FAILOVER_HELD,            /* Its writes and syncs are queued, but not sent. */
};

/* Why nothing more should be read from it. */
enum pause_reason {
	PAUSE_CONNECT = 1,   /* its session is being established */
	PAUSE_THROTTLE = 2,  /* too many requests in process, or too large ones */
	PAUSE_INTAKE = 4,    /* it waits with a write, and none may be made */
	PAUSE_STALLED = 8,   /* it waits until fewer requests are in process */
	PAUSE_SASL = 16,     /* its SASL token is being looked at */
	PAUSE_PAST = 32,     /* it waits with a write that follows a request about the past */
	PAUSE_SHED = 64,     /* it is closed when its queue is empty (shed.h) */
	PAUSE_BARRIER = 128, /* it waits with a write that follows a sync at the barrier */
};

enum {
	/* No reply is larger, not even that of a multiRead. */
	CONNECTION_OUTPUT_SIZE_MAX = 1 << 30,
	/* A connection is paused while its queued requests, or their expected answers, are larger.
	 */
	CONNECTION_QUEUED_SIZE_MAX = 16 << 20,
	CONNECTION_ANSWER_SIZE_MAX = 2 << 20,
	/* Frames that a driver gives though it was asked to pause: those of a read or two. */
	CONNECTION_BACKLOG_SIZE_MAX = 64 * 1024 * 1024,
	/* An output buffer that grew beyond this isn't kept. */
	CONNECTION_OUTPUT_SIZE_KEPT = 16 * 1024,
};

/* A request as its client sent it. The body, behind its header, is valid during a call. */
struct client_request {
	int64_t xid;
	int32_t cxid; /* Its transaction has this one, which is the xid if that has 32 bits. */
	int32_t opcode;
	msec_t received_ms;
	struct bytes body;
};

/* A frame that came before it could be looked at. */
struct backlog_frame {
	struct list link;
	msec_t received_ms;
	uint32_t size;
	uint8_t bytes[];
};

/* The bytes of a blob belong at this offset of the output. */
struct insert {
	size_t at;
	struct blob *blob;
};

/* The requests of a connection during the last minute, and its rows in the tables of the load. */
struct connection_usage {
	struct load_row *subtree;
	struct load_row *host;
	size_t address_size;
	char address[48];
	struct load_window window;
};

/* The times of contacts with the client (lease.h): connected <= renewed <= pending <= touched. */
struct connection_lease {
	struct heap_entry entry; /* in leases.reviews */
	msec_t connected_ms;
	msec_t renewed_ms; /* The leader is known to have heard of this one. */
	msec_t pending_ms; /* This one waits for that confirmation. */
	msec_t touched_ms; /* This is the last one. */
};

struct connection {
	struct map_entry by_id;
	struct map_entry by_session; /* while session_id != 0 */
	struct list unestablished;   /* on connections.unestablished while NEW */
	struct list outgoing;        /* on actions.outgoing while out holds bytes */
	struct list stalled;         /* on intake.stalled while paused for it */
	struct list writer;          /* on intake.writers while PAUSE_INTAKE */
	struct heap_entry silence;   /* in a learner's silences while ESTABLISHED */
	struct heap_entry shed;      /* in server.sheds while PAUSE_SHED */
	connection_id_t id;
	enum connection_state state;
	unsigned paused; /* enum pause_reason */
	session_id_t session_id;
	int32_t timeout_ms;
	zxid_t seen_zxid; /* what it has seen and we have not: why it is refused */
	msec_t heard_ms;  /* when its last frame came, or we began to listen again */
	struct connection_lease lease;
	struct holder holder;
	struct writer visibility;
	enum connection_failover failover;
	bool is_valid;        /* REVALIDATING: the leader knows the session */
	bool is_closing;      /* its closeSession was forwarded, or waits for its turn (local.h) */
	uint64_t touch_round; /* of a learner: the last in which the session was touched */
	bool is_full;       /* its watches or its output passed their maximum: it is to be closed */
	bool is_own;        /* see server_connection_is_own */
	bool is_read_only;  /* its writes and syncs are refused */
	bool has_read_only; /* the connect request had the byte, so the response has it */
	bool has_xid_64;
	bool asks_about_caller;         /* in its connect request (src/zk/caller.h) */
	bool is_zkfs_client;            /* It has read ZK_KEEPER_SIZE_PATH, as only ours do. */
	zk_features_t offered_features; /* It has read these flags (src/zk/keeper.h). */
	bool was_offered_recall; /* by a sync, so all earlier writes of its session are applied */
	zxid_t unreported_zxid;  /* its watches may have missed this change (zk/unreported.h) */
	struct auth auth;
	struct auth *owner_auth; /* NULL, or its ids as the server's owner (past.h) */
	struct granted granted;
	bool has_outdated_rights; /* It is about to be closed (grants.h). */
	int64_t sasl_xid;         /* while PAUSE_SASL, as is the next */
	struct buf sasl_token;    /* SERVER_SASL names it */
	struct watcher watcher;
	struct list queue; /* struct queued */
	size_t queue_count;
	size_t past_count;     /* So many of them are QUEUED_PAST. */
	uint32_t ping_count;   /* This many of them are pings. */
	struct buf past_batch; /* SERVER_PAST names it. It is empty once the driver has answered. */
	msec_t past_sent_ms;   /* when the driver got that batch */
	bool is_past_overtaken; /* A request of the batch has been answered without the driver. */
	size_t ephemeral_size;  /* of all in queue */
	size_t queued_size;     /* It is the sum over the queue, as is the next. */
	size_t answer_size;
	size_t written_size; /* The bodies of the queued writes have this size. */
	struct list backlog; /* struct backlog_frame */
	size_t backlog_size;
	const struct client_request *executing; /* This read is being answered, if any is. */
	size_t charged_size; /* connections.size has this much for the connection. */
	struct buf out;
	size_t frame_at;            /* where in out the frame begins that is being written */
	size_t frame_inserted_size; /* The inserts of that frame have this size. */
	size_t out_charged_size;    /* actions.output_size has this much for out. */
	struct insert *inserts;
	size_t insert_count;
	size_t insert_capacity;
	struct server_connection_stats stats;
	struct connection_usage usage;
};

void connection_open(struct server *server, connection_id_t id, const char *address);
/* The output is still sent, but the watches and requests are gone at once. */
void connection_close(struct server *server, struct connection *connection, const char *why);
void connection_close_as(struct server *server, struct connection *connection,
			 enum failover_outcome outcome, const char *why);
void connection_close_moved(struct server *server, struct connection *connection);
void connection_free(struct server *server, struct connection *connection);
/* intake_resume ends the pause. */
void connection_pause(struct server *server, struct connection *connection,
		      enum pause_reason reason);

/* These two return NULL if there is no such connection. */
struct connection *connection_find(const struct server *server, connection_id_t id);
struct connection *connection_of_session(const struct server *server, session_id_t session_id);
/* No two connections have one session. */
void connection_set_session(struct server *server, struct connection *connection,
			    session_id_t session_id);

/* 0, or -ENOBUFS: the backlog is full. */
int connection_push_backlog(struct connection *connection, struct bytes frame, msec_t now_ms);
struct backlog_frame *connection_peek_backlog(const struct connection *connection);
/* Off the list; the caller frees it. */
void connection_pop_backlog(struct connection *connection, struct backlog_frame *waiting);

void connection_check(const struct connection *connection);

#endif
