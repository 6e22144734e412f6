#include "fs/events/notifier.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "fs/events/reach.h"

/* A command is one packet: a byte op, a byte for each flag, then four names that end by '\0'. */
enum { HEADER_SIZE = 4, NAME_COUNT = 4 };

/* ---- the child ---- */

struct child {
	int socket;
	struct reach reach;
};

static int result_of(int call)
{
	return call < 0 ? -errno : 0;
}

/* OPEN, MODIFY if asked for, CLOSE_WRITE. */
static int touch(int dir, const struct notifier_command *command, bool modify)
{
	static const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, {.tv_nsec = UTIME_NOW}};
	int result = 0;
	int fd;

	if (command->is_running)
		return result_of(utimensat(dir, command->name, times, AT_SYMLINK_NOFOLLOW));
	fd = openat(dir, command->name, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	if (modify)
		result = result_of(futimens(fd, times));
	close(fd);
	return result;
}

static int make_file(int dir, const struct notifier_command *command)
{
	int result = result_of(mknodat(dir, command->name, S_IFREG | 0666, 0));

	return result ? result : touch(dir, command, command->has_data);
}

/* An exclusive create makes the kernel look up even a cached name. The mount refuses it. */
static void look_again(int dir, const char *name)
{
	(void)mknodat(dir, name, S_IFREG | 0666, 0);
}

static int rename_to(struct child *child, int dir, const struct notifier_command *command)
{
	int to_dir = reach_open(&child->reach, command->to_dir);
	int result;

	if (to_dir < 0)
		return to_dir;
	if (command->looks_again)
		look_again(to_dir, command->to_name);
	result = result_of(renameat(dir, command->name, to_dir, command->to_name));
	close(to_dir);
	return result;
}

/* -EAGAIN: the kernel had cached a newer inode of another type, and has dropped it now. */
static int remove_name(int dir, const char *name, int flags)
{
	int result = result_of(unlinkat(dir, name, flags));

	if (result != -ENOTDIR && result != -EISDIR)
		return result;
	look_again(dir, name);
	return -EAGAIN;
}

static int perform_in(struct child *child, int dir, const struct notifier_command *command)
{
	if (command->looks_again)
		look_again(dir, command->name);
	switch (command->op) {
	case NOTIFIER_MKNOD:
		return make_file(dir, command);
	case NOTIFIER_MKDIR:
		return result_of(mkdirat(dir, command->name, 0777));
	case NOTIFIER_MODIFY:
		return touch(dir, command, true);
	case NOTIFIER_SYMLINK:
		return result_of(
			symlinkat(".", dir, command->name)); /* the mount ignores the target */
	case NOTIFIER_ATTRIB:
		return result_of(utimensat(dir, command->name, NULL, AT_SYMLINK_NOFOLLOW));
	case NOTIFIER_UNLINK:
		return remove_name(dir, command->name, 0);
	case NOTIFIER_RMDIR:
		return remove_name(dir, command->name, AT_REMOVEDIR);
	case NOTIFIER_RENAME:
		return rename_to(child, dir, command);
	case NOTIFIER_LOOKUP:
		return result_of(
			fstatat(dir, command->name, &(struct stat){0}, AT_SYMLINK_NOFOLLOW));
	default:
		return -EINVAL;
	}
}

/*
 * Look .zkfs up once, which also shows that the mount can be reached. A name that
 * the kernel knows is found without the lock of its directory, which a create may
 * hold for as long as no server answers; so .zkfs/status can be read meanwhile.
 */
static int attach(struct child *child, const char *dir)
{
	int error = reach_attach(&child->reach, dir);
	int fd = error ? error : reach_open(&child->reach, ".zkfs");

	(void)setsid(); /* no earlier, because autofs would have held these lookups up */
	if (fd < 0)
		return fd;
	close(fd);
	return 0;
}

static int perform(struct child *child, const struct notifier_command *command)
{
	int dir;
	int result;

	if (command->op == NOTIFIER_ATTACH)
		return attach(child, command->dir);
	dir = reach_open(&child->reach, command->dir);
	if (dir < 0)
		return dir;
	result = perform_in(child, dir, command);
	close(dir);
	return result;
}

static bool decode(const char *packet, size_t size, struct notifier_command *ret_command)
{
	const char *names[NAME_COUNT];
	size_t at = HEADER_SIZE;

	for (int i = 0; i < NAME_COUNT; i++) {
		const char *end = at < size ? memchr(packet + at, '\0', size - at) : NULL;

		if (!end)
			return false;
		names[i] = packet + at;
		at = (size_t)(end - packet) + 1;
	}
	*ret_command = (struct notifier_command){
		.op = (enum notifier_op)packet[0],
		.has_data = packet[1] != 0,
		.is_running = packet[2] != 0,
		.looks_again = packet[3] != 0,
		.dir = names[0],
		.name = names[1],
		.to_dir = names[2],
		.to_name = names[3],
	};
	return true;
}

/* False when the daemon has closed the socket, or is gone. */
static bool serve_one(struct child *child)
{
	static char packet[HEADER_SIZE + NOTIFIER_COMMAND_SIZE_MAX];
	struct notifier_command command;
	ssize_t size = recv(child->socket, packet, sizeof(packet), 0);
	int32_t result;

	if (size < 0 && errno == EINTR)
		return true;
	if (size < HEADER_SIZE || !decode(packet, (size_t)size, &command))
		return false;
	result = perform(child, &command);
	return send(child->socket, &result, sizeof(result), MSG_NOSIGNAL) == sizeof(result);
}

static void serve(int socket)
{
	struct child child = {.socket = socket};
	bool serving = true;
	time_t checked = 0; /* commands must not keep the looks at other namespaces away */

	reach_init(&child.reach);
	umask(0);
	while (serving) {
		struct pollfd fds[2] = {
			{.fd = child.socket, .events = POLLIN},
			{.fd = child.reach.mountinfo, .events = POLLPRI},
		};
		int wait_ms = child.reach.is_elsewhere ? REACH_POLL_MS : -1;

		if (poll(fds, 2, wait_ms) < 0 && errno != EINTR)
			break;
		if (fds[1].revents || (child.reach.is_elsewhere && time(NULL) != checked)) {
			checked = time(NULL);
			reach_check(&child.reach);
		}
		if (fds[0].revents)
			serving = serve_one(&child);
	}
}

/* ---- the daemon's side ---- */

int notifier_start(struct helper *notifier)
{
	return helper_start(notifier, "zkfs-notifier", serve);
}

static size_t put_name(char *packet, size_t at, const char *name)
{
	size_t size = name ? strlen(name) : 0;

	if (size > 0)
		memcpy(packet + at, name, size);
	packet[at + size] = '\0';
	return at + size + 1;
}

static bool fits(const char *name, size_t size_max)
{
	return !name || strlen(name) < size_max;
}

int notifier_send(struct helper *notifier, const struct notifier_command *command)
{
	static char packet[HEADER_SIZE + NOTIFIER_COMMAND_SIZE_MAX];
	size_t size = HEADER_SIZE;

	if (notifier->fd < 0)
		return -EPIPE;
	if (!fits(command->dir, NOTIFIER_PATH_SIZE_MAX) || !fits(command->name, PATH_MAX) ||
	    !fits(command->to_dir, NOTIFIER_PATH_SIZE_MAX) || !fits(command->to_name, PATH_MAX))
		return -ENAMETOOLONG;
	packet[0] = (char)command->op;
	packet[1] = command->has_data;
	packet[2] = command->is_running;
	packet[3] = command->looks_again;
	size = put_name(packet, size, command->dir);
	size = put_name(packet, size, command->name);
	size = put_name(packet, size, command->to_dir);
	size = put_name(packet, size, command->to_name);
	return send(notifier->fd, packet, size, MSG_NOSIGNAL) == (ssize_t)size ? 0 : -EPIPE;
}

int notifier_receive(struct helper *notifier, int *ret_result)
{
	int32_t result;
	ssize_t size;

	if (notifier->fd < 0)
		return -EPIPE;
	size = recv(notifier->fd, &result, sizeof(result), MSG_DONTWAIT);
	if (size < 0 && (errno == EAGAIN || errno == EINTR))
		return -EAGAIN;
	if (size != sizeof(result))
		return -EPIPE;
	*ret_result = result;
	return 0;
}
