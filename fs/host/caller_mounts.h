#ifndef FS_CALLER_MOUNTS_H
#define FS_CALLER_MOUNTS_H

#include <stdint.h>
#include <sys/types.h>

/*
 * Where a caller has this file system mounted. Its root directory and its mount namespace may be
 * other than ours, and a bind mount may show a subdirectory alone. /proc/TID/mountinfo says all
 * that. A thread in another PID namespace has no known path, and is taken to see the whole tree.
 *
 * All zeros is the initial state.
 */
struct caller_mounts {
	bool is_open;
	bool knows_threads; /* process_ids_match_proc */
	int own_fd;         /* our own mountinfo, which reports changes to poll(2); or -1 */
	bool is_whole;      /* our own mounts of the file system all show its root */
	uint64_t root_mount_id;
};

void caller_mounts_release(struct caller_mounts *mounts);

/* Whether the thread IDs of requests can be looked up in /proc. */
bool caller_mounts_know_threads(struct caller_mounts *mounts);

/*
 * Where path is in the file system on device, for that thread; NULL if it is elsewhere. Both
 * paths are absolute, end with a slash, and have no "//", "." or "..". The caller frees the result.
 */
char *caller_mounts_find_path(struct caller_mounts *mounts, dev_t device, pid_t thread,
			      const char *path);

/*
 * Whether that many steps of ".." from the directory of a link end on device. A request does not
 * say which mount it came through, so this must hold for each one that shows the link. link is its
 * path from the root of the file system, in which an empty name stands for any name.
 */
bool caller_mounts_allow_climb(struct caller_mounts *mounts, dev_t device, pid_t thread,
			       const char *link, unsigned step_count);

#endif
