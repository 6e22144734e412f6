/*
 * This test sweeps pauses and lost networks, alone and in pairs, on fast and on slow disks. Three
 * replicas run with the packaged timing. Each has idle and busy clients with several timeouts.
 *
 *  - A client stays connected unless the outage of its member reaches the end of its lease.
 *  - A client that its member disconnects has time to move before its session expires.
 *  - No request fails or stays unanswered, and no member needs a snapshot.
 */
#include "t/unit/server/hold-fixture.h"

enum {
	TICK_MS = 2000,
	SILENCE_MS = 2000,
	HEARTBEAT_MS = 200,
	STEP_MS = 100,
	WRITE_INTERVAL_MS = 500,
	/* After an outage, a member needs this time and these syncs to renew its leases. */
	RETURN_MS = 1000,
	RETURN_SYNCS = 5,
	MOVE_MS = TICK_MS - 3 * STEP_MS,
};

/* These are sets of members, with a bit for each. Server 3 leads at first. */
enum {
	FOLLOWER = 1 << 1,
	SUCCESSOR = 1 << 2,
	LEADER = 1 << 3,
	ALL = FOLLOWER | SUCCESSOR | LEADER
};

static const int32_t timeouts_ms[] = {4000, 6000, 10000, 30000};
enum { CLIENTS_EACH = 8, CLIENT_COUNT = CLIENTS_EACH * CLUSTER_NODE_COUNT };

struct event {
	bool is_pause; /* Otherwise the network is lost. */
	int victims;
	msec_t length_ms;
};

/* The second event begins when the first one ends. */
struct hiccup {
	struct event events[2];
	int slow_disks;
	msec_t sync_ms;
};

struct client {
	int64_t sid;
	connection_id_t id;
	session_id_t session;
	int32_t timeout_ms;
	bool is_busy;
	int unanswered;
	msec_t due_ms;
	msec_t closed_ms; /* 0: it is connected. */
};

struct trial {
	struct fixture *f;
	const struct hiccup *hiccup;
	struct client clients[CLIENT_COUNT];
	msec_t now_ms;
};

static void fail_for(const struct trial *trial, const struct client *client, const char *what)
{
	const struct hiccup *hiccup = trial->hiccup;

	for (const struct event *event = hiccup->events; event < hiccup->events + 2; event++)
		print_error("members 0x%x are %s for %lld ms\n", event->victims,
			    event->is_pause ? "paused" : "cut off", (long long)event->length_ms);
	print_error("members 0x%x sync in %lld ms\n%s", hiccup->slow_disks,
		    (long long)hiccup->sync_ms, find_logged(trial->f, client->sid, ""));
	fail_msg("at %lld ms, the %s client of server %lld with a timeout of %d ms %s",
		 (long long)trial->now_ms, client->is_busy ? "busy" : "idle",
		 (long long)client->sid, client->timeout_ms, what);
}

/* ---- what a hiccup may cost ---- */

/* Return for how long the member may be unable to renew its leases. */
static msec_t outage_ms(const struct hiccup *hiccup, int64_t sid)
{
	const struct event *first = &hiccup->events[0], *second = &hiccup->events[1];
	msec_t return_ms = RETURN_MS + RETURN_SYNCS * hiccup->sync_ms;

	if (second->victims != 0)
		return first->length_ms + second->length_ms + 2 * return_ms;
	if (first->length_ms < SILENCE_MS - HEARTBEAT_MS)
		return first->length_ms;
	if (first->victims & 1 << sid)
		return first->length_ms + return_ms;
	return first->victims & LEADER ? SILENCE_MS + return_ms : 0;
}

static msec_t interval_ms(const struct client *client)
{
	return client->is_busy ? WRITE_INTERVAL_MS : client->timeout_ms / 3;
}

static void note_close(const struct trial *trial, struct client *client)
{
	msec_t unconfirmed_ms = interval_ms(client) + STEP_MS + 2 * (msec_t)HEARTBEAT_MS;

	client->closed_ms = trial->now_ms;
	if (unconfirmed_ms + outage_ms(trial->hiccup, client->sid) < client->timeout_ms * 9 / 10)
		fail_for(trial, client, "is disconnected");
}

/* A paused follower closes too late, but its clients leave by themselves. */
static bool is_follower_paused(const struct event events[2])
{
	return events[1].is_pause || (events[0].is_pause && !(events[0].victims & LEADER));
}

static void check_time_to_move(const struct trial *trial, const struct client *client)
{
	if (is_follower_paused(trial->hiccup->events) ||
	    trial->now_ms - client->closed_ms > MOVE_MS || !sim_ensemble_leader(&trial->f->cluster))
		return;
	if (!tree_find_session(leaders_tree(trial->f), client->session))
		fail_for(trial, client, "has had no time to move");
}

/* ---- the clients ---- */

static void connect_client(struct trial *trial, struct client *client)
{
	static const uint8_t password[ZK_PASSWORD_SIZE];
	const struct zk_connect_request request = {
		.timeout_ms = client->timeout_ms,
		.password = bytes_of(password, sizeof(password)),
	};
	struct fake_driver *driver = cluster_driver(&trial->f->cluster, client->sid);
	struct buf record = fake_record();

	zk_connect_request_write(&record, &request);
	fake_open(driver, client->id, "127.0.0.1");
	fake_send(driver, client->id, buf_bytes(&record));
	buf_release(&record);
	cluster_settle(&trial->f->cluster);
	client->session = fake_take_session(driver, client->id);
}

static void step_client(struct trial *trial, struct client *client)
{
	struct fake_driver *driver = cluster_driver(&trial->f->cluster, client->sid);
	struct fake_reply reply;

	for (; fake_take_reply(driver, client->id, &reply); client->unanswered--)
		assert_int_equal(reply.header.err, ZK_OK);
	if (client->closed_ms != 0) {
		check_time_to_move(trial, client);
	} else if (fake_is_closed(driver, client->id)) {
		note_close(trial, client);
	} else if (trial->now_ms >= client->due_ms &&
		   !sim_host_is_paused(&member(trial->f, client->sid)->host)) {
		client->due_ms = trial->now_ms + interval_ms(client);
		client->unanswered++;
		if (client->is_busy)
			fake_set_data(driver, client->id, "/", "", -1);
		else
			fake_read(driver, client->id, ZK_OP_EXISTS, "/", false);
	}
}

static void run(struct trial *trial, msec_t length_ms)
{
	for (; length_ms > 0; length_ms -= STEP_MS) {
		for (int i = 0; i < CLIENT_COUNT; i++)
			step_client(trial, &trial->clients[i]);
		cluster_run(&trial->f->cluster, STEP_MS);
		trial->now_ms += STEP_MS;
	}
}

/* ---- one hiccup ---- */

static void use_packaged_timing(struct whole_replica *replica)
{
	replica->host.config.tick_ms = replica->server.tick_ms = TICK_MS;
	replica->host.config.sync_limit = 5;
	replica->host.config.silence_ms = SILENCE_MS;
	replica->host.config.heartbeat_ms = HEARTBEAT_MS;
	replica->server.timeout_min_ms = 2 * TICK_MS;
	replica->server.timeout_max_ms = 20 * TICK_MS;
	replica->hold_ms = 5 * (msec_t)TICK_MS;
	replica->extends_hold = true;
}

static void begin_trial(struct trial *trial)
{
	for (int64_t sid = 1; sid <= CLUSTER_NODE_COUNT; sid++)
		use_packaged_timing(member(trial->f, sid));
	assert_int_equal(cluster_begin(&trial->f->cluster), 3);
	for (int i = 0; i < CLIENT_COUNT; i++) {
		trial->clients[i] = (struct client){
			.sid = 1 + i / CLIENTS_EACH,
			.id = 1 + i % CLIENTS_EACH,
			.timeout_ms = timeouts_ms[i % CLIENTS_EACH / 2],
			.is_busy = i % 2,
		};
		connect_client(trial, &trial->clients[i]);
	}
	for (int64_t sid = 1; sid <= CLUSTER_NODE_COUNT; sid++)
		if (trial->hiccup->slow_disks & 1 << sid)
			sim_disk_set_slowness(&member(trial->f, sid)->host.disk,
					      trial->hiccup->sync_ms * 1000);
}

static void run_event(struct trial *trial, const struct event *event)
{
	struct fixture *f = trial->f;

	for (int64_t sid = 1; sid <= CLUSTER_NODE_COUNT; sid++) {
		if (event->is_pause && event->victims & 1 << sid)
			sim_host_pause(&member(f, sid)->host,
				       f->cluster.world.now_us + event->length_ms * 1000);
		for (int64_t to = 1; !event->is_pause && to <= CLUSTER_NODE_COUNT; to++)
			if (event->victims & (1 << sid | 1 << to))
				sim_net_obstruct(&f->cluster.net, &f->obstacles, SIM_CUT, sid, to);
	}
	run(trial, event->length_ms);
	sim_net_clear(&f->cluster.net, &f->obstacles);
}

static void try_hiccup(const struct hiccup *hiccup)
{
	struct trial trial = {.hiccup = hiccup};
	void *state;

	assert_int_equal(hold_set_up(&state), 0);
	trial.f = state;
	begin_trial(&trial);
	/* The idle clients of 4 and 6 seconds are about to ping, which is their worst moment. */
	run(&trial, 4000);
	run_event(&trial, &hiccup->events[0]);
	run_event(&trial, &hiccup->events[1]);
	run(&trial, 7000);
	for (int i = 0; i < CLIENT_COUNT; i++) {
		const struct client *client = &trial.clients[i];

		if (client->closed_ms == 0 &&
		    client->unanswered > 1 + 3 * hiccup->sync_ms / WRITE_INTERVAL_MS)
			fail_for(&trial, client, "still waits");
		assert_int_equal(member(trial.f, client->sid)->host.counts.installs, 0);
	}
	assert_int_equal(hold_tear_down(&state), 0);
}

/* ---- the sweeps ---- */

static const struct event kinds[] = {
	{true, LEADER, 0},  {true, FOLLOWER, 0},  {true, SUCCESSOR, 0},  {true, ALL, 0},
	{false, LEADER, 0}, {false, FOLLOWER, 0}, {false, SUCCESSOR, 0}, {false, ALL, 0},
};
enum { KIND_COUNT = sizeof(kinds) / sizeof(kinds[0]) };

static void sweep_lengths(int slow_disks, msec_t sync_ms, msec_t step_ms)
{
	for (int kind = 0; kind < KIND_COUNT; kind++) {
		struct hiccup hiccup = {{kinds[kind]}, slow_disks, sync_ms};

		for (msec_t length_ms = 500; length_ms <= 8000; length_ms += step_ms) {
			hiccup.events[0].length_ms = length_ms;
			try_hiccup(&hiccup);
		}
	}
}

static void test_one_event(void **state)
{
	sweep_lengths(0, 0, 500);
}

static void test_one_event_with_slow_disks(void **state)
{
	sweep_lengths(LEADER, 500, 2500);
	sweep_lengths(FOLLOWER, 500, 2500);
	sweep_lengths(ALL, 300, 2500);
}

static void test_two_events_in_a_row(void **state)
{
	static const msec_t lengths_ms[][2] = {{1200, 1200}, {2200, 3500}};

	for (int pair = 0; pair < KIND_COUNT * KIND_COUNT; pair++) {
		struct hiccup hiccup = {
			.events = {kinds[pair / KIND_COUNT], kinds[pair % KIND_COUNT]}};

		for (size_t i = 0; i < sizeof(lengths_ms) / sizeof(lengths_ms[0]); i++) {
			hiccup.events[0].length_ms = lengths_ms[i][0];
			hiccup.events[1].length_ms = lengths_ms[i][1];
			try_hiccup(&hiccup);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_one_event),
		cmocka_unit_test(test_one_event_with_slow_disks),
		cmocka_unit_test(test_two_events_in_a_row),
	};

	return cmocka_run_group_tests_name("replica-hiccups", tests, NULL, NULL);
}
