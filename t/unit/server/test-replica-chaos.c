/* Whole replicas that come and go, and clients that do so, too: each sees its own writes. */
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/server/replica-cluster.h"

enum { CLIENT_COUNT = 6, STEP_COUNT = 3000, SEED_COUNT = 12 };

struct client {
	int64_t sid; /* where it is connected; 0: nowhere */
	session_id_t session_id;
	int32_t version; /* of its znode, as acknowledged */
	bool has_znode;
	int32_t asked; /* opcode that waits for its answer; 0: none */
};

struct chaos {
	struct sim_ensemble cluster;
	struct client clients[CLIENT_COUNT];
	size_t write_count;
	size_t move_count;
	size_t shed_count;
};

static connection_id_t connection_of(const struct chaos *chaos, const struct client *client)
{
	return (connection_id_t)(client - chaos->clients) + 1;
}

static const char *path_of(const struct chaos *chaos, const struct client *client)
{
	static const char *const paths[CLIENT_COUNT] = {"/0", "/1", "/2", "/3", "/4", "/5"};

	return paths[client - chaos->clients];
}

static void lose(struct chaos *chaos, struct client *client)
{
	connection_id_t id = connection_of(chaos, client);
	struct fake_driver *driver = cluster_driver(&chaos->cluster, client->sid);

	if (driver->replica && driver->connections[id].is_open)
		fake_close(driver, id);
	client->sid = 0;
	client->asked = 0;
}

/* What was asked may have been done: then the znode is further than what was acknowledged. */
static void take_answers(struct chaos *chaos, struct client *client)
{
	connection_id_t id = connection_of(chaos, client);
	struct fake_driver *driver = cluster_driver(&chaos->cluster, client->sid);
	struct fake_reply reply;
	struct jute_reader reader;
	struct zk_stat stat;

	if (!driver->replica || driver->connections[id].is_closed) {
		lose(chaos, client);
		return;
	}
	while (fake_take_reply(driver, id, &reply)) {
		int32_t asked = client->asked;

		assert_int_equal(reply.header.xid, driver->connections[id].xid);
		client->asked = 0;
		if (asked == ZK_OP_CREATE) {
			assert_true(reply.header.err == ZK_OK || reply.header.err == ZK_NODEEXISTS);
			client->has_znode = true;
			continue;
		}
		assert_int_equal(reply.header.err, ZK_OK);
		jute_reader_init(&reader, reply.body.data, bytes_size(reply.body), SIZE_MAX);
		zk_stat_read(&reader, &stat);
		assert_int_equal(reader.error, 0);
		/* Own writes are seen, wherever it is connected, and time does not go back. */
		assert_true(stat.version >= client->version);
		chaos->write_count += asked == ZK_OP_SET_DATA;
		client->version = stat.version;
	}
}

static void come(struct chaos *chaos, struct client *client)
{
	struct sim_ensemble *cluster = &chaos->cluster;
	connection_id_t id = connection_of(chaos, client);
	int64_t sid = 1 + (int64_t)prng_below(&cluster->chance, CLUSTER_NODE_COUNT);
	struct fake_driver *driver = cluster_driver(cluster, sid);
	uint8_t password[ZK_PASSWORD_SIZE];
	session_id_t session_id;
	struct bytes frame;

	if (!sim_ensemble_host(cluster, sid)->is_serving)
		return;
	if (driver->connections[id].is_open)
		fake_close(driver, id);
	session_password(client->session_id, password);
	fake_send_connect(driver, id, client->session_id, bytes_of(password, sizeof(password)), 0);
	cluster_settle(cluster);
	if (!driver->replica || driver->connections[id].is_closed)
		return;
	frame = fake_take_frame(driver, id);
	if (bytes_is_null(frame))
		return; /* there is no majority now */
	driver->connections[id].taken -= bytes_size(frame);
	session_id = fake_take_session(driver, id);
	if (session_id != client->session_id)
		*client = (struct client){.session_id = session_id};
	if (session_id == 0)
		return;
	client->sid = sid;
	chaos->move_count++;
	/* A client that moves sees what it saw: by sync, as lastZxidSeen is not sent here. */
	fake_read(driver, id, ZK_OP_SYNC, "/", false);
	cluster_settle(cluster);
	if (!driver->replica || driver->connections[id].is_closed ||
	    bytes_is_null(fake_take_frame(driver, id)))
		lose(chaos, client);
}

static void ask(struct chaos *chaos, struct client *client)
{
	struct fake_driver *driver = cluster_driver(&chaos->cluster, client->sid);
	connection_id_t id = connection_of(chaos, client);
	const char *path = path_of(chaos, client);

	if (!client->has_znode) {
		client->asked = ZK_OP_CREATE;
		fake_create(driver, id, path, "x", ZK_EPHEMERAL);
	} else if (prng_below(&chaos->cluster.chance, 3) == 0) {
		client->asked = ZK_OP_EXISTS;
		fake_read(driver, id, ZK_OP_EXISTS, path, false);
	} else {
		client->asked = ZK_OP_SET_DATA;
		fake_set_data(driver, id, path, "y", -1);
	}
}

static void act(struct chaos *chaos, struct client *client)
{
	if (client->sid != 0)
		take_answers(chaos, client);
	if (client->sid == 0)
		come(chaos, client);
	else if (client->asked == 0)
		ask(chaos, client);
	else if (prng_below(&chaos->cluster.chance, 20) == 0)
		lose(chaos, client);
}

static void shed(struct chaos *chaos, int64_t sid)
{
	struct fake_driver *driver = cluster_driver(&chaos->cluster, sid);

	if (!driver->replica || !replica_is_serving(driver->replica))
		return;
	chaos->shed_count += (size_t)fake_shed(driver, 50).closed_count;
}

static void disturb(struct chaos *chaos)
{
	struct sim_ensemble *cluster = &chaos->cluster;
	int64_t sid = 1 + (int64_t)prng_below(&cluster->chance, CLUSTER_NODE_COUNT);
	struct sim_host *node = sim_ensemble_host(cluster, sid);

	switch (prng_below(&cluster->chance, 5)) {
	case 0:
		if (node->is_up)
			cluster_stop(cluster, sid);
		break;
	case 1:
		if (node->is_up)
			cluster_cut(cluster, sid);
		break;
	case 2:
		cluster_stick(cluster, sid, !node->disk.is_stuck);
		break;
	case 3:
		if (node->is_serving)
			cluster_write_tree(cluster, sid);
		break;
	default:
		if (!node->is_up)
			cluster_start(cluster, sid);
	}
}

static void run(uint64_t seed)
{
	struct chaos *chaos = test_calloc(1, sizeof(*chaos));
	struct sim_ensemble *cluster = &chaos->cluster;

	cluster_init_replicas(cluster, seed);
	cluster_keep_history(cluster, 20);
	(void)cluster_begin(cluster);
	for (int step = 0; step < STEP_COUNT; step++) {
		struct client *client = &chaos->clients[prng_below(&cluster->chance, CLIENT_COUNT)];

		act(chaos, client);
		for (uint64_t at = prng_below(&cluster->chance, 20); at > 0; at--)
			(void)cluster_step(cluster);
		if (prng_below(&cluster->chance, 60) == 0)
			disturb(chaos);
		if (step % 50 == 49)
			shed(chaos, 1 + step / 50 % CLUSTER_NODE_COUNT);
		if (prng_below(&cluster->chance, 10) == 0)
			cluster_run(cluster, 40);
	}
	for (int64_t sid = 1; sid <= CLUSTER_NODE_COUNT; sid++) {
		cluster_stick(cluster, sid, false);
		if (!cluster_replica(cluster, sid))
			cluster_start(cluster, sid);
	}
	(void)cluster_await(cluster, CLUSTER_NODE_COUNT);
	cluster_settle(cluster);
	assert_true(cluster_agrees(cluster));
	/* The run has had writes and moves to judge. */
	assert_true(chaos->write_count > 10);
	assert_true(chaos->move_count > CLIENT_COUNT);
	assert_true(chaos->shed_count > 0);
	sim_ensemble_release(cluster);
	test_free(chaos);
}

static void test_servers_and_clients_come_and_go(void **state)
{
	for (uint64_t seed = 1; seed <= SEED_COUNT; seed++)
		run(seed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_servers_and_clients_come_and_go),
	};

	return cmocka_run_group_tests_name("replica-chaos", tests, NULL, NULL);
}
