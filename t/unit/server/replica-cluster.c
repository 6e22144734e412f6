#include "t/unit/server/replica-cluster.h"

#include <stdlib.h>

#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"

struct node {
	struct whole_replica replica;
	struct fake_driver driver; /* replica is NULL while it is down */
	struct buf said;
};

static struct node *node_of(struct sim_ensemble *cluster, int64_t sid)
{
	return list_item(whole_replica_of(sim_ensemble_host(cluster, sid)), struct node, replica);
}

struct fake_driver *cluster_driver(struct sim_ensemble *cluster, int64_t sid)
{
	return &node_of(cluster, sid)->driver;
}

struct replica *cluster_replica(struct sim_ensemble *cluster, int64_t sid)
{
	return node_of(cluster, sid)->replica.replica;
}

/* ---- the servers ---- */

static void perform_client(void *data, const struct server_action *action)
{
	fake_perform(data, action);
}

static struct sim_host *new_host(struct sim_ensemble *cluster, const struct zab_config *config,
				 uint64_t seed)
{
	struct node *node = mem_zalloc(sizeof(*node));
	struct sim_host *host = &node->replica.host;
	struct server_config server;

	server_config_init(&server);
	server.tick_ms = (int32_t)config->tick_ms;
	whole_replica_init(&node->replica, &cluster->world, &cluster->net, config, &server, seed);
	node->replica.perform_client = perform_client;
	node->replica.data = &node->driver;
	node->replica.pending_max = SIZE_MAX;
	node->replica.wall_skew_ms = 0;
	host->config.may_bootstrap = true;
	host->said = &node->said;
	buf_init(&node->said, SIZE_MAX);
	return host;
}

static void free_host(struct sim_host *host)
{
	struct node *node = list_item(whole_replica_of(host), struct node, replica);

	whole_replica_release(&node->replica);
	fake_driver_release(&node->driver);
	buf_release(&node->said);
	free(node);
}

void cluster_init_observed(struct sim_ensemble *cluster, int observer_count, uint64_t seed)
{
	static const struct sim_kind kind = {.new_host = new_host, .free_host = free_host};

	cluster_init(cluster, &kind, CLUSTER_NODE_COUNT, observer_count, seed);
}

void cluster_init_replicas(struct sim_ensemble *cluster, uint64_t seed)
{
	cluster_init_observed(cluster, 0, seed);
}

/* ---- life ---- */

void cluster_keep_history(struct sim_ensemble *cluster, size_t count_max)
{
	for (int i = 0; i < cluster->count; i++)
		cluster->hosts[i]->config.history_count_max = count_max;
}

void cluster_serve_readers(struct sim_ensemble *cluster, msec_t after_ms, bool local_sessions)
{
	for (int64_t sid = 1; sid <= cluster->count; sid++) {
		struct whole_replica *replica = &node_of(cluster, sid)->replica;

		replica->read_only_after_ms = after_ms;
		replica->server.local_sessions = local_sessions;
	}
}

void cluster_hold_connections(struct sim_ensemble *cluster)
{
	for (int64_t sid = 1; sid <= cluster->count; sid++) {
		struct whole_replica *replica = &node_of(cluster, sid)->replica;

		replica->hold_ms = CLUSTER_HOLD_MS;
		replica->host.config.silence_ms = CLUSTER_SILENCE_MS;
		replica->host.config.heartbeat_ms = CLUSTER_SILENCE_MS / 10;
		replica->host.config.sync_limit = 200;
	}
}

static void perform_all(struct fake_driver *driver)
{
	sim_turn_end(driver->data);
}

void cluster_start(struct sim_ensemble *cluster, int64_t sid)
{
	struct node *node = node_of(cluster, sid);

	sim_host_start(&node->replica.host);
	fake_driver_init_for(&node->driver, node->replica.replica, perform_all,
			     &node->replica.host);
}

void cluster_stop(struct sim_ensemble *cluster, int64_t sid)
{
	struct node *node = node_of(cluster, sid);

	sim_host_crash(&node->replica.host, false);
	fake_driver_release(&node->driver);
	node->driver = (struct fake_driver){0};
}

int64_t cluster_begin(struct sim_ensemble *cluster)
{
	for (int64_t sid = 1; sid <= cluster->count; sid++)
		cluster_start(cluster, sid);
	return cluster_await(cluster, cluster->count);
}

void cluster_stick(struct sim_ensemble *cluster, int64_t sid, bool is_stuck)
{
	sim_disk_set_stuck(&sim_ensemble_host(cluster, sid)->disk, is_stuck);
}

void cluster_write_tree(struct sim_ensemble *cluster, int64_t sid)
{
	sim_host_write_tree(sim_ensemble_host(cluster, sid));
	cluster_settle(cluster);
}

void cluster_inject(struct sim_ensemble *cluster, int64_t sid, struct bytes bytes)
{
	list_for_each (&sim_ensemble_leader(cluster)->links, at) {
		const struct sim_link *link = list_item(at, struct sim_link, list);

		if (link->peer == sid)
			sim_net_send(&cluster->net, link->number, bytes);
	}
}

void cluster_cut(struct sim_ensemble *cluster, int64_t sid)
{
	for (int64_t other = 1; other <= cluster->count; other++)
		sim_net_break(&cluster->net, sid, other);
}

/* ---- trees ---- */

static void check_trees(struct sim_ensemble *cluster)
{
	for (int64_t a = 1; a <= cluster->count; a++) {
		for (int64_t b = a + 1; b <= cluster->count; b++) {
			struct replica *one = cluster_replica(cluster, a);
			struct replica *other = cluster_replica(cluster, b);
			struct tree *tree = one ? replica_tree(one) : NULL;
			struct tree *same = other ? replica_tree(other) : NULL;

			if (!tree || !same || tree_zxid(tree) != tree_zxid(same))
				continue;
			assert_int_equal(tree_digest(tree), tree_digest(same));
			assert_int_equal(tree_session_count(tree), tree_session_count(same));
			assert_int_equal(tree_ephemeral_count(tree), tree_ephemeral_count(same));
		}
	}
}

bool cluster_agrees(struct sim_ensemble *cluster)
{
	zxid_t zxid = 0;

	check_trees(cluster);
	for (int64_t sid = 1; sid <= cluster->count; sid++) {
		zxid_t own;

		if (!sim_ensemble_host(cluster, sid)->is_serving)
			continue;
		own = tree_zxid(replica_tree(cluster_replica(cluster, sid)));
		if (zxid != 0 && own != zxid)
			return false;
		zxid = own;
	}
	return true;
}

/* ---- clients ---- */

session_id_t cluster_connect(struct sim_ensemble *cluster, int64_t sid, connection_id_t id,
			     session_id_t session_id)
{
	struct fake_driver *driver = cluster_driver(cluster, sid);
	uint8_t password[ZK_PASSWORD_SIZE];

	session_password(session_id, password);
	if (driver->connections[id].is_open)
		fake_close(driver, id);
	fake_send_connect(driver, id, session_id, bytes_of(password, sizeof(password)), 0);
	cluster_settle(cluster);
	check_trees(cluster);
	return fake_take_session(driver, id);
}

int32_t cluster_code(struct sim_ensemble *cluster, int64_t sid, connection_id_t id)
{
	cluster_settle(cluster);
	check_trees(cluster);
	return fake_take_code(cluster_driver(cluster, sid), id);
}
