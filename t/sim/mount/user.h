#ifndef T_SIM_MOUNT_USER_H
#define T_SIM_MOUNT_USER_H

#include "t/sim/mount/watcher.h"

/* A program on the mount that stats, reads and lists what it likes, and may also change it. */
struct sim_user {
	struct sim_thread thread;
	struct sim_truth *truth;
	struct sim_watcher *watcher; /* NULL: the user only reads. */
	bool lists_ballast;
	bool is_active;
	bool is_busy;
	bool must_end;
	int64_t pause_us_max;
	int favorite; /* It returns to this path often, so the kernel's cache answers. */
	struct {
		uint64_t changes, lost_writes;
	} counts;
};

void sim_user_start(struct sim_user *user, struct sim_kernel *kernel, struct sim_truth *truth,
		    const char *name, uint64_t seed);
/* Make calls, with pauses of up to that length, until is_active is cleared. */
void sim_user_go(struct sim_user *user, int64_t pause_us_max);
/* Its task ends after the present call. */
void sim_user_stop(struct sim_user *user);

#endif
