#include "replica/system/memory_watch.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/thread.h"

enum { INTERVAL_S = 1 };

/* The thread frees it once is_closed is set. */
struct memory_watch {
	atomic_bool is_closed;
	/* The fields below belong to the thread while this is false, and otherwise to the loop. */
	atomic_bool has_reading;
	int error;
	struct memory_limits limits;
};

static void *run(void *data)
{
	struct memory_watch *watch = data;

	thread_run_in_background();
	while (!atomic_load(&watch->is_closed)) {
		if (!atomic_load(&watch->has_reading)) {
			watch->error = memory_limit_read("", &watch->limits);
			atomic_store(&watch->has_reading, true);
		}
		(void)sleep(INTERVAL_S); /* the thread gets no signals */
	}
	free(watch);
	return NULL;
}

int memory_watch_new(struct memory_watch **ret_watch)
{
	struct memory_watch *watch = mem_zalloc(sizeof(*watch));
	pthread_t thread;
	int error = thread_start(&thread, run, watch);

	if (error) {
		free(watch);
		return error;
	}
	(void)pthread_setname_np(thread, "memory-watch"); /* only for ps(1) */
	ASSERT(pthread_detach(thread) == 0);
	*ret_watch = watch;
	return 0;
}

void memory_watch_free(struct memory_watch *watch)
{
	if (watch)
		atomic_store(&watch->is_closed, true);
}

int memory_watch_take(struct memory_watch *watch, struct memory_limits *ret_limits)
{
	int error;

	if (!atomic_load(&watch->has_reading))
		return -EAGAIN;
	error = watch->error;
	if (!error)
		*ret_limits = watch->limits;
	atomic_store(&watch->has_reading, false);
	return error;
}
