#include "replica/system/memory.h"

#include <malloc.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include "replica/store/store.h"

enum {
	/*
	 * Bursts come and go: what glibc gave back to the system after one, it would get back in
	 * the next, page fault by page fault.
	 */
	KEPT_SIZE = 16 << 20,
	/* A table of that size is moved by the system, not copied. */
	MAPPED_SIZE = 4 << 20,
	/* The heap grows by several huge pages, which are asked for before they are touched. */
	GROWTH_SIZE = 8 << 20,
};

/* None of the calls can fail. */
void memory_tune(void)
{
#ifdef __GLIBC__
	(void)mallopt(M_MMAP_THRESHOLD, MAPPED_SIZE);
	(void)mallopt(M_TRIM_THRESHOLD, KEPT_SIZE);
	(void)mallopt(M_TOP_PAD, GROWTH_SIZE);
	/* Fast bins put off the merging of freed blocks, and then merge millions in one call. */
	(void)mallopt(M_MXFAST, 0);
#endif
	store_tune_memory();
}

void memory_follow_heap(struct memory_heap *heap)
{
	char *begin = heap->end;

	heap->end = sbrk(0); /* no system call */
	if (!heap->begin)
		heap->begin = heap->end;
	if (!begin || heap->end <= begin || heap->end - heap->begin > MEMORY_HUGE_SIZE_MAX)
		return;
	begin -= (uintptr_t)begin % (uintptr_t)sysconf(_SC_PAGESIZE);
	/* A system without huge pages refuses. */
	(void)madvise(begin, (size_t)(heap->end - begin), MADV_HUGEPAGE);
}

bool memory_has_leak_check(void)
{
#if defined(__SANITIZE_ADDRESS__)
	return true;
#elif defined(__has_feature)
	return __has_feature(address_sanitizer);
#else
	return false;
#endif
}
