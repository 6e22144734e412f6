#ifndef METRICS_OPERATIONS_H
#define METRICS_OPERATIONS_H

#include "replica/metrics/metrics.h"

/*
 * Count a request of this server's own clients in op_count_*, as Apache's FinalRequestProcessor
 * does. A read or a multi counts even if it fails. The caller leaves out other writes that fail,
 * requests that are refused before their execution, and sessions that are only resumed.
 *
 * Keeper's requests count as their closest relatives. metrics may be NULL.
 */
void metrics_count_operation(struct metrics *metrics, int32_t opcode);

#endif
