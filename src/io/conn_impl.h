#ifndef IO_CONN_IMPL_H
#define IO_CONN_IMPL_H

#include <uv.h>

#include "src/io/address.h"
#include "src/io/conn.h"
#include "src/tls/tls.h"

/* What conn*.c, connect.c and listener.c share. Nobody else includes this. */

enum { CONN_LENGTH_SIZE = 4 };

/*
 *	RESOLVING -> CONNECTING -> SECURING -> OPEN -> LINGERING -> CLOSED
 *	     \____________\____________\_________\_________________/
 *
 * SECURING is left out without TLS.
 */
enum conn_state {
	CONN_RESOLVING,
	CONN_CONNECTING,
	CONN_SECURING, /* its TLS handshake; accepted: nobody has heard of it yet */
	CONN_OPEN,
	CONN_LINGERING, /* the owner has let go; output is still on its way out */
	CONN_CLOSED,    /* nobody is told anything; the handles are closing */
};

/*
 * Invariants:
 *  1. on_closed is called only in the step to CLOSED, and only if that was not
 *     the owner's wish
 *  2. writing holds bytes only while the uv_write of them is on its way
 *  3. input holds bytes only of a frame whose end has not come, or while paused or deferred
 *  4. listener is there exactly from accepting to handing out
 *  5. the memory goes when `uses` is 0: one for each open handle
 */
struct conn {
	struct loop *loop;
	struct conn_options options;
	void *data;
	enum conn_state state;
	int error; /* found where on_closed may not be called; the next flush tells it */
	int uses;

	uv_tcp_t tcp;
	uv_timer_t timer; /* of connecting, later of lingering or of a delayed end */
	bool has_timer;
	struct loop_flush flush;
	struct loop_orphan orphan; /* while it lingers */

	bool has_had_frame;
	bool expects_word; /* accepted, and its first four bytes have not come */
	bool deaf;         /* it was a four-letter word: nothing else is looked at */
	bool paused;
	bool is_deferred;    /* allows_frame has refused the first frame of input. */
	bool reading;        /* uv_read_start is on */
	struct bytes unread; /* It is valid during on_frame. */
	bool is_delivering;  /* A callback is looking at input. */
	bool has_peer_ended; /* The peer ended its stream while the conn lingered. */
	struct buf input;

	struct buf output; /* appended, not yet handed over */
	struct buf writing;
	size_t writing_at; /* what of it the kernel has taken at once */
	uv_write_t write;
	uv_shutdown_t shutdown;
	bool crowded; /* output has passed half its maximum: on_drained is owed */

	/* These fields belong to conn_budget.c. */
	struct list backlog;   /* These pieces follow output. */
	size_t backlog_size;   /* So many of their bytes are left to send. */
	size_t copied_size;    /* The pieces take this memory, without the blobs. */
	size_t charged_size;   /* The budget has this much for the buffers. */
	msec_t active_ms;      /* The last read or delayed write was at this time. */
	struct list lingering; /* It links the conn into the budget's list. */

	/* These fields belong to conn_pool.c. */
	struct list closable;
	msec_t arrived_ms; /* The peer entered the kernel's queue, or last sent something there. */

	struct tls *tls;               /* NULL: it is plain, or has not said what it is */
	struct name_check *name_check; /* conn_names.c's, while SECURING; or NULL */
	struct listener *listener;
	struct list securing; /* on the listener's list, and ... */
	msec_t heard_ms;      /* when its last bytes came */

	uint64_t number;
	char peer[ADDRESS_TEXT_SIZE];
	char peer_host[ADDRESS_TEXT_SIZE];
	uint16_t peer_port;

	/* connect.c's */
	char *host;              /* with TLS: what was dialed */
	struct dialing *dialing; /* NULL: it is accepted, connected or closed */
	uv_connect_t connection;
	const char *unresolved;
};

/* In the given state, with no handle open yet. */
struct conn *conn_new(struct loop *loop, enum conn_state state, const struct conn_options *options,
		      void *data);

/* Open the TCP handle; it counts as a use until it is closed. */
void conn_init_tcp(struct conn *conn);
void conn_drop_use(struct conn *conn);

void conn_start_timer(struct conn *conn, uint64_t after_ms, uv_timer_cb on_timer);

/* The TCP handle is connected: read addresses, set options, begin with TLS if there is any. */
void conn_open(struct conn *conn);

/* The connection can be read from and written to: the owner is told. */
void conn_ready(struct conn *conn);

/* End it by itself: tell the owner, once, and close. */
void conn_fail(struct conn *conn, int error);
/* conn_fail from where the owner can't be called: it ends at this turn's end. */
void conn_fail_later(struct conn *conn, int error);

/* The last step of every life: nobody is told. */
void conn_destroy(struct conn *conn);

/* conn_read.c: the socket is read, or not; after a pause, first what was read before it. */
void conn_start_reading(struct conn *conn);
void conn_stop_reading(struct conn *conn);
void conn_go_on_reading(struct conn *conn);
/* Plain bytes came; or were appended to input. */
void conn_take(struct conn *conn, const uint8_t *data, size_t size);
void conn_deliver_input(struct conn *conn);

/* conn_write.c: offer the output to the kernel, and do whatever follows from how that went. */
void conn_settle(struct conn *conn);
void conn_empty_buffer(const struct conn *conn, struct buf *buffer);

/* conn_budget.c: copy bytes to the end of the backlog; move a slice from its front to output. */
void conn_backlog_append(struct conn *conn, struct bytes bytes);
void conn_backlog_take(struct conn *conn);
/* Bring the budget up to date after a buffer has changed; take a closed conn out of it. */
void conn_charge(struct conn *conn);
void conn_leave_budget(struct conn *conn);

/* conn_pool.c: conn_join_pool does nothing without a pool. */
void conn_join_pool(struct conn *conn);
/* Return whether the connection is idle enough to be ended for a new one. */
bool conn_is_dispensable(const struct conn *conn);
/* Return false if a new connection has to wait. */
bool conn_pool_make_room(struct conn_pool *pool, void *listener_data);

/* conn.c: close a lingering conn unless it makes progress within CONN_LINGER_MS. */
void conn_linger(struct conn *conn);

/* conn_tls.c: begin with TLS; take what comes; make of the output what is to be sent. */
void conn_secure(struct conn *conn);
void conn_take_secured(struct conn *conn, const uint8_t *data, size_t size);
int conn_seal(struct conn *conn);
/* A name of the peer's certificate has resolved to its address. */
void conn_admit_secured(struct conn *conn);

/* conn_names.c: ends in conn_admit_secured or conn_fail, unless it is cancelled. */
void conn_check_names(struct conn *conn, const struct name_list *names);
void conn_cancel_name_check(struct conn *conn);

/*
 * listener.c: its handshake may begin, or it has ended; goes on; is over, or given up; hand
 * it out.
 */
bool listener_admit(struct conn *conn);
void listener_note_progress(struct conn *conn);
void listener_forget(struct conn *conn);
void listener_hand_out(struct listener *listener, struct conn *conn);

/* connect.c: stop what is on its way. */
void conn_cancel_connecting(struct conn *conn);

#endif
