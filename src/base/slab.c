#include "src/base/slab.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

/* Each item follows one of these. */
union slot {
	struct slab *slab; /* while it is in use */
	union slot *next_free;
	uint64_t alignment;
};

struct slab {
	struct list link; /* in slabs->open, unless it is full */
	union slot *first_free;
	size_t used_count;
	union slot slots[];
};

/* In units of union slot. */
static size_t stride_of(const struct slabs *slabs)
{
	return 1 + (slabs->item_size + sizeof(union slot) - 1) / sizeof(union slot);
}

static size_t capacity_of(const struct slabs *slabs)
{
#ifdef __SANITIZE_ADDRESS__
	return 1; /* The sanitizer must see each item being freed. */
#else
	return (SLAB_SIZE - sizeof(struct slab)) / sizeof(union slot) / stride_of(slabs);
#endif
}

static void add_slab(struct slabs *slabs)
{
	size_t count = capacity_of(slabs);
	struct slab *slab = mem_alloc(
		count > 1 ? SLAB_SIZE : sizeof(*slab) + stride_of(slabs) * sizeof(union slot));

	*slab = (struct slab){0};
	list_init(&slab->link);
	list_append(&slabs->open, &slab->link);
	while (count-- > 0) {
		union slot *slot = &slab->slots[count * stride_of(slabs)];

		slot->next_free = slab->first_free;
		slab->first_free = slot;
	}
}

void slabs_init(struct slabs *slabs, size_t item_size)
{
	ASSERT(item_size <= SLAB_ITEM_SIZE_MAX);
	slabs->item_size = item_size;
	list_init(&slabs->open);
}

void *slabs_zalloc(struct slabs *slabs)
{
	struct slab *slab;
	union slot *slot;

	if (list_is_empty(&slabs->open))
		add_slab(slabs);
	slab = list_item(slabs->open.next, struct slab, link);
	slot = slab->first_free;
	slab->first_free = slot->next_free;
	slab->used_count++;
	if (!slab->first_free)
		list_remove(&slab->link);
	slot->slab = slab;
	return memset(slot + 1, 0, slabs->item_size);
}

void slabs_free(struct slabs *slabs, void *item)
{
	union slot *slot = (union slot *)item - 1;
	struct slab *slab = slot->slab;

	if (--slab->used_count == 0) {
		list_remove(&slab->link);
		free(slab);
		return;
	}
	if (!slab->first_free)
		list_append(&slabs->open, &slab->link);
	slot->next_free = slab->first_free;
	slab->first_free = slot;
}
