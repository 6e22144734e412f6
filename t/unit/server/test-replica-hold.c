/* Connections survive an election, and each member reports what became of them. */
#include <string.h>

#include "replica/server/replica_impl.h"
#include "replica/zab/zab_impl.h"
#include "t/unit/server/hold-fixture.h"

/* ---- holding ---- */

static void test_committed_writes_are_answered_and_the_others_are_sent_again(void **state)
{
	struct fixture *f = *state;

	begin(f);
	fake_read(f->driver, CLIENT, ZK_OP_EXISTS, "/a", true);
	assert_int_equal(cluster_code(&f->cluster, f->home, CLIENT), ZK_NONODE);
	sim_net_cut(&f->cluster.net, f->leader, f->home);
	fake_create(f->driver, CLIENT, "/a", "", ZK_PERSISTENT);
	cluster_settle(&f->cluster);
	assert_true(exists(f, "/a"));
	sim_host_crash(sim_ensemble_host(&f->cluster, f->leader), true);
	fake_read(f->driver, CLIENT, ZK_OP_SYNC, "/", false);
	fake_create(f->driver, CLIENT, "/a/b", "", ZK_PERSISTENT);
	fake_read(f->driver, CLIENT, ZK_OP_EXISTS, "/a/b", false);
	fake_request_bare(f->driver, CLIENT, ZK_OP_CLOSE_SESSION);
	cluster_run(&f->cluster, CLUSTER_SILENCE_MS + 400);
	fake_expect_event(f->driver, CLIENT, ZK_EVENT_NODE_CREATED, "/a");
	for (int32_t xid = 2; xid <= 6; xid++)
		fake_expect_reply(f->driver, CLIENT, xid, ZK_OK);
	assert_null(tree_find_session(leaders_tree(f), f->session));
}

static void test_held_connections_are_not_shed(void **state)
{
	struct fixture *f = *state;
	struct buf record = fake_record();

	begin(f);
	assert_int_not_equal(cluster_connect(&f->cluster, f->home, OTHER, 0), 0);
	isolate(f, f->home);
	cluster_run(&f->cluster, CLUSTER_SILENCE_MS + 400);
	jute_write_int(&record, 100);
	fake_request(f->driver, OTHER, ZK_OP_SHED, &record);
	buf_release(&record);
	assert_int_equal(cluster_code(&f->cluster, f->home, OTHER), ZK_OK);
	assert_false(fake_is_closed(f->driver, CLIENT));
}

static void test_a_shed_connection_gets_its_reply_across_a_failover(void **state)
{
	struct fixture *f = *state;

	begin(f);
	sim_net_cut(&f->cluster.net, f->leader, f->home);
	fake_create(f->driver, CLIENT, "/a", "", ZK_PERSISTENT);
	assert_int_equal(fake_shed(f->driver, 100).closed_count, 1);
	sim_host_crash(sim_ensemble_host(&f->cluster, f->leader), true);
	cluster_run(&f->cluster, CLUSTER_SILENCE_MS + 400);
	fake_expect_reply(f->driver, CLIENT, 1, ZK_OK);
}

static void test_a_write_that_the_same_leader_has_proposed_is_not_sent_again(void **state)
{
	struct fixture *f = *state;

	begin(f);
	cluster_stick(&f->cluster, f->leader, true);
	cluster_stick(&f->cluster, f->away, true);
	fake_create(f->driver, CLIENT, "/", "", ZK_PERSISTENT_SEQUENTIAL);
	cluster_settle(&f->cluster);
	cluster_cut(&f->cluster, f->home);
	cluster_run(&f->cluster, 300);
	assert_true(sim_ensemble_host(&f->cluster, f->home)->is_serving);
	cluster_stick(&f->cluster, f->leader, false);
	assert_int_equal(cluster_code(&f->cluster, f->home, CLIENT), ZK_OK);
	assert_true(exists(f, "/0000000000"));
	assert_false(exists(f, "/0000000001"));
	fake_create(f->driver, CLIENT, "/next", "", ZK_PERSISTENT);
	assert_int_equal(cluster_code(&f->cluster, f->home, CLIENT), ZK_OK);
}

static void give_up_a_write(struct fixture *f)
{
	isolate(f, f->home);
	fake_create(f->driver, CLIENT, "/given-up", "", ZK_PERSISTENT);
}

static void expect_no_effect(struct fixture *f)
{
	assert_false(fake_is_closed(f->driver, CLIENT));
	reconnect_home(f);
	assert_true(sim_ensemble_is_whole(&f->cluster));
	assert_true(fake_is_closed(f->driver, CLIENT));
	fake_expect_nothing(f->driver, CLIENT);
	assert_false(exists(f, "/given-up"));
}

/* The new connection uses the same xid again, as kazoo does. */
static void test_a_write_is_neither_sent_nor_answered_after_its_client_has_moved(void **state)
{
	struct fixture *f = *state;

	begin(f);
	give_up_a_write(f);
	assert_int_equal(cluster_connect(&f->cluster, f->away, OTHER, f->session), f->session);
	fake_create(cluster_driver(&f->cluster, f->away), OTHER, "/a", "", ZK_PERSISTENT);
	assert_int_equal(cluster_code(&f->cluster, f->away, OTHER), ZK_OK);
	hand_over(f, f->away);
	expect_no_effect(f);
	fake_delete(cluster_driver(&f->cluster, f->away), OTHER, "/a", -1);
	assert_int_equal(cluster_code(&f->cluster, f->away, OTHER), ZK_OK);
}

static void test_a_connection_whose_session_has_moved_is_not_held(void **state)
{
	struct fixture *f = *state;

	begin(f);
	assert_int_equal(cluster_connect(&f->cluster, f->away, OTHER, f->session), f->session);
	give_up_a_write(f);
	hand_over(f, f->away);
	/* This leader does not know where the session is, so it would accept the write. */
	hand_over(f, f->leader);
	expect_no_effect(f);
	expect_outcome(f, OUTCOME_MOVED);
	assert_non_null(
		find_logged(f, f->home, "connections: 0 kept, 1 closed (moved); held writes: 0;"));
}

static void test_a_leader_in_between_may_not_have_logged_the_move(void **state)
{
	struct fixture *f = *state;

	member(f, 2)->hold_ms = 0;
	begin(f);
	give_up_a_write(f);
	hand_over(f, f->away);
	assert_int_equal(cluster_connect(&f->cluster, f->away, OTHER, f->session), f->session);
	hand_over(f, f->leader);
	expect_no_effect(f);
	expect_outcome(f, OUTCOME_UNSUPPORTED);
}

static void test_a_connection_is_kept_through_several_epochs(void **state)
{
	struct fixture *f = *state;

	begin(f);
	isolate(f, f->home);
	fake_create(f->driver, CLIENT, "/a", "", ZK_PERSISTENT);
	hand_over(f, f->away);
	hand_over(f, f->leader);
	reconnect_home(f);
	assert_int_equal(cluster_code(&f->cluster, f->home, CLIENT), ZK_OK);
}

static void test_the_upgrade_of_a_local_session_is_sent_again(void **state)
{
	struct fixture *f = *state;

	cluster_serve_readers(&f->cluster, 0, true);
	member(f, 1)->server.upgrades_sessions = true;
	begin(f);
	cluster_stop(&f->cluster, f->leader);
	fake_create(f->driver, CLIENT, "/a", "", ZK_EPHEMERAL);
	cluster_run(&f->cluster, 1000);
	assert_int_equal(cluster_code(&f->cluster, f->home, CLIENT), ZK_OK);
	assert_true(tree_find_session(leaders_tree(f), f->session)->open);
}

static void move_local_session(struct fixture *f, int64_t sid)
{
	cluster_serve_readers(&f->cluster, 0, true);
	begin(f);
	give_up_a_write(f);
	assert_int_equal(cluster_connect(&f->cluster, sid, OTHER, f->session), 0);
	hand_over(f, f->away);
	expect_no_effect(f);
}

static void test_a_local_session_that_a_follower_has_refused_writes_no_more(void **state)
{
	move_local_session(*state, 2);
}

static void test_a_local_session_that_the_leader_has_refused_writes_no_more(void **state)
{
	move_local_session(*state, 3);
}

static void test_a_hold_is_bounded(void **state)
{
	enum { END_MS = CLUSTER_SILENCE_MS + CLUSTER_HOLD_MS };
	struct fixture *f = *state;

	begin(f);
	silence_others(f);
	assert_in_range(keep_asking(f, TIMEOUT_MS), END_MS - 100, END_MS + 200);
	expect_outcome(f, OUTCOME_TIMEOUT);
	assert_non_null(find_logged(f, f->home, "closing 1 held client connections: no leader"));
}

/* An election takes two syncs in a row. */
static void fail_over_with_syncs_of(struct fixture *f, msec_t sync_ms)
{
	for (int64_t sid = 1; sid <= CLUSTER_NODE_COUNT; sid++)
		member(f, sid)->host.config.init_limit = 200;
	begin(f);
	sim_disk_set_slowness(&member(f, f->home)->host.disk, sync_ms * 1000);
	cluster_stop(&f->cluster, f->leader);
	(void)keep_asking(f, 8000); /* The caller checks the outcome. */
}

static void test_the_default_hold_lasts_while_the_synchronization_advances(void **state)
{
	member(*state, 1)->extends_hold = true;
	fail_over_with_syncs_of(*state, CLUSTER_HOLD_MS - 100);
	expect_outcome(*state, OUTCOME_KEPT);
}

static void test_it_ends_if_the_synchronization_stands_still(void **state)
{
	member(*state, 1)->extends_hold = true;
	fail_over_with_syncs_of(*state, CLUSTER_HOLD_MS + 100);
	expect_outcome(*state, OUTCOME_TIMEOUT);
}

static void test_a_hold_that_the_operator_has_set_is_not_extended(void **state)
{
	fail_over_with_syncs_of(*state, CLUSTER_HOLD_MS - 100);
	expect_outcome(*state, OUTCOME_TIMEOUT);
}

static void test_a_hold_ends_soon_if_the_other_members_are_down(void **state)
{
	struct fixture *f = *state;

	begin(f);
	cluster_stop(&f->cluster, f->away);
	cluster_stop(&f->cluster, f->leader);
	assert_in_range(keep_asking(f, TIMEOUT_MS), 0, 500);
	expect_outcome(f, OUTCOME_NO_QUORUM);
}

static void test_a_hold_does_not_delay_read_only_mode(void **state)
{
	struct fixture *f = *state;

	cluster_serve_readers(&f->cluster, 1000, false);
	begin(f);
	silence_others(f);
	assert_in_range(keep_asking(f, TIMEOUT_MS), 1000, CLUSTER_SILENCE_MS + 1200);
	assert_true(replica_is_read_only(f->driver->replica));
	expect_outcome(f, OUTCOME_ROLE);
}

static void test_a_session_moves_while_the_disk_of_the_leader_is_stalled(void **state)
{
	struct fixture *f = *state;

	begin(f);
	cluster_stick(&f->cluster, f->leader, true);
	assert_int_equal(cluster_connect(&f->cluster, f->away, OTHER, f->session), f->session);
}

static session_id_t connect_own_reader(struct fixture *f, connection_id_t id, session_id_t session)
{
	uint8_t password[ZK_PASSWORD_SIZE] = {0};
	const struct zk_connect_request request = {
		.timeout_ms = TIMEOUT_MS,
		.session_id = session,
		.password = bytes_of(password, sizeof(password)),
		.has_read_only = true,
		.read_only = true,
	};
	struct buf record = fake_record();

	session_password(session, password);
	zk_connect_request_write(&record, &request);
	fake_open(f->driver, id, "127.0.0.1");
	replica_client_is_own(f->driver->replica, id);
	fake_send(f->driver, id, buf_bytes(&record));
	buf_release(&record);
	return fake_take_session(f->driver, id);
}

static void test_the_own_mount_reads_during_a_hold(void **state)
{
	struct fixture *f = *state;
	session_id_t session;

	begin(f);
	silence_others(f);
	assert_int_equal(keep_asking(f, 1000), 1000);
	session = connect_own_reader(f, OTHER + 1, 0);
	assert_int_not_equal(session, 0);
	assert_int_equal(connect_own_reader(f, OTHER, session), session);
	fake_read(f->driver, OTHER, ZK_OP_EXISTS, "/", false);
	assert_int_equal(fake_take_code(f->driver, OTHER), ZK_OK);
	fake_create(f->driver, OTHER, "/a", "", ZK_PERSISTENT);
	assert_int_equal(fake_take_code(f->driver, OTHER), ZK_NOTREADONLY);
	assert_false(fake_is_closed(f->driver, CLIENT));
}

static void test_the_own_mount_stays_connected_when_read_only_mode_begins(void **state)
{
	struct fixture *f = *state;

	cluster_serve_readers(&f->cluster, CLUSTER_HOLD_MS + 1000, false);
	begin(f);
	silence_others(f);
	cluster_run(&f->cluster, CLUSTER_HOLD_MS + 1000);
	assert_int_not_equal(connect_own_reader(f, OTHER, 0), 0);
	cluster_run(&f->cluster, 1000);
	assert_true(replica_is_read_only(f->driver->replica));
	assert_false(fake_is_closed(f->driver, OTHER));
}

static void test_the_own_mount_reads_while_the_server_takes_no_writes(void **state)
{
	struct fixture *f = *state;

	begin(f);
	member(f, f->home)->pending_max = 0;
	fake_create(f->driver, CLIENT, "/a", "", ZK_PERSISTENT);
	cluster_run(&f->cluster, 100);
	fake_create(f->driver, CLIENT, "/b", "", ZK_PERSISTENT);
	cluster_run(&f->cluster, 100);
	assert_false(exists(f, "/b"));
	assert_int_not_equal(connect_own_reader(f, OTHER, 0), 0);
	fake_read(f->driver, OTHER, ZK_OP_EXISTS, "/", false);
	assert_int_equal(fake_take_code(f->driver, OTHER), ZK_OK);
}

static void test_a_leader_that_logs_no_moves_ends_the_hold_and_allows_no_other(void **state)
{
	struct fixture *f = *state;

	member(f, 2)->hold_ms = 0;
	begin(f);
	hand_over(f, f->away);
	expect_outcome(f, OUTCOME_UNSUPPORTED);
	connect_to(f, f->home);
	metrics_reset(f->metrics);
	cluster_stop(&f->cluster, f->away);
	cluster_settle(&f->cluster);
	expect_outcome(f, OUTCOME_UNSUPPORTED);
}

static void test_a_member_with_clientholdms_0_holds_nothing(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->hold_ms = 0;
	begin(f);
	hand_over(f, f->away);
	expect_outcome(f, OUTCOME_UNSUPPORTED);
}

static void test_without_leaderserves_only_the_new_leader_closes(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->keeps_leader_free = true;
	begin(f);
	hand_over(f, f->away);
	expect_outcome(f, OUTCOME_KEPT);
	metrics_reset(f->metrics);
	hand_over(f, f->home);
	expect_outcome(f, OUTCOME_ROLE);
}

static void test_a_snapshot_ends_the_hold(void **state)
{
	struct fixture *f = *state;

	cluster_keep_history(&f->cluster, 2);
	begin(f);
	isolate(f, f->home);
	for (int i = 0; i < 10; i++)
		assert_int_not_equal(cluster_connect(&f->cluster, f->away, OTHER, 0), 0);
	cluster_write_tree(&f->cluster, f->leader);
	reconnect_home(f);
	expect_outcome(f, OUTCOME_SNAPSHOT);
}

static void test_an_observer_keeps_its_clients_with_a_new_leader_but_not_a_new_master(void **state)
{
	enum { OBSERVER = 4 };
	struct fixture *f = *state;

	sim_ensemble_release(&f->cluster);
	cluster_init_observed(&f->cluster, 1, 1);
	cluster_hold_connections(&f->cluster);
	for (int64_t sid = 1; sid <= OBSERVER; sid++)
		member(f, sid)->host.config.has_observer_masters = true;
	member(f, OBSERVER)->server.metrics = f->metrics;
	begin(f);
	connect_to(f, OBSERVER);
	hand_over(f, f->away);
	cluster_run(&f->cluster, 2000);
	expect_outcome(f, OUTCOME_KEPT);
	metrics_reset(f->metrics);
	f->driver->replica->hold.has_master = false; /* Only the new master is an obstacle. */
	cluster_cut(&f->cluster, OBSERVER);
	cluster_run(&f->cluster, 2000);
	expect_outcome(f, OUTCOME_OBSERVER_MASTER);
}

static void test_the_old_observer_master_is_an_obstacle_too(void **state)
{
	struct fixture *f = *state;

	begin(f);
	f->driver->replica->hold.has_master = true;
	reconnect_home(f);
	expect_outcome(f, OUTCOME_OBSERVER_MASTER);
}

static void test_clients_reconnect_to_a_leader_with_other_extensions(void **state)
{
	struct fixture *f = *state;

	begin(f);
	f->driver->replica->hold.terms.has_keeper_writes = false;
	hand_over(f, f->away);
	expect_outcome(f, OUTCOME_UNSUPPORTED);
}

static void test_a_member_with_a_doubtful_tree_holds_nothing(void **state)
{
	struct fixture *f = *state;

	begin(f);
	zab_set_contradicted(f->driver->replica->zab, replica_committed(f->driver->replica));
	cluster_stop(&f->cluster, f->leader);
	cluster_settle(&f->cluster);
	expect_outcome(f, OUTCOME_SNAPSHOT);
}

static void test_a_member_without_clients_neither_holds_nor_reports_closing_any(void **state)
{
	struct fixture *f = *state;

	begin(f);
	cluster_stick(&f->cluster, f->away, true);
	cluster_stop(&f->cluster, f->leader);
	cluster_run(&f->cluster, 100);
	assert_null(replica_clients_server(cluster_replica(&f->cluster, f->away)));
	fake_close(f->driver, CLIENT);
	cluster_run(&f->cluster, CLUSTER_HOLD_MS);
	assert_null(find_logged(f, f->home, "held client"));
}

static void test_a_hold_ends_when_the_data_turns_out_to_be_wrong(void **state)
{
	struct fixture *f = *state;

	begin(f);
	silence_others(f);
	assert_int_equal(keep_asking(f, 1000), 1000);
	f->driver->replica->zab->suspect = SUSPECT_WAITING;
	assert_in_range(keep_asking(f, 1000), 0, 500);
	expect_outcome(f, OUTCOME_SNAPSHOT);
}

static void test_the_configuration_is_rewritten_only_if_it_differs(void **state)
{
	const struct bytes path = bytes_of_text(TREE_CONFIG_PATH);
	struct fixture *f = *state;
	struct tree *tree;
	msec_t mtime;

	begin(f);
	tree = replica_tree(f->driver->replica);
	mtime = znode_stored_stat(tree_find(tree, path)).mtime;
	hand_over(f, f->away);
	assert_int_equal(znode_stored_stat(tree_find(tree, path)).mtime, mtime);
	(void)tree_set_data(tree, path, bytes_of_text("old"), -1, 0, mtime);
	hand_over(f, f->leader);
	assert_true(bytes_begins_with(znode_data(tree_find(tree, path)), bytes_of_text("server.")));
	silence_others(f);
	assert_int_equal(tree_delete(tree, path, tree_zxid(tree)), ZK_OK);
	cluster_run(&f->cluster, CLUSTER_HOLD_MS + 1000);
	assert_null(tree_find(tree, path));
}

static void test_the_wait_for_a_silent_leader_does_not_shorten_the_hold(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->hold_ms = CLUSTER_SILENCE_MS - 100;
	begin(f);
	silence_others(f);
	cluster_run(&f->cluster, 2000);
	expect_outcome(f, OUTCOME_TIMEOUT);
}

static void test_a_leader_that_steps_down_early_waits_for_the_election(void **state)
{
	struct fixture *f = *state;

	begin(f);
	hand_over(f, f->home);
	metrics_reset(f->metrics);
	silence_others(f);
	cluster_cut(&f->cluster, f->home);
	assert_in_range(keep_asking(f, TIMEOUT_MS), CLUSTER_HOLD_MS, CLUSTER_HOLD_MS + 500);
	expect_outcome(f, OUTCOME_TIMEOUT);
}

static void test_a_leader_that_steps_down_late_waits_for_its_synchronization(void **state)
{
	struct fixture *f = *state;

	begin(f);
	hand_over(f, f->home);
	metrics_reset(f->metrics);
	isolate(f, f->home);
	cluster_run(&f->cluster, CLUSTER_HOLD_MS + 100);
	cluster_stick(&f->cluster, f->home, true);
	reconnect_home(f);
	cluster_stick(&f->cluster, f->home, false);
	cluster_run(&f->cluster, 100);
	expect_outcome(f, OUTCOME_KEPT);
}

static void test_a_second_election_does_not_shorten_a_former_leaders_hold(void **state)
{
	struct fixture *f = *state;

	begin(f);
	hand_over(f, f->home);
	isolate(f, f->home);
	cluster_run(&f->cluster, CLUSTER_HOLD_MS - 1000);
	cluster_stick(&f->cluster, f->home, true);
	reconnect_home(f);
	cluster_cut(&f->cluster, f->home);
	assert_int_equal(keep_asking(f, 1000), 1000);
}

/* ---- the report ---- */

static void test_one_line_has_the_cause_the_phases_and_the_connections(void **state)
{
	struct fixture *f = *state;
	const struct summary *times = f->metrics->summaries;
	const char *line;

	begin(f);
	assert_null(find_logged(f, f->home, "failover took"));
	assert_int_not_equal(cluster_connect(&f->cluster, f->home, OTHER, 0), 0);
	sim_host_pause(&member(f, f->away)->host, f->cluster.world.now_us + 200000);
	cluster_stick(&f->cluster, f->home, true);
	cluster_stop(&f->cluster, f->leader);
	fake_create(f->driver, CLIENT, "/a", "", ZK_PERSISTENT);
	cluster_run(&f->cluster, 1000);
	fake_close(f->driver, OTHER);
	cluster_stick(&f->cluster, f->home, false);
	cluster_run(&f->cluster, 1000);
	line = find_logged(f, f->home, "failover took 100");
	assert_non_null(line);
	assert_null(strstr(line + 1, "failover took"));
	assert_non_null(strstr(line, "; connections: 1 kept, 1 closed (other); held writes: 1; "
				     "cause: the connection to the leader, server 3, has ended"));
	assert_in_range(times[METRIC_FAILOVER_ELECTION_TIME].sum, 200, 450);
	assert_in_range(times[METRIC_FAILOVER_SYNC_TIME].sum, 550, 810);
	assert_in_range(times[METRIC_FAILOVER_BARRIER_TIME].sum, 0, 2);
	assert_int_equal(f->metrics->counters[METRIC_PLANNED_FAILOVERS], 0);
	hand_over(f, f->home);
	assert_int_equal(f->metrics->counters[METRIC_FAILOVERS], 2);
	assert_int_equal(f->metrics->counters[METRIC_PLANNED_FAILOVERS], 1);
	assert_int_equal(f->metrics->counters[METRIC_HELD_WRITES], 1);
}

static void test_the_trace_has_the_decisions_but_no_path_or_value(void **state)
{
	static const char *const lines[] = {"vote to server",    "vote from server",
					    "its lease has",     "sending the barrier",
					    "the barrier is at", "sending the held create"};
	struct fixture *f = *state;

	begin(f);
	replica_set_tracing(f->driver->replica, true);
	replica_set_tracing(member(f, f->away)->replica, true);
	replica_set_tracing(member(f, f->away)->replica, false);
	assert_int_not_equal(cluster_connect(&f->cluster, f->away, OTHER, 0), 0);
	cluster_stop(&f->cluster, f->leader);
	fake_create(f->driver, CLIENT, "/secret", "secret", ZK_PERSISTENT);
	cluster_run(&f->cluster, 1000);
	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		assert_non_null(find_logged(f, f->home, lines[i]));
		assert_null(find_logged(f, f->away, lines[i]));
	}
	assert_null(find_logged(f, f->home, "secret"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_committed_writes_are_answered_and_the_others_are_sent_again),
		TEST(test_held_connections_are_not_shed),
		TEST(test_a_shed_connection_gets_its_reply_across_a_failover),
		TEST(test_a_write_that_the_same_leader_has_proposed_is_not_sent_again),
		TEST(test_a_write_is_neither_sent_nor_answered_after_its_client_has_moved),
		TEST(test_a_connection_whose_session_has_moved_is_not_held),
		TEST(test_a_leader_in_between_may_not_have_logged_the_move),
		TEST(test_a_connection_is_kept_through_several_epochs),
		TEST(test_the_upgrade_of_a_local_session_is_sent_again),
		TEST(test_a_local_session_that_a_follower_has_refused_writes_no_more),
		TEST(test_a_local_session_that_the_leader_has_refused_writes_no_more),
		TEST(test_a_hold_is_bounded),
		TEST(test_the_default_hold_lasts_while_the_synchronization_advances),
		TEST(test_it_ends_if_the_synchronization_stands_still),
		TEST(test_a_hold_that_the_operator_has_set_is_not_extended),
		TEST(test_a_hold_ends_soon_if_the_other_members_are_down),
		TEST(test_a_hold_does_not_delay_read_only_mode),
		TEST(test_a_session_moves_while_the_disk_of_the_leader_is_stalled),
		TEST(test_the_own_mount_reads_during_a_hold),
		TEST(test_the_own_mount_stays_connected_when_read_only_mode_begins),
		TEST(test_the_own_mount_reads_while_the_server_takes_no_writes),
		TEST(test_a_leader_that_logs_no_moves_ends_the_hold_and_allows_no_other),
		TEST(test_a_member_with_clientholdms_0_holds_nothing),
		TEST(test_without_leaderserves_only_the_new_leader_closes),
		TEST(test_a_snapshot_ends_the_hold),
		TEST(test_an_observer_keeps_its_clients_with_a_new_leader_but_not_a_new_master),
		TEST(test_the_old_observer_master_is_an_obstacle_too),
		TEST(test_clients_reconnect_to_a_leader_with_other_extensions),
		TEST(test_a_member_with_a_doubtful_tree_holds_nothing),
		TEST(test_a_member_without_clients_neither_holds_nor_reports_closing_any),
		TEST(test_a_hold_ends_when_the_data_turns_out_to_be_wrong),
		TEST(test_the_configuration_is_rewritten_only_if_it_differs),
		TEST(test_the_wait_for_a_silent_leader_does_not_shorten_the_hold),
		TEST(test_a_leader_that_steps_down_early_waits_for_the_election),
		TEST(test_a_leader_that_steps_down_late_waits_for_its_synchronization),
		TEST(test_a_second_election_does_not_shorten_a_former_leaders_hold),
		TEST(test_one_line_has_the_cause_the_phases_and_the_connections),
		TEST(test_the_trace_has_the_decisions_but_no_path_or_value),
	};

	return cmocka_run_group_tests_name("replica-hold", tests, NULL, NULL);
}
