#include "fs/host/mountpoint.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/mount_table.h"

static bool is_on_zkfs(const char *path, bool must_be_root)
{
	struct mount_table mounts;
	const struct mount_entry *entry;
	bool is_on;

	mount_table_init(&mounts);
	entry = mount_table_find(&mounts, path);
	is_on = entry && strcmp(entry->type, MOUNTPOINT_TYPE) == 0 &&
		(!must_be_root || strcmp(entry->point, path) == 0);
	mount_table_release(&mounts);
	return is_on;
}

bool mountpoint_is_zkfs(const char *dir)
{
	return is_on_zkfs(dir, true);
}

dev_t mountpoint_device(const char *dir)
{
	struct mount_table mounts;
	const struct mount_entry *entry;
	dev_t device;

	mount_table_init(&mounts);
	entry = mount_table_find(&mounts, dir);
	device = entry && strcmp(entry->point, dir) == 0 ? entry->device : 0;
	mount_table_release(&mounts);
	return device;
}

/* Resolve the part of path that exists: a new directory lies where its parent lies. */
static bool resolve_existing(const char *path, char ret_resolved[PATH_MAX])
{
	char *copy = mem_strdup(path);
	bool found = realpath(copy, ret_resolved) != NULL;

	for (char *slash; !found && errno == ENOENT && (slash = strrchr(copy, '/'));) {
		*slash = '\0';
		found = realpath(*copy ? copy : "/", ret_resolved) != NULL;
	}
	if (!found && errno == ENOENT)
		found = realpath(".", ret_resolved) != NULL;
	free(copy);
	return found;
}

bool mountpoint_is_inside_zkfs(const char *path)
{
	char resolved[PATH_MAX];

	return resolve_existing(path, resolved) && is_on_zkfs(resolved, false);
}

/* A user can unmount only through the setuid helper. */
static int unmount_by_helper(const char *dir)
{
	int status = -1;
	pid_t pid = fork();

	if (pid == 0) {
		execlp("fusermount3", "fusermount3", "-u", "-z", "-q", "--", dir, (char *)NULL);
		_exit(127);
	}
	if (pid < 0)
		return -errno;
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? 0 : -EPERM;
}

/* Attributes may still be in the kernel's cache, but statfs(2) always asks the daemon. */
static bool is_dead(const char *dir)
{
	struct statfs statfs_buf;
	int result = statfs(dir, &statfs_buf);

	/* The connection may have ended during the call. */
	if (result < 0 && errno == ECONNABORTED)
		result = statfs(dir, &statfs_buf);
	return result < 0 && errno == ENOTCONN;
}

int mountpoint_clean(const char *dir)
{
	while (is_dead(dir)) {
		int err = 0;

		if (umount2(dir, MNT_DETACH) < 0)
			err = geteuid() == 0 ? -errno : unmount_by_helper(dir);
		if (err)
			return err;
	}
	return 0;
}

static uint64_t read_seconds(const char *path)
{
	FILE *file = fopen(path, "re");
	unsigned long seconds = 0;

	if (!file)
		return 0;
	if (fscanf(file, "%lu", &seconds) != 1)
		seconds = 0;
	fclose(file);
	return seconds;
}

uint64_t mountpoint_request_max_ms(void)
{
	uint64_t usual = read_seconds("/proc/sys/fs/fuse/default_request_timeout");
	uint64_t most = read_seconds("/proc/sys/fs/fuse/max_request_timeout");
	uint64_t seconds = usual && !most ? MOUNTPOINT_REQUEST_TIMEOUT_S : most;

	return seconds * 800;
}
