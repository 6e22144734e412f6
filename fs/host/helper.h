#ifndef FS_HELPER_H
#define FS_HELPER_H

#include <sys/types.h>

/*
 * A helper is a child process for calls that may wait for the mount itself. A thread can't make
 * them: if zkfs were killed during such a call, the thread would keep /dev/fuse open, and all
 * callers of the mount would wait for ever.
 *
 * The helper inherits nothing but a SOCK_SEQPACKET socket. It ignores the signals that stop zkfs,
 * and must exit when the socket closes.
 */
struct helper {
	pid_t pid; /* 0: there is none */
	int fd;    /* does not block; -1: there is none */
};

/*
 * Fork a process with that name, which calls run. Do this before there are threads, loops or an
 * open /dev/fuse. Returns 0 or a negative errno.
 */
int helper_start(struct helper *helper, const char *name, void (*run)(int socket));

/* Close the socket, so that the helper ends. */
void helper_dismiss(struct helper *helper);
/* The same, and wait for its end. */
void helper_stop(struct helper *helper);

#endif
