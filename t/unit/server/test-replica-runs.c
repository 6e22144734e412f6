/* Several packets in one span of bytes: of a run of ACKs or of COMMITs, the last one says all. */
#include "replica/quorum/packet.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/server/replica-cluster.h"

enum { PROPOSED_COUNT = 4, PACKET_SIZE = ZAB_PACKET_SIZE_MIN };

/* One server has logged PROPOSED_COUNT transactions behind base, and waits for a quorum. */
struct scene {
	struct sim_ensemble cluster;
	struct replica *replica;
	zab_link_t link; /* to the server whose packets are made up */
	int32_t type;    /* of the packets that it waits for */
	zxid_t base;
	struct buf span;
};

static zxid_t committed(const struct scene *scene)
{
	struct zab_status status;

	zab_get_status(replica_zab(scene->replica), &status);
	return status.committed;
}

static zab_link_t link_between(struct sim_ensemble *cluster, int64_t sid, int64_t peer)
{
	list_for_each (&sim_ensemble_host(cluster, sid)->links, at)
		if (list_item(at, struct sim_link, list)->peer == peer)
			return list_item(at, struct sim_link, list)->number;
	return ZAB_LINK_NONE;
}

static struct scene *scene_new(int32_t type)
{
	struct scene *scene = test_calloc(1, sizeof(*scene));
	struct sim_ensemble *cluster = &scene->cluster;
	int64_t leader, follower, sid;

	cluster_init_replicas(cluster, 1);
	leader = cluster_begin(cluster);
	follower = leader % CLUSTER_NODE_COUNT + 1;
	sid = type == ZAB_ACK ? leader : follower;
	assert_int_not_equal(cluster_connect(cluster, leader, 1, 0), 0);
	cluster_settle(cluster);
	for (int64_t other = 1; other <= CLUSTER_NODE_COUNT; other++)
		cluster_stick(cluster, other, other != sid);
	for (int i = 0; i < PROPOSED_COUNT; i++)
		fake_create(cluster_driver(cluster, leader), 1, "/n", "", ZK_PERSISTENT_SEQUENTIAL);
	cluster_settle(cluster);
	scene->replica = cluster_replica(cluster, sid);
	scene->link = link_between(cluster, sid, sid == leader ? follower : leader);
	scene->type = type;
	scene->base = committed(scene);
	buf_init(&scene->span, SIZE_MAX);
	return scene;
}

static int leader_waits(void **state)
{
	*state = scene_new(ZAB_ACK);
	return 0;
}

static int follower_waits(void **state)
{
	*state = scene_new(ZAB_COMMIT);
	return 0;
}

static int teardown(void **state)
{
	struct scene *scene = *state;

	buf_release(&scene->span);
	sim_ensemble_release(&scene->cluster);
	test_free(scene);
	return 0;
}

static void add(struct scene *scene, int32_t type, zxid_t zxid)
{
	const struct zab_packet packet = {
		.type = type, .zxid = zxid, .data = BYTES_NULL, .auth_count = -1};

	zab_packet_write(&scene->span, &packet);
}

/* Those that it waits for, counted from base. */
static void add_run(struct scene *scene, int first, int last)
{
	for (int i = first; i <= last; i++)
		add(scene, scene->type, scene->base + i);
}

/* One step takes so many packets of the span; then so many behind base are committed. */
static void expect_step(struct scene *scene, size_t packet_count, int committed_count)
{
	size_t size = replica_link_bytes(scene->replica, scene->link, buf_bytes(&scene->span));

	assert_int_equal(size, packet_count * PACKET_SIZE);
	assert_int_equal(committed(scene), scene->base + committed_count);
	buf_consume(&scene->span, size);
}

static void a_run_is_one_step(void **state)
{
	add_run(*state, 1, PROPOSED_COUNT);
	expect_step(*state, PROPOSED_COUNT, PROPOSED_COUNT);
}

static void a_run_ends_at_a_gap_and_at_a_repetition(void **state)
{
	add_run(*state, 1, 2);
	add_run(*state, 2, 2);
	add_run(*state, 4, 4);
	expect_step(*state, 2, 2);
	expect_step(*state, 1, 2);
	expect_step(*state, 1, 4);
}

static void a_run_ends_at_another_type(void **state)
{
	struct scene *scene = *state;

	add_run(scene, 1, 2);
	add(scene, scene->type == ZAB_ACK ? ZAB_COMMIT : ZAB_ACK, scene->base + 3);
	add_run(scene, 3, 4);
	expect_step(scene, 2, 2);
	expect_step(scene, 1, 2);
	expect_step(scene, 2, 4);
}

static void a_packet_that_is_not_whole_is_left(void **state)
{
	struct scene *scene = *state;

	add_run(scene, 1, 3);
	buf_truncate(&scene->span, scene->span.size - 1);
	expect_step(scene, 2, 2);
	expect_step(scene, 0, 2);
}

/* Counter 0 acknowledges NEWLEADER, which no ACK of a transaction stands for. */
static void what_is_about_an_epoch_is_in_no_run(void **state)
{
	struct scene *scene = *state;
	uint32_t epoch = zxid_epoch(scene->base);

	add(scene, ZAB_ACK, zxid_make(epoch - 1, UINT32_MAX));
	add(scene, ZAB_ACK, zxid_make(epoch, 0));
	add(scene, ZAB_ACK, zxid_make(epoch, 1));
	for (int i = 0; i < 3; i++)
		expect_step(scene, 1, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define ACKS(name) {#name " (ACK)", name, leader_waits, teardown, NULL}
#define COMMITS(name)                                                                              \
	{                                                                                          \
#name " (COMMIT)", name, follower_waits, teardown, NULL                            \
	}
		ACKS(a_run_is_one_step),
		COMMITS(a_run_is_one_step),
		ACKS(a_run_ends_at_a_gap_and_at_a_repetition),
		COMMITS(a_run_ends_at_a_gap_and_at_a_repetition),
		ACKS(a_run_ends_at_another_type),
		COMMITS(a_run_ends_at_another_type),
		ACKS(a_packet_that_is_not_whole_is_left),
		COMMITS(a_packet_that_is_not_whole_is_left),
		ACKS(what_is_about_an_epoch_is_in_no_run),
	};

	return cmocka_run_group_tests_name("runs of packets", tests, NULL, NULL);
}
