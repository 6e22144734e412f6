#ifndef IO_CONN_H
#define IO_CONN_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/blob.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/base/map.h"
#include "src/io/loop.h"
#include "src/tls/context.h"

/*
 * A TCP connection that carries frames (int length, then that many bytes), or
 * plain bytes, on a loop. Both sides of the protocol use it.
 *
 * Reading: all connections share the loop's read buffer; a frame that came
 * whole is handed out where it lies. Only the beginning of a frame whose end
 * has not come is kept, in memory of the connection's own.
 *
 * Writing: appends go to one buffer, which is written once a turn, after the
 * hooks, in one system call.
 *
 * Life: a conn comes from conn_connect or from a listener. It ends
 *  - by itself: on_closed is called, once, and the conn is gone when that
 *    returns;
 *  - by conn_close or conn_close_after_flush: nothing is called any more, and
 *    the conn is gone for its owner at once.
 * on_closed is never called from within a function of this header. Callbacks
 * may call everything here.
 *
 * TCP_NODELAY is always on.
 *
 * TLS, where the options have it, lies below all this. conn_connect is connected, and a
 * listener hands out a connection, once the handshake is over and the certificates are
 * right; the same deadline ends an attempt that gets stuck there.
 */
struct conn;

struct conn_callbacks {
	/* conn_connect has succeeded; not for accepted ones. May be NULL there. */
	void (*on_connected)(struct conn *conn, void *data);

	/* One frame, without its length word; valid during the call. */
	void (*on_frame)(struct conn *conn, struct bytes frame, void *data);

	/*
	 * input begins with the length word of a whole frame. If this returns false, that frame and
	 * all that follows it, even the end of the stream, wait for conn_offer_input. May be NULL.
	 */
	bool (*allows_frame)(struct conn *conn, struct bytes input, void *data);

	/*
	 * A connection with a budget is about to send a slice of a long output. If this returns
	 * false, the owner must call conn_flush later. It must not write or close. May be NULL.
	 */
	bool (*allows_slice)(struct conn *conn, void *data);

	/*
	 * Instead of on_frame, for what is not framed: all bytes that are there.
	 * Returns how many of them were used up; the rest is shown again, with more
	 * behind it. Holding back more than frame_size_max + 4 ends the connection.
	 */
	size_t (*on_bytes)(struct conn *conn, struct bytes bytes, void *data);

	/*
	 * The first four bytes of an accepted connection (ZooKeeper's four-letter
	 * words come where a length is due). True: it was one; the owner answers with
	 * conn_write and conn_close_after_flush, no frame is looked for, and what else
	 * comes is dropped. rest: what came with them. May be NULL.
	 */
	bool (*on_word)(struct conn *conn, const char word[4], struct bytes rest, void *data);

	/* Return how many bytes the first frame has beyond its stated length. May be NULL. */
	size_t (*uncounted_size)(struct bytes frame, void *data);

	/*
	 * An accepted connection has ended before it was handed out, as its TLS never got so far:
	 * see conn_refusal. It is also called, with -EMFILE, for a lingering connection that loses
	 * its output to a full pool. data is the listener's. May be NULL.
	 */
	void (*on_refused)(struct conn *conn, int error, void *data);

	/*
	 * An accepted connection wants to begin TLS. If this returns false, it ends with -EUSERS
	 * instead. data is the listener's. May be NULL.
	 */
	bool (*allows_handshake)(struct conn *conn, void *data);

	/* Output had passed half its maximum, and is below a quarter of it again. May be NULL. */
	void (*on_drained)(struct conn *conn, void *data);

	/* Output that had to wait was taken by the kernel, so the peer reads. May be NULL. */
	void (*on_progress)(struct conn *conn, void *data);

	/* The input keeps an unfinished frame in memory, so the budget has grown. May be NULL. */
	void (*on_input_kept)(struct conn *conn, void *data);

	/*
	 * A frame is too large, and head has arrived of it. on_closed will follow, unless this
	 * calls conn_raise_frame_size_max. May be NULL.
	 */
	void (*on_oversized)(struct conn *conn, uint32_t size, struct bytes head, void *data);

	/*
	 * -ECONNRESET: the peer has closed it (cleanly or not); -EMSGSIZE: a length
	 * below 0 or above frame_size_max; -ENOBUFS: output_size_max passed;
	 * -ETIMEDOUT: conn_connect's time is over; -EPROTO: TLS, see conn_insecure; else what the
	 * system said.
	 */
	void (*on_closed)(struct conn *conn, int error, void *data);
};

/*
 * A budget adds up the memory of the buffers of many connections. It refuses nothing: its owner
 * compares the size with a limit and closes connections. A blob that several outputs share is
 * counted once.
 */
struct conn_budget {
	size_t size;
	struct map shares;     /* The outputs refer to these blobs. */
	struct list lingering; /* These connections have no owner, but still hold output. */
};

void conn_budget_init(struct conn_budget *budget);
/* Lingering connections get one more chance to write, and are closed. No other may be left. */
void conn_budget_release(struct conn_budget *budget);
/* Return the lingering connection with the largest conn_memory_size, or NULL. */
struct conn *conn_budget_find_lingering(const struct conn_budget *budget);
/* Return the memory of its buffers and of all the output that it has yet to send. */
size_t conn_memory_size(const struct conn *conn);
/* Return for how long the peer has neither sent anything nor taken output that had to wait. */
msec_t conn_idle_ms(const struct conn *conn);

/*
 * A pool limits the sockets that some listeners have accepted, including handshakes and lingering
 * connections. When it is full, a listener ends an idle connection that is not kept, with -EMFILE.
 * At CONN_HANDSHAKES_MAX it ends an idle handshake, with -EBUSY. While none is idle, new
 * connections wait in the kernel's queue. The pool must outlive its connections.
 */
struct conn_pool {
	size_t count;
	size_t count_max; /* The owner may change it at any time. */
	size_t kept_count;
	struct list closable; /* These connections are not kept; the oldest is first. */
};

void conn_pool_init(struct conn_pool *pool, size_t count_max);
/* The pool never ends this connection, until it lingers. Call this at most once. */
void conn_keep(struct conn *conn);
/* The pool may end this connection again. This does nothing if it is not kept. */
void conn_stop_keeping(struct conn *conn);
/* The pool, if there is one, neither counts nor ends this connection from now on. */
void conn_leave_pool(struct conn *conn);

struct conn_options {
	size_t frame_size_max;
	size_t output_size_max;                 /* appended and not yet taken by the kernel */
	size_t output_kept_max;                 /* memory for it that stays; 0: a little */
	const struct conn_callbacks *callbacks; /* must outlive the conn */
	struct tls_context
		*tls; /* NULL: no TLS, and no work for it. Freed after conn or listener */
	struct conn_budget *budget; /* It may be NULL. */
	struct conn_pool *pool;     /* Only a listener may have one. */
	bool takes_plain;           /* a listener's: who begins without TLS is served without */
	/* A turn reads only a little, for an owner that has other work and can't defer frames. */
	bool is_rationed;
};

enum {
	/* A listener's; beyond them a newcomer is refused, unless another has been silent so long.
	 */
	CONN_HANDSHAKES_MAX = 256,
	CONN_HANDSHAKE_SILENCE_MS = 1000,
	/* For the whole handshake of an accepted connection. */
	CONN_HANDSHAKE_TIMEOUT_MS = 5000,
};

/*
 * Resolve host and try its addresses in turn, all within timeout_ms. Errors,
 * those of the resolver too (-EHOSTUNREACH: no such name), come by on_closed.
 * While look-ups fail or are slow, the last known addresses of a name are
 * used, if somebody keeps that name (resolver.h).
 */
struct conn *conn_connect(struct loop *loop, const char *host, uint16_t port, uint64_t timeout_ms,
			  const struct conn_options *options, void *data);

/* Why no address of conn_connect's host is known, or NULL. Also valid in on_closed. */
const char *conn_unresolved(const struct conn *conn);

/* For on_closed and on_refused: why TLS has failed, as a phrase; NULL: that was not the cause. */
const char *conn_insecure(const struct conn *conn);
/* What to say of on_refused; NULL: nothing, the peer has gone by itself. */
const char *conn_refusal(const struct conn *conn, int error);

/* Why it has ended, as a phrase, for any error of on_closed or on_refused. */
const char *conn_end_reason(const struct conn *conn, int error);

/* Bytes in output are thrown away. NULL is ignored. */
void conn_close(struct conn *conn);
/* Reading ends now; output still goes out, until the peer takes none for CONN_LINGER_MS. */
void conn_close_after_flush(struct conn *conn);

enum { CONN_LINGER_MS = 5000 };

/* The kernel asks, as its own settings say, whether a silent peer is still there. */
void conn_set_keep_alive(struct conn *conn);

/*
 * TCP doubles its pauses between retransmissions, up to minutes, so a connection can stay silent
 * long after the network is back. With this it ends when data has been unacknowledged or unread for
 * timeout_ms. Until then, Linux 6.15 and later retransmit at least once a second. If little data
 * is in flight, the first six pauses do not grow.
 */
void conn_limit_backoff(struct conn *conn, msec_t timeout_ms);

/* Return whether the peer has closed or reset the connection, even if input is still unread. */
bool conn_has_hung_up(const struct conn *conn);

/* The owner's pointer that callbacks get; an accepted conn begins with the listener's. */
void conn_set_data(struct conn *conn, void *data);

/* ---- output ---- */

void conn_write(struct conn *conn, struct bytes bytes);
/* Send the blob's bytes without copying them now. The connection must have a budget. */
void conn_write_shared(struct conn *conn, struct blob *blob);

/*
 * The output itself, for who encodes straight into it: append to it at once,
 * don't keep it. Cutting it back to the size it was given with is allowed.
 * A connection that has a budget must use conn_write instead.
 */
struct buf *conn_output(struct conn *conn);

/* A length word whose number is not known yet, and its later completion. */
size_t conn_frame_begin(struct conn *conn);
void conn_frame_end(struct conn *conn, size_t begin);

/* Bytes not yet taken by the kernel. */
size_t conn_output_size(const struct conn *conn);

/* Whether so much output waits that on_drained will be called when it is gone. */
bool conn_is_crowded(struct conn *conn);

/* Hand the output to the kernel now, not at the end of the turn. */
void conn_flush(struct conn *conn);

/* ---- input ---- */

/*
 * No more frames, beginning with the one after that which is being handled;
 * the kernel's buffer fills, and the peer has to wait. What was read already
 * is kept, and comes after conn_resume, in a later turn. Idempotent.
 */
void conn_pause(struct conn *conn);
void conn_resume(struct conn *conn);
bool conn_is_paused(const struct conn *conn);

/* Deliver now what allows_frame has deferred. No callback of this conn may call this. */
void conn_offer_input(struct conn *conn);

void conn_raise_frame_size_max(struct conn *conn, size_t size_max);

/* During on_frame: the input that has arrived after that frame. It will still be delivered. */
struct bytes conn_unread(const struct conn *conn);

/* ---- the peer ---- */

enum { CONN_ADDRESS_SIZE = 80 };

/*
 * As Java prints them (an IPv6 address in full, "0:0:0:0:0:0:0:1", an
 * IPv4-mapped one as IPv4): host is InetAddress.getHostAddress, peer is
 * InetSocketAddress.toString, "/127.0.0.1:2181" or "/[0:0:0:0:0:0:0:1]:2181".
 * Empty before it is connected.
 */
const char *conn_peer(const struct conn *conn);
const char *conn_peer_host(const struct conn *conn);
uint16_t conn_peer_port(const struct conn *conn);
/* This end of the connection, in the form of conn_peer. */
void conn_own_end(const struct conn *conn, char ret_text[CONN_ADDRESS_SIZE]);
/* Return whether the peer has the address that a client on this machine gets by default. */
bool conn_is_local(const struct conn *conn);

/* peer_user_find for this connection. */
int conn_peer_user(const struct conn *conn, uid_t *ret_user);

/* Whom its certificate is for (tls/name.h); NULL: it has shown none. */
const char *conn_peer_subject(const struct conn *conn);
/* Return whether that certificate is valid for the host. */
bool conn_peer_is_for_host(const struct conn *conn, const char *host);
bool conn_has_tls(const struct conn *conn);

/*
 * Larger than that of every connection of this loop that was connected before, by the
 * time of TCP: a handshake may end later than that of a newer one.
 */
uint64_t conn_number(const struct conn *conn);

/* ---- listening ---- */

struct listener;

/* on_accept takes over conn: it sets its data, or closes it. */
typedef void listener_on_accept(struct listener *listener, struct conn *conn, void *data);

/*
 * host NULL or "0.0.0.0" or "::": all addresses, IPv4 and IPv6; port 0: any
 * free one. A name that is not known yet blocks (resolver_first_address).
 * 0, or what the system said (-EADDRINUSE, -EACCES, -EADDRNOTAVAIL ...).
 */
int listener_open(struct loop *loop, const char *host, uint16_t port, int backlog,
		  const struct conn_options *options, listener_on_accept *on_accept, void *data,
		  struct listener **ret_listener);
/* The same on a socket that is bound already. On success the listener owns fd. */
int listener_adopt(struct loop *loop, int fd, int backlog, const struct conn_options *options,
		   listener_on_accept *on_accept, void *data, struct listener **ret_listener);
void listener_close(struct listener *listener); /* NULL is ignored; its conns stay */
uint16_t listener_port(const struct listener *listener);
/* The address that it is bound to, in the form of conn_peer_host. */
void listener_host(const struct listener *listener, char ret_host[CONN_ADDRESS_SIZE]);
/* For the log: "127.0.0.1:2181", or "port 2181 of all addresses". The caller frees it. */
char *listener_describe(const struct listener *listener);
/* Of TLS, that are not over. NULL has none. */
size_t listener_handshake_count(const struct listener *listener);

#endif
