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
	int64_t charge; /* of ephemerals; see growth_charges */
};

/*
 * These sums bound what clients add by the right `register`. The charge of an ephemeral is its
 * footprint, with its ACL as if no other znode shared that. A session does not store its client's
 * name, so the ephemerals of all clients count.
 */
struct growth_charges {
	int64_t all;
	int64_t modest; /* that of the sessions which have little */
};

/* A session's charge has changed. */
void growth_move_charge(struct growth_charges *charges, int64_t from, int64_t to);

/*
 * Return whether a registrant may bring its session to that charge, which the sums include. It
 * leaves free_size bytes to the writers. Once a leak has reached the limit, modest sessions still
 * have a share of their own.
 */
bool growth_may_register(const struct growth_charges *charges, int64_t charge, int64_t free_size,
			 int64_t capacity_size);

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
