/* Commits of values: what is sent, with which version, and in which order. */
#include <errno.h>
#include <fcntl.h>

#include "t/unit/fs/commit-fixture.h"

static void a_truncating_writer_sends_its_value_once(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_TRUNC, "old", 3);
	int error = WAITING;

	writes(handle, "a");
	writes(handle, "b");
	handle_commit(handle, remember, &error);
	assert_sent(1, "ab", -1);
	assert_int_equal(world.reads, 0);
	assert_int_equal(error, WAITING);
	answer_ok(4);
	assert_int_equal(error, 0);
	error = WAITING;
	handle_commit(handle, remember, &error); /* nothing is left */
	assert_int_equal(error, 0);
	assert_int_equal(world.count, 1);
	handle_release(handle);
	assert_int_equal(world.count, 1);
	assert_null(world.node.file);
}

static void an_append_is_laid_over_whatever_was_faster(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_APPEND, "1\n", 3);
	int error = WAITING;

	writes(handle, "mine\n");
	handle_commit(handle, remember, &error);
	assert_sent(1, "1\nmine\n", 3);
	znode_is("1\n2\n", 4);
	answer_code(ZK_BADVERSION);
	assert_sent(2, "1\n2\nmine\n", 4);
	assert_int_equal(error, WAITING);
	answer_ok(5);
	assert_int_equal(error, 0);
	assert_int_equal(handle->content.base->version, 5);
	handle_release(handle);
}

static void what_was_read_and_changed_elsewhere_is_stale_and_sticks(void **state)
{
	struct handle *handle = opened(O_RDWR, "41", 3);
	struct buf scratch;
	int error = WAITING;

	buf_init(&scratch, 64);
	(void)content_read(&handle->content, 0, 10, &scratch);
	buf_release(&scratch);
	writes(handle, "!");
	handle_commit(handle, remember, &error);
	assert_sent(1, "41!", 3);
	answer_code(ZK_BADVERSION);
	assert_int_equal(error, ESTALE);
	assert_int_equal(world.count, 1);
	handle_release(handle);
	/* The file remembers it without any handle, and tells it once. */
	assert_non_null(world.node.file);
	assert_int_equal(file_take_error(world.node.file), ESTALE);
	assert_int_equal(file_take_error(world.node.file), 0);
}

static void what_is_written_meanwhile_waits_for_the_next_commit(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_TRUNC, "", 0);
	int first = WAITING;
	int second = WAITING;

	writes(handle, "a");
	handle_commit(handle, remember, &first);
	writes(handle, "b");
	handle_commit(handle, remember, &second);
	assert_sent(1, "a", -1);
	answer_ok(1);
	assert_int_equal(first, 0);
	assert_int_equal(second, WAITING);
	assert_sent(2, "ab", -1);
	answer_ok(2);
	assert_int_equal(second, 0);
	handle_release(handle);
}

static void handles_of_one_file_commit_one_after_another(void **state)
{
	struct handle *one = opened(O_WRONLY | O_APPEND, "", 0);
	struct handle *other = opened(O_WRONLY | O_APPEND, "", 0);
	int error = WAITING;

	writes(one, "1");
	writes(other, "2");
	handle_commit(one, NULL, NULL);
	handle_commit(other, NULL, NULL);
	file_settle(&world.node, remember, &error);
	assert_sent(1, "1", 0);
	znode_is("1", 1);
	answer_ok(1);
	assert_sent(2, "12", 1);
	assert_int_equal(error, WAITING);
	answer_ok(2);
	assert_int_equal(error, 0);
	handle_release(one);
	handle_release(other);
}

static void all_that_is_open_is_committed_at_the_end(void **state)
{
	struct handle *written = opened(O_WRONLY | O_TRUNC, "", 0);
	struct handle *truncated = opened(O_WRONLY | O_TRUNC, "", 0);
	struct handle *clean = opened(O_RDONLY, "", 0);
	int error = WAITING;

	(void)clean; /* these are never released: umount drops their RELEASE */
	(void)truncated;
	writes(written, "x");
	file_commit_all(&world.fs, remember, &error);
	answer_ok(1);
	assert_int_equal(error, WAITING);
	answer_ok(2);
	assert_int_equal(error, 0);
	assert_int_equal(world.count, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		story(a_truncating_writer_sends_its_value_once),
		story(an_append_is_laid_over_whatever_was_faster),
		story(what_was_read_and_changed_elsewhere_is_stale_and_sticks),
		story(what_is_written_meanwhile_waits_for_the_next_commit),
		story(handles_of_one_file_commit_one_after_another),
		story(all_that_is_open_is_committed_at_the_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
