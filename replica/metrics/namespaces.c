#include "replica/metrics/namespaces.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/zk/path.h"

static struct namespace_metrics *find_name(const struct map *namespaces, struct bytes name)
{
	struct map_entry *entry = map_find(namespaces, name);

	return entry ? map_item(entry, struct namespace_metrics, entry) : NULL;
}

static struct namespace_metrics *add_name(struct map *namespaces, struct bytes name)
{
	struct namespace_metrics *added = mem_zalloc(sizeof(*added));

	memcpy(added->name, name.data, bytes_size(name));
	map_insert(namespaces, &added->entry, bytes_of(added->name, bytes_size(name)));
	return added;
}

struct namespace_metrics *namespaces_find(struct map *namespaces, struct bytes path)
{
	struct bytes top = zk_path_top(path);
	struct namespace_metrics *found;
	struct bytes name;

	if (bytes_size(top) <= 1)
		return NULL;
	name = zk_path_name(top);
	if ((found = find_name(namespaces, name)))
		return found;
	if (namespaces->count < NAMESPACES_MAX && bytes_size(name) <= NAMESPACE_SIZE_MAX &&
	    zk_path_name_is_valid(name))
		return add_name(namespaces, name);
	name = bytes_of_text(NAMESPACE_OTHERS);
	found = find_name(namespaces, name);
	return found ? found : add_name(namespaces, name);
}

static void drop(struct map *namespaces, struct namespace_metrics *metrics)
{
	map_remove(namespaces, &metrics->entry);
	free(metrics);
}

static bool is_idle(const struct summary *summary)
{
	return summary_quantile(summary, 500) < 0;
}

void namespaces_turn(struct map *namespaces)
{
	bool is_full = namespaces->count >= NAMESPACES_MAX;

	map_for_each (namespaces, at) {
		struct namespace_metrics *metrics = map_item(at, struct namespace_metrics, entry);

		summary_turn(&metrics->reads);
		summary_turn(&metrics->writes);
		if (is_full && is_idle(&metrics->reads) && is_idle(&metrics->writes))
			drop(namespaces, metrics);
	}
}

void namespaces_clear(struct map *namespaces)
{
	map_for_each (namespaces, at)
		drop(namespaces, map_item(at, struct namespace_metrics, entry));
}
