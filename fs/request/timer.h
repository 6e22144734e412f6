#ifndef FS_TIMER_H
#define FS_TIMER_H

#include "fs/core/fs.h"
#include "src/base/mem.h"

/* libuv's calls for timers fail only for a closing timer, or without a callback. */
static inline void timer_init(uv_timer_t *timer, struct fs *fs, void *data)
{
	(void)uv_timer_init(&fs->loop->uv, timer);
	timer->data = data;
}

static inline void timer_start(uv_timer_t *timer, uv_timer_cb then, uint64_t ms)
{
	(void)uv_timer_start(timer, then, ms, 0);
}

/* A timer on the heap, for an owner that can't wait for the loop to close it. */
static inline uv_timer_t *timer_new(struct fs *fs, void *data)
{
	uv_timer_t *timer = mem_alloc(sizeof(*timer));

	timer_init(timer, fs, data);
	return timer;
}

/* Its callback does not run any more. NULL is fine. */
static inline void timer_free(uv_timer_t *timer)
{
	if (!timer)
		return;
	timer->data = timer;
	uv_close((uv_handle_t *)timer, loop_free_data);
}

#endif
