#ifndef REPLICA_IO_PROCESS_H
#define REPLICA_IO_PROCESS_H

#include <stdint.h>

#include "replica/admin/monitor.h"

/*
 * What the system says of this process and its files. With many files open, or on a slow disk, it
 * takes its time: on the loop's thread only for the four-letter words.
 */
void process_look(struct monitor_process *process);

/* The bytes of the files in a directory; files may come and go meanwhile. */
long long process_directory_size(const char *path);

/* When memory runs out, let the kernel kill this process rather than a server beside it. */
void process_yield_memory(void);

#endif
