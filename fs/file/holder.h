#ifndef FS_HOLDER_H
#define FS_HOLDER_H

#include <stdint.h>
#include <sys/types.h>

/*
 * Holders: the processes that still have a descriptor of an open file. The kernel sends FLUSH for
 * every descriptor that is closed, and does not say whether it was the last one. A shell sends one
 * before the first write of a redirection (open, dup2, close). /proc tells the two apart, because
 * the descriptor has left the caller's table before the FLUSH is sent.
 *
 * A descriptor can be with the process that opened the file, or with a process that was started
 * after that. One that was passed over a socket to an older process is not found.
 *
 * Only /proc/PID/fdinfo is read, which never waits for a file system.
 */
struct held_file {
	uint64_t ino;   /* as the kernel knows it */
	int flags;      /* of open(2) */
	pid_t last_pid; /* holder_last_pid() at open(2) */
};

/* A search that needs more descriptors than this has no answer. */
enum { HOLDER_DESCRIPTORS_MAX = 16384 };

struct holders {
	bool can_tell;     /* /proc names the files of descriptors at all */
	bool lacks_inodes; /* it does not, because Linux is older than 5.14 */
	int loadavg;       /* /proc/loadavg, which each open for writing reads; or -1 */
	int output;        /* the fdinfo of the standard output of output_of; or -1 */
	pid_t output_of;
};

void holders_init(struct holders *holders);
void holders_release(struct holders *holders);

/* The process id that was given out last; 0 if that is not known. */
pid_t holder_last_pid(const struct holders *holders);

enum finding { FOUND_NONE, FOUND_HOLDER, FOUND_HIDDEN };

/*
 * Look for a remaining descriptor of the file in the thread that closes it, in its opener (0:
 * none), and in younger processes. The result is FOUND_HIDDEN if /proc does not tell.
 */
enum finding holder_find(struct holders *holders, const struct held_file *file, pid_t closer,
			 pid_t opener);

#endif
