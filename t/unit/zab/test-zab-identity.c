/* Ensembles are told apart by their IDs, and restored or recovered data starts a new one. */
#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

enum { MONDAY = 101, TUESDAY = 103, EPOCH = 10000, QUIET_MS = 20000 };

/* What zkfsd --restore does to the disk of a server that is down. */
static void restore(int64_t sid, uint64_t source, uint32_t epoch, const char *texts)
{
	struct sim_disk_copy copy = {.accepted_epoch = epoch, .current_epoch = epoch};
	zxid_t zxid = zxid_make(epoch, 0);
	struct buf marks;

	buf_init(&marks, ZAB_MARKS_SIZE_MAX);
	zab_write_restored(&marks, source, zxid);
	copy.marks = blob_new(buf_bytes(&marks));
	copy.valid.base = copy.valid.tree_zxid = zxid;
	copy.valid.tree = blob_new(bytes_of_text(texts));
	sim_disk_restore(&node(sid)->disk, &copy, ZAB_ALONE);
	node(sid)->config.may_bootstrap = false;
	sim_disk_copy_release(&copy);
	buf_release(&marks);
}

/* All servers have committed "old", and are down. */
static void live_and_stop(void)
{
	start_all();
	propose(cluster_await(&cluster, cluster.count), "old");
	crash_all();
}

static void assert_all_serve(int count, const char *texts)
{
	cluster_await(&cluster, count);
	for (int64_t sid = 1; sid <= count; sid++)
		assert_applied(sid, texts);
}

static void assert_stays_out(int64_t sid, const char *texts)
{
	zxid_t logged = sim_disk_logged(&node(sid)->disk);

	run_for(QUIET_MS);
	assert_false(node(sid)->is_serving);
	assert_int_equal(sim_disk_logged(&node(sid)->disk), logged);
	assert_int_equal(node(sid)->counts.installs, 0);
	if (texts)
		assert_applied(sid, texts);
}

/* ---- IDs ---- */

/* It has the first transaction of epoch 1 only in its tree, as after a SNAP, and so no mark. */
static void lose_marks(int64_t sid)
{
	struct sim_disk *disk = &node(sid)->disk;
	struct bytes stored = blob_bytes(disk->marks);
	struct jute_reader reader;
	struct marks lost;
	struct buf marks;

	jute_reader_init(&reader, stored.data, bytes_size(stored), bytes_size(stored));
	marks_read(&reader, &lost);
	buf_init(&marks, ZAB_MARKS_SIZE_MAX);
	marks_write(&marks, &(struct marks){0});
	buf_append(&marks, reader.at, jute_left(&reader));
	blob_unref(disk->marks);
	disk->marks = blob_new(buf_bytes(&marks));
	buf_release(&marks);
	put_tree(sid, sim_disk_logged(disk), "old");
	disk->rows = SIM_ROWS_DROPPED;
}

/* zabsim --story earlier found that this disk was replaced. */
static void an_old_disk_without_a_mark_of_its_only_epoch_stays_out(void **state)
{
	int64_t leader;

	live_and_stop();
	lose_marks(3);
	run_for(1);
	leader = begin_anew_without_3();
	propose(leader, "more");
	start(3);
	assert_stays_out(3, "old");
	assert_int_equal(times_said(3, "belongs to another ensemble"), 2);
	assert_int_equal(times_said(leader, "server 3 has another history"), 1);
}

static void an_old_disk_without_a_common_epoch_wins_no_election(void **state)
{
	for (int i = 0; i < 3; i++) {
		start_all();
		cluster_await(&cluster, 3);
		crash_all();
	}
	live_and_stop();
	run_for(1);
	(void)begin_anew_without_3();
	crash_all();
	start_all();
	assert_stays_out(3, NULL);
	assert_all_serve(2, "new");
}

static void a_server_of_an_earlier_version_comes_and_goes(void **state)
{
	live_and_stop();
	sim_host_wipe(node(3));
	node(3)->is_reticent = true;
	start_all();
	propose(cluster_await(&cluster, 3), "mixed");
	crash_all();
	node(3)->is_reticent = false;
	start_all();
	propose(cluster_await(&cluster, 3), "upgraded");
	assert_all_serve(3, "old mixed upgraded");
}

/* ---- restores ---- */

static void a_restored_server_waits_for_all_voters_and_fills_the_empty_ones(void **state)
{
	restore(1, MONDAY, EPOCH, "a b");
	start(2);
	start(1);
	run_for(QUIET_MS);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	assert_int_equal(times_said(1, "each empty or restored from the same source"), 1);
	start(3);
	assert_all_serve(3, "a b");
	assert_int_equal(node(1)->epoch, EPOCH + 1);
}

static void servers_that_restored_one_source_agree_whatever_their_epochs(void **state)
{
	restore(1, MONDAY, EPOCH + 7, "a b");
	restore(2, MONDAY, EPOCH + 7, "a b");
	restore(3, MONDAY, EPOCH, "a b");
	start_all();
	propose(cluster_await(&cluster, 3), "c");
	assert_all_serve(3, "a b c");
	assert_int_equal(node(3)->epoch, EPOCH + 8);
	assert_int_equal(times_said(1, "another history") + times_said(3, "another history"), 0);
}

static void servers_that_restored_different_sources_both_keep_theirs(void **state)
{
	restore(1, MONDAY, EPOCH, "a");
	restore(2, TUESDAY, EPOCH + 1, "a b");
	start_all();
	assert_stays_out(1, "a");
	assert_stays_out(2, "a b");
	assert_int_equal(times_said(1, "server 2 has another history"), 1);
	assert_int_equal(times_said(2, "server 1 has another history"), 1);
}

static void a_restored_server_neither_joins_nor_disturbs_the_old_ensemble(void **state)
{
	live_and_stop();
	restore(3, MONDAY, EPOCH, "a");
	start_all();
	assert_stays_out(3, "a");
	assert_all_serve(2, "old");
	assert_int_equal(times_said(1, "check that server."), 0);
	assert_int_equal(times_said(3, "check that server."), 0);
	assert_int_equal(node(1)->epoch, 2);
}

static void a_member_with_other_data_holds_up_the_restore_and_keeps_it(void **state)
{
	live_and_stop();
	restore(1, MONDAY, EPOCH, "a");
	sim_host_wipe(node(2));
	start_all();
	assert_stays_out(3, NULL);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	assert_true(times_said(1, "Server 3 has another history"));
}

/* Server sid comes back with its disk of the old ensemble, changed by age. */
static void come_back_after_recovery(int64_t sid, void (*age)(int64_t sid))
{
	struct sim_disk_copy old;

	live_and_stop();
	sim_disk_save(&node(sid)->disk, &old);
	restore(1, MONDAY, EPOCH, "old");
	for (int64_t other = 2; other <= cluster.count; other++)
		sim_host_wipe(node(other));
	start_all();
	propose(cluster_await(&cluster, cluster.count), "new");
	crash(sid);
	sim_disk_restore(&node(sid)->disk, &old, ZAB_MEMBER);
	sim_disk_copy_release(&old);
	node(sid)->counts.installs = 0;
	age(sid);
	start(sid);
	assert_stays_out(sid, NULL);
	assert_true(times_said(1, "another history") + times_said(1, "from before this ensemble"));
	assert_all_serve(2, "old new");
}

static void as_it_was(int64_t sid)
{
}

static void without_id(int64_t sid)
{
	blob_unref(node(sid)->disk.marks);
	node(sid)->disk.marks = NULL;
}

static void as_apache(int64_t sid)
{
	without_id(sid);
	node(sid)->is_reticent = true;
}

static void a_peer_that_was_only_down_is_not_overwritten(void **state)
{
	come_back_after_recovery(3, as_it_was);
}

static void nor_is_one_that_has_no_id(void **state)
{
	come_back_after_recovery(3, without_id);
}

static void nor_is_one_that_says_nothing_of_its_disk(void **state)
{
	come_back_after_recovery(3, as_apache);
}

static void nor_is_such_an_observer(void **state)
{
	come_back_after_recovery(4, as_apache);
}

static void the_same_source_restored_later_does_not_join(void **state)
{
	restore(1, MONDAY, EPOCH, "a");
	start_all();
	propose(cluster_await(&cluster, 3), "b");
	crash(3);
	restore(3, MONDAY, EPOCH, "a");
	node(3)->counts.installs = 0;
	start(3);
	assert_stays_out(3, "a");
	assert_all_serve(2, "a b");
}

/* False: the ensemble was formed before that server had performed so many actions. */
static bool restore_with_a_crash(int64_t sid, uint64_t actions, bool restores_all)
{
	bool has_crashed;

	set_up_servers(3, 0);
	restore(2, MONDAY, EPOCH + 1, "a");
	if (restores_all) {
		restore(1, MONDAY, EPOCH + 1, "a");
		restore(3, MONDAY, EPOCH, "a");
	}
	start_all();
	node(sid)->actions_left = actions;
	run_for(QUIET_MS);
	has_crashed = !node(sid)->is_up;
	node(sid)->actions_left = 0;
	start_all();
	propose(cluster_await(&cluster, 3), "b");
	assert_all_serve(3, "a b");
	for (int64_t each = 1; each <= 3; each++)
		assert_int_equal(times_said(each, "another history"), 0);
	sim_ensemble_release(&cluster);
	return has_crashed;
}

static void a_restore_survives_a_crash_at_each_step(void **state)
{
	enum { ACTIONS_MAX = 90 };

	for (int64_t sid = 1; sid <= 3; sid++)
		for (uint64_t actions = 1; actions <= ACTIONS_MAX; actions++) {
			assert_true(restore_with_a_crash(sid, actions, false));
			assert_true(restore_with_a_crash(sid, actions, true));
		}
}

/* ---- a lost quorum ---- */

static void a_survivor_and_empty_servers_each_name_the_way_out(void **state)
{
	live_and_stop();
	sim_host_wipe(node(1));
	sim_host_wipe(node(3));
	start(1);
	run_for(QUIET_MS);
	assert_int_equal(times_said(1, "read \"Recover from a lost quorum\""), 1);
	assert_int_equal(times_said(1, "--recover"), 0);
	start_all();
	run_for(QUIET_MS);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	for (int64_t sid = 1; sid <= 3; sid++) {
		assert_true(times_said(sid, "(here server 2, zxid 0x100000001)"));
		assert_int_equal(times_said(sid, "run \"zkfsd --recover") > 0, sid == 2);
	}
}

int main(void)
{
#define OF_THREE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		OF_THREE(an_old_disk_without_a_mark_of_its_only_epoch_stays_out),
		OF_THREE(an_old_disk_without_a_common_epoch_wins_no_election),
		OF_THREE(a_server_of_an_earlier_version_comes_and_goes),
		OF_THREE(a_restored_server_waits_for_all_voters_and_fills_the_empty_ones),
		OF_THREE(servers_that_restored_one_source_agree_whatever_their_epochs),
		OF_THREE(servers_that_restored_different_sources_both_keep_theirs),
		OF_THREE(a_restored_server_neither_joins_nor_disturbs_the_old_ensemble),
		OF_THREE(a_member_with_other_data_holds_up_the_restore_and_keeps_it),
		OF_THREE(a_peer_that_was_only_down_is_not_overwritten),
		OF_THREE(nor_is_one_that_has_no_id),
		OF_THREE(nor_is_one_that_says_nothing_of_its_disk),
		cmocka_unit_test_setup_teardown(nor_is_such_an_observer, set_up_observer,
						tear_down),
		OF_THREE(the_same_source_restored_later_does_not_join),
		cmocka_unit_test(a_restore_survives_a_crash_at_each_step),
		OF_THREE(a_survivor_and_empty_servers_each_name_the_way_out),
	};

	return cmocka_run_group_tests_name("zab-identity", tests, NULL, NULL);
}
