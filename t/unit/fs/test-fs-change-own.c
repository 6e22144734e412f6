/* What is raised around own writes, and with one-shot watches. */
#include "t/unit/fs/change-fixture.h"

#include "fs/events/change_impl.h"

/* ---- what the comparison shows while an own write is in flight ---- */

static void a_difference_is_raised_when_the_own_write_fails(void **state)
{
	lose_connection();
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	begin_own(ZK_EVENT_NODE_CREATED, "/d/new");
	begin_own(ZK_EVENT_NODE_DELETED, "/d/old");
	fake_znodes_set("/d/f");
	fake_znodes_create("/d/new");
	fake_znodes_delete("/d/old");
	reconnect();
	fake_znodes_answer_all();
	assert_raised("");
	fail_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
	fail_own(ZK_EVENT_NODE_CREATED, "/d/new");
	assert_raised("CREATE /d/new");
	fail_own(ZK_EVENT_NODE_DELETED, "/d/old");
	assert_raised("DELETE /d/old");
}

static void the_event_of_an_own_deletion_invalidates_before_the_reply(void **state)
{
	fake_mount_inval_count = 0;
	begin_own(ZK_EVENT_NODE_DELETED, "/d/f");
	change_event(fs, ZK_EVENT_NODE_DELETED, bytes_of_text("/d/f"), fake_znodes_delete("/d/f"));
	assert_int_equal(fake_mount_inval_count, 1);
	assert_raised("");
	change_own_end(fs, ZK_EVENT_NODE_DELETED, bytes_of_text("/d/f"), true);
	assert_raised("");
}

static void what_is_made_anew_is_raised_when_the_own_write_fails(void **state)
{
	lose_connection();
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_delete("/d/f");
	fake_znodes_create("/d/f");
	reconnect();
	fake_znodes_answer_all();
	fail_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	assert_raised("DELETE /d/f, CREATE /d/f");
}

/* Changed on the new connection, behind the watch and before the question. */
static void an_event_and_its_difference_are_raised_once(void **state)
{
	lose_connection();
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	reconnect();
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	fail_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

/* The znode's end came before the watch, its new beginning behind it. */
static void a_missed_end_comes_before_the_events(void **state)
{
	lose_connection();
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_delete("/d/f");
	reconnect();
	fake_znodes_create("/d/f");
	event(ZK_EVENT_NODE_CREATED, "/d/f");
	fake_znodes_answer_all();
	fail_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	assert_raised("DELETE /d/f, CREATE /d/f");
}

/* What was in the value before is coalesced with it. */
static void an_own_write_that_succeeds_takes_the_differences_of_its_kind(void **state)
{
	struct zk_stat stat;

	lose_connection();
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_set("/d/f");
	reconnect();
	fake_znodes_answer_all();
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	stat = fake_znodes_stat("/d/f");
	znode_set(fs_cache(fs), bytes_of_text("/d/f"), NULL, &stat);
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, bytes_of_text("/d/f"), true);
	fake_znodes_answer_all();
	assert_raised("");
}

/* Of the others' events none is lost so. */
static void an_own_write_that_succeeds_takes_one_event(void **state)
{
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, bytes_of_text("/d/f"), true);
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

/* ---- one-shot watches: what an answer shows while an own write is in flight ---- */

static void a_file_that_nobody_looked_up_is_raised_when_its_watch_is_armed_again(void **state)
{
	for (int i = 0; i < 2; i++) {
		fake_znodes_set("/d/old");
		event(ZK_EVENT_NODE_DATA_CHANGED, "/d/old");
		assert_raised("");
		fake_znodes_answer_all();
		assert_raised("MODIFY /d/old");
	}
	fake_znodes_set("/d/old");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/old");
	fake_znodes_delete("/d/old");
	event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/old, DELETE /d/old");
}

static void a_write_is_raised_though_the_kernel_forgets_the_file_meanwhile(void **state)
{
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	node_forget(fs->nodes, node_of_path(fs->nodes, bytes_of_text("/d/f")), 1);
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

static void a_write_is_raised_though_an_outage_ends_the_question(void **state)
{
	fake_znodes_set("/d/old");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/old");
	lose_connection();
	fake_znodes_time_out_all();
	reconnect();
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/old");
}

static void a_value_seen_while_an_own_set_failed_is_raised(void **state)
{
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("");
	fail_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

static void a_name_seen_while_an_own_create_failed_is_raised(void **state)
{
	begin_own(ZK_EVENT_NODE_CREATED, "/d/new");
	fake_znodes_create("/d/new");
	event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
	fake_znodes_answer_all();
	assert_raised("");
	fail_own(ZK_EVENT_NODE_CREATED, "/d/new");
	fake_znodes_answer_all();
	assert_raised("CREATE /d/new");
}

static void an_end_seen_while_an_own_write_failed_is_raised(void **state)
{
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	begin_own(ZK_EVENT_NODE_DELETED, "/d/old");
	fake_znodes_delete("/d/f");
	fake_znodes_delete("/d/old");
	event(ZK_EVENT_NODE_DELETED, "/d/f");
	event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
	fake_znodes_answer_all();
	assert_raised("");
	fail_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("DELETE /d/f");
	fail_own(ZK_EVENT_NODE_DELETED, "/d/old");
	fake_znodes_answer_all();
	assert_raised("DELETE /d/old");
}

static void what_was_made_anew_while_an_own_write_failed_is_raised(void **state)
{
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_delete("/d/f");
	fake_znodes_create("/d/f");
	event(ZK_EVENT_NODE_DELETED, "/d/f");
	event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
	fake_znodes_answer_all();
	assert_raised("");
	fail_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("DELETE /d/f, CREATE /d/f");
}

static void the_last_of_several_own_writes_ends_the_wait(void **state)
{
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	fail_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("");
	fail_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

static void what_was_made_anew_before_an_own_set_is_raised(void **state)
{
	struct zk_stat stat;

	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_delete("/d/f");
	fake_znodes_create("/d/f");
	event(ZK_EVENT_NODE_DELETED, "/d/f");
	event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
	fake_znodes_answer_all();
	assert_raised("");
	fake_znodes_set("/d/f");
	stat = fake_znodes_stat("/d/f");
	znode_set(fs_cache(fs), bytes_of_text("/d/f"), NULL, &stat);
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, bytes_of_text("/d/f"), true);
	assert_raised("DELETE /d/f, CREATE /d/f");
}

/* The create's reply has told what the znode is; the caller goes on with that. */
static void an_own_create_is_known_though_its_name_was_seen_before(void **state)
{
	struct zk_stat stat;

	begin_own(ZK_EVENT_NODE_CREATED, "/d/new");
	fake_znodes_create("/d/new");
	event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
	fake_znodes_answer_all();
	fake_znodes_delete("/d/new");
	event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
	fake_znodes_create("/d/new");
	stat = fake_znodes_stat("/d/new");
	znode_created(fs_cache(fs), bytes_of_text("/d/new"), bytes_of("x", 1), &stat);
	change_own_end(fs, ZK_EVENT_NODE_CREATED, bytes_of_text("/d/new"), true);
	assert_true(znode_peek(fs_cache(fs), bytes_of_text("/d/new"))->known & ZNODE_STAT);
	fake_znodes_answer_all();
	assert_raised("");
}

/* After a lost connection an answer may come before it is known that the write was done. */
static void an_own_write_seen_before_its_end_is_not_raised(void **state)
{
	struct zk_stat stat;

	begin_own(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	begin_own(ZK_EVENT_NODE_CREATED, "/d/new");
	begin_own(ZK_EVENT_NODE_DELETED, "/d/old");
	fake_znodes_set("/d/f");
	fake_znodes_create("/d/new");
	fake_znodes_delete("/d/old");
	lose_connection();
	reconnect();
	fake_znodes_answer_all();
	stat = fake_znodes_stat("/d/f");
	znode_set(fs_cache(fs), bytes_of_text("/d/f"), NULL, &stat);
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, bytes_of_text("/d/f"), true);
	stat = fake_znodes_stat("/d/new");
	znode_created(fs_cache(fs), bytes_of_text("/d/new"), bytes_of("x", 1), &stat);
	change_own_end(fs, ZK_EVENT_NODE_CREATED, bytes_of_text("/d/new"), true);
	znode_deleted(fs_cache(fs), bytes_of_text("/d/old"));
	change_own_end(fs, ZK_EVENT_NODE_DELETED, bytes_of_text("/d/old"), true);
	fake_znodes_answer_all();
	assert_raised("");
}

/* ---- own writes whose replies bring no Stat ---- */

/* Done by a multi: the cache is told no Stat, but the txn is known. */
static void own_multi(enum zk_event_type kind, const char *path)
{
	bool creates = kind == ZK_EVENT_NODE_CREATED;
	zxid_t zxid;

	begin_own(kind, path);
	zxid = creates ? fake_znodes_create(path) : fake_znodes_set(path);
	znode_forget(fs_cache(fs), bytes_of_text(path), ZNODE_STAT | ZNODE_DATA);
	if (creates)
		node_get(fs->nodes, NODE_DIR, bytes_of_text(path), NULL, zxid)->slot.lookup_count =
			1;
	change_own_end_as(fs, kind, bytes_of_text(path), bytes_of_text(path), zxid);
}

static void what_others_set_right_after_it_is_raised(void **state)
{
	own_multi(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

static void what_others_set_right_after_a_create_is_raised(void **state)
{
	own_multi(ZK_EVENT_NODE_CREATED, "/d/new");
	fake_znodes_set("/d/new");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/new");
}

static void what_others_create_in_it_before_its_first_list_is_raised(void **state)
{
	own_multi(ZK_EVENT_NODE_CREATED, "/d/new");
	fake_znodes_create("/d/new/x");
	fake_znodes_answer_all();
	assert_raised("CREATE /d/new/x");
}

static void it_is_not_raised_itself(void **state)
{
	own_multi(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	own_multi(ZK_EVENT_NODE_CREATED, "/d/new");
	own_multi(ZK_EVENT_NODE_CREATED, "/d/new/x");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
	fake_znodes_answer_all();
	assert_raised("");
}

static void what_others_set_right_after_it_is_a_difference(void **state)
{
	lose_connection();
	reconnect();
	own_multi(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_set("/d/f");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

static void it_is_no_difference_itself(void **state)
{
	lose_connection();
	reconnect();
	own_multi(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	own_multi(ZK_EVENT_NODE_CREATED, "/d/new");
	fake_znodes_answer_all();
	assert_raised("");
}

/* The Stat of /d/old is known from arming its watch, and its list is not. */
static void a_first_child_right_behind_a_lookup_is_raised(void **state)
{
	struct node *node = node_get(fs->nodes, NODE_DIR, bytes_of_text("/d/old"), NULL,
				     fake_znodes_stat("/d/old").czxid);

	znode_disarm(fs_cache(fs), bytes_of_text("/d/old"), ZNODE_CHILD_WATCH);
	node->znode->stat = fake_znodes_stat("/d/old");
	change_one_shot_seen(fs, node->znode, ZNODE_STAT);
	node->slot.lookup_count = 1;
	znode_held(fs_cache(fs), node->znode);
	fake_znodes_create("/d/old/x");
	fake_znodes_answer_all();
	assert_raised("CREATE /d/old/x");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		test(a_difference_is_raised_when_the_own_write_fails),
		test(what_is_made_anew_is_raised_when_the_own_write_fails),
		test(an_event_and_its_difference_are_raised_once),
		test(a_missed_end_comes_before_the_events),
		test(an_own_write_that_succeeds_takes_the_differences_of_its_kind),
		test(an_own_write_that_succeeds_takes_one_event),
		test(the_event_of_an_own_deletion_invalidates_before_the_reply),
		test_one_shot(a_file_that_nobody_looked_up_is_raised_when_its_watch_is_armed_again),
		test_one_shot(a_write_is_raised_though_the_kernel_forgets_the_file_meanwhile),
		test_one_shot(a_write_is_raised_though_an_outage_ends_the_question),
		test_one_shot(a_value_seen_while_an_own_set_failed_is_raised),
		test_one_shot(a_name_seen_while_an_own_create_failed_is_raised),
		test_one_shot(an_end_seen_while_an_own_write_failed_is_raised),
		test_one_shot(what_was_made_anew_while_an_own_write_failed_is_raised),
		test_one_shot(the_last_of_several_own_writes_ends_the_wait),
		test_one_shot(what_was_made_anew_before_an_own_set_is_raised),
		test_one_shot(an_own_create_is_known_though_its_name_was_seen_before),
		test_one_shot(an_own_write_seen_before_its_end_is_not_raised),
		test_one_shot(what_others_set_right_after_it_is_raised),
		test_one_shot(what_others_set_right_after_a_create_is_raised),
		test_one_shot(what_others_create_in_it_before_its_first_list_is_raised),
		test_one_shot(a_first_child_right_behind_a_lookup_is_raised),
		test_one_shot(it_is_not_raised_itself),
		test(what_others_set_right_after_it_is_a_difference),
		test(it_is_no_difference_itself),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
