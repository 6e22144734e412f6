/* What a comparison after a lost connection raises. */
#include "fs/cache/announced.h"
#include "fs/events/compare.h"
#include "t/unit/fs/change-fixture.h"

static void ignore(void *data, int32_t code, int error, struct znode *znode)
{
}

/* ---- a comparison after a lost connection ---- */

static void what_changed_while_it_was_away_is_raised(void **state)
{
	lose_connection();
	fake_znodes_set("/d/f");
	fake_znodes_delete("/d/old");
	fake_znodes_create("/d/new");
	reconnect();
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f, DELETE /d/old, CREATE /d/new");
}

/* The kernel holds their directory, which may be watched. */
static void what_changed_of_files_that_nobody_looked_up_is_raised(void **state)
{
	fake_znodes_create("/d/same");
	event(ZK_EVENT_NODE_CREATED, "/d/same");
	assert_raised("CREATE /d/same");
	fake_znodes_set("/d/old");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/old");
	assert_raised("MODIFY /d/old");
	lose_connection();
	fake_znodes_set("/d/old");
	reconnect();
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/old");
}

static void own_writes_in_the_midst_of_a_comparison_are_no_differences(void **state)
{
	lose_connection();
	reconnect();
	own_set("/d/f");
	own_delete("/d/old");
	own_create("/d/new");
	fake_znodes_answer_all();
	assert_raised("");
}

static void own_delete_of_what_is_held_is_no_difference(void **state)
{
	lose_connection();
	reconnect();
	own_delete("/d/f");
	fake_znodes_answer_all();
	assert_raised("");
}

static void what_others_set_after_an_own_set_is_raised(void **state)
{
	lose_connection();
	reconnect();
	own_set("/d/f");
	fake_znodes_set("/d/f");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

static void what_others_make_anew_after_an_own_create_is_raised(void **state)
{
	lose_connection();
	reconnect();
	own_delete("/d/f");
	own_create("/d/f");
	fake_znodes_delete("/d/f");
	fake_znodes_create("/d/f");
	fake_znodes_answer_all();
	assert_raised("DELETE /d/f, CREATE /d/f");
}

static void what_is_made_anew_after_an_own_delete_is_created(void **state)
{
	lose_connection();
	reconnect();
	own_delete("/d/f");
	fake_znodes_create("/d/f");
	fake_znodes_answer_all();
	assert_raised("CREATE /d/f");
}

static void own_file_made_anew_and_written_is_no_difference(void **state)
{
	lose_connection();
	reconnect();
	own_delete("/d/f");
	own_create("/d/f");
	own_set("/d/f");
	fake_znodes_answer_all();
	assert_raised("");
}

static void own_writes_are_remembered_for_one_comparison(void **state)
{
	lose_connection();
	reconnect();
	own_delete("/d/old");
	fake_znodes_answer_all();
	fake_znodes_create("/d/old");
	change_event(fs, ZK_EVENT_NODE_CREATED, bytes_of_text("/d/old"), -1);
	assert_raised("CREATE /d/old");
	znode_get(fs, bytes_of_text("/d"), ZNODE_CHILDREN, ignore, NULL);
	fake_znodes_answer_all();

	lose_connection();
	fake_znodes_delete("/d/old");
	reconnect();
	fake_znodes_answer_all();
	assert_raised("DELETE /d/old");
}

/* ---- what happens before the turn of a path ---- */

/* Nothing is compared until the server has said what has changed, or has refused to. */
static void reconnect_and_ask(void)
{
	fs->session.is_live = fs->cache->limits_lists = true;
	change_catch_up(fs);
	(void)drain(fs);
}

static void a_node_that_a_lookup_replaces_is_compared(void **state)
{
	zxid_t czxid;

	znode_doubt(fs_cache(fs), bytes_of_text("/d")); /* no old list shows the name */
	lose_connection();
	fake_znodes_delete("/d/f");
	czxid = fake_znodes_create("/d/f");
	reconnect_and_ask();
	node_get(fs->nodes, NODE_FILE, bytes_of_text("/d/f"), NULL, czxid)->slot.lookup_count = 1;
	fake_znodes_answer_all();
	assert_raised("DELETE /d/f, CREATE /d/f");
}

static void a_node_that_the_kernel_forgets_is_compared_as_a_name(void **state)
{
	lose_connection();
	fake_znodes_set("/d/f");
	reconnect_and_ask();
	node_forget(fs->nodes, node_of_path(fs->nodes, bytes_of_text("/d/f")), 1);
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

static void a_list_that_a_read_replaces_is_compared(void **state)
{
	lose_connection();
	fake_znodes_delete("/d/old");
	znode_get(fs, bytes_of_text("/d"), ZNODE_CHILDREN, ignore, NULL);
	fake_znodes_answer_all();
	reconnect();
	lose_connection();
	fake_znodes_answer_all();
	reconnect();
	fake_znodes_answer_all();
	assert_raised("DELETE /d/old");
}

static void a_file_that_is_not_cached_is_compared_by_its_stat(void **state)
{
	znode_peek(fs_cache(fs), bytes_of_text("/d/f"))->attrs_of.czxid = 0;
	lose_connection();
	fake_znodes_set("/d/f");
	fake_znodes_delete("/d/old");
	fake_znodes_create("/d/old");
	reconnect();
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f, DELETE /d/old, CREATE /d/old");
	znode_peek(fs_cache(fs), bytes_of_text("/d/f"))->attrs_of.czxid = 0;
	lose_connection();
	fake_znodes_create("/d/f/child");
	reconnect();
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

static void only_what_the_server_names_is_compared(void **state)
{
	zxid_t czxid = fake_znodes_stat("/d/old").czxid;

	lose_connection();
	fake_znodes_set("/d/f");
	fake_znodes_delete("/d/old");
	fake_znodes_name_as_changed("/d/old", czxid);
	reconnect_and_ask();
	fake_znodes_answer_oldest(); /* the ids */
	fake_znodes_answer_oldest();
	assert_int_equal(fake_znodes_asked(), 1);
	lose_connection();
	reconnect_and_ask();
	fake_znodes_answer_all();
	assert_raised("DELETE /d/old");
}

/* The second comparison starts from the zxid of the first, before that name was created. */
static void the_end_of_a_name_that_an_event_has_told_is_raised(void **state)
{
	zxid_t czxid;

	fake_znodes_delete("/d/old");
	event(ZK_EVENT_NODE_DELETED, "/d/old");
	lose_connection();
	reconnect_and_ask();
	czxid = fake_znodes_create("/d/old");
	change_event(fs, ZK_EVENT_NODE_CREATED, bytes_of_text("/d/old"), czxid);
	lose_connection();
	fake_znodes_delete("/d/old");
	fake_znodes_name_as_changed("/d/old", czxid);
	reconnect_and_ask();
	fake_znodes_answer_all();
	assert_raised("DELETE /d/old, CREATE /d/old, DELETE /d/old");
}

/* The creation had no event, because the session could not read the file at first. */
static zxid_t delete_and_return_silently(void)
{
	zxid_t czxid;

	fake_znodes_delete("/d/old");
	event(ZK_EVENT_NODE_DELETED, "/d/old");
	assert_raised("DELETE /d/old");
	czxid = fake_znodes_create("/d/old");
	znode_get(fs, bytes_of_text("/d"), ZNODE_CHILDREN, ignore, NULL);
	fake_znodes_answer_all();
	return czxid;
}

static void the_second_end_of_a_listed_name_is_raised(void **state)
{
	delete_and_return_silently();
	lose_connection();
	fake_znodes_delete("/d/old");
	reconnect();
	fake_znodes_answer_all();
	assert_raised("DELETE /d/old");
}

static void so_it_is_if_the_server_names_it(void **state)
{
	zxid_t czxid = delete_and_return_silently();

	lose_connection();
	fake_znodes_delete("/d/old");
	fake_znodes_name_as_changed("/d/old", czxid);
	reconnect_and_ask();
	fake_znodes_answer_all();
	assert_raised("DELETE /d/old");
}

/* The file may have been read from that server, without the change. */
static void what_a_lagging_server_lacked_is_compared_again(void **state)
{
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	assert_raised("MODIFY /d/f");
	lose_connection();
	reconnect();
	fake_znodes_lag(1);
	lose_connection();
	reconnect();
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

/* ---- events in the midst of a comparison ---- */

static void an_event_is_no_difference(void **state)
{
	lose_connection();
	reconnect();
	fake_znodes_delete("/d/f");
	event(ZK_EVENT_NODE_DELETED, "/d/f");
	fake_znodes_create("/d/new");
	event(ZK_EVENT_NODE_CREATED, "/d/new");
	fake_znodes_set("/d");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d");
	fake_znodes_answer_all();
	assert_raised("DELETE /d/f, CREATE /d/new, MODIFY /d");
}

static void what_events_tell_to_be_made_anew_is_no_difference(void **state)
{
	lose_connection();
	reconnect();
	fake_znodes_delete("/d/f");
	event(ZK_EVENT_NODE_DELETED, "/d/f");
	fake_znodes_create("/d/f");
	event(ZK_EVENT_NODE_CREATED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("DELETE /d/f, CREATE /d/f");
}

/* Another event doesn't tell of its end, and what is there is told last. */
static void a_missed_end_is_a_difference_whatever_else_was_told(void **state)
{
	lose_connection();
	fake_znodes_delete("/d/f");
	reconnect();
	fake_znodes_create("/d/f");
	event(ZK_EVENT_NODE_CREATED, "/d/f");
	assert_raised("CREATE /d/f");
	fake_znodes_answer_all();
	assert_raised("DELETE /d/f, CREATE /d/f");
}

static void what_is_changed_behind_another_loss_is_a_difference(void **state)
{
	lose_connection();
	reconnect();
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	lose_connection();
	fake_znodes_set("/d/f");
	reconnect();
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f, MODIFY /d/f");
}

static void an_event_is_remembered_for_one_comparison(void **state)
{
	lose_connection();
	reconnect();
	fake_znodes_set("/d/f");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/f");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
	lose_connection();
	fake_znodes_set("/d/f");
	reconnect();
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/f");
}

/* ---- a restore ---- */

static void restore_and_reconnect(void)
{
	lose_connection();
	fake_znodes_restore();
	compare_went_back(fs->events.compare);
	reconnect();
}

static void create_and_delete(const char *path)
{
	fake_znodes_create(path);
	event(ZK_EVENT_NODE_CREATED, path);
	fake_znodes_delete(path);
	event(ZK_EVENT_NODE_DELETED, path);
}

/* The session could not read the file at first, so only a list shows it. */
static void create_without_event(const char *path)
{
	fake_znodes_create(path);
	znode_listed_anew(fs_cache(fs), bytes_of_text(path));
	znode_get(fs, bytes_of_text("/d"), ZNODE_CHILDREN, ignore, NULL);
	fake_znodes_answer_all();
}

static void a_deletion_in_the_lost_history_hides_no_later_one(void **state)
{
	fake_znodes_back_up();
	create_and_delete("/d/new");
	restore_and_reconnect();
	fake_znodes_answer_all();
	assert_raised_also("CREATE /d/new, DELETE /d/new");

	create_without_event("/d/new");
	lose_connection();
	fake_znodes_delete("/d/new");
	reconnect();
	fake_znodes_answer_all();
	assert_raised("DELETE /d/new");
}

static void nor_does_it_hide_the_deletion_by_the_restore(void **state)
{
	fake_znodes_back_up();
	create_and_delete("/d/new");
	create_without_event("/d/new");
	assert_raised("CREATE /d/new, DELETE /d/new");
	restore_and_reconnect();
	fake_znodes_answer_all();
	assert_raised_also("DELETE /d/new");
}

static void a_restored_directory_is_created_although_a_write_comes_first(void **state)
{
	fake_znodes_create("/d/dir");
	fake_znodes_create("/d/dir/child");
	fake_znodes_back_up();
	fake_znodes_delete("/d/dir/child");
	fake_znodes_delete("/d/dir");
	restore_and_reconnect();
	fake_znodes_set("/d/dir");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/dir");
	fake_znodes_answer_all();
	assert_raised_also("CREATE /d/dir");
}

/* The name came back while the kernel did not hold its directory, so nothing was raised. */
static void a_restored_value_is_raised_for_a_name_that_was_created_again(void **state)
{
	fake_znodes_back_up();
	compare_deleted(fs->events.compare, bytes_of_text("/d/old"));
	restore_and_reconnect();
	fake_znodes_answer_all();
	assert_raised_also("MODIFY /d/old");
}

static void a_restored_value_is_raised_although_a_lookup_comes_first(void **state)
{
	struct bytes path = bytes_of_text("/d/old");
	struct znode *znode = znode_peek(fs_cache(fs), path);

	fake_znodes_back_up();
	fake_znodes_set("/d/old");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/old");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/old");
	/* An eviction has taken what was announced of the file. */
	announced_free(znode->watchers.announced);
	znode->watchers.announced = NULL;
	restore_and_reconnect();
	node_get(fs->nodes, NODE_FILE, path, NULL, fake_znodes_stat("/d/old").czxid)
		->slot.lookup_count = 1;
	fake_znodes_answer_all();
	assert_raised_also("MODIFY /d/old");
}

/* ---- types ---- */

/* The server names another path, because the event of the child has come before the outage. */
static void a_type_check_that_an_outage_ends_is_repeated(void **state)
{
	fake_znodes_create("/d/f/child");
	znode_forget(fs_cache(fs), bytes_of_text("/d/f"), ZNODE_ALL);
	change_check_type(fs, node_of_path(fs->nodes, bytes_of_text("/d/f")));
	lose_connection();
	fake_znodes_time_out_all();
	fake_znodes_name_as_changed("/not/held", 1);
	reconnect_and_ask();
	fake_znodes_answer_all();
	assert_raised("DELETE /d/f, CREATE /d/f");
}

static void a_file_that_only_the_mount_holds_becomes_a_directory_by_a_child(void **state)
{
	struct node *file = node_hold(node_of_path(fs->nodes, bytes_of_text("/d/f")));

	node_forget(fs->nodes, file, 1);
	fake_znodes_create("/d/f/child");
	event(ZK_EVENT_NODE_CREATED, "/d/f/child");
	assert_raised("DELETE /d/f, CREATE /d/f");
	node_drop(fs->nodes, file);
}

/* ---- one-shot watches ---- */

/* Both lists of the directory have the name, but a listing between them has left it out. */
static void a_name_that_was_found_missing_is_created_again(void **state)
{
	fake_znodes_delete("/d/old");
	znode_get(fs, bytes_of_text("/d/old"), ZNODE_DATA, ignore, NULL);
	fake_znodes_answer_oldest();
	fake_znodes_create("/d/old");
	event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
	fake_znodes_answer_all();
	assert_raised("DELETE /d/old, CREATE /d/old");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		test(what_changed_while_it_was_away_is_raised),
		test(what_changed_of_files_that_nobody_looked_up_is_raised),
		test(own_writes_in_the_midst_of_a_comparison_are_no_differences),
		test(own_delete_of_what_is_held_is_no_difference),
		test(what_others_set_after_an_own_set_is_raised),
		test(what_others_make_anew_after_an_own_create_is_raised),
		test(what_is_made_anew_after_an_own_delete_is_created),
		test(own_file_made_anew_and_written_is_no_difference),
		test(own_writes_are_remembered_for_one_comparison),
		test(a_node_that_a_lookup_replaces_is_compared),
		test(a_node_that_the_kernel_forgets_is_compared_as_a_name),
		test(a_list_that_a_read_replaces_is_compared),
		test(a_file_that_is_not_cached_is_compared_by_its_stat),
		test(only_what_the_server_names_is_compared),
		test(the_end_of_a_name_that_an_event_has_told_is_raised),
		test(the_second_end_of_a_listed_name_is_raised),
		test(so_it_is_if_the_server_names_it),
		test(what_a_lagging_server_lacked_is_compared_again),
		test(an_event_is_no_difference),
		test(what_events_tell_to_be_made_anew_is_no_difference),
		test(a_missed_end_is_a_difference_whatever_else_was_told),
		test(what_is_changed_behind_another_loss_is_a_difference),
		test(an_event_is_remembered_for_one_comparison),
		test(a_deletion_in_the_lost_history_hides_no_later_one),
		test(nor_does_it_hide_the_deletion_by_the_restore),
		test(a_restored_directory_is_created_although_a_write_comes_first),
		test(a_type_check_that_an_outage_ends_is_repeated),
		test(a_file_that_only_the_mount_holds_becomes_a_directory_by_a_child),
		test_one_shot(a_restored_value_is_raised_for_a_name_that_was_created_again),
		test_one_shot(a_restored_value_is_raised_although_a_lookup_comes_first),
		test_one_shot(a_name_that_was_found_missing_is_created_again),
		test_one_shot(what_changed_while_it_was_away_is_raised),
		test_one_shot(own_writes_in_the_midst_of_a_comparison_are_no_differences),
		test_one_shot(own_delete_of_what_is_held_is_no_difference),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
