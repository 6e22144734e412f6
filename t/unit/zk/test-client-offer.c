/* A server's features and size limit, and the writes that expect a certain znode. */
#include "src/zk/caller.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "t/unit/zk/client-fixture.h"

static void offer(struct world *w, zk_features_t features, const char *size, zxid_t czxid)
{
	const struct zk_stat stat = {.czxid = czxid};
	struct buf flags;

	buf_init(&flags, 100);
	zk_features_write(&flags, features);
	pump(w);
	take(w, ZK_OP_GET_DATA);
	assert_true(bytes_equal_text(taken_path(w), ZK_KEEPER_FLAGS_PATH));
	answer_data(w, BASE, buf_bytes(&flags), &stat);
	take(w, ZK_OP_GET_DATA);
	assert_true(bytes_equal_text(taken_path(w), ZK_KEEPER_SIZE_PATH));
	assert_true(nothing_is_sent(w));
	answer_data(w, BASE, text(size), &stat);
	buf_release(&flags);
}

static void offer_all(struct world *w)
{
	offer(w, ZK_FEATURES_ALL, "2004", 0);
}

static void submit_expecting(struct world *w, size_t size)
{
	static const char zeros[2000];
	struct zk_request request;

	zk_request_set_data(&request, text("/n"), bytes_of(zeros, size), EXPECTED);
	zk_request_expect(&request, text("/n"), OLD);
	submit(w, &request, 1);
	pump(w);
}

static struct world *begin_with_checked_write(void)
{
	struct world *w = begin_established(NULL);

	submit_expecting(w, 1);
	offer_all(w);
	take(w, ZK_OP_MULTI);
	return w;
}

static struct buf failure_at(size_t part, int32_t code)
{
	struct buf body;

	buf_init(&body, 1000);
	for (size_t i = 0; i <= part; i++) {
		struct zk_multi_header header = {.type = ZK_OP_ERROR, .err = i == part ? code : 0};

		zk_multi_header_write(&body, &header);
		jute_write_int(&body, header.err);
	}
	return body;
}

static void fail_at(struct world *w, size_t part, int32_t code)
{
	struct buf body = failure_at(part, code);

	assert_int_equal(answer_xid(w, w->header.xid, NEW, ZK_OK, &body), 0);
	buf_release(&body);
}

static void a_plain_request_does_not_wait_for_the_offer(void **state)
{
	struct world *w = begin(NULL);

	zk_client_want_offer(w->client);
	submit_set(w, "/n", -1, 1);
	establish(w, SESSION);
	take(w, ZK_OP_SET_DATA);
	answer(w, BASE, ZK_NONODE);
	offer_all(w);
	assert_true(nothing_is_sent(w));
	assert_int_equal(zk_client_features(w->client), ZK_FEATURES_ALL);
	lose(w);
	assert_int_equal(zk_client_features(w->client), 0);
	finish(w);
}

static void real_znodes_offer_nothing(void **state)
{
	struct world *w = begin_established(NULL);

	submit_expecting(w, 1);
	offer(w, ZK_FEATURES_ALL, "2004", OLD);
	take(w, ZK_OP_SET_DATA);
	assert_int_equal(zk_client_frame_size_max(w->client), ZK_JUTE_MAXBUFFER_DEFAULT);
	finish(w);
}

static void each_connection_has_its_own_size_limit(void **state)
{
	static const struct {
		const char *text;
		size_t size;
	} rows[] = {
		{"2004", 2000},
		{"", ZK_JUTE_MAXBUFFER_DEFAULT},
		{"0", ZK_JUTE_MAXBUFFER_DEFAULT},
		{"3", ZK_JUTE_MAXBUFFER_DEFAULT},
		{"-2004", ZK_JUTE_MAXBUFFER_DEFAULT},
		{"2004x", ZK_JUTE_MAXBUFFER_DEFAULT},
		{"99999999999999999999999", ZK_CLIENT_LEARNED_SIZE_MAX},
	};
	struct world *w = begin_established(NULL);

	zk_client_want_offer(w->client);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		offer(w, ZK_FEATURES_ALL, rows[i].text, 0);
		assert_int_equal(zk_client_frame_size_max(w->client), rows[i].size);
		lose(w);
		come_back(w);
	}
	finish(w);
}

static void a_check_is_left_out_only_if_it_does_not_fit(void **state)
{
	struct world *w = begin_with_checked_write();
	size_t check_size = ZK_MULTI_HEADER_SIZE + (4 + 2) + 4 + ZK_STAT_SIZE;
	size_t largest = 2000 - (w->frame.size - check_size - 1);

	submit_expecting(w, largest);
	take(w, ZK_OP_MULTI);
	submit_expecting(w, largest + 1);
	take(w, ZK_OP_SET_DATA);
	finish(w);
}

static void a_write_takes_the_form_of_each_server(void **state)
{
	struct world *w = begin_with_checked_write();

	lose(w);
	come_back_to_inquiry(w, false);
	take_probe(w, "/n");
	show_node(w, &(struct node){.present = true, .czxid = OLD, .mzxid = OLD});
	for (int i = 0; i < 2; i++) {
		take(w, ZK_OP_GET_DATA);
		answer(w, BASE, ZK_NONODE);
	}
	take(w, ZK_OP_SET_DATA);
	lose(w);
	come_back_unapplied(w, 1);
	offer_all(w);
	take(w, ZK_OP_MULTI);
	finish(w);
}

static void a_recalled_failure_of_the_check_is_no_success(void **state)
{
	struct world *w = begin_with_checked_write();
	struct buf body = failure_at(0, ZK_BADVERSION);

	lose(w);
	come_back_to_inquiry(w, true);
	(void)take_recall(w);
	answer_recall(w, ZK_RECALL_REPLIED_WITHOUT_STAT, NEW, ZK_OK, &body);
	assert_int_equal(w->notes[0].code, ZK_BADVERSION);
	buf_release(&body);
	finish(w);
}

static void a_write_fails_with_the_code_of_its_check_or_its_own(void **state)
{
	for (size_t part = 0; part < 2; part++) {
		struct world *w = begin_with_checked_write();

		fail_at(w, part, ZK_NOAUTH);
		assert_int_equal(w->notes[0].code, ZK_NOAUTH);
		finish(w);
	}
}

static void a_reply_without_results_is_no_success(void **state)
{
	struct world *w = begin_with_checked_write();

	answer(w, NEW, ZK_OK);
	assert_int_equal(w->notes[0].code, ZK_MARSHALLINGERROR);
	finish(w);
}

static void a_multi_fails_at_the_part_that_the_caller_knows(void **state)
{
	static const size_t callers_part[] = {1, 0, 1};

	for (size_t part = 0; part < 3; part++) {
		struct world *w = begin_established(NULL);
		struct zk_request request;

		zk_request_multi_begin(&request);
		zk_request_multi_delete(&request, text("/a"), -1);
		zk_request_multi_delete(&request, text("/b"), -1);
		zk_request_expect(&request, text("/b"), OLD);
		zk_request_multi_end(&request);
		submit(w, &request, 1);
		offer_all(w);
		take(w, ZK_OP_MULTI);
		fail_at(w, part, ZK_NONODE);
		assert_int_equal(w->notes[0].multi_code, ZK_NONODE);
		assert_int_equal(w->notes[0].failed_at, callers_part[part]);
		finish(w);
	}
}

enum { CALLER_SIZE = sizeof("h u p") - 1 + ZK_CALLER_TAIL_SIZE, EMPTY_SET_SIZE = 22 };

static void submit_with_caller(struct world *w, size_t size)
{
	static const char zeros[2000];
	struct zk_request request;

	zk_request_set_data(&request, text("/n"), bytes_of(zeros, size), -1);
	zk_caller_format(&request.caller, "h", "u", "p");
	submit(w, &request, 1);
	pump(w);
}

static bool takes_caller(struct world *w)
{
	take(w, ZK_OP_SET_DATA);
	return bytes_equal_text(zk_caller_read(buf_bytes(&w->frame)), "h u p");
}

static struct world *begin_with_callers(void)
{
	struct world *w = begin(NULL);

	w->caller_frame_size_max = 2000;
	establish(w, SESSION);
	w->caller_frame_size_max = 0;
	return w;
}

static void a_caller_is_sent_at_once_if_it_fits(void **state)
{
	struct world *w = begin_with_callers();

	submit_with_caller(w, 2000 - EMPTY_SET_SIZE - CALLER_SIZE);
	assert_true(takes_caller(w));
	submit_with_caller(w, 2000 - EMPTY_SET_SIZE - CALLER_SIZE + 1);
	assert_false(takes_caller(w));
	assert_true(nothing_is_sent(w));
	finish(w);
}

static void a_caller_follows_the_offer_of_each_later_server(void **state)
{
	for (int is_offered = 0; is_offered < 2; is_offered++) {
		struct world *w = begin_with_callers();

		lose(w);
		come_back(w);
		submit_with_caller(w, 1);
		offer(w, ZK_FEATURES_ALL & ~(is_offered ? 0 : ZK_FEATURE(CALLER)), "2004", 0);
		pump(w);
		assert_int_equal(takes_caller(w), is_offered);
		finish(w);
	}
}

static void other_ensembles_get_no_caller_and_no_question(void **state)
{
	struct world *w = begin_established(NULL);

	lose(w);
	come_back(w);
	submit_with_caller(w, 1);
	assert_false(takes_caller(w));
	assert_true(nothing_is_sent(w));
	finish(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_plain_request_does_not_wait_for_the_offer),
		cmocka_unit_test(real_znodes_offer_nothing),
		cmocka_unit_test(each_connection_has_its_own_size_limit),
		cmocka_unit_test(a_check_is_left_out_only_if_it_does_not_fit),
		cmocka_unit_test(a_write_takes_the_form_of_each_server),
		cmocka_unit_test(a_recalled_failure_of_the_check_is_no_success),
		cmocka_unit_test(a_write_fails_with_the_code_of_its_check_or_its_own),
		cmocka_unit_test(a_reply_without_results_is_no_success),
		cmocka_unit_test(a_multi_fails_at_the_part_that_the_caller_knows),
		cmocka_unit_test(a_caller_is_sent_at_once_if_it_fits),
		cmocka_unit_test(a_caller_follows_the_offer_of_each_later_server),
		cmocka_unit_test(other_ensembles_get_no_caller_and_no_question),
	};

	return cmocka_run_group_tests_name("offers", tests, NULL, NULL);
}
