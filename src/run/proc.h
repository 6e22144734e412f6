#ifndef RUN_PROC_H
#define RUN_PROC_H

#include <stdbool.h>
#include <sys/types.h>

/* Questions to /proc. They are answered even if a mount is dead or hangs. */

/* Whether /proc is mounted, and belongs to the PID namespace of this process. */
bool proc_is_usable(void);

bool proc_has_name(pid_t pid, const char *name);

/* These return -1 if the answer is unknown. */
pid_t proc_parent_of(pid_t pid);
long proc_mount_of(int fd);
long proc_mount_of_workdir(void);

/* Whether that mount is a zkfs that has not been unmounted, not even lazily. */
bool proc_is_zkfs(long mount_id);
/* Whether that zkfs is certainly unmounted. If /proc does not answer, both return false. */
bool proc_is_unmounted(long mount_id);

/* Returns a descriptor that reports POLLPRI once after a mount or an unmount, or -1. */
int proc_open_mounts(void);

/* A path to the file of a descriptor, for calls that take no O_PATH descriptor. */
struct proc_path {
	char text[32];
};
struct proc_path proc_path_of(int fd);

#endif
