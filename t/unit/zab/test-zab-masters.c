/* Followers that observers follow: servers 4 and 5 observe an ensemble of three. */
#include <string.h>

#include "src/base/endian.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/zab/zab-cluster.h"

enum { VOTER_COUNT = 3, OBSERVER = 4, OTHER_OBSERVER = 5, STRANGER = 6 };

static int set_up_masters(void **state)
{
	set_up_servers(VOTER_COUNT, 2);
	for (int64_t sid = 1; sid <= OTHER_OBSERVER; sid++)
		node(sid)->config.has_observer_masters = true;
	return 0;
}

static int64_t begin(void)
{
	start_all();
	return cluster_await(&cluster, OTHER_OBSERVER);
}

static struct zab_status status_of(int64_t sid)
{
	struct zab_status status;

	zab_get_status(core(sid)->zab, &status);
	return status;
}

static int64_t master_of(int64_t sid)
{
	return status_of(sid).leader;
}

static void assert_all_applied(const char *texts)
{
	for (int64_t sid = 1; sid <= OTHER_OBSERVER; sid++)
		if (node(sid)->is_up)
			assert_applied(sid, texts);
}

static void they_inform_their_observers_and_the_leader_has_none(void **state)
{
	int64_t leader = begin();

	assert_int_not_equal(master_of(OBSERVER), leader);
	assert_int_not_equal(master_of(OTHER_OBSERVER), leader);
	assert_int_not_equal(master_of(OBSERVER), master_of(OTHER_OBSERVER));
	propose(leader, "a");
	propose(leader, "b");
	assert_all_applied("a b");
	assert_int_equal(core(OBSERVER)->received[ZAB_INFORM], 2);
	assert_int_equal(core(OBSERVER)->received[ZAB_PROPOSAL], 0);
	assert_int_equal(status_of(leader).learner_count, VOTER_COUNT - 1);
	assert_int_equal(status_of(master_of(OBSERVER)).synced_observer_count, 1);
}

/* What is proposed and not committed is nothing to observers, in the history either. */
static void they_tell_what_is_committed_alone(void **state)
{
	int64_t leader = begin();
	int64_t master = master_of(OBSERVER);

	propose(leader, "a");
	crash(OBSERVER);
	for (int64_t sid = 1; sid <= VOTER_COUNT; sid++)
		hold(sid, true);
	propose(leader, "b");
	start(OBSERVER);
	cluster_await(&cluster, OTHER_OBSERVER);
	assert_applied(OBSERVER, "a");
	assert_int_equal(master_of(OBSERVER), master);
	for (int64_t sid = 1; sid <= VOTER_COUNT; sid++)
		hold(sid, false);
	cluster_settle(&cluster);
	assert_all_applied("a b");
}

static void they_bring_observers_to_their_state(void **state)
{
	int64_t leader;

	for (int64_t sid = 1; sid <= VOTER_COUNT; sid++)
		node(sid)->config.history_count_max = 1;
	leader = begin();
	propose(leader, "a");
	crash(OBSERVER);
	propose(leader, "b");
	start(OBSERVER);
	cluster_await(&cluster, OTHER_OBSERVER);
	assert_int_equal(node(OBSERVER)->counts.installs, 0);
	crash(OBSERVER);
	propose(leader, "c");
	propose(leader, "d");
	for (int64_t sid = 1; sid <= VOTER_COUNT; sid++)
		write_tree(sid);
	propose(leader, "e");
	start(OBSERVER);
	cluster_await(&cluster, OTHER_OBSERVER);
	assert_int_equal(node(OBSERVER)->counts.installs, 1);
	assert_all_applied("a b c d e");
}

static void without_them_observers_follow_the_leader(void **state)
{
	int64_t leader = begin();
	int64_t master = master_of(OBSERVER);

	propose(leader, "a");
	crash(master);
	leader = cluster_await(&cluster, OTHER_OBSERVER - 1);
	assert_int_not_equal(master_of(OBSERVER), master);
	propose(leader, "b");
	assert_all_applied("a b");
	crash(leader);
	start(master);
	leader = cluster_await(&cluster, OTHER_OBSERVER - 1);
	propose(leader, "c");
	assert_all_applied("a b c");
}

/* ---- who is none of the ensemble's ---- */

static uint64_t link; /* of the stranger; 0: none */

static void hear(void *data, const struct sim_event *event)
{
	if (event->type == SIM_CONNECTED)
		link = event->link;
	else if (event->type == SIM_CLOSED)
		link = 0;
}

static void tell(int32_t type, zxid_t zxid, struct bytes data)
{
	const struct zab_packet packet = {
		.type = type, .zxid = zxid, .data = data, .auth_count = -1, .auth = BYTES_NULL};
	struct buf buf;

	buf_init(&buf, 1024);
	zab_packet_write(&buf, &packet);
	sim_net_send(&cluster.net, link, buf_bytes(&buf));
	buf_release(&buf);
	cluster_settle(&cluster);
}

static void come_to(int64_t master, enum zab_packet_type type)
{
	static const uint8_t info[] = {0, 0, 0, 0, 0, 0, 0, 9, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0};

	sim_net_connect(&cluster.net, STRANGER, master, SIM_MASTER_PORT,
			cluster.world.now_us + 1000000);
	cluster_run(&cluster, 10);
	assert_int_not_equal(link, 0);
	tell(type, 0, bytes_of(info, sizeof(info)));
}

static void begin_with_stranger(void)
{
	begin();
	sim_net_add(&cluster.net, STRANGER, hear, NULL);
	sim_net_up(&cluster.net, STRANGER);
}

/* What an observer has from another is not to be taken back. */
static void they_cut_nobodys_log(void **state)
{
	uint8_t epoch[4];
	int64_t master;

	begin_with_stranger();
	master = master_of(OBSERVER);
	propose(cluster_leader(&cluster, 1), "a");
	endian_put_u32(epoch, 1);
	for (uint32_t counter = 1; counter <= 2; counter++) {
		come_to(master, ZAB_OBSERVERINFO);
		tell(ZAB_ACKEPOCH, zxid_make(1, counter), bytes_of(epoch, sizeof(epoch)));
		assert_int_equal(status_of(master).learner_count, counter == 1 ? 2 : 1);
		assert_int_equal(link != 0, counter == 1);
		if (link)
			sim_net_close(&cluster.net, link);
		cluster_settle(&cluster);
	}
}

static void nobody_follows_them_but_observers(void **state)
{
	begin_with_stranger();
	come_to(master_of(OBSERVER), ZAB_FOLLOWERINFO);
	assert_int_equal(link, 0);
	assert_int_equal(status_of(master_of(OBSERVER)).learner_count, 1);
	propose(cluster_leader(&cluster, 1), "a");
	assert_all_applied("a");
}

/* The observers are about to vote, and their only master already has the lines for that. */
static void observers_do_not_take_their_masters_lines_for_the_leaders(void **state)
{
	struct members five;

	sim_ensemble_members(&five, 1, OTHER_OBSERVER, OTHER_OBSERVER);
	node(1)->config.has_observer_masters = false;
	node(2)->config.has_observer_masters = false;
	start(1);
	start(2);
	start(3);
	propose(cluster_await(&cluster, VOTER_COUNT), "a");
	crash(3);
	cluster_await(&cluster, 2);
	node(3)->config.members = five;
	start(3);
	cluster_await(&cluster, VOTER_COUNT);
	start_all();
	run_for(120000);
	assert_int_equal(master_of(OBSERVER), 3);
	assert_int_equal(master_of(OTHER_OBSERVER), 3);
	crash_all();
	for (int64_t sid = 3; sid <= OTHER_OBSERVER; sid++) {
		node(sid)->config.members = five;
		start(sid);
	}
	run_for(20000);
	assert_int_equal(cluster_leader(&cluster, 1), 0);
	crash_all();
	members_release(&five);
}

int main(void)
{
#define MASTERS(name) cmocka_unit_test_setup_teardown(name, set_up_masters, tear_down)
	const struct CMUnitTest tests[] = {
		MASTERS(they_inform_their_observers_and_the_leader_has_none),
		MASTERS(they_tell_what_is_committed_alone),
		MASTERS(they_bring_observers_to_their_state),
		MASTERS(without_them_observers_follow_the_leader),
		MASTERS(they_cut_nobodys_log),
		MASTERS(nobody_follows_them_but_observers),
		MASTERS(observers_do_not_take_their_masters_lines_for_the_leaders),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
