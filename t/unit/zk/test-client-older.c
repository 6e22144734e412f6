/* A client session that has seen more than the servers have: lag, no quorum, or older data. */
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "t/unit/zk/client-fixture.h"

enum { QUESTION_SESSION = 0x99, FOUND = 7, TRIES_MAX = 1000 };

/* The connection ends without an answer, as each server does that can't take the session. */
static void refuse(struct world *w)
{
	w->is_connected = false;
	buf_reset(&w->wire);
	zk_client_disconnected(w->client, w->now_ms);
	pump(w);
}

/* The next connect request; is it the session's own, or one of nobody, who asks? */
static bool asks(struct world *w)
{
	struct zk_connect_request request;

	accept_connection(w);
	request = take_handshake(w);
	assert_int_equal(request.last_zxid_seen == 0, request.session_id == 0);
	if (request.session_id == 0)
		return true;
	assert_int_equal(request.session_id, SESSION);
	assert_int_equal(request.last_zxid_seen, BASE);
	return false;
}

/* Every server refuses the session until one is asked; how long that took. */
static msec_t refuse_until_asked(struct world *w)
{
	msec_t begin_ms = w->now_ms;
	int tries = 0;

	while (!asks(w)) {
		assert_true(++tries < TRIES_MAX);
		refuse(w);
	}
	return w->now_ms - begin_ms;
}

/* The server begins a session for the question, and has this zxid behind all of it. */
static void answer_question(struct world *w, zxid_t zxid)
{
	assert_int_equal(answer_handshake(w, QUESTION_SESSION, TIMEOUT_MS), 0);
	take(w, ZK_OP_SYNC);
	answer(w, zxid - 1, ZK_OK);
	take(w, ZK_OP_CLOSE_SESSION);
	answer(w, zxid, ZK_OK);
	assert_true(nothing_is_sent(w));
}

static void older_data_of_all_begin_a_new_session(void **state)
{
	struct world *w = begin_established(NULL);
	const struct zk_client_older *older = zk_client_older(w->client);
	struct zk_connect_request request;

	submit_set(w, "/a", -1, 1);
	pump(w);
	lose(w);
	assert_in_range(refuse_until_asked(w), TIMEOUT_MS, 2 * TIMEOUT_MS);
	assert_int_equal(w->state, ZK_CLIENT_DISCONNECTED);
	assert_int_equal(older->count, 0);
	answer_question(w, FOUND);
	assert_int_equal(w->state, ZK_CLIENT_EXPIRED);
	assert_int_equal(older->count, 1);
	assert_int_equal(older->seen_zxid, BASE);
	assert_int_equal(older->found_zxid, FOUND);
	/* Nobody can say any more whether it was done. (It was told LATE before.) */
	assert_int_equal(w->notes[w->note_count - 1].outcome, ZK_OUTCOME_EXPIRED);
	accept_connection(w);
	request = take_handshake(w);
	assert_int_equal(request.session_id, 0);
	assert_int_equal(request.last_zxid_seen, FOUND);
	assert_int_equal(answer_handshake(w, 0x5678, TIMEOUT_MS), 0);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
	assert_true(w->new_session);
	submit_get(w, "/a", false, 2);
	pump(w);
	take(w, ZK_OP_GET_DATA);
	finish(w);
}

static void a_server_that_lagged_takes_the_session(void **state)
{
	struct world *w = begin_established(NULL);
	struct zk_connect_request request;

	submit_get(w, "/a", true, 1);
	pump(w);
	take(w, ZK_OP_GET_DATA);
	answer_data(w, BASE, text("x"), &(struct zk_stat){.czxid = 1});
	lose(w);
	(void)refuse_until_asked(w);
	answer_question(w, BASE + 1);
	assert_int_equal(w->state, ZK_CLIENT_DISCONNECTED);
	/* By none that has less than the answer has shown. */
	accept_connection(w);
	request = take_handshake(w);
	assert_int_equal(request.session_id, SESSION);
	assert_int_equal(request.last_zxid_seen, BASE + 1);
	assert_int_equal(answer_handshake(w, SESSION, TIMEOUT_MS), 0);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
	assert_false(w->new_session);
	assert_int_equal(zk_client_older(w->client)->count, 0);
	/* What its watches have missed is counted from what it has seen itself. */
	take(w, ZK_OP_SET_WATCHES);
	assert_int_equal(jute_read_long(&w->record), BASE);
	finish(w);
}

/* Without a quorum servers refuse everybody, for as long as it takes. */
static void without_a_quorum_the_session_is_held_on_to(void **state)
{
	struct world *w = begin_established(NULL);
	int questions = 0;
	int refusals = 0;

	lose(w);
	for (int tries = 0; tries < 200; tries++) {
		questions += asks(w);
		refusals++;
		refuse(w);
	}
	assert_true(questions > 0 && questions * 4 <= refusals);
	assert_int_equal(w->state, ZK_CLIENT_DISCONNECTED);
	while (asks(w))
		refuse(w);
	assert_int_equal(answer_handshake(w, SESSION, TIMEOUT_MS), 0);
	assert_false(w->new_session);
	finish(w);
}

/* A question that isn't answered to its end proves nothing. */
static void half_an_answer_is_none(void **state)
{
	struct world *w = begin_established(NULL);

	lose(w);
	(void)refuse_until_asked(w);
	assert_int_equal(answer_handshake(w, QUESTION_SESSION, TIMEOUT_MS), 0);
	take(w, ZK_OP_SYNC);
	answer(w, FOUND, ZK_OK);
	refuse(w);
	assert_int_equal(w->state, ZK_CLIENT_DISCONNECTED);
	(void)refuse_until_asked(w);
	assert_int_equal(answer_handshake(w, QUESTION_SESSION, TIMEOUT_MS), 0);
	take(w, ZK_OP_SYNC);
	assert_int_not_equal(
		answer_xid(w, w->header.xid, FOUND, ZK_SESSIONCLOSEDREQUIRESASLAUTH, NULL), 0);
	assert_int_equal(w->state, ZK_CLIENT_DISCONNECTED);
	finish(w);
}

/* The question needs what the session's requests need. */
static void the_question_authenticates_first(void **state)
{
	struct world *w = begin_established(NULL);

	assert_int_equal(zk_client_add_auth(w->client, text("digest"), text("u:p")), 0);
	pump(w);
	take(w, ZK_OP_AUTH);
	assert_int_equal(answer_xid(w, ZK_XID_AUTH, 0, ZK_OK, NULL), 0);
	lose(w);
	(void)refuse_until_asked(w);
	assert_int_equal(answer_handshake(w, QUESTION_SESSION, TIMEOUT_MS), 0);
	take(w, ZK_OP_AUTH);
	assert_int_equal(answer_xid(w, ZK_XID_AUTH, 0, ZK_OK, NULL), 0);
	take(w, ZK_OP_SYNC);
	finish(w);
}

static void with_onexpire_fail_it_is_the_end(void **state)
{
	static const struct zk_client_options options = {
		.server_count = 1, .timeout_ms = TIMEOUT_MS, .onexpire = ZK_ONEXPIRE_FAIL};
	struct world *w = begin_established(&options);

	lose(w);
	(void)refuse_until_asked(w);
	answer_question(w, FOUND);
	assert_int_equal(w->state, ZK_CLIENT_EXPIRED);
	assert_int_equal(zk_client_deadline(w->client), INT64_MAX);
	finish(w);
}

/* The session has expired in the ordinary way, and then the data are replaced. */
static void an_expired_session_gets_over_older_data_too(void **state)
{
	struct world *w = begin_established(NULL);
	struct zk_connect_request request;
	int tries = 0;

	lose(w);
	expire(w);
	for (;;) {
		accept_connection(w);
		request = take_handshake(w);
		assert_int_equal(request.session_id, 0);
		if (request.last_zxid_seen == 0)
			break;
		assert_true(++tries < TRIES_MAX);
		refuse(w);
	}
	answer_question(w, FOUND);
	assert_int_equal(zk_client_older(w->client)->count, 1);
	accept_connection(w);
	request = take_handshake(w);
	assert_int_equal(request.last_zxid_seen, FOUND);
	assert_int_equal(answer_handshake(w, 0x5678, TIMEOUT_MS), 0);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
	finish(w);
}

/* Their zxids are of the data that are gone: all that is there may be new to them. */
static void watches_are_set_again_from_the_beginning(void **state)
{
	struct world *w = begin_established(NULL);

	submit_get(w, "/a", true, 1);
	pump(w);
	take(w, ZK_OP_GET_DATA);
	answer_data(w, BASE, text("x"), &(struct zk_stat){.czxid = 1});
	lose(w);
	(void)refuse_until_asked(w);
	answer_question(w, FOUND);
	establish(w, 0x5678);
	take(w, ZK_OP_SET_WATCHES);
	assert_int_equal(jute_read_long(&w->record), 0);
	/* Again, as this was not answered; then from what was seen since. */
	lose(w);
	establish(w, 0x5678);
	take(w, ZK_OP_SET_WATCHES);
	assert_int_equal(jute_read_long(&w->record), 0);
	answer(w, FOUND, ZK_OK);
	lose(w);
	establish(w, 0x5678);
	take(w, ZK_OP_SET_WATCHES);
	assert_int_equal(jute_read_long(&w->record), FOUND);
	finish(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(older_data_of_all_begin_a_new_session),
		cmocka_unit_test(a_server_that_lagged_takes_the_session),
		cmocka_unit_test(without_a_quorum_the_session_is_held_on_to),
		cmocka_unit_test(half_an_answer_is_none),
		cmocka_unit_test(the_question_authenticates_first),
		cmocka_unit_test(with_onexpire_fail_it_is_the_end),
		cmocka_unit_test(an_expired_session_gets_over_older_data_too),
		cmocka_unit_test(watches_are_set_again_from_the_beginning),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
