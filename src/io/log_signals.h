#ifndef IO_LOG_SIGNALS_H
#define IO_LOG_SIGNALS_H

#include "src/io/loop.h"

/*
 * SIGUSR1 makes the log one level more verbose, and SIGUSR2 one level less. The kernel lets only
 * the process's own user and root send them.
 */
struct log_signals {
	uv_signal_t handles[2];
	void (*on_change)(void *data); /* may be NULL */
	void *data;
};

/* First in main: these signals would kill a process that is still starting. */
void log_signals_ignore(void);

/* The handles do not keep the loop running. */
void log_signals_watch(struct log_signals *signals, struct loop *loop);
void log_signals_close(struct log_signals *signals);

#endif
