/* Commits that are refused, are late, or have an unknown outcome. */
#include <errno.h>
#include <fcntl.h>

#include "t/unit/fs/commit-fixture.h"

static void a_late_commit_ends_the_waits_and_is_sent_once(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_TRUNC, "", 0);
	int first = WAITING;
	int second = WAITING;

	writes(handle, "x");
	handle_commit(handle, remember, &first);
	answer_outcome(ZK_OUTCOME_LATE);
	assert_int_equal(first, EIO);
	handle_commit(handle, remember, &second); /* the FLUSH of close(2) */
	assert_int_equal(second, EIO);
	handle_release(handle);
	assert_int_equal(world.count, 1);
	assert_non_null(world.node.file); /* until it is known */
	answer_ok(1);
	assert_int_equal(world.count, 1);
	assert_null(world.node.file); /* it succeeded: nothing sticks */
}

static void an_unknown_outcome_is_eio_and_never_sent_again(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_APPEND, "", 0);
	int error = WAITING;

	writes(handle, "x");
	handle_commit(handle, remember, &error);
	answer_outcome(ZK_OUTCOME_UNKNOWN);
	assert_int_equal(error, EIO);
	handle_commit(handle, remember, &error);
	handle_release(handle);
	assert_int_equal(world.count, 1);
	assert_int_equal(file_take_error(world.node.file), EIO);
}

static void a_resolved_outcome_is_success(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_APPEND, "1", 3);
	int error = WAITING;

	writes(handle, "2");
	handle_commit(handle, remember, &error);
	answer(&(struct zk_reply){.outcome = ZK_OUTCOME_RESOLVED,
				  .has_stat = true,
				  .stat = {.czxid = 5, .version = 4}});
	assert_int_equal(error, 0);
	assert_int_equal(handle->content.base->version, 4);
	/* With the Stat of a newer value: what that is has to be read. */
	writes(handle, "3");
	handle_commit(handle, remember, &error);
	answer(&(struct zk_reply){.outcome = ZK_OUTCOME_RESOLVED,
				  .has_stat = true,
				  .stat = {.czxid = 5, .version = 9}});
	assert_int_equal(error, 0);
	assert_null(handle->content.base);
	handle_release(handle);
	assert_int_equal(world.count, 2);
}

/* After a read, the handle's commit compares versions. */
static void reads(struct handle *handle)
{
	struct buf scratch;

	buf_init(&scratch, 64);
	(void)content_read(&handle->content, 0, 10, &scratch);
	buf_release(&scratch);
}

static void expect_version_after_lost_reply(int32_t version, int32_t expected)
{
	struct handle *handle = opened(O_RDWR, "1", version);
	int error = WAITING;

	reads(handle);
	writes(handle, "2");
	handle_commit(handle, remember, &error);
	answer(&(struct zk_reply){.outcome = ZK_OUTCOME_RESOLVED});
	assert_int_equal(error, 0);
	assert_int_equal(handle->content.base->version, expected);
	handle_release(handle);
}

static void a_version_that_wraps_is_never_taken_for_any(void **state)
{
	expect_version_after_lost_reply(INT32_MAX, INT32_MIN);
	expect_version_after_lost_reply(-2, -2);
}

static void a_change_after_version_minus_one_is_not_overwritten(void **state)
{
	struct handle *handle = opened(O_RDWR, "1", -1);
	int error = WAITING;

	reads(handle);
	writes(handle, "2");
	znode_is("other", 0);
	world.znode_stat.mzxid++;
	handle_commit(handle, remember, &error);
	assert_int_equal(error, ESTALE);
	assert_int_equal(world.count, 0);
	handle_release(handle);
}

static void what_the_client_refuses_is_dropped(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_TRUNC, "", 0);
	int error = WAITING;

	writes(handle, "x");
	world.refuse = -ETIMEDOUT;
	handle_commit(handle, remember, &error);
	assert_int_equal(error, ETIMEDOUT);
	world.refuse = 0;
	handle_release(handle);
	assert_int_equal(world.count, 0);
}

static void what_the_client_has_no_room_for_is_tried_again(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_TRUNC, "", 0);
	int error = WAITING;

	writes(handle, "x");
	world.refuse = -EAGAIN;
	handle_commit(handle, remember, &error);
	assert_int_equal(error, WAITING);
	world.refuse = 0;
	while (world.count == 0)
		loop_turn(&world.loop, true);
	assert_sent(1, "x", -1);
	answer_ok(1);
	assert_int_equal(error, 0);
	handle_release(handle);
}

static void a_failure_takes_what_was_written_meanwhile_along(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_TRUNC, "", 0);
	int first = WAITING;
	int second = WAITING;

	writes(handle, "a");
	handle_commit(handle, remember, &first);
	writes(handle, "b");
	handle_commit(handle, remember, &second);
	answer_code(ZK_QUOTAEXCEEDED);
	assert_int_equal(first, EDQUOT);
	assert_int_equal(second, EDQUOT);
	handle_release(handle);
	assert_int_equal(world.count, 1);
}

static void a_timeout_of_one_drops_what_waits_behind_it(void **state)
{
	struct handle *one = opened(O_WRONLY | O_APPEND, "", 0);
	struct handle *other = opened(O_WRONLY | O_APPEND, "", 0);
	int error = WAITING;

	writes(one, "1");
	writes(other, "2");
	handle_commit(one, NULL, NULL);
	handle_commit(other, remember, &error);
	answer_outcome(ZK_OUTCOME_LATE);
	assert_int_equal(error, ETIMEDOUT);
	answer_ok(1);
	handle_release(one);
	handle_release(other);
	assert_int_equal(world.count, 1);
	assert_int_equal(file_take_error(world.node.file), ETIMEDOUT);
}

static void what_waits_after_a_late_commit_is_unknown_and_follows_it(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_TRUNC, "", 0);
	int error = WAITING;

	writes(handle, "a");
	handle_commit(handle, NULL, NULL);
	writes(handle, "b");
	handle_commit(handle, remember, &error);
	world.submitted[0].on_reply(&(struct zk_reply){.outcome = ZK_OUTCOME_LATE}, handle);
	assert_int_equal(error, EIO);
	handle_release(handle);
	answer_ok(1);
	assert_sent(2, "ab", -1);
	answer_ok(2);
}

static void what_broke_every_connection_has_a_definite_error(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_TRUNC, "", 0);
	int error = WAITING;

	writes(handle, "a");
	handle_commit(handle, remember, &error);
	world.submitted[0].on_reply(&(struct zk_reply){.outcome = ZK_OUTCOME_DROPPED}, handle);
	assert_int_equal(error, ECONNABORTED);
	handle_release(handle);
}

static void a_reader_of_an_expired_session_writes_no_more(void **state)
{
	struct handle *handle = opened(O_RDWR | O_TRUNC, "", 0);
	int error = WAITING;

	writes(handle, "x");
	outage_expire(&world.fs);
	assert_int_equal(handle->content.broken, EIO);
	handle_commit(handle, remember, &error);
	handle_release(handle);
	assert_int_equal(world.count, 0);
	assert_int_equal(file_take_error(world.node.file), EIO);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		story(a_late_commit_ends_the_waits_and_is_sent_once),
		story(an_unknown_outcome_is_eio_and_never_sent_again),
		story(a_resolved_outcome_is_success),
		story(a_version_that_wraps_is_never_taken_for_any),
		story(a_change_after_version_minus_one_is_not_overwritten),
		story(what_the_client_refuses_is_dropped),
		story(what_the_client_has_no_room_for_is_tried_again),
		story(a_failure_takes_what_was_written_meanwhile_along),
		story(a_timeout_of_one_drops_what_waits_behind_it),
		story(what_waits_after_a_late_commit_is_unknown_and_follows_it),
		story(what_broke_every_connection_has_a_definite_error),
		story(a_reader_of_an_expired_session_writes_no_more),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
