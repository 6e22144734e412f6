#include "fs/events/reach.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/host/new_calls.h"
#include "src/base/mem.h"
#include "src/base/mount_table.h"

enum { DIR_FLAGS = O_PATH | O_DIRECTORY | O_CLOEXEC, DECIMAL = 10 };

/* ---- paths ---- */

/* Returns the descriptor, or -EXDEV for a directory of another file system. */
static int open_on_device(const struct reach *reach, int dir, const char *path)
{
	int fd = openat(dir, path, DIR_FLAGS | O_NOFOLLOW);
	struct stat stat_buf;

	if (fd < 0)
		return -errno;
	if (fstat(fd, &stat_buf) == 0 && stat_buf.st_dev == reach->device)
		return fd;
	close(fd);
	return -EXDEV;
}

/* For paths beyond PATH_MAX, and where openat2(2) is missing or filtered. No shown name is "..". */
static int walk(const struct reach *reach, int root, const char *path)
{
	char *names = mem_strdup(path);
	char *rest = names;
	int dir = open_on_device(reach, root, strsep(&rest, "/"));

	while (dir >= 0 && rest) {
		int next = open_on_device(reach, dir, strsep(&rest, "/"));

		close(dir);
		dir = next;
	}
	free(names);
	return dir;
}

static int open_beneath(const struct reach *reach, int root, const char *path)
{
	const char *relative = *path ? path : ".";
	int fd = new_openat2_beneath(root, relative, DIR_FLAGS);

	if (fd >= 0)
		return fd;
	if (errno == ENOSYS || errno == EPERM || errno == ENAMETOOLONG)
		return walk(reach, root, relative);
	return -errno;
}

/* -ENODEV: the file system is not at that mount point. */
static int open_at_mount_point(const struct reach *reach, const char *mount_point, const char *path)
{
	int root = open_on_device(reach, AT_FDCWD, mount_point);
	int fd;

	if (root < 0)
		return -ENODEV;
	fd = open_beneath(reach, root, path);
	close(root);
	return fd;
}

/* ---- mountinfo ---- */

static bool is_listed(const char *mountinfo, dev_t device)
{
	struct mount_table mounts;
	bool found = false;

	mount_table_init_from(&mounts, mountinfo);
	for (size_t i = 0; i < mounts.count; i++)
		found |= mounts.entries[i].device == device;
	mount_table_release(&mounts);
	return found;
}

/* Processes of one namespace mostly follow each other, and only the first of those is read. */
static bool is_listed_elsewhere(dev_t device)
{
	DIR *proc = opendir("/proc");
	const struct dirent *entry;
	ino_t last_namespace = 0;
	bool found = false;

	if (!proc)
		return false;
	while (!found && (entry = readdir(proc))) {
		long pid = strtol(entry->d_name, NULL, DECIMAL);
		struct stat namespace;
		char path[64];

		(void)snprintf(path, sizeof(path), "/proc/%ld/ns/mnt", pid);
		if (stat(path, &namespace) < 0 || namespace.st_ino == last_namespace)
			continue;
		last_namespace = namespace.st_ino;
		(void)snprintf(path, sizeof(path), "/proc/%ld/mountinfo", pid);
		found = is_listed(path, device);
	}
	(void)closedir(proc); /* nothing was written */
	return found;
}

/*
 * Returns -ENOENT if the listed mount does not contain the path, and -ENODEV if that mount belongs
 * to another file system.
 */
static int open_in_listed(const struct reach *reach, const struct mount_entry *entry,
			  const char *path)
{
	const char *root = entry->root + 1; /* without the first slash */
	size_t size = strlen(root);

	if (entry->device != reach->device)
		return -ENODEV;
	if (size > 0 && (strncmp(path, root, size) != 0 || (path[size] != '/' && path[size])))
		return -ENOENT;
	return open_at_mount_point(reach, entry->point, path + size + (path[size] == '/'));
}

static int open_at_any_mount_point(const struct reach *reach, const char *path)
{
	struct mount_table mounts;
	int fd = -ENODEV;

	mount_table_init(&mounts);
	for (size_t i = 0; fd < 0 && i < mounts.count; i++) {
		int opened = open_in_listed(reach, &mounts.entries[i], path);

		if (opened != -ENODEV)
			fd = opened;
	}
	mount_table_release(&mounts);
	return fd;
}

/* ---- the mount ---- */

void reach_init(struct reach *reach)
{
	*reach = (struct reach){.mountinfo = -1, .clone = -1};
}

int reach_attach(struct reach *reach, const char *dir)
{
	struct stat stat_buf;

	if (stat(dir, &stat_buf) < 0)
		return -errno;
	reach->dir = mem_strdup(dir);
	reach->device = stat_buf.st_dev;
	reach->is_attached = true;
	reach->mountinfo = open(MOUNT_TABLE_OWN, O_RDONLY | O_CLOEXEC);
	/* Without mountinfo, nothing would tell when the clone has to go. */
	if (reach->mountinfo >= 0)
		reach->clone = new_open_tree_clone(dir);
	reach_check(reach);
	return 0;
}

void reach_check(struct reach *reach)
{
	reach->is_elsewhere = false;
	if (!reach->is_attached || reach->mountinfo < 0 ||
	    is_listed(MOUNT_TABLE_OWN, reach->device))
		return;
	reach->is_elsewhere = reach->clone >= 0 && is_listed_elsewhere(reach->device);
	if (reach->is_elsewhere)
		return;
	reach->is_attached = false;
	if (reach->clone >= 0)
		close(reach->clone);
	reach->clone = -1;
}

int reach_open(const struct reach *reach, const char *path)
{
	int fd;

	if (!reach->is_attached)
		return -ENODEV;
	if (reach->clone >= 0)
		return open_beneath(reach, reach->clone, path);
	fd = open_at_mount_point(reach, reach->dir, path);
	return fd == -ENODEV ? open_at_any_mount_point(reach, path) : fd;
}
