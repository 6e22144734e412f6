#ifndef REPLICA_STORE_PATH_SET_H
#define REPLICA_STORE_PATH_SET_H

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
	size_t capacity;
	size_t count;
};

void path_set_init(struct path_set *set);
void path_set_release(struct path_set *set);
/* Grow once for about count paths. They then take 11 bytes each, instead of up to 32. */
void path_set_reserve(struct path_set *set, size_t count);
void path_set_add(struct path_set *set, struct bytes path);
void path_set_add_all(struct path_set *set, const struct path_set *other);
bool path_set_has(const struct path_set *set, struct bytes path);

#endif
