/* A client that shows by SASL who it is: before all else, on each connection. */
#include <errno.h>

#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "t/unit/zk/client-fixture.h"

static const struct zk_client_options with_sasl = {
	.server_count = 3,
	.timeout_ms = TIMEOUT_MS,
	.seed = 1,
	.authenticates = true,
};

static void expect_token(struct world *w, const char *expected)
{
	struct zk_sasl_token record;

	take(w, ZK_OP_SASL);
	zk_sasl_token_read(&w->record, &record);
	assert_true(bytes_equal_text(record.token, expected));
	assert_true(nothing_is_sent(w));
}

/* The owner's step has come to this token. */
static void step(struct world *w, const char *token, bool is_last)
{
	zk_client_sasl_answer(w->client, text(token), is_last, w->now_ms);
	pump(w);
	expect_token(w, token);
}

/* A connection, up to the first step. */
static void shake_hands(struct world *w)
{
	unsigned steps = w->sasl_steps;

	accept_connection(w);
	(void)take_handshake(w);
	assert_int_equal(answer_handshake(w, SESSION, TIMEOUT_MS), 0);
	assert_int_equal(w->sasl_steps, steps + 1);
	assert_int_equal(w->sasl_token.size, 0);
	assert_true(nothing_is_sent(w));
}

static void authenticate(struct world *w)
{
	shake_hands(w);
	step(w, "", false);
	assert_int_equal(answer_token(w, "challenge"), 0);
	assert_true(bytes_equal_text(buf_bytes(&w->sasl_token), "challenge"));
	step(w, "response", true);
	assert_int_equal(answer_token(w, ""), 0);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
}

static void nothing_is_sent_before_it_is_over(void **state)
{
	struct world *w = begin(&with_sasl);

	submit_get(w, "/a", false, 1);
	assert_int_equal(zk_client_add_auth(w->client, text("digest"), text("u:p")), 0);
	shake_hands(w);
	/* A KDC may take long; a ping would be refused. */
	advance(w, TIMEOUT_MS / 2);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTING);
	step(w, "ticket", false);
	assert_int_equal(answer_token(w, "challenge"), 0);
	zk_client_sasl_done(w->client, w->now_ms);
	pump(w);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
	take(w, ZK_OP_AUTH);
	take(w, ZK_OP_GET_DATA);
	finish(w);
}

static void each_connection_begins_with_it(void **state)
{
	struct world *w = begin(&with_sasl);

	authenticate(w);
	submit_get(w, "/a", true, 1);
	pump(w);
	take(w, ZK_OP_GET_DATA);
	answer_data(w, BASE, text("x"), &(struct zk_stat){0});
	lose(w);
	submit_get(w, "/b", false, 2);
	authenticate(w);
	assert_false(w->new_session);
	take(w, ZK_OP_SET_WATCHES);
	take(w, ZK_OP_GET_DATA);
	finish(w);
}

static void refuse(struct world *w, int32_t code)
{
	shake_hands(w);
	step(w, "wrong", true);
	assert_int_equal(answer_xid(w, w->header.xid, 0, code, NULL), 0);
	assert_int_equal(w->sasl_code, code);
	zk_client_sasl_failed(w->client, w->now_ms);
	pump(w);
	assert_int_equal(w->state, ZK_CLIENT_AUTH_FAILED);
	assert_int_equal(w->disconnects, 1);
	assert_int_equal(zk_client_deadline(w->client), INT64_MAX);
}

static void a_refusal_is_for_good(void **state)
{
	struct world *w = begin(&with_sasl);

	submit_get(w, "/a", false, 1);
	refuse(w, ZK_AUTHFAILED);
	assert_int_equal(w->note_count, 1);
	assert_int_equal(w->notes[0].code, ZK_AUTHFAILED);
	finish(w);

	w = begin(&with_sasl);
	authenticate(w);
	lose(w);
	refuse(w, ZK_SESSIONCLOSEDREQUIRESASLAUTH);
	finish(w);
}

/* No ticket, no KDC: before the first session that is a mistake, and later it passes. */
static void a_step_that_fails_is_tried_again_for_a_session_that_was_there(void **state)
{
	struct world *w = begin(&with_sasl);

	authenticate(w);
	lose(w);
	shake_hands(w);
	zk_client_sasl_failed(w->client, w->now_ms);
	pump(w);
	assert_int_equal(w->state, ZK_CLIENT_DISCONNECTED);
	assert_int_equal(w->disconnects, 1);
	authenticate(w);
	assert_false(w->new_session);
	finish(w);

	w = begin(&with_sasl);
	shake_hands(w);
	zk_client_sasl_failed(w->client, w->now_ms);
	pump(w);
	assert_int_equal(w->state, ZK_CLIENT_AUTH_FAILED);
	finish(w);
}

static void a_step_for_a_lost_connection_is_ignored(void **state)
{
	struct world *w = begin(&with_sasl);

	shake_hands(w);
	advance(w, TIMEOUT_MS * 2 / 3 + 20);
	assert_int_equal(w->disconnects, 1);
	zk_client_sasl_answer(w->client, text("late"), true, w->now_ms);
	zk_client_sasl_done(w->client, w->now_ms);
	zk_client_sasl_failed(w->client, w->now_ms);
	pump(w);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTING);
	authenticate(w);
	finish(w);
}

static void what_is_no_answer_to_a_token_ends_the_connection(void **state)
{
	struct world *w = begin(&with_sasl);

	shake_hands(w);
	assert_int_equal(answer_xid(w, 1, 0, ZK_OK, NULL), -EBADMSG);
	shake_hands(w);
	step(w, "", false);
	assert_int_equal(answer_xid(w, w->header.xid + 1, 0, ZK_OK, NULL), -EBADMSG);
	shake_hands(w);
	step(w, "", false);
	assert_int_equal(answer_xid(w, w->header.xid, 0, ZK_OK, NULL), -EBADMSG);
	assert_int_equal(w->disconnects, 3);
	authenticate(w);
	finish(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_is_sent_before_it_is_over),
		cmocka_unit_test(each_connection_begins_with_it),
		cmocka_unit_test(a_refusal_is_for_good),
		cmocka_unit_test(a_step_that_fails_is_tried_again_for_a_session_that_was_there),
		cmocka_unit_test(a_step_for_a_lost_connection_is_ignored),
		cmocka_unit_test(what_is_no_answer_to_a_token_ends_the_connection),
	};

	return cmocka_run_group_tests_name("client-sasl", tests, NULL, NULL);
}
