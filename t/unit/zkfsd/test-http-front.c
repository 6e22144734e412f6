/* The front hands connections to libmicrohttpd, whose thread this test stalls. */
#include <poll.h>
#include <semaphore.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "replica/http/http.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/raw-socket.h"

enum { FDS_MAX = HTTP_CONNECTIONS_OF_ONE_MAX + 3, DEADLINE_S = 30 };

struct fixture {
	struct loop loop;
	struct http *http;
	struct metrics *metrics;
	int fds[FDS_MAX];
	int fd_count;
	int stalling; /* The request with this index stalls the thread until `over` is posted. */
	int begun_count, refused_count;
	sem_t begun, over;
};

/* A port with TLS has a front. It needs no certificate to serve plain connections. */
static int open_no_tls(struct loop *loop, void *data, struct tls_context **ret_context,
		       struct error *ret_error)
{
	*ret_context = NULL;
	return 0;
}

static bool begin(struct http_exchange *exchange, void *data)
{
	struct fixture *f = data;

	exchange->takes_long = true; /* Later connections do not displace it. */
	(void)sem_post(&f->begun);
	if (f->begun_count++ == f->stalling)
		(void)sem_wait(&f->over);
	return false;
}

static void end(struct http_exchange *exchange, void *data)
{
}

static bool answer(struct http_exchange *exchange, void *data)
{
	return true;
}

static void ask(struct fixture *f)
{
	static const char request[] = "GET /ready HTTP/1.1\r\nHost: localhost\r\n\r\n";
	int fd = raw_connect((uint16_t)http_port(f->http));

	raw_send(fd, request, strlen(request));
	f->fds[f->fd_count++] = fd;
}

static bool is_readable(int fd, int wait_ms)
{
	return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, wait_ms) == 1;
}

static void expect_answer(struct loop *loop, int fd)
{
	char line[sizeof("HTTP/1.1 200")] = "";

	while (!is_readable(fd, 1))
		loop_turn(loop, false);
	assert_int_equal(recv(fd, line, sizeof(line) - 1, 0), sizeof(line) - 1);
	assert_string_equal(line, "HTTP/1.1 200");
}

static void open_fixture(struct fixture *f, int connections_max, int stalling)
{
	static const struct http_events events = {.begin = begin, .end = end, .answer = answer};
	const struct http_options options = {
		.host = "127.0.0.1",
		.descriptors_max = (size_t)connections_max * HTTP_TLS_DESCRIPTORS,
		.metrics = f->metrics,
		.open_tls = open_no_tls,
		.takes_plain = true,
	};
	struct error error;

	(void)alarm(2 * DEADLINE_S); /* No assertion can report a deadlock. */
	f->stalling = stalling;
	assert_int_equal(sem_init(&f->begun, 0, 0), 0);
	assert_int_equal(sem_init(&f->over, 0, 0), 0);
	assert_int_equal(loop_init(&f->loop), 0);
	assert_int_equal(http_open(&f->loop, &options, &events, f, &f->http, &error), 0);
	while (f->fd_count <= stalling) {
		ask(f);
		assert_int_equal(sem_wait(&f->begun), 0);
	}
}

static void close_fixture(struct fixture *f)
{
	http_close(f->http);
	assert_int_equal(loop_release(&f->loop), 0);
	for (int i = 0; i < f->fd_count; i++)
		(void)close(f->fds[i]);
}

static void test_a_stalled_thread_is_given_connections_up_to_its_limit(void **state)
{
	enum { LIMIT = 8, STALLING = 5 };
	struct fixture f = {0};
	char byte;

	open_fixture(&f, LIMIT, STALLING);
	while (f.fd_count <= LIMIT)
		ask(&f);
	assert_true(is_readable(f.fds[LIMIT], DEADLINE_S * 1000));
	assert_true(recv(f.fds[LIMIT], &byte, 1, 0) <= 0);
	for (int i = 0; i < LIMIT; i++)
		assert_false(is_readable(f.fds[i], 0));

	/* The connections that have not begun may displace each other. */
	assert_int_equal(sem_post(&f.over), 0);
	assert_int_equal(sem_wait(&f.begun), 0);
	for (int i = 0; i <= STALLING; i++)
		expect_answer(&f.loop, f.fds[i]);
	close_fixture(&f);
}

/* This runs on libmicrohttpd's thread, between two connections that arrive. */
static void stall_until_closed(const struct limit_hit *hit, void *data)
{
	struct fixture *f = data;

	f->refused_count++;
	(void)sem_post(&f->begun);
	(void)is_readable(f->fds[0], DEADLINE_S * 1000);
	(void)usleep(50 * 1000); /* The front is freed soon after it has closed its connections. */
}

/* The sanitizer reports any use of the closed front. */
static void test_connections_may_arrive_after_the_front_has_closed(void **state)
{
	struct fixture f = {.metrics = metrics_new()};

	f.metrics->on_limit = stall_until_closed;
	f.metrics->limit_data = &f;
	open_fixture(&f, HTTP_CONNECTIONS_MAX, HTTP_CONNECTIONS_OF_ONE_MAX - 1);
	while (f.fd_count < FDS_MAX)
		ask(&f);
	/* Once the front has accepted the last one, it has handed over the others. */
	while (http_insecure_count(f.http) < FDS_MAX)
		(void)usleep(1000);
	assert_int_equal(sem_post(&f.over), 0);
	assert_int_equal(sem_wait(&f.begun), 0);
	close_fixture(&f);
	assert_in_range(f.refused_count, 2, 3);
	metrics_free(f.metrics);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_stalled_thread_is_given_connections_up_to_its_limit),
		cmocka_unit_test(test_connections_may_arrive_after_the_front_has_closed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
