/* Framed connections with TLS below them, over loopback. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/io/address.h"
#include "src/io/conn.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/turn.h"
#include "t/unit/net/certificates.h"

enum { DEADLINE_MS = 10000, FRAME_SIZE_MAX = 4 << 20, OUTPUT_SIZE_MAX = 16 << 20, MANY = 1000 };

struct fixture {
	struct certificates certificates;
	char *files[3];
	struct tls_context *contexts[2]; /* a client's, a server's */
	struct loop loop;
	struct listener *listener;
	struct end {
		struct conn *conn;
		struct buf seen; /* all frames */
		size_t frame_count;
		size_t pause_after;
		int closed_with;
	} client, server;
	char word[5];
	int refused_count;
	int refused_with;
	char why[256];
};

static void note_frame(struct conn *conn, struct bytes frame, void *data)
{
	struct end *end = data;

	buf_append(&end->seen, frame.data, bytes_size(frame));
	if (++end->frame_count == end->pause_after)
		conn_pause(conn);
}

static void note_closed(struct conn *conn, int error, void *data)
{
	struct end *end = data;

	end->conn = NULL;
	end->closed_with = error;
}

static struct fixture *fixture_of(struct end *server)
{
	return list_item(server, struct fixture, server);
}

static bool note_word(struct conn *conn, const char word[4], struct bytes rest, void *data)
{
	struct fixture *f = fixture_of(data);

	if (memcmp(word, "ruok", 4) != 0)
		return false;
	memcpy(f->word, word, 4);
	conn_write(conn, bytes_of_text("imok"));
	conn_close_after_flush(conn);
	f->server.conn = NULL;
	return true;
}

static void note_refused(struct conn *conn, int error, void *data)
{
	struct fixture *f = fixture_of(data);

	f->refused_count++;
	f->refused_with = error;
	(void)snprintf(f->why, sizeof(f->why), "%s",
		       conn_insecure(conn) ? conn_insecure(conn) : "");
}

static const struct conn_callbacks client_callbacks = {
	.on_frame = note_frame,
	.on_closed = note_closed,
};

static const struct conn_callbacks server_callbacks = {
	.on_frame = note_frame,
	.on_word = note_word,
	.on_refused = note_refused,
	.on_closed = note_closed,
};

static void accept_conn(struct listener *listener, struct conn *conn, void *data)
{
	struct end *server = data;

	assert_null(server->conn);
	server->conn = conn;
}

static void turn(struct fixture *f, uint64_t begin_ms)
{
	if (uv_hrtime() / 1000000 - begin_ms > DEADLINE_MS)
		fail_msg("the condition did not come true in time");
	loop_turn(&f->loop, false);
}

static struct conn_options options_of(struct fixture *f, int side)
{
	return (struct conn_options){
		.frame_size_max = FRAME_SIZE_MAX,
		.output_size_max = OUTPUT_SIZE_MAX,
		.callbacks = side == 0 ? &client_callbacks : &server_callbacks,
		.tls = f->contexts[side],
	};
}

static int setup(void **state)
{
	static const char *const names[] = {"client", "server"};
	struct fixture *f = mem_zalloc(sizeof(*f));
	struct error why;

	certificates_init(&f->certificates);
	f->files[2] = certificates_path(&f->certificates, "ca.pem");
	for (int i = 0; i < 2; i++) {
		struct tls_options options = {.trust_store.name = f->files[2],
					      .checks_server_host = true};
		char *file = mem_printf("%s.pem", names[i]);

		(void)certificates_issue(&f->certificates, names[i], NULL);
		f->files[i] = certificates_path(&f->certificates, file);
		options.key_store.name = f->files[i];
		if (tls_context_new(&options, &f->contexts[i], &why) < 0)
			fail_msg("%s", why.text);
		free(file);
	}
	buf_init(&f->client.seen, 64 << 20);
	buf_init(&f->server.seen, 64 << 20);
	*state = f;
	return loop_init(&f->loop);
}

static int teardown(void **state)
{
	struct fixture *f = *state;

	conn_close(f->client.conn);
	conn_close(f->server.conn);
	listener_close(f->listener);
	assert_int_equal(loop_release(&f->loop), 0);
	for (int i = 0; i < 2; i++)
		tls_context_free(f->contexts[i]);
	for (int i = 0; i < 3; i++)
		free(f->files[i]);
	buf_release(&f->client.seen);
	buf_release(&f->server.seen);
	certificates_release(&f->certificates);
	free(f);
	return 0;
}

static void listen_with(struct fixture *f, const struct conn_options *options)
{
	assert_int_equal(listener_open(&f->loop, "127.0.0.1", 0, SOMAXCONN, options, accept_conn,
				       &f->server, &f->listener),
			 0);
}

static void dial_with(struct fixture *f, const struct conn_options *options)
{
	f->client.closed_with = 0;
	f->client.conn = conn_connect(&f->loop, "localhost", listener_port(f->listener),
				      DEADLINE_MS, options, &f->client);
}

static void open_pair(struct fixture *f)
{
	const struct conn_options server = options_of(f, 1), client = options_of(f, 0);

	listen_with(f, &server);
	dial_with(f, &client);
	turn_until(f, f->server.conn);
}

static void send_frame(struct conn *conn, const void *data, size_t size)
{
	size_t begin = conn_frame_begin(conn);

	conn_write(conn, bytes_of(data, size));
	conn_frame_end(conn, begin);
}

static int connect_raw(struct fixture *f)
{
	struct sockaddr_storage address;
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_true(fd >= 0);
	assert_int_equal(address_parse("127.0.0.1", listener_port(f->listener), &address), 0);
	assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof(struct sockaddr_in)), 0);
	return fd;
}

/* ---- what holds for every connection holds with TLS ---- */

static void frames_pass_both_ways(void **state)
{
	struct fixture *f = *state;

	open_pair(f);
	assert_true(conn_has_tls(f->server.conn));
	assert_string_equal(conn_peer_subject(f->server.conn), "CN=client");
	assert_string_equal(conn_peer_subject(f->client.conn), "CN=server");
	send_frame(f->client.conn, "question", 8);
	turn_until(f, f->server.frame_count == 1);
	assert_true(bytes_equal_text(buf_bytes(&f->server.seen), "question"));
	send_frame(f->server.conn, "answer", 6);
	turn_until(f, f->client.frame_count == 1);
	assert_true(bytes_equal_text(buf_bytes(&f->client.seen), "answer"));
}

static void large_frames_arrive_whole_and_before_the_end(void **state)
{
	struct fixture *f = *state;
	uint8_t *data = mem_alloc(FRAME_SIZE_MAX);

	for (size_t i = 0; i < FRAME_SIZE_MAX; i++)
		data[i] = (uint8_t)(i * 2654435761u >> 24);
	open_pair(f);
	for (int i = 0; i < 3; i++)
		send_frame(f->client.conn, data, FRAME_SIZE_MAX);
	conn_close_after_flush(f->client.conn);
	f->client.conn = NULL;
	turn_until(f, !f->server.conn);
	assert_int_equal(f->server.closed_with, -ECONNRESET);
	assert_int_equal(f->server.frame_count, 3);
	for (size_t i = 0; i < 3; i++)
		assert_memory_equal(f->server.seen.data + i * FRAME_SIZE_MAX, data, FRAME_SIZE_MAX);
	free(data);
}

static void a_pause_holds_frames_and_the_end_back(void **state)
{
	struct fixture *f = *state;

	open_pair(f);
	f->server.pause_after = 1;
	send_frame(f->client.conn, "a", 1);
	send_frame(f->client.conn, "b", 1);
	conn_close_after_flush(f->client.conn);
	f->client.conn = NULL;
	turn_until(f, f->server.frame_count == 1);
	for (int i = 0; i < 100; i++)
		loop_turn(&f->loop, false);
	assert_int_equal(f->server.frame_count, 1);
	assert_non_null(f->server.conn);
	conn_resume(f->server.conn);
	turn_until(f, !f->server.conn);
	assert_true(bytes_equal_text(buf_bytes(&f->server.seen), "ab"));
}

static void greet_and_close(struct conn *conn, void *data)
{
	struct end *end = data;

	send_frame(conn, "hello", 5);
	conn_close_after_flush(conn);
	end->conn = NULL;
}

static const struct conn_callbacks hasty_callbacks = {
	.on_connected = greet_and_close,
	.on_frame = note_frame,
	.on_closed = note_closed,
};

/* As a joining server does that has the lower number: it says who it is, and closes. */
static void frames_and_the_end_wait_until_the_name_is_proven(void **state)
{
	static const char *const members[] = {"zk1", NULL};
	const struct certificate_wish wish = {.hosts = "DNS:localhost"};
	struct fixture *f = *state;
	struct conn_options server, client;
	struct error why;

	(void)certificates_issue(&f->certificates, "client", &wish);
	for (int i = 0; i < 2; i++) {
		const struct tls_options options = {.key_store.name = f->files[i],
						    .trust_store.name = f->files[2],
						    .checks_client_host = true,
						    .hosts = members};

		tls_context_free(f->contexts[i]);
		assert_int_equal(tls_context_new(&options, &f->contexts[i], &why), 0);
	}
	server = options_of(f, 1);
	client = options_of(f, 0);
	client.callbacks = &hasty_callbacks;
	listen_with(f, &server);
	dial_with(f, &client);
	turn_until(f, f->server.closed_with != 0);
	assert_int_equal(f->server.closed_with, -ECONNRESET);
	assert_true(bytes_equal_text(buf_bytes(&f->server.seen), "hello"));
	assert_int_equal(f->refused_count, 0);
}

static void who_does_not_read_is_closed(void **state)
{
	struct fixture *f = *state;
	uint8_t *data = mem_zalloc(FRAME_SIZE_MAX);

	open_pair(f);
	conn_pause(f->client.conn);
	while (f->server.conn) {
		send_frame(f->server.conn, data, FRAME_SIZE_MAX);
		loop_turn(&f->loop, false);
	}
	assert_int_equal(f->server.closed_with, -ENOBUFS);
	free(data);
}

static void words_are_answered(void **state)
{
	struct fixture *f = *state;

	open_pair(f);
	conn_write(f->client.conn, bytes_of_text("ruok"));
	turn_until(f, !f->client.conn);
	assert_string_equal(f->word, "ruok");
}

/* ---- with and without TLS on one port ---- */

static void one_port_takes_both(void **state)
{
	struct fixture *f = *state;
	struct conn_options server = options_of(f, 1), client = options_of(f, 0);

	server.takes_plain = true;
	listen_with(f, &server);
	for (int i = 1; i <= 2; i++) {
		dial_with(f, &client);
		send_frame(f->client.conn, "hello", 5);
		turn_until(f, f->server.frame_count == (size_t)i);
		assert_int_equal(conn_has_tls(f->server.conn), i == 1);
		conn_close(f->client.conn);
		turn_until(f, !f->server.conn);
		client.tls = NULL;
	}
	f->client.conn = NULL;
}

static void a_port_for_tls_takes_nothing_else(void **state)
{
	struct fixture *f = *state;
	const struct conn_options server = options_of(f, 1);
	struct conn_options client = options_of(f, 0);

	client.tls = NULL;
	listen_with(f, &server);
	dial_with(f, &client);
	send_frame(f->client.conn, "hello", 5);
	turn_until(f, !f->client.conn);
	assert_int_equal(f->refused_with, -EPROTONOSUPPORT);
	assert_int_equal(f->server.frame_count, 0);
}

/* ---- handshakes that fail, or never end ---- */

static void a_refusal_says_why_on_both_sides(void **state)
{
	const struct certificate_wish expired = {.from_days = -9, .to_days = -2};
	struct fixture *f = *state;
	const struct tls_options options = {.key_store.name = f->files[0],
					    .trust_store.name = f->files[2]};
	struct conn_options server, client;
	struct error why;

	(void)certificates_issue(&f->certificates, "client", &expired);
	tls_context_free(f->contexts[0]);
	assert_int_equal(tls_context_new(&options, &f->contexts[0], &why), 0);
	server = options_of(f, 1);
	client = options_of(f, 0);
	listen_with(f, &server);
	dial_with(f, &client);
	turn_until(f, !f->client.conn && f->refused_count == 1);
	assert_int_equal(f->refused_with, -EPROTO);
	assert_non_null(strstr(f->why, "certificate has expired"));
}

/* Half a handshake each: the newest are refused at first, and then those that went silent go. */
static void a_thousand_half_handshakes_keep_nobody_out(void **state)
{
	struct fixture *f = *state;
	const struct conn_options server = options_of(f, 1), client = options_of(f, 0);
	int fds[MANY];

	listen_with(f, &server);
	for (int i = 0; i < MANY; i++) {
		fds[i] = connect_raw(f);
		assert_int_equal(send(fds[i], "\x16\x03\x01\x02", 4, 0), 4);
		loop_turn(&f->loop, false);
	}
	turn_until(f, f->refused_count >= MANY - CONN_HANDSHAKES_MAX);
	do {
		if (!f->client.conn)
			dial_with(f, &client);
		loop_turn(&f->loop, false);
	} while (!f->server.conn);
	send_frame(f->client.conn, "hello", 5);
	turn_until(f, f->server.frame_count == 1);
	turn_until(f, f->refused_count >= MANY);
	for (int i = 0; i < MANY; i++)
		close(fds[i]);
}

#define io_test(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		io_test(frames_pass_both_ways),
		io_test(large_frames_arrive_whole_and_before_the_end),
		io_test(a_pause_holds_frames_and_the_end_back),
		io_test(frames_and_the_end_wait_until_the_name_is_proven),
		io_test(who_does_not_read_is_closed),
		io_test(words_are_answered),
		io_test(one_port_takes_both),
		io_test(a_port_for_tls_takes_nothing_else),
		io_test(a_refusal_says_why_on_both_sides),
		io_test(a_thousand_half_handshakes_keep_nobody_out),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
