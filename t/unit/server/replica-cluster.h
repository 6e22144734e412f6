#ifndef T_UNIT_REPLICA_CLUSTER_H
#define T_UNIT_REPLICA_CLUSTER_H

#include "t/sim/replica/replica.h"
#include "t/unit/lib/cluster.h"
#include "t/unit/server/fake-driver.h"

/*
 * Three whole replicas in a cluster. Their clients are those of fake-driver.h, on the driver of a
 * server. The trees of all that are at one zxid are compared whenever a client is answered.
 */
enum { CLUSTER_NODE_COUNT = 3 };

void cluster_init_replicas(struct sim_ensemble *cluster, uint64_t seed);
/* The observers follow the three voters. */
void cluster_init_observed(struct sim_ensemble *cluster, int observer_count, uint64_t seed);
struct fake_driver *cluster_driver(struct sim_ensemble *cluster, int64_t sid);
struct replica *cluster_replica(struct sim_ensemble *cluster, int64_t sid); /* NULL: it is down */

/* Of those that start from now on. Whoever is behind by more gets a snapshot. */
void cluster_keep_history(struct sim_ensemble *cluster, size_t count_max);
/* Without a quorum for so long they serve who only reads. */
void cluster_serve_readers(struct sim_ensemble *cluster, msec_t after_ms, bool local_sessions);
/* They have heartbeats and hold their connections. syncLimit is 40 seconds. */
enum { CLUSTER_SILENCE_MS = 500, CLUSTER_HOLD_MS = 3000 };
void cluster_hold_connections(struct sim_ensemble *cluster);
/* All three, from nothing; who leads. */
int64_t cluster_begin(struct sim_ensemble *cluster);
void cluster_start(struct sim_ensemble *cluster, int64_t sid);
void cluster_stop(struct sim_ensemble *cluster, int64_t sid);
/* While it is, nothing gets durable there. */
void cluster_stick(struct sim_ensemble *cluster, int64_t sid, bool is_stuck);
/* The tree's database catches up. */
void cluster_write_tree(struct sim_ensemble *cluster, int64_t sid);
/* Bytes for sid, as if its leader had sent them. */
void cluster_inject(struct sim_ensemble *cluster, int64_t sid, struct bytes bytes);
/* Every link of it ends. */
void cluster_cut(struct sim_ensemble *cluster, int64_t sid);

/* Whether all that serve have the same tree. */
bool cluster_agrees(struct sim_ensemble *cluster);

/* A new session, or (session_id) the old one, over connection id. 0: refused. */
session_id_t cluster_connect(struct sim_ensemble *cluster, int64_t sid, connection_id_t id,
			     session_id_t session_id);
/* The code of the answer to the request that was just sent. */
int32_t cluster_code(struct sim_ensemble *cluster, int64_t sid, connection_id_t id);

#endif
