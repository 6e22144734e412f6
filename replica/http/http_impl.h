#ifndef REPLICA_IO_HTTP_IMPL_H
#define REPLICA_IO_HTTP_IMPL_H

#include <microhttpd.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <uv.h>

#include "replica/http/http.h"
#include "src/base/error.h"
#include "src/base/list.h"
#include "src/io/address.h"

/*
 * What the parts of HTTP share:
 *
 *	http.c		life; the loop's side
 *	http_request.c	the HTTP thread: requests, as libmicrohttpd brings them
 *	http_answer.c	and what goes back
 *	http_lines.c	and connections, of which the slow ones make room
 *	http_front.c	the port, where it has TLS
 */

/*
 * A connection's request on its way. `state` is the HTTP thread's but while the connection is
 * suspended: then the request is the loop's.
 */
struct job {
	struct http_exchange exchange;
	struct http *http;
	struct MHD_Connection *connection;
	struct list link; /* on one of http->queues */
	enum { JOB_READS, JOB_WAITS, JOB_ANSWERED } state;
	uint64_t body_size;
	char host[INET6_ADDRSTRLEN];
};

/* A connection, for who looks which one makes room for another. */
struct line {
	struct list link; /* on http->lines; the one where something new began last is last */
	int fd;
	char host[ADDRESS_TEXT_SIZE];
	bool is_held;    /* it keeps its place whatever comes */
	bool is_ended;   /* by us */
	const char *why; /* it ends; NULL: nothing went wrong */
};

/* Requests that wait for the loop. Each queue pays for its own, so a long dump delays no probe. */
struct job_queue {
	struct list jobs; /* under http->mutex */
	int64_t free_us;  /* the loop's: when the time that they took is paid for */
};

struct http {
	struct http_options options;
	const struct http_events *events;
	void *data;
	struct MHD_Daemon *daemon;
	struct http_front *front; /* NULL: the port is the daemon's own */
	int port;
	char hostname[256];
	atomic_size_t answers_size; /* that were not read yet */
	atomic_size_t socket_count; /* The HTTP thread counts all lines here, even ended ones. */
	atomic_size_t lent_count;   /* The loop sets it in http_lend. */
	/* The HTTP thread counts every line that it ever had, for the front. */
	_Atomic int64_t taken_count;

	/* The HTTP thread's. */
	struct list lines;
	size_t line_count; /* that were not ended */
	bool is_nice;

	pthread_mutex_t mutex; /* of the queues' lists, and is_closing */
	struct job_queue queues[ADMIN_PACE_COUNT];
	bool is_closing;

	/* The loop's. */
	int wake_fd;
	uv_poll_t wake;
	uv_timer_t timer;
	int handle_count;
};

/* ---- http.c ---- */

/* On any thread: there is a request for it. */
void http_wake_loop(struct http *http);

unsigned http_connections_max(const struct http_options *options);

/* Returns error. */
int http_cannot_listen(const struct http_options *options, int error, struct error *ret_error);

/* ---- http_request.c: libmicrohttpd's callbacks ---- */

/* The thread that calls gives way: two that want one processor are not equal. */
void http_be_nice(void);

enum MHD_Result http_on_request(void *data, struct MHD_Connection *connection, const char *path,
				const char *method, const char *version, const char *bytes,
				size_t *size, void **state);
void http_on_completed(void *data, struct MHD_Connection *connection, void **state,
		       enum MHD_RequestTerminationCode code);

/* ---- http_answer.c ---- */

enum MHD_Result http_reply(struct job *job);
/* Text alone is the answer. */
void http_say(struct admin_answer *answer, int status, const char *text);

/* ---- http_lines.c ---- */

/* This accept policy refuses a connection that would keep a lent descriptor. */
enum MHD_Result http_may_accept(void *data, const struct sockaddr *address, socklen_t size);

void http_on_connection(void *data, struct MHD_Connection *connection, void **socket_context,
			enum MHD_ConnectionNotificationCode code);
/* A request begins or ends on the connection. is_held: it keeps its place whatever comes. */
void http_hold_line(struct http *http, struct MHD_Connection *connection, bool is_held);
/* Return whether the server has ended the connection. It then takes no more requests from it. */
bool http_line_is_ended(struct MHD_Connection *connection);
void http_note_end(struct MHD_Connection *connection, enum MHD_RequestTerminationCode code);

#endif
