/* The time before which a session can't expire, and the early move that preserves it. */
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "t/unit/zk/client-fixture.h"

enum { PING_MS = TIMEOUT_MS / 6 + 1, RENEWAL_MS = TIMEOUT_MS / 20 };

static msec_t lease_ms(const struct world *w)
{
	return zk_client_lease_ms(w->client, w->now_ms);
}

static void poll_lease(struct world *w)
{
	zk_client_renew_lease(w->client, w->now_ms);
	pump(w);
}

static void answer_only(struct world *w, int32_t opcode)
{
	take(w, opcode);
	assert_true(nothing_is_sent(w));
	answer(w, BASE, ZK_OK);
}

static void answer_check(struct world *w, int32_t code)
{
	const struct zk_multi_header header = {.type = code ? ZK_OP_ERROR : ZK_OP_CHECK,
					       .err = code};
	struct buf body;

	take(w, ZK_OP_MULTI);
	buf_init(&body, 100);
	zk_multi_header_write(&body, &header);
	assert_int_equal(answer_xid(w, w->header.xid, BASE, ZK_OK, &body), 0);
	buf_release(&body);
}

static void renew(struct world *w, int32_t code)
{
	poll_lease(w);
	answer_only(w, ZK_OP_SYNC);
	answer_check(w, code);
}

static void stay_idle(struct world *w, int ping_count)
{
	for (int i = 0; i < ping_count; i++) {
		advance(w, PING_MS);
		answer_only(w, ZK_OP_PING);
	}
}

static void only_a_confirmation_gives_a_lease(void **state)
{
	struct world *w = begin_established(NULL);

	stay_idle(w, 10);
	poll_lease(w);
	answer_only(w, ZK_OP_SYNC);
	assert_int_equal(lease_ms(w), 0);
	answer_check(w, ZK_OK);
	/* The last two pings are too recent to have been reported. */
	assert_int_equal(lease_ms(w), TIMEOUT_MS - 2 * PING_MS);
	stay_idle(w, 4);
	assert_int_equal(lease_ms(w), 0);
	finish(w);
}

static void the_first_lease_exceeds_half_of_the_timeout(void **state)
{
	for (msec_t since_ms = 0; since_ms < PING_MS; since_ms++) {
		struct world *w = begin_established(NULL);

		stay_idle(w, (int)(since_ms % 40));
		advance(w, since_ms);
		renew(w, ZK_OK);
		assert_true(lease_ms(w) > TIMEOUT_MS / 2);
		finish(w);
	}
}

static void renewals_keep_the_lease_and_do_not_overlap(void **state)
{
	struct world *w = begin_established(NULL);

	for (int i = 0; i < 100; i++) {
		renew(w, ZK_OK);
		advance(w, RENEWAL_MS - 1);
		poll_lease(w);
		assert_true(nothing_is_sent(w));
		advance(w, 1);
	}
	assert_int_equal(lease_ms(w), TIMEOUT_MS * 7 / 10);
	poll_lease(w);
	advance(w, RENEWAL_MS);
	poll_lease(w);
	answer_only(w, ZK_OP_SYNC);
	finish(w);
}

static void a_slow_contact_counts_from_when_it_was_sent(void **state)
{
	struct world *w = begin_established(NULL);

	advance(w, PING_MS + 900);
	answer_only(w, ZK_OP_PING);
	advance(w, 700);
	answer_only(w, ZK_OP_PING);
	renew(w, ZK_OK);
	assert_int_equal(lease_ms(w), TIMEOUT_MS - PING_MS - 1600);
	advance(w, 800);
	renew(w, ZK_OK);
	assert_int_equal(lease_ms(w), TIMEOUT_MS - 2400);
	finish(w);
}

static void a_refusal_of_the_session_confirms_nothing(void **state)
{
	static const int32_t codes[] = {ZK_SESSIONEXPIRED, ZK_SESSIONMOVED, ZK_THROTTLEDOP};
	struct world *w = begin_established(NULL);

	for (size_t i = 0; i < sizeof(codes) / sizeof(*codes); i++) {
		renew(w, codes[i]);
		advance(w, RENEWAL_MS);
		poll_lease(w);
		take(w, ZK_OP_SYNC);
		answer(w, BASE, codes[i]);
		advance(w, RENEWAL_MS);
		assert_int_equal(lease_ms(w), 0);
	}
	renew(w, ZK_NOAUTH);
	assert_true(lease_ms(w) > 0);
	finish(w);
}

static void a_lease_outlasts_its_connection_but_not_its_session(void **state)
{
	struct world *w = begin_established(NULL);
	msec_t end_ms = w->now_ms + TIMEOUT_MS;

	renew(w, ZK_OK);
	stay_idle(w, 3);
	poll_lease(w);
	lose(w);
	poll_lease(w);
	come_back(w);
	assert_true(nothing_is_sent(w));
	assert_int_equal(lease_ms(w), end_ms - w->now_ms);
	renew(w, ZK_OK);
	assert_int_equal(lease_ms(w), TIMEOUT_MS);
	lose(w);
	expire(w);
	assert_int_equal(lease_ms(w), 0);
	establish(w, SESSION + 1);
	assert_int_equal(lease_ms(w), 0);
	finish(w);
}

static void the_shortest_timeout_of_the_session_counts(void **state)
{
	struct world *w = begin_established(NULL);

	lose(w);
	accept_connection(w);
	(void)take_handshake(w);
	assert_int_equal(answer_handshake(w, SESSION, TIMEOUT_MS / 2), 0);
	lose(w);
	come_back(w);
	renew(w, ZK_OK);
	assert_int_equal(lease_ms(w), TIMEOUT_MS / 2);
	zk_client_close(w->client, w->now_ms);
	assert_int_equal(lease_ms(w), 0);
	finish(w);
}

static void a_zkfsd_leader_needs_no_transaction(void **state)
{
	struct world *w = begin_established(NULL);
	const struct zk_stat stat = {0};
	struct buf flags;

	buf_init(&flags, 100);
	zk_features_write(&flags, ZK_FEATURES_ALL);
	zk_client_want_offer(w->client);
	pump(w);
	take(w, ZK_OP_GET_DATA);
	answer_data(w, BASE, buf_bytes(&flags), &stat);
	answer_only(w, ZK_OP_GET_DATA);
	stay_idle(w, 10);
	poll_lease(w);
	answer_only(w, ZK_OP_SYNC);
	answer_only(w, ZK_OP_SYNC);
	assert_int_equal(lease_ms(w), TIMEOUT_MS - PING_MS);
	buf_release(&flags);
	finish(w);
}

static void a_move_home_ends_a_renewal(void **state)
{
	const struct zk_client_options options = {
		.server_count = 3, .timeout_ms = TIMEOUT_MS, .begins_with_first = true};
	struct world *w = begin_established(&options);

	poll_lease(w);
	zk_client_move_home(w->client);
	answer_only(w, ZK_OP_SYNC);
	answer_only(w, ZK_OP_SYNC);
	assert_true(zk_client_is_moving(w->client));
	finish(w);
}

static void a_session_waits_only_while_something_is_unanswered(void **state)
{
	struct world *w = begin_established(NULL);

	advance(w, PING_MS - 1);
	assert_int_equal(zk_client_waiting_since(w->client), INT64_MAX);
	advance(w, 101);
	poll_lease(w);
	advance(w, 100);
	assert_int_equal(zk_client_waiting_since(w->client), w->now_ms - 200);
	take(w, ZK_OP_PING);
	answer(w, BASE, ZK_OK);
	assert_int_equal(zk_client_waiting_since(w->client), w->now_ms - 100);
	advance(w, 100);
	lose(w);
	assert_int_equal(zk_client_waiting_since(w->client), w->now_ms - 300 - PING_MS);
	finish(w);
}

static void a_ping_that_overtakes_does_not_end_the_wait(void **state)
{
	struct world *w = begin_established(NULL);
	msec_t sent_ms = w->now_ms;

	poll_lease(w);
	take(w, ZK_OP_SYNC);
	advance(w, PING_MS);
	take(w, ZK_OP_PING);
	answer(w, BASE, ZK_OK);
	assert_int_equal(zk_client_last_heard(w->client), w->now_ms);
	assert_int_equal(zk_client_waiting_since(w->client), sent_ms);
	finish(w);
}

static void switch_by(struct world *w, size_t step)
{
	size_t server = (w->server + step) % 3;

	assert_true(zk_client_switch_server(w->client, server, w->now_ms));
	pump(w);
	assert_true(w->is_connecting);
	assert_int_equal(w->server, server);
	assert_false(zk_client_switch_server(w->client, server, w->now_ms));
}

static void a_switch_ends_a_connection_a_try_or_a_pause(void **state)
{
	struct world *w = begin_established(NULL);

	for (size_t step = 1; step <= 2; step++) {
		switch_by(w, step);
		accept_connection(w);
		switch_by(w, step);
		come_back(w);
		lose(w);
		switch_by(w, step);
		come_back(w);
	}
	finish(w);
}

static void a_slow_request_is_interrupted_only_once(void **state)
{
	struct world *w = begin_established(NULL);

	submit_get(w, "/large", false, 1);
	pump(w);
	switch_by(w, 1);
	come_back(w);
	assert_false(zk_client_switch_server(w->client, (w->server + 1) % 3, w->now_ms));
	answer_only(w, ZK_OP_GET_DATA);
	switch_by(w, 1);
	finish(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_confirmation_gives_a_lease),
		cmocka_unit_test(the_first_lease_exceeds_half_of_the_timeout),
		cmocka_unit_test(renewals_keep_the_lease_and_do_not_overlap),
		cmocka_unit_test(a_slow_contact_counts_from_when_it_was_sent),
		cmocka_unit_test(a_refusal_of_the_session_confirms_nothing),
		cmocka_unit_test(a_lease_outlasts_its_connection_but_not_its_session),
		cmocka_unit_test(the_shortest_timeout_of_the_session_counts),
		cmocka_unit_test(a_zkfsd_leader_needs_no_transaction),
		cmocka_unit_test(a_move_home_ends_a_renewal),
		cmocka_unit_test(a_session_waits_only_while_something_is_unanswered),
		cmocka_unit_test(a_ping_that_overtakes_does_not_end_the_wait),
		cmocka_unit_test(a_switch_ends_a_connection_a_try_or_a_pause),
		cmocka_unit_test(a_slow_request_is_interrupted_only_once),
	};

	return cmocka_run_group_tests_name("leases", tests, NULL, NULL);
}
