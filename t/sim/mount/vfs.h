#ifndef T_SIM_MOUNT_VFS_H
#define T_SIM_MOUNT_VFS_H

#include "t/sim/mount/kernel.h"

/*
 * The system calls of the simulated kernel. A path is relative to the directory `from`, or else to
 * the root of the mount. Each call blocks its thread, and returns 0 or a negative errno.
 */
struct sim_file {
	struct sim_place place;
	int flags; /* of open(2) */
	uint64_t handle;
	bool needs_flush;
};

/* A single read or write takes at most this. */
enum { VFS_SIZE_MAX = 4096 };

void sim_thread_start(struct sim_thread *thread, struct sim_kernel *kernel, const char *name,
		      uint64_t seed, void (*run)(struct sim_task *task));
void sim_thread_release(struct sim_thread *thread);

int vfs_stat(struct sim_thread *thread, struct sim_inode *from, const char *path,
	     struct fuse_attr *ret_attr);
/* mknod(2) or mkdir(2), by the type in the mode. */
int vfs_make(struct sim_thread *thread, struct sim_inode *from, const char *path, mode_t mode);
/* unlink(2) or rmdir(2) */
int vfs_remove(struct sim_thread *thread, struct sim_inode *from, const char *path, bool is_dir);
/* utimensat(2) */
int vfs_touch(struct sim_thread *thread, struct sim_inode *from, const char *path);
/* inotify_add_watch(2) with IN_ONLYDIR. The watch lasts until sim_inode_unwatch, or an rmdir. */
int vfs_watch(struct sim_thread *thread, const char *path, struct sim_inode **ret_dir);

/* The flags may have O_CREAT, O_TRUNC, O_DIRECTORY and O_PATH. */
int vfs_open(struct sim_thread *thread, struct sim_inode *from, const char *path, int flags,
	     struct sim_file *ret_file);
int vfs_close(struct sim_thread *thread, struct sim_file *file);
/* These two are at offset 0. What is read is valid until the thread's next call. */
int vfs_read(struct sim_thread *thread, struct sim_file *file, struct bytes *ret_bytes);
int vfs_write(struct sim_thread *thread, struct sim_file *file, struct bytes bytes);
/* futimens(3) */
int vfs_touch_file(struct sim_thread *thread, struct sim_file *file);
/* Append each name of a directory, with a slash before and after it. */
int vfs_list(struct sim_thread *thread, struct sim_file *dir, struct buf *names);

#endif
