#include "t/sim/mount/machine.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/uio.h>

#include "fs/host/call.h"
#include "fs/host/mountpoint.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

static struct sim_machine *machine_of(struct sim_task *zkfs)
{
	return list_item(zkfs, struct sim_machine, zkfs.task);
}

/* ---- the life of zkfs ---- */

static void take_answers(struct sim_process *zkfs)
{
	sim_device_take_answers(&machine_of(&zkfs->task)->kernel);
}

static void run_zkfs(struct sim_task *task)
{
	struct sim_machine *machine = machine_of(task);
	struct report report = {.fd = -1};
	int status = mount_run(&(struct mount_parts){.options = &machine->options,
						     .notifier = &machine->notifier.helper,
						     .invalidator = &machine->invalidator.helper,
						     .report = &report});

	if (status != FS_EXIT_OK || !machine->is_stopping)
		sim_fail(task->world, "zkfs ends by itself, with status %d", status);
	else if (!list_is_empty(&machine->zkfs.handles))
		sim_fail(task->world, "zkfs ends, and leaves a handle open on its loop");
	sim_device_abort(&machine->kernel);
	sim_task_wake(&machine->notifier.thread.task);
	sim_task_wake(&machine->invalidator.thread.task);
}

static char *list_servers(int count)
{
	struct buf text;
	char *source;

	buf_init(&text, SIZE_MAX);
	for (int sid = 1; sid <= count; sid++)
		buf_printf(&text, "%s127.0.0.1:%d", sid > 1 ? "," : "", sid);
	source = bytes_dup(buf_bytes(&text));
	buf_release(&text);
	return source;
}

/* For a mount point /dev/fd/N, libfuse mounts nothing, and takes N as its device. */
static void set_options(struct sim_machine *machine, const struct sim_mount_options *chosen)
{
	struct fs_options *options = &machine->options;
	char *list = mem_printf("uid=0,gid=0,allow_other,timeout=%d,cache=%s,watch=%s",
				chosen->timeout_s, chosen->cache_size,
				chosen->watches_nodes ? "nodes" : "tree");
	struct error why;

	sim_say(machine->kernel.world, "mount", "has the options %s", list);
	fs_options_init(options);
	ASSERT(fs_options_apply(options, list, false, &why) == 0);
	options->source = list_servers(chosen->server_count);
	options->fsname = mem_strdup(options->source);
	options->dir = mem_printf("/dev/fd/%d", machine->kernel.daemon_fd);
	options->foreground = options->allow_other = true;
	options->default_cache_size = 64 << 20;
	free(list);
}

void sim_machine_start(struct sim_machine *machine, struct sim_net *net, int64_t node,
		       const struct sim_mount_options *options, struct prng *chance)
{
	*machine = (struct sim_machine){
		.kernel = {.world = net->world, .can_prune = options->can_prune}};
	ASSERT(setenv("ZKFS_CHECK", "1", true) == 0);
	sim_process_start(&machine->zkfs, net, node, "mount", prng_next(chance), run_zkfs);
	machine->zkfs.on_turn_end = take_answers;
	sim_dcache_init(&machine->kernel);
	sim_device_open(&machine->kernel, &machine->zkfs.task);
	sim_helpers_start(machine, chance);
	set_options(machine, options);
}

void sim_machine_stop(struct sim_machine *machine)
{
	machine->is_stopping = true;
	sim_process_signal(&machine->zkfs, SIGTERM);
}

bool sim_machine_has_stopped(const struct sim_machine *machine)
{
	return machine->zkfs.task.has_ended && machine->notifier.thread.task.has_ended &&
	       machine->invalidator.thread.task.has_ended;
}

void sim_machine_release(struct sim_machine *machine)
{
	sim_helpers_release(machine);
	sim_dcache_release(&machine->kernel);
	sim_device_close(&machine->kernel);
	sim_process_release(&machine->zkfs);
	fs_options_release(&machine->options);
}

/* ---- what zkfs asks of the kernel, and can't ask through a socket ---- */

struct fuse_session;
int fuse_lowlevel_notify_inval_inode(struct fuse_session *fuse, uint64_t nodeid, off_t offset,
				     off_t size);

SIM_WRAP(fuse_lowlevel_notify_inval_inode);
SIM_REAL(writev);
SIM_WRAP(writev);
SIM_WRAP(call_of_thread);
SIM_WRAP(mountpoint_request_max_ms);

int wrap_fuse_lowlevel_notify_inval_inode(struct fuse_session *fuse, uint64_t nodeid, off_t offset,
					  off_t size)
{
	struct sim_kernel *kernel = &machine_of(sim_task_current())->kernel;

	sim_device_take_answers(kernel);
	return sim_dcache_invalidate_inode(kernel, nodeid);
}

/* libfuse has its own writev(2), so zkfs calls this one only to prune. */
ssize_t wrap_writev(int fd, const struct iovec *parts, int count)
{
	struct sim_task *task = sim_task_current();

	if (!task || task->run != run_zkfs || machine_of(task)->kernel.can_prune ||
	    fd != machine_of(task)->kernel.daemon_fd)
		return real_writev(fd, parts, count);
	errno = EINVAL;
	return -1;
}

enum system_call wrap_call_of_thread(pid_t pid)
{
	static const enum system_call calls[] = {[SIM_CALL_OTHER] = CALL_UNKNOWN,
						 [SIM_CALL_STAT] = CALL_STAT,
						 [SIM_CALL_OPEN] = CALL_OPEN,
						 [SIM_CALL_CREATE] = CALL_CREATE,
						 [SIM_CALL_WATCH] = CALL_ONCE};
	const struct sim_thread *thread =
		sim_device_caller(&machine_of(sim_task_current())->kernel, pid);

	return thread ? calls[thread->call] : CALL_UNKNOWN;
}

uint64_t wrap_mountpoint_request_max_ms(void)
{
	return 0;
}
