#ifndef FS_SIGNALS_H
#define FS_SIGNALS_H

#include <sys/types.h>

/*
 * FUSE_INTERRUPT does not say which signal has interrupted a caller, but /proc does.
 *
 * Whether a signal is pending for the thread that will end its process. Such a signal stays pending
 * while the process exits and closes its files. False if the thread can't be seen from here.
 */
bool signals_are_fatal(pid_t thread);

struct death {
	int signal; /* by which a thread is exiting; 0 if it is not, has finished, or is hidden */
	pid_t foreground; /* its process group, if that has the terminal; else 0 */
};

struct death signals_death_of(pid_t thread);

#endif
