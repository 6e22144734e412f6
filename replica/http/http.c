#include "replica/http/http.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "replica/admin/task.h"
#include "replica/http/http_front.h"
#include "replica/http/http_impl.h"
#include "replica/http/http_listen.h"
#include "src/base/mem.h"
#include "src/base/number.h"

enum {
	/* Loop time that may be overdrawn, so that a few cheap requests need no timer. */
	DEBT_US_MAX = 1000,
	CONNECTIONS_MIN = 8,
};

/* Unlike the wall clock, it does not charge a request for the time that other processes ran. */
static int64_t cpu_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
	return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

/* ---- the loop ---- */

void http_wake_loop(struct http *http)
{
	(void)eventfd_write(http->wake_fd, 1); /* it fails only when it is full, and so awake */
}

static struct job *take_job(struct http *http, struct job_queue *queue)
{
	struct list *first;

	pthread_mutex_lock(&http->mutex);
	first = list_first(&queue->jobs);
	if (first)
		list_remove(first);
	pthread_mutex_unlock(&http->mutex);
	return first ? list_item(first, struct job, link) : NULL;
}

/* The first few of a queue take turns; the others don't begin, and so hold no memory yet. */
static void put_back(struct http *http, struct job_queue *queue, struct job *job)
{
	struct list *at;

	pthread_mutex_lock(&http->mutex);
	at = queue->jobs.next;
	for (int i = 1; i < HTTP_SLOW_AT_ONCE_MAX && at != &queue->jobs; i++)
		at = at->next;
	list_insert_before(at, &job->link);
	pthread_mutex_unlock(&http->mutex);
}

static void finish(struct job *job)
{
	job->state = JOB_ANSWERED;
	MHD_resume_connection(job->connection);
}

void http_finish(struct http *http, struct http_exchange *exchange)
{
	finish(list_item(exchange, struct job, exchange));
}

void http_resume(struct http *http, struct http_exchange *exchange)
{
	put_back(http, &http->queues[exchange->pace], list_item(exchange, struct job, exchange));
	http_wake_loop(http);
}

static void serve(struct http *http);

static void on_timer(uv_timer_t *timer)
{
	serve(timer->data);
}

/*
 * One request or slice; the next in another turn, and not before this one's time is paid for.
 * Returns how long that is, where it holds the queue up; else INT64_MAX.
 */
static int64_t serve_queue(struct http *http, enum admin_pace pace)
{
	struct job_queue *queue = &http->queues[pace];
	int64_t begun_us = usec_monotonic(), begun_cpu_us;
	bool is_answered;
	struct job *job;

	if (queue->free_us > begun_us + DEBT_US_MAX)
		return queue->free_us - begun_us;
	job = take_job(http, queue);
	if (!job)
		return INT64_MAX;
	begun_cpu_us = cpu_us();
	is_answered = http->events->answer(&job->exchange, http->data);
	if (is_answered && job->exchange.answer.task)
		put_back(http, queue, job);
	else if (is_answered)
		finish(job);
	if (queue->free_us < begun_us)
		queue->free_us = begun_us;
	queue->free_us +=
		(cpu_us() - begun_cpu_us) * (pace == ADMIN_SLOW ? HTTP_SLOW_SHARE : HTTP_SHARE);
	http_wake_loop(http);
	return INT64_MAX;
}

static void serve(struct http *http)
{
	int64_t wait_us = INT64_MAX;

	for (enum admin_pace pace = 0; pace < ADMIN_PACE_COUNT; pace++) {
		int64_t queue_us = serve_queue(http, pace);

		if (queue_us < wait_us)
			wait_us = queue_us;
	}
	if (wait_us != INT64_MAX) /* it fails without a callback only */
		(void)uv_timer_start(&http->timer, on_timer, (uint64_t)wait_us / 1000, 0);
}

static void on_wake(uv_poll_t *wake, int status, int events)
{
	struct http *http = wake->data;
	eventfd_t count;

	(void)!eventfd_read(http->wake_fd, &count); /* that it is not zero is all it says */
	serve(http);
}

/* ---- life ---- */

static const char no_thread[] = "the thread for HTTP can't be started";

/* libmicrohttpd refuses oversized headers by itself, and reports that only in a message. */
static void __attribute__((format(printf, 2, 0)))
on_message(void *data, const char *format, va_list args)
{
	const struct limit_hit hit = {.limit = LIMIT_HTTP_HEADER_SIZE,
				      .max = HTTP_REQUEST_SIZE_MAX};
	const struct http *http = data;
	char text[80];

	(void)vsnprintf(text, sizeof(text), format, args); /* The code is near the beginning. */
	if (strstr(text, "response code is 414") || strstr(text, "response code is 431"))
		metrics_report_limit(http->options.metrics, &hit);
}

unsigned http_connections_max(const struct http_options *options)
{
	size_t count = options->descriptors_max / (options->open_tls ? HTTP_TLS_DESCRIPTORS : 1);

	return (unsigned)number_max(CONNECTIONS_MIN,
				    number_min((int64_t)count, HTTP_CONNECTIONS_MAX));
}

/* fd: where it listens; -1: nowhere, as the front does. */
static struct MHD_Daemon *start_daemon(struct http *http, int fd)
{
	const struct http_options *options = &http->options;

	return MHD_start_daemon(
		MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME |
			MHD_USE_ERROR_LOG | (fd < 0 ? MHD_USE_NO_LISTEN_SOCKET : 0),
		0, http_may_accept, http, http_on_request, http, MHD_OPTION_EXTERNAL_LOGGER,
		on_message, http, MHD_OPTION_CONNECTION_LIMIT, http_connections_max(options),
		MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HTTP_REQUEST_SIZE_MAX,
		MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)(options->idle_timeout_ms + 999) / 1000,
		MHD_OPTION_NOTIFY_COMPLETED, http_on_completed, http, MHD_OPTION_NOTIFY_CONNECTION,
		http_on_connection, http, fd < 0 ? MHD_OPTION_END : MHD_OPTION_LISTEN_SOCKET, fd,
		MHD_OPTION_END);
}

int http_cannot_listen(const struct http_options *options, int error, struct error *ret_error)
{
	return error_set(ret_error, error, "can't listen on %s, port %d: %s",
			 options->host ? options->host : "0.0.0.0", options->port,
			 strerror(-error));
}

static int start_behind_front(struct http *http, struct error *ret_error)
{
	int error = http_front_open(&http->options, &http->front, ret_error);

	if (error < 0)
		return error;
	http->port = http_front_port(http->front);
	http->daemon = start_daemon(http, -1);
	if (http->daemon && http_front_start(http->front, http->daemon, &http->taken_count) == 0)
		return 0;
	http_front_close(http->front);
	if (http->daemon)
		MHD_stop_daemon(http->daemon);
	return error_set(ret_error, -EIO, "%s", no_thread);
}

static int start(struct http *http, struct error *ret_error)
{
	int fd;

	if (http->options.open_tls)
		return start_behind_front(http, ret_error);
	fd = http_listen(http->options.host, http->options.port, &http->port);
	if (fd < 0)
		return http_cannot_listen(&http->options, fd, ret_error);
	http->daemon = start_daemon(http, fd);
	if (http->daemon)
		return 0;
	(void)close(fd);
	return error_set(ret_error, -EIO, "%s", no_thread);
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct http *http = handle->data;

	if (--http->handle_count > 0)
		return;
	pthread_mutex_destroy(&http->mutex);
	free(http);
}

static void close_handles(struct http *http)
{
	(void)uv_poll_stop(&http->wake); /* always 0 */
	(void)close(http->wake_fd);
	uv_close((uv_handle_t *)&http->wake, on_handle_closed);
	uv_close((uv_handle_t *)&http->timer, on_handle_closed);
}

static int open_handles(struct http *http, struct loop *loop)
{
	int error;

	http->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (http->wake_fd < 0)
		return -errno;
	error = uv_poll_init(&loop->uv, &http->wake, http->wake_fd);
	if (error < 0) {
		(void)close(http->wake_fd);
		return error;
	}
	http->wake.data = http->timer.data = http;
	http->handle_count = 2;
	/* These fail for a handle that is closing only. */
	(void)uv_poll_start(&http->wake, UV_READABLE, on_wake);
	(void)uv_timer_init(&loop->uv, &http->timer);
	return 0;
}

int http_open(struct loop *loop, const struct http_options *options,
	      const struct http_events *events, void *data, struct http **ret_http,
	      struct error *ret_error)
{
	struct http *http = mem_zalloc(sizeof(*http));
	int error;

	http->options = *options;
	http->events = events;
	http->data = data;
	list_init(&http->lines);
	for (enum admin_pace pace = 0; pace < ADMIN_PACE_COUNT; pace++)
		list_init(&http->queues[pace].jobs);
	(void)gethostname(http->hostname, sizeof(http->hostname) - 1); /* or there is none */
	error = open_handles(http, loop);
	if (error < 0) {
		free(http);
		return error_set(ret_error, error, "no event loop: %s", strerror(-error));
	}
	pthread_mutex_init(&http->mutex, NULL); /* always 0 */
	error = start(http, ret_error);
	if (error < 0) {
		close_handles(http);
		return error;
	}
	*ret_http = http;
	return 0;
}

int http_port(const struct http *http)
{
	return http->port;
}

uint64_t http_insecure_count(const struct http *http)
{
	return http && http->front ? http_front_insecure_count(http->front) : 0;
}

void http_close(struct http *http)
{
	struct job *job;

	if (!http)
		return;
	pthread_mutex_lock(&http->mutex);
	http->is_closing = true;
	pthread_mutex_unlock(&http->mutex);
	for (enum admin_pace pace = 0; pace < ADMIN_PACE_COUNT; pace++)
		while ((job = take_job(http, &http->queues[pace]))) {
			admin_abandon(&job->exchange.answer);
			finish(job);
		}
	http_front_close(http->front);
	MHD_stop_daemon(http->daemon);
	close_handles(http);
}
