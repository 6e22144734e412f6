#ifndef T_SIM_WORLD_HOST_H
#define T_SIM_WORLD_HOST_H

#include <stdint.h>

#include "replica/quorum/release.h"
#include "replica/zab/zab.h"
#include "src/base/buf.h"
#include "t/sim/check/check.h"
#include "t/sim/world/disk.h"
#include "t/sim/world/net.h"

/*
 * A machine of the simulation: a disk, a clock, a place in the network, and a process that ends
 * and is started again. What runs there is a program that speaks ZAB: the consensus core alone
 * (core/core.h), or a whole replica (replica/replica.h). The host does what their drivers do on
 * real machines, and has the checker look at everything.
 *
 * A process lives by turns: its clock ticks, it is told something, and all that it then asks for
 * is done. Its clock starts anywhere, and drifts. It ends at a crash: at once, or when it has
 * performed so many actions more. The disk stays.
 */
struct sim_host;

struct sim_program {
	/* Load what the disk has, and begin. False: it can't, and the run has failed. */
	bool (*begin)(struct sim_host *host, struct zab_durable *durable);
	void (*end)(struct sim_host *host);
	void (*tick)(struct sim_host *host);
	/* The program is not told of links that are closed here. */
	void (*tell)(struct sim_host *host, const struct sim_event *event);
	/* Perform one action, most by sim_host_perform; false: there is none. */
	bool (*act)(struct sim_host *host);
	/* A turn is over, but for what the program does by itself (sim_host_act). */
	void (*rest)(struct sim_host *host);
	msec_t (*next_tick_ms)(const struct sim_host *host);
	/* Within a turn: ask for a handover to the server target. */
	void (*hand_over)(struct sim_host *host, int64_t target);
	const struct zab *(*core)(const struct sim_host *host);
	/* The program's tree for the disk. The zxid is 0 while there is none. */
	zxid_t (*tree_zxid)(const struct sim_host *host);
	struct blob *(*save_tree)(struct sim_host *host);
	struct blob *(*new_tree)(const struct sim_host *host); /* of a disk that has none */
	/* Of a snapshot; 0: it comes in one. */
	int64_t piece_size_max;
};

/* One end of a connection, of a server or a client. */
struct sim_link {
	struct list list;
	struct sim_host *host;
	uint64_t number;
	int64_t peer;
	struct sim_talk talk;
	struct sim_timer drain; /* ZAB_AWAIT_DRAIN is looked after */
	zxid_t read_after;      /* its zxid */
	unsigned stall_count;
	/* For the program. */
	struct buf input; /* what came and is not consumed */
	bool is_greeted;  /* a client's: its connect request was answered */
	bool is_closing;  /* a client's: the program is to be told of its end */
};

#define SIM_VERSION "zkfs " RELEASE_OLDEST_PEER "-simulated"

struct sim_host {
	const struct sim_program *program;
	struct sim_world *world;
	struct sim_net *net;
	struct sim_check *check; /* NULL: nothing is checked */
	int64_t sid;
	bool is_observer;
	struct zab_config config; /* its members belong to the caller, or are those below */
	/* What its files say since it was reconfigured; at first nothing. */
	struct members members, last_seen;
	struct list former_members; /* what each ZAB_MEMBERS of this process has replaced */
	struct prng chance;
	struct sim_disk disk;
	uint64_t id_salt; /* It separates the random IDs of this world from those of a neighbor. */
	bool was_wiped;
	/* The disk's history is not the ensemble's, or can't be known to be whole. */
	bool must_not_serve;
	/* The ensemble has held against others' disks. Once all of it was down, nothing may tell
	 * the two apart. */
	bool has_met;
	/* Like Apache's server, it neither tells of its disk nor hears of others'. */
	bool is_reticent;
	/* Its links are those of Apache's server. But it tells of its disk, so that may fail. */
	bool has_plain_links;
	const char *version;   /* NULL means SIM_VERSION. */
	int64_t tree_size_max; /* Its memory holds a tree with this footprint; 0 means any. */
	/* The syncs of its learners stand still now and then, while much is written. */
	bool has_stalls;
	/* Nothing goes wrong by itself, and the tree is written when somebody says so. */
	bool is_scripted;
	struct sim_host *const *servers; /* all of the ensemble, by sid, from 1 on; NULL */
	struct buf *said;                /* what it tells its operator; NULL: nobody reads that */

	/* A process. */
	bool is_up;
	struct {
		int64_t started_us;
		msec_t first_ms; /* what it says at its start */
		int64_t drift_ppm;
	} clock;
	int64_t paused_until_us;
	uint64_t actions_left; /* it crashes when they are done; 0: it does not */
	int64_t survivors;     /* of what its disk was asked for, at a crash; -1: by chance */
	enum zab_state state;
	uint32_t epoch;
	bool is_serving;
	bool is_listening;        /* it is elected, or leads */
	bool is_master;           /* observers may follow it */
	struct list links;        /* struct sim_link */
	struct list streams;      /* snapshots that it sends */
	uint64_t receiving;       /* the link on which one comes; 0: none */
	struct sim_timer receive; /* ... and doesn't go on */
	struct sim_timer wake;
	struct sim_timer write_tree;

	/* How often: for who looks whether a run has met it. */
	struct {
		unsigned crashes, leaderships, snapshots, diffs, truncations, installs, reloads;
		unsigned handovers, batches, log_reads;
		unsigned messages; /* Debug lines do not count. */
		unsigned doubts;   /* So many notifications have asked for a new connection. */
	} counts;
};

/* config is copied; config->members must outlive it. */
void sim_host_init(struct sim_host *host, const struct sim_program *program,
		   struct sim_world *world, struct sim_net *net, const struct zab_config *config,
		   uint64_t seed);
void sim_host_release(struct sim_host *host);

void sim_host_start(struct sim_host *host);
/* Of what the disk was asked for some survives. Silent: the network says nothing for seconds. */
void sim_host_crash(struct sim_host *host, bool is_silent);
void sim_host_pause(struct sim_host *host, int64_t until_us);
/* Does nothing unless the process is running. */
void sim_host_hand_over(struct sim_host *host, int64_t target);
bool sim_host_is_paused(const struct sim_host *host);
/* ZAB_MEMBERS: once durable, they configure the next process. last_seen may be NULL. */
void sim_host_keep_members(struct sim_host *host, const struct members *members,
			   const struct members *last_seen);
/* Give a server that is down a new disk. */
void sim_host_wipe(struct sim_host *host);
/* The process crashes if it runs, and the next one gives up the data (sim_disk_damage). */
void sim_host_damage(struct sim_host *host);
/* Wipe a server of which nothing is expected, as all others are begun anew, too. */
void sim_host_renew(struct sim_host *host);
/* The tree on the disk catches up, unless it is being written. */
void sim_host_write_tree(struct sim_host *host);

/* ---- for programs ---- */

/*
 * A turn that the program begins by itself. What belongs in it is skipped where the process ended
 * at the tick:
 *
 *	if (sim_turn_begin(host)) {
 *		...
 *		sim_turn_end(host);
 *	}
 */
bool sim_turn_begin(struct sim_host *host);
void sim_turn_end(struct sim_host *host);
/* All actions that there are; the process may be gone afterwards. */
void sim_host_act(struct sim_host *host);
/* Do what a core wants of its driver (zab.h). */
void sim_host_perform(struct sim_host *host, const struct zab_action *action);

msec_t sim_host_now_ms(const struct sim_host *host);
/* When a clock says so, or a little later. */
int64_t sim_host_world_us(const struct sim_host *host, msec_t at_ms);
/* Some time up to there, as what it does takes. */
int64_t sim_host_draw_us(struct sim_host *host, int64_t us_max);
/* Of a timer that fires: true if the process is paused; it fires again then. */
bool sim_host_postpones(struct sim_host *host, struct sim_timer *timer);

/* NULL: it is closed. */
struct sim_link *sim_host_link(const struct sim_host *host, uint64_t number);
void sim_host_forget_link(struct sim_host *host, struct sim_link *link);
/* End a link, and tell the program. */
void sim_host_lose_link(struct sim_host *host, uint64_t number);
/* What its core says is what its disk has. */
void sim_host_check_status(struct sim_host *host, const struct zab *zab);

/* ---- learners that catch up: drain.c ---- */

void sim_drain_init(struct sim_link *link);
void sim_drain_await(struct sim_host *host, const struct zab_action *action);

/* ---- snapshots: stream.c ---- */

void sim_stream_send(struct sim_host *host, uint64_t link);
void sim_stream_cancel(struct sim_host *host, uint64_t link);
/* How long a sync stands still, once in so many times: a little less than initLimit at most. */
int64_t sim_draw_stall_us(struct sim_host *host, uint64_t one_in);
void sim_stream_init(struct sim_host *host);
/* Something of the one that comes is there; and it is whole, or given up. */
void sim_stream_moves(struct sim_host *host);
void sim_stream_received(struct sim_host *host);
/* Whether it was damaged on its way: no tree begins like that. */
bool sim_stream_is_damaged(struct bytes stream);

#endif
