#ifndef ADMIN_RANKING_H
#define ADMIN_RANKING_H

#include <stddef.h>

/* The first rows of a sorted table, found without keeping or sorting all of them. */
enum { RANKING_COUNT_MAX = 200 };

/* Negative if a comes before b, as for qsort. */
typedef int ranking_compare_fn(const void *a, const void *b);

struct ranking {
	void *rows[RANKING_COUNT_MAX]; /* sorted; equal rows in the order of their offers */
	size_t count;
	size_t offered_count;
	ranking_compare_fn *compare;
};

void ranking_init(struct ranking *ranking, ranking_compare_fn *compare);
void ranking_release(struct ranking *ranking);

/* Copies the row's `size` bytes if it is among the first so far. */
void ranking_offer(struct ranking *ranking, const void *row, size_t size);

#endif
