#ifndef RUN_COMMAND_H
#define RUN_COMMAND_H

#include <sys/types.h>

#include "src/run/run.h"

struct command {
	const struct run_options *options;
	long mount_id;  /* of the path */
	int64_t token;  /* of the lock */
	int failure_fd; /* gets MESSAGE_EXIT if the program can't be run; -1: nobody does */
};

/*
 * Start the command as a child of the reaper, which then leaves its session unless it watches.
 * Returns the child's ID, or a negative errno.
 */
pid_t command_start(const struct command *command);

#endif
