#ifndef T_SIM_MOUNT_MACHINE_H
#define T_SIM_MOUNT_MACHINE_H

#include "fs/mount.h"
#include "t/sim/mount/process.h"
#include "t/sim/mount/vfs.h"

/*
 * A machine with a mount: the kernel, the process zkfs, and its two helpers.
 *
 * zkfs is the real mount_run, with the real libfuse. The helpers only make system calls, so they
 * are threads of the simulated kernel. machine.c and helpers.c have all that the simulator knows of
 * fs/: the options, the commands for the helpers, and two questions to /proc.
 */
struct sim_mount_options {
	int server_count;
	int timeout_s;
	const char *cache_size;
	bool watches_nodes;
	bool can_prune;
};

struct sim_helper {
	struct sim_thread thread;
	struct helper helper; /* as zkfs knows it */
	int fd;               /* the helper's end of their socket */
	struct list jobs;
};

struct sim_machine {
	struct sim_kernel kernel;
	struct sim_process zkfs;
	struct sim_helper notifier;
	struct sim_helper invalidator;
	struct fs_options options;
	bool is_mounted;
	bool is_stopping;
};

void sim_machine_start(struct sim_machine *machine, struct sim_net *net, int64_t node,
		       const struct sim_mount_options *options, struct prng *chance);
/* Send SIGTERM to zkfs. The machine can be released when it has stopped. */
void sim_machine_stop(struct sim_machine *machine);
bool sim_machine_has_stopped(const struct sim_machine *machine);
void sim_machine_release(struct sim_machine *machine);

/* ---- helpers.c ---- */

void sim_helpers_start(struct sim_machine *machine, struct prng *chance);
void sim_helpers_release(struct sim_machine *machine);

#endif
