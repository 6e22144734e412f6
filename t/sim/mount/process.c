#include "t/sim/mount/process.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/random.h>

#include "src/base/assert.h"
#include "src/base/heap_trim.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/client/word.h"
#include "t/sim/replica/replica.h"

#define UPTIME_US INT64_C(1000000000)

void sim_process_start(struct sim_process *process, struct sim_net *net, int64_t node,
		       const char *name, uint64_t seed, void (*run)(struct sim_task *task))
{
	*process = (struct sim_process){.net = net, .node = node};
	list_init(&process->handles);
	sim_task_start(&process->task, net->world, name, seed, run);
	sim_conn_init(process);
}

void sim_process_release(struct sim_process *process)
{
	ASSERT(list_is_empty(&process->handles));
	sim_timer_stop(process->task.world, &process->breaker);
	sim_net_down(process->net, process->node, false);
	buf_release(&process->conn.input);
	sim_task_release(&process->task);
}

struct sim_process *sim_process_current(void)
{
	return list_item(sim_task_current(), struct sim_process, task);
}

void sim_process_signal(struct sim_process *process, int number)
{
	process->signal = number;
	sim_task_wake(&process->task);
}

int64_t sim_process_clock_us(const struct sim_world *world)
{
	return UPTIME_US + world->now_us;
}

/* ---- the system ---- */

SIM_REAL(clock_gettime);
SIM_WRAP(clock_gettime);
SIM_REAL(getrandom);
SIM_WRAP(getrandom);
SIM_WRAP(heap_trim_step);
SIM_WRAP(log_say);

int wrap_clock_gettime(clockid_t clock, struct timespec *ret_now)
{
	const struct sim_task *task = sim_task_current();
	int64_t us;

	if (!task)
		return real_clock_gettime(clock, ret_now);
	us = clock == CLOCK_REALTIME ? WHOLE_WALL_MS * 1000 + task->world->now_us
				     : sim_process_clock_us(task->world);
	*ret_now = (struct timespec){.tv_sec = us / 1000000, .tv_nsec = us % 1000000 * 1000};
	return 0;
}

ssize_t wrap_getrandom(void *bytes, size_t size, unsigned flags)
{
	struct sim_task *task = sim_task_current();

	if (!task)
		return real_getrandom(bytes, size, flags);
	for (size_t i = 0; i < size; i++)
		((uint8_t *)bytes)[i] = (uint8_t)prng_next(&task->chance);
	return (ssize_t)size;
}

/* Its turns would depend on the state of malloc, and so on earlier seeds. */
void wrap_heap_trim_step(struct heap_trim *trim, msec_t now_ms, size_t used_size)
{
}

/* The trace shows the log. The digest leaves it out, so a message can be reworded. */
void wrap_log_say(enum log_level level, const char *area, const char *format, ...)
{
	const struct sim_task *task = sim_task_current();
	va_list args;

	if (!task || !task->world->is_tracing)
		return;
	printf("%10.3f %s logs: %s: ", (double)task->world->now_us / 1000, task->name, area);
	va_start(args, format);
	vprintf(format, args);
	va_end(args);
	putchar('\n');
}

/* ---- four-letter words: the simulated servers refuse them ---- */

struct word_query {
	uv_timer_t timer;
	word_on_answer *on_answer;
	void *data;
};

SIM_WRAP(word_ask);
SIM_WRAP(word_cancel);

static void refuse_word(uv_timer_t *timer)
{
	struct word_query *query = timer->data;

	wrap_word_cancel(query);
	query->on_answer(-ECONNREFUSED, &(struct error){.text = "refused"}, query->data);
}

struct word_query *wrap_word_ask(struct loop *loop, const struct word_request *request,
				 struct buf *answer, word_on_answer *on_answer, void *data)
{
	struct word_query *query = mem_alloc(sizeof(*query));

	*query = (struct word_query){.timer.data = query, .on_answer = on_answer, .data = data};
	ASSERT(uv_timer_init(&loop->uv, &query->timer) == 0);
	ASSERT(uv_timer_start(&query->timer, refuse_word, 1, 0) == 0);
	return query;
}

void wrap_word_cancel(struct word_query *query)
{
	if (query)
		uv_close((uv_handle_t *)&query->timer, loop_free_data);
}
