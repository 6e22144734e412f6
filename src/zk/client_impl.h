#ifndef ZK_CLIENT_IMPL_H
#define ZK_CLIENT_IMPL_H

#include "src/base/list.h"
#include "src/base/map.h"
#include "src/base/prng.h"
#include "src/zk/client.h"
#include "src/zk/client_outcome.h"
#include "src/zk/client_watches.h"

/*
 * What the files of the client session share. Nobody else includes this.
 *
 *	client.c          life, state, requests in and replies out, queries
 *	client_session.c  connecting, handshake, pings, expiry, closing; actions
 *	client_older.c    servers that refuse the session, as it has seen more than they have
 *	client_receive.c  frames: handshake's answer, events, replies
 *	client_sasl.c     tokens that show who the client is
 *	client_offer.c    the server's features and its size limit
 *	client_expect.c   writes that depend on the identity of a znode, or name their caller
 *	client_lease.c    the time before which the session can't expire
 *	client_barrier.c  which writes no read lease hides, and the notes for a holder
 *	client_loss.c     a loss, which puts the requests in flight in doubt
 *	client_inquiry.c  what became of the writes among them
 *	client_outcome.c  what znodes prove about such a write, without state
 *	client_standby.c  reads that another session answers while this one has no server
 *	client_watches.c  watches that the server holds for us
 */

/*
 * A loss is counted against what was in flight. After two, a request is sent alone. After six it
 * is taken to be their cause: a server closes the connection when a request is too long for it.
 */
enum { LOSSES_ALONE = 2, LOSSES_MAX = 6 };

enum call_kind {
	CALL_REQUEST, /* the user's; all others are the session's own */
	CALL_SET_WATCHES,
	CALL_BARRIER, /* of the inquiry, as are the next three */
	CALL_SYNC,
	CALL_RECALL,
	CALL_PROBE,
	CALL_CATCH_UP, /* a sync for a zxid that was noted after the handshake */
	CALL_LEAVE,    /* the last one before a move home */
	CALL_FEATURES,
	CALL_SIZE_LIMIT,
	CALL_LEASE_REPORT,
	CALL_LEASE_CONFIRM,
	CALL_VISIBLE,
	CALL_CLOSE,
};

/* Whatever is answered in order. The user's have an id; the others 0. */
struct call {
	struct list link;
	struct map_entry by_id;
	uint64_t id;
	enum call_kind kind;
	int32_t opcode;
	int32_t xid; /* of the last time it was sent */
	msec_t sent_ms;
	enum zk_intent intent;
	bool session_bound;
	bool connection_bound;
	bool skips_barrier;
	bool sent;    /* at least once */
	bool late;    /* its caller has been told LATE */
	bool cleared; /* in doubt, and sure to have had no effect: only to be sent again */
	unsigned losses;
	zxid_t base;          /* its transaction, if there is one, is later */
	zxid_t ceiling;       /* that transaction is earlier than this one */
	struct call *about;   /* RECALL, PROBE: the write in doubt */
	bool looks_at_parent; /* PROBE */
	struct buf frame;
	struct buf expected;
	struct buf caller;
	bool has_checks; /* it was last sent as a multi that begins with checkStats */
	zk_client_on_reply *on_reply;
	void *data;
};

/*
 *	         deadline          connected        valid answer
 *	WAITING ---------> CONNECTING ----> HANDSHAKE ----> ESTABLISHED
 *	   ^                   | failed         | lost            | lost
 *	   +-------------------+----------------+-----------------+      DEAD: for good
 *	   |                                    |
 *	   +------------- ASKING <--------------+  a server that has refused the session is asked
 *	                                           what it has (client_older.c)
 *
 * The valid answer is followed by PHASE_SASL with SASL, and by PHASE_INQUIRY if writes are in
 * doubt. A loss in these two is a try that failed.
 */
enum phase {
	PHASE_WAITING,
	PHASE_CONNECTING,
	PHASE_HANDSHAKE,
	PHASE_SASL,
	PHASE_ASKING,
	PHASE_INQUIRY,
	PHASE_ESTABLISHED,
	PHASE_DEAD,
};

/* The requests of PHASE_ASKING, by their xids. */
enum { QUESTION_SYNC = 1, QUESTION_CLOSE, QUESTIONS_END };

enum sasl_step {
	SASL_STEP_PENDING,  /* the owner is to take one */
	SASL_STEP_TAKEN,    /* it does */
	SASL_STEP_ANSWERED, /* its token is to be sent */
	SASL_STEP_SENT,
};

enum { SASL_XID = 1 };

struct sasl {
	struct zk_connect_response response; /* what the server took the session with */
	uint8_t password[ZK_PASSWORD_SIZE];
	enum sasl_step step;
	struct buf token; /* the next one, of either side */
	bool is_last;     /* SENT: the server's answer is the end */
	int32_t code;     /* with which it came */
};

/* The search for a server that knows what became of a write. */
struct inquiry {
	bool has_met_recall; /* a server of this ensemble has offered it */
	bool *asked;         /* by server: it has answered since the loss, and did not know */
	size_t asked_count;
	unsigned begun_count; /* inquiries that passed the barrier since one was concluded */
	msec_t search_end_ms; /* valid if asked_count > 0 */
};

struct offer {
	bool is_asked;
	bool is_known;
	zk_features_t features;
	size_t caller_frame_size_max; /* of a frame with a caller; 0: the server takes none */
};

/* A message that the server has answered. */
struct lease_contact {
	msec_t sent_ms;
	msec_t answered_ms;
};

enum { LEASE_CONTACTS_MAX = 32 };

struct client_lease {
	/* the session */
	msec_t timeout_ms; /* the shortest that it has had */
	bool is_confirmed;
	msec_t confirmed_ms; /* when the last contact was sent that a leader is known to have */

	/* the connection */
	msec_t handshake_ms;
	struct lease_contact contacts[LEASE_CONTACTS_MAX]; /* the last one of each recent period */
	bool is_renewing;
	msec_t pending_ms; /* confirmed_ms, if this renewal succeeds */
	msec_t renew_at_ms;
};

struct client_barrier {
	zxid_t written_zxid;
	zxid_t visible_zxid;

	/* the connection */
	enum { BARRIER_UNASKED, BARRIER_ASKED, BARRIER_UNSUPPORTED } connection;
	bool owes_confirmation;
};

struct client_auth {
	struct bytes scheme; /* both are the heap's */
	struct bytes payload;
};

/*
 * Invariants:
 *  1. a user's call is in exactly one of waiting, flight, doubt, and in by_id
 *  2. control and flight are empty unless ESTABLISHED or INQUIRY
 *  3. calls of control, flight, doubt and waiting, one after the other, are in
 *     the order in which the server shall see them; nothing of waiting is sent
 *     while doubt holds a call
 *  4. in INQUIRY they hold only its questions, at most one about each call of doubt
 *  5. request_count and byte_count are those of the user's calls
 */
struct zk_client {
	struct zk_client_options options;
	struct zk_client_callbacks callbacks;
	struct prng prng;
	enum zk_client_state state;
	enum phase phase;
	int callback_depth;
	bool closing;
	bool keeps_session;            /* see zk_client_keep_session */
	const char *disconnect_wanted; /* why, or NULL. The owner has not pulled DISCONNECT yet: its
					* news are of the past
					*/

	/* servers */
	size_t *order; /* shuffled indices */
	size_t order_at;
	size_t server;
	bool is_leaving;   /* CALL_LEAVE is not answered yet */
	bool is_moving;    /* this try, or the next, is that of a move home */
	unsigned attempts; /* since a connection last answered something */

	/* time */
	msec_t now_ms;
	msec_t retry_at_ms;    /* WAITING */
	msec_t attempt_end_ms; /* CONNECTING, HANDSHAKE */
	msec_t last_heard_ms;
	msec_t last_progress_ms;
	msec_t last_sent_ms;
	msec_t last_ping_ms;
	unsigned ping_count;    /* unanswered, on this connection */
	msec_t first_ping_ms;   /* none of those was sent earlier */
	msec_t patience_end_ms; /* soft: when those who wait for a server have waited enough */
	bool patience_is_over;
	bool has_stopped_waiting; /* see zk_client_stop_waiting */

	/* session */
	session_id_t session_id;
	uint8_t password[ZK_PASSWORD_SIZE];
	msec_t timeout_ms;
	zxid_t last_zxid;      /* of the last reply; the watches have told everything up to it */
	zxid_t passed_zxid;    /* of the last write or inquiry: all in flight comes after it */
	zxid_t pinged_zxid;    /* of the last ping on this connection */
	zxid_t noted_zxid;     /* see zk_client_note_zxid */
	zxid_t handshake_zxid; /* the server of this connection has at least this one */
	bool handshake_sent;
	bool is_read_only; /* the server lets its clients only read */
	struct client_auth auths[ZK_CLIENT_AUTHS_MAX];
	size_t auth_count;
	size_t auths_sent; /* on this connection */
	struct sasl sasl;
	struct zk_watches watches;
	struct client_lease lease;
	struct client_barrier barrier;

	/* the offer */
	bool wants_offer;
	struct offer offer;     /* on this connection */
	size_t server_size_max; /* of the last offer that was read; 0: it had none */
	bool is_size_given;     /* by the options */
	bool has_met_callers;   /* a server of this ensemble has taken them */
	struct buf checked_frame;
	struct buf frame_with_caller; /* It borrows the memory of that frame, or of a call's. */

	/* requests */
	struct list control; /* the session's own, before everything else */
	struct list flight;
	struct list doubt;
	struct list waiting;
	size_t flight_count;
	struct map by_id;
	uint64_t last_id;
	int32_t last_xid;
	size_t request_count;
	size_t byte_count;
	struct inquiry inquiry;

	/* a session that nobody takes */
	bool is_refused;       /* by somebody, since it was established or a server was asked */
	msec_t refused_ms;     /* when it was for the first time */
	size_t refused_tries;  /* how many were begun since */
	bool asks;             /* this try, or the next, is to ask */
	int32_t question;      /* ASKING: that is sent next */
	zxid_t found_zxid;     /* what the last answer has shown; the session is not to see less */
	bool has_void_watches; /* what they were told is of older data: zxids can't tell what is
				  missing */
	struct zk_client_older older;

	struct buf output; /* of what is no call: handshake, ping, auth */
};

/* ---- client.c ---- */

void zk_client_set_state(struct zk_client *client, enum zk_client_state state, bool new_session);
/* A callback has returned, for which callback_depth was raised. */
void zk_client_end_callback(struct zk_client *client);
/* Run one of the optional callbacks. */
void zk_client_notify(struct zk_client *client, void (*callback)(void *data));

/* Does nothing the server does for it change anything? Then it can be dropped, or done twice. */
bool zk_call_is_read(const struct call *call);
/* A read, or a write that can't succeed. */
bool zk_call_is_repeatable(const struct call *call);
struct bytes zk_call_record(const struct call *call);
struct call *zk_call_new(enum call_kind kind, struct zk_request *request);
void zk_call_free(struct call *call);

/* A final reply: the call is gone. body may be NULL, code and zxid 0. */
void zk_client_end_call(struct zk_client *client, struct call *call, struct zk_reply *reply);
/* All of a list, in order, also those that callbacks remove meanwhile. */
void zk_client_end_list(struct zk_client *client, struct list *calls, enum zk_outcome outcome,
			int32_t code);
void zk_client_end_all(struct zk_client *client, enum zk_outcome outcome, int32_t code);
/* The session's own calls, and the offer, end with the connection. */
void zk_client_drop_own(struct zk_client *client);

/* The owner's time; it never goes back. */
void zk_client_set_now(struct zk_client *client, msec_t now_ms);

/* ---- client_session.c ---- */

/* When the client gives up a connection on which nothing arrives. */
msec_t zk_client_silence_end(const struct zk_client *client);
/* An attempt has ended without a session: the next one, with the next server, begins in time. */
void zk_client_try_next(struct zk_client *client);
/* The server has taken the session: the inquiry begins, or the session is established. */
void zk_client_accepted(struct zk_client *client, const struct zk_connect_response *response);
void zk_client_established(struct zk_client *client, bool new_session);
void zk_client_expired(struct zk_client *client);
/* The server takes no such client: for good. */
void zk_client_refuse_auth(struct zk_client *client);
/* The next connection begins a new one. */
void zk_client_forget_session(struct zk_client *client);
/* Nothing will be tried any more; the connection, if there is one, is closed. */
void zk_client_die(struct zk_client *client);
void zk_client_finish_close(struct zk_client *client);
void zk_client_send_token(struct zk_client *client, struct bytes token,
			  struct zk_client_action *ret_action);

/* ---- client_sasl.c ---- */

/* The server takes the session, or the one that is to ask it something. */
void zk_client_shake_hands(struct zk_client *client, const struct zk_connect_response *response);
/* The answer to a token. 0 or -EBADMSG. */
int zk_client_sasl_told(struct zk_client *client, const struct zk_reply_header *header,
			struct jute_reader *body);
bool zk_client_next_of_sasl(struct zk_client *client, struct zk_client_action *ret_action);

/* ---- client_offer.c ---- */

/* Whether the call waits until this connection's offer is known. */
bool zk_call_awaits_offer(const struct zk_client *client, const struct call *call);
/* Queue the reads, unless this connection has had them. */
void zk_client_ask_offer(struct zk_client *client);
void zk_client_take_offer(struct zk_client *client, const struct call *call, int32_t err,
			  struct jute_reader *body);

/* ---- client_lease.c ---- */

/* A server has accepted the session. */
void zk_client_begin_lease(struct zk_client *client, bool new_session);
/* The server has answered a message that was sent at sent_ms or later. */
void zk_client_note_contact(struct zk_client *client, msec_t sent_ms);
void zk_client_take_renewal(struct zk_client *client, const struct call *call, int32_t err,
			    const struct jute_reader *body);

/* ---- client_barrier.c ---- */

bool zk_call_awaits_readers(const struct zk_client *client, const struct call *call);
/* Queue the read of ZK_VISIBLE_PATH, unless this connection has had it. */
void zk_client_ask_visible(struct zk_client *client);
void zk_client_take_visible(struct zk_client *client, int32_t err, const struct jute_reader *body);
/* The call is about to get its final reply. */
void zk_client_note_written(struct zk_client *client, const struct call *call,
			    const struct zk_reply *reply);
/* Return 0 or -EBADMSG. */
int zk_client_receive_note(struct zk_client *client, const struct zk_reply_header *header,
			   struct jute_reader *body);

/* ---- client_expect.c ---- */

/* Return the call's frame for this connection. It is valid until the next one is chosen. */
struct buf *zk_client_choose_frame(struct zk_client *client, struct call *call,
				   int32_t *ret_opcode);
/* Make the reply that of the plain request. Its body may then be in `memory`, an empty buffer. */
void zk_call_hide_checks(const struct zk_client *client, const struct call *call,
			 struct zk_reply *reply, struct buf *memory);

/* ---- client_older.c ---- */

/* The server has closed the connection instead of taking the session. */
void zk_client_refused(struct zk_client *client);
/* The server has taken the session that is to ask it something. */
void zk_client_ask(struct zk_client *client);
/* The answer to one of its requests. 0 or -EBADMSG. */
int zk_client_told(struct zk_client *client, const struct zk_reply_header *header);

/* ---- client_loss.c ---- */

/* The established connection is gone. */
void zk_client_lost(struct zk_client *client);
/* End it early. Soft requests wait as long as if it had stayed silent. */
void zk_client_hang_up(struct zk_client *client, const char *why);
/* CALL_LEAVE is answered. */
void zk_client_leave(struct zk_client *client);
/* Take those that chosen() says out of calls, in their order. */
void zk_client_take_calls(struct zk_client *client, struct list *calls,
			  bool (*chosen)(const struct zk_client *client, const struct call *call),
			  struct list *ret_taken);
void zk_client_expire_calls(struct zk_client *client);
/* Time out all requests but the writes in doubt. */
void zk_client_end_waiting(struct zk_client *client);
/* Soft: no server for the timeout. */
void zk_client_end_patience(struct zk_client *client);

/* ---- client_inquiry.c ---- */

/* No server has been asked about this loss. */
void zk_client_reset_inquiry(struct zk_client *client);
/* The session has resumed. False: no write is in doubt. */
bool zk_client_begin_inquiry(struct zk_client *client);
/* The answer to a question, which has left the flight. 0, -EBADMSG or -EACCES. */
int zk_client_inquiry_told(struct zk_client *client, const struct call *question,
			   const struct zk_reply_header *header, struct jute_reader *body);

#endif
