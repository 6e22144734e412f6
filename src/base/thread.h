#ifndef BASE_THREAD_H
#define BASE_THREAD_H

#include <pthread.h>
#include <sched.h>
#include <signal.h>

#include "src/base/assert.h"

/* The thread blocks all signals, which are meant for the loop. 0 or a negative errno. */
static inline int thread_start(pthread_t *ret_thread, void *(*run)(void *data), void *data)
{
	sigset_t all, before;
	int error;

	ASSERT(sigfillset(&all) == 0);
	ASSERT(pthread_sigmask(SIG_SETMASK, &all, &before) == 0);
	error = pthread_create(ret_thread, NULL, run, data);
	ASSERT(pthread_sigmask(SIG_SETMASK, &before, NULL) == 0);
	return -error;
}

/* The calling thread keeps its share of the CPU, but no longer preempts others when it wakes. */
static inline void thread_run_in_background(void)
{
	struct sched_param parameter;
	int policy;

	/* A policy that the operator has chosen stays. After a failure the thread works as before.
	 */
	if (pthread_getschedparam(pthread_self(), &policy, &parameter) == 0 &&
	    policy == SCHED_OTHER)
		(void)pthread_setschedparam(pthread_self(), SCHED_BATCH, &parameter);
}

#endif
