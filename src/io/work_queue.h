#ifndef IO_WORK_QUEUE_H
#define IO_WORK_QUEUE_H

#include "src/base/list.h"
#include "src/io/loop.h"

/*
 * Blocking work that may use only a share of libuv's thread pool, so that a flood of it does not
 * delay the pool's other users. Work beyond the share waits here, in order.
 */
struct work_queue;

/* Embedded in its owner, who sets run and done. */
struct work {
	void (*run)(struct work *work); /* on a thread of the pool */
	/* On the loop. Work that is still waiting when the loop is released is done without run. */
	void (*done)(struct work *work, bool has_run);

	struct work_queue *queue;
	struct list link;
	uv_work_t request;
};

struct work_queue *work_queue_new(struct loop *loop, size_t running_max);
/* Takes NULL. All work must be done; the done of the last one may call this. */
void work_queue_free(struct work_queue *queue);

void work_queue_add(struct work_queue *queue, struct work *work);

#endif
