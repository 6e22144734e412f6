/*
 * malloc_trim does the whole heap in one call, with one system call for each hole, and holds
 * malloc's lock meanwhile, so another thread would not help. A pass here finds the holes by
 * allocating them: it takes blocks, large ones first, until malloc has to extend the heap, and
 * discards the pages of each. Then it frees them all.
 */
#include "src/base/heap_trim.h"

#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
	SHRINK_SIZE_MIN = 4 << 20,
	FIRST_PASS_MS = 1000,
	SECOND_PASS_MS = 4000,
	/* Each size is an eighth of the one before; the largest is below M_MMAP_THRESHOLD. */
	BLOCK_SIZE_MAX = 1 << 20,
	BLOCK_SIZE_MIN = 16 << 10,
	/* A slice ends at either limit. */
	SLICE_SIZE = 8 << 20,
	SLICE_COUNT = 128,
};

#ifdef __GLIBC__
static const bool has_heap = true;
#else
static const bool has_heap = false;
#endif

static char *heap_end(void)
{
	return sbrk(0); /* no system call */
}

/* A pass ends at a hole below this address, so it must be read before the heap can grow. */
static char *initial_heap_end;

__attribute__((constructor)) static void note_initial_heap(void)
{
	initial_heap_end = heap_end();
}

/* It covers the whole pages in the range. A system that refuses the advice loses nothing. */
static void advise(char *begin, char *end, int advice)
{
	uintptr_t page_size = (uintptr_t)sysconf(_SC_PAGESIZE);

	begin += -(uintptr_t)begin % page_size;
	end -= (uintptr_t)end % page_size;
	if (begin < end)
		(void)madvise(begin, (size_t)(end - begin), advice);
}

/* The kernel would fill the holes again to make huge pages of them. */
static void set_small_pages(struct heap_trim *trim, bool has_small_pages)
{
	char *end = heap_end();

	if (!has_small_pages && end > trim->heap_begin + trim->huge_size)
		end = trim->heap_begin + trim->huge_size;
	advise(trim->heap_begin, end, has_small_pages ? MADV_NOHUGEPAGE : MADV_HUGEPAGE);
	trim->has_small_pages = has_small_pages;
}

/* False: the heap has no more holes of that size, or malloc is not glibc's. */
static bool take_block(struct heap_trim *trim)
{
	char *end = heap_end();
	void **block = malloc(trim->block_size);
	uintptr_t at = (uintptr_t)block;

	if (!block)
		return false; /* a resource limit forbids it */
	*block = trim->blocks;
	trim->blocks = block;
	advise((char *)(block + 1), (char *)block + trim->block_size, MADV_DONTNEED);
	return at < (uintptr_t)end && heap_end() == end &&
	       at + BLOCK_SIZE_MAX >= (uintptr_t)trim->heap_begin;
}

static void take_blocks(struct heap_trim *trim)
{
	set_small_pages(trim, true);
	for (size_t count = 0; count < SLICE_COUNT && count * trim->block_size < SLICE_SIZE;
	     count++) {
		if (take_block(trim))
			continue;
		trim->block_size = trim->block_size > BLOCK_SIZE_MIN ? trim->block_size / 8 : 0;
		return;
	}
}

static void free_blocks(struct heap_trim *trim, size_t count_max)
{
	for (size_t count = 0; count < count_max && trim->blocks; count++) {
		void **block = trim->blocks;

		trim->blocks = *block;
		free(block);
	}
}

static void run_slice(struct heap_trim *trim, msec_t now_ms, size_t used_size)
{
	if (!trim->is_running) {
		trim->is_running = true;
		trim->block_size = BLOCK_SIZE_MAX;
		trim->peak_size = used_size;
	}
	if (trim->must_not_grow)
		trim->block_size = 0;
	if (trim->block_size > 0)
		take_blocks(trim);
	else
		free_blocks(trim, SLICE_COUNT);
	if (trim->blocks)
		return;
	trim->is_running = false;
	trim->due_ms = trim->has_second_pass ? now_ms + SECOND_PASS_MS : INT64_MAX;
	trim->has_second_pass = false;
}

static bool has_shrunk(const struct heap_trim *trim, size_t used_size)
{
	size_t freed_size = trim->peak_size - used_size;

	return freed_size >= trim->shrink_size_min && freed_size >= trim->peak_size / 4;
}

void heap_trim_step(struct heap_trim *trim, msec_t now_ms, size_t used_size)
{
	if (!has_heap)
		return;
	if (used_size > trim->peak_size)
		trim->peak_size = used_size;
	if (!trim->is_running && !trim->has_second_pass && has_shrunk(trim, used_size)) {
		trim->due_ms = now_ms + FIRST_PASS_MS;
		trim->has_second_pass = true;
	}
	if (now_ms >= trim->due_ms)
		run_slice(trim, now_ms, used_size);
	else if (trim->has_small_pages && trim->due_ms == INT64_MAX &&
		 used_size > (size_t)(heap_end() - trim->heap_begin) / 4 * 3)
		set_small_pages(trim, false);
}

void heap_trim_request(struct heap_trim *trim, msec_t now_ms)
{
	if (has_heap)
		trim->due_ms = msec_min(trim->due_ms, now_ms);
}

void heap_trim_init(struct heap_trim *trim, size_t huge_size)
{
	*trim = (struct heap_trim){.heap_begin = initial_heap_end,
				   .huge_size = huge_size,
				   .shrink_size_min = SHRINK_SIZE_MIN,
				   .due_ms = INT64_MAX};
}

void heap_trim_release(struct heap_trim *trim)
{
	free_blocks(trim, SIZE_MAX);
}
