/* A member that is cut off from its quorum serves those to whom reading what is old is enough. */
#include <string.h>

#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/server/replica-cluster.h"

enum { AFTER_MS = 2000 };

static int setup(void **state)
{
	struct sim_ensemble *cluster = test_calloc(1, sizeof(*cluster));

	cluster_init_replicas(cluster, 1);
	cluster_serve_readers(cluster, AFTER_MS, true);
	*state = cluster;
	return 0;
}

static int teardown(void **state)
{
	sim_ensemble_release(*state);
	test_free(*state);
	return 0;
}

static const char *mode(struct sim_ensemble *cluster, int64_t sid)
{
	return replica_mode(cluster_replica(cluster, sid));
}

static void create(struct sim_ensemble *cluster, int64_t sid, connection_id_t id, const char *path)
{
	fake_create(cluster_driver(cluster, sid), id, path, "x", 0);
	assert_int_equal(cluster_code(cluster, sid, id), ZK_OK);
}

static int32_t read_at(struct sim_ensemble *cluster, int64_t sid, connection_id_t id,
		       const char *path)
{
	fake_read(cluster_driver(cluster, sid), id, ZK_OP_EXISTS, path, false);
	return fake_take_code(cluster_driver(cluster, sid), id);
}

/* Only the first member is left, which has /a. */
static void cut_off(struct sim_ensemble *cluster)
{
	(void)cluster_begin(cluster);
	assert_int_not_equal(cluster_connect(cluster, 1, 1, 0), 0);
	create(cluster, 1, 1, "/a");
	cluster_stop(cluster, 2);
	cluster_stop(cluster, 3);
	cluster_run(cluster, 200);
	assert_null(mode(cluster, 1));
	cluster_run(cluster, AFTER_MS - 200);
	cluster_run(cluster, 200);
	assert_string_equal(mode(cluster, 1), "read-only");
}

static void expect_closed(struct sim_ensemble *cluster, int64_t sid, connection_id_t id,
			  session_id_t session_id)
{
	struct fake_driver *driver = cluster_driver(cluster, sid);
	uint8_t password[ZK_PASSWORD_SIZE];

	session_password(session_id, password);
	fake_send_connect(driver, id, session_id, bytes_of(password, sizeof(password)), 0);
	assert_true(fake_is_closed(driver, id));
	fake_expect_nothing(driver, id);
}

static void it_reads_and_refuses_to_write(void **state)
{
	struct sim_ensemble *cluster = *state;
	struct fake_driver *driver = cluster_driver(cluster, 1);

	cut_off(cluster);
	expect_closed(cluster, 1, 2, 0);
	driver->reads_only = true;
	assert_int_not_equal(cluster_connect(cluster, 1, 3, 0), 0);
	assert_true(driver->is_read_only);
	assert_int_equal(read_at(cluster, 1, 3, "/a"), ZK_OK);
	fake_create(driver, 3, "/b", "x", 0);
	assert_int_equal(fake_take_code(driver, 3), ZK_NOTREADONLY);
	fake_read(driver, 3, ZK_OP_SYNC, "/", false);
	assert_int_equal(fake_take_code(driver, 3), ZK_NOTREADONLY);
	assert_int_equal(read_at(cluster, 1, 3, "/b"), ZK_NONODE);
	fake_request_bare(driver, 3, ZK_OP_CLOSE_SESSION);
	assert_int_equal(fake_take_code(driver, 3), ZK_OK);
	assert_true(fake_is_closed(driver, 3));
}

/* Whether a session that all know still lives is not known there. */
static void only_local_sessions_are_served(void **state)
{
	struct sim_ensemble *cluster = *state;
	struct fake_driver *driver = cluster_driver(cluster, 1);
	session_id_t global, local;
	struct fake_reply reply;

	cluster_serve_readers(cluster, AFTER_MS, false);
	(void)cluster_begin(cluster);
	global = cluster_connect(cluster, 1, 1, 0);
	cluster_write_tree(cluster, 1);
	cluster_stop(cluster, 2);
	cluster_stop(cluster, 3);
	cluster_run(cluster, AFTER_MS);
	cluster_run(cluster, AFTER_MS);
	driver->reads_only = true;
	expect_closed(cluster, 1, 2, global);
	/* A new one would be a write. */
	fake_send_connect(driver, 3, 0, BYTES_NULL, 0);
	assert_true(fake_take_reply(driver, 3, &reply));
	assert_int_equal(reply.header.xid, 0);
	assert_int_equal(reply.header.err, ZK_NOTREADONLY);
	assert_true(fake_is_closed(driver, 3));
	cluster_stop(cluster, 1);

	cluster_serve_readers(cluster, AFTER_MS, true);
	cluster_start(cluster, 1);
	cluster_run(cluster, AFTER_MS);
	cluster_run(cluster, 200);
	driver->reads_only = true;
	expect_closed(cluster, 1, 2, global);
	local = cluster_connect(cluster, 1, 3, 0);
	assert_int_not_equal(local, 0);
	assert_int_equal(cluster_connect(cluster, 1, 4, local), local);
	assert_true(fake_is_closed(driver, 3));
}

/* The quorum has gone on, and sends what the member missed: nobody reads meanwhile. */
static void it_ends_when_there_is_a_quorum(void **state)
{
	struct sim_ensemble *cluster = *state;
	struct fake_driver *driver = cluster_driver(cluster, 1);

	cluster_keep_history(cluster, 2);
	cut_off(cluster);
	driver->reads_only = true;
	assert_int_not_equal(cluster_connect(cluster, 1, 3, 0), 0);
	cluster_start(cluster, 2);
	(void)cluster_await(cluster, 2);
	assert_true(fake_is_closed(driver, 3));
	assert_string_not_equal(mode(cluster, 1), "read-only");
	assert_int_not_equal(cluster_connect(cluster, 1, 4, 0), 0);
	assert_false(driver->is_read_only);
	create(cluster, 1, 4, "/b");
	/* The others write on without it, and more than they keep for a DIFF. */
	cluster_stop(cluster, 1);
	cluster_start(cluster, 3);
	(void)cluster_await(cluster, 2);
	assert_int_not_equal(cluster_connect(cluster, 2, 1, 0), 0);
	for (int at = 0; at < 5; at++) {
		fake_create(cluster_driver(cluster, 2), 1, "/c", "x", ZK_PERSISTENT_SEQUENTIAL);
		assert_int_equal(cluster_code(cluster, 2, 1), ZK_OK);
	}
	cluster_write_tree(cluster, 2);
	cluster_write_tree(cluster, 3);
	cluster_start(cluster, 1);
	(void)cluster_await(cluster, CLUSTER_NODE_COUNT);
	assert_true(cluster_agrees(cluster));
}

static void who_never_had_data_shows_the_tree_of_a_new_ensemble(void **state)
{
	struct sim_ensemble *cluster = *state;

	cluster_start(cluster, 1);
	cluster_run(cluster, AFTER_MS);
	cluster_run(cluster, 200);
	assert_string_equal(mode(cluster, 1), "read-only");
	cluster_driver(cluster, 1)->reads_only = true;
	assert_int_not_equal(cluster_connect(cluster, 1, 1, 0), 0);
	assert_int_equal(read_at(cluster, 1, 1, "/zookeeper"), ZK_OK);
	cluster_start(cluster, 2);
	cluster_start(cluster, 3);
	(void)cluster_await(cluster, CLUSTER_NODE_COUNT);
	assert_true(fake_is_closed(cluster_driver(cluster, 1), 1));
}

int main(void)
{
#define READ_ONLY(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		READ_ONLY(it_reads_and_refuses_to_write),
		READ_ONLY(only_local_sessions_are_served),
		READ_ONLY(it_ends_when_there_is_a_quorum),
		READ_ONLY(who_never_had_data_shows_the_tree_of_a_new_ensemble),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
