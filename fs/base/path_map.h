#ifndef FS_PATH_MAP_H
#define FS_PATH_MAP_H

#include <stdlib.h>

#include "src/base/map.h"
#include "src/base/mem.h"

/* A map that owns its items. Each is one block: a struct that begins with its entry, and a path. */

static inline void *path_map_find(const struct map *map, struct bytes path)
{
	return map_find(map, path);
}

/* Add a zeroed item of that size. The key of its entry is a copy of path. */
static inline void *path_map_add(struct map *map, struct bytes path, size_t size)
{
	char *item = mem_zalloc(size + bytes_size(path));

	memcpy(item + size, path.data, bytes_size(path)); /* NOLINT(*NonNullParamChecker) */
	map_insert(map, (void *)item, bytes_of(item + size, bytes_size(path)));
	return item;
}

/* NULL is fine. */
static inline void path_map_remove(struct map *map, void *item)
{
	if (item)
		map_remove(map, item);
	free(item);
}

/* Free all items and the table. The map can be used again. */
static inline void path_map_clear(struct map *map)
{
	map_for_each (map, at)
		path_map_remove(map, at);
	map_release(map);
}

#endif
