#ifndef SERVER_BUDGET_H
#define SERVER_BUDGET_H

#include <stddef.h>
#include <stdint.h>

#include "src/zk/ensemble.h"

/*
 * The budget divides a server's memory. The tree may grow until only the reserve is left. Clients
 * and queues use whatever the tree doesn't, so their limits fall as it grows.
 *
 *	| tree -->                 <-- watches, connections | reserve: program, requests, queues |
 *
 * The tree's size is an estimate (tree/footprint.h), which knows nothing of holes in the heap. So
 * the budget also stops a tree that grows while the process is close to a limit of the system.
 */
struct budget {
	int64_t size; /* 0 turns the budget off. */
	size_t clients_size_max;
	int64_t request_size_max; /* It is jute.maxbuffer. */
	/* The server has not let this much of the tree grow, but found it at a start. */
	int64_t inherited_size;

	/* budget_note_headroom keeps these. */
	int64_t stop_size; /* The heap was exhausted with a tree of this size; or 0. */
	int64_t headroom;
	int64_t lowest_headroom;
	int64_t measured_tree_size; /* It is 0 before the first measurement. */
};

struct budget_use {
	int64_t tree_size;
	int64_t excess_ephemeral_count; /* The end of one session may delete so many at once. */
	int64_t watches_size;
	int64_t connections_size; /* Idle connections and local sessions take this much. */
	int64_t buffers_size;     /* It has the clients' requests and replies. */
	int64_t history_size;     /* History holds this much that was the tree's. */
};

/* A size of SIZE_MAX leaves only the fixed limit of whatever it applies to. */
struct budget_plan {
	struct ensemble_capacity capacity;
	size_t clients_size_max;     /* It limits requests, replies and watches. */
	size_t connections_size_max; /* New sessions are refused above it. */
	size_t unapplied_size_max;   /* It limits the writes in progress. */
	size_t cache_size_max;   /* Recent transactions get this much, and so do their replies. */
	size_t disk_size_max;    /* It limits what waits for the log or the tree's database. */
	size_t link_size_max;    /* It limits the output that waits for one learner. */
	size_t removal_size_max; /* One recursive removal may cost this much. */
	size_t history_size_max; /* It limits history's queue. */
};

struct budget_plan budget_divide(const struct budget *budget, const struct budget_use *use);

/*
 * Return whether the tree is within the allowance for inherited_size. A tree that was over its
 * limit at an upgrade may grow by about 3% of the budget, unless memoryLimitMb is set.
 */
bool budget_is_inherited(const struct budget *budget, int64_t tree_size);

/* The process can get headroom more bytes from the system. */
void budget_note_headroom(struct budget *budget, int64_t headroom, int64_t tree_size);

/* Return whether the headroom is so low that the heap should return its free pages. */
bool budget_is_tight(const struct budget *budget, int64_t headroom);

#endif
