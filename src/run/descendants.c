#include "src/run/descendants.h"

#include <dirent.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/run/proc.h"
#include "src/run/run.h"

struct process {
	pid_t pid;
	pid_t parent;
};

struct processes {
	struct process *items;
	size_t count;
	size_t capacity;
};

static struct processes list_processes(void)
{
	struct processes all = {0};
	DIR *dir = opendir("/proc");

	if (!dir)
		return all;
	for (const struct dirent *entry; (entry = readdir(dir));) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (pid <= 0)
			continue;
		all.items = mem_grow(all.items, all.count, &all.capacity, sizeof(*all.items));
		all.items[all.count++] = (struct process){pid, proc_parent_of(pid)};
	}
	closedir(dir);
	return all;
}

/* Move the children of a process after the first found_count items. Returns the new count. */
static size_t collect_children(struct processes *all, size_t found_count, pid_t parent)
{
	for (size_t i = found_count; i < all->count; i++) {
		struct process process = all->items[i];

		if (process.parent != parent)
			continue;
		all->items[i] = all->items[found_count];
		all->items[found_count++] = process;
	}
	return found_count;
}

static void signal_process(pid_t pid, int number)
{
	if (kill(pid, number) == 0)
		(void)kill(pid, SIGCONT); /* it may have ended */
}

bool descendants_exist(void)
{
	siginfo_t info;

	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

void descendants_signal(int number)
{
	struct processes all = list_processes();
	size_t count = collect_children(&all, 0, getpid());
	size_t reaper_count = 0;

	for (size_t i = 0; i < count; i++)
		count = collect_children(&all, count, all.items[i].pid);
	/*
	 * Parents come first, so that a script does not go on to its next command. But the reaper
	 * of a nested zkrun holds a lock for other processes, and is spared until they are gone.
	 */
	for (size_t i = 0; i < count; i++) {
		if (proc_has_name(all.items[i].pid, REAPER_NAME))
			all.items[reaper_count++] = all.items[i];
		else
			signal_process(all.items[i].pid, number);
	}
	for (size_t i = 0; i < reaper_count; i++)
		signal_process(all.items[i].pid, reaper_count == count ? number : SIGCONT);
	free(all.items);
}
