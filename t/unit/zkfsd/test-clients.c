#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/driver/clients.h"
#include "src/base/mem.h"
#include "src/io/conn.h"
#include "src/io/loop.h"
#include "t/unit/lib/cmocka.h"

/* Real connections over loopback, both ends on one loop. */
enum { CONNS_MAX = 8, TURNS_MAX = 100000 };

static struct loop loop;
static struct listener *listener;
static struct clients clients;
static struct client_socket *accepted[CONNS_MAX];
static struct conn *peers[CONNS_MAX]; /* NULL once the server has closed it */
static int accepted_count, refused_count, peer_count;
static struct limit_hit refused_why;
static size_t peer_received;

static void on_frame(struct conn *conn, struct bytes frame, void *data)
{
}

static size_t on_bytes(struct conn *conn, struct bytes bytes, void *data)
{
	peer_received += bytes_size(bytes);
	return bytes_size(bytes);
}

static void on_closed(struct conn *conn, int error, void *data)
{
}

static void on_peer_closed(struct conn *conn, int error, void *data)
{
	*(struct conn **)data = NULL;
}

static const struct conn_callbacks server_side = {.on_frame = on_frame, .on_closed = on_closed};
static const struct conn_callbacks peer_side = {.on_bytes = on_bytes, .on_closed = on_peer_closed};

static void on_accept(struct listener *from, struct conn *conn, void *data)
{
	struct client_socket *client = clients_add(&clients, conn, 1, 2, &refused_why);

	clients_check(&clients);
	if (client) {
		accepted[accepted_count++] = client;
		return;
	}
	refused_count++;
	conn_close(conn);
}

static void set_up(int per_host_max, int count_max)
{
	struct conn_options options = {.frame_size_max = 1 << 20,
				       .output_size_max = CLIENTS_OUTPUT_SIZE_MAX,
				       .callbacks = &server_side};

	accepted_count = refused_count = peer_count = 0;
	peer_received = 0;
	assert_int_equal(loop_init(&loop), 0);
	clients_init(&clients, per_host_max, count_max);
	assert_int_equal(
		listener_open(&loop, "127.0.0.1", 0, 16, &options, on_accept, NULL, &listener), 0);
}

static void join(void)
{
	struct conn_options options = {
		.frame_size_max = 1 << 20, .output_size_max = 1 << 20, .callbacks = &peer_side};
	struct conn **peer = &peers[peer_count++];
	int before = accepted_count + refused_count;

	*peer = conn_connect(&loop, "127.0.0.1", listener_port(listener), 5000, &options, peer);
	while (accepted_count + refused_count == before)
		loop_turn(&loop, true);
}

static void leave(struct client_socket *client)
{
	conn_close(client->conn);
	clients_remove(&clients, client);
	clients_check(&clients);
}

static void tear_down(void)
{
	while (clients_first(&clients))
		leave(clients_first(&clients));
	for (int i = 0; i < peer_count; i++)
		conn_close(peers[i]);
	listener_close(listener);
	clients_release(&clients);
	assert_int_equal(loop_release(&loop), 0);
}

static void a_number_is_found_while_it_lives_and_never_again(void **state)
{
	connection_id_t gone;

	set_up(0, 0);
	join();
	gone = accepted[0]->id;
	assert_ptr_equal(clients_find(&clients, gone), accepted[0]);
	leave(accepted[0]);
	assert_null(clients_find(&clients, gone));
	join();
	assert_int_not_equal(accepted[1]->id, gone);
	assert_null(clients_find(&clients, gone));
	assert_null(clients_find(&clients, 0));
	assert_null(clients_find(&clients, UINT64_MAX));
	tear_down();
}

static void limits_refuse_and_a_place_that_is_free_again_is_taken(void **state)
{
	set_up(2, 0);
	for (int i = 0; i < 3; i++)
		join();
	assert_int_equal(accepted_count, 2);
	assert_int_equal(refused_count, 1);
	assert_int_equal(refused_why.limit, LIMIT_HOST_CONNECTIONS);
	leave(accepted[0]);
	join();
	assert_int_equal(accepted_count, 3);
	tear_down();
}

static void the_limit_of_all_counts_every_host(void **state)
{
	set_up(0, 1);
	join();
	join();
	assert_int_equal(refused_count, 1);
	assert_int_equal(refused_why.limit, LIMIT_CONNECTIONS);
	assert_int_equal(clients.hosts.count, 1);
	tear_down();
}

static void they_are_listed_in_the_order_in_which_they_came(void **state)
{
	struct client_socket *at;

	set_up(0, 0);
	for (int i = 0; i < 3; i++)
		join();
	leave(accepted[1]);
	at = clients_first(&clients);
	assert_ptr_equal(at, accepted[0]);
	at = clients_next(&clients, at);
	assert_ptr_equal(at, accepted[2]);
	assert_null(clients_next(&clients, at));
	assert_ptr_equal(clients_first_nascent(&clients), accepted[0]);
	tear_down();
}

static void who_does_not_read_is_not_read_from_until_it_does(void **state)
{
	size_t size = CLIENTS_CLOGGED_SIZE * 8;
	uint8_t *bytes = mem_zalloc(size);
	int turns = 0;

	set_up(0, 0);
	join();
	conn_pause(peers[0]);
	conn_write(accepted[0]->conn, bytes_of(bytes, size));
	clients_check_output(&clients, accepted[0]);
	assert_true(accepted[0]->clogged);
	assert_true(conn_is_paused(accepted[0]->conn));
	clients_check(&clients);
	clients_unclog(&clients);
	assert_true(accepted[0]->clogged);
	conn_resume(peers[0]);
	while (accepted[0]->clogged && turns++ < TURNS_MAX) {
		loop_turn(&loop, true);
		clients_unclog(&clients);
	}
	assert_false(accepted[0]->clogged);
	assert_false(conn_is_paused(accepted[0]->conn));
	while (peer_received < size && turns++ < TURNS_MAX)
		loop_turn(&loop, true);
	assert_int_equal(peer_received, size);
	clients_check(&clients);
	free(bytes);
	tear_down();
}

static void a_pause_of_the_server_outlives_a_clog(void **state)
{
	size_t size = CLIENTS_CLOGGED_SIZE * 8;
	uint8_t *bytes = mem_zalloc(size);
	int turns = 0;

	set_up(0, 0);
	join();
	conn_pause(peers[0]);
	conn_write(accepted[0]->conn, bytes_of(bytes, size));
	clients_check_output(&clients, accepted[0]);
	clients_set_paused(&clients, accepted[0], true);
	conn_resume(peers[0]);
	while (accepted[0]->clogged && turns++ < TURNS_MAX) {
		loop_turn(&loop, true);
		clients_unclog(&clients);
	}
	assert_false(accepted[0]->clogged);
	assert_true(conn_is_paused(accepted[0]->conn));
	clients_set_paused(&clients, accepted[0], false);
	assert_false(conn_is_paused(accepted[0]->conn));
	free(bytes);
	tear_down();
}

static void what_happens_again_and_again_is_told_once_an_interval(void **state)
{
	struct clients_notice notice = {0};
	uint64_t untold_count = 99;

	assert_true(clients_notice_is_due(&notice, 5, &untold_count));
	assert_int_equal(untold_count, 0);
	for (int at = 0; at < 3; at++)
		assert_false(clients_notice_is_due(&notice, 5 + CLIENTS_NOTICE_INTERVAL_MS - 1,
						   &untold_count));
	assert_true(clients_notice_is_due(&notice, 5 + CLIENTS_NOTICE_INTERVAL_MS, &untold_count));
	assert_int_equal(untold_count, 3);
	assert_false(clients_notice_is_due(&notice, 6 + CLIENTS_NOTICE_INTERVAL_MS, &untold_count));
}

static int allowed_in_one_turn(msec_t handshake_ms)
{
	int count = 0;

	set_up(0, 0);
	clients_note_refused(&clients, "a", 5000);
	for (int i = 0; i < 10; i++)
		count += clients_allow_retry(&clients, "a", 5000 + count * handshake_ms, 1);
	assert_true(clients_allow_retry(&clients, "a", 5000 + count * handshake_ms, 2));
	tear_down();
	return count;
}

static void only_a_slow_server_refuses_retries_that_arrive_together(void **state)
{
	assert_int_equal(allowed_in_one_turn(2), 10);
	assert_int_equal(allowed_in_one_turn(25), 2);
	assert_int_equal(allowed_in_one_turn(26), 1);
}

static void refused_addresses_share_their_retries_and_delay_no_other(void **state)
{
	int allowed_count = 0;
	uint64_t turn = 0;

	set_up(0, 0);
	clients_note_refused(&clients, "a", 5000);
	clients_note_refused(&clients, "b", 5000);
	for (msec_t now_ms = 5000; now_ms < 7000; now_ms++) {
		allowed_count +=
			clients_allow_retry(&clients, now_ms % 2 ? "a" : "b", now_ms, ++turn);
		assert_true(clients_allow_retry(&clients, "c", now_ms, turn));
	}
	assert_int_equal(allowed_count, 20 + 2 * 20);
	clients_note_refused(&clients, "b", 70000);
	for (int i = 0; i < 100; i++)
		assert_true(clients_allow_retry(&clients, "a", 70000, turn));
	tear_down();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_number_is_found_while_it_lives_and_never_again),
		cmocka_unit_test(limits_refuse_and_a_place_that_is_free_again_is_taken),
		cmocka_unit_test(only_a_slow_server_refuses_retries_that_arrive_together),
		cmocka_unit_test(refused_addresses_share_their_retries_and_delay_no_other),
		cmocka_unit_test(the_limit_of_all_counts_every_host),
		cmocka_unit_test(they_are_listed_in_the_order_in_which_they_came),
		cmocka_unit_test(who_does_not_read_is_not_read_from_until_it_does),
		cmocka_unit_test(a_pause_of_the_server_outlives_a_clog),
		cmocka_unit_test(what_happens_again_and_again_is_told_once_an_interval),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
