#ifndef T_SIM_REPLICA_REPLICA_H
#define T_SIM_REPLICA_REPLICA_H

#include "replica/server/mutation.h"
#include "replica/server/replica.h"
#include "t/sim/check/strict.h"
#include "t/sim/check/tree.h"
#include "t/sim/replica/rows.h"
#include "t/sim/world/host.h"

/*
 * A whole replica (server/replica.h) in a host, which performs its actions as the node
 * (replica/driver) does on real disks and networks. The checker looks at the tree after each.
 *
 * Bytes come in pieces: a packet, a piece of a snapshot's stream, a client's frames.
 */
#define WHOLE_WALL_MS INT64_C(1577836800000) /* 2020; a machine's wall clock is a little off */

struct whole_replica {
	struct sim_host host;
	struct whole_check *check; /* NULL: nobody looks at the tree */
	struct server_config server;
	msec_t read_only_after_ms; /* struct replica_config */
	msec_t hold_ms;            /* likewise */
	bool extends_hold;         /* likewise */
	bool ignores_leases;       /* likewise */
	bool keeps_leader_free;
	enum server_mutation mutation;
	size_t pending_max; /* what waits for the disk, beyond which no transactions are made */
	msec_t wall_skew_ms;
	/* Takes what its clients are told; NULL: they are nodes of the network. */
	void (*perform_client)(void *data, const struct server_action *action);
	void *data;
	bool is_flagged;         /* zab_durable.is_tree_wrong */
	bool loads_corrupt_tree; /* until a snapshot has replaced it */
	bool may_copy_corrupt_tree;

	/* A process. */
	struct replica *replica; /* NULL: it is down */
	struct whole_rows tables[2];
	struct whole_rows *rows;         /* what is on the disk, or being written to it */
	struct whole_rows *staged;       /* of a snapshot that streams in */
	zxid_t seen;                     /* of the tree, as the checkers know it */
	int64_t heard_us[SIM_NODES_MAX]; /* by sid: when its last packet arrived */
	struct sim_timer reload;
	struct sim_strict strict;
};

struct whole_replica *whole_replica_of(const struct sim_host *host);

/* Both configurations are copied; config->members must outlive it. */
void whole_replica_init(struct whole_replica *replica, struct sim_world *world, struct sim_net *net,
			const struct zab_config *config, const struct server_config *server,
			uint64_t seed);
void whole_replica_release(struct whole_replica *replica);

/* This changes the tree's digest, but nothing that a client reads. */
void whole_replica_corrupt(struct whole_replica *replica);
bool whole_replica_is_corrupt(const struct whole_replica *replica);

#endif
