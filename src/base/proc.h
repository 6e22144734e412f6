#ifndef BASE_PROC_H
#define BASE_PROC_H

#include <dirent.h>
#include <sys/types.h>

/* Questions to /proc. They are answered even if a mount is dead or hangs. */

/* Whether /proc is mounted, and belongs to the PID namespace of this process. */
bool proc_is_usable(void);

/* Whether it has the option hidepid. */
bool proc_hides_processes(void);
/* Returns a number that no process ID exceeds. */
pid_t proc_pid_max(void);

struct proc_process {
	pid_t pid;
	pid_t parent;
	bool is_zombie;
	char name[16]; /* printable ASCII; empty if the process is hidden */
};

/* Returns false if the process does not exist, or is hidden. */
bool proc_read_process(pid_t pid, struct proc_process *ret_process);
/* Read the next visible process from a stream of /proc. Returns false at its end. */
bool proc_next_process(DIR *dir, struct proc_process *ret_process);

/* Whether it is the system's or a user's manager. If hidepid hides process 1, that counts. */
bool proc_is_systemd(pid_t pid);
/* Whether the process is certainly in the control groups of this one. */
bool proc_shares_cgroup(pid_t pid);

/* Replace the name and the arguments that ps(1) shows for this process. Returns 0 or -1. */
int proc_set_name(char **argv, const char *name);

/* These return -1 if the answer is unknown. */
long proc_mount_of(int fd);
long proc_mount_of_workdir(void);

/* Whether that mount is a zkfs that has not been unmounted, not even lazily. */
bool proc_is_zkfs(long mount_id);
/* Whether that zkfs is certainly unmounted. If /proc does not answer, both return false. */
bool proc_is_unmounted(long mount_id);

/* How a mount is connected to others; see mount_namespaces(7). A slave may be shared too. */
enum proc_propagation { PROC_UNKNOWN, PROC_PRIVATE, PROC_SHARED, PROC_SLAVE };
enum proc_propagation proc_propagation_of(long mount_id);

/* Returns a descriptor that reports POLLPRI once after a mount or an unmount, or -1. */
int proc_open_mounts(void);

/* A path to the file of a descriptor, for calls that take no O_PATH descriptor. */
struct proc_path {
	char text[32];
};
struct proc_path proc_path_of(int fd);

#endif
