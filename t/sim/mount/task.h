#ifndef T_SIM_MOUNT_TASK_H
#define T_SIM_MOUNT_TASK_H

#include <stdint.h>
#include <ucontext.h>

#include "src/base/list.h"
#include "t/sim/world/world.h"

/*
 * A task is a function that can block in the world's time, so a system call or a whole daemon reads
 * as it does on a real machine. It has its own stack, but it is no thread: a timer of the world
 * resumes it, and it runs alone, and in no time, until it blocks again.
 */
struct sim_task {
	struct sim_world *world;
	const char *name; /* in the trace */
	struct prng chance;
	int64_t paused_until_us; /* It is not resumed earlier, as after SIGSTOP. */
	bool has_ended;

	void (*run)(struct sim_task *task);
	struct sim_timer timer;
	struct list link; /* in the queue in which it waits */
	ucontext_t context;
	void *stack;
};

#define SIM_NEVER INT64_MAX

void sim_task_start(struct sim_task *task, struct sim_world *world, const char *name, uint64_t seed,
		    void (*run)(struct sim_task *task));
/* The task must have ended. */
void sim_task_release(struct sim_task *task);

/* NULL between tasks. */
struct sim_task *sim_task_current(void);

/* These block the current task: until a time or a wake-up, for a time, or until a wake-up. */
void sim_task_block(int64_t until_us);
void sim_task_sleep(int64_t us);
void sim_task_wait_in(struct list *queue);

/* A task that is woken runs a moment later. */
enum { SIM_WAKE_US = 20 };
void sim_task_wake(struct sim_task *task);
void sim_task_wake_all(struct list *queue);

#endif
