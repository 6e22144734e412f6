#ifndef RUN_DESCENDANTS_H
#define RUN_DESCENDANTS_H

#include "src/run/hidden.h"
#include "src/run/job.h"
#include "src/run/roster.h"

/* The processes below this one, which should be a subreaper. Zero stands for all of them. */
struct descendants {
	pid_t command;       /* 0: none is running */
	pid_t group;         /* the process group that a sweep can spare */
	bool spares_daemons; /* leave out the processes of other sessions, and their children */
	pid_t sessions[2];   /* those of the workers (job.h): the caller's, and the command's ID */
	bool has_stopped_worker; /* a sweep has found one */
	/* Private: */
	struct job_sweep sweep; /* the last one */
	struct hidden hidden;
};

/* Whether any is left, which may be a zombie. This is exact even if /proc hides processes. */
bool descendants_exist(const struct descendants *descendants);

/*
 * Send the signal to each descendant, continue those that are stopped, and add them to the roster
 * unless that is NULL. A process that is forked meanwhile is missed.
 */
void descendants_signal(struct descendants *descendants, const struct job_sweep *sweep,
			struct roster *roster);
/*
 * Send the last sweep's signal to the hidden children that it has missed. Call this whenever a
 * child has ended, and again at once as long as it returns true.
 */
bool descendants_pursue(struct descendants *descendants, struct roster *roster);

void descendants_release(struct descendants *descendants);

#endif
