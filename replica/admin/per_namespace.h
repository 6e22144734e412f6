#ifndef ADMIN_PER_NAMESPACE_H
#define ADMIN_PER_NAMESPACE_H

#include "replica/admin/monitor.h"

/* Apache's families *_per_namespace (replica/metrics/namespaces.h), one family after the other. */
struct per_namespace_visitor {
	void (*summary)(void *data, const struct monitor_summary *summary);
	void (*number)(void *data, const char *name, enum monitor_kind kind, const char *key,
		       int64_t value);
};

/* The quota gauges are left out if the quotas have more znodes, as a partial sum would mislead. */
enum { PER_NAMESPACE_QUOTA_ZNODES_MAX = 10000 };

/* Visits nothing unless the metrics count namespaces. */
void per_namespace_visit(const struct monitor *monitor, const struct per_namespace_visitor *visitor,
			 void *data);

#endif
