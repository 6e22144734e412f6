#ifndef REPLICA_STORE_PATH_SET_H
#define REPLICA_STORE_PATH_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "src/base/bytes.h"

/*
 * A set of paths that keeps only a keyed 64-bit hash of each. The chance that it has a path that
 * was never added is its count in 2^64.
 */
struct path_set {
	uint64_t key[2];
	uint64_t *slots; /* 0 is a free one */
	size_t capacity; /* 0 or a power of two */
	size_t count;
};

void path_set_init(struct path_set *set);
void path_set_release(struct path_set *set);
void path_set_add(struct path_set *set, struct bytes path);
bool path_set_has(const struct path_set *set, struct bytes path);

#endif
