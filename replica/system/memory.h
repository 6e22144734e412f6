#ifndef REPLICA_IO_MEMORY_H
#define REPLICA_IO_MEMORY_H

#include <stdbool.h>

/* How a server gets its memory from the system. Nothing depends on it but speed. */

/* Once, before the first store is opened. */
void memory_tune(void);

/*
 * Once a turn of the loop: ask for huge pages where the heap has grown since the last call. A tree
 * and its history are read at random places, and with small pages most reads first wait for the
 * page tables. A server that needs no more than it began with gets none.
 *
 * *heap_end is NULL before the first call.
 */
void memory_follow_heap(char **heap_end);

/* Whether this build reports the memory that was not freed before the exit. */
bool memory_has_leak_check(void);

#endif
