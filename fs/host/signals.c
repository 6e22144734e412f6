#include "fs/host/signals.h"

#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "fs/host/process.h"

static uint64_t bit_of(int number)
{
	return UINT64_C(1) << (number - 1);
}

/* Without a handler, these signals are ignored or stop the process. */
static uint64_t harmless_signals(void)
{
	return bit_of(SIGCHLD) | bit_of(SIGCONT) | bit_of(SIGURG) | bit_of(SIGWINCH) |
	       bit_of(SIGSTOP) | bit_of(SIGTSTP) | bit_of(SIGTTIN) | bit_of(SIGTTOU);
}

/* The set of signals in a line of /proc/TID/status; empty if the line has another key. */
static uint64_t set_of(const char *line, const char *key)
{
	return strncmp(line, key, strlen(key)) == 0 ? strtoull(line + strlen(key), NULL, 16) : 0;
}

bool signals_are_fatal(pid_t thread)
{
	uint64_t pending = 0;
	uint64_t harmless = harmless_signals();
	char line[256];
	FILE *status = fopen(process_path(thread, "status").text, "re");

	if (!status)
		return false;
	while (fgets(line, sizeof(line), status)) {
		pending |= set_of(line, "SigPnd:") | set_of(line, "ShdPnd:");
		harmless |=
			set_of(line, "SigBlk:") | set_of(line, "SigIgn:") | set_of(line, "SigCgt:");
	}
	(void)fclose(status); /* nothing was written */
	return (pending & ~harmless) != 0;
}

/* A thread gives up its memory before its files. Unlike status, stat can wait for an execve(2). */
static bool has_memory(pid_t thread)
{
	return process_status_number(thread, "VmSize:") >= 0;
}

/* The fields of /proc/TID/stat, as proc(5) numbers them. */
enum {
	FIELD_STATE = 3,
	FIELD_GROUP = 5,
	FIELD_FOREGROUND = 8,
	FIELD_THREADS = 20,
	FIELD_EXIT_CODE = 52,
};

/* The flag PF_SIGNALED would not do: exit(3) sets it in the other threads of a healthy process. */
struct death signals_death_of(pid_t thread)
{
	FILE *stat = has_memory(thread) ? NULL : fopen(process_path(thread, "stat").text, "re");
	long fields[FIELD_EXIT_CODE + 1];
	struct death death = {0};
	char line[2048];
	bool is_zombie;
	char *at;

	if (!stat)
		return death;
	line[fread(line, 1, sizeof(line) - 1, stat)] = '\0';
	(void)fclose(stat);      /* nothing was written */
	at = strrchr(line, ')'); /* the end of the name, which may have any characters */
	if (!at || strlen(at) < strlen(") Z"))
		return death;
	is_zombie = at[2] == 'Z' || at[2] == 'X';
	at += strlen(") Z");
	for (int i = FIELD_STATE + 1; i <= FIELD_EXIT_CODE; i++)
		fields[i] = strtol(at, &at, 10);
	if (!is_zombie || fields[FIELD_THREADS] > 1)
		death.signal = WTERMSIG((int)fields[FIELD_EXIT_CODE]);
	if (fields[FIELD_GROUP] == fields[FIELD_FOREGROUND])
		death.foreground = (pid_t)fields[FIELD_GROUP];
	return death;
}
