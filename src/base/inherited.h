#ifndef BASE_INHERITED_H
#define BASE_INHERITED_H

#include <sys/resource.h>

#include "src/base/error.h"

/*
 * The state that a process inherits from its caller; see daemon(7) and workdir.h. Priorities, hard
 * limits and pending alarms are the caller's decisions, and stay as they are.
 */

/*
 * Each program calls this first. It unblocks all signals, and opens /dev/null in place of closed
 * standard descriptors. Reading a closed standard input still fails, so that nothing takes it for
 * an empty value. A write beyond the limit of a file's size fails instead of killing the process.
 *
 * A soft limit of open files below 1,024 is raised. Returns 0, or -EMFILE if too few descriptors
 * are free even then, because libuv aborts if it can't get its own.
 */
int inherited_repair(struct error *ret_error);

/* Raises the soft limit of open files as far as the hard one allows, and returns it. */
rlim_t inherited_raise_file_limit(rlim_t wanted);

/*
 * A daemon also calls this. It ignores SIGPIPE, and restores the default actions of the signals
 * that stop it and of SIGCHLD. The umask then denies nothing to the owner, and writing to others.
 */
void inherited_repair_daemon(void);

/* Returns 0 if a daemon can open its first files and start its threads, or a negative errno. */
int inherited_check_daemon(struct error *ret_error);

/* Whether the caller has chosen that the process survives its terminal, as nohup(1) does. */
bool inherited_ignores_hangup(void);

/*
 * Closes the inherited descriptors above 2, which are those without FD_CLOEXEC. inherited_keep
 * exempts one.
 */
void inherited_close(void);
void inherited_keep(int fd);

#endif
