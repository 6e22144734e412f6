#ifndef ZAB_HEALTH_H
#define ZAB_HEALTH_H

#include "src/zk/ensemble.h"

struct zab;

/*
 * Writes the summary and the advice of a view that has its members and its grade. With a leader
 * they depend on the view alone, so every member says the same.
 */
void health_describe(const struct zab *zab, struct ensemble_view *view);

#endif
