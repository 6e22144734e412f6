#include "fs/past/past.h"

#include "fs/past/ask.h"
#include "fs/past/at.h"
#include "fs/past/latest_ask.h"
#include "fs/past/old.h"
#include "fs/past/since.h"
#include "src/base/mem.h"

enum { TICK_MS = 1000 };

static void on_tick(uv_timer_t *timer)
{
	struct past *past = timer->data;

	old_trim(past);
	since_look_again(past);
	if (list_is_empty(&past->kept) && list_is_empty(&past->streams))
		(void)uv_timer_stop(timer); /* it never fails */
}

void past_start_ticking(struct past *past)
{
	if (!uv_is_active((uv_handle_t *)&past->tick))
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
	(void)uv_timer_init(&fs->loop->uv, &past->tick); /* it never fails */
	past->tick.data = past;
	return past;
}

void past_free(struct past *past)
{
	if (!past)
		return;
	past->is_closing = true;
	ask_fail_all(past);
	latest_source_free(past->latest);
	since_free_all(past);
	at_free_handles(past);
	old_free_all(past);
	map_release(&past->by_id);
	map_release(&past->by_key);
	uv_close((uv_handle_t *)&past->tick, loop_free_data);
}
