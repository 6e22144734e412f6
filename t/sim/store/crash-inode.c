#include "t/sim/store/crash-inode.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/number.h"

enum { SECTOR_SIZE = 512, BLOCK_SIZE = 4096, ALWAYS = 8 };

struct change {
	struct list link;
	int64_t offset;
	size_t size;
	uint8_t bytes[];
};

static int64_t round_up(int64_t offset)
{
	return (offset + BLOCK_SIZE - 1) / BLOCK_SIZE * BLOCK_SIZE;
}

struct crash_inode *crash_inode_new(struct list *inodes)
{
	struct crash_inode *inode = mem_zalloc(sizeof(*inode));

	list_init(&inode->changes);
	list_append(inodes, &inode->link);
	return inode;
}

static void free_changes(struct crash_inode *inode)
{
	list_for_each_safe (&inode->changes, at)
		free(list_item(at, struct change, link));
	list_init(&inode->changes);
}

void crash_inode_free(struct crash_inode *inode)
{
	free_changes(inode);
	list_remove(&inode->link);
	free(inode->bytes);
	free(inode);
}

void crash_inode_change(struct crash_inode *inode, int64_t offset, const void *bytes, size_t size)
{
	struct change *change = mem_zalloc(sizeof(*change) + size);

	change->offset = offset;
	change->size = size;
	if (size > 0)
		memcpy(change->bytes, bytes, size);
	list_append(&inode->changes, &change->link);
}

bool crash_inode_is_dirty(const struct crash_inode *inode)
{
	return !list_is_empty(&inode->changes);
}

/* ---- from the cache to the disk ---- */

static void set_size(struct crash_inode *inode, size_t size)
{
	if (size >= inode->capacity) {
		inode->capacity = 2 * size + 1;
		inode->bytes = mem_realloc(inode->bytes, inode->capacity);
	}
	if (size > inode->size)
		memset(inode->bytes + inode->size, 0, size - inode->size);
	inode->size = size;
	inode->unwritten_to = number_min(inode->unwritten_to, round_up((int64_t)size));
}

static void put_bytes(struct crash_inode *inode, int64_t offset, const uint8_t *bytes, size_t size)
{
	if ((size_t)offset + size > inode->size)
		set_size(inode, (size_t)offset + size);
	memcpy(inode->bytes + offset, bytes, size);
}

static void apply_whole(struct crash_inode *inode, const struct change *change)
{
	if (change->size > 0)
		put_bytes(inode, change->offset, change->bytes, change->size);
	else
		set_size(inode, (size_t)change->offset);
}

static void apply_part(struct crash_inode *inode, const struct change *change, struct prng *prng,
		       unsigned chance)
{
	size_t at = 0;

	if (change->size == 0 && prng_below(prng, ALWAYS) < chance)
		apply_whole(inode, change);
	while (at < change->size) {
		size_t part = SECTOR_SIZE - ((size_t)change->offset + at) % SECTOR_SIZE;

		if (part > change->size - at)
			part = change->size - at;
		if (prng_below(prng, ALWAYS) < chance)
			put_bytes(inode, change->offset + (int64_t)at, change->bytes + at, part);
		at += part;
	}
}

static void end_writeback(struct crash_inode *inode)
{
	int64_t count =
		number_min(inode->unwritten_to, (int64_t)inode->size) - inode->unwritten_from;

	if (count > 0)
		memset(inode->bytes + inode->unwritten_from, 0, (size_t)count);
	free_changes(inode);
}

void crash_inode_sync(struct crash_inode *inode)
{
	list_for_each (&inode->changes, at)
		apply_whole(inode, list_item(at, struct change, link));
	end_writeback(inode);
}

/* The file's size is in the file system's journal, which does not fail here. */
void crash_inode_fail_sync(struct crash_inode *inode, struct prng *prng, unsigned chance)
{
	int64_t old_end = round_up((int64_t)inode->size);

	list_for_each (&inode->changes, at) {
		const struct change *change = list_item(at, struct change, link);
		size_t end = (size_t)change->offset + change->size;

		if (change->size == 0 || end > inode->size)
			set_size(inode, end);
		old_end = number_min(old_end, round_up((int64_t)inode->size));
		apply_part(inode, change, prng, chance);
	}
	if (old_end < (int64_t)inode->size) {
		inode->unwritten_from = old_end;
		inode->unwritten_to = round_up((int64_t)inode->size);
	}
	inode->has_failed = true;
	end_writeback(inode);
}

void crash_inode_cut_power(struct crash_inode *inode, struct prng *prng, unsigned chance)
{
	list_for_each (&inode->changes, at)
		apply_part(inode, list_item(at, struct change, link), prng, chance);
	end_writeback(inode);
	inode->has_failed = false;
	inode->unwritten_to = 0;
}

/* ---- from the disk to the cache ---- */

static bool is_block_dirty(const struct crash_inode *inode, int64_t offset)
{
	list_for_each (&inode->changes, at) {
		const struct change *change = list_item(at, struct change, link);

		if (change->offset < offset + BLOCK_SIZE &&
		    (change->size == 0 || change->offset + (int64_t)change->size > offset))
			return true;
	}
	return false;
}

void crash_inode_evict(struct crash_inode *inode, const char *path, int64_t from, int64_t to)
{
	int64_t size = (int64_t)inode->size;
	int fd;

	if (!inode->has_failed)
		return;
	fd = open(path, O_WRONLY | O_CLOEXEC);
	ASSERT(fd >= 0);
	for (int64_t at = round_up(from); at < size && at + BLOCK_SIZE <= to; at += BLOCK_SIZE) {
		int64_t count = number_min(size - at, BLOCK_SIZE);

		if (is_block_dirty(inode, at))
			continue;
		ASSERT(pwrite(fd, inode->bytes + at, (size_t)count, at) == count);
		if (at == inode->unwritten_from)
			inode->unwritten_from += BLOCK_SIZE;
	}
	ASSERT(close(fd) == 0);
}
