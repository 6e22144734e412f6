#include "fs/inode/forgotten.h"

#include <string.h>

#include "fs/inode/node_impl.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/siphash.h"
#include "src/zk/path.h"

enum {
	SET_SIZE = 64,
	CACHE_BYTES_PER_RECORD = 1024,
	RECORD_COUNT_MIN = 32768, /* With half as many records, no set is likely to be full. */
	RECORD_COUNT_MAX = 262144,
};

static uint64_t key_of(uint64_t dir_nodeid, struct bytes path)
{
	const uint64_t hash_key[2] = {dir_nodeid};
	struct bytes name = zk_path_name(path);

	return siphash(hash_key, name.data, bytes_size(name)) >> 3;
}

static size_t set_count(struct node_table *nodes)
{
	int64_t record_count = nodes->cache->options->cache_size / CACHE_BYTES_PER_RECORD;

	record_count = number_min(number_max(record_count, RECORD_COUNT_MIN), RECORD_COUNT_MAX);
	return (size_t)record_count / SET_SIZE;
}

/* Its newest record comes first. */
static struct forgotten *set_of(struct node_table *nodes, uint64_t key)
{
	return &nodes->forgotten[key % set_count(nodes) * SET_SIZE];
}

void forgotten_add(struct node_table *nodes, const struct node_slot *slot, uint64_t dir_nodeid,
		   struct forgotten was)
{
	struct forgotten *set;
	size_t at = 0;

	if (!nodes->cache->options->inotify || was.czxid == 0)
		return;
	if (!nodes->cache->one_shot)
		node_add_record(&nodes->free_records, slot, was.czxid, 0, was.is_dir);
	if (dir_nodeid == 0)
		return;
	if (!nodes->forgotten)
		nodes->forgotten = mem_zalloc(set_count(nodes) * SET_SIZE * sizeof(*set));
	was.key = key_of(dir_nodeid, node_slot_path(slot));
	set = set_of(nodes, was.key);
	for (size_t i = 0; i < SET_SIZE; i++)
		if (set[i].key == was.key)
			set[i].czxid = 0;
	while (at < SET_SIZE - 1 && set[at].czxid != 0)
		at++;
	memmove(set + 1, set, at * sizeof(*set));
	*set = was;
}

struct forgotten *forgotten_find(struct node_table *nodes, uint64_t dir_nodeid, struct bytes path)
{
	uint64_t key = key_of(dir_nodeid, path);
	struct forgotten *set = nodes->forgotten ? set_of(nodes, key) : NULL;

	for (size_t i = 0; set && i < SET_SIZE; i++)
		if (set[i].czxid != 0 && set[i].key == key)
			return &set[i];
	return NULL;
}
