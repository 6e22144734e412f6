#ifndef REPLICA_IO_MEMORY_H
#define REPLICA_IO_MEMORY_H

/* How a server gets its memory from the system. Nothing depends on it but speed. */

/* Once, before the first store is opened. */
void memory_tune(void);

/*
 * Once a turn of the loop: ask for huge pages where the heap has grown since the last call. Buffers
 * and a small tree are read at random places, and with small pages most reads first wait for the
 * page tables. A server that needs no more than it began with asks for none. A large tree gains
 * little, and one fault of a huge page can stall the loop for 50 ms, so the server asks only for
 * the first MEMORY_HUGE_SIZE_MAX bytes of growth. A system that always uses huge pages still does.
 */
enum { MEMORY_HUGE_SIZE_MAX = 64 << 20 };
struct memory_heap {
	char *begin; /* Both are NULL before the first call. */
	char *end;
};
void memory_follow_heap(struct memory_heap *heap);

/* Whether this build reports the memory that was not freed before the exit. */
bool memory_has_leak_check(void);

#endif
