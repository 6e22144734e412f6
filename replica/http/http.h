#ifndef REPLICA_IO_HTTP_H
#define REPLICA_IO_HTTP_H

#include <stddef.h>
#include <sys/types.h>

#include "replica/admin/request.h"
#include "replica/metrics/metrics.h"
#include "src/base/error.h"
#include "src/io/loop.h"
#include "src/tls/context.h"

/*
 * HTTP, by libmicrohttpd, in a thread of its own that gives way to all others. Slow clients,
 * half requests and floods are that thread's; the loop's gets whole requests, one after the
 * other, and no more of them than take a share of its CPU time. So whoever asks here waits for
 * who writes, and never the other way round.
 *
 *	socket -> HTTP thread: begin -> loop's thread: answer -> HTTP thread -> socket
 *
 * What can grow has a maximum: connections, in all and of one address, their requests, the time
 * of a request, and the answers that wait for their clients to read them.
 */
enum {
	HTTP_CONNECTIONS_MAX = 256,
	HTTP_CONNECTIONS_OF_ONE_MAX = 32,
	/* With TLS, each connection allows two visitors, each with an end of a socket pair. */
	HTTP_TLS_DESCRIPTORS = 5,
	HTTP_DESCRIPTORS_MAX = HTTP_TLS_DESCRIPTORS * HTTP_CONNECTIONS_MAX,
	/* A request's line, headers and arguments. */
	HTTP_REQUEST_SIZE_MAX = 16 << 10,
	/* Of all answers that were not read yet; beyond it there is none but 503. */
	HTTP_ANSWERS_SIZE_MAX = 128 << 20,
	/* One part in so many of the loop's time. */
	HTTP_SHARE = 20,
	/* The same for slow answers, which take it in slices; and how many take turns. */
	HTTP_SLOW_SHARE = 5,
	HTTP_SLOW_AT_ONCE_MAX = 4,
};

struct http;

/* An exchange, for who answers it. */
struct http_exchange {
	struct admin_request request;
	struct admin_answer answer; /* status 200 and no body at first */
	/*
	 * The content of a file instead of a body, read while it is sent, and closed after that.
	 * -1: there is none.
	 */
	int file;
	enum admin_pace pace; /* each has a queue and a share of its own */
	bool takes_long;      /* a file comes or goes, and the visitor is known for good */
	/* What the request brings goes into this file, up to upload_size_max bytes. -1: nowhere. */
	int upload;
	uint64_t upload_size_max;
	void *data; /* begin's, for answer; `end` releases it */
};

struct http_events {
	/*
	 * On the HTTP thread, once the headers are there: what takes its time, and needs nothing of
	 * the loop. True: the exchange has its answer already.
	 */
	bool (*begin)(struct http_exchange *exchange, void *data);
	/* On the HTTP thread or the loop's: the exchange is over. */
	void (*end)(struct http_exchange *exchange, void *data);
	/*
	 * On the loop's thread, once the request is there as a whole. False: not yet; http_finish
	 * will tell. If it leaves answer.task, it is called again in a later turn.
	 */
	bool (*answer)(struct http_exchange *exchange, void *data);
};

struct http_options {
	const char *host; /* NULL, "0.0.0.0" or "::": all addresses */
	int port;         /* 0: any free one */
	int idle_timeout_ms;
	size_t descriptors_max;        /* A low value reduces the number of connections. */
	const struct metrics *metrics; /* It receives the limits that are reached. */
	struct admin_rules rules;
	/* If set, only root, this process's user and the group's members are local visitors. */
	const gid_t *client_group;
	/*
	 * NULL: there is no TLS. Otherwise how it goes; 0, or a negative errno with a sentence. The
	 * loop is that of the thread which uses it.
	 */
	int (*open_tls)(struct loop *loop, void *data, struct tls_context **ret_context,
			struct error *ret_error);
	void *tls_data;
	bool takes_plain; /* who comes without is served, too */
};

/* 0, or a negative errno with a sentence. Strings must live as long as it. */
int http_open(struct loop *loop, const struct http_options *options,
	      const struct http_events *events, void *data, struct http **ret_http,
	      struct error *ret_error);
int http_port(const struct http *http);
/* How many came without TLS, where it has TLS. Takes NULL. */
uint64_t http_insecure_count(const struct http *http);

/*
 * Lends up to count idle descriptors of descriptors_max to the caller, and returns how many. This
 * replaces the previous loan, and what remains of that is always granted. Both calls take NULL.
 */
size_t http_lend(struct http *http, size_t count);
/* Returns the largest loan that is possible now. A port with TLS lends nothing. */
size_t http_lendable_count(const struct http *http);

/* Report that the exchange has reached a limit. The thread that has the exchange calls this. */
void http_report_limit(struct http_exchange *exchange, enum limit limit, uint64_t max);

/* An exchange of which `answer` said that its answer comes later has it. On the loop's thread. */
void http_finish(struct http *http, struct http_exchange *exchange);
/* Instead of that: `answer` is called again in a later turn. */
void http_resume(struct http *http, struct http_exchange *exchange);

/*
 * Ends all connections; an exchange that waits for http_finish gets its answer as it is. Takes
 * NULL. The memory goes with the loop's next turn.
 */
void http_close(struct http *http);

#endif
