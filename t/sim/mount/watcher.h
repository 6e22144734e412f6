#ifndef T_SIM_MOUNT_WATCHER_H
#define T_SIM_MOUNT_WATCHER_H

#include "t/sim/mount/truth.h"
#include "t/sim/mount/vfs.h"

/*
 * A program that keeps a copy of the tree with inotify. It lists each directory once, when it
 * begins to watch it. After that it reads only the names of events, and repeats the reads that
 * fail. So its copy stays wrong if the mount loses an event, or raises one too early.
 *
 * No event is promised for a znode that the mount can't read, or for a change of an ACL. So a path
 * is excused once it, or a directory above it, has been private, until the watcher is told to scan
 * it again. So is a file that a private child has turned into a directory.
 */
struct sim_watcher {
	struct sim_thread thread;
	struct sim_truth *truth;
	bool is_reading;
	bool must_end;
	struct sim_copy {
		struct sim_sight sight;
		zxid_t since_zxid; /* Events must report each change after this one. */
		bool was_excused;  /* in an earlier history */
		struct sim_inode *watch;
		enum sim_due { SIM_DUE_NOTHING, SIM_DUE_READ, SIM_DUE_SCAN } due;
	} copies[SIM_PATH_COUNT];
	struct {
		uint64_t compared, excused;
	} counts;
};

void sim_watcher_start(struct sim_watcher *watcher, struct sim_kernel *kernel,
		       struct sim_truth *truth, uint64_t seed);
/* Its task ends after the present read, and removes its watches. */
void sim_watcher_stop(struct sim_watcher *watcher);

/* Read a path again, with all that is below it. */
void sim_watcher_scan(struct sim_watcher *watcher, int path);
/* The truth is about to begin another history, at that zxid. */
void sim_watcher_change_history(struct sim_watcher *watcher, zxid_t zxid);
bool sim_watcher_is_idle(const struct sim_watcher *watcher);
/* Return a path whose copy is wrong and not excused; or -1. */
int sim_watcher_find_error(const struct sim_watcher *watcher);
/* Fail the run if there is such a path. */
void sim_watcher_check(struct sim_watcher *watcher);

#endif
