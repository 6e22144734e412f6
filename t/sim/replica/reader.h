#ifndef T_SIM_REPLICA_READER_H
#define T_SIM_REPLICA_READER_H

#include "src/zk/client.h"
#include "t/sim/world/world.h"

/*
 * With --readers, each client also behaves like a mount (src/zk/read_lease.h). It watches the whole
 * tree, takes read leases, confirms recalls at once, late or never, and waits at the barrier after
 * its writes. Its clock drifts.
 *
 * The promise is checked whenever a wait at the barrier ends or a lease begins: a client that has a
 * lease has heard of each write whose wait has ended.
 */
struct sim_ensemble;
struct whole_client;

/* What the clients of one history share. */
struct whole_readers {
	struct whole_client *clients;
	int count;
	const struct sim_ensemble *ensemble;
	bool was_mixed; /* A server has not known read leases, so nothing is promised. */
	zxid_t visible_zxid;
};

struct whole_reader {
	struct whole_readers *all; /* NULL: the client is a plain one. */
	int64_t drift_ppm;
	bool only_writes; /* It takes no lease, and also waits with syncs of ZK_BARRIER_PATH. */
	bool is_prompt;   /* It never delays a confirmation any more. */
	struct sim_timer confirm;
	struct sim_timer barrier;

	/* A life. */
	struct zk_read_lease lease;
	enum { READER_UNWATCHED, READER_ASKING, READER_WATCHING } watch;
	zxid_t heard_zxid;
	zxid_t awaited_zxid; /* 0: it is not at the barrier. */

	struct {
		uint64_t leases, denials, recalls, barriers, timeouts;
	} counts;
};

void whole_reader_init(struct whole_client *client, struct whole_readers *all);
/* The following functions do nothing for a plain client. */
void whole_reader_end_life(struct whole_client *client);
/* The client has lost its connection, or closes its session. */
void whole_reader_drop(struct whole_client *client);
/* Ask for what is due, as a mount that is in use does. */
void whole_reader_use(struct whole_client *client);
/* A frame other than a ping's has this zxid. Call it before the session gets that frame. */
void whole_reader_hear(struct whole_client *client, zxid_t zxid);
void whole_reader_take_note(const struct zk_lease_note *note, void *data);
/* Begin or end a wait at the barrier. Call it after each frame. */
void whole_reader_review(struct whole_client *client);

#endif
