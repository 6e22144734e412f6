#include "t/unit/server/hold-fixture.h"

#include <string.h>

int hold_set_up(void **state)
{
	struct fixture *f = test_calloc(1, sizeof(*f));

	cluster_init_replicas(&f->cluster, 1);
	cluster_hold_connections(&f->cluster);
	f->metrics = metrics_new();
	whole_replica_of(sim_ensemble_host(&f->cluster, 1))->server.metrics = f->metrics;
	*state = f;
	return 0;
}

int hold_tear_down(void **state)
{
	struct fixture *f = *state;

	sim_ensemble_release(&f->cluster);
	metrics_free(f->metrics);
	test_free(f);
	return 0;
}

struct whole_replica *member(struct fixture *f, int64_t sid)
{
	return whole_replica_of(sim_ensemble_host(&f->cluster, sid));
}

void connect_to(struct fixture *f, int64_t sid)
{
	f->driver = cluster_driver(&f->cluster, sid);
	f->session = cluster_connect(&f->cluster, sid, CLIENT, 0);
	assert_int_not_equal(f->session, 0);
}

void begin(struct fixture *f)
{
	f->leader = cluster_begin(&f->cluster);
	assert_int_equal(f->leader, 3);
	f->home = 1;
	f->away = 2;
	cluster_run(&f->cluster, 200);
	connect_to(f, f->home);
}

void isolate(struct fixture *f, int64_t sid)
{
	for (int64_t other = 1; other <= CLUSTER_NODE_COUNT; other++) {
		sim_net_obstruct(&f->cluster.net, &f->obstacles, SIM_QUORUM_BLOCKED, sid, other);
		sim_net_obstruct(&f->cluster.net, &f->obstacles, SIM_QUORUM_BLOCKED, other, sid);
	}
}

void reconnect_home(struct fixture *f)
{
	cluster_cut(&f->cluster, f->home);
	sim_net_clear(&f->cluster.net, &f->obstacles);
	cluster_run(&f->cluster, 1500);
}

void silence_others(struct fixture *f)
{
	sim_host_pause(&member(f, f->leader)->host, INT32_MAX);
	sim_host_pause(&member(f, f->away)->host, INT32_MAX);
}

void hand_over(struct fixture *f, int64_t target)
{
	sim_host_hand_over(sim_ensemble_leader(&f->cluster), target);
	cluster_run(&f->cluster, 100);
	assert_int_equal(sim_ensemble_leader(&f->cluster)->sid, target);
}

const struct tree *leaders_tree(struct fixture *f)
{
	return replica_tree(cluster_replica(&f->cluster, sim_ensemble_leader(&f->cluster)->sid));
}

bool exists(struct fixture *f, const char *path)
{
	return tree_find(leaders_tree(f), bytes_of_text(path));
}

msec_t keep_asking(struct fixture *f, msec_t limit_ms)
{
	msec_t lasted_ms = 0;

	for (; lasted_ms < limit_ms && !fake_is_closed(f->driver, CLIENT); lasted_ms += 100) {
		fake_read(f->driver, CLIENT, ZK_OP_EXISTS, "/", false);
		cluster_run(&f->cluster, 100);
	}
	return lasted_ms;
}

const char *find_logged(struct fixture *f, int64_t sid, const char *text)
{
	struct buf *said = member(f, sid)->host.said;

	buf_append(said, "", 1);
	said->size--;
	return strstr((const char *)said->data, text);
}

void expect_outcome(struct fixture *f, enum failover_outcome expected)
{
	for (enum failover_outcome outcome = 0; outcome < OUTCOME_COUNT; outcome++)
		assert_int_equal(f->metrics->failover_connections[outcome], outcome == expected);
	assert_int_equal(fake_is_closed(f->driver, CLIENT), expected != OUTCOME_KEPT);
}
