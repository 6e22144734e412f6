#ifndef FS_CALL_H
#define FS_CALL_H

#include <sys/types.h>

/*
 * The system call that has caused a request. stat(2), fstat(2) and a permission check all arrive as
 * the same GETATTR, but the kernel repeats only some of them after ESTALE. /proc/TID/syscall shows
 * the call to root, and to the same user unless Yama forbids it.
 */
enum system_call {
	CALL_UNKNOWN,  /* any other call, or /proc does not show it */
	CALL_PENDING,  /* the thread is not asleep yet; ask again */
	CALL_OPEN,     /* open(2) without O_CREAT, or execve(2) */
	CALL_CREATE,   /* open(2) with O_CREAT, which the kernel hides from an OPEN */
	CALL_STAT,     /* stat(2) or access(2) of a path */
	CALL_READLINK, /* readlink(2) or readlinkat(2), of a program of our own architecture */
	CALL_ONCE,     /* the program would get ESTALE: fstat(2), inotify_add_watch(2) and others */
	CALL_CLOSE_FD, /* close(2) */
};

/* A thread is taken to fall asleep, or to make its next request, within this time. */
enum { THREAD_DELAY_MS = 1000 };

enum system_call call_of_thread(pid_t thread);

/* Whether a thread that waits for a FLUSH is in close(2), and not in dup2(2), execve(2) or exit. */
bool call_is_close(pid_t thread);

#endif
