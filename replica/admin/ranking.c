#include "replica/admin/ranking.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"

void ranking_init(struct ranking *ranking, ranking_compare_fn *compare)
{
	*ranking = (struct ranking){.compare = compare};
}

void ranking_release(struct ranking *ranking)
{
	while (ranking->count > 0)
		free(ranking->rows[--ranking->count]);
}

static size_t find_place(const struct ranking *ranking, const void *row)
{
	size_t low = 0, high = ranking->count;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (ranking->compare(row, ranking->rows[middle]) < 0)
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

void ranking_offer(struct ranking *ranking, const void *row, size_t size)
{
	size_t place = find_place(ranking, row);

	ranking->offered_count++;
	if (place == RANKING_COUNT_MAX)
		return;
	if (ranking->count == RANKING_COUNT_MAX)
		free(ranking->rows[--ranking->count]);
	memmove(&ranking->rows[place + 1], &ranking->rows[place],
		(ranking->count - place) * sizeof(void *));
	ranking->rows[place] = memcpy(mem_alloc(size), row, size);
	ranking->count++;
}
