/* Commits that create a znode, or whose file is removed meanwhile. */
#include <errno.h>
#include <fcntl.h>

#include "t/unit/fs/commit-fixture.h"

static void a_new_file_appears_with_its_value(void **state)
{
	struct handle *handle = created(O_WRONLY);
	int error = WAITING;

	writes(handle, "value");
	handle_commit(handle, remember, &error);
	assert_int_equal(world.submitted[0].opcode, ZK_OP_CREATE2);
	assert_sent(1, "value", 0);
	assert_true(world.node.open.is_unborn);
	answer_ok(0);
	assert_int_equal(error, 0);
	assert_false(world.node.open.is_unborn);
	assert_int_equal(world.node.czxid, 5);
	assert_true(list_is_empty(&world.dir.open.unborn));
	handle_release(handle);
}

static void a_file_that_nothing_was_written_to_is_made_at_release(void **state)
{
	struct handle *handle = created(O_WRONLY | O_TRUNC);

	handle_release(handle);
	assert_sent(1, "", 0);
	answer_ok(0);
	assert_null(world.node.file);
}

static void a_file_that_is_created_to_be_read_is_made_too(void **state)
{
	struct handle *handle = created(O_RDONLY);

	handle_release(handle);
	assert_sent(1, "", 0);
	answer_ok(0);
	assert_null(world.node.file);
}

static void a_name_that_came_into_being_is_an_existing_file(void **state)
{
	static const struct {
		int flags;
		const char *sent;
		int32_t version;
	} rows[] = {
		{O_WRONLY, "MEre", 7},
		{O_WRONLY | O_TRUNC, "ME", -1},
		{O_WRONLY | O_APPEND, "thereME", 7},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct handle *handle = created(rows[i].flags);
		int error = WAITING;

		world.count = world.answered = 0;
		znode_is(i == 0 ? "here" : "there", 7);
		writes(handle, "ME");
		handle_commit(handle, remember, &error);
		answer_code(ZK_NODEEXISTS);
		assert_sent(2, rows[i].sent, rows[i].version);
		assert_false(world.node.open.is_unborn);
		answer_ok(8);
		assert_int_equal(error, 0);
		handle_release(handle);
	}
}

static void a_name_that_became_a_directory_is_eisdir(void **state)
{
	struct handle *handle = created(O_WRONLY);
	int error = WAITING;

	world.znode_stat.num_children = 1;
	writes(handle, "x");
	handle_commit(handle, remember, &error);
	answer_code(ZK_NODEEXISTS);
	assert_int_equal(error, EISDIR);
	assert_int_equal(world.count, 1);
	handle_release(handle);
}

static void a_birth_that_is_refused_leaves_no_name(void **state)
{
	struct handle *handle = created(O_WRONLY);
	int error = WAITING;

	writes(handle, "x");
	handle_commit(handle, remember, &error);
	answer_code(ZK_NOAUTH);
	assert_int_equal(error, EACCES);
	assert_false(world.node.attached);
	assert_true(list_is_empty(&world.dir.open.unborn));
	handle_release(handle);
	assert_int_equal(world.count, 1);
}

static void what_was_unlinked_is_discarded_silently(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_TRUNC, "", 0);
	int error = WAITING;

	writes(handle, "x");
	file_unlinked(&world.node);
	writes(handle, "y");
	handle_commit(handle, remember, &error);
	assert_int_equal(error, 0);
	handle_release(handle);
	assert_int_equal(world.count, 0);
	assert_null(world.node.file);
}

static void what_was_unlinked_while_it_was_born_is_deleted_again(void **state)
{
	struct handle *handle = created(O_WRONLY);

	writes(handle, "x");
	handle_commit(handle, NULL, NULL);
	file_unlinked(&world.node);
	answer_ok(0);
	assert_int_equal(world.count, 2);
	assert_int_equal(world.submitted[1].opcode, ZK_OP_DELETE);
	answer_code(ZK_OK);
	handle_release(handle);
}

static void what_was_removed_elsewhere_is_stale(void **state)
{
	struct handle *handle = opened(O_WRONLY | O_TRUNC, "", 0);
	int error = WAITING;

	writes(handle, "x");
	handle_commit(handle, remember, &error);
	answer_code(ZK_NONODE);
	assert_int_equal(error, ESTALE);
	handle_release(handle);
	world.node.file->error = 0;

	/* Made anew: the newest is another znode's. */
	handle = opened(O_WRONLY | O_APPEND, "", 0);
	handle->file->gone = false;
	world.znode_stat.czxid = 99;
	writes(handle, "x");
	handle_commit(handle, remember, &error);
	assert_int_equal(error, ESTALE);
	assert_int_equal(world.count, 1);
	handle_release(handle);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		story(a_new_file_appears_with_its_value),
		story(a_file_that_nothing_was_written_to_is_made_at_release),
		story(a_file_that_is_created_to_be_read_is_made_too),
		story(a_name_that_came_into_being_is_an_existing_file),
		story(a_name_that_became_a_directory_is_eisdir),
		story(a_birth_that_is_refused_leaves_no_name),
		story(what_was_unlinked_is_discarded_silently),
		story(what_was_unlinked_while_it_was_born_is_deleted_again),
		story(what_was_removed_elsewhere_is_stale),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
