#ifndef METRICS_NAMESPACES_H
#define METRICS_NAMESPACES_H

#include "replica/metrics/summary.h"
#include "src/base/map.h"

/*
 * Apache's metrics for each namespace, which is its word for the first name of a path: the sizes of
 * reads and writes, and the writes that a quota has refused. A namespace that has been idle for all
 * windows of its summaries gives way to new ones. Namespaces beyond NAMESPACES_MAX, and those with
 * very long names, are counted together as NAMESPACE_OTHERS.
 */
enum { NAMESPACES_MAX = 256, NAMESPACE_SIZE_MAX = 255 };

/* No name of a znode has a slash. */
#define NAMESPACE_OTHERS "/others"

struct namespace_metrics {
	struct map_entry entry; /* by name */
	struct summary reads;
	struct summary writes;
	uint64_t quota_errors;
	char name[NAMESPACE_SIZE_MAX + 1];
};

/* `namespaces` is an initialized map. Returns NULL for the root, which is in no namespace. */
struct namespace_metrics *namespaces_find(struct map *namespaces, struct bytes path);

/* As summary_turn, for all of them. */
void namespaces_turn(struct map *namespaces);

/* The map is empty afterwards, and can be used again. */
void namespaces_clear(struct map *namespaces);

#endif
