/*
 * The election connections: who counts as reachable while two servers dial each other,
 * while one connection replaces another, and when a server's process has ended.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/prng.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/raw-socket.h"
#include "t/unit/peers/peers-fixture.h"

static uint64_t clock_ms(void)
{
	return uv_hrtime() / 1000000;
}

/* A larger server that listens, and has dialed this one: its connection. */
static int larger_is_connected(struct fixture *f)
{
	int fd = peer_connects(f);
	size_t before = f->reach_count;

	peer_initiates(fd, 9, 1);
	turn_until(f, f->reach_count > before);
	assert_int_equal(f->reach, ELECTION_REACHABLE);
	return fd;
}

/* ---- replaced ---- */

/* What a larger server does, ours and Apache's, that is called while it is connected. */
static void a_connection_that_ends_before_the_next_begins_is_no_loss(void **state)
{
	struct fixture *f = *state;
	int fd;

	peer_listens(f, 9);
	start(f);
	fd = larger_is_connected(f);
	for (int i = 0; i < 20; i++) {
		close(fd);
		turn_until(f, !peers_election_is_connected(f->peers, 9));
		fd = larger_is_connected(f);
	}
	/* Each is told, for what was sent on the one before may be lost. */
	assert_int_equal(f->reach_count, 21);
	assert_int_equal(f->unreachable_count, 0);
	close(fd);
}

static void a_connection_that_ends_after_the_next_began_is_no_loss(void **state)
{
	struct fixture *f = *state;
	int older, newer;

	peer_listens(f, 9);
	start(f);
	older = larger_is_connected(f);
	newer = larger_is_connected(f);
	close(older);
	peer_sends_frame(newer, "hello");
	turn_until(f, saw(f, "9:hello|"));
	assert_int_equal(f->unreachable_count, 0);
	close(newer);
}

static void a_next_connection_whose_initiation_is_slow_is_waited_for(void **state)
{
	struct fixture *f = *state;
	int older, newer;
	uint64_t begin_ms;

	peer_listens(f, 9);
	start(f);
	older = larger_is_connected(f);
	newer = peer_connects(f);
	close(older);
	begin_ms = clock_ms();
	turn_until(f, clock_ms() - begin_ms > 3 * PEERS_CHECK_HOLD_MS);
	peer_initiates(newer, 9, 1);
	turn_until(f, peers_election_is_connected(f->peers, 9));
	assert_int_equal(f->unreachable_count, 0);
	close(newer);
}

static void a_late_initiation_does_not_replace_a_newer_connection(void **state)
{
	struct fixture *f = *state;
	int older, newer;

	start(f);
	older = peer_connects(f);
	turn_until(f, peers_election_half_open_count(f->peers) == 1);
	newer = larger_is_connected(f);
	peer_initiates(older, 9, 1);
	peer_sees_the_end(f, older);
	peer_sends_frame(newer, "hello");
	turn_until(f, saw(f, "9:hello|"));
	assert_int_equal(f->unreachable_count, 0);
	close(newer);
}

/* Two that dial each other: the call came first, and what it asks for is there when it is read. */
static void a_smaller_servers_late_call_leaves_the_connection_that_came_after_it(void **state)
{
	struct fixture *f = *state;
	int call, fd;

	peer_listens(f, 1);
	start(f);
	call = peer_connects(f);
	turn_until(f, peers_election_half_open_count(f->peers) == 1);
	sends(f, 1, "vote");
	fd = peer_accepts(f, f->listeners[at(1)]);
	peer_sees_initiation(f, fd);
	peer_initiates(call, 1, (uint16_t)f->servers[at(1)].addresses[0].election_port);
	peer_sees_the_end(f, call);
	peer_sends_frame(fd, "hello");
	turn_until(f, saw(f, "1:hello|"));
	assert_int_equal(f->unreachable_count, 0);
	close(fd);
}

static void a_larger_server_that_is_there_but_does_not_call_is_dialed(void **state)
{
	struct fixture *f = *state;
	int fd;

	peer_listens(f, 9);
	start(f);
	close(larger_is_connected(f));
	/* The check says nothing, so that it replaces no connection that is being made. */
	fd = peer_accepts(f, f->listeners[at(9)]);
	peer_sees_the_end(f, fd);
	fd = peer_accepts(f, f->listeners[at(9)]);
	peer_sees_initiation(f, fd);
	peer_sees_the_end(f, fd);
	assert_int_equal(f->unreachable_count, 0);
}

/* ---- gone ---- */

/* No timer is waited for: of some times the fastest shows it, however crowded the machine is. */
static void expect_a_killed_server_to_be_unreachable_at_once(struct fixture *f, int64_t sid)
{
	uint64_t fastest_ms = UINT64_MAX;

	start(f);
	for (int i = 0; i < 10; i++) {
		uint64_t begin_ms;
		int fd;

		peer_listens(f, sid);
		if (sid < MYID) {
			sends(f, sid, "vote");
			fd = peer_accepts(f, f->listeners[at(sid)]);
			turn_until(f, peers_election_is_connected(f->peers, sid));
		} else {
			fd = larger_is_connected(f);
		}
		peer_is_killed(f, sid, fd);
		begin_ms = clock_ms();
		turn_until(f, f->reach == ELECTION_UNREACHABLE);
		if (clock_ms() - begin_ms < fastest_ms)
			fastest_ms = clock_ms() - begin_ms;
	}
	assert_int_equal(f->unreachable_count, 10);
	assert_true(fastest_ms < 10);
}

static void a_larger_server_that_is_killed_is_unreachable_at_once(void **state)
{
	expect_a_killed_server_to_be_unreachable_at_once(*state, 9);
}

static void a_smaller_server_that_is_killed_is_unreachable_at_once(void **state)
{
	expect_a_killed_server_to_be_unreachable_at_once(*state, 1);
}

/* The kernel closes what a killed process had one by one, and its port may be the last. */
static void a_port_that_closes_after_the_connection_is_noticed(void **state)
{
	struct fixture *f = *state;
	uint64_t begin_ms;

	peer_listens(f, 9);
	start(f);
	close(larger_is_connected(f));
	turn_until(f, !peers_election_is_connected(f->peers, 9));
	begin_ms = clock_ms();
	turn_until(f, clock_ms() - begin_ms > PEERS_CHECK_HOLD_MS / 5);
	peer_is_killed(f, 9, -1);
	turn_until(f, f->reach == ELECTION_UNREACHABLE);
	assert_int_equal(f->unreachable_count, 1);
}

/* The peer's machine is off, or its address was given up: nobody refuses. */
static void who_does_not_answer_any_more_is_unreachable_soon(void **state)
{
	struct fixture *f = *state;
	int fillers[ACCEPTED_MAX];
	int dead = listen_and_be_dead(f, 9, fillers);
	uint64_t begin_ms;

	start(f);
	close(larger_is_connected(f));
	begin_ms = clock_ms();
	turn_until(f, f->reach == ELECTION_UNREACHABLE);
	assert_true(clock_ms() - begin_ms < PEERS_CONNECT_TIMEOUT_MS);
	close_dead(dead, fillers);
}

/* ---- calls ---- */

/* The peer was started again at another address, and is still dialed where it was. */
static void who_calls_is_dialed_there_though_it_is_being_dialed_elsewhere(void **state)
{
	struct fixture *f = *state;
	int fillers[ACCEPTED_MAX];
	int dead = listen_and_be_dead(f, 1, fillers);
	int elsewhere = raw_listen(0);
	uint64_t begin_ms = clock_ms();
	int call, fd;

	start(f);
	sends(f, 1, "vote");
	call = peer_connects(f);
	peer_initiates(call, 1, raw_port(elsewhere));
	peer_sees_the_end(f, call);
	fd = peer_accepts(f, elsewhere);
	peer_sees_initiation(f, fd);
	peer_sees_frame(f, fd, "vote");
	assert_true(clock_ms() - begin_ms < PEERS_CONNECT_TIMEOUT_MS);
	assert_int_equal(f->unreachable_count, 0);
	close_dead(dead, fillers);
	close(elsewhere);
	close(fd);
}

/* ---- servers with each other ---- */

enum { SIDE_COUNT = 3, ROUNDS = 100 };

struct ensemble {
	struct loop loop;
	struct quorum_server servers[SIDE_COUNT];
	struct side {
		struct ensemble *ensemble;
		int64_t sid;
		struct peers_election *peers;
		bool has_heard[SIDE_COUNT];
	} sides[SIDE_COUNT];
	size_t unreachable_count;
};

static void hear(int64_t sid, struct bytes frame, void *data)
{
	struct side *side = data;

	assert_true(bytes_equal_text(frame, "vote"));
	side->has_heard[sid - 1] = true;
}

static void hear_reach(int64_t sid, enum election_reach reach, void *data)
{
	struct side *side = data;

	side->ensemble->unreachable_count += reach == ELECTION_UNREACHABLE;
}

static void open_side(struct ensemble *ensemble, int i)
{
	static const struct peers_election_events events = {.notification = hear,
							    .reach = hear_reach};
	struct side *side = &ensemble->sides[i];
	struct peers_places places;
	struct peers_election_options options = {
		.servers = ensemble->servers,
		.server_count = SIDE_COUNT,
		.myid = i + 1,
		.places = &places,
		.initiation_timeout_ms = 60000,
	};
	struct error why;

	*side = (struct side){.ensemble = ensemble, .sid = i + 1};
	peers_places_find(&ensemble->loop, &places, &ensemble->servers[i], false, 0);
	assert_int_equal(
		peers_election_open(&ensemble->loop, &options, &events, side, &side->peers, &why),
		0);
}

static bool are_all_connected(const struct ensemble *ensemble)
{
	for (int i = 0; i < SIDE_COUNT; i++)
		for (int j = 0; j < SIDE_COUNT; j++)
			if (i != j &&
			    (!ensemble->sides[i].has_heard[j] ||
			     !peers_election_is_connected(ensemble->sides[i].peers, j + 1)))
				return false;
	return true;
}

static void begin_at_random_distances(struct ensemble *ensemble, struct prng *prng)
{
	uint64_t begin_ms = clock_ms();

	for (int i = 0; i < SIDE_COUNT; i++)
		open_side(ensemble, i);
	for (int i = 0; i < SIDE_COUNT; i++)
		for (int j = 0; j < SIDE_COUNT; j++) {
			int from = (i + (int)prng_below(prng, SIDE_COUNT)) % SIDE_COUNT;

			if (from != j)
				peers_election_send(ensemble->sides[from].peers, j + 1,
						    bytes_of_text("vote"));
			for (uint64_t turns = prng_below(prng, 4); turns > 0; turns--)
				loop_turn(&ensemble->loop, false);
		}
	for (int i = 0; i < SIDE_COUNT; i++)
		for (int j = 0; j < SIDE_COUNT; j++)
			if (i != j)
				peers_election_send(ensemble->sides[i].peers, j + 1,
						    bytes_of_text("vote"));
	while (!are_all_connected(ensemble)) {
		if (clock_ms() - begin_ms > DEADLINE_MS)
			fail_msg("not all are connected in time");
		loop_turn(&ensemble->loop, false);
		for (int i = 0; i < SIDE_COUNT; i++)
			peers_election_check(ensemble->sides[i].peers);
	}
}

static void servers_that_dial_each_other_at_once_never_lose_each_other(void **state)
{
	struct ensemble ensemble = {0};
	struct prng prng;

	log_set_level(LOG_LEVEL_ERROR);
	prng_init(&prng, 1);
	assert_int_equal(loop_init(&ensemble.loop), 0);
	for (int i = 0; i < SIDE_COUNT; i++) {
		ensemble.servers[i] = (struct quorum_server){.id = i + 1, .address_count = 1};
		ensemble.servers[i].addresses[0].host = mem_strdup("127.0.0.1");
		ensemble.servers[i].addresses[0].election_port = raw_free_port();
	}
	for (int round = 0; round < ROUNDS; round++) {
		begin_at_random_distances(&ensemble, &prng);
		/* What is still on its way is not lost either. */
		for (int turns = 0; turns < 50; turns++)
			loop_turn(&ensemble.loop, false);
		assert_int_equal(ensemble.unreachable_count, 0);
		for (int i = 0; i < SIDE_COUNT; i++)
			peers_election_close(ensemble.sides[i].peers);
		loop_turn(&ensemble.loop, false);
	}
	for (int i = 0; i < SIDE_COUNT; i++)
		quorum_server_release(&ensemble.servers[i]);
	assert_int_equal(loop_release(&ensemble.loop), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_connection_that_ends_before_the_next_begins_is_no_loss),
		TEST(a_connection_that_ends_after_the_next_began_is_no_loss),
		TEST(a_next_connection_whose_initiation_is_slow_is_waited_for),
		TEST(a_late_initiation_does_not_replace_a_newer_connection),
		TEST(a_smaller_servers_late_call_leaves_the_connection_that_came_after_it),
		TEST(a_larger_server_that_is_there_but_does_not_call_is_dialed),
		TEST(a_larger_server_that_is_killed_is_unreachable_at_once),
		TEST(a_smaller_server_that_is_killed_is_unreachable_at_once),
		TEST(a_port_that_closes_after_the_connection_is_noticed),
		TEST(who_does_not_answer_any_more_is_unreachable_soon),
		TEST(who_calls_is_dialed_there_though_it_is_being_dialed_elsewhere),
		cmocka_unit_test(servers_that_dial_each_other_at_once_never_lose_each_other),
	};

	return cmocka_run_group_tests_name("peers reach", tests, NULL, NULL);
}
