#ifndef TREE_WATCH_H
#define TREE_WATCH_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/bytes.h"
#include "src/base/list.h"
#include "src/base/map.h"

/*
 * Watches (WatchManager of 3.9): two tables keyed by path, data and
 * child. A watcher is a connection. For each table, path and watcher there is
 * one watch with a set of modes; a trigger uses up the standard one only.
 *
 * A recursive watch lives in the data table and sees its path and everything
 * below it. A watcher gets at most one event a trigger, however many of its
 * watches match.
 *
 * Invariants:
 *  1. a watch has at least one mode; a path or a set with no watch is not in its table
 *  2. recursive_count is the number of watches with WATCH_RECURSIVE
 *  3. watcher->watch_count and size are of exactly the watches in its sets
 *  4. paths, sets and the watches of each are in the order of their serial numbers
 */
enum watch_mode { WATCH_STANDARD = 1, WATCH_PERSISTENT = 2, WATCH_RECURSIVE = 4 };

enum watch_table_id { WATCH_DATA, WATCH_CHILD, WATCH_TABLE_COUNT };

struct watcher {
	struct watch_set *sets[WATCH_TABLE_COUNT]; /* NULL where it has no watch */
	size_t watch_count;
	size_t size;
	uint64_t last_trigger;
};

struct watch_table {
	struct map paths;   /* struct watch_path */
	struct map watches; /* struct watch by (path, set), but for the one that made the path */
	struct list sets;   /* struct watch_set */
	size_t recursive_count;
	/* These two leave out the watchers that were released. */
	size_t watcher_count;
	size_t watch_count;
};

struct watches {
	struct watch_table tables[WATCH_TABLE_COUNT];
	struct list abandoned; /* These sets have lost their watchers, and wait for the sweep. */
	struct list walks;
	size_t size; /* It is the sum of the sizes of all watchers. */
	uint64_t serial;
	uint64_t trigger;
};

void watches_init(struct watches *watches);
void watches_release(struct watches *watches); /* all watchers must be gone */
/* The same, but the watches that are left join the list deferred, to be freed count at a time. */
void watches_release_into(struct watches *watches, struct list *deferred);
void watches_free_deferred(struct list *deferred, size_t count);

void watcher_init(struct watcher *watcher);
/* Its watches stop counting and firing at once. If they are many, watches_sweep frees them. */
void watcher_release(struct watches *watches, struct watcher *watcher);
bool watches_need_sweep(const struct watches *watches);
/* Free some of the watches of released watchers, about a millisecond's worth. */
void watches_sweep(struct watches *watches);

/* Add modes to the watch of that path. The caller limits watcher->size. */
void watch_add(struct watches *watches, enum watch_table_id table, struct bytes path,
	       struct watcher *watcher, unsigned modes);
/* Take modes away; returns those that were there. */
unsigned watch_remove(struct watches *watches, enum watch_table_id table, struct bytes path,
		      struct watcher *watcher, unsigned modes);
/* The modes that the watcher has on exactly that path. */
unsigned watch_modes(const struct watches *watches, enum watch_table_id table, struct bytes path,
		     const struct watcher *watcher);

typedef void watch_fn(void *data, struct watcher *watcher);

/*
 * One change of a znode begins with watch_begin; each watcher is told at most
 * once from then on until the next watch_begin (this is how the second
 * NodeDeleted is kept from a watcher that got the first). watch_trigger tells every
 * watcher of the path, and in the data table the recursive ones above it; each
 * standard watch is gone before its watcher is told. tell must not add or
 * remove watches.
 */
void watch_begin(struct watches *watches);
void watch_trigger(struct watches *watches, enum watch_table_id table, struct bytes path,
		   watch_fn *tell, void *data);

size_t watches_count(const struct watches *watches); /* all watches of both tables */

/* These are the figures of wchs, which counts the data table only. */
struct watch_counts {
	size_t watcher_count;
	size_t path_count; /* It can be too high until the sweep has ended. */
	size_t watch_count;
};
struct watch_counts watches_count_data(const struct watches *watches); /* O(1) */

/*
 * A walk visits the watches of the data table, grouped by path or by watcher, in steps that take
 * constant time. The watches may change between two steps. A watch that exists during the whole
 * walk is visited once, one that is added later is not, and no group appears twice.
 *
 *	watch_walk_begin(&walk, watches, WATCH_BY_PATH);
 *	while (has_time() && watch_walk_step(&walk, visit, data))
 *		;
 *	watch_walk_end(&walk);
 *
 * The walk must not move in memory until it is ended. Every removal of a watch looks at all open
 * walks, so their owners must keep them few.
 */
enum watch_order { WATCH_BY_PATH, WATCH_BY_WATCHER };

struct watch_walk {
	struct list link;
	const struct watch_table *table;
	enum watch_order order;
	const struct watch *next;
	uint64_t last_serial; /* Later watches were added after the walk began. */
	uint64_t group;       /* The last visit was in the path or set with this serial. */
	bool is_cut;          /* The watches were released before the walk was complete. */
};

/* is_first says that the watch begins a group. The arguments are valid during the call. */
typedef void watch_walk_fn(void *data, struct bytes path, const struct watcher *watcher,
			   bool is_first);

void watch_walk_begin(struct watch_walk *walk, struct watches *watches, enum watch_order order);
/* Visit one watch, or skip one. Return false at the end. */
bool watch_walk_step(struct watch_walk *walk, watch_walk_fn *visit, void *data);
/* It may be called after watches_release, more than once, and for a walk that is all zero. */
void watch_walk_end(struct watch_walk *walk);

void watches_check(const struct watches *watches);

#endif
