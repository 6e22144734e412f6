#ifndef T_UNIT_HOLD_FIXTURE_H
#define T_UNIT_HOLD_FIXTURE_H

#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/server/replica-cluster.h"

/* Three replicas have heartbeats, holds and leases, and one of them has a client. */
enum { TIMEOUT_MS = 10000, CLIENT = 1, OTHER = 2 };

struct fixture {
	struct sim_ensemble cluster;
	int64_t leader, home, away; /* The client is at the follower home. */
	struct sim_obstacles obstacles;
	struct fake_driver *driver;
	session_id_t session;
	struct metrics *metrics; /* Server 1 counts here. */
};

int hold_set_up(void **state);
int hold_tear_down(void **state);
struct whole_replica *member(struct fixture *f, int64_t sid);
void connect_to(struct fixture *f, int64_t sid);
void begin(struct fixture *f);
/* Only the links fall silent, so the server does not know that the others are out of reach. */
void isolate(struct fixture *f, int64_t sid);
void reconnect_home(struct fixture *f);
void silence_others(struct fixture *f);
void hand_over(struct fixture *f, int64_t target);
const struct tree *leaders_tree(struct fixture *f);
bool exists(struct fixture *f, const char *path);
/* The client keeps asking. Return how long its connection lasts, up to the limit. */
msec_t keep_asking(struct fixture *f, msec_t limit_ms);
/* Return the server's log from the first occurrence of the text, or NULL. */
const char *find_logged(struct fixture *f, int64_t sid, const char *text);
/* Server 1 has counted its only connection as this, and as nothing else. */
void expect_outcome(struct fixture *f, enum failover_outcome expected);

#define TEST(name) cmocka_unit_test_setup_teardown(name, hold_set_up, hold_tear_down)

#endif
