#ifndef T_UNIT_ZAB_PEERS_H
#define T_UNIT_ZAB_PEERS_H

#include "t/unit/zab/zab-order.h"

/*
 * The core of zab-order.h runs as server 1, and the test plays its peers. This fixture does the
 * elections and handshakes, and records what the core sends. A link has the number of its peer.
 *
 *	configure(THREE);
 *	rig.config.heartbeat_ms = 100;
 *	lead(2);
 *	tell(2, ZAB_HEARTBEAT, 5000);
 *	pass_time(100);
 *	assert_true(take_sent(2, ZAB_HEARTBEAT));
 *
 * The log has two transactions each of the epochs 1 and 2. Neither initLimit nor syncLimit ends
 * within a test. The first transaction of an epoch becomes durable with its mark, and the others
 * when the test calls zab_logged.
 */
#define VOTER(sid)    "server." #sid "=h" #sid ":1:2\n"
#define NONVOTER(sid) "server." #sid "=h" #sid ":1:2:observer\n"
#define THREE         VOTER(1) VOTER(2) VOTER(3)
#define FIVE          THREE VOTER(4) VOTER(5)

#define LOG_END   ((zxid_t)0x200000002)
#define NEW_EPOCH ((zxid_t)0x300000000)

#define PEER_VERSION "zkfs 1.3.0-test"

enum { SELF = 1, PING_MS = 1000 };

/* These flags say how a learner differs from a follower of this release. */
enum { PEER_APACHE = 1, PEER_OBSERVES = 2, PEER_NEVER_SYNCS = 4 };

struct record {
	struct zab_durable disk; /* The core starts from it. Only the marks are updated. */
	bool is_disk_frozen;     /* The test calls zab_epochs_durable itself. */
	zxid_t trunc_floor;      /* The learners announce it. */
	struct zab_action role;  /* The last ZAB_ROLE. */
	struct bytes data;       /* The data of the packet that take_sent has found last. */
	zxid_t zxid;             /* The zxid of that packet. */
};

extern struct record record;

/* Replace the core of any earlier case. The test may then change rig.config and record.disk. */
void configure(const char *server_lines);
int tear_down_peers(void **state);
#define peers_test(name) cmocka_unit_test_teardown(name, tear_down_peers)

/* ---- The core leads. ---- */

void win_election(void);
/* A learner connects, and answers LEADERINFO and NEWLEADER when they come. */
void admit_at(int64_t sid, int flags, zxid_t last_zxid);
void admit(int64_t sid, int flags);
/* Win the election, and admit the servers from 2 to last_sid. */
void lead(int64_t last_sid);
zxid_t propose(void);
zxid_t propose_members(const char *server_lines);

/* ---- The core follows. ---- */

/* The core starts, or restarts, and comes as far as its ACKEPOCH. */
void promise_to(struct zab_vote vote);
/* It comes as far as its ACK of NEWLEADER. */
void sync_with(int64_t leader);
/* It serves. */
void follow(int64_t leader);

/* ---- events and their effects ---- */

/* Perform the core's actions. All functions here do so by themselves. */
void perform(void);
void pass_time(msec_t ms);
void tell(int64_t sid, enum zab_packet_type type, zxid_t zxid);
/* This releases data. */
void tell_data(int64_t sid, enum zab_packet_type type, zxid_t zxid, struct buf *data);
/* The leader sends a view, and so shows that it is a zkfsd. */
void tell_view(int64_t leader);

/* These return how many there have been since the last call with the same arguments. */
size_t take_sent(int64_t sid, enum zab_packet_type type);
size_t take_actions(enum zab_action_type type);
/* Return whether the log has the text, and empty the log. */
bool take_log(const char *text);
struct zab_status status(void);

#endif
