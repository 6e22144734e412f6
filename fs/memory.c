#include "fs/memory.h"

#include <malloc.h>
#include <stdlib.h>

#include "fs/core/inval.h"
#include "fs/events/compare.h"
#include "fs/past/past.h"
#include "src/base/heap_trim.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/client/client.h"

enum {
	/*
	 * Shares of the limit. Nodes may exceed theirs only while much is free: they leave holes in
	 * the heap, which the small parts of many later entries have to fill.
	 */
	PLENTY_SHARE = 2,
	NODES_SHARE = 16,
	RECENT_SHARE = 32,
	PINNED_SHARE = 2,
	CACHE_SHARE_MIN = 16,
	RECENT_COUNT_MIN = 16,
	SHRINK_SIZE_MIN = 64 << 10,
	WARNING_SHARE = 4,
	WARNING_SIZE_MIN = 4 << 20,
};

struct memory {
	struct fs *fs;
	uv_prepare_t before_wait;
	uv_timer_t wakeup; /* it only ends the wait */
	int handle_count;
	struct heap_trim trim;
	bool has_warned;
};

/*
 * One-shot watches are counted separately. They stay set when their znodes leave the cache, because
 * inotify must report the changes of every file in a watched directory.
 */
static size_t size_beside_cache(const struct fs *fs)
{
	return fs->nodes->size + fs->past->size + budget_size(&fs->budget) +
	       zk_client_watch_size(client_session(fs->client));
}

static size_t used_size(const struct fs *fs)
{
	return size_beside_cache(fs) + cache_cost(fs->cache);
}

static size_t excess_size(const struct fs *fs)
{
	return (size_t)number_max((int64_t)used_size(fs) - fs->options->cache_size, 0);
}

/* Why idle inodes stay, or NULL. */
static const char *pruning_off_reason(const struct fs *fs)
{
	if (!inval_can_prune(fs))
		return "it needs Linux 6.18";
	/* One-shot watches cover only what the kernel holds. */
	if (fs->cache->one_shot && !list_is_empty(&fs->events.audiences))
		return ".zkfs/events is open, with watch=nodes";
	return NULL;
}

static bool has_too_many_nodes(const struct fs *fs)
{
	return (int64_t)fs->nodes->size > fs->options->cache_size / NODES_SHARE &&
	       (int64_t)used_size(fs) > fs->options->cache_size / PLENTY_SHARE;
}

/* A few directories can pin long lists. Only pruning frees those. */
static bool pins_too_much(const struct fs *fs)
{
	return (int64_t)fs->cache->pinned_cost > fs->options->cache_size / PINNED_SHARE &&
	       !pruning_off_reason(fs);
}

/* The kernel caches no attributes of an idle node, so nodes age only when memory is needed. */
static size_t recent_count_max(const struct fs *fs)
{
	int64_t count = fs->options->cache_size / RECENT_SHARE / (int64_t)sizeof(struct node);

	if (pins_too_much(fs))
		return RECENT_COUNT_MIN;
	return has_too_many_nodes(fs) ? (size_t)number_max(count, RECENT_COUNT_MIN) : SIZE_MAX;
}

/* True: there is more to do. */
static bool shrink(struct fs *fs)
{
	int64_t limit = fs->options->cache_size;
	bool has_more = node_table_age(fs, recent_count_max(fs));
	size_t taken;

	if ((has_too_many_nodes(fs) || pins_too_much(fs)) && !pruning_off_reason(fs))
		has_more |= node_table_prune(fs);
	taken = size_beside_cache(fs) + fs->cache->pinned_cost;
	fs->cache->unpinned_max =
		(size_t)number_max(limit - (int64_t)taken, limit / CACHE_SHARE_MIN);
	return cache_shrink(fs_cache(fs)) || has_more;
}

static void warn_of_excess(struct memory *memory)
{
	const struct fs *fs = memory->fs;
	int64_t tolerated = number_max(fs->options->cache_size / WARNING_SHARE, WARNING_SIZE_MIN);
	const char *reason = pruning_off_reason(fs);

	if (excess_size(fs) == 0)
		memory->has_warned = false;
	if (memory->has_warned || (int64_t)excess_size(fs) < tolerated)
		return;
	memory->has_warned = true;
	log_warn("memory",
		 "%zu inodes, %zu watches and %zu MiB of open files make the mount exceed its "
		 "cache size by %zu MiB%s%s",
		 fs->nodes->by_id.count, zk_client_watch_count(client_session(fs->client)),
		 budget_size(&fs->budget) >> 20, excess_size(fs) >> 20,
		 reason ? "; pruning is off: " : "", reason ? reason : "");
}

static void on_turn(uv_prepare_t *before_wait)
{
	struct memory *memory = before_wait->data;
	struct fs *fs = memory->fs;
	msec_t now_ms = loop_now_ms(fs->loop);
	bool has_more = shrink(fs);

	compare_take_records(fs->events.compare);
	if (!has_more)
		warn_of_excess(memory);
	has_more |= inval_continue(fs);
	heap_trim_step(&memory->trim, now_ms, used_size(fs));
	/* The call fails only for a closed handle. */
	if (has_more || memory->trim.due_ms != INT64_MAX)
		(void)uv_timer_start(
			&memory->wakeup, loop_wake,
			has_more ? 0 : (uint64_t)msec_max(memory->trim.due_ms - now_ms, 0), 0);
}

void memory_print_status(const struct memory *memory, struct buf *buf)
{
	const struct fs *fs = memory->fs;
	const char *reason = pruning_off_reason(fs);

	buf_printf(buf, "cache_limit %zu\n", (size_t)fs->options->cache_size);
	buf_printf(buf, "cache_used %zu\n", used_size(fs));
	buf_printf(buf, "cache_excess %zu\n", excess_size(fs));
	buf_printf(buf, "pruning %s%s\n", reason ? "off: " : "on", reason ? reason : "");
}

struct memory *memory_new(struct fs *fs)
{
	struct memory *memory = mem_zalloc(sizeof(*memory));

#ifdef __GLIBC__
	/* Fast bins put off the merging of freed blocks, and then merge millions in one call. */
	(void)mallopt(M_MXFAST, 0);
#endif
	memory->fs = fs;
	heap_trim_init(&memory->trim, 0);
	/* The last few nodes of a deleted tree are scattered, and each keeps a whole slab. */
	memory->trim.shrink_size_min = SHRINK_SIZE_MIN;
	/* These calls fail only without a callback. */
	(void)uv_timer_init(&fs->loop->uv, &memory->wakeup);
	(void)uv_prepare_init(&fs->loop->uv, &memory->before_wait);
	(void)uv_prepare_start(&memory->before_wait, on_turn);
	memory->wakeup.data = memory->before_wait.data = memory;
	memory->handle_count = 2;
	return memory;
}

static void on_closed(uv_handle_t *handle)
{
	struct memory *memory = handle->data;

	if (--memory->handle_count == 0)
		free(memory);
}

void memory_free(struct memory *memory)
{
	heap_trim_release(&memory->trim);
	uv_close((uv_handle_t *)&memory->before_wait, on_closed);
	uv_close((uv_handle_t *)&memory->wakeup, on_closed);
}
