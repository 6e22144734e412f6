#ifndef RUN_HIDDEN_H
#define RUN_HIDDEN_H

#include <sys/types.h>

/*
 * With the option hidepid, /proc hides a user's own process if that has file capabilities or is not
 * dumpable. System calls still reach it by its ID, and waitid(2) tells whether it is a child of
 * this process. So a search tries every ID, and remembers those that exist but are hidden. A hidden
 * descendant is recognized once its parent has ended, because a subreaper then adopts it.
 *
 * Zero is a search that has not begun.
 */
struct hidden_process {
	pid_t pid;
	int last_signal; /* for the caller; 0 at first */
};

struct hidden {
	struct hidden_process *processes;
	size_t count;
	size_t capacity;
	pid_t next_pid;
	pid_t pid_max;
	pid_t untried_count;
};

/* Remember a process, unless it is known. */
void hidden_add(struct hidden *hidden, pid_t pid);
/* Begin a search, unless one is in progress. */
void hidden_begin_search(struct hidden *hidden);
/* Search for a few milliseconds. Returns whether the search is still in progress. */
bool hidden_search(struct hidden *hidden);
bool hidden_is_child(pid_t pid);
void hidden_release(struct hidden *hidden);

#endif
