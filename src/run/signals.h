#ifndef RUN_SIGNALS_H
#define RUN_SIGNALS_H

#include <signal.h>

/* The kinds of signals that zkrun tells apart; see signal(7). */

/* Whether it asks a program to stop. SIGHUP usually asks for a reload. */
static inline bool signal_is_stop(int number)
{
	return number == SIGTERM || number == SIGINT || number == SIGQUIT;
}

static inline bool signal_suspends(int number)
{
	return number == SIGTSTP || number == SIGTTIN || number == SIGTTOU;
}

/* Whether its default action ends a process. */
static inline bool signal_is_fatal(int number)
{
	return !signal_suspends(number) && number != SIGCHLD && number != SIGCONT &&
	       number != SIGURG && number != SIGWINCH;
}

static inline bool signal_dumps_core(int number)
{
	return number == SIGQUIT || number == SIGILL || number == SIGTRAP || number == SIGABRT ||
	       number == SIGBUS || number == SIGFPE || number == SIGSEGV || number == SIGSYS ||
	       number == SIGXCPU || number == SIGXFSZ;
}

#endif
