#ifndef BASE_HEAP_TRIM_H
#define BASE_HEAP_TRIM_H

#include <stddef.h>

#include "src/base/msec.h"

/*
 * Gives the free parts of glibc's heap back to the system, in slices of a few milliseconds. A pass
 * runs soon after the data in use has shrunk by a quarter, and another one some seconds later, when
 * the queues that held that data have emptied. With another C library it does nothing.
 *
 * The main thread makes all calls, because the heap is its own.
 *
 * Two libraries were measured instead, on a server that deletes most of its znodes. "Stall" is the
 * most CPU time of one turn of the loop, from the first delete until the memory is back.
 *
 *	                     64,000 of 4 KiB, 7 of 8 deleted   1,000,000 of 250 bytes, 63 of 64
 *	                     stall   memory before, after      stall   memory before, after
 *	this module           4 ms   271 MiB, 181 MiB          12 ms   393 MiB, 196 MiB
 *	malloc_trim(0)       24 ms   271 MiB,  95 MiB          38 ms   393 MiB, 107 MiB
 *	jemalloc 5.3          3 ms   335 MiB, 182 MiB           4 ms   426 MiB, 215 MiB
 *
 * The stall of malloc_trim grows with the heap. jemalloc purges in a thread of its own, but needs
 * up to a quarter more memory for the same tree, and a third more of ulimit -d.
 */
struct heap_trim {
	char *heap_begin;
	size_t huge_size;
	size_t shrink_size_min; /* less causes no pass; the owner may change it */
	size_t peak_size;       /* of the data in use, since the last pass */
	msec_t due_ms;          /* of the next slice; INT64_MAX: none is planned */
	/* A pass briefly extends the heap. The owner sets this if a limit may forbid that. */
	bool must_not_grow;
	bool has_second_pass;
	bool has_small_pages; /* huge pages were switched off for the heap */
	/* The pass that is running. */
	size_t block_size; /* 0: it has taken all that it can */
	void *blocks;      /* each begins with a pointer to the next */
	bool is_running;
};

/* The first huge_size bytes of the heap should have huge pages. */
void heap_trim_init(struct heap_trim *trim, size_t huge_size);
void heap_trim_release(struct heap_trim *trim);

/* Call it once a turn, and at due_ms. used_size is an estimate of the data in use, in bytes. */
void heap_trim_step(struct heap_trim *trim, msec_t now_ms, size_t used_size);

/* Run a pass now, although the data has not shrunk. */
void heap_trim_request(struct heap_trim *trim, msec_t now_ms);

#endif
