#include "fs/file/opener.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* Room for the first lines: Name (at most 64 escaped bytes), Umask, State, Tgid, PPid. */
enum { STATUS_SIZE = 512, ANCESTORS_MAX = 1000 };

/* The text behind "\nkey:\t", or NULL. */
static const char *field(const char *status, const char *key)
{
	const char *found = strstr(status, key);

	return found ? found + strlen(key) : NULL;
}

static struct process parse_status(const char *status)
{
	const char *state = field(status, "\nState:\t");
	const char *group = field(status, "\nTgid:\t");
	const char *parent = field(status, "\nPPid:\t");

	if (!state || !group || !parent)
		return (struct process){.group = 0};
	return (struct process){
		.group = (pid_t)strtol(group, NULL, 10),
		.parent = (pid_t)strtol(parent, NULL, 10),
		.is_dead = *state == 'Z' || *state == 'X',
	};
}

struct process process_of_thread(pid_t thread)
{
	char path[64];
	char status[STATUS_SIZE + 1];
	ssize_t size;
	int fd;

	if (thread <= 0)
		return (struct process){.group = 0};
	(void)snprintf(path, sizeof(path), "/proc/%d/status", (int)thread);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return (struct process){.group = 0};
	size = read(fd, status, STATUS_SIZE);
	(void)close(fd); /* nothing was written */
	if (size <= 0)
		return (struct process){.group = 0};
	status[size] = '\0';
	return parse_status(status);
}

pid_t process_group_of_thread(pid_t thread)
{
	char path[64];
	clockid_t clock;

	/* Only the id of a process has a process clock. */
	if (thread <= 0 || clock_getcpuclockid(thread, &clock) != 0)
		return process_of_thread(thread).group;
	(void)snprintf(path, sizeof(path), "/proc/%d/status", (int)thread);
	return faccessat(AT_FDCWD, path, R_OK, 0) == 0 ? thread : 0;
}

bool opener_decides(pid_t opener, const struct process *caller, const struct process *leader)
{
	if (opener == 0 || caller->group == 0)
		return true;
	if (caller->group == opener)
		return true;
	/* Another process may have the id by now, but then as a thread of another group. */
	return leader->group != opener || leader->is_dead;
}

bool opener_flush_commits(pid_t opener, pid_t caller_thread)
{
	struct process caller;
	struct process leader;

	if (opener == 0 || caller_thread == opener)
		return true;
	caller = process_of_thread(caller_thread);
	if (caller.group == 0 || caller.group == opener)
		return true;
	leader = process_of_thread(opener);
	return opener_decides(opener, &caller, &leader);
}

bool opener_is_process_of(pid_t opener, pid_t thread)
{
	if (opener == 0 || thread <= 0)
		return false;
	return thread == opener || process_group_of_thread(thread) == opener;
}

bool opener_is_ancestor(pid_t opener, pid_t thread)
{
	pid_t at = thread;

	if (opener == 0 || thread <= 0)
		return false;
	/* No chain is that long; one that changes while it is read might have no end. */
	for (int i = 0; i < ANCESTORS_MAX; i++) {
		struct process process;

		if (at == opener)
			return i == 0 || opener != 1;
		process = process_of_thread(at);
		if (process.group == opener)
			return i == 0 || opener != 1;
		if (process.group == 0 || process.parent == 0)
			return false;
		at = process.parent;
	}
	return false;
}

bool opener_is_same_process(pid_t thread, pid_t other)
{
	pid_t group;

	if (thread <= 0 || other <= 0)
		return false;
	if (thread == other)
		return true;
	group = process_group_of_thread(thread);
	return group != 0 && group == process_group_of_thread(other);
}
