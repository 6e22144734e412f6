#include "src/run/proc.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/mount_table.h"

enum { HEAD_SIZE = 512, TABLE_READS_MAX = 3 };

/* The text is empty if the file cannot be read. */
static void read_head(const char *path, char ret_text[HEAD_SIZE])
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t size = fd < 0 ? 0 : read(fd, ret_text, HEAD_SIZE - 1);

	ret_text[size > 0 ? size : 0] = '\0';
	if (fd >= 0)
		close(fd);
}

/* Returns the number after a key in the first lines of a file, or -1. */
static long read_number(const char *path, const char *key)
{
	char text[HEAD_SIZE];
	const char *found;

	read_head(path, text);
	found = strstr(text, key);
	return found ? strtol(found + strlen(key), NULL, 10) : -1;
}

bool proc_has_name(pid_t pid, const char *name)
{
	struct proc_path path;
	char text[HEAD_SIZE];

	(void)snprintf(path.text, sizeof(path.text), "/proc/%d/comm", (int)pid); /* it fits */
	read_head(path.text, text);
	text[strcspn(text, "\n")] = '\0';
	return strcmp(text, name) == 0;
}

bool proc_is_usable(void)
{
	return read_number("/proc/self/status", "\nPid:") == getpid();
}

/* The file "stat" can block while an execve(2) of the process waits for a hung mount. */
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
