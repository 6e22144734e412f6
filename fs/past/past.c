#include "fs/past/past.h"

#include "fs/past/ask.h"
#include "fs/past/at.h"
#include "fs/past/latest_ask.h"
#include "fs/past/since.h"
#include "fs/request/timer.h"
#include "src/base/mem.h"

enum { TICK_MS = 1000 };

static bool is_in_use(const struct past *past)
{
	return !list_is_empty(&past->kept) || !list_is_empty(&past->streams);
}

static void on_tick(uv_timer_t *timer)
{
	struct past *past = timer->data;

	old_trim(past);
	since_look_again(past);
	if (!is_in_use(past))
		(void)uv_timer_stop(timer); /* it never fails */
}

static void on_turn(struct loop_hook *hook)
{
	struct past *past = list_item(hook, struct past, hook);

	if (past->event_count != past->fs->events.count) {
		past->event_count = past->fs->events.count;
		since_look_again(past);
	}
	if (is_in_use(past) && !uv_is_active((uv_handle_t *)&past->tick))
		(void)uv_timer_start(&past->tick, on_tick, TICK_MS, TICK_MS); /* it is open */
}

struct past *past_new(struct fs *fs)
{
	struct past *past = mem_zalloc(sizeof(*past));

	past->fs = fs;
	past->latest = latest_source_new(fs);
	map_init(&past->by_id);
	map_init(&past->by_key);
	past->nodeid_next = PAST_NODEID_FIRST;
	list_init(&past->kept);
	list_init(&past->askings);
	list_init(&past->streams);
	list_init(&past->opened);
	timer_init(&past->tick, fs, past);
	loop_hook_add(fs->loop, &past->hook, on_turn);
	return past;
}

void past_free(struct past *past)
{
	if (!past)
		return;
	past->is_closing = true;
	loop_hook_remove(&past->hook);
	ask_fail_all(past);
	latest_source_free(past->latest);
	since_free_all(past);
	at_free_handles(past);
	old_free_all(past);
	map_release(&past->by_id);
	map_release(&past->by_key);
	uv_close((uv_handle_t *)&past->tick, loop_free_data);
}
