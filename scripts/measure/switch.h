#ifndef MEASURE_SWITCH_H
#define MEASURE_SWITCH_H

/*
 * switches.py includes this header in its copy of a C file. Two environment variables control it:
 *
 *	CONDITION_OFF=FILE#INDEX   disables that condition.
 *	CONDITION_LOG=PATH         lists the switches that would have changed a value in this run.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool condition_look_up(int index)
{
	const char *off = getenv("CONDITION_OFF");
	const char *path = getenv("CONDITION_LOG");
	char setting[sizeof(CONDITION_FILE) + 16];
	int saved_errno = errno;

	(void)snprintf(setting, sizeof(setting), "%s#%d", CONDITION_FILE, index); /* It fits. */
	if (path) {
		FILE *log = fopen(path, "a");

		if (!log || fprintf(log, "%s\n", setting) < 0 || fclose(log) != 0)
			abort();
	}
	errno = saved_errno;
	return off && strcmp(off, setting) == 0;
}

static inline bool condition_switch(int index, bool forced, bool actual)
{
	static bool is_known[CONDITION_COUNT];
	static bool is_off[CONDITION_COUNT];

	if (actual != forced && !is_known[index]) {
		is_known[index] = true;
		is_off[index] = condition_look_up(index);
	}
	return is_off[index] ? forced : actual;
}

#endif
