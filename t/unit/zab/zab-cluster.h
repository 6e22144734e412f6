#ifndef T_UNIT_ZAB_CLUSTER_H
#define T_UNIT_ZAB_CLUSTER_H

#include "t/sim/core/core.h"
#include "t/unit/lib/cluster.h"

/*
 * A cluster of consensus cores, for the tests of a file: there is one at a time. A transaction is a
 * short text, and the application is the list of those that were delivered.
 */
extern struct sim_ensemble cluster;

int set_up(void **state);          /* three voters, all down */
int set_up_observer(void **state); /* ... and 4, an observer */
int set_up_five(void **state);     /* five voters */
int tear_down(void **state);
/* Any of them; all are down. */
void set_up_servers(int voters, int observers);

struct sim_host *node(int64_t sid);
struct sim_core *core(int64_t sid);

void start(int64_t sid);
void start_all(void); /* that are down */
void crash(int64_t sid);
void crash_all(void);
void run_for(msec_t ms);

/* 1 and 2 are begun anew, and have committed "new"; 3 is down, with the disk of before. Returns who
 * leads. */
int64_t begin_anew_without_3(void);

/* What a server asks its disk for is not durable until that is taken back ... */
void hold(int64_t sid, bool is_held);
/* ... but for the first count of it, from now on. */
void sync_some(int64_t sid, size_t count);
/* The tree on its disk catches up. */
void write_tree(int64_t sid);

/* Propose a text; returns its zxid. */
zxid_t begin_propose(int64_t leader, const char *text);
void propose(int64_t leader, const char *text); /* and settle */
/* "a b c": what its application has; of one that is down, what it had. */
struct bytes applied(int64_t sid);
void assert_applied(int64_t sid, const char *texts);
size_t applied_count(int64_t sid);

/* How often it has told its operator something that holds this text. */
size_t times_said(int64_t sid, const char *text);

/* ---- disks of servers that are down ---- */

/* A transaction that it committed as a standalone. */
void write_alone(int64_t sid, const char *text);
/* The tree has these texts, and is at zxid; rows up to there stay. */
void put_tree(int64_t sid, zxid_t zxid, const char *texts);

#endif
