#ifndef FS_CHILD_H
#define FS_CHILD_H

#include <stdint.h>

#include "fs/host/options.h"
#include "src/base/needs.h"
#include "src/io/loop.h"

/*
 * One run of zkfsd as a child process. It ends when its control pipe closes.
 *
 * With a zoo.cfg it gets the options that zkServer.sh would give it, from java.env and the other
 * files that zkEnv.sh reads.
 *
 * An upgrade or a downgrade replaces zkfsd and zkEnv.sh under a running mount. So the mount of the
 * last release must work with ours, and ours with its. t4218 tests that. The interface is:
 *
 *  1. The options and descriptors of replica/zkfsd/command_line.h, with -f, --log-level, --public
 *     and --embedded. A mount must not pass a newer option, or need a newer line of --port-fd. A
 *     server must not write another kind of line there, which a mount would take for its address.
 *  2. The variables SERVER_JVMFLAGS, ZKFS_MOUNT_POINT, ZKFS_WORKDIR, ZKFS_RESTART and
 *     ZKFS_MOUNT_MEMORY. New information goes into further variables, which either side may lack.
 *  3. zkEnv.sh takes zoo_bin and zoo_name, defines find_log_dir, and may set ZOOPIDFILE.
 *  4. Log lines are "DATE TIME LEVEL AREA: SENTENCE". SIGUSR1 and SIGUSR2 switch debug lines on and
 *     off. SIGTERM ends the server with status 0.
 *  5. The server is a direct child with --mount-fd in its arguments, by which zkServer.sh finds
 *     it. An embedded server keeps its data in zkfs-1.
 *  6. The server runs within the restrictions of a unit that zkfs-install 1.2.0 has stored:
 *     an upgrade does not write it again.
 *
 * If a release can't keep this, raise OLDEST_KEPT_MOUNT in scripts/after-upgrade.
 */
struct child_process {
	uv_process_t process;
	/* It has ended, and is freed next. how is a phrase such as "was killed by signal 9". */
	void (*then)(void *data, bool is_clean, const char *how);
	void *data;
	/* Pipes; the child's ends are closed once it runs. */
	int control[2];
	int report[2]; /* --port-fd; see zkfsd/command_line.h */
	int output[2]; /* its stdout and stderr */
};

/*
 * The loopback port on which each child serves this mount. zkfs keeps it bound, so that no other
 * user can take the port and pose as the replica while no child runs.
 */
struct child_port {
	int fd; /* -1: none */
	uint16_t number;
};

int child_port_reserve(struct child_port *ret_port); /* 0, or a negative errno */

/* What all runs have in common. */
struct child_setup {
	const struct fs_options *options;
	char *program;       /* the path of zkfsd */
	char *environment;   /* the path of zkEnv.sh, which may be missing */
	char *source;        /* absolute */
	bool enters_workdir; /* false: the mount hides that directory, or it has no name */
	struct child_port port;
	bool logs_debug; /* otherwise its level is info */
};

/* Declares the files that each start opens before the server has read its configuration. */
void child_declare_needs(const struct fs_options *options, struct needs *needs);

/* Call it once, before there are threads: it also sets up the environment of all children. */
void child_setup_init(struct child_setup *setup, const struct fs_options *options);
void child_setup_release(struct child_setup *setup);

/* Returns 0, or a negative errno. */
int child_start(struct loop *loop, const struct child_setup *setup,
		void (*then)(void *data, bool is_clean, const char *how), void *data,
		struct child_process **ret_child, struct error *ret_error);
/* Ask it to end; then follows. */
void child_stop(struct child_process *child);

#endif
