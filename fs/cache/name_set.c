#include "fs/cache/name_set.h"

#include <stdlib.h>
#include <string.h>

#include "fs/cache/cache_impl.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

/* Each lookup that has to ask the server pays for fetching a list of this many names. */
enum { NAMES_PER_LOOKUP = 1000 };

struct listed {
	struct map_entry by_name;
	char name[];
};

static void add(struct cache *cache, struct name_set *set, struct bytes name)
{
	size_t size = bytes_size(name);
	struct listed *listed = mem_zalloc(sizeof(*listed) + size + 1);

	memcpy(listed->name, name.data, size);
	map_insert(&set->names, &listed->by_name, bytes_of(listed->name, size));
	set->size += sizeof(*listed) + size;
	cache->size += sizeof(*listed) + size;
}

static void discard(struct cache *cache, struct name_set *set, struct map_entry *entry)
{
	size_t size = sizeof(struct listed) + bytes_size(map_entry_key(entry));

	set->size -= size;
	cache->size -= size;
	map_remove(&set->names, entry);
	free(map_item(entry, struct listed, by_name));
}

void name_set_drop(struct cache *cache, struct znode *dir)
{
	if (!dir->listing.names)
		return;
	map_for_each (&dir->listing.names->names, at)
		discard(cache, dir->listing.names, at);
	map_release(&dir->listing.names->names);
	free(dir->listing.names);
	dir->listing.names = NULL;
}

/* A set that fills the cache would be evicted at once, and built again for each lookup. */
static bool fits(const struct cache *cache, const struct znode *dir)
{
	size_t count = (size_t)dir->stat.num_children;

	return count <= NAME_SET_COUNT_MAX &&
	       count * (sizeof(struct listed) + dir->list.mean_name_size) <=
		       cache->unpinned_max / 2;
}

struct name_set *name_set_of(struct cache *cache, struct znode *dir)
{
	const unsigned parts = ZNODE_STAT | ZNODE_CHILDREN;
	struct name_set *set;
	struct bytes name;

	if (dir->listing.names || (dir->known & parts) != parts || !fits(cache, dir))
		return dir->listing.names;
	set = mem_alloc(sizeof(*set));
	*set = (struct name_set){.czxid = dir->stat.czxid,
				 .cversion = (uint32_t)dir->stat.cversion,
				 .seen_at_delete = -1};
	map_init(&set->names);
	for (size_t at = 0; jute_strings_next(&dir->children, &at, &name);) {
		if (bytes_size(name) > 0 && !map_find(&set->names, name))
			add(cache, set, name);
	}
	dir->listing.names = set;
	lru_make_newest(cache, dir);
	dir->listing.miss_count = 0;
	return set;
}

bool name_set_has(const struct name_set *set, struct bytes path)
{
	return map_find(&set->names, zk_path_name(path)) != NULL;
}

bool name_set_is_due(const struct cache *cache, struct znode *dir)
{
	return fits(cache, dir) &&
	       ++dir->listing.miss_count > (unsigned)dir->stat.num_children / NAMES_PER_LOOKUP;
}

void name_set_check(struct cache *cache, struct znode *dir)
{
	const struct name_set *set = dir->listing.names;

	if (set &&
	    (set->czxid != dir->stat.czxid || set->cversion != (uint32_t)dir->stat.cversion ||
	     set->names.count != (size_t)dir->stat.num_children))
		name_set_drop(cache, dir);
}

void name_set_change(struct cache *cache, struct znode *dir, struct bytes path, bool exists)
{
	struct name_set *set = dir->listing.names;

	if (!set || name_set_has(set, path) == exists)
		return;
	set->cversion++;
	if (!exists) {
		discard(cache, set, map_find(&set->names, zk_path_name(path)));
		set->seen_at_delete = cache->now.last_zxid;
	} else if (set->names.count < NAME_SET_COUNT_MAX) {
		add(cache, set, zk_path_name(path));
	} else {
		name_set_drop(cache, dir);
	}
}
