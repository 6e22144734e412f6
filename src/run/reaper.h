#ifndef RUN_REAPER_H
#define RUN_REAPER_H

#include "src/run/run.h"

/* The reaper turns messages, signals and exits into the events of job.h, and follows its orders. */

/* signal_fd is a signalfd(2) for all signals, which are blocked. */
[[noreturn]] void reaper_run(const struct run_options *options, int front_fd, int signal_fd);

#endif
