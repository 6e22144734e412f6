#include "fs/base/join.h"

#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

struct join {
	unsigned pending;
	int error;
	void (*then)(void *data, int error);
	void *data;
};

struct join *join_begin(void (*then)(void *data, int error), void *data)
{
	struct join *join = mem_alloc(sizeof(*join));

	*join = (struct join){.pending = 1, .then = then, .data = data};
	return join;
}

struct join *join_wait(struct join *join)
{
	join->pending++;
	return join;
}

/* If GCC inlines this, it ignores the count and warns of a use after free. */
__attribute__((noinline)) void join_done(void *data, int error)
{
	struct join *join = data;
	struct join done;

	ASSERT(join->pending > 0);
	if (!join->error)
		join->error = error;
	if (--join->pending > 0)
		return;
	done = *join;
	free(join);
	if (done.then)
		done.then(done.data, done.error);
}

void join_end(struct join *join)
{
	join_done(join, 0);
}

struct waiter {
	struct list link;
	void (*then)(void *data, int error);
	void *data;
};

void waiters_add(struct list *waiters, void (*then)(void *data, int error), void *data)
{
	struct waiter *waiter = mem_alloc(sizeof(*waiter));

	*waiter = (struct waiter){.then = then, .data = data};
	list_append(waiters, &waiter->link);
}

void waiters_wake(struct list *waiters, int error)
{
	while (!list_is_empty(waiters)) {
		struct waiter *first = list_item(waiters->next, struct waiter, link);
		struct waiter waiter = *first; /* NOLINT(clang-analyzer-unix.Malloc) */

		list_remove(&first->link);
		free(first);
		if (waiter.then)
			waiter.then(waiter.data, error);
	}
}
