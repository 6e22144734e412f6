#include "src/run/target.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "src/base/proc.h"

enum { LINK_COUNT_MAX = 40 }; /* as in the kernel */

struct walk {
	struct target *target; /* its fd is the file that the walk has reached */
	enum target_age age;
	struct changes *changes;
	char path[PATH_MAX];
	const char *rest; /* the part of path that is not resolved yet */
	int link_count;
};

static void replace_fd(int *fd, int other)
{
	if (*fd >= 0)
		close(*fd);
	*fd = other;
}

static int sync_mount(const char *dir)
{
	int fd = open(dir, O_RDONLY | O_CLOEXEC);
	int error = fd < 0 || fsync(fd) < 0 ? -errno : 0;

	replace_fd(&fd, -1);
	return error;
}

static uint64_t read_namespace(const char *dir)
{
	char text[24] = "";

	return getxattr(dir, "user.zk.mount_namespace", text, sizeof(text) - 1) < 0
		       ? 0
		       : strtoull(text, NULL, 10);
}

/* Make sure that the mount's answers are recent enough. Only a readable directory can be asked. */
static int check_mount(const struct walk *walk)
{
	char *connection = walk->target->connection;
	struct proc_path dir = proc_path_of(walk->target->fd);
	ssize_t size =
		getxattr(dir.text, "user.zk.connection", connection, TARGET_CONNECTION_SIZE - 1);

	if (size < 0)
		return errno == EACCES ? 0 : -errno;
	connection[size] = '\0';
	walk->target->namespace = read_namespace(dir.text);
	if (strcmp(connection, "none") == 0 ||
	    (target_is_stale(walk->target) && walk->age != TARGET_STALE))
		return -ETIMEDOUT;
	return walk->age == TARGET_SYNCED ? sync_mount(dir.text) : 0;
}

/* Go on to the result of an open(2). */
static int enter(struct walk *walk, int fd)
{
	struct target *target = walk->target;
	long mount_id;

	if (fd < 0)
		return -errno;
	replace_fd(&target->dir_fd, target->fd);
	target->fd = fd;
	mount_id = proc_mount_of(fd);
	if (mount_id != target->mount_id) {
		target->mount_id = mount_id;
		target->is_on_zkfs = proc_is_zkfs(mount_id);
		target->connection[0] = '\0';
		target->namespace = 0;
	}
	if (fstat(fd, &target->stat) < 0)
		return errno == ENOENT ? -ESTALE : -errno;
	if (target->is_on_zkfs && !*target->connection && !S_ISLNK(target->stat.st_mode))
		return check_mount(walk);
	return 0;
}

/* O_DIRECTORY triggers an automount. */
static int open_name(int dir_fd, const char *name)
{
	int flags = O_PATH | O_NOFOLLOW | O_CLOEXEC;
	int fd = openat(dir_fd, name, flags | O_DIRECTORY);

	return fd < 0 && errno == ENOTDIR ? openat(dir_fd, name, flags) : fd;
}

static int follow_link(struct walk *walk)
{
	struct target *target = walk->target;
	char path[PATH_MAX];
	ssize_t size = readlinkat(target->fd, "", path, sizeof(path));

	if (size <= 0)
		return size == 0 || errno == ENOENT ? -ESTALE : -errno;
	if (++walk->link_count > LINK_COUNT_MAX)
		return -ELOOP;
	if ((size_t)size + strlen(walk->rest) >= sizeof(path))
		return -ENAMETOOLONG;
	/* The kernel must agree to follow it: the mount may refuse that, or have nosymfollow. */
	if (fstatat(target->dir_fd, target->name, &(struct stat){0}, 0) < 0 &&
	    (errno == ELOOP || errno == EACCES))
		return -errno;
	target->link_times += (uint64_t)target->stat.st_ctim.tv_sec * 1000000000 +
			      (uint64_t)target->stat.st_ctim.tv_nsec;
	memcpy(path + size, walk->rest, strlen(walk->rest) + 1);
	walk->rest = memcpy(walk->path, path, strlen(path) + 1);
	return enter(walk, open_name(target->dir_fd, *path == '/' ? "/" : "."));
}

static bool has_next_name(const struct walk *walk)
{
	return walk->rest[strspn(walk->rest, "/")] != '\0';
}

static void take_missing(struct walk *walk)
{
	struct target *target = walk->target;

	replace_fd(&target->dir_fd, target->fd);
	target->fd = -1;
	if (has_next_name(walk) || !S_ISDIR(target->stat.st_mode))
		replace_fd(&target->dir_fd, -1);
}

static int resolve_next_name(struct walk *walk)
{
	struct target *target = walk->target;
	const char *name = walk->rest + strspn(walk->rest, "/");
	size_t size = strcspn(name, "/");
	int fd, error;

	if (size > NAME_MAX)
		return -ENAMETOOLONG;
	memcpy(target->name, name, size);
	target->name[size] = '\0';
	walk->rest = name + size;
	if (walk->changes && target->is_on_zkfs)
		changes_watch(walk->changes, target->fd, target->name);
	fd = open_name(target->fd, target->name);
	if (fd < 0 && (errno == ENOENT || errno == ENOTDIR)) {
		take_missing(walk);
		return 0;
	}
	error = enter(walk, fd);
	return !error && S_ISLNK(target->stat.st_mode) ? follow_link(walk) : error;
}

int target_find(const char *path, enum target_age age, struct changes *changes,
		struct target *ret_target)
{
	struct walk walk = {.target = ret_target, .age = age, .changes = changes, .rest = path};
	int error;

	*ret_target = (struct target){.fd = -1, .dir_fd = -1, .mount_id = -1};
	if (changes)
		changes_forget_names(changes);
	error = enter(&walk, open_name(AT_FDCWD, "/"));
	while (!error && ret_target->fd >= 0 && has_next_name(&walk))
		error = resolve_next_name(&walk);
	if (error)
		return error;
	if (!ret_target->is_on_zkfs)
		return -ENODEV;
	return *ret_target->connection ? 0 : -EACCES;
}

void target_release(struct target *target)
{
	replace_fd(&target->fd, -1);
	replace_fd(&target->dir_fd, -1);
}

bool target_is_stale(const struct target *target)
{
	return strcmp(target->connection, "stale") == 0;
}
