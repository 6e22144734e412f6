#ifndef ZK_CLIENT_H
#define ZK_CLIENT_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/bytes.h"
#include "src/zk/client_request.h"
#include "src/zk/jute.h"
#include "src/zk/keeper.h"
#include "src/zk/read_lease.h"
#include "src/zk/record.h"
#include "src/zk/zxid.h"

/*
 * A client's session with a ZooKeeper ensemble, as a step machine: no socket,
 * no clock, no thread. Its owner tells it what happened (connected, a frame
 * came, the time), pulls what is to be done (connect, send, disconnect), and
 * gets replies, watch events and changes of state by callback. src/client runs
 * one over a real loop.
 *
 * What it does for its user:
 *  - finds a server, keeps the session by pings, moves it to another server
 *    when the connection is lost, begins a new one after an expiry;
 *  - sends requests in the order of submission, and hands out their replies in
 *    that order;
 *  - after a loss authenticates again, and finds out what became of each write in
 *    flight: a zkfsd recalls its reply (zk/recall.h), on other servers the znodes
 *    may prove it (zk/client_outcome.h). A write that is not sent again gets its
 *    final reply then: before CONNECTED, and before the requests that are. That
 *    reply tells of the past, and no watch covers it;
 *  - then registers all watches again (setWatches2), and sends again the reads
 *    and the writes that had no effect. A request in flight at two losses in a
 *    row is then sent alone; after six it is DROPPED;
 *  - begins a new session, too, when the whole ensemble has come back with older
 *    data than it has seen, and so would refuse it for ever;
 *  - ends waiting requests when no server has been found for the timeout
 *    (soft), or lets them wait (hard).
 *
 * Invariants:
 *  1. each submitted request gets exactly one final reply, unless abandoned;
 *     a LATE one may come before it
 *  2. a request is never sent while an earlier one is in doubt, and a write is
 *     applied at most once
 *  3. callbacks are called only from within zk_client_connected, _failed,
 *     _disconnected, _received, _tick, _close, _sasl_done, _sasl_failed and
 *     _stop_waiting, never from submit or abandon
 *
 * Callbacks may call submit, abandon, add_auth, close (its CLOSED then comes
 * at the next tick) and every query; not the other inputs, and not free.
 *
 * Time is a monotonic clock in milliseconds, given with each input; it never
 * goes back.
 */
struct zk_client;

/* ---- what it is made of ---- */

enum zk_onexpire { ZK_ONEXPIRE_RECOVER, ZK_ONEXPIRE_FAIL };

enum {
	/* Waiting and in flight together; beyond it submit refuses with -EAGAIN. */
	ZK_CLIENT_REQUESTS_MAX = 16384,
	ZK_CLIENT_BYTES_MAX = 64 << 20,
	/* Sent and not answered; the rest waits here, where a loss can't put it in doubt. */
	ZK_CLIENT_FLIGHT_MAX = 1024,
	ZK_CLIENT_WATCHES_MAX = 1 << 20,
	ZK_CLIENT_AUTHS_MAX = 64,
	ZK_CLIENT_TIMEOUT_DEFAULT_MS = 10000,
	/* A server's size limit is ignored below the first of these, and cut to the second. */
	ZK_CLIENT_LEARNED_SIZE_MIN = 1024,
	ZK_CLIENT_LEARNED_SIZE_MAX = ZK_CLIENT_BYTES_MAX / 2,
};

struct zk_client_options {
	size_t server_count;    /* 1 or more; the machine knows servers by index */
	msec_t timeout_ms;      /* session timeout asked for, and patience of soft requests */
	size_t frame_size_max;  /* jute.maxbuffer; 0: that of the last offer, or the default */
	uint64_t seed;          /* order of servers, jitter */
	bool begins_with_first; /* server 0 is nearest: it is tried before all others */
	/* SASL, on each connection before all else: see ZK_CLIENT_AUTHENTICATE. */
	bool authenticates;
	/* Is a server without a quorum, which lets its clients only read, better than none? What it
	   gives is a session of its own, which ends with the connection. */
	bool takes_read_only;
	/*
	 * It only stands in for another session that has no server. It uses only read-only servers,
	 * and its replies are is_stale.
	 */
	bool is_standby;
	uint64_t id_base; /* the ids of its requests are above this */
	enum zk_onexpire onexpire;
	bool hard;
	bool awaits_readers; /* It finds out when its writes are visible: zk_client_is_visible. */
};

/*
 *	CONNECTING -> CONNECTED <-> DISCONNECTED -> EXPIRED -> CONNECTED ... -> CLOSED
 */
enum zk_client_state {
	ZK_CLIENT_CONNECTING, /* never had a session */
	ZK_CLIENT_CONNECTED,
	ZK_CLIENT_DISCONNECTED,
	/* The session expired, or the servers have older data (zk_client_older). RECOVER: a new
	   session is being asked for; FAIL: final */
	ZK_CLIENT_EXPIRED,
	ZK_CLIENT_AUTH_FAILED, /* final: the server refused an add_auth, or see sasl_failed */
	ZK_CLIENT_CLOSED,      /* final, and the last callback */
};

const char *zk_client_state_name(enum zk_client_state state);

/* ---- what it tells ---- */

enum zk_outcome {
	ZK_OUTCOME_REPLIED,   /* answered: code, zxid and, if code is ZK_OK, body */
	ZK_OUTCOME_RESOLVED,  /* applied, but the body of the reply is lost. code ZK_OK; a create
				 has_stat */
	ZK_OUTCOME_UNKNOWN,   /* the reply was lost, and nothing proves what became of the write */
	ZK_OUTCOME_DROPPED,   /* every connection that carried it broke. It has had no effect */
	ZK_OUTCOME_NOT_SENT,  /* connection_bound, and its connection is gone. It has had no effect
			       */
	ZK_OUTCOME_TIMED_OUT, /* soft, final: no server for the timeout. It has had no effect and
				 never will */
	ZK_OUTCOME_LATE,      /* soft, not final: no server for the timeout, but it was sent before
				 and may have been applied. The caller's wait ends; the request
				 goes on, and on_reply is called again with its outcome */
	ZK_OUTCOME_EXPIRED, /* the session is gone; `sent` tells whether it may have been applied */
	ZK_OUTCOME_CLOSED,  /* zk_client_close, or AUTH_FAILED; `sent` as above */
};

struct zk_reply {
	enum zk_outcome outcome;
	int32_t code;            /* enum zk_code */
	zxid_t zxid;             /* the reply header's, or of the write's transaction; 0: none */
	bool sent;               /* it went out, and is not proven to have had no effect */
	unsigned losses;         /* connections that broke while it was in flight */
	struct jute_reader body; /* valid during the callback */
	bool is_stale;           /* a standby session has answered: no watch covers the reply */
	bool has_stat;
	struct zk_stat stat;
};

typedef void zk_client_on_reply(const struct zk_reply *reply, void *data);

/* Client-local, as in the Java client: a server that can't hold it has let go of the watch. */
enum { ZK_EVENT_PERSISTENT_WATCH_REMOVED = 7 };

struct zk_client_event {
	int32_t type;      /* enum zk_event_type, or ZK_EVENT_PERSISTENT_WATCH_REMOVED */
	struct bytes path; /* valid during the callback */
	zxid_t zxid;       /* the transaction's (3.9 and later), or -1 */
};

struct zk_client_callbacks {
	/*
	 * CONNECTED: new_session is false if the session that was there before goes on
	 * (its watches are kept; missed events follow). In a new session, too, the
	 * watches of the one before are registered again, and missed events follow;
	 * ephemerals are gone.
	 * DISCONNECTED and EXPIRED come before the replies that they cause.
	 */
	void (*on_state)(enum zk_client_state state, bool new_session, void *data);
	void (*on_event)(const struct zk_client_event *event, void *data);
	void *data;
	/* zk_client_last_zxid has grown. It is called before the reply's callback, and may be NULL.
	 */
	void (*on_advance)(void *data);
	/* A write whose reply was lost is about to get it, before CONNECTED. It may be NULL. */
	void (*on_recall)(void *data);
	/* The watches are set again, as of zk_client_last_zxid. It may be NULL. */
	void (*on_watching)(void *data);
	/* A note for the holder of a read lease has come. It may be NULL. */
	void (*on_lease_note)(const struct zk_lease_note *note, void *data);
	/* It runs after each of these and each reply's callback, by their rules. It may be NULL. */
	void (*after_each)(void *data);
};

struct zk_client *zk_client_new(const struct zk_client_options *options,
				const struct zk_client_callbacks *callbacks, msec_t now_ms);
void zk_client_free(struct zk_client *client); /* calls nothing */

/* ---- requests ---- */

/*
 * Take the request over (it is empty afterwards, also if it is refused).
 *  -EFBIG      longer than jute.maxbuffer: never sent
 *  -EAGAIN     ZK_CLIENT_REQUESTS_MAX or ZK_CLIENT_BYTES_MAX reached: the caller
 *              queues it, or gives up
 *  -ENOSPC     ZK_CLIENT_WATCHES_MAX reached, for one that would set a watch
 *  -ETIMEDOUT  soft, and no server for longer than the timeout
 *  -EIO        the session has expired (FAIL), or its auth was refused
 *  -ESHUTDOWN  closing or closed
 * on_reply and ret_id may be NULL. An id is never used twice and never 0.
 */
int zk_client_submit(struct zk_client *client, struct zk_request *request, msec_t now_ms,
		     zk_client_on_reply *on_reply, void *data, uint64_t *ret_id);

/*
 * Nobody waits any longer: on_reply is not called again. The request itself
 * goes on, also one that was not sent yet; only an unsent read is dropped.
 * An id whose final reply has come is ignored.
 */
void zk_client_abandon(struct zk_client *client, uint64_t id);

/* Forget watches that no server can be asked to remove: they are not set again. */
void zk_client_forget_watches(struct zk_client *client, struct bytes path, int32_t type);

/*
 * Authenticate now and on every later connection, before all requests.
 * -ENOSPC: ZK_CLIENT_AUTHS_MAX reached.
 */
int zk_client_add_auth(struct zk_client *client, struct bytes scheme, struct bytes auth);
/* The credentials that were added, in their order; false after the last. */
bool zk_client_get_auth(const struct zk_client *client, size_t index, struct bytes *ret_scheme,
			struct bytes *ret_auth);

/*
 * No more requests. What is waiting or in flight is still sent and answered,
 * then the session is closed on the server; without a connection all of it
 * ends CLOSED at once. CLOSED is the last callback.
 */
void zk_client_close(struct zk_client *client, msec_t now_ms);
/* Make a later zk_client_close end only the connection, and leave the session to expire. */
void zk_client_keep_session(struct zk_client *client);

/*
 * Move a CONNECTED session to server 0, with begins_with_first. Requests are held back until those
 * in flight and a sync are answered, so none is put in doubt. DISCONNECTED and CONNECTED follow. If
 * server 0 does not take the session, the present server is tried next.
 */
void zk_client_move_home(struct zk_client *client);
/* Whether the client has left its server for that move, and the try of server 0 is not over. */
bool zk_client_is_moving(const struct zk_client *client);

/* Return since when the session has waited for an answer without progress, or INT64_MAX. */
msec_t zk_client_waiting_since(const struct zk_client *client);
/*
 * Give up the connection or the try, and try that server next. Soft requests time out no earlier
 * than if the connection had stayed silent. Not for callbacks.
 *
 * Return false, and do nothing, if that server is in use, or if a request in flight has lost a
 * connection before: it may be so large that it is slow on every server.
 */
bool zk_client_switch_server(struct zk_client *client, size_t server, msec_t now_ms);

/* ---- the server's offer: its features and its size limit (zk/keeper.h) ---- */

/*
 * Read the offer on this connection and on each later one. Otherwise it is read only for a request
 * with zk_request_expect, which waits for it. A multiRead has Keeper's form afterwards.
 */
void zk_client_want_offer(struct zk_client *client);
/* Both are about the present connection. It has no features until they are read. */
bool zk_client_knows_offer(const struct zk_client *client);
zk_features_t zk_client_features(const struct zk_client *client);

/* ---- the lease (client_lease.c) ---- */

/*
 * Begin to renew the lease. It does nothing without a server, during a renewal, and for a twentieth
 * of the timeout after one began. Unless the offer shows a zkfsd as leader, it costs a transaction.
 */
void zk_client_renew_lease(struct zk_client *client, msec_t now_ms);
/* Return for how long after now_ms no leader can expire the session; 0 if that is not known. */
msec_t zk_client_lease_ms(const struct zk_client *client, msec_t now_ms);

/* ---- read leases (zk/read_lease.h, client_barrier.c) ---- */

/* Return the zxid of the last successful write; it is 0 without the option awaits_readers. */
zxid_t zk_client_written_zxid(const struct zk_client *client);
/* Return whether it is known that no lease hides the writes up to that one. */
bool zk_client_is_visible(const struct zk_client *client, zxid_t zxid);
/* The owner knows that, because it has waited for ZK_READ_LEASE_MS. */
void zk_client_note_visible(struct zk_client *client, zxid_t zxid);
/* Answer the last recall of this connection. */
void zk_client_confirm(struct zk_client *client);

/* ---- a standby session, which reads while this one has no server ---- */

/* Whether any session may answer the request: it is a read that belongs to no session. */
bool zk_request_is_movable(const struct zk_request *request);
/*
 * Move all such reads to another client, with their ids; the two need different id_bases. If `from`
 * has a connection, it can only be freed afterwards.
 */
void zk_client_move_reads(struct zk_client *from, struct zk_client *to);
/*
 * End the connection if such a read waits for it. Soft requests time out no earlier than if the
 * connection had stayed silent. Not for callbacks.
 */
void zk_client_release_reads(struct zk_client *client, msec_t now_ms);
/* Add the credentials of `from` to a new client. */
void zk_client_copy_auths(const struct zk_client *from, struct zk_client *to);
/* The user has seen this zxid elsewhere. From now on only servers that have it are used. */
void zk_client_note_zxid(struct zk_client *client, zxid_t zxid);
/*
 * End the requests that wait, and refuse new ones, also if hard. Writes that were sent go on
 * waiting for their outcome. The client must have no server. Not for callbacks.
 */
void zk_client_stop_waiting(struct zk_client *client);
/* Undo zk_client_stop_waiting. */
void zk_client_resume_waiting(struct zk_client *client);
/* Make the client soft. If it has no server now, its requests wait until end_ms at most. */
void zk_client_limit_patience(struct zk_client *client, msec_t end_ms);
/* Whether a write has lost its connection, and its outcome is not known yet. */
bool zk_client_has_write_in_doubt(const struct zk_client *client);

/* ---- the owner's side: what happened ---- */

/* The CONNECT that was asked for has succeeded. */
void zk_client_connected(struct zk_client *client, msec_t now_ms);
/* The connect has failed, or the connection has ended by itself; not called after DISCONNECT. */
void zk_client_disconnected(struct zk_client *client, msec_t now_ms);

/*
 * A frame has come, without its length word. 0, or -EBADMSG if it is not what
 * the protocol allows here, or -EACCES if the server closes the connection because
 * it wants another authentication: the machine has then asked for DISCONNECT, and
 * treats it as a loss.
 */
int zk_client_received(struct zk_client *client, struct bytes frame, msec_t now_ms);
/*
 * A part of a frame has come, which counts as a sign of life. Events may wait behind that frame, so
 * an owner whose cache relies on zk_client_last_heard must not call this.
 */
void zk_client_receiving(struct zk_client *client, msec_t now_ms);

/*
 * What has become of AUTHENTICATE, at any later time; ignored once the connection has ended.
 *	answer	this token is to be sent, which may be empty. is_last: it was the last step, unless
 *		the server refuses
 *	done	nothing is left to be sent
 *	failed	AUTH_FAILED, if the server has refused, or if there was never a session; else the
 *		next server is tried
 */
void zk_client_sasl_answer(struct zk_client *client, struct bytes token, bool is_last,
			   msec_t now_ms);
void zk_client_sasl_done(struct zk_client *client, msec_t now_ms);
void zk_client_sasl_failed(struct zk_client *client, msec_t now_ms);
/*
 * Whether the server has refused the login. If the connection ends before that AUTHENTICATE is
 * pulled, the owner calls sasl_failed before zk_client_disconnected.
 */
bool zk_client_sasl_is_refused(const struct zk_client *client);

/* The time that zk_client_deadline named has come (earlier does no harm). */
void zk_client_tick(struct zk_client *client, msec_t now_ms);

/* ---- the owner's side: what to do ---- */

enum zk_client_action_type {
	ZK_CLIENT_CONNECT,      /* to servers[server]; answer with connected or disconnected */
	ZK_CLIENT_SEND,         /* bytes, frames with their length words */
	ZK_CLIENT_AUTHENTICATE, /* a step of SASL: bytes is the server's token, empty at first; or
				   it has refused, with a code that is not ZK_OK. Answer with
				   sasl_answer, sasl_done or sasl_failed */
	ZK_CLIENT_DISCONNECT,   /* close it, or stop connecting; what still comes from it is not
				   told */
};

struct zk_client_action {
	enum zk_client_action_type type;
	size_t server;      /* CONNECT, AUTHENTICATE */
	struct bytes bytes; /* valid until the next call with this client */
	int32_t code;       /* AUTHENTICATE: enum zk_code */
	const char *why;    /* DISCONNECT: a constant phrase */
};

/*
 * The next thing to do; false if there is none. To be called until false after
 * every input and submit, before the loop blocks; an owner whose output is
 * full may stop in between, and go on later.
 */
bool zk_client_next_action(struct zk_client *client, msec_t now_ms,
			   struct zk_client_action *ret_action);

/* When zk_client_tick is due next; INT64_MAX: never. */
msec_t zk_client_deadline(const struct zk_client *client);

/* ---- queries ---- */

enum zk_client_state zk_client_state(const struct zk_client *client);
session_id_t zk_client_session_id(const struct zk_client *client); /* 0: none yet */
msec_t zk_client_timeout_ms(const struct zk_client *client);       /* negotiated, or asked for */
zxid_t zk_client_last_zxid(const struct zk_client *client);
/* The greatest zxid that the user has seen, in a reply or elsewhere. */
zxid_t zk_client_seen_zxid(const struct zk_client *client);
/* The watches have reported every change up to this zxid. */
zxid_t zk_client_watched_zxid(const struct zk_client *client);
/*
 * The servers' data are older than what the session had seen: a backup, or another ensemble in the
 * place of the first. All of them were tried, none took the session for its timeout, and the
 * ensemble answered a sync with found_zxid. The session has ended by that, as if it had expired:
 * last_zxid goes back, and whatever the user remembers by its zxid means nothing any more.
 */
struct zk_client_older {
	unsigned count; /* how often that has happened */
	zxid_t seen_zxid;
	zxid_t found_zxid;
};
const struct zk_client_older *zk_client_older(const struct zk_client *client);
/* When the last byte of the session came; pings keep it fresher than a third of the timeout. */
msec_t zk_client_last_heard(const struct zk_client *client);
/* Return the same, but ignore pings while a request waits: they can overtake a stalled one. */
msec_t zk_client_last_progress(const struct zk_client *client);
/* Requests without their final reply. */
size_t zk_client_pending(const struct zk_client *client);
size_t zk_client_watch_count(const struct zk_client *client);
/* How much of the heap their paths take. */
size_t zk_client_watch_size(const struct zk_client *client);
/* Does the server hold a watch for this session? type: enum zk_watcher_type */
bool zk_client_is_watching(const struct zk_client *client, struct bytes path, int32_t type);
/* Is the server one that lets its clients only read? */
bool zk_client_is_read_only(const struct zk_client *client);
/* How many tries to connect were begun since a server last answered a request. */
size_t zk_client_tries(const struct zk_client *client);
/* Has the last of them failed, and the next not begun? */
bool zk_client_has_failed(const struct zk_client *client);
size_t zk_client_frame_size_max(const struct zk_client *client);

/* Assert the invariants of the lists and counts. */
void zk_client_check(const struct zk_client *client);

#endif
