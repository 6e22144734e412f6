#ifndef RUN_REAPER_H
#define RUN_REAPER_H

#include "src/run/run.h"

/*
 * The reaper starts the command when the task says so, and stops it with all its descendants when
 * the lease runs out or the front is gone. It releases a lock only after all of them have ended.
 */

/* signal_fd is a signalfd(2) for the blocked signals, which include SIGCHLD. */
_Noreturn void reaper_run(const struct run_options *options, int front_fd, int signal_fd);

#endif
