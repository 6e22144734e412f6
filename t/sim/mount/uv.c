/*
 * The part of libuv that the mount and the client use, for the one loop of a simulated process. A
 * turn has the phases of libuv's, and takes no time.
 */
#include <poll.h>
#include <stdlib.h>
#include <uv.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "t/sim/mount/process.h"

/* What libuv keeps in the private fields of a handle. */
struct watched {
	struct list link;
	uv_handle_t *handle;
	bool is_active;
	bool is_closing;
	union {
		uv_timer_cb timer;
		uv_idle_cb idle;
		uv_prepare_cb prepare;
		uv_check_cb check;
		uv_poll_cb poll;
		uv_signal_cb signal;
		uv_close_cb close;
	} on;
	uint64_t due_ms, repeat_ms, order; /* of a timer */
	int number;                        /* the descriptor or the signal */
};

/* ---- handles ---- */

/* NULL once it is closed. */
static struct watched *watched_of(const void *handle)
{
	return ((const uv_handle_t *)handle)->u.reserved[0];
}

static int add_handle(uv_loop_t *loop, void *handle, uv_handle_type type)
{
	struct watched *watched = mem_zalloc(sizeof(*watched));

	watched->handle = handle;
	watched->handle->loop = loop;
	watched->handle->type = type;
	watched->handle->u.reserved[0] = watched;
	list_init(&watched->link);
	list_append(&sim_process_current()->handles, &watched->link);
	return 0;
}

static struct watched *start(void *handle)
{
	ASSERT(!uv_is_closing(handle));
	watched_of(handle)->is_active = true;
	return watched_of(handle);
}

static int stop(void *handle)
{
	if (watched_of(handle))
		watched_of(handle)->is_active = false;
	return 0;
}

int uv_is_active(const uv_handle_t *handle)
{
	return watched_of(handle) && watched_of(handle)->is_active;
}

int uv_is_closing(const uv_handle_t *handle)
{
	return !watched_of(handle) || watched_of(handle)->is_closing;
}

void uv_close(uv_handle_t *handle, uv_close_cb on_closed)
{
	struct watched *watched = watched_of(handle);

	ASSERT(!uv_is_closing(handle));
	watched->is_active = false;
	watched->is_closing = true;
	watched->on.close = on_closed;
	handle->loop->closing_handles = handle;
}

/* A simulated loop blocks even if nothing is alive. */
void uv_unref(uv_handle_t *handle)
{
}

int uv_timer_init(uv_loop_t *loop, uv_timer_t *timer)
{
	return add_handle(loop, timer, UV_TIMER);
}

int uv_timer_start(uv_timer_t *timer, uv_timer_cb on_due, uint64_t ms, uint64_t repeat_ms)
{
	struct watched *watched;

	if (uv_is_closing((uv_handle_t *)timer))
		return UV_EINVAL;
	watched = start(timer);
	watched->on.timer = on_due;
	watched->due_ms = timer->loop->time + (ms < INT32_MAX ? ms : INT32_MAX);
	watched->repeat_ms = repeat_ms;
	watched->order = sim_process_current()->timer_count++;
	return 0;
}

int uv_timer_stop(uv_timer_t *timer)
{
	return stop(timer);
}

int uv_idle_init(uv_loop_t *loop, uv_idle_t *idle)
{
	return add_handle(loop, idle, UV_IDLE);
}

int uv_idle_start(uv_idle_t *idle, uv_idle_cb on_turn)
{
	start(idle)->on.idle = on_turn;
	return 0;
}

int uv_idle_stop(uv_idle_t *idle)
{
	return stop(idle);
}

int uv_prepare_init(uv_loop_t *loop, uv_prepare_t *prepare)
{
	return add_handle(loop, prepare, UV_PREPARE);
}

int uv_prepare_start(uv_prepare_t *prepare, uv_prepare_cb on_turn)
{
	start(prepare)->on.prepare = on_turn;
	return 0;
}

int uv_check_init(uv_loop_t *loop, uv_check_t *check)
{
	return add_handle(loop, check, UV_CHECK);
}

int uv_check_start(uv_check_t *check, uv_check_cb on_turn)
{
	start(check)->on.check = on_turn;
	return 0;
}

int uv_poll_init(uv_loop_t *loop, uv_poll_t *poll, int fd)
{
	int error = add_handle(loop, poll, UV_POLL);

	watched_of(poll)->number = fd;
	return error;
}

/* The descriptor is a real one. Whoever makes it readable also wakes the process. */
int uv_poll_start(uv_poll_t *poll, int events, uv_poll_cb on_readable)
{
	ASSERT(events == UV_READABLE);
	start(poll)->on.poll = on_readable;
	return 0;
}

int uv_poll_stop(uv_poll_t *poll)
{
	return stop(poll);
}

int uv_signal_init(uv_loop_t *loop, uv_signal_t *signal)
{
	return add_handle(loop, signal, UV_SIGNAL);
}

int uv_signal_start(uv_signal_t *signal, uv_signal_cb on_signal, int number)
{
	start(signal)->on.signal = on_signal;
	watched_of(signal)->number = number;
	return 0;
}

static void end_work(uv_handle_t *handle)
{
	uv_work_t *work = handle->data;

	free(handle);
	work->after_work_cb(work, 0);
}

/* The work itself is skipped: it would save lost drafts on the real disk. */
int uv_queue_work(uv_loop_t *loop, uv_work_t *work, uv_work_cb run, uv_after_work_cb on_done)
{
	uv_handle_t *handle = mem_zalloc(sizeof(*handle));
	int error = add_handle(loop, handle, UV_HANDLE);

	work->after_work_cb = on_done;
	handle->data = work;
	uv_close(handle, end_work);
	return error;
}

/* ---- the phases of a turn ---- */

static bool is_active(const struct watched *watched, uv_handle_type type)
{
	return watched->is_active && watched->handle->type == type;
}

static struct watched *first_timer(const struct sim_process *process)
{
	struct watched *first = NULL;

	list_for_each (&process->handles, at) {
		struct watched *timer = list_item(at, struct watched, link);

		if (is_active(timer, UV_TIMER) &&
		    (!first || timer->due_ms < first->due_ms ||
		     (timer->due_ms == first->due_ms && timer->order < first->order)))
			first = timer;
	}
	return first;
}

static void run_timers(struct sim_process *process, uv_loop_t *loop)
{
	struct watched *due;

	uv_update_time(loop);
	while ((due = first_timer(process)) && due->due_ms <= loop->time) {
		uv_timer_t *timer = (uv_timer_t *)due->handle;

		due->is_active = false;
		if (due->repeat_ms > 0)
			(void)uv_timer_start(timer, due->on.timer, due->repeat_ms, due->repeat_ms);
		due->on.timer(timer);
	}
}

/* The youngest handle runs first, as in libuv. */
static void run_phase(struct sim_process *process, uv_handle_type type)
{
	for (struct list *at = process->handles.prev; at != &process->handles; at = at->prev) {
		struct watched *watched = list_item(at, struct watched, link);

		if (!is_active(watched, type))
			continue;
		if (type == UV_IDLE)
			watched->on.idle((uv_idle_t *)watched->handle);
		else if (type == UV_PREPARE)
			watched->on.prepare((uv_prepare_t *)watched->handle);
		else
			watched->on.check((uv_check_t *)watched->handle);
	}
}

static bool is_readable(const struct watched *watched)
{
	return is_active(watched, UV_POLL) &&
	       poll(&(struct pollfd){.fd = watched->number, .events = POLLIN}, 1, 0) > 0;
}

static bool has_work(const struct sim_process *process, const uv_loop_t *loop)
{
	list_for_each (&process->handles, at) {
		const struct watched *watched = list_item(at, struct watched, link);

		if (is_active(watched, UV_IDLE) || is_readable(watched))
			return true;
	}
	return loop->stop_flag || loop->closing_handles || sim_conn_is_ready(&process->conn);
}

static void wait_for_input(struct sim_process *process, uv_loop_t *loop, bool may_block)
{
	const struct sim_world *world = process->task.world;
	const struct watched *timer = first_timer(process);
	int64_t left_us = timer ? (int64_t)timer->due_ms * 1000 - sim_process_clock_us(world) : 0;

	if (process->on_turn_end)
		process->on_turn_end(process);
	if (!may_block || has_work(process, loop))
		sim_task_block(world->now_us + SIM_WAKE_US);
	else
		sim_task_block(timer ? world->now_us + number_max(left_us, SIM_WAKE_US)
				     : SIM_NEVER);
	uv_update_time(loop);
}

static void run_descriptors(struct sim_process *process)
{
	list_for_each (&process->handles, at) {
		struct watched *watched = list_item(at, struct watched, link);

		if (is_readable(watched))
			watched->on.poll((uv_poll_t *)watched->handle, 0, UV_READABLE);
		else if (is_active(watched, UV_SIGNAL) && watched->number == process->signal)
			watched->on.signal((uv_signal_t *)watched->handle, process->signal);
	}
	process->signal = 0;
}

/* epoll reports descriptors in no particular order. The clock decides, so no chance is used up. */
static void take_input(struct sim_process *process)
{
	bool is_server_first = process->task.world->now_us % 2 == 0;

	if (is_server_first)
		sim_conn_deliver(process);
	run_descriptors(process);
	if (!is_server_first)
		sim_conn_deliver(process);
}

static void finish_closing(struct sim_process *process, uv_loop_t *loop)
{
	loop->closing_handles = NULL;
	list_for_each_safe (&process->handles, at) {
		struct watched *watched = list_item(at, struct watched, link);

		if (!watched->is_closing)
			continue;
		list_remove(at);
		watched->handle->u.reserved[0] = NULL;
		if (watched->on.close)
			watched->on.close(watched->handle);
		free(watched);
	}
}

/* ---- the loop ---- */

int uv_loop_init(uv_loop_t *loop)
{
	*loop = (uv_loop_t){0};
	uv_update_time(loop);
	return 0;
}

int uv_loop_close(uv_loop_t *loop)
{
	return list_is_empty(&sim_process_current()->handles) ? 0 : UV_EBUSY;
}

int uv_run(uv_loop_t *loop, uv_run_mode mode)
{
	struct sim_process *process = sim_process_current();

	while (!loop->stop_flag) {
		run_timers(process, loop);
		run_phase(process, UV_IDLE);
		run_phase(process, UV_PREPARE);
		wait_for_input(process, loop, mode != UV_RUN_NOWAIT);
		take_input(process);
		run_phase(process, UV_CHECK);
		finish_closing(process, loop);
		if (mode == UV_RUN_ONCE)
			run_timers(process, loop);
		if (mode != UV_RUN_DEFAULT)
			break;
	}
	loop->stop_flag = 0;
	return 1;
}

void uv_stop(uv_loop_t *loop)
{
	loop->stop_flag = 1;
}

uint64_t uv_now(const uv_loop_t *loop)
{
	return loop->time;
}

void uv_update_time(uv_loop_t *loop)
{
	loop->time = (uint64_t)sim_process_clock_us(sim_task_current()->world) / 1000;
}

void uv_sleep(unsigned ms)
{
	sim_task_sleep((int64_t)ms * 1000);
}
