#ifndef FS_BUDGET_H
#define FS_BUDGET_H

#include <stddef.h>

#include "fs/host/options.h"

/*
 * The memory of open files and directories, which keep what the cache may have dropped. That and
 * their drafts displace the cache (fs/memory.h), and may take the larger of the option cache and
 * its default. Beyond that, only small ones are admitted, so that locks and settings still work.
 */
struct budget {
	size_t open_size;  /* handles, values, listings and queued events */
	size_t dirty_size; /* drafts */
	size_t size_max;   /* of both together */
	size_t dirty_size_max;
	bool has_warned;
};

void budget_init(struct budget *budget, const struct fs_options *options);
size_t budget_size(const struct budget *budget);
/* An open file has size bytes now. *counted remembers how many it had, and starts at 0. */
void budget_count(struct budget *budget, size_t *counted, size_t size);

/* Return 0, or ENOMEM if size does not fit. The last one admitted may exceed the bound. */
int budget_admit(struct budget *budget, size_t size);
/* The same for size more bytes in a draft that has own_size. */
int budget_admit_write(struct budget *budget, size_t own_size, size_t size);

#endif
