#include "replica/admin/per_namespace.h"

#include <stdlib.h>

#include "replica/tree/tree.h"
#include "src/zk/quota_text.h"

enum { COUNT_LIMIT, BYTES_LIMIT, COUNT_USAGE, BYTES_USAGE, GAUGE_COUNT };

/* An operator's text is far shorter. A longer one would only cost time. */
enum { QUOTA_TEXT_SIZE_MAX = 256 };

/* As in Apache's QuotaMetricsUtils, a hard limit wins, and a limit that is not set adds -1. */
static bool read_gauge(const struct znode *znode, int gauge, int64_t *ret_value)
{
	const char *name = gauge < COUNT_USAGE ? "zookeeper_limits" : "zookeeper_stats";
	bool is_count = gauge == COUNT_LIMIT || gauge == COUNT_USAGE;
	struct quota quota;
	int64_t hard;

	if (!bytes_equal_text(znode_name(znode), name) ||
	    bytes_size(znode_data(znode)) > QUOTA_TEXT_SIZE_MAX ||
	    !quota_read(znode_data(znode), &quota))
		return false;
	hard = is_count ? quota.count_hard : quota.bytes_hard;
	if (gauge < COUNT_USAGE && hard > -1)
		*ret_value = hard;
	else
		*ret_value = is_count ? quota.count : quota.bytes;
	return true;
}

/* False: no znode below `top` has that gauge. */
static bool sum_gauge(const struct znode *top, int gauge, int64_t *ret_sum)
{
	uint64_t sum = 0; /* clients write the numbers, so it may wrap around */
	bool is_found = false;
	int64_t value;

	for (const struct znode *znode = top; (znode = tree_next_within(znode, top));) {
		if (!read_gauge(znode, gauge, &value))
			continue;
		sum += (uint64_t)value;
		is_found = true;
	}
	*ret_sum = (int64_t)sum;
	return is_found;
}

static void visit_quotas(const struct tree *tree, const struct per_namespace_visitor *visitor,
			 void *data)
{
	static const char *const names[GAUGE_COUNT] = {
		[COUNT_LIMIT] = "quota_count_limit_per_namespace",
		[BYTES_LIMIT] = "quota_bytes_limit_per_namespace",
		[COUNT_USAGE] = "quota_count_usage_per_namespace",
		[BYTES_USAGE] = "quota_bytes_usage_per_namespace",
	};
	const struct znode *quotas = tree_find(tree, bytes_of_text("/zookeeper/quota"));

	if (!quotas || tree_descendant_count(tree, quotas) > PER_NAMESPACE_QUOTA_ZNODES_MAX)
		return;
	for (int gauge = 0; gauge < GAUGE_COUNT; gauge++) {
		for (const struct znode *top = NULL; (top = znode_next_child(quotas, top));) {
			int64_t sum;
			char *key;

			if (bytes_size(znode_name(top)) > NAMESPACE_SIZE_MAX ||
			    !sum_gauge(top, gauge, &sum))
				continue;
			key = bytes_dup(znode_name(top));
			visitor->number(data, names[gauge], MONITOR_GAUGE, key, sum);
			free(key);
		}
	}
}

static void visit_sizes(const struct map *namespaces, bool of_writes,
			const struct per_namespace_visitor *visitor, void *data)
{
	map_for_each (namespaces, at) {
		const struct namespace_metrics *each =
			map_item(at, struct namespace_metrics, entry);
		const struct monitor_summary summary = {
			.name = of_writes ? "write_per_namespace" : "read_per_namespace",
			.key = each->name,
			.detail = METRIC_BASIC,
			.summary = of_writes ? &each->writes : &each->reads,
		};

		if (summary.summary->count > 0)
			visitor->summary(data, &summary);
	}
}

void per_namespace_visit(const struct monitor *monitor, const struct per_namespace_visitor *visitor,
			 void *data)
{
	const struct map *namespaces = &monitor->metrics->namespaces;

	if (!monitor->metrics->counts_namespaces)
		return;
	visit_sizes(namespaces, false, visitor, data);
	visit_sizes(namespaces, true, visitor, data);
	map_for_each (namespaces, at) {
		const struct namespace_metrics *each =
			map_item(at, struct namespace_metrics, entry);

		if (each->quota_errors > 0)
			visitor->number(data, "quota_exceeded_error_per_namespace", MONITOR_COUNTER,
					each->name, (int64_t)each->quota_errors);
	}
	if (monitor->tree)
		visit_quotas(monitor->tree, visitor, data);
}
