#include "fs/session/herd.h"

#include <stdlib.h>

#include "fs/events/change.h"
#include "src/base/mem.h"
#include "src/io/loop.h"
#include "src/zk/name.h"

struct herd {
	struct fs *fs;
	struct map delayed; /* by path */
};

struct delayed {
	struct map_entry by_path;
	struct herd *herd;
	uv_timer_t timer;
	char *path;
};

static void delayed_free(struct delayed *delayed)
{
	map_remove(&delayed->herd->delayed, &delayed->by_path);
	free(delayed->path);
	uv_close((uv_handle_t *)&delayed->timer, loop_free_data);
}

static void on_due(uv_timer_t *timer)
{
	struct delayed *delayed = timer->data;
	struct fs *fs = delayed->herd->fs;
	struct bytes path = bytes_of_text(delayed->path);
	const struct znode *znode = znode_peek(fs_cache(fs), path);

	/* An access may have listed the file meanwhile. */
	if (!znode || !(znode->trust.armed & ZNODE_CHILD_WATCH))
		change_event(fs, ZK_EVENT_NODE_CHILDREN_CHANGED, path, -1);
	delayed_free(delayed);
}

static void delay(struct herd *herd, struct bytes path, uint64_t delay_ms)
{
	struct delayed *delayed;

	if (map_find(&herd->delayed, path))
		return;
	delayed = mem_zalloc(sizeof(*delayed));
	delayed->herd = herd;
	delayed->path = bytes_dup(path);
	map_insert(&herd->delayed, &delayed->by_path, bytes_of_text(delayed->path));
	(void)uv_timer_init(&herd->fs->loop->uv, &delayed->timer); /* never fails */
	delayed->timer.data = delayed;
	(void)uv_timer_start(&delayed->timer, on_due, delay_ms, 0); /* it has a callback */
}

/* By the last list, which may be outdated. It is 0 if that had a real child. */
static uint64_t count_waiters(const struct znode *znode)
{
	struct bytes name;

	if (!znode || znode->children.count < 2)
		return 0;
	for (size_t at = 0; jute_strings_next(&znode->children, &at, &name);)
		if (!name_is_contender(name))
			return 0;
	return (uint64_t)znode->children.count - 1;
}

bool herd_delays(struct herd *herd, enum zk_event_type type, struct bytes path)
{
	struct fs *fs = herd->fs;
	struct node *node;
	uint64_t waiter_count;

	if (type != ZK_EVENT_NODE_CHILDREN_CHANGED || !fs->cache->one_shot || bytes_is_null(path))
		return false;
	node = node_of_path_live(fs->nodes, path);
	waiter_count =
		node && node_is_dir(node) ? 0 : count_waiters(znode_peek(fs_cache(fs), path));
	if (waiter_count == 0)
		return false;
	znode_disarm(fs_cache(fs), path, ZNODE_CHILD_WATCH);
	if (node)
		change_outdate_node(fs, node);
	delay(herd, path, waiter_count * HERD_DELAY_PER_WAITER_MS);
	return true;
}

struct herd *herd_new(struct fs *fs)
{
	struct herd *herd = mem_zalloc(sizeof(*herd));

	herd->fs = fs;
	map_init(&herd->delayed);
	return herd;
}

void herd_free(struct herd *herd)
{
	map_for_each (&herd->delayed, at)
		delayed_free(map_item(at, struct delayed, by_path));
	map_release(&herd->delayed);
	free(herd);
}
