#ifndef METRICS_LOAD_H
#define METRICS_LOAD_H

#include "src/base/map.h"
#include "src/zk/load.h"

/*
 * The requests of the last minute by name, in fixed memory. Time is divided into slots of ten
 * seconds, and a window holds the present slot and the five before it.
 *
 * A table has rows for ZK_LOAD_ROWS_MAX names, and counts all further names together. When a slot
 * ends in which a name found no row, the least busy quarter of the rows is given up. So a busy name
 * gets a row within a slot or two, however many idle or rare names there are.
 */
enum { LOAD_SLOT_MS = 10 * 1000, LOAD_SLOT_COUNT = 6 };

/* All zeros is an empty window. */
struct load_window {
	int64_t slot; /* the number of the newest slot in which something was counted */
	struct load_counts slots[LOAD_SLOT_COUNT]; /* by their number modulo LOAD_SLOT_COUNT */
};

/* Slot numbers never decrease from call to call. */
void load_window_add(struct load_window *window, int64_t slot, const struct load_counts *counts);
struct load_counts load_window_sum(const struct load_window *window, int64_t slot);

struct load_row {
	struct map_entry entry; /* in the map unless name_size is 0 */
	char name[ZK_LOAD_NAME_SIZE_MAX];
	size_t name_size;
	struct load_window window;
};

struct load_table {
	struct map by_name;
	struct load_row rows[ZK_LOAD_ROWS_MAX];
	struct load_row others;
	bool has_overflowed; /* in the present slot */
};

struct load {
	struct load_table subtrees;
	struct load_table hosts;
	msec_t begun_ms;
	msec_t elapsed_ms; /* since begun_ms */
	int64_t slot;
	bool has_begun;
};

/* The memory must be zeroed, and must not move. */
void load_init(struct load *load);
void load_release(struct load *load);

void load_tick(struct load *load, msec_t now_ms);
/* The time that the windows cover: 50 to 60 seconds, and less after the start; never 0. */
msec_t load_span_ms(const struct load *load);

/*
 * Count for a name that is not empty; a long one is cut. *hint is NULL or the row that the caller
 * used last in this table, which usually saves the look-up.
 */
void load_table_add(struct load_table *table, int64_t slot, struct bytes name,
		    struct load_row **hint, const struct load_counts *counts);

/* Fills all of the report but its table of sessions, which is left empty. */
void load_report(const struct load *load, struct zk_load_report *ret_report);

#endif
