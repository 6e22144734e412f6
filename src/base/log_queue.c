#include "src/base/log_queue.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/list.h"
#include "src/base/mem.h"
#include "src/base/msec.h"
#include "src/base/thread.h"

struct line {
	struct list link;
	void (*output)(int priority, const char *text);
	int priority;
	size_t size; /* It includes this struct. */
	char text[];
};

static struct {
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct list lines;
	_Atomic size_t size; /* It includes the line that is being written. */
	bool is_running;
	bool is_stalled;
} queue = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void lock(void)
{
	ASSERT(pthread_mutex_lock(&queue.lock) == 0);
}

static void unlock(void)
{
	ASSERT(pthread_mutex_unlock(&queue.lock) == 0);
}

static void wake(void)
{
	ASSERT(pthread_cond_broadcast(&queue.changed) == 0);
}

static void await_change(void)
{
	ASSERT(pthread_cond_wait(&queue.changed, &queue.lock) == 0);
}

/* The lock is held, except during the output. */
static void write_lines(void)
{
	struct list *first;

	while ((first = list_first(&queue.lines))) {
		struct line *line = list_item(first, struct line, link);

		list_remove(first);
		unlock();
		line->output(line->priority, line->text);
		lock();
		queue.size -= line->size;
		free(line);
	}
	queue.is_stalled = false;
	wake();
}

static void *run(void *data)
{
	lock();
	while (queue.is_running) {
		write_lines();
		await_change();
	}
	unlock();
	return NULL;
}

void log_queue_start(void)
{
	pthread_condattr_t monotonic;

	ASSERT(pthread_condattr_init(&monotonic) == 0);
	ASSERT(pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC) == 0);
	ASSERT(pthread_cond_init(&queue.changed, &monotonic) == 0);
	ASSERT(pthread_condattr_destroy(&monotonic) == 0);
	lock();
	list_init(&queue.lines);
	queue.is_running = thread_start(&queue.thread, run, NULL) == 0;
	unlock();
}

void log_queue_stop(void)
{
	if (!queue.is_running)
		return;
	lock();
	while (queue.size > 0)
		await_change();
	queue.is_running = false;
	wake();
	unlock();
	ASSERT(pthread_join(queue.thread, NULL) == 0);
}

void log_queue_add(int priority, const char *text, void (*output)(int priority, const char *text))
{
	size_t text_size = strlen(text) + 1;
	struct line *line;

	lock();
	while (queue.size > LOG_QUEUE_SIZE_MAX)
		await_change();
	if (!queue.is_running) {
		unlock();
		output(priority, text);
		return;
	}
	line = mem_alloc(sizeof(*line) + text_size);
	*line = (struct line){
		.output = output, .priority = priority, .size = sizeof(*line) + text_size};
	memcpy(line->text, text, text_size);
	list_append(&queue.lines, &line->link);
	queue.size += line->size;
	unlock();
	wake();
}

void log_queue_wait(void)
{
	struct timespec until;
	msec_t until_ms;

	if (queue.size == 0)
		return;
	until_ms = msec_monotonic() + LOG_QUEUE_PATIENCE_MS;
	until = (struct timespec){.tv_sec = until_ms / 1000, .tv_nsec = until_ms % 1000 * 1000000};
	lock();
	while (queue.size > 0 && !queue.is_stalled)
		if (pthread_cond_timedwait(&queue.changed, &queue.lock, &until) == ETIMEDOUT)
			queue.is_stalled = queue.size > 0;
	unlock();
}
