#ifndef TREE_GROWTH_H
#define TREE_GROWTH_H

#include <stddef.h>
#include <stdint.h>

#include "src/zk/ensemble.h"

/*
 * This module decides which requests may still enlarge the tree's footprint. Each kind has a higher
 * limit than the one before it, so a leak of one kind leaves memory for the later ones.
 */
enum growth_kind {
	GROWTH_BULK,      /* New persistent znodes and larger values are refused first. */
	GROWTH_EPHEMERAL, /* A session has many ephemerals, or creates a large one. */
	GROWTH_MINOR,     /* A counter gains a digit, or a rename makes a name longer. */
	GROWTH_LOCK,      /* A session with few ephemerals creates a small one. */
	GROWTH_SESSION,   /* An operator needs a session for the cleanup. */
};

/* This is the net effect of a request. */
struct growth {
	int64_t size;
	int64_t persistent_count; /* It excludes containers and the znodes below /zookeeper. */
	int64_t ephemeral_count;
};

/* The writes that a leader refuses now for lack of memory. Each scope includes the earlier ones. */
enum growth_refusal_scope {
	GROWTH_REFUSES_NOTHING,
	GROWTH_REFUSES_SIZE, /* A write of some size was refused, and still does not fit. */
	GROWTH_REFUSES_BULK, /* Not even an empty znode fits. */
	GROWTH_REFUSES_LOCKS,
	GROWTH_REFUSES_SESSIONS,
};

struct growth_refusal {
	enum growth_refusal_scope scope;
	int64_t size;      /* The smallest write that is known to be refused adds this much. */
	int64_t tree_size; /* With that write, the tree would have this footprint. */
};

/* The paths of the session's ephemerals have ephemeral_size bytes. */
enum growth_kind growth_kind_of(const struct growth *growth, size_t ephemeral_size);

/* Return the footprint up to which that kind is allowed. */
int64_t growth_limit(const struct ensemble_capacity *capacity, enum growth_kind kind);

/* Return the capacity with that limit for bulk growth. */
struct ensemble_capacity growth_capacity(int64_t bulk_size);

/* Raise a capacity so that a tree of that size can still get locks and sessions. */
struct ensemble_capacity growth_allow_locks(struct ensemble_capacity capacity, int64_t tree_size);

#endif
