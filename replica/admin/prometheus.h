#ifndef ADMIN_PROMETHEUS_H
#define ADMIN_PROMETHEUS_H

#include "replica/admin/monitor.h"
#include "replica/admin/request.h"

/*
 * The answer to /metrics: Prometheus' text format, with the names and types of Apache's
 * PrometheusMetricsProvider. Its names and quantiles changed in 3.10, and the answer has both the
 * old and the new ones. Arguments name[] pick some.
 */
#define PROMETHEUS_TYPE "text/plain; version=0.0.4; charset=utf-8"

void prometheus_write(const struct monitor *monitor, const struct admin_request *request,
		      struct buf *text);

#endif
