/* The record of lost replies: what it keeps, and what it says about what it has dropped. */
#include "replica/server/recall_log.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"

enum { START = 100, QUIET = 1, BUSY = 2, SMALL_SIZE_MAX = 16 << 10 };

static struct recall_log recall;

static int setup(void **state)
{
	recall_log_init(&recall, false, START);
	return 0;
}

static int teardown(void **state)
{
	recall_log_check(&recall);
	recall_log_release(&recall);
	return 0;
}

/* Returns the transaction's zxid. */
static zxid_t add(session_id_t id, int32_t xid, struct txn_record record)
{
	const struct txn txn = {
		.header = {.session_id = id,
			   .cxid = xid,
			   .zxid = recall.last + 1,
			   .type = record.type},
		.record = record,
	};

	recall_log_add(&recall, &txn, NULL);
	return txn.header.zxid;
}

static zxid_t refuse(session_id_t id, int32_t xid, enum zk_code code)
{
	return add(id, xid, (struct txn_record){.type = ZK_OP_ERROR, .error = {code}});
}

static int32_t verdict(session_id_t id, int32_t xid, zxid_t since)
{
	const struct zk_recall_request request = {.xid = xid, .since = since};

	return recall_log_find(&recall, id, &request).verdict;
}

static void test_reply_is_found_by_session_xid_and_since(void **state)
{
	const struct zk_recall_request request = {.xid = 7, .since = START};
	zxid_t zxid = refuse(QUIET, 7, ZK_BADVERSION);
	struct zk_recall_response response = recall_log_find(&recall, QUIET, &request);

	assert_int_equal(response.verdict, ZK_RECALL_REPLIED);
	assert_int_equal(response.zxid, zxid);
	assert_int_equal(response.err, ZK_BADVERSION);
	assert_int_equal(verdict(QUIET, 7, zxid), ZK_RECALL_NOT_APPLIED);
	assert_int_equal(verdict(QUIET, 8, START), ZK_RECALL_NOT_APPLIED);
	assert_int_equal(verdict(BUSY, 7, START), ZK_RECALL_NOT_APPLIED);
}

static void test_gap_is_unknown(void **state)
{
	zxid_t zxid = refuse(QUIET, 7, ZK_NONODE);

	assert_int_equal(verdict(QUIET, 8, START - 1), ZK_RECALL_UNKNOWN);
	assert_int_equal(verdict(BUSY, 8, START - 1), ZK_RECALL_UNKNOWN);
	recall_log_reset(&recall, zxid + 5);
	assert_int_equal(verdict(QUIET, 7, START), ZK_RECALL_UNKNOWN);
	assert_int_equal(verdict(QUIET, 8, zxid + 5), ZK_RECALL_NOT_APPLIED);
}

static void test_new_session_has_no_gap_unless_it_may_have_been_local(void **state)
{
	const struct txn_record create = {.type = ZK_OP_CREATE_SESSION};

	(void)add(QUIET, 0, create);
	assert_int_equal(verdict(QUIET, 1, 0), ZK_RECALL_NOT_APPLIED);
	recall.has_local_sessions = true;
	(void)add(BUSY, 0, create);
	assert_int_equal(verdict(BUSY, 1, 0), ZK_RECALL_UNKNOWN);
}

static void test_sessions_that_are_gone_leave_nothing(void **state)
{
	(void)refuse(QUIET, 1, ZK_NONODE);
	(void)add(QUIET, 2, (struct txn_record){.type = ZK_OP_CLOSE_SESSION});
	(void)refuse(QUIET, 3, ZK_SESSIONEXPIRED);
	(void)refuse(BUSY, 1, ZK_SESSIONMOVED);
	assert_int_equal(recall.size, 0);
	assert_int_equal(verdict(BUSY, 1, START), ZK_RECALL_NOT_APPLIED);
}

static void test_session_keeps_its_last_replies(void **state)
{
	for (int32_t xid = 1; xid <= ZK_RECALL_COUNT + 1; xid++)
		(void)refuse(BUSY, xid, ZK_NONODE);
	assert_int_equal(verdict(BUSY, 1, START), ZK_RECALL_UNKNOWN);
	assert_int_equal(verdict(BUSY, 2, START), ZK_RECALL_REPLIED);
	assert_int_equal(verdict(BUSY, 0, START + 1), ZK_RECALL_NOT_APPLIED);
	assert_int_equal(verdict(QUIET, 1, START), ZK_RECALL_NOT_APPLIED);
}

static void test_long_session_keeps_its_last_replies_in_steady_memory(void **state)
{
	enum { COUNT = 10 * ZK_RECALL_COUNT };
	size_t size_when_full = 0;

	for (int32_t xid = 1; xid <= COUNT; xid++) {
		(void)refuse(BUSY, xid, ZK_NONODE);
		if (xid == ZK_RECALL_COUNT)
			size_when_full = recall.size;
		if (xid >= ZK_RECALL_COUNT && xid % 7 == 0)
			assert_int_equal(verdict(BUSY, xid - ZK_RECALL_COUNT + 1, START),
					 ZK_RECALL_REPLIED);
	}
	assert_in_range(recall.size, 1, size_when_full + size_when_full / 4);
}

static void test_busy_sessions_do_not_push_out_a_quiet_one(void **state)
{
	recall.size_max = SMALL_SIZE_MAX;
	(void)refuse(QUIET, 1, ZK_NONODE);
	for (int32_t xid = 1; xid < 5000; xid++) {
		(void)refuse(BUSY + xid % 8, xid, ZK_NONODE);
		assert_true(recall.size <= SMALL_SIZE_MAX);
	}
	assert_int_equal(verdict(BUSY + 1, 1, START), ZK_RECALL_UNKNOWN);
	assert_int_equal(verdict(QUIET, 1, START), ZK_RECALL_REPLIED);
	assert_int_equal(verdict(QUIET, 2, START), ZK_RECALL_NOT_APPLIED);
}

/* Local sessions end without a transaction. */
static void test_countless_sessions_stay_within_the_maximum(void **state)
{
	enum { COUNT = 5000 };

	recall.size_max = SMALL_SIZE_MAX;
	for (session_id_t id = 1; id <= COUNT; id++) {
		(void)refuse(id, 1, ZK_NONODE);
		assert_true(recall.size <= SMALL_SIZE_MAX);
		assert_int_equal(verdict(id, 1, recall.last - 1), ZK_RECALL_REPLIED);
	}
	for (session_id_t id = 1; id <= COUNT; id++)
		assert_int_not_equal(verdict(id, 1, START + id - 1), ZK_RECALL_NOT_APPLIED);
}

int main(void)
{
#define RECALL(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		RECALL(test_reply_is_found_by_session_xid_and_since),
		RECALL(test_gap_is_unknown),
		RECALL(test_new_session_has_no_gap_unless_it_may_have_been_local),
		RECALL(test_sessions_that_are_gone_leave_nothing),
		RECALL(test_session_keeps_its_last_replies),
		RECALL(test_long_session_keeps_its_last_replies_in_steady_memory),
		RECALL(test_busy_sessions_do_not_push_out_a_quiet_one),
		RECALL(test_countless_sessions_stay_within_the_maximum),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
