#include "replica/system/memory.h"

#include <malloc.h>
#include <pthread.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include "replica/store/store.h"
#include "src/base/memory_limit.h"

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
	SMALL_STACK_SIZE = 1 << 20,
};

#ifdef __GLIBC__
/* A resource limit also counts the untouched parts of each thread's stack and heap. */
static void save_address_space(void)
{
	const struct memory_limits limits = memory_limit_find();
	pthread_attr_t small;

	if (!memory_limit_is_virtual(&limits))
		return;
	/* After a failure, the default stays. */
	(void)mallopt(M_ARENA_MAX, 1);
	(void)pthread_attr_init(&small);
	(void)pthread_attr_setstacksize(&small, SMALL_STACK_SIZE);
	(void)pthread_setattr_default_np(&small);
	(void)pthread_attr_destroy(&small);
}
#endif

/* None of the calls can fail. */
void memory_tune(void)
{
#ifdef __GLIBC__
	(void)mallopt(M_MMAP_THRESHOLD, MAPPED_SIZE);
	(void)mallopt(M_TRIM_THRESHOLD, KEPT_SIZE);
	(void)mallopt(M_TOP_PAD, GROWTH_SIZE);
	/* Fast bins put off the merging of freed blocks, and then merge millions in one call. */
	(void)mallopt(M_MXFAST, 0);
	save_address_space();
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
