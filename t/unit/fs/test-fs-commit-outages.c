/* Commits that outlast a lost connection or an expired session, and the drafts that are saved. */
#include <errno.h>
#include <fcntl.h>

#include "t/unit/fs/commit-fixture.h"

static int closed_error;

static struct handle *written(int flags, const char *text)
{
	struct handle *handle = opened(flags, "old", 3);

	world.last_zxid = world.znode_stat.mzxid;
	writes(handle, text);
	return handle;
}

static void closes(struct handle *handle)
{
	closed_error = WAITING;
	handle_react(handle, ON_FINISH, 0, remember, &closed_error);
}

/* The caller was told that the commit is late, but can't report that. */
static void waits_on(struct handle *handle)
{
	assert_int_equal(closed_error, EIO);
	assert_true(handle_is_retrying(handle));
	closed_error = WAITING;
	handle_await_retry(handle, remember, &closed_error);
}

static void disconnect(void)
{
	world.fs.session.is_live = false;
	world.refuse = -ETIMEDOUT;
	outage_begin(&world.fs);
}

static void reconnect(void)
{
	world.fs.session.is_live = true;
	world.refuse = 0;
	outage_end(&world.fs);
}

static void let_a_minute_pass(struct handle *handle)
{
	handle->commit.begun_ms -= COMMIT_PATIENCE_MS;
	while (handle_is_retrying(handle))
		loop_turn(&world.loop, true);
}

static void another_writes(void)
{
	znode_is("later", 4);
	world.znode_stat.mzxid++;
}

/* The commit was sent, and is still unanswered when the next session begins. */
static void expire_in_doubt(struct handle *handle)
{
	closes(handle);
	disconnect();
	answer_outcome(ZK_OUTCOME_LATE);
	waits_on(handle);
	outage_expire(&world.fs);
	answer_outcome(ZK_OUTCOME_EXPIRED);
	reconnect();
}

static void answer_probe(struct zk_stat stat)
{
	struct zk_reply reply = {.outcome = ZK_OUTCOME_REPLIED};
	struct buf buf;

	assert_int_equal(world.submitted[world.answered].opcode, ZK_OP_SYNC);
	answer_code(ZK_OK);
	buf_init(&buf, 4096);
	if (world.submitted[world.answered].opcode == ZK_OP_GET_DATA)
		jute_write_buffer(&buf, bytes_of_text(world.znode_data));
	zk_stat_write(&buf, &stat);
	jute_reader_init(&reply.body, buf.data, buf.size, 4096);
	answer(&reply);
	buf_release(&buf);
}

static void expect_stored(struct handle *handle)
{
	answer_ok(4);
	assert_int_equal(closed_error, 0);
	handle_release(handle);
	assert_int_equal(world.rescued_count, 0);
}

static void expect_saved(struct handle *handle, int error, const char *text)
{
	assert_int_equal(closed_error, error);
	handle_release(handle);
	assert_int_equal(world.answered, world.count);
	assert_int_equal(world.rescued_count, 1);
	assert_int_equal(world.rescued_kind, RESCUE_LOST);
	assert_string_equal(world.rescued, text);
}

static void a_close_is_sent_when_a_server_is_back(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	disconnect();
	closes(handle);
	waits_on(handle);
	reconnect();
	assert_sent(1, "new", 3);
	expect_stored(handle);
}

static void it_keeps_a_later_value(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	disconnect();
	closes(handle);
	waits_on(handle);
	another_writes();
	reconnect();
	expect_saved(handle, ESTALE, "new");
}

static void it_keeps_a_value_that_comes_after_its_look(void **state)
{
	struct handle *handle = written(O_RDWR, "new");

	disconnect();
	closes(handle);
	waits_on(handle);
	reconnect();
	another_writes();
	answer_code(ZK_BADVERSION);
	expect_saved(handle, ESTALE, "oldnew");
}

static void a_short_failover_fails_no_close(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	closes(handle);
	disconnect();
	another_writes();
	reconnect();
	answer_outcome(ZK_OUTCOME_NOT_SENT);
	assert_sent(2, "new", -1);
	expect_stored(handle);
}

static void it_ends_after_a_minute(void **state)
{
	struct handle *handle = written(O_WRONLY | O_APPEND, "line");

	disconnect();
	closes(handle);
	waits_on(handle);
	let_a_minute_pass(handle);
	reconnect();
	expect_saved(handle, ETIMEDOUT, "line");
}

static void an_unanswered_draft_is_saved_after_a_minute_and_only_once(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	closes(handle);
	disconnect();
	answer_outcome(ZK_OUTCOME_LATE);
	waits_on(handle);
	let_a_minute_pass(handle);
	assert_int_equal(world.rescued_count, 1);
	outage_expire(&world.fs);
	answer_outcome(ZK_OUTCOME_EXPIRED);
	reconnect();
	expect_saved(handle, EIO, "new");
}

static void it_is_sent_in_the_next_session_if_it_had_no_effect(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	expire_in_doubt(handle);
	answer_probe(world.znode_stat);
	assert_sent(4, "new", 3);
	expect_stored(handle);
}

static void an_append_that_may_be_stored_is_not_repeated(void **state)
{
	struct handle *handle = written(O_WRONLY | O_APPEND, "line");

	expire_in_doubt(handle);
	znode_is("oldline", 4);
	world.znode_stat.mzxid++;
	answer_probe(world.znode_stat);
	expect_saved(handle, EIO, "line");
}

static void an_append_that_is_not_stored_follows_a_later_value(void **state)
{
	struct handle *handle = written(O_WRONLY | O_APPEND, "line");

	expire_in_doubt(handle);
	another_writes();
	answer_probe(world.znode_stat);
	assert_sent(4, "laterline", 4);
	expect_stored(handle);
}

static void a_job_that_may_be_queued_is_not_queued_again(void **state)
{
	struct handle *handle = created(O_WRONLY | O_TRUNC);

	handle->file->create_flags = ZK_PERSISTENT_SEQUENTIAL;
	writes(handle, "job");
	expire_in_doubt(handle);
	answer_probe((struct zk_stat){.pzxid = world.last_zxid + 1});
	answer_code(ZK_OK);
	answer_code(ZK_NONODE); /* the server has no history */
	expect_saved(handle, EIO, "job");
}

static void an_ephemeral_file_ends_with_its_session(void **state)
{
	struct handle *handle = created(O_WRONLY | O_TRUNC);

	handle->file->create_flags = ZK_EPHEMERAL;
	writes(handle, "me");
	disconnect();
	closes(handle);
	reconnect();
	expect_saved(handle, ETIMEDOUT, "me");
}

static void a_draft_under_a_lock_ends_with_its_session(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	handle->lock_count = 1;
	expire_in_doubt(handle);
	expect_saved(handle, EIO, "new");
}

static void an_unlock_ends_only_the_commits_under_a_lock(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	disconnect();
	closes(handle);
	waits_on(handle);
	outage_note_unlock(&world.fs);
	assert_int_equal(closed_error, WAITING);
	handle->lock_count = 1;
	outage_note_unlock(&world.fs);
	reconnect();
	expect_saved(handle, ETIMEDOUT, "new");
}

static void an_open_file_is_stored_by_its_close_in_the_next_session(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	outage_expire(&world.fs);
	assert_int_equal(world.count, 0);
	closes(handle);
	assert_sent(1, "new", 3);
	expect_stored(handle);
}

static void not_after_a_value_of_that_session(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	outage_expire(&world.fs);
	another_writes();
	world.last_zxid += 10;
	outage_expire(&world.fs);
	closes(handle);
	expect_saved(handle, ESTALE, "new");
}

static void not_after_a_refused_write(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "half");

	outage_expire(&world.fs);
	handle_bar(handle);
	closed_error = handle->error;
	expect_saved(handle, EIO, "half");
}

static void not_after_a_restore(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	outage_expire(&world.fs);
	world.older.count++;
	closes(handle);
	expect_saved(handle, EIO, "new");
}

static void queued_closes_are_stored_in_their_order(void **state)
{
	struct handle *first = written(O_WRONLY | O_TRUNC, "1");
	struct handle *second = written(O_WRONLY | O_TRUNC, "2");

	disconnect();
	closes(first);
	closes(second);
	waits_on(second);
	handle_release(first);
	outage_expire(&world.fs);
	reconnect();
	assert_sent(1, "1", 3);
	another_writes();
	answer_ok(4);
	assert_sent(2, "2", 4);
	expect_stored(second);
}

static void a_close_waits_for_the_bytes_after_a_late_commit(void **state)
{
	struct handle *handle = written(O_WRONLY | O_APPEND, "1");

	disconnect();
	closes(handle);
	writes(handle, "2");
	closes(handle);
	waits_on(handle);
	reconnect();
	znode_is("old1", 4);
	answer_ok(4);
	assert_int_equal(closed_error, WAITING);
	assert_sent(2, "old12", 4);
	expect_stored(handle);
}

static void a_throttled_close_is_sent_again_for_a_minute(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	closes(handle);
	answer_code(ZK_THROTTLEDOP);
	while (world.count == 1)
		loop_turn(&world.loop, true);
	handle->commit.begun_ms -= COMMIT_PATIENCE_MS;
	answer_code(ZK_THROTTLEDOP);
	expect_saved(handle, EAGAIN, "new");
}

static void a_mount_that_ends_does_not_wait(void **state)
{
	struct handle *handle = written(O_WRONLY | O_TRUNC, "new");

	disconnect();
	closes(handle);
	waits_on(handle);
	world.fs.ending.closing = true;
	outage_give_up(&world.fs);
	expect_saved(handle, ETIMEDOUT, "new");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		story(a_close_is_sent_when_a_server_is_back),
		story(it_keeps_a_later_value),
		story(it_keeps_a_value_that_comes_after_its_look),
		story(a_short_failover_fails_no_close),
		story(it_ends_after_a_minute),
		story(an_unanswered_draft_is_saved_after_a_minute_and_only_once),
		story(it_is_sent_in_the_next_session_if_it_had_no_effect),
		story(an_append_that_may_be_stored_is_not_repeated),
		story(an_append_that_is_not_stored_follows_a_later_value),
		story(a_job_that_may_be_queued_is_not_queued_again),
		story(an_ephemeral_file_ends_with_its_session),
		story(a_draft_under_a_lock_ends_with_its_session),
		story(an_unlock_ends_only_the_commits_under_a_lock),
		story(an_open_file_is_stored_by_its_close_in_the_next_session),
		story(not_after_a_value_of_that_session),
		story(not_after_a_refused_write),
		story(not_after_a_restore),
		story(queued_closes_are_stored_in_their_order),
		story(a_close_waits_for_the_bytes_after_a_late_commit),
		story(a_throttled_close_is_sent_again_for_a_minute),
		story(a_mount_that_ends_does_not_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
