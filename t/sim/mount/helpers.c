/* The notifier and the invalidator make the calls of the real ones, on the simulated kernel. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/events/notifier.h"
#include "fs/host/invalidator.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "t/sim/mount/machine.h"

/* A helper gets the processor soon, unless the machine is busy. */
enum { START_US_MAX = 200, BUSY_US_MAX = 30 * 1000, BUSY_ONE_IN = 10 };

struct job {
	struct list link;
	struct notifier_command command; /* It owns dir and name. */
	struct invalidator_batch *batch; /* or NULL */
};

static struct sim_machine *machine_of(const struct sim_helper *helper)
{
	return list_item(helper->thread.kernel, struct sim_machine, kernel);
}

/* ---- the notifier ---- */

static int touch(struct sim_thread *thread, struct sim_inode *dir, const char *name, bool modifies)
{
	struct sim_file file;
	int error = vfs_open(thread, dir, name, O_WRONLY, &file);

	if (error)
		return error;
	if (modifies)
		error = vfs_touch_file(thread, &file);
	(void)vfs_close(thread, &file); /* nothing was written */
	return error;
}

/* An exclusive create makes the kernel look up even a cached name. The mount refuses it. */
static void look_again(struct sim_thread *thread, struct sim_inode *dir, const char *name)
{
	(void)vfs_make(thread, dir, name, S_IFREG | 0666);
}

static int perform_in(struct sim_thread *thread, struct sim_inode *dir,
		      const struct notifier_command *command)
{
	const char *name = command->name;
	int error;

	if (command->looks_again)
		look_again(thread, dir, name);
	switch (command->op) {
	case NOTIFIER_MKNOD:
		error = vfs_make(thread, dir, name, S_IFREG | 0666);
		return error ? error : touch(thread, dir, name, command->has_data);
	case NOTIFIER_MKDIR:
		return vfs_make(thread, dir, name, S_IFDIR | 0777);
	case NOTIFIER_MODIFY:
		return touch(thread, dir, name, true);
	case NOTIFIER_ATTRIB:
		return vfs_touch(thread, dir, name);
	case NOTIFIER_UNLINK:
	case NOTIFIER_RMDIR:
		error = vfs_remove(thread, dir, name, command->op == NOTIFIER_RMDIR);
		if (error != -ENOTDIR && error != -EISDIR)
			return error;
		look_again(thread, dir, name);
		return -EAGAIN;
	case NOTIFIER_LOOKUP:
		return vfs_stat(thread, dir, name, NULL);
	default:
		sim_fail(thread->task.world, "the notifier gets command %d: a link or a rename",
			 (int)command->op);
		return -EINVAL;
	}
}

static int perform(struct sim_helper *notifier, const struct notifier_command *command)
{
	struct sim_thread *thread = &notifier->thread;
	bool attaches = command->op == NOTIFIER_ATTACH;
	struct sim_file dir;
	int error = vfs_open(thread, NULL, attaches ? ".zkfs" : command->dir, O_PATH | O_DIRECTORY,
			     &dir);

	if (error)
		return error;
	if (attaches)
		machine_of(notifier)->is_mounted = true;
	else
		error = perform_in(thread, dir.place.inode, command);
	(void)vfs_close(thread, &dir); /* it is only a path */
	return error;
}

/* ---- the invalidator ---- */

/* Return the number of names. */
static int invalidate(struct sim_kernel *kernel, const struct invalidator_batch *batch)
{
	struct {
		struct fuse_out_header header;
		struct fuse_notify_inval_entry_out entry;
	} head;
	int count = 0;

	for (size_t at = 0; at < batch->size; at += head.header.len, count++) {
		memcpy(&head, batch->data + at, sizeof(head));
		sim_dcache_invalidate_name(kernel, head.entry.parent,
					   (const char *)batch->data + at + sizeof(head));
	}
	return count;
}

/* ---- both ---- */

static void serve_one(struct sim_helper *helper, struct job *job)
{
	struct sim_task *task = &helper->thread.task;
	bool is_busy = sim_one_in(&task->chance, BUSY_ONE_IN);
	int32_t result;

	sim_task_sleep(sim_between(&task->chance, 0, is_busy ? BUSY_US_MAX : START_US_MAX));
	result = job->batch ? invalidate(helper->thread.kernel, job->batch)
			    : perform(helper, &job->command);
	(void)send(helper->fd, &result, sizeof(result), MSG_NOSIGNAL); /* or zkfs has ended */
	sim_task_wake(&machine_of(helper)->zkfs.task);
	list_remove(&job->link);
	free((char *)job->command.dir);
	free((char *)job->command.name);
	free(job->batch);
	free(job);
}

static void serve(struct sim_task *task)
{
	struct sim_helper *helper = list_item(task, struct sim_helper, thread.task);

	while (!helper->thread.kernel->is_aborted || !list_is_empty(&helper->jobs)) {
		if (list_is_empty(&helper->jobs))
			sim_task_block(SIM_NEVER);
		else
			serve_one(helper, list_item(helper->jobs.next, struct job, link));
	}
}

static int give(const struct helper *known, struct job job)
{
	struct sim_helper *helper = list_item(known, struct sim_helper, helper);
	struct job *queued = mem_dup(&job, sizeof(job));

	list_init(&queued->link);
	list_append(&helper->jobs, &queued->link);
	sim_task_wake(&helper->thread.task);
	return 0;
}

SIM_WRAP(notifier_send);
SIM_WRAP(invalidator_send);

int wrap_notifier_send(struct helper *notifier, const struct notifier_command *command)
{
	struct job job = {.command = *command};

	job.command.dir = mem_strdup(command->dir);
	job.command.name = command->name ? mem_strdup(command->name) : NULL;
	return give(notifier, job);
}

int wrap_invalidator_send(const struct helper *invalidator, int device,
			  const struct invalidator_batch *batch)
{
	return give(invalidator, (struct job){.batch = mem_dup(batch, sizeof(*batch))});
}

static void start(struct sim_helper *helper, struct sim_kernel *kernel, const char *name,
		  uint64_t seed)
{
	int fds[2];

	ASSERT(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, fds) == 0);
	sim_thread_start(&helper->thread, kernel, name, seed, serve);
	helper->helper = (struct helper){.pid = helper->thread.pid, .fd = fds[0]};
	helper->fd = fds[1];
	list_init(&helper->jobs);
}

static void release(struct sim_helper *helper)
{
	helper_dismiss(&helper->helper);
	ASSERT(close(helper->fd) == 0);
	sim_thread_release(&helper->thread);
}

void sim_helpers_start(struct sim_machine *machine, struct prng *chance)
{
	start(&machine->notifier, &machine->kernel, "notifier", prng_next(chance));
	start(&machine->invalidator, &machine->kernel, "invalidator", prng_next(chance));
}

void sim_helpers_release(struct sim_machine *machine)
{
	release(&machine->notifier);
	release(&machine->invalidator);
}
