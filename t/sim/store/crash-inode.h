#ifndef T_SIM_CRASH_INODE_H
#define T_SIM_CRASH_INODE_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/list.h"
#include "src/base/prng.h"

/*
 * The content of one file on the simulated disk (crash-vfs.h): the bytes that are durable, and the
 * changes since the last sync. A real file stands for the kernel's cache.
 *
 * A failed sync behaves as on ext4 in Linux 6.12:
 *
 *	- Any part of the writes reaches the disk. Programs still read all of them until they are
 *	  evicted, but no later sync writes them.
 *	- The blocks by which the file has grown stay zeros on the disk, whatever is written to them
 *	  later, until they are evicted or truncated.
 *
 * A chance is the probability, in eighths, that a sector reaches the disk.
 */
struct crash_inode {
	struct list link;
	uint8_t *bytes;
	size_t size;
	size_t capacity;
	struct list changes;
	bool has_failed; /* The cache may differ from the disk even without changes. */
	int64_t unwritten_from;
	int64_t unwritten_to;
};

struct crash_inode *crash_inode_new(struct list *inodes);
void crash_inode_free(struct crash_inode *inode);

/* A write, or with a size of 0, a truncation at offset. */
void crash_inode_change(struct crash_inode *inode, int64_t offset, const void *bytes, size_t size);
bool crash_inode_is_dirty(const struct crash_inode *inode);

void crash_inode_sync(struct crash_inode *inode);
void crash_inode_fail_sync(struct crash_inode *inode, struct prng *prng, unsigned chance);
void crash_inode_cut_power(struct crash_inode *inode, struct prng *prng, unsigned chance);

/* The clean blocks of that range in the real file at path become what the disk has. */
void crash_inode_evict(struct crash_inode *inode, const char *path, int64_t from, int64_t to);

#endif
