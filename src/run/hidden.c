#include "src/run/hidden.h"

#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/msec.h"
#include "src/base/proc.h"

enum { SLICE_MS = 5, BATCH_COUNT = 256 };

void hidden_add(struct hidden *hidden, pid_t pid)
{
	for (size_t i = 0; i < hidden->count; i++)
		if (hidden->processes[i].pid == pid)
			return;
	hidden->processes = mem_grow(hidden->processes, hidden->count, &hidden->capacity,
				     sizeof(*hidden->processes));
	hidden->processes[hidden->count++] = (struct hidden_process){.pid = pid};
}

/* The IDs of descendants follow this process's own, until they wrap around. */
void hidden_begin_search(struct hidden *hidden)
{
	size_t kept_count = 0;

	if (hidden->untried_count > 0)
		return;
	for (size_t i = 0; i < hidden->count; i++)
		if (getsid(hidden->processes[i].pid) >= 0)
			hidden->processes[kept_count++] = hidden->processes[i];
	hidden->count = kept_count;
	hidden->next_pid = getpid();
	hidden->pid_max = hidden->untried_count = proc_pid_max();
}

bool hidden_search(struct hidden *hidden)
{
	msec_t end_ms = msec_monotonic() + SLICE_MS;
	struct proc_process process;

	while (hidden->untried_count > 0) {
		pid_t pid = hidden->next_pid;

		if (getsid(pid) >= 0 && !proc_read_process(pid, &process))
			hidden_add(hidden, pid);
		hidden->next_pid = pid % hidden->pid_max + 1;
		if (--hidden->untried_count % BATCH_COUNT == 0 && msec_monotonic() >= end_ms)
			break;
	}
	return hidden->untried_count > 0;
}

bool hidden_is_child(pid_t pid)
{
	siginfo_t info;

	return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

void hidden_release(struct hidden *hidden)
{
	free(hidden->processes);
}
