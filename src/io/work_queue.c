#include "src/io/work_queue.h"

#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

struct work_queue {
	struct loop *loop;
	size_t running_max;
	size_t running_count;
	struct list waiting;
	struct loop_orphan orphan; /* registered while work is waiting */
};

static void start(struct work_queue *queue, struct work *work);

static void run(uv_work_t *request)
{
	struct work *work = request->data;

	work->run(work);
}

static void after_run(uv_work_t *request, int status)
{
	struct work *work = request->data;
	struct work_queue *queue = work->queue;
	struct list *next = list_first(&queue->waiting);

	queue->running_count--;
	if (next) {
		list_remove(next);
		start(queue, list_item(next, struct work, link));
		if (list_is_empty(&queue->waiting))
			loop_orphan_remove(&queue->orphan);
	}
	work->done(work, true);
}

static void start(struct work_queue *queue, struct work *work)
{
	queue->running_count++;
	work->request.data = work;
	/* libuv refuses only a missing function. */
	ASSERT(uv_queue_work(&queue->loop->uv, &work->request, run, after_run) == 0);
}

/* Work only waits while other work runs, so no done here is the last one. */
static void drop_waiting(struct loop_orphan *orphan)
{
	struct work_queue *queue = list_item(orphan, struct work_queue, orphan);
	struct list *link;

	while ((link = list_first(&queue->waiting))) {
		struct work *work = list_item(link, struct work, link);

		list_remove(link);
		work->done(work, false);
	}
}

void work_queue_add(struct work_queue *queue, struct work *work)
{
	work->queue = queue;
	if (queue->running_count < queue->running_max) {
		start(queue, work);
		return;
	}
	if (list_is_empty(&queue->waiting))
		loop_orphan_add(queue->loop, &queue->orphan);
	list_append(&queue->waiting, &work->link);
}

struct work_queue *work_queue_new(struct loop *loop, size_t running_max)
{
	struct work_queue *queue = mem_zalloc(sizeof(*queue));

	ASSERT(running_max > 0);
	queue->loop = loop;
	queue->running_max = running_max;
	list_init(&queue->waiting);
	loop_orphan_init(&queue->orphan, drop_waiting);
	return queue;
}

void work_queue_free(struct work_queue *queue)
{
	if (!queue)
		return;
	ASSERT(queue->running_count == 0);
	free(queue);
}
