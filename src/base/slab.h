#ifndef BASE_SLAB_H
#define BASE_SLAB_H

#include <stddef.h>

#include "src/base/list.h"

/*
 * Items of one size, cut from larger blocks of the heap. A cache that keeps replacing structs of
 * several sizes with malloc leaves holes that are just too small for any of them; a mount lost a
 * quarter of its heap that way. All slabs have the same size, and an empty one is freed at once.
 *
 * An item is aligned for pointers and 64-bit numbers, and costs about as much as with malloc.
 */
enum { SLAB_SIZE = 16 << 10, SLAB_ITEM_SIZE_MAX = 1024 };

struct slabs {
	size_t item_size;
	struct list open; /* the slabs that have free space */
};

/* Nothing has to be released once all items are freed. */
void slabs_init(struct slabs *slabs, size_t item_size);

/* As mem_zalloc. */
void *slabs_zalloc(struct slabs *slabs);
void slabs_free(struct slabs *slabs, void *item);

#endif
