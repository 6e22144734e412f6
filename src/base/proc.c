#include "src/base/proc.h"

#include <ctype.h>
#include <fcntl.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "src/base/mount_table.h"

enum { HEAD_SIZE = 4096, TABLE_READS_MAX = 3 };
enum { PID_LIMIT = 4194304 }; /* the kernel's PID_MAX_LIMIT */

/* The text is empty if the file cannot be read. */
static void read_head(const char *path, char ret_text[HEAD_SIZE])
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t size = fd < 0 ? 0 : read(fd, ret_text, HEAD_SIZE - 1);

	ret_text[size > 0 ? size : 0] = '\0';
	if (fd >= 0)
		close(fd);
}

/* Returns the number after a key, or -1. */
static long find_number(const char *text, const char *key)
{
	const char *found = strstr(text, key);

	return found ? strtol(found + strlen(key), NULL, 10) : -1;
}

/* The same for the first lines of a file. */
static long read_number(const char *path, const char *key)
{
	char text[HEAD_SIZE];

	read_head(path, text);
	return find_number(text, key);
}

bool proc_is_usable(void)
{
	return read_number("/proc/self/status", "\nPid:") == getpid();
}

bool proc_hides_processes(void)
{
	FILE *mounts = setmntent("/proc/self/mounts", "re");
	struct mntent entry;
	char line[HEAD_SIZE];
	bool hides = false;

	if (!mounts)
		return true;
	while (getmntent_r(mounts, &entry, line, sizeof(line)))
		if (strcmp(entry.mnt_dir, "/proc") == 0)
			hides = hasmntopt(&entry, "hidepid") != NULL;
	endmntent(mounts);
	return hides;
}

/* The option subset=pid hides that file. */
pid_t proc_pid_max(void)
{
	long pid_max = read_number("/proc/sys/kernel/pid_max", "");

	return pid_max > 0 ? (pid_t)pid_max : PID_LIMIT;
}

/* The file "stat" can block while an execve(2) of the process waits for a hung mount. */
bool proc_read_process(pid_t pid, struct proc_process *ret_process)
{
	struct proc_process process = {.pid = pid};
	struct proc_path path;
	char text[HEAD_SIZE] = "";
	const char *name = text + strlen("Name:\t");

	(void)snprintf(path.text, sizeof(path.text), "/proc/%d/status", (int)pid); /* it fits */
	read_head(path.text, text);
	process.parent = (pid_t)find_number(text, "\nPPid:");
	if (process.parent < 0)
		return false;
	process.is_zombie = strstr(text, "\nState:\tZ") != NULL;
	process.name[0] = '?';
	for (size_t i = 0; i < sizeof(process.name) - 1 && name[i] != '\n'; i++)
		process.name[i] = isprint((unsigned char)name[i]) ? name[i] : (char)'?';
	*ret_process = process;
	return true;
}

bool proc_next_process(DIR *dir, struct proc_process *ret_process)
{
	for (const struct dirent *entry; (entry = readdir(dir));) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (pid > 0 && proc_read_process(pid, ret_process))
			return true;
	}
	return false;
}

bool proc_is_systemd(pid_t pid)
{
	struct proc_process process;

	return proc_read_process(pid, &process) ? strcmp(process.name, "systemd") == 0 : pid == 1;
}

bool proc_shares_cgroup(pid_t pid)
{
	struct proc_path path;
	char own[HEAD_SIZE], other[HEAD_SIZE];

	(void)snprintf(path.text, sizeof(path.text), "/proc/%d/cgroup", (int)pid); /* it fits */
	read_head("/proc/self/cgroup", own);
	read_head(path.text, other);
	return strcmp(own, other) == 0;
}

/* The kernel has put the arguments one after the other. */
int proc_set_name(char **argv, const char *name)
{
	size_t size = 0;

	for (char **word = argv; *word == argv[0] + size; word++)
		size += strlen(*word) + 1;
	memset(argv[0], 0, size);
	(void)snprintf(argv[0], size, "%s", name); /* it may be cut */
	return prctl(PR_SET_NAME, name);
}

long proc_mount_of(int fd)
{
	struct proc_path path;

	(void)snprintf(path.text, sizeof(path.text), "/proc/self/fdinfo/%d", fd); /* it fits */
	return read_number(path.text, "\nmnt_id:");
}

long proc_mount_of_workdir(void)
{
	int fd = open("/proc/self/cwd", O_PATH | O_CLOEXEC);
	long mount_id = proc_mount_of(fd);

	if (fd >= 0)
		close(fd);
	return mount_id;
}

enum mount_kind { UNKNOWN, UNLISTED, ZKFS, OTHER };

static enum mount_kind read_kind(long mount_id)
{
	struct mount_table table;
	enum mount_kind kind;

	mount_table_init(&table);
	kind = table.count > 0 && mount_id >= 0 ? UNLISTED : UNKNOWN;
	for (size_t i = 0; i < table.count; i++)
		if (table.entries[i].id == mount_id)
			kind = strcmp(table.entries[i].type, "fuse.zkfs") == 0 ? ZKFS : OTHER;
	mount_table_release(&table);
	return kind;
}

/* On older kernels, a read of the table can skip a line while another mount is removed. */
static enum mount_kind kind_of(long mount_id)
{
	enum mount_kind kind = UNLISTED;

	for (int i = 0; i < TABLE_READS_MAX && kind == UNLISTED; i++)
		kind = read_kind(mount_id);
	return kind;
}

bool proc_is_zkfs(long mount_id)
{
	return kind_of(mount_id) == ZKFS;
}

bool proc_is_unmounted(long mount_id)
{
	return kind_of(mount_id) == UNLISTED;
}

enum proc_propagation proc_propagation_of(long mount_id)
{
	enum proc_propagation propagation = PROC_UNKNOWN;
	struct mount_table table;

	mount_table_init(&table);
	for (size_t i = 0; i < table.count; i++) {
		const struct mount_entry *entry = &table.entries[i];

		if (entry->id == mount_id && entry->master_group)
			propagation = PROC_SLAVE;
		else if (entry->id == mount_id)
			propagation = entry->peer_group ? PROC_SHARED : PROC_PRIVATE;
	}
	mount_table_release(&table);
	return propagation;
}

int proc_open_mounts(void)
{
	return open(MOUNT_TABLE_OWN, O_RDONLY | O_CLOEXEC);
}

struct proc_path proc_path_of(int fd)
{
	struct proc_path path;

	(void)snprintf(path.text, sizeof(path.text), "/proc/self/fd/%d", fd); /* it fits */
	return path;
}
