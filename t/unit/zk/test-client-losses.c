/* The client session when connections end: recalled replies, order, and repeated losses. */
#include <errno.h>

#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "t/unit/zk/client-fixture.h"

enum { LOSSES_MAX = 6 };

/* A session whose setData of /n was in flight when the connection was lost. */
static struct world *begin_in_doubt(void)
{
	struct world *w = begin_established(NULL);

	submit_set(w, "/n", -1, 1);
	pump(w);
	lose(w);
	return w;
}

/* ---- recall ---- */

static void a_recalled_reply_comes_whole_and_before_connected(void **state)
{
	const struct zk_create2_response created = {.path = text("/q-0000000007")};
	struct world *w = begin_established(NULL);
	struct zk_recall_request asked;
	struct buf body;
	int32_t xid;

	submit_create(w, "/q-", ZK_PERSISTENT_SEQUENTIAL, 1);
	pump(w);
	take(w, ZK_OP_CREATE2);
	xid = w->header.xid;
	lose(w);
	come_back_to_inquiry(w, true);
	asked = take_recall(w);
	assert_int_equal(asked.xid, xid);
	assert_int_equal(asked.since, BASE);
	buf_init(&body, 1 << 10);
	zk_create2_response_write(&body, &created);
	answer_recall(w, ZK_RECALL_REPLIED, NEW, ZK_OK, &body);
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_REPLIED);
	assert_int_equal(w->notes[0].zxid, NEW);
	assert_int_equal(w->notes[0].body_size, body.size);
	assert_int_equal(w->notes[0].state, ZK_CLIENT_DISCONNECTED);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
	assert_true(nothing_is_sent(w));
	/* The next server must have that write. */
	lose(w);
	accept_connection(w);
	assert_int_equal(take_handshake(w).last_zxid_seen, BASE + 50);
	buf_release(&body);
	finish(w);
}

static void a_recalled_failure_is_not_sent_again(void **state)
{
	struct world *w = begin_in_doubt();

	come_back_to_inquiry(w, true);
	(void)take_recall(w);
	answer_recall(w, ZK_RECALL_REPLIED, NEW, ZK_BADVERSION, NULL);
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_REPLIED);
	assert_int_equal(w->notes[0].code, ZK_BADVERSION);
	assert_true(nothing_is_sent(w));
	finish(w);
}

static void a_reply_without_its_stat_is_resolved(void **state)
{
	struct world *w = begin_in_doubt();

	come_back_to_inquiry(w, true);
	(void)take_recall(w);
	answer_recall(w, ZK_RECALL_REPLIED_WITHOUT_STAT, NEW, ZK_OK, NULL);
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_RESOLVED);
	assert_int_equal(w->notes[0].code, ZK_OK);
	assert_false(w->notes[0].has_stat);
	finish(w);
}

static void the_inquiry_makes_no_watch_miss_an_event(void **state)
{
	struct world *w = begin_established(NULL);

	submit_get(w, "/watched", true, 1);
	submit_set(w, "/n", -1, 2);
	pump(w);
	take(w, ZK_OP_GET_DATA);
	answer_data(w, BASE, text("x"), &(struct zk_stat){.czxid = OLD});
	lose(w);
	come_back_unapplied(w, 1);
	take(w, ZK_OP_SET_WATCHES);
	assert_int_equal(jute_read_long(&w->record), BASE);
	take(w, ZK_OP_SET_DATA);
	finish(w);
}

static void a_malformed_verdict_is_another_try(void **state)
{
	const struct zk_recall_response response = {.verdict = 4, .body = BYTES_NULL};
	struct world *w = begin_in_doubt();
	struct buf body;

	come_back_to_inquiry(w, true);
	(void)take_recall(w);
	buf_init(&body, 1 << 10);
	zk_recall_response_write(&body, &response);
	assert_int_equal(answer_xid(w, w->header.xid, NEW, ZK_OK, &body), -EBADMSG);
	assert_int_equal(w->note_count, 0);
	come_back_unapplied(w, 1);
	buf_release(&body);
	finish(w);
}

/* ---- a server that does not know ---- */

static void come_back_to_a_gap(struct world *w)
{
	come_back_to_inquiry(w, true);
	(void)take_recall(w);
	answer_recall(w, ZK_RECALL_UNKNOWN, 0, ZK_OK, NULL);
	take_probe(w, "/n");
	show_node(w, &(struct node){.present = true, .czxid = OLD, .mzxid = NEW});
}

static void after_a_gap_another_server_is_asked(void **state)
{
	struct world *w = begin_in_doubt();
	size_t first;

	come_back_to_a_gap(w);
	first = w->server;
	assert_false(w->is_connected);
	assert_int_equal(w->note_count, 0);
	come_back_to_inquiry(w, true);
	assert_int_not_equal(w->server, first);
	(void)take_recall(w);
	answer_recall(w, ZK_RECALL_REPLIED, NEW, ZK_OK, NULL);
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_REPLIED);
	finish(w);
}

static void it_is_unknown_when_no_server_knows(void **state)
{
	struct world *w = begin_in_doubt();

	for (int i = 0; i < 3; i++) {
		assert_int_equal(w->note_count, 0);
		come_back_to_a_gap(w);
	}
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_UNKNOWN);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
	assert_true(nothing_is_sent(w));
	finish(w);
}

static void the_search_ends_although_the_other_servers_are_down(void **state)
{
	struct world *w = begin_in_doubt();
	msec_t begun_ms = w->now_ms;

	come_back_to_a_gap(w);
	while (w->note_count == 0) {
		for (int i = 0; i < 2; i++) {
			accept_connection(w);
			lose(w);
		}
		come_back_to_a_gap(w);
	}
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_UNKNOWN);
	assert_in_range(w->now_ms - begun_ms, TIMEOUT_MS / 2, TIMEOUT_MS);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
	finish(w);
}

/* ---- order and repeated losses ---- */

static void what_is_sent_again_keeps_its_order(void **state)
{
	struct world *w = begin_established(NULL);

	submit_create(w, "/n", ZK_PERSISTENT, 1);
	submit_get(w, "/n", false, 2);
	submit_set(w, "/n", EXPECTED, 3);
	pump(w);
	lose(w);
	submit_get(w, "/late", false, 4);
	come_back_unapplied(w, 2);
	take(w, ZK_OP_CREATE2);
	answer(w, NEW, ZK_OK);
	take(w, ZK_OP_GET_DATA);
	answer(w, NEW, ZK_NONODE);
	take(w, ZK_OP_SET_DATA);
	answer(w, NEW + 1, ZK_OK);
	take(w, ZK_OP_GET_DATA);
	assert_true(bytes_equal_text(taken_path(w), "/late"));
	answer(w, NEW + 1, ZK_NONODE);
	assert_int_equal(w->note_count, 4);
	for (uint64_t i = 0; i < 4; i++)
		assert_int_equal(w->notes[i].tag, i + 1);
	finish(w);
}

static void a_write_that_was_sent_again_is_asked_for_by_its_new_xid(void **state)
{
	struct world *w = begin_in_doubt();
	int32_t xid;

	come_back_unapplied(w, 1);
	take(w, ZK_OP_SET_DATA);
	xid = w->header.xid;
	lose(w);
	come_back_to_inquiry(w, true);
	assert_int_equal(take_recall(w).xid, xid);
	finish(w);
}

static void after_two_losses_a_request_is_sent_alone(void **state)
{
	struct world *w = begin_established(NULL);

	submit_set(w, "/a", -1, 1);
	submit_set(w, "/b", -1, 2);
	pump(w);
	lose(w);
	come_back_unapplied(w, 2);
	take(w, ZK_OP_SET_DATA);
	take(w, ZK_OP_SET_DATA);
	lose(w);
	submit_get(w, "/c", false, 3);
	come_back_unapplied(w, 2);
	take(w, ZK_OP_SET_DATA);
	assert_true(bytes_equal_text(taken_path(w), "/a"));
	assert_true(nothing_is_sent(w));
	answer(w, BASE + 51, ZK_OK);
	take(w, ZK_OP_SET_DATA);
	assert_true(nothing_is_sent(w));
	answer(w, BASE + 52, ZK_OK);
	take(w, ZK_OP_GET_DATA);
	assert_int_equal(w->note_count, 2);
	finish(w);
}

/* The one that kills connections hits its limit; those that were only near it go on. */
static void a_read_that_breaks_every_connection_is_dropped(void **state)
{
	struct world *w = begin_established(NULL);

	submit_get(w, "/poison", false, 1);
	submit_get(w, "/b", false, 2);
	pump(w);
	for (int i = 0; i < LOSSES_MAX; i++) {
		assert_int_equal(w->note_count, 0);
		lose(w);
		come_back(w);
	}
	assert_int_equal(w->note_count, 1);
	assert_int_equal(w->notes[0].tag, 1);
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_DROPPED);
	take(w, ZK_OP_GET_DATA);
	assert_true(bytes_equal_text(taken_path(w), "/b"));
	finish(w);
}

static void such_a_write_is_dropped_only_after_the_inquiry(void **state)
{
	struct world *w = begin_in_doubt();

	for (int i = 1; i < LOSSES_MAX; i++) {
		come_back_unapplied(w, 1);
		take(w, ZK_OP_SET_DATA);
		lose(w);
	}
	assert_int_equal(w->note_count, 0);
	come_back_unapplied(w, 1);
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_DROPPED);
	assert_false(w->notes[0].sent);
	assert_true(nothing_is_sent(w));
	finish(w);
}

static void a_probe_that_breaks_every_connection_is_given_up(void **state)
{
	struct world *w = begin_in_doubt();

	for (int i = 0; i < LOSSES_MAX; i++) {
		come_back_to_inquiry(w, false);
		take_probe(w, "/n");
		lose(w);
	}
	come_back_to_inquiry(w, false);
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_UNKNOWN);
	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
	finish(w);
}

static void requests_not_yet_sent_are_never_in_doubt(void **state)
{
	struct world *w = begin_established(NULL);

	lose(w);
	submit_create(w, "/a-", ZK_PERSISTENT_SEQUENTIAL, 1);
	come_back(w);
	take(w, ZK_OP_CREATE2);
	answer(w, BASE + 1, ZK_OK);
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_REPLIED);
	finish(w);
}

static void submit_bound(struct world *w, unsigned losses, uint64_t tag)
{
	struct zk_request request;

	zk_request_delete(&request, text("/n"), -1);
	request.connection_bound = true;
	request.losses = losses;
	submit(w, &request, tag);
	pump(w);
}

static void a_request_bound_to_its_connection_is_sent_on_no_other(void **state)
{
	struct world *w = begin_established(NULL);

	submit_bound(w, LOSSES_MAX - 2, 1);
	lose(w);
	submit_bound(w, 0, 2);
	come_back_unapplied(w, 1);
	assert_true(nothing_is_sent(w));
	for (int i = 0; i < 2; i++) {
		assert_int_equal(w->notes[i].outcome, ZK_OUTCOME_NOT_SENT);
		assert_int_equal(w->notes[i].state, ZK_CLIENT_CONNECTED);
	}
	submit_bound(w, w->notes[0].losses, 3);
	lose(w);
	come_back_unapplied(w, 1);
	assert_int_equal(w->notes[2].outcome, ZK_OUTCOME_DROPPED);
	finish(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_recalled_reply_comes_whole_and_before_connected),
		cmocka_unit_test(a_recalled_failure_is_not_sent_again),
		cmocka_unit_test(a_reply_without_its_stat_is_resolved),
		cmocka_unit_test(the_inquiry_makes_no_watch_miss_an_event),
		cmocka_unit_test(a_malformed_verdict_is_another_try),
		cmocka_unit_test(after_a_gap_another_server_is_asked),
		cmocka_unit_test(it_is_unknown_when_no_server_knows),
		cmocka_unit_test(the_search_ends_although_the_other_servers_are_down),
		cmocka_unit_test(what_is_sent_again_keeps_its_order),
		cmocka_unit_test(a_write_that_was_sent_again_is_asked_for_by_its_new_xid),
		cmocka_unit_test(after_two_losses_a_request_is_sent_alone),
		cmocka_unit_test(a_read_that_breaks_every_connection_is_dropped),
		cmocka_unit_test(such_a_write_is_dropped_only_after_the_inquiry),
		cmocka_unit_test(a_probe_that_breaks_every_connection_is_given_up),
		cmocka_unit_test(requests_not_yet_sent_are_never_in_doubt),
		cmocka_unit_test(a_request_bound_to_its_connection_is_sent_on_no_other),
	};

	return cmocka_run_group_tests_name("losses", tests, NULL, NULL);
}
