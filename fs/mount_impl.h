#ifndef FS_MOUNT_IMPL_H
#define FS_MOUNT_IMPL_H

/* What mount.c and mount_setup.c share. */

#include "fs/core/fs.h"
#include "fs/host/program.h"
#include "fs/mount.h"
#include "fs/session/ending.h"
#include "fs/session/secure.h"
#include "src/io/log_signals.h"

/* The progress of mount_setup.c. */
enum mount_setup { SETUP_WAITING, SETUP_ASKING, SETUP_DONE };

enum mount_phase {
	MOUNT_UNMOUNTED,
	MOUNT_READY,
	MOUNT_CLOSING, /* fs/session/ending.h */
	MOUNT_ENDED,
};

struct mount;
/* The setup has failed with this sentence, which the callee frees. NULL: it is time to mount. */
typedef void (*mount_then_fn)(struct mount *mount, char *failure);

struct mount {
	struct fs fs;
	const struct mount_parts *parts;
	struct loop loop;
	struct zk_servers servers;
	struct zk_servers own_server; /* a node reads from this one without a quorum */
	struct stale *stale;          /* NULL without the option, except on a node */
	struct home *home;
	struct failover *failover;
	struct memory *memory;
	struct herd *herd;
	struct refusal *refusal;
	struct check *check; /* NULL outside of tests */
	struct secure secure;
	struct program program;
	enum mount_phase phase;
	enum mount_setup setup;
	mount_then_fn then; /* of the setup */
	int status;
	struct fuse_buf fuse_buf;
	uv_poll_t fuse_poll;
	int fuse_fd_copy;    /* for auto_unmount, or -1; valid while fs.fuse is set */
	uv_timer_t deadline; /* for connecting */
	struct loop_hook hook;
	struct ending ending;
	uv_signal_t signals[3];
	struct log_signals log_signals;
	struct replica *replica; /* NULL where SOURCE is an ensemble */
	bool has_fuse_poll;
	session_id_t session_id; /* the client forgets it before it reports the expiry */
	unsigned older_count;    /* how often the servers have come back with older data */
};

/* The first session is there: check the root, and set the watch. */
void mount_set_up(struct mount *mount, mount_then_fn then);
/* A server without a quorum serves reads: check the root there. */
void mount_set_up_stale(struct mount *mount, mount_then_fn then);

#endif
