/* The front hands connections to libmicrohttpd, whose thread this test stalls. */
#include <poll.h>
#include <semaphore.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "replica/http/http.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/raw-socket.h"

enum { CONNECTIONS_MAX = 8, BEFORE_STALL = 5, DEADLINE_S = 30 };

struct stall {
	int begun_count;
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
	struct stall *stall = data;

	exchange->takes_long = true; /* Later connections do not displace it. */
	(void)sem_post(&stall->begun);
	if (stall->begun_count++ == BEFORE_STALL)
		(void)sem_wait(&stall->over);
	return false;
}

static void end(struct http_exchange *exchange, void *data)
{
}

static bool answer(struct http_exchange *exchange, void *data)
{
	return true;
}

static int ask(const struct http *http)
{
	static const char request[] = "GET /ready HTTP/1.1\r\nHost: localhost\r\n\r\n";
	int fd = raw_connect((uint16_t)http_port(http));

	raw_send(fd, request, strlen(request));
	return fd;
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

static void test_a_stalled_thread_is_given_connections_up_to_its_limit(void **state)
{
	static const struct http_events events = {.begin = begin, .end = end, .answer = answer};
	const struct http_options options = {
		.host = "127.0.0.1",
		.descriptors_max = (size_t)CONNECTIONS_MAX * HTTP_TLS_DESCRIPTORS,
		.open_tls = open_no_tls,
		.takes_plain = true,
	};
	int fds[CONNECTIONS_MAX], surplus;
	struct stall stall = {0};
	struct error error;
	struct http *http;
	struct loop loop;
	char byte;

	(void)alarm(2 * DEADLINE_S); /* The fault is a deadlock, which no assertion can report. */
	assert_int_equal(sem_init(&stall.begun, 0, 0), 0);
	assert_int_equal(sem_init(&stall.over, 0, 0), 0);
	assert_int_equal(loop_init(&loop), 0);
	assert_int_equal(http_open(&loop, &options, &events, &stall, &http, &error), 0);
	for (int i = 0; i < CONNECTIONS_MAX; i++) {
		fds[i] = ask(http);
		if (i <= BEFORE_STALL)
			assert_int_equal(sem_wait(&stall.begun), 0);
	}
	surplus = ask(http);
	assert_true(is_readable(surplus, DEADLINE_S * 1000));
	assert_true(recv(surplus, &byte, 1, 0) <= 0);
	for (int i = 0; i < CONNECTIONS_MAX; i++)
		assert_false(is_readable(fds[i], 0));

	/* The connections that have not begun may displace each other. */
	assert_int_equal(sem_post(&stall.over), 0);
	assert_int_equal(sem_wait(&stall.begun), 0);
	for (int i = 0; i <= BEFORE_STALL; i++)
		expect_answer(&loop, fds[i]);

	http_close(http);
	assert_int_equal(loop_release(&loop), 0);
	for (int i = 0; i < CONNECTIONS_MAX; i++)
		(void)close(fds[i]);
	(void)close(surplus);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_stalled_thread_is_given_connections_up_to_its_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
