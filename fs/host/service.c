#include "fs/host/service.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/log.h"
#include "src/base/proc.h"

/* ---- the sender ---- */

/* libuv does not report a sender, so its handler is wrapped. It has one for all signals. */
static void (*libuv_handler)(int number);
static _Atomic pid_t last_sender; /* -1: the kernel, as for a terminal */

static void record_sender(int number, siginfo_t *info, void *context)
{
	last_sender = info->si_code <= SI_USER ? info->si_pid : -1;
	libuv_handler(number);
}

void service_watch_sender(int number)
{
	struct sigaction action;

	if (sigaction(number, NULL, &action) < 0 || action.sa_handler == SIG_DFL ||
	    action.sa_handler == SIG_IGN)
		return;
	libuv_handler = action.sa_handler;
	action.sa_sigaction = record_sender;
	action.sa_flags |= SA_SIGINFO;
	(void)sigaction(number, &action, NULL); /* the number is valid */
}

/* A sender outside the PID namespace has no ID. Unlike a container, a unit has that variable. */
static bool is_manager(pid_t sender)
{
	return sender == 0 ? getenv("INVOCATION_ID") != NULL : proc_is_systemd(sender);
}

void service_take_signal(struct service *service)
{
	service->is_stopping = proc_is_usable() && is_manager(last_sender);
}

/* ---- the other processes ---- */

static bool is_mount(const struct proc_process *process)
{
	return process->pid == getpid() || strcmp(process->name, "zkfs") == 0 ||
	       strcmp(process->name, "mount.zkfs") == 0;
}

static bool is_member(const struct proc_process *process)
{
	struct proc_process parent;

	return !process->is_zombie && !is_mount(process) && proc_shares_cgroup(process->pid) &&
	       !(proc_read_process(process->parent, &parent) && is_mount(&parent));
}

static bool find_member(struct proc_process *ret_member)
{
	DIR *dir = opendir("/proc");
	bool is_found = false;

	if (!dir)
		return false;
	while (!is_found && proc_next_process(dir, ret_member))
		is_found = is_member(ret_member);
	closedir(dir);
	return is_found;
}

bool service_must_wait(struct service *service, msec_t deadline_ms)
{
	struct proc_process member;
	bool seemed_empty = service->seemed_empty;

	if (!service->is_stopping)
		return false;
	service->seemed_empty =
		!(proc_read_process(service->member, &member) && is_member(&member)) &&
		!find_member(&member);
	/*
	 * A search misses a process whose parent ends meanwhile, and the last process may have left
	 * the RELEASE of a file in the kernel's queue. So only the second empty search counts.
	 */
	if (service->seemed_empty) {
		service->is_stopping = !seemed_empty;
	} else if (msec_monotonic() >= deadline_ms) {
		log_warn("mount", "the mount ends before %s (pid %d) of its service", member.name,
			 (int)member.pid);
		service->is_stopping = false;
	} else {
		if (!service->member)
			log_info(
				"mount",
				"the mount is stopping, and waits for its service for up to %.1f s",
				(double)(deadline_ms - msec_monotonic()) / 1000);
		service->member = member.pid;
	}
	return service->is_stopping;
}
