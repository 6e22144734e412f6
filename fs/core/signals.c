#include "fs/core/signals.h"

#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
	char path[64];
	FILE *status;

	(void)snprintf(path, sizeof(path), "/proc/%d/status", (int)thread);
	status = fopen(path, "re");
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
