#ifndef T_SIM_MOUNT_KERNEL_H
#define T_SIM_MOUNT_KERNEL_H

#include <linux/fuse.h>
#include <sys/types.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "t/sim/mount/task.h"

/*
 * A model of the Linux kernel, as far as one FUSE mount meets it. It follows fs/namei.c and
 * fs/fuse/dir.c, and names their functions where it does.
 *
 *	vfs.h      the system calls, and the inotify events that they raise
 *	walk.c     paths: cached names, their revalidation, and lookups
 *	dcache.c   inodes and dentries: timeouts, lookup counts, locks, invalidation and pruning
 *	device.c   /dev/fuse, which is a socket here. The real libfuse is at its other end
 *
 * All callers are root, no file has cached pages, and there are no links.
 */
enum { SIM_NAME_SIZE = 32 };

struct sim_inode {
	struct list link;
	uint64_t nodeid;
	uint64_t lookup_count;
	struct fuse_attr attr;
	int64_t attr_until_us;
	uint64_t attr_version; /* A reply to an earlier request does not change the attributes. */
	bool is_dead;          /* It is a directory, and was removed. */
	bool is_bad;           /* The mount has given it another type. */

	/* It is forgotten when it has none of these. */
	unsigned user_count;
	struct list names;    /* struct sim_dentry */
	struct list children; /* likewise */
	bool is_watched;

	int lock_count; /* of shared holders; -1: an exclusive one */
	struct list waiters;
};

struct sim_dentry {
	struct list in_dir;
	struct list of_inode;
	struct sim_inode *dir;
	struct sim_inode *inode; /* NULL: the name is missing */
	char name[SIM_NAME_SIZE];
	uint64_t serial;
	int64_t until_us;
	bool is_in_lookup;
};

struct sim_kernel {
	struct sim_world *world;
	bool can_prune;
	/* An inotify event. Without a name, the directory itself is deleted, and its watch ends. */
	void (*on_event)(void *data, struct sim_inode *dir, const char *name);
	void *event_data;

	struct sim_inode *root;
	struct list inodes;
	size_t inode_count;
	uint64_t version; /* counts the changes of attributes, and the dentries */

	int fd;
	int daemon_fd;
	struct sim_task *daemon;
	bool is_aborted;
	uint64_t unique;
	struct list callers; /* They wait for an answer. */

	struct {
		uint64_t requests, interrupts, forgets, prunes, invalidations, events;
		uint64_t cached_names, cached_attrs, retries;
	} counts;
};

/* What /proc/TID/syscall would show. */
enum sim_call { SIM_CALL_OTHER, SIM_CALL_STAT, SIM_CALL_OPEN, SIM_CALL_CREATE, SIM_CALL_WATCH };

/* A task that makes system calls. */
struct sim_thread {
	struct sim_task task;
	struct sim_kernel *kernel;
	pid_t pid;
	bool gets_signals; /* It handles them, and they interrupt some of its longer waits. */

	enum sim_call call;
	bool is_retry; /* after ESTALE */

	/* Its latest request. */
	struct list link;
	uint64_t unique;
	uint32_t opcode;
	uint64_t version; /* the kernel's, when it was sent */
	int error;
	struct buf reply;
};

/* A name in a directory. Both inodes are held. */
struct sim_place {
	struct sim_inode *dir;   /* NULL where a walk has not moved */
	struct sim_inode *inode; /* NULL where the name is missing, or not looked up */
	char name[SIM_NAME_SIZE];
};

/* ---- device.c ---- */

/* The daemon gets daemon_fd, in which INIT waits. */
void sim_device_open(struct sim_kernel *kernel, struct sim_task *daemon);
/* The daemon has ended: all requests fail from now on. */
void sim_device_abort(struct sim_kernel *kernel);
void sim_device_close(struct sim_kernel *kernel);
/* Take what the daemon has written. An answer that nobody waits for fails the run. */
void sim_device_take_answers(struct sim_kernel *kernel);

/* Send a request, and block until its answer is in thread->reply. 0 or a negative errno. */
int sim_device_ask(struct sim_thread *thread, uint32_t opcode, const struct sim_inode *inode,
		   struct bytes head, struct bytes tail);
void sim_device_forget(struct sim_kernel *kernel, uint64_t nodeid, uint64_t count);
/* The thread with that ID, if it waits for an answer; or NULL. */
const struct sim_thread *sim_device_caller(const struct sim_kernel *kernel, pid_t pid);

/* ---- dcache.c ---- */

void sim_dcache_init(struct sim_kernel *kernel);
void sim_dcache_release(struct sim_kernel *kernel);
/* Drop each unused name with a chance of one in so many, as a kernel does that needs memory. */
void sim_dcache_shrink(struct sim_kernel *kernel, struct prng *chance, uint64_t one_in);

/* The three notifications. The first returns -ENOENT for an unknown inode; the second blocks. */
int sim_dcache_invalidate_inode(struct sim_kernel *kernel, uint64_t nodeid);
void sim_dcache_invalidate_name(struct sim_kernel *kernel, uint64_t parent_nodeid,
				const char *name);
void sim_dcache_prune(struct sim_kernel *kernel, uint64_t nodeid);

/* Return the held inode of an entry, which counts as a lookup. */
struct sim_inode *sim_inode_of_entry(struct sim_kernel *kernel, const struct fuse_entry_out *entry,
				     uint64_t version);
struct sim_inode *sim_inode_hold(struct sim_inode *inode);
void sim_inode_drop(struct sim_kernel *kernel, struct sim_inode *inode); /* NULL is fine */
void sim_inode_unwatch(struct sim_kernel *kernel, struct sim_inode *inode);
void sim_inode_take_attr(struct sim_kernel *kernel, struct sim_inode *inode,
			 const struct fuse_attr *attr, int64_t timeout_us, uint64_t version);
void sim_inode_outdate(struct sim_inode *inode);
void sim_inode_lock(struct sim_inode *inode, bool is_exclusive);
void sim_inode_unlock(struct sim_inode *inode);

struct sim_dentry *sim_dentry_find(const struct sim_inode *dir, const char *name);
/* This replaces the dentry of that name, if there is one. */
struct sim_dentry *sim_dentry_set(struct sim_kernel *kernel, struct sim_inode *dir,
				  const char *name, struct sim_inode *inode, int64_t timeout_us);
void sim_dentry_invalidate(struct sim_kernel *kernel, struct sim_dentry *dentry); /* NULL is fine */

static inline int64_t timeout_us_of(uint64_t seconds, uint32_t nanoseconds)
{
	return (int64_t)seconds * 1000000 + nanoseconds / 1000;
}

/* ---- walk.c: all of these may block, and return 0 or a negative errno ---- */

/* Ask for the attributes unless they are cached. Each check of a permission does so. */
int sim_walk_refresh(struct sim_thread *thread, struct sim_inode *inode,
		     struct fuse_attr *ret_attr);
/* Go from a directory to the last name of a path, or to its inode. Leave the place in any case. */
int sim_walk_to_name(struct sim_thread *thread, struct sim_inode *from, const char *path,
		     struct sim_place *ret_place);
int sim_walk_to_inode(struct sim_thread *thread, struct sim_inode *from, const char *path,
		      struct sim_place *ret_place);
void sim_walk_leave(struct sim_thread *thread, struct sim_place *place);
/* Find the inode of a place whose directory is locked. A missing name is no error. */
int sim_walk_look_up(struct sim_thread *thread, struct sim_place *place, bool distrusts_cache);
/* Give the place the inode of an answer. */
void sim_walk_take_entry(struct sim_thread *thread, struct sim_place *place,
			 const struct fuse_entry_out *entry, uint64_t version);

#endif
