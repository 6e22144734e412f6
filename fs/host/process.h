#ifndef FS_PROCESS_H
#define FS_PROCESS_H

#include <stdint.h>
#include <sys/types.h>

/* FUSE names a caller by its thread ID. /proc shows its process, but only until the thread ends. */
struct process {
	pid_t group;  /* its thread group; 0: no such thread, or not known */
	pid_t parent; /* the thread group that has made it */
	bool is_dead; /* a zombie, which has closed its files already */
};

/* Read /proc/TID/status. */
struct process process_of_thread(pid_t thread);
/* Its group alone, which is much cheaper for the main thread of a process. */
pid_t process_group_of_thread(pid_t thread);
/* Check a guess, which is cheap for any thread. */
bool process_has_thread(pid_t process, pid_t thread);

/* Process IDs. Zero is the empty list, and its owner frees ids. */
struct process_list {
	pid_t *ids;
	size_t count;
};

/* Add the children of a process: those of its first 64 threads, if the kernel lists them. */
void process_list_add_children(struct process_list *list, pid_t process);
bool process_list_has(const struct process_list *list, pid_t process);

/* Whether the thread's program has this name, of at most 15 bytes. */
bool process_is_named(pid_t thread, const char *name);

/* Whether /proc is that of our PID namespace. In another one, a caller's ID is somebody else's. */
bool process_ids_match_proc(void);

/* The caller of a request. */
struct viewer {
	pid_t thread;  /* as FUSE tells it */
	pid_t process; /* set by viewer_resolve; 0: not known */
	uid_t user;
	gid_t group;
	uint16_t umask;   /* only in a request that creates something */
	bool is_notifier; /* fs/events/notifier.h */
};

/* Return the caller with its process. Use this for a caller that is kept after its request. */
struct viewer viewer_resolve(const struct viewer *caller);

/* Return whether caller belongs to the process of resolved. */
bool viewer_is_same_process(const struct viewer *resolved, const struct viewer *caller);

#endif
