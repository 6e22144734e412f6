#ifndef FS_REPLICA_H
#define FS_REPLICA_H

#include <sys/types.h>

#include "fs/core/options.h"
#include "src/base/error.h"

/*
 * The replica of this mount, where SOURCE is a data directory or a zoo.cfg:
 * zkfsd as a child process. It ends when its control pipe closes, and so with
 * zkfs, however that ends.
 *
 * zkfsd is taken from the directory that zkfs itself is in, else from where it
 * was installed. With a zoo.cfg it gets the options that zkServer.sh would give
 * it, from java.env and the other files that zkEnv.sh reads.
 */
struct replica {
	pid_t pid;       /* 0: none */
	int control_fd;  /* closing it ends the replica */
	int messages_fd; /* its stderr, for the log */
	char *servers;   /* "127.0.0.1:40123,zk2:2181": where it serves clients, then the others */
};

/*
 * Start the replica and wait until it serves. Where that of an earlier mount still holds the
 * data and is ending, zkfsd waits for its end. Returns 0, or FS_EXIT_CONFIG or FS_EXIT_MOUNT
 * with one sentence in ret_error.
 */
int replica_start(struct replica *replica, const struct fs_options *options,
		  struct error *ret_error);

/* Close the control pipe and wait for the replica's end. One that was not started is fine. */
void replica_stop(struct replica *replica);

#endif
