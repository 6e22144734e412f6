#include "src/run/descendants.h"

#include <dirent.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/proc.h"

struct processes {
	struct proc_process *items;
	size_t count;
	size_t capacity;
};

/* ---- finding them ---- */

static void add_process(struct processes *all, const struct proc_process *process)
{
	all->items = mem_grow(all->items, all->count, &all->capacity, sizeof(*all->items));
	all->items[all->count++] = *process;
}

static void add_visible(struct processes *all)
{
	DIR *dir = opendir("/proc");
	struct proc_process process;

	if (!dir)
		return;
	while (proc_next_process(dir, &process))
		add_process(all, &process);
	closedir(dir);
}

/* A process that was found hidden may be visible now, or another one may have its ID. */
static bool is_hidden_child(pid_t pid)
{
	struct proc_process process;

	return hidden_is_child(pid) && !proc_read_process(pid, &process);
}

static bool is_spared_daemon(const struct descendants *descendants, pid_t pid)
{
	return descendants->spares_daemons && pid != descendants->command &&
	       getsid(pid) != getsid(0);
}

/*
 * The reaper of a nested zkrun has its own session, but is no daemon. Neither is the child of a
 * process that is included although it has its own session.
 */
static bool is_left_out(const struct descendants *descendants, const struct proc_process *process)
{
	pid_t parent_session = getsid(process->parent); /* -1: the parent has just ended */

	return is_spared_daemon(descendants, process->pid) &&
	       strcmp(process->name, REAPER_NAME) != 0 &&
	       (parent_session < 0 || parent_session == getsid(0));
}

/* Move the children of a process after the first found_count items. Returns the new count. */
static size_t collect_children(const struct descendants *descendants, struct processes *all,
			       size_t found_count, pid_t parent)
{
	for (size_t i = found_count; i < all->count; i++) {
		struct proc_process process = all->items[i];

		if (process.parent != parent || is_left_out(descendants, &process))
			continue;
		all->items[i] = all->items[found_count];
		all->items[found_count++] = process;
	}
	return found_count;
}

/* Parents come before their children. The caller frees the items. */
static struct processes list_descendants(const struct descendants *descendants)
{
	struct processes all = {0};
	size_t count;

	add_visible(&all);
	for (size_t i = 0; i < descendants->hidden.count; i++) {
		pid_t pid = descendants->hidden.processes[i].pid;

		if (is_hidden_child(pid))
			add_process(&all, &(struct proc_process){.pid = pid, .parent = getpid()});
	}
	count = collect_children(descendants, &all, 0, getpid());
	for (size_t i = 0; i < count; i++)
		count = collect_children(descendants, &all, count, all.items[i].pid);
	all.count = count;
	return all;
}

static bool may_miss_hidden(const struct descendants *descendants)
{
	return descendants->sweep.number ? descendants->hidden.untried_count > 0
					 : proc_hides_processes();
}

bool descendants_exist(const struct descendants *descendants)
{
	struct processes found;
	siginfo_t info;

	if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) < 0)
		return false;
	if (!descendants->spares_daemons || descendants->command)
		return true;
	found = list_descendants(descendants);
	free(found.items);
	return found.count > 0 || may_miss_hidden(descendants);
}

/* ---- signalling them ---- */

static bool is_spared(const struct descendants *descendants, pid_t pid)
{
	return (descendants->sweep.spares_command && pid == descendants->command) ||
	       (descendants->sweep.spares_group && getpgid(pid) == descendants->group) ||
	       (descendants->sweep.spares_service && proc_shares_cgroup(pid));
}

static bool is_worker(const struct descendants *descendants, const struct proc_process *process)
{
	pid_t session = getsid(process->pid);

	return !process->is_zombie &&
	       (session == descendants->sessions[0] || session == descendants->sessions[1]);
}

static void signal_process(struct descendants *descendants, const struct proc_process *process,
			   struct roster *roster)
{
	descendants->has_stopped_worker |= is_worker(descendants, process);
	/* A setuid program may refuse the signal, and any process may have ended. */
	if (!is_spared(descendants, process->pid) &&
	    kill(process->pid, descendants->sweep.number) == 0 && roster && !process->is_zombie)
		roster_add(roster, process);
	(void)kill(process->pid, SIGCONT);
}

/* The first search is for any hidden process. Later ones are for a child that is still missing. */
static bool needs_search(const struct descendants *descendants, size_t found_count)
{
	return found_count == 0 || (descendants->hidden.pid_max == 0 && proc_hides_processes());
}

void descendants_signal(struct descendants *descendants, const struct job_sweep *sweep,
			struct roster *roster)
{
	struct hidden *hidden = &descendants->hidden;
	struct processes found;
	size_t reaper_count = 0;

	descendants->sweep = *sweep;
	if (descendants->command && is_hidden_child(descendants->command))
		hidden_add(hidden, descendants->command);
	found = list_descendants(descendants);
	/*
	 * Parents come first, so that a script does not go on to its next command. But the reaper
	 * of a nested zkrun holds a lock for other processes, and is spared until they are gone.
	 */
	for (size_t i = 0; i < found.count; i++) {
		const struct proc_process *process = &found.items[i];

		for (size_t k = 0; !*process->name && k < hidden->count; k++)
			if (hidden->processes[k].pid == process->pid)
				hidden->processes[k].last_signal = sweep->number;
		if (strcmp(process->name, REAPER_NAME) == 0)
			found.items[reaper_count++] = *process;
		else
			signal_process(descendants, process, roster);
	}
	for (size_t i = 0; i < reaper_count; i++) {
		if (reaper_count == found.count)
			signal_process(descendants, &found.items[i], roster);
		else
			(void)kill(found.items[i].pid, SIGCONT); /* it may have ended */
	}
	if (needs_search(descendants, found.count))
		hidden_begin_search(hidden);
	free(found.items);
}

bool descendants_pursue(struct descendants *descendants, struct roster *roster)
{
	struct hidden *hidden = &descendants->hidden;
	bool is_searching = hidden_search(hidden);

	for (size_t i = 0; i < hidden->count; i++) {
		struct hidden_process *process = &hidden->processes[i];

		if (process->last_signal == descendants->sweep.number ||
		    !is_hidden_child(process->pid) || is_spared_daemon(descendants, process->pid))
			continue;
		process->last_signal = descendants->sweep.number;
		signal_process(descendants, &(struct proc_process){.pid = process->pid}, roster);
	}
	return is_searching;
}

void descendants_release(struct descendants *descendants)
{
	hidden_release(&descendants->hidden);
}
