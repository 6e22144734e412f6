#ifndef T_UNIT_RUN_WORLD_H
#define T_UNIT_RUN_WORLD_H

#include <stddef.h>

#include "src/run/job.h"

/*
 * A world drives a job in virtual time, in place of the reaper, the mount and the processes.
 *
 *  - The command may start at time 0. It has one child, which is alive until CHILD_ENDS.
 *  - Processes ignore SIGTERM, and end 5 ms after SIGKILL.
 *  - The mount renews the lease to 85% of the timeout every 200 ms.
 *  - The front answers after 20 ms, and the task stores a key in 50 ms.
 */
enum happening {
	NOTHING, /* it ends a script */
	EXITS,   /* number: the command's status */
	DIES,    /* number: the signal that ends the command */
	CHILD_ENDS,
	CHILD_IMMORTAL,
	CHILD_DETACHES, /* it starts its own session */
	NEXT_RUN,       /* the task starts the command of a watch again */
	SIGNAL,         /* number: a signal to the front */
	IGNORED_SIGNAL, /* the same, under nohup(1) */
	GROUP_SIGNAL,
	GROUP_SIGNAL_MISSES, /* the command has left the group */
	SERVICE_SIGNAL,
	REAPER_SIGNAL,
	FRONT_FROZEN,
	FRONT_KILLED,
	MOUNT_STOPS,  /* number: how long it waits, or 0 for no limit */
	MOUNT_PAUSES, /* number: for how long; its answer then has the lease from before */
	SERVERS_SILENT,
	LOCK_LOST,
	STORE_FAILS,
	STORE_HANGS,
	NEVER_READY,
	TASK_EXITS,    /* number: the status */
	REAPER_PAUSES, /* number: for how long */
};

struct step {
	msec_t ms;
	enum happening happening;
	int number;
};

/* The orders of one job_step, with the state of the world before they are carried out. */
struct record {
	msec_t ms;
	struct job_orders orders;
	int status;
	bool has_command;
	bool has_child;
	msec_t lease_end_ms; /* the mount's true one, or RUN_NEVER */
};

enum { WORLD_END_MS = 200000, WORLD_RECORDS_MAX = 1024 };

struct history {
	struct record records[WORLD_RECORDS_MAX];
	size_t count;
};

/* Play the steps, which are in the order of their times, until the release or WORLD_END_MS. */
void world_play(const struct run_options *options, msec_t timeout_ms, const struct step *steps,
		struct history *ret_history);

#endif
