#include "fs/host/process.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/proc.h"
#include "src/base/text.h"

/* Space for the first lines: Name (at most 64 escaped bytes), Umask, State, Tgid, PPid. */
enum { STATUS_SIZE = 512 };

enum { PARENT_THREADS_MAX = 64 };

struct process_path process_path(pid_t thread, const char *name)
{
	struct process_path path;

	(void)snprintf(path.text, sizeof(path.text), "/proc/%d/%s", (int)thread, name);
	return path;
}

long process_status_number(pid_t thread, const char *key)
{
	FILE *status = fopen(process_path(thread, "status").text, "re");
	long number = -1;
	char line[256];

	if (!status)
		return -1;
	while (number < 0 && fgets(line, sizeof(line), status))
		if (text_begins_with(line, key))
			number = strtol(line + strlen(key), NULL, 10);
	(void)fclose(status); /* it was only read */
	return number;
}

/* The text after "\nkey:\t", or NULL. */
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
	int fd = thread > 0 ? open(process_path(thread, "status").text, O_RDONLY | O_CLOEXEC) : -1;
	char status[STATUS_SIZE + 1];
	ssize_t size;

	if (fd < 0)
		return (struct process){.group = 0};
	size = read(fd, status, STATUS_SIZE);
	(void)close(fd); /* nothing was written */
	status[size > 0 ? size : 0] = '\0';
	return parse_status(status);
}

pid_t process_group_of_thread(pid_t thread)
{
	clockid_t clock;

	/* Only the id of a process has a process clock. */
	if (thread <= 0 || clock_getcpuclockid(thread, &clock) != 0)
		return process_of_thread(thread).group;
	return faccessat(AT_FDCWD, process_path(thread, "status").text, R_OK, 0) == 0 ? thread : 0;
}

bool process_has_thread(pid_t process, pid_t thread)
{
	char path[64];
	clockid_t clock;

	/* The ID may belong to a mere thread by now. */
	if (process <= 0 || clock_getcpuclockid(process, &clock) != 0)
		return false;
	(void)snprintf(path, sizeof(path), "/proc/%d/task/%d", (int)process, (int)thread);
	return faccessat(AT_FDCWD, path, R_OK, 0) == 0;
}

static void add_children_of_thread(struct process_list *list, pid_t process, long thread)
{
	size_t capacity = 0;
	char *word = NULL;
	char path[64];
	FILE *file;

	(void)snprintf(path, sizeof(path), "/proc/%d/task/%ld/children", (int)process, thread);
	file = fopen(path, "re");
	if (!file)
		return;
	while (getdelim(&word, &capacity, ' ', file) > 0) {
		list->ids = mem_realloc(list->ids, (list->count + 1) * sizeof(pid_t));
		list->ids[list->count++] = (pid_t)strtol(word, NULL, 10);
	}
	free(word);
	(void)fclose(file); /* it was only read */
}

void process_list_add_children(struct process_list *list, pid_t process)
{
	const struct dirent *entry;
	DIR *threads;

	threads = opendir(process_path(process, "task").text);
	if (!threads)
		return;
	for (int count = 0; count < PARENT_THREADS_MAX && (entry = readdir(threads));) {
		if (entry->d_name[0] == '.')
			continue;
		add_children_of_thread(list, process, strtol(entry->d_name, NULL, 10));
		count++;
	}
	(void)closedir(threads); /* it was only read */
}

bool process_list_has(const struct process_list *list, pid_t process)
{
	for (size_t i = 0; i < list->count; i++) {
		if (list->ids[i] == process)
			return true;
	}
	return false;
}

bool process_is_named(pid_t thread, const char *name)
{
	struct proc_process process;

	return proc_read_process(thread, &process) && strcmp(process.name, name) == 0;
}

/* NSpid has our ID in each namespace, from that of /proc down to our own. */
bool process_ids_match_proc(void)
{
	FILE *file = fopen("/proc/self/status", "re");
	bool is_nested = false;
	size_t capacity = 0;
	char *line = NULL;

	if (!file)
		return false;
	while (getline(&line, &capacity, file) > 0)
		if (text_begins_with(line, "NSpid:"))
			is_nested = strchr(line, '\t') != strrchr(line, '\t');
	free(line);
	(void)fclose(file); /* it was only read */
	return !is_nested;
}

struct viewer viewer_resolve(const struct viewer *caller)
{
	struct viewer resolved = *caller;

	if (!resolved.process)
		resolved.process = process_group_of_thread(caller->thread);
	return resolved;
}

bool viewer_is_same_process(const struct viewer *resolved, const struct viewer *caller)
{
	if (resolved->thread == caller->thread)
		return caller->thread != 0;
	return resolved->process != 0 && resolved->process == viewer_resolve(caller).process;
}

/* ---- the opener of a file ---- */

enum { ANCESTORS_MAX = 1000 };

bool opener_has_ended(pid_t opener)
{
	struct process leader = process_of_thread(opener);

	/* Another process may have the id by now, but then as a thread of another group. */
	return leader.group != opener || leader.is_dead;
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
