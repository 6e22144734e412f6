/*
 * A walk finds a deletion by the live node, or by the directory's old list. A znode that is newer
 * than that list, and whose inode the kernel has forgotten, has neither. So its path is kept here.
 */
#include <stdlib.h>
#include <string.h>

#include "fs/events/compare_impl.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

struct unlisted {
	struct map_entry by_path;
	zxid_t czxid;
	char path[];
};

static void drop(struct compare *compare, struct map_entry *entry)
{
	map_remove(&compare->forgotten, entry);
	free(map_item(entry, struct unlisted, by_path));
}

static void drop_path(struct compare *compare, struct bytes path)
{
	struct map_entry *entry = map_find(&compare->forgotten, path);

	if (entry)
		drop(compare, entry);
}

void compare_release_forgotten(struct compare *compare)
{
	map_for_each (&compare->forgotten, at)
		drop(compare, at);
	map_release(&compare->forgotten);
}

/* A list that was kept for a comparison, or read during one, may lack a name that watchers know. */
static bool is_listed(const struct compare *compare, struct bytes path, zxid_t czxid)
{
	const struct znode *dir = znode_peek(fs_cache(compare->fs), zk_path_parent(path));

	return dir && dir->list.memory && czxid <= dir->list.pzxid &&
	       !map_find(&compare->old_lists, zk_path_parent(path)) &&
	       (compare->phase == COMPARE_COMPLETE || dir->list.pzxid <= compare->seen_zxid);
}

static void add(struct compare *compare, struct bytes path, zxid_t czxid)
{
	struct unlisted *forgotten;

	drop_path(compare, path);
	if (is_listed(compare, path, czxid))
		return;
	if (compare->forgotten.count >= COMPARE_NOTES_MAX)
		drop(compare, map_first(&compare->forgotten));
	forgotten = mem_zalloc(sizeof(*forgotten) + bytes_size(path) + 1);
	forgotten->czxid = czxid;
	memcpy(forgotten->path, path.data, bytes_size(path));
	map_insert(&compare->forgotten, &forgotten->by_path, bytes_of_text(forgotten->path));
}

void compare_take_forgotten(struct compare *compare)
{
	struct node_record *record;

	while ((record = node_next_record(&compare->fs->nodes->free_records))) {
		add(compare, bytes_of_text(record->path), record->czxid);
		free(record);
	}
}

void compare_drop_forgotten(struct compare *compare, struct bytes path)
{
	compare_take_forgotten(compare);
	drop_path(compare, path);
}

void compare_add_forgotten(struct compare *compare)
{
	map_for_each (&compare->forgotten, at) {
		const struct unlisted *forgotten = map_item(at, struct unlisted, by_path);
		struct bytes path = bytes_of_text(forgotten->path);
		struct compare_item *item;

		/* Nobody watches the directory, or another way leads to the name. */
		if (!node_of_path_live(compare->fs->nodes, zk_path_parent(path)) ||
		    node_of_path_live(compare->fs->nodes, path) ||
		    is_listed(compare, path, forgotten->czxid)) {
			drop(compare, at);
			continue;
		}
		item = compare_add(compare, path);
		item->is_name = item->was_known = true;
		item->czxid = forgotten->czxid;
	}
}
