#include "src/run/proc.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/mount_table.h"

/* Returns the number after a key in the first lines of a file, or -1. */
static long read_number(const char *path, const char *key)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char text[512] = "";
	const char *found;

	if (fd < 0)
		return -1;
	found = read(fd, text, sizeof(text) - 1) > 0 ? strstr(text, key) : NULL;
	close(fd);
	return found ? strtol(found + strlen(key), NULL, 10) : -1;
}

bool proc_is_usable(void)
{
	return read_number("/proc/self/status", "\nPid:") == getpid();
}

/* The file "stat" would block while an execve(2) of the process waits for a hung mount. */
pid_t proc_parent_of(pid_t pid)
{
	struct proc_path path;

	(void)snprintf(path.text, sizeof(path.text), "/proc/%d/status", (int)pid); /* it fits */
	return (pid_t)read_number(path.text, "\nPPid:");
}

long proc_mount_of(int fd)
{
	struct proc_path path;

	(void)snprintf(path.text, sizeof(path.text), "/proc/self/fdinfo/%d", fd); /* it fits */
	return read_number(path.text, "\nmnt_id:");
}

enum listing { UNKNOWN, LISTED, UNLISTED };

static enum listing find_zkfs(long mount_id)
{
	struct mount_table table;
	enum listing listing;

	mount_table_init(&table);
	listing = table.count > 0 && mount_id >= 0 ? UNLISTED : UNKNOWN;
	for (size_t i = 0; i < table.count; i++)
		if (table.entries[i].id == mount_id &&
		    strcmp(table.entries[i].type, "fuse.zkfs") == 0)
			listing = LISTED;
	mount_table_release(&table);
	return listing;
}

bool proc_is_zkfs(long mount_id)
{
	return find_zkfs(mount_id) == LISTED;
}

/* Before Linux 5.8, a read of the table can skip a line while another mount is removed. */
bool proc_is_unmounted(long mount_id)
{
	enum { READ_COUNT = 3 };

	for (int i = 0; i < READ_COUNT; i++)
		if (find_zkfs(mount_id) != UNLISTED)
			return false;
	return true;
}

int proc_open_mounts(void)
{
	return open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
}

struct proc_path proc_path_of(int fd)
{
	struct proc_path path;

	(void)snprintf(path.text, sizeof(path.text), "/proc/self/fd/%d", fd); /* it fits */
	return path;
}
