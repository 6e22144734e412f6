#ifndef FS_AUTHOR_H
#define FS_AUTHOR_H

#include <limits.h>

#include "fs/host/process.h"
#include "src/zk/client_request.h"

/*
 * The local user and the program that have caused a change, which the servers record
 * (src/zk/caller.h). Whoever sends the change later keeps the author, because the process may be
 * gone by then. Zero is the author of the mount's own work, about which nothing is sent.
 */
struct author {
	bool is_known;
	uid_t user;
	char program[16]; /* as ps(1) shows it; empty if /proc does not tell */
};

/*
 * A user's name comes from /etc/passwd, if that is on the root file system, and otherwise the user
 * is a number. getpwuid(3) could wait for a network, or for this very mount.
 */
struct author_names {
	uid_t user;
	msec_t until_ms;
	char user_name[LOGIN_NAME_MAX];
	char host[HOST_NAME_MAX + 1];
};

struct author_cache {
	bool knows_threads;           /* process_ids_match_proc */
	pid_t process;                /* of the latest author; 0: none */
	int comm;                     /* its /proc/PID/comm, which fails once it has ended */
	struct author_names names[8]; /* by user */
};

void author_cache_init(struct author_cache *cache);
void author_cache_release(struct author_cache *cache);

/* The caller must still wait for its answer. */
struct author author_find(struct author_cache *cache, const struct viewer *caller);
/* Name the author in a write. */
void author_sign(struct author_cache *cache, const struct author *author,
		 struct zk_request *request);

#endif
