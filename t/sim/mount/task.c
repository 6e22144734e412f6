#include "t/sim/mount/task.h"

#include <sys/mman.h>

#include "src/base/assert.h"

#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#include <sanitizer/common_interface_defs.h>
#define start_switch  __sanitizer_start_switch_fiber
#define finish_switch __sanitizer_finish_switch_fiber
#else
#define start_switch(saved, bottom, size)  ((void)(saved))
#define finish_switch(saved, bottom, size) ((void)(saved))
#endif

enum { STACK_SIZE = 1 << 20, GUARD_SIZE = 64 << 10 };

/* The replaced functions of libuv and libc have no argument that could lead to their task. */
static struct sim_task *current;
static ucontext_t world_context;

/* ---- switching ---- */

/* AddressSanitizer has to be told of each switch, and it warns of any use of swapcontext(3). */
static void switch_context(ucontext_t *from, const ucontext_t *to, bool will_return)
{
	volatile bool is_back = false;
	void *saved = NULL;

	ASSERT(getcontext(from) == 0);
	if (is_back) {
		finish_switch(saved, NULL, NULL);
		return;
	}
	is_back = true;
	start_switch(will_return ? &saved : NULL, to->uc_stack.ss_sp, to->uc_stack.ss_size);
	ASSERT(setcontext(to) == 0);
}

static void enter(void)
{
	finish_switch(NULL, (const void **)&world_context.uc_stack.ss_sp,
		      &world_context.uc_stack.ss_size);
	current->run(current);
	current->has_ended = true;
	switch_context(&current->context, &world_context, false);
}

static void resume(void *data)
{
	struct sim_task *task = data;

	if (task->world->now_us < task->paused_until_us) {
		sim_timer_set(task->world, &task->timer, task->paused_until_us);
		return;
	}
	ASSERT(!current);
	current = task;
	switch_context(&world_context, &task->context, true);
	current = NULL;
}

/* ---- life ---- */

void sim_task_start(struct sim_task *task, struct sim_world *world, const char *name, uint64_t seed,
		    void (*run)(struct sim_task *task))
{
	*task = (struct sim_task){.world = world, .name = name, .run = run};
	prng_init(&task->chance, seed);
	list_init(&task->link);
	task->stack = mmap(NULL, STACK_SIZE, PROT_READ | PROT_WRITE,
			   MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
	ASSERT(task->stack != MAP_FAILED);
	ASSERT(mprotect(task->stack, GUARD_SIZE, PROT_NONE) == 0);
	ASSERT(getcontext(&task->context) == 0);
	task->context.uc_stack = (stack_t){.ss_sp = task->stack, .ss_size = STACK_SIZE};
	makecontext(&task->context, enter, 0);
	sim_timer_init(&task->timer, resume, task);
	sim_task_wake(task);
}

void sim_task_release(struct sim_task *task)
{
	ASSERT(task->has_ended);
	sim_timer_stop(task->world, &task->timer);
	ASSERT(munmap(task->stack, STACK_SIZE) == 0);
}

struct sim_task *sim_task_current(void)
{
	return current;
}

/* ---- blocking ---- */

void sim_task_block(int64_t until_us)
{
	if (until_us != SIM_NEVER)
		sim_timer_set(current->world, &current->timer, until_us);
	switch_context(&current->context, &world_context, true);
}

void sim_task_sleep(int64_t us)
{
	int64_t until_us = current->world->now_us + us;

	while (current->world->now_us < until_us)
		sim_task_block(until_us);
}

void sim_task_wait_in(struct list *queue)
{
	list_append(queue, &current->link);
	sim_task_block(SIM_NEVER);
	list_remove(&current->link);
}

void sim_task_wake(struct sim_task *task)
{
	int64_t at_us = task->world->now_us + SIM_WAKE_US;

	if (task != current && !task->has_ended &&
	    (!sim_timer_is_set(&task->timer) || at_us < task->timer.entry.key))
		sim_timer_set(task->world, &task->timer, at_us);
}

void sim_task_wake_all(struct list *queue)
{
	list_for_each (queue, at)
		sim_task_wake(list_item(at, struct sim_task, link));
}
