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

/* The path of a file in /proc/TID. */
struct process_path {
	char text[64];
};
struct process_path process_path(pid_t thread, const char *name);

/* The number after a key such as "VmSize:" in its status; -1 if there is no such line. */
long process_status_number(pid_t thread, const char *key);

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

/* ---- the opener of a file ---- */

/*
 * The opener of a handle is the process (thread group) whose open(2) has made it. Descriptors are
 * inherited, so others may write and close it too. An opener of 0 is not known.
 */

/* Whether the process has closed all its files for good. */
bool opener_has_ended(pid_t opener);

/* Whether the thread belongs to the process `opener`. */
bool opener_is_process_of(pid_t opener, pid_t thread);
/*
 * Whether it belongs to the process `opener` or to a descendant of that. Process 1 has only itself:
 * it adopts whatever is left behind.
 */
bool opener_is_ancestor(pid_t opener, pid_t thread);

#endif
