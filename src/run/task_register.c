/* zkrun register. The mount deletes the entry when its descriptor is closed. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/proc.h"
#include "src/run/task.h"

static int read_czxid(int fd, uint64_t *ret_czxid)
{
	char text[24] = "";

	if (getxattr(proc_path_of(fd).text, "user.zk.czxid", text, sizeof(text) - 1) < 0)
		return errno == ENOENT || errno == ENODATA ? -ESTALE : -errno;
	*ret_czxid = strtoull(text, NULL, 16);
	return 0;
}

static void close_entry(struct task *task)
{
	if (task->entry.fd >= 0)
		close(task->entry.fd);
	task->entry.fd = -1;
}

static int create_entry(struct task *task)
{
	const char *value = task->options->value;
	char *path = mem_printf(".ephemeral/.ttl=0/%s", task->target.name);
	int fd = openat(task->target.dir_fd, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
	int error = fd < 0 || write(fd, value, strlen(value)) < 0 || fsync(fd) < 0 ? -errno : 0;

	free(path);
	task->entry.fd = fd;
	if (!error)
		error = read_czxid(fd, &task->entry.czxid);
	if (error)
		close_entry(task);
	return error == -EEXIST ? -ESTALE : error;
}

/* Close the descriptor unless the path still leads to its znode. */
static int check_entry(struct task *task)
{
	uint64_t czxid = 0;
	int error = task->target.fd < 0 ? 0 : read_czxid(task->target.fd, &czxid);

	if (!error && czxid != task->entry.czxid)
		close_entry(task);
	return error;
}

static int await_rival(struct task *task)
{
	if (!task->entry.has_reported_rival && task->options->wait_ms != 0)
		message_send_text(task->reaper_fd, MESSAGE_NOTE,
				  "%s exists; waiting until it is removed", task->options->path);
	task->entry.has_reported_rival = true;
	return task_conflict(task);
}

int task_register(struct task *task)
{
	struct message ended;
	int error;

	/* The reaper may still wait for the processes that the command has left. */
	if (message_receive(task->reaper_fd, &ended) == 0) {
		close_entry(task);
		return TASK_DONE;
	}
	/* The descriptor would keep a lazily unmounted zkfs alive. */
	if (task->entry.fd >= 0 && proc_is_unmounted(proc_mount_of(task->entry.fd)))
		close_entry(task);
	error = task_find(task, task->has_seen_zkfs ? TARGET_CACHED : TARGET_SYNCED);
	if (error == -ENOTCONN)
		close_entry(task); /* it would make the unmount of a killed zkfs fail */
	if (!error && task->entry.fd >= 0)
		error = check_entry(task);
	if (error || task->entry.fd >= 0)
		return error ? error : TASK_AWAITS_CHANGE;
	if (task->target.fd >= 0)
		return await_rival(task);
	error = task->target.dir_fd < 0 ? -ENOENT : create_entry(task);
	if (error)
		return error;
	task->entry.has_reported_rival = false;
	task_report(task, "registered");
	if (!task->has_started)
		task_start_command(task);
	return TASK_AWAITS_CHANGE;
}
