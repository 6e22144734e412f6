/* Connections survive an election, and end before their sessions can expire. */
#include <string.h>

#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/server/replica-cluster.h"

enum { TIMEOUT_MS = 10000, CLIENT = 1, OTHER = 2 };

struct fixture {
	struct sim_ensemble cluster;
	int64_t leader, home, away; /* The client is at the follower home. */
	struct sim_obstacles obstacles;
	struct fake_driver *driver;
	session_id_t session;
	struct metrics *metrics; /* Server 1 counts here. */
};

static int set_up(void **state)
{
	struct fixture *f = test_calloc(1, sizeof(*f));

	cluster_init_replicas(&f->cluster, 1);
	cluster_hold_connections(&f->cluster);
	f->metrics = metrics_new();
	whole_replica_of(sim_ensemble_host(&f->cluster, 1))->server.metrics = f->metrics;
	*state = f;
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *f = *state;

	sim_ensemble_release(&f->cluster);
	metrics_free(f->metrics);
	test_free(f);
	return 0;
}

static struct whole_replica *member(struct fixture *f, int64_t sid)
{
	return whole_replica_of(sim_ensemble_host(&f->cluster, sid));
}

static void connect_to(struct fixture *f, int64_t sid)
{
	f->driver = cluster_driver(&f->cluster, sid);
	f->session = cluster_connect(&f->cluster, sid, CLIENT, 0);
	assert_int_not_equal(f->session, 0);
}

static void begin(struct fixture *f)
{
	f->leader = cluster_begin(&f->cluster);
	assert_int_equal(f->leader, 3);
	f->home = 1;
	f->away = 2;
	cluster_run(&f->cluster, 200);
	connect_to(f, f->home);
}

/* Only the links fall silent, so the server does not know that the others are out of reach. */
static void isolate(struct fixture *f, int64_t sid)
{
	for (int64_t other = 1; other <= CLUSTER_NODE_COUNT; other++) {
		sim_net_obstruct(&f->cluster.net, &f->obstacles, SIM_QUORUM_BLOCKED, sid, other);
		sim_net_obstruct(&f->cluster.net, &f->obstacles, SIM_QUORUM_BLOCKED, other, sid);
	}
}

static void reconnect_home(struct fixture *f)
{
	cluster_cut(&f->cluster, f->home);
	sim_net_clear(&f->cluster.net, &f->obstacles);
	cluster_run(&f->cluster, 1500);
}

static void silence_others(struct fixture *f)
{
	sim_host_pause(&member(f, f->leader)->host, INT32_MAX);
	sim_host_pause(&member(f, f->away)->host, INT32_MAX);
}

static void hand_over(struct fixture *f, int64_t target)
{
	sim_host_hand_over(sim_ensemble_leader(&f->cluster), target);
	cluster_run(&f->cluster, 100);
	assert_int_equal(sim_ensemble_leader(&f->cluster)->sid, target);
}

static const struct tree *leaders_tree(struct fixture *f)
{
	return replica_tree(cluster_replica(&f->cluster, sim_ensemble_leader(&f->cluster)->sid));
}

static bool exists(struct fixture *f, const char *path)
{
	return tree_find(leaders_tree(f), bytes_of_text(path));
}

/* The client keeps asking. Return how long its connection lasts, up to the limit. */
static msec_t keep_asking(struct fixture *f, msec_t limit_ms)
{
	msec_t lasted_ms = 0;

	for (; lasted_ms < limit_ms && !fake_is_closed(f->driver, CLIENT); lasted_ms += 100) {
		fake_read(f->driver, CLIENT, ZK_OP_EXISTS, "/", false);
		cluster_run(&f->cluster, 100);
	}
	return lasted_ms;
}

/* Return the server's log from the first occurrence of the text, or NULL. */
static const char *find_logged(struct fixture *f, int64_t sid, const char *text)
{
	struct buf *said = member(f, sid)->host.said;

	buf_append(said, "", 1);
	said->size--;
	return strstr((const char *)said->data, text);
}

/* Server 1 has counted its only connection as this, and as nothing else. */
static void expect_outcome(struct fixture *f, enum failover_outcome expected)
{
	for (enum failover_outcome outcome = 0; outcome < OUTCOME_COUNT; outcome++)
		assert_int_equal(f->metrics->failover_connections[outcome], outcome == expected);
	assert_int_equal(fake_is_closed(f->driver, CLIENT), expected != OUTCOME_KEPT);
}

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
	cluster_cut(&f->cluster, OBSERVER);
	cluster_run(&f->cluster, 2000);
	expect_outcome(f, OUTCOME_OBSERVER_MASTER);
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

	member(f, 1)->server.traces = true;
	begin(f);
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

/* ---- silence ---- */

static void test_a_follower_with_a_bad_link_does_not_unseat_the_leader(void **state)
{
	struct fixture *f = *state;

	begin(f);
	for (int i = 0; i < 5; i++) {
		sim_net_cut(&f->cluster.net, f->leader, f->home);
		assert_int_equal(keep_asking(f, 1000), 1000);
		assert_false(sim_ensemble_host(&f->cluster, f->home)->is_serving);
		sim_net_mend(&f->cluster.net, f->leader, f->home);
		assert_int_equal(cluster_await(&f->cluster, CLUSTER_NODE_COUNT), f->leader);
		assert_int_equal(keep_asking(f, 200), 200);
	}
	assert_int_equal(sim_ensemble_leader(&f->cluster)->epoch, 1);
}

static void test_followers_wait_for_synclimit_beside_an_earlier_release(void **state)
{
	struct fixture *f = *state;

	member(f, 2)->host.is_released = true;
	begin(f);
	isolate(f, f->leader);
	cluster_run(&f->cluster, 3000);
	assert_true(sim_ensemble_host(&f->cluster, f->home)->is_serving);
}

static void test_a_stalled_follower_does_not_take_its_leader_for_silent(void **state)
{
	struct fixture *f = *state;
	struct sim_host *host = &member(f, 1)->host;

	begin(f);
	buf_reset(host->said);
	sim_host_pause(host, f->cluster.world.now_us + 2000000);
	cluster_run(&f->cluster, 3000);
	assert_int_equal(host->said->size, 0);
}

/* ---- leases ---- */

static void expect_time_to_move(struct fixture *f, int64_t isolated)
{
	assert_int_equal(keep_asking(f, 15000), 15000);
	isolate(f, isolated);
	assert_in_range(keep_asking(f, TIMEOUT_MS), 6000, 6800);
	cluster_run(&f->cluster, 3000);
	assert_int_equal(cluster_connect(&f->cluster, f->away, OTHER, f->session), f->session);
}

static void test_a_follower_that_is_cut_off_closes_before_the_session_expires(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->host.config.silence_ms = 60000;
	begin(f);
	expect_time_to_move(f, f->home);
}

static void test_a_deposed_leader_does_so_too(void **state)
{
	struct fixture *f = *state;

	begin(f);
	connect_to(f, f->leader);
	expect_time_to_move(f, f->leader);
}

static void test_a_held_write_does_not_delay_that(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->hold_ms = 60000;
	begin(f);
	silence_others(f);
	fake_create(f->driver, CLIENT, "/a", "", ZK_PERSISTENT);
	assert_in_range(keep_asking(f, TIMEOUT_MS), 6000, 6800);
	expect_outcome(f, OUTCOME_LEASE);
	assert_int_equal(f->metrics->counters[METRIC_CLOSED_FOR_LEASE], 1);
}

/* The client was silent for long, so only its last contact could still save the session. */
static void test_a_contact_that_the_leader_has_not_confirmed_renews_nothing(void **state)
{
	struct fixture *f = *state;

	member(f, 1)->host.config.silence_ms = 60000;
	begin(f);
	cluster_run(&f->cluster, 6000);
	isolate(f, f->home);
	assert_in_range(keep_asking(f, TIMEOUT_MS), 2500, 3500);
	assert_non_null(tree_find_session(leaders_tree(f), f->session));
}

static void test_a_renewal_does_not_wait_for_the_answer_to_the_last_one(void **state)
{
	struct fixture *f = *state;

	begin(f);
	connect_to(f, f->leader);
	cluster_stop(&f->cluster, f->away);
	sim_net_cut(&f->cluster.net, f->home, f->leader);
	assert_int_equal(keep_asking(f, 5000), 5000);
	sim_net_cut(&f->cluster.net, f->leader, f->home);
	sim_net_mend(&f->cluster.net, f->home, f->leader);
	assert_int_equal(keep_asking(f, 5000), 5000);
}

static void test_without_leases_a_deposed_leader_waits_for_synclimit_and_no_longer(void **state)
{
	struct fixture *f = *state;

	member(f, 3)->ignores_leases = true;
	begin(f);
	connect_to(f, f->leader);
	sim_host_pause(&member(f, f->home)->host, INT32_MAX);
	sim_host_pause(&member(f, f->away)->host, INT32_MAX);
	assert_in_range(keep_asking(f, 60000), 40000, 40500);
}

static void test_leases_need_no_disk(void **state)
{
	struct fixture *f = *state;

	begin(f);
	for (int64_t sid = 1; sid <= CLUSTER_NODE_COUNT; sid++)
		cluster_stick(&f->cluster, sid, true);
	fake_create(f->driver, CLIENT, "/a", "", ZK_PERSISTENT);
	assert_int_equal(keep_asking(f, 15000), 15000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_committed_writes_are_answered_and_the_others_are_sent_again),
		TEST(test_a_write_that_the_same_leader_has_proposed_is_not_sent_again),
		TEST(test_a_write_is_neither_sent_nor_answered_after_its_client_has_moved),
		TEST(test_a_connection_whose_session_has_moved_is_not_held),
		TEST(test_a_leader_in_between_may_not_have_logged_the_move),
		TEST(test_a_connection_is_kept_through_several_epochs),
		TEST(test_the_upgrade_of_a_local_session_is_sent_again),
		TEST(test_a_local_session_that_a_follower_has_refused_writes_no_more),
		TEST(test_a_local_session_that_the_leader_has_refused_writes_no_more),
		TEST(test_a_hold_is_bounded),
		TEST(test_a_hold_ends_soon_if_the_other_members_are_down),
		TEST(test_a_hold_does_not_delay_read_only_mode),
		TEST(test_a_session_moves_while_the_disk_of_the_leader_is_stalled),
		TEST(test_the_own_mount_reads_during_a_hold),
		TEST(test_the_own_mount_reads_while_the_server_takes_no_writes),
		TEST(test_a_leader_that_logs_no_moves_ends_the_hold_and_allows_no_other),
		TEST(test_a_member_with_clientholdms_0_holds_nothing),
		TEST(test_without_leaderserves_only_the_new_leader_closes),
		TEST(test_a_snapshot_ends_the_hold),
		TEST(test_an_observer_keeps_its_clients_with_a_new_leader_but_not_a_new_master),
		TEST(test_one_line_has_the_cause_the_phases_and_the_connections),
		TEST(test_the_trace_has_the_decisions_but_no_path_or_value),
		TEST(test_a_follower_with_a_bad_link_does_not_unseat_the_leader),
		TEST(test_followers_wait_for_synclimit_beside_an_earlier_release),
		TEST(test_a_stalled_follower_does_not_take_its_leader_for_silent),
		TEST(test_a_follower_that_is_cut_off_closes_before_the_session_expires),
		TEST(test_a_deposed_leader_does_so_too),
		TEST(test_a_held_write_does_not_delay_that),
		TEST(test_a_contact_that_the_leader_has_not_confirmed_renews_nothing),
		TEST(test_a_renewal_does_not_wait_for_the_answer_to_the_last_one),
		TEST(test_without_leases_a_deposed_leader_waits_for_synclimit_and_no_longer),
		TEST(test_leases_need_no_disk),
	};

	return cmocka_run_group_tests_name("replica-hold", tests, NULL, NULL);
}
