/* Reads that move to a standby session while the real one has no server, and back. */
#include <errno.h>

#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "t/unit/zk/client-fixture.h"

static const struct zk_client_options hard = {
	.server_count = 3, .timeout_ms = TIMEOUT_MS, .seed = 1, .hard = true};
static const struct zk_client_options standby_options = {.server_count = 1,
							 .timeout_ms = TIMEOUT_MS,
							 .takes_read_only = true,
							 .is_standby = true,
							 .id_base = 1 << 20};

static void only_reads_of_no_session_move(void **state)
{
	struct world *w = begin_established(&hard);
	struct zk_client_callbacks none = {0};
	struct zk_client *standby = zk_client_new(&standby_options, &none, w->now_ms);
	struct zk_request request;

	submit_get(w, "/in-flight", false, 1);
	lose(w);
	submit_get(w, "/waiting", false, 2);
	submit_set(w, "/write", -1, 3);
	zk_request_get_data(&request, text("/lock"), false);
	request.session_bound = true;
	submit(w, &request, 4);

	zk_client_move_reads(w->client, standby);
	zk_client_check(w->client);
	zk_client_check(standby);
	assert_int_equal(zk_client_pending(standby), 2);
	zk_client_stop_waiting(w->client);
	assert_int_equal(w->note_count, 2);
	assert_int_equal(w->notes[0].tag, 3);
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_TIMED_OUT);
	assert_int_equal(w->notes[1].tag, 4);
	zk_request_delete(&request, text("/write"), -1);
	assert_int_equal(try_submit(w, &request, 5, NULL), -ETIMEDOUT);

	zk_client_resume_waiting(w->client);
	zk_client_move_reads(standby, w->client);
	zk_client_free(standby);
	come_back(w);
	take(w, ZK_OP_GET_DATA);
	assert_true(bytes_equal_text(taken_path(w), "/in-flight"));
	take(w, ZK_OP_GET_DATA);
	assert_true(bytes_equal_text(taken_path(w), "/waiting"));
	assert_true(nothing_is_sent(w));
	finish(w);
}

static void a_write_that_was_sent_waits_for_the_timeout(void **state)
{
	struct world *w = begin_established(NULL);

	submit_set(w, "/sent", -1, 1);
	pump(w);
	take(w, ZK_OP_SET_DATA);
	lose(w);
	zk_client_stop_waiting(w->client);
	advance(w, TIMEOUT_MS - 1);
	assert_int_equal(w->note_count, 0);
	advance(w, 1);
	assert_int_equal(w->note_count, 1);
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_LATE);
	finish(w);
}

static void only_a_read_ends_the_connection_and_the_write_keeps_its_time(void **state)
{
	struct world *w = begin_established(NULL);

	submit_set(w, "/sent", -1, 1);
	advance(w, 1000);
	zk_client_release_reads(w->client, w->now_ms);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
	submit_get(w, "/blocked", false, 2);
	pump(w);
	zk_client_release_reads(w->client, w->now_ms);
	pump(w);
	assert_int_equal(w->state, ZK_CLIENT_DISCONNECTED);
	assert_false(w->is_connected);
	advance(w, TIMEOUT_MS * 2 / 3 - 1000 + TIMEOUT_MS - 1);
	assert_int_equal(w->note_count, 0);
	advance(w, 1);
	assert_int_equal(w->note_count, 2);
	finish(w);
}

static void the_session_asks_for_what_was_seen_elsewhere(void **state)
{
	struct world *w = begin_established(NULL);

	zk_client_note_zxid(w->client, NEW);
	zk_client_note_zxid(w->client, OLD);
	lose(w);
	accept_connection(w);
	assert_int_equal(take_handshake(w).last_zxid_seen, NEW);
	/* Its watches still have to report the changes in between. */
	assert_int_equal(zk_client_last_zxid(w->client), BASE);
	finish(w);
}

static void reads_wait_for_what_was_seen_during_the_handshake(void **state)
{
	struct world *w = begin_established(NULL);

	lose(w);
	accept_connection(w);
	assert_int_equal(take_handshake(w).last_zxid_seen, BASE);
	zk_client_note_zxid(w->client, NEW);
	submit_get(w, "/a", false, 1);
	assert_int_equal(answer_handshake(w, SESSION, TIMEOUT_MS), 0);
	take(w, ZK_OP_SYNC);
	answer(w, NEW, ZK_OK);
	take(w, ZK_OP_GET_DATA);
	finish(w);
}

static void a_standby_refuses_a_server_with_a_quorum(void **state)
{
	struct world *w = begin(&standby_options);

	accept_connection(w);
	assert_true(take_handshake(w).read_only);
	assert_int_equal(answer_handshake(w, SESSION, TIMEOUT_MS), -EBADMSG);
	assert_int_equal(zk_client_state(w->client), ZK_CLIENT_CONNECTING);
	finish(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_reads_of_no_session_move),
		cmocka_unit_test(a_write_that_was_sent_waits_for_the_timeout),
		cmocka_unit_test(only_a_read_ends_the_connection_and_the_write_keeps_its_time),
		cmocka_unit_test(the_session_asks_for_what_was_seen_elsewhere),
		cmocka_unit_test(reads_wait_for_what_was_seen_during_the_handshake),
		cmocka_unit_test(a_standby_refuses_a_server_with_a_quorum),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
