#ifndef T_UNIT_ZAB_ORDER_H
#define T_UNIT_ZAB_ORDER_H

#include "replica/zab/zab.h"
#include "t/unit/lib/cmocka.h"

/*
 * One core, and what it does in which order: each step is an event and the trace of the actions
 * that it brings. The disk is durable when the test says so.
 *
 *	start(2, 2);
 *	hear(LEADER_LINK, ZAB_LEADERINFO, 0x200000000);
 *	assert_trace("epochs 200000001");
 *	zab_epochs_durable(rig.zab);
 *
 * Of four servers the last observes; their members have version 0.
 */
enum { LEADER_LINK = 7, LINK_1 = 11, LINK_3 = 13, TRACE_SIZE = 4096, OBSERVER = 4 };

struct rig {
	struct zab *zab;
	struct zab_config config;
	msec_t now_ms;
	int64_t round; /* the electionEpoch of what peers say */
	char trace[TRACE_SIZE];
	size_t size;
	int warnings;
	uint64_t epochs;          /* the last; the same again only brings new marks */
	struct notification note; /* the last that was sent, without its text */
};

extern struct rig rig;

/* All that came since the last look. */
const char *take_trace(void);
#define assert_trace(expected) assert_string_equal(take_trace(), (expected))

/* A server in epoch 1, with that many transactions, of which some are known to be committed. */
void start_as(int64_t myid, uint32_t txn_count, uint32_t committed);
/* Server 2. */
void start(uint32_t txn_count, uint32_t committed);
int tear_down(void **state);

void notify(int64_t sid, enum zab_state state, struct zab_vote vote);
void hear_data(zab_link_t link, enum zab_packet_type type, zxid_t zxid, struct bytes data);
/* A transaction has some data. */
void hear(zab_link_t link, enum zab_packet_type type, zxid_t zxid);

#define order_test(name) cmocka_unit_test_setup_teardown(name, NULL, tear_down)

#endif
