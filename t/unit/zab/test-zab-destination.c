/* A wrong address takes a learner to another ensemble, and both sides stay as they were. */
#include <string.h>

#include "t/sim/world/neighbor.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

/* Server 3 leads each ensemble that has all of its voters. */
enum { FOLLOWER = 1, LEADER = 3, OBSERVER = 4, QUIET_MS = 20000, VISITS_MAX = 12 };

enum version { CURRENT, APACHE, VERSION_COUNT };

static struct sim_neighbor neighbor;
static struct sim_ensemble *const other = &neighbor.ensemble;

static int set_up_both(void **state)
{
	set_up_servers(3, 1);
	sim_neighbor_init(&neighbor, &cluster);
	return 0;
}

static int tear_down_both(void **state)
{
	sim_neighbor_release(&neighbor);
	return tear_down(state);
}

static struct sim_host *foreign(int64_t sid)
{
	return sim_ensemble_host(other, sid);
}

static void set_version(struct sim_host *host, enum version version)
{
	host->is_reticent = version == APACHE;
}

/* Start all servers with that version, in a new epoch. An ensemble of Apache's gets no ID. */
static void run_as(struct sim_ensemble *ensemble, enum version version)
{
	sim_ensemble_crash(ensemble);
	cluster_run(ensemble, 1000);
	for (int i = 0; i < ensemble->count; i++)
		set_version(ensemble->hosts[i], version);
	for (int i = ensemble->count; i > 0; i--)
		sim_host_start(ensemble->hosts[i - 1]);
	assert_int_equal(cluster_await(ensemble, ensemble->count), LEADER);
}

static void begin(enum version own, enum version others)
{
	run_as(&cluster, own);
	propose(LEADER, "own");
	run_as(other, others);
}

static void use_masters(void)
{
	for (int64_t sid = 1; sid <= OBSERVER; sid++)
		node(sid)->config.has_observer_masters = true;
	for (int64_t sid = 1; sid <= LEADER; sid++)
		foreign(sid)->config.has_observer_masters = true;
}

/* The server is down, and starts with wrong addresses. */
static void assert_stores_nothing(int64_t sid)
{
	const struct sim_disk *disk = &node(sid)->disk;
	uint32_t accepted_epoch = disk->accepted_epoch;
	zxid_t logged = sim_disk_logged(disk);

	sim_neighbor_misdirect(&neighbor, sid, true);
	start(sid);
	run_for(QUIET_MS);
	assert_true(neighbor.visits > 0);
	assert_int_equal(neighbor.promises, 0);
	assert_int_equal(disk->accepted_epoch, accepted_epoch);
	assert_int_equal(sim_disk_logged(disk), logged);
	assert_int_equal(times_said(sid, "aside"), 0);
}

static void assert_comes_back(int64_t sid, const char *texts)
{
	sim_neighbor_misdirect(&neighbor, sid, false);
	cluster_await(&cluster, cluster.count);
	assert_applied(sid, texts);
}

static void assert_is_refused(int64_t sid)
{
	unsigned messages = node(sid)->counts.messages;

	set_version(node(sid), CURRENT);
	assert_stores_nothing(sid);
	assert_true(times_said(sid, "Check the host name and the ports in server."));
	assert_in_range(neighbor.visits, 2, VISITS_MAX);
	assert_int_equal(node(sid)->counts.messages - messages, 2); /* one election, one warning */
	assert_comes_back(sid, "own");
}

/* The other ensemble keeps its follower with that number, and skips no epoch afterwards. */
static void assert_is_refused_unnoticed(int64_t sid)
{
	size_t said_size = foreign(FOLLOWER)->said->size;
	uint32_t epoch = foreign(LEADER)->epoch;

	assert_is_refused(sid);
	assert_int_equal(neighbor.offers, 0);
	assert_int_equal(foreign(FOLLOWER)->said->size, said_size);
	run_as(other, CURRENT);
	assert_int_equal(foreign(LEADER)->epoch, epoch + 1);
}

/* ---- a wrong quorum port ---- */

static void the_foreign_epoch_may_be_earlier_equal_or_later(void **state)
{
	for (int epoch = 1; epoch <= 3; epoch++)
		for (int64_t sid = FOLLOWER; sid <= OBSERVER; sid += OBSERVER - FOLLOWER) {
			set_up_both(state);
			begin(CURRENT, CURRENT);
			run_as(&cluster, CURRENT);
			for (int i = 1; i < epoch; i++)
				run_as(other, CURRENT);
			crash(sid);
			assert_is_refused_unnoticed(sid);
			tear_down_both(state);
		}
}

static void meet_versions(enum version own, enum version others, bool is_empty)
{
	set_up_both(NULL);
	begin(own, others);
	run_as(other, others);
	crash(FOLLOWER);
	if (is_empty)
		sim_host_wipe(node(FOLLOWER));
	assert_is_refused(FOLLOWER);
	assert_true(others != CURRENT || neighbor.offers == 0);
	tear_down_both(NULL);
}

static void a_learner_notices_unless_both_leaders_are_apache(void **state)
{
	for (enum version own = CURRENT; own < VERSION_COUNT; own++)
		for (enum version others = CURRENT; others < VERSION_COUNT; others++) {
			if (own == APACHE && others == APACHE)
				continue;
			meet_versions(own, others, false);
			meet_versions(own, others, true);
		}
}

static void two_ensembles_without_ids_stay_apart(void **state)
{
	begin(APACHE, APACHE);
	run_as(&cluster, CURRENT);
	run_as(other, CURRENT);
	crash(FOLLOWER);
	assert_is_refused_unnoticed(FOLLOWER);
}

static void a_new_ensemble_gets_nothing_from_its_neighbor(void **state)
{
	run_as(other, CURRENT);
	start(2);
	start(3);
	assert_stores_nothing(FOLLOWER);
	start(OBSERVER);
	assert_comes_back(FOLLOWER, "");
}

static void a_leader_refuses_an_apache_learner_with_a_members_number(void **state)
{
	begin(APACHE, CURRENT);
	crash(FOLLOWER);
	assert_stores_nothing(FOLLOWER);
	assert_int_equal(times_said(FOLLOWER, "another ensemble"), 0); /* It got no LEADERINFO. */
	assert_int_equal(neighbor.offers, 0);
	assert_comes_back(FOLLOWER, "own");
}

static void a_leader_in_discovery_does_not_count_a_foreign_learner(void **state)
{
	struct sim_obstacles obstacles = {0};

	begin(CURRENT, CURRENT);
	run_as(&cluster, CURRENT);
	run_as(&cluster, CURRENT);
	sim_ensemble_crash(other);
	for (int64_t from = 1; from <= LEADER; from++)
		for (int64_t to = 1; to <= LEADER; to++)
			sim_net_obstruct(&other->net, &obstacles, SIM_QUORUM_BLOCKED, from, to);
	sim_ensemble_start(other);
	crash(FOLLOWER);
	assert_stores_nothing(FOLLOWER);
	for (int64_t sid = 1; sid <= LEADER; sid++)
		assert_int_equal(foreign(sid)->disk.accepted_epoch, 1);
	sim_net_clear(&other->net, &obstacles);
	assert_int_equal(foreign(cluster_await(other, 3))->epoch, 2);
}

static void a_misdirected_voter_leads_if_the_quorum_needs_it(void **state)
{
	begin(CURRENT, CURRENT);
	sim_neighbor_misdirect(&neighbor, FOLLOWER, true);
	crash(LEADER);
	assert_int_equal(cluster_await(&cluster, 3), FOLLOWER);
	assert_int_equal(neighbor.promises, 0);
}

/* The observer has no vote of server 1, so only the ensemble ID can expose that master. */
static void meet_masters(bool is_empty)
{
	use_masters();
	begin(CURRENT, CURRENT);
	crash(FOLLOWER);
	crash(OBSERVER);
	if (is_empty)
		sim_host_wipe(node(OBSERVER));
	assert_stores_nothing(OBSERVER);
	assert_int_equal(neighbor.offers, 0);
	start(FOLLOWER);
	assert_comes_back(OBSERVER, "own");
}

static void an_observer_follows_no_foreign_master(void **state)
{
	meet_masters(false);
}

static void an_empty_observer_follows_no_foreign_master(void **state)
{
	meet_masters(true);
}

/* Only the epoch separates two ensembles of Apache's. Each try logs its election. */
static void a_leader_with_an_earlier_epoch_is_reported_once(void **state)
{
	unsigned messages;

	begin(APACHE, APACHE);
	run_as(&cluster, APACHE);
	crash(OBSERVER);
	messages = node(OBSERVER)->counts.messages;
	sim_neighbor_misdirect(&neighbor, OBSERVER, true);
	start(OBSERVER);
	run_for(QUIET_MS + 1000); /* The time ends between two tries. */
	assert_int_equal(node(OBSERVER)->counts.messages - messages, neighbor.visits + 1);
	assert_comes_back(OBSERVER, "own");
}

/* ---- a wrong election port ---- */

/* Server `to` hears a member of another ensemble, which has the same leader number and epoch. */
static void hear_foreign_vote(int64_t to, int64_t from)
{
	const struct notification notification = {
		.state = from == LEADER ? ZAB_LEADING : ZAB_FOLLOWING,
		.vote = {.leader = LEADER, .peer_epoch = 1},
		.election_epoch = 1,
		.version = NOTIFICATION_VERSION,
		.config = bytes_of_text(cluster.members.text),
	};
	const struct claim claim = {
		.accepted_epoch = 1,
		.current_epoch = 1,
		.logged = 0x100000001,
		.identity.id = 77,
		.version = bytes_of_text(SIM_VERSION),
		.process_id = 78,
	};
	struct buf bytes;

	buf_init(&bytes, NOTIFICATION_SIZE_MAX);
	notification_write(&bytes, &notification);
	claim_write(&bytes, &claim);
	sim_net_tell(
		&cluster.net.nodes[to],
		(struct sim_event){.type = SIM_HEARD, .sid = from, .bytes = buf_bytes(&bytes)});
	buf_release(&bytes);
}

static void an_empty_server_adds_no_votes_of_two_ensembles(void **state)
{
	struct sim_obstacles obstacles = {0};

	begin(CURRENT, CURRENT);
	crash(FOLLOWER);
	sim_host_wipe(node(FOLLOWER));
	sim_net_obstruct(&cluster.net, &obstacles, SIM_ELECTION_BLOCKED, FOLLOWER, LEADER);
	start(FOLLOWER);
	run_for(1000);
	hear_foreign_vote(FOLLOWER, LEADER);
	assert_int_equal(node(FOLLOWER)->state, ZAB_LOOKING);
	run_for(QUIET_MS);
	assert_int_equal(times_said(FOLLOWER, "different ensembles. Check server.2="), 1);
	assert_true(node(FOLLOWER)->counts.doubts > 0);
	assert_int_equal(node(2)->counts.doubts, 0);
	assert_int_equal(times_said(FOLLOWER, "--recover"), 0);
	sim_net_clear(&cluster.net, &obstacles);
	assert_comes_back(FOLLOWER, "own");
}

static void a_foreign_vote_does_not_bar_the_member_with_that_number(void **state)
{
	struct sim_obstacles obstacles = {0};

	begin(CURRENT, CURRENT);
	crash(FOLLOWER);
	sim_net_obstruct(&cluster.net, &obstacles, SIM_QUORUM_BLOCKED, FOLLOWER, LEADER);
	start(FOLLOWER);
	run_for(300);
	assert_int_equal(node(FOLLOWER)->state, ZAB_FOLLOWING);
	hear_foreign_vote(LEADER, FOLLOWER);
	assert_int_equal(times_said(LEADER, "check that server.1=127.0.0.1:2001:3001"), 1);
	sim_net_clear(&cluster.net, &obstacles);
	assert_comes_back(FOLLOWER, "own");
	assert_int_equal(times_said(LEADER, "learner 1: has another history"), 0);
}

static void a_foreign_voter_is_reported_once(void **state)
{
	begin(CURRENT, CURRENT);
	for (int i = 0; i < 2; i++) {
		hear_foreign_vote(LEADER, FOLLOWER);
		crash(FOLLOWER);
		start(FOLLOWER);
		assert_comes_back(FOLLOWER, "own");
	}
	assert_int_equal(times_said(LEADER, "server 1 has another history"), 1);
}

static void a_server_names_the_line_of_a_leader_that_does_not_answer(void **state)
{
	struct sim_obstacles obstacles = {0};

	begin(CURRENT, CURRENT);
	crash(FOLLOWER);
	sim_host_wipe(node(FOLLOWER));
	sim_net_obstruct(&cluster.net, &obstacles, SIM_ELECTION_BLOCKED, FOLLOWER, LEADER);
	start(FOLLOWER);
	run_for(QUIET_MS);
	assert_int_equal(times_said(FOLLOWER, "Check the network and server.3=127.0.0.1:2003"), 1);
	assert_int_equal(times_said(FOLLOWER, "--recover"), 0);
}

static void an_observer_skips_a_master_whose_vote_was_foreign(void **state)
{
	use_masters();
	begin(CURRENT, CURRENT);
	crash(FOLLOWER);
	crash(OBSERVER);
	start(OBSERVER);
	hear_foreign_vote(OBSERVER, FOLLOWER);
	run_for(500);
	assert_true(node(OBSERVER)->is_serving);
}

/* ---- right addresses ---- */

static void migrations_in_both_directions_cause_no_refusal(void **state)
{
	static const enum version versions[] = {CURRENT, APACHE, CURRENT};

	begin(APACHE, CURRENT);
	for (size_t i = 0; i < sizeof(versions) / sizeof(versions[0]); i++)
		for (int64_t sid = 1; sid <= OBSERVER; sid++) {
			crash(sid);
			run_for(1000);
			set_version(node(sid), versions[i]);
			start(sid);
			assert_comes_back(sid, "own");
		}
	for (int64_t sid = 1; sid <= OBSERVER; sid++) {
		assert_int_equal(times_said(sid, "another ensemble"), 0);
		assert_int_equal(times_said(sid, "meant to reach"), 0);
	}
}

static void a_learner_follows_at_once_if_its_leader_has_only_restarted(void **state)
{
	struct sim_obstacles obstacles = {0};

	begin(CURRENT, CURRENT);
	crash(OBSERVER);
	sim_net_obstruct(&cluster.net, &obstacles, SIM_QUORUM_BLOCKED, OBSERVER, LEADER);
	start(OBSERVER);
	run_for(300);
	assert_int_equal(node(OBSERVER)->state, ZAB_OBSERVING);
	crash(LEADER);
	start(LEADER);
	assert_int_equal(cluster_await(&cluster, 3), LEADER);
	sim_net_clear(&cluster.net, &obstacles);
	run_for(300);
	assert_int_equal(times_said(OBSERVER, "has just restarted"), 1);
	assert_true(node(OBSERVER)->is_serving);
}

static void a_handover_does_not_rely_on_an_outdated_vote(void **state)
{
	struct sim_obstacles obstacles = {0};

	begin(CURRENT, CURRENT);
	crash(2);
	run_for(1000);
	sim_net_obstruct(&cluster.net, &obstacles, SIM_ELECTION_BLOCKED, OBSERVER, 2);
	start(2);
	cluster_await(&cluster, cluster.count);
	run_for(1000);
	sim_host_hand_over(node(LEADER), 2);
	run_for(1000);
	assert_int_equal(cluster_leader(&cluster, cluster.count), 2);
}

static void an_id_without_a_transaction_does_not_bind(void **state)
{
	run_as(&cluster, CURRENT);
	crash_all();
	for (int64_t sid = 1; sid <= LEADER; sid++)
		sim_host_wipe(node(sid));
	run_as(&cluster, CURRENT);
	assert_int_equal(times_said(OBSERVER, "another ensemble"), 0);
}

static void the_id_of_a_copy_does_not_bind(void **state)
{
	begin(CURRENT, CURRENT);
	crash_all();
	node(3)->disk.standing = ZAB_COPY;
	(void)begin_anew_without_3();
	start(3);
	cluster_await(&cluster, 3);
	assert_applied(3, "new");
}

/* ---- observer masters that share a host ---- */

static void reach_another_master(enum version founders)
{
	use_masters();
	begin(founders, CURRENT);
	run_as(&cluster, CURRENT);
	crash(OBSERVER);
	cluster.net.nodes[OBSERVER].wrong_addresses[1] = 2;
	cluster.net.nodes[OBSERVER].wrong_addresses[2] = 1;
	start(OBSERVER);
	run_for(500);
	assert_true(node(OBSERVER)->is_serving);
	assert_int_equal(times_said(OBSERVER, "another ensemble"), 0);
}

static void any_master_with_the_ensembles_id_will_do(void **state)
{
	struct sim_obstacles obstacles = {0};

	/* The observer hears the master that it chooses, and not the one that it reaches. */
	sim_net_obstruct(&cluster.net, &obstacles, SIM_ELECTION_BLOCKED, OBSERVER, 2);
	reach_another_master(CURRENT);
}

static void any_master_that_has_voted_will_do_without_an_id(void **state)
{
	reach_another_master(APACHE);
}

static void a_foreign_master_is_refused_without_an_id(void **state)
{
	use_masters();
	begin(APACHE, APACHE);
	run_as(&cluster, CURRENT);
	run_as(other, CURRENT);
	crash(OBSERVER);
	assert_stores_nothing(OBSERVER);
}

/* ---- advice ---- */

static bool advises(int64_t sid, const char *text)
{
	struct ensemble_view view;
	bool is_found = false;

	zab_get_view(core(sid)->zab, &view);
	for (size_t i = 0; i < view.advice_count; i++)
		is_found = is_found || strstr(view.advice[i], text);
	ensemble_view_release(&view);
	return is_found;
}

static void the_advice_on_an_address_ends_with_the_misses(void **state)
{
	begin(CURRENT, CURRENT);
	crash(OBSERVER);
	assert_stores_nothing(OBSERVER);
	assert_true(advises(OBSERVER, "leads to another ensemble"));
	crash(2);
	crash(LEADER);
	run_for(QUIET_MS);
	assert_false(advises(OBSERVER, "leads to another ensemble"));
}

/* The links are blocked, so the observer hears the votes before they carry the new ID. */
static void a_new_history_at_the_right_address_is_reported_as_such(void **state)
{
	struct sim_obstacles obstacles = {0};

	begin(CURRENT, CURRENT);
	crash_all();
	for (int64_t sid = 1; sid <= LEADER; sid++) {
		node(sid)->disk.standing = ZAB_COPY;
		sim_net_obstruct(&cluster.net, &obstacles, SIM_QUORUM_BLOCKED, sid, LEADER);
	}
	sim_net_obstruct(&cluster.net, &obstacles, SIM_QUORUM_BLOCKED, OBSERVER, LEADER);
	start_all();
	run_for(500);
	assert_int_equal(node(OBSERVER)->state, ZAB_OBSERVING);
	sim_net_clear(&cluster.net, &obstacles);
	run_for(3000);
	assert_int_equal(times_said(OBSERVER, "leads to another ensemble"), 0);
	assert_int_equal(times_said(OBSERVER, "another history than this server: this server"), 1);
	assert_false(advises(OBSERVER, "leads to another ensemble"));
	assert_true(advises(OBSERVER, "another history"));
}

/* ---- Apache's learners whose vote the leader has not heard ---- */

static void an_apache_learner_does_not_replace_a_voter_that_is_down(void **state)
{
	begin(APACHE, CURRENT);
	sim_ensemble_crash(other);
	run_for(1000);
	sim_host_start(foreign(LEADER));
	sim_host_start(foreign(2));
	assert_int_equal(cluster_await(other, 2), LEADER);
	crash(FOLLOWER);
	sim_host_wipe(node(FOLLOWER));
	assert_stores_nothing(FOLLOWER);
	assert_int_equal(neighbor.offers, 0);
	assert_comes_back(FOLLOWER, "own");
}

/* The vote has no claim, as that of an Apache server. */
static void hear_apache_vote(int64_t to, int64_t from)
{
	const struct notification notification = {
		.state = from == LEADER ? ZAB_LEADING : ZAB_FOLLOWING,
		.vote = {.leader = LEADER, .peer_epoch = node(LEADER)->epoch},
		.election_epoch = 1,
		.version = NOTIFICATION_VERSION,
		.config = bytes_of_text(cluster.members.text),
	};
	struct buf bytes;

	buf_init(&bytes, NOTIFICATION_SIZE_MAX);
	notification_write(&bytes, &notification);
	sim_net_tell(
		&cluster.net.nodes[to],
		(struct sim_event){.type = SIM_HEARD, .sid = from, .bytes = buf_bytes(&bytes)});
	buf_release(&bytes);
}

static void the_link_of_an_apache_voter_waits_for_a_late_vote(void **state)
{
	struct sim_obstacles obstacles = {0};

	begin(CURRENT, CURRENT);
	crash_all();
	run_for(1000);
	start(LEADER);
	start(2);
	assert_int_equal(cluster_await(&cluster, 2), LEADER);
	sim_net_obstruct(&cluster.net, &obstacles, SIM_ELECTION_BLOCKED, FOLLOWER, LEADER);
	sim_net_obstruct(&cluster.net, &obstacles, SIM_ELECTION_BLOCKED, LEADER, FOLLOWER);
	set_version(node(FOLLOWER), APACHE);
	start(FOLLOWER);
	run_for(300);
	hear_apache_vote(FOLLOWER, LEADER);
	run_for(20);
	assert_int_equal(node(FOLLOWER)->state, ZAB_FOLLOWING);
	assert_false(node(FOLLOWER)->is_serving);
	hear_apache_vote(LEADER, FOLLOWER);
	run_for(20);
	assert_true(node(FOLLOWER)->is_serving);
}

int main(void)
{
#define OF_TWO(name) cmocka_unit_test_setup_teardown(name, set_up_both, tear_down_both)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_foreign_epoch_may_be_earlier_equal_or_later),
		cmocka_unit_test(a_learner_notices_unless_both_leaders_are_apache),
		OF_TWO(two_ensembles_without_ids_stay_apart),
		OF_TWO(a_new_ensemble_gets_nothing_from_its_neighbor),
		OF_TWO(a_leader_refuses_an_apache_learner_with_a_members_number),
		OF_TWO(a_leader_in_discovery_does_not_count_a_foreign_learner),
		OF_TWO(a_misdirected_voter_leads_if_the_quorum_needs_it),
		OF_TWO(an_observer_follows_no_foreign_master),
		OF_TWO(an_empty_observer_follows_no_foreign_master),
		OF_TWO(a_leader_with_an_earlier_epoch_is_reported_once),
		OF_TWO(an_empty_server_adds_no_votes_of_two_ensembles),
		OF_TWO(a_foreign_vote_does_not_bar_the_member_with_that_number),
		OF_TWO(a_foreign_voter_is_reported_once),
		OF_TWO(a_server_names_the_line_of_a_leader_that_does_not_answer),
		OF_TWO(an_observer_skips_a_master_whose_vote_was_foreign),
		OF_TWO(migrations_in_both_directions_cause_no_refusal),
		OF_TWO(a_learner_follows_at_once_if_its_leader_has_only_restarted),
		OF_TWO(a_handover_does_not_rely_on_an_outdated_vote),
		OF_TWO(an_id_without_a_transaction_does_not_bind),
		OF_TWO(the_id_of_a_copy_does_not_bind),
		OF_TWO(any_master_with_the_ensembles_id_will_do),
		OF_TWO(any_master_that_has_voted_will_do_without_an_id),
		OF_TWO(a_foreign_master_is_refused_without_an_id),
		OF_TWO(the_advice_on_an_address_ends_with_the_misses),
		OF_TWO(a_new_history_at_the_right_address_is_reported_as_such),
		OF_TWO(an_apache_learner_does_not_replace_a_voter_that_is_down),
		OF_TWO(the_link_of_an_apache_voter_waits_for_a_late_vote),
	};

	return cmocka_run_group_tests_name("zab-destination", tests, NULL, NULL);
}
