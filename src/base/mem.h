#ifndef BASE_MEM_H
#define BASE_MEM_H

#include <stddef.h>
#include <stdint.h>

/*
 * The heap. These never return NULL: a machine without memory ends the
 * process with one sentence, as a failed write does. Whatever a peer can make
 * grow has a maximum of its own before it gets here.
 *
 * Memory is released with free(3).
 */
void *mem_alloc(size_t size);
void *mem_zalloc(size_t size);
void *mem_realloc(void *memory, size_t size);

/*
 * An array with room for one item behind count: items itself, or moved and twice as large.
 *
 *	list->items = mem_grow(list->items, list->count, &list->capacity, sizeof(*list->items));
 *	list->items[list->count++] = item;
 */
void *mem_double(void *items, size_t *capacity, size_t item_size);
static inline void *mem_grow(void *items, size_t count, size_t *capacity, size_t item_size)
{
	return count < *capacity ? items : mem_double(items, capacity, item_size);
}

/* How much of the heap a block of that size takes, with the header and rounding of glibc. */
static inline size_t mem_cost(size_t size)
{
	return size <= 24 ? 32 : (size + 23) / 16 * 16;
}

enum { MEM_LINE_SIZE = 64, MEM_PREFETCH_SIZE_MAX = 2048 };

/*
 * Begin to load memory into the CPU's cache. The range need not be valid. The CPU's own prefetcher
 * takes care of the rest of a long one.
 */
static inline void mem_prefetch(const void *memory, size_t size)
{
	uintptr_t at = (uintptr_t)memory / MEM_LINE_SIZE * MEM_LINE_SIZE;
	uintptr_t end =
		(uintptr_t)memory + (size < MEM_PREFETCH_SIZE_MAX ? size : MEM_PREFETCH_SIZE_MAX);

	for (; at < end; at += MEM_LINE_SIZE)
		__builtin_prefetch((const void *)at); /* NOLINT(performance-no-int-to-ptr) */
}

/* A copy of size bytes; with one more, '\0', behind them, so that text can be printed. */
void *mem_dup(const void *bytes, size_t size);
char *mem_strdup(const char *text);

/* A new string made as by printf(3). */
char *mem_printf(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
