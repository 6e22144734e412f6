#include "replica/history/key_index.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/crc/crc.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

enum {
	EXTENT_BITS = 16,
	CHAIN_COUNT = 1 << 16,
	/* Three passes sort the 32 bits of a key. */
	RADIX_BITS = 11,
	RADIX_PASSES = 3,
	RADIX = 1 << RADIX_BITS,
	PAGE_CRC_AT = UNDO_LOG_PAGE_SIZE - 4,
};

/* ---- keys ---- */

static uint32_t crc_of(const void *data, size_t size)
{
	return crc_add(0, data, size);
}

uint32_t undo_log_key_of_znode(struct bytes path)
{
	return crc_of(path.data, bytes_size(path));
}

uint32_t undo_log_key_of_children(struct bytes path)
{
	return ~undo_log_key_of_znode(path);
}

uint32_t undo_log_key_of_delete(struct bytes path, zxid_t czxid)
{
	uint8_t bytes[sizeof(czxid)];

	endian_put_u64(bytes, (uint64_t)czxid);
	return crc_add(undo_log_key_of_znode(path), bytes, sizeof(bytes));
}

static uint64_t item_of(uint32_t key, uint32_t extent)
{
	return (uint64_t)key << EXTENT_BITS | extent;
}

static uint32_t key_of(uint64_t item)
{
	return (uint32_t)(item >> EXTENT_BITS);
}

static uint32_t extent_of(uint64_t item)
{
	return item & (UNDO_LOG_EXTENT_COUNT_MAX - 1);
}

/* ---- while the file grows ---- */

static void release_chains(struct undo_log_index *index)
{
	free(index->heads);
	free(index->links);
	index->heads = index->links = NULL;
	index->chained_count = 0;
}

void undo_log_index_release(struct undo_log_index *index)
{
	release_chains(index);
	free(index->items);
	*index = (struct undo_log_index){0};
}

static inline void add(struct undo_log_index *index, uint32_t key, uint32_t extent)
{
	uint64_t item = item_of(key, extent);

	if (index->count > 0 && index->items[index->count - 1] == item)
		return;
	if (index->count == index->capacity)
		index->items = mem_grow(index->items, index->count, &index->capacity, sizeof(item));
	index->items[index->count++] = item;
}

int undo_log_index_add(struct undo_log_index *index, struct bytes block, uint32_t extent)
{
	struct bytes last_parent = BYTES_NULL;
	struct undo_log_record record;
	struct undo_log_entry entry;
	uint32_t key;

	for (size_t at = UNDO_LOG_BLOCK_HEAD_SIZE; at < bytes_size(block); at = entry.end) {
		if (undo_log_entry_read(block, at, &entry) < 0)
			return -EBADMSG;
		if (!undo_log_entry_is_record(&entry))
			continue;
		key = undo_log_key_of_znode(entry.path);
		add(index, key, extent);
		if (undo_log_entry_has_long_value(&entry))
			add(index, key + UNDO_LOG_KEY_LONG_VALUE, extent);
		if (entry.has_long_acls)
			add(index, key + UNDO_LOG_KEY_LONG_ACLS, extent);
		if (!undo_log_changes_parent(entry.kind))
			continue;
		if (!bytes_equal(zk_path_parent(entry.path), last_parent)) {
			last_parent = zk_path_parent(entry.path);
			add(index, undo_log_key_of_children(last_parent), extent);
		}
		if (entry.kind != TREE_EDIT_DELETE)
			continue;
		if (undo_log_entry_read_record(&entry, &record) < 0)
			return -EBADMSG;
		add(index, undo_log_key_of_delete(entry.path, record.stat.czxid), extent);
		if (!zk_acls_are_public(&record.acls))
			add(index, key + UNDO_LOG_KEY_PRIVATE_DELETE, extent);
	}
	return 0;
}

static void extend_chains(struct undo_log_index *index)
{
	if (!index->heads)
		index->heads = mem_zalloc(CHAIN_COUNT * sizeof(*index->heads));
	if (index->chained_count < index->count)
		index->links = mem_realloc(index->links, index->capacity * sizeof(*index->links));
	for (; index->chained_count < index->count; index->chained_count++) {
		size_t at = index->chained_count;
		uint32_t *head = &index->heads[key_of(index->items[at]) % CHAIN_COUNT];
		bool is_repeated = *head != 0 && index->items[*head - 1] == index->items[at];

		index->links[at] = is_repeated ? index->links[*head - 1] : *head;
		*head = (uint32_t)at + 1;
	}
}

/* A chain runs from the last extent to the first. */
int undo_log_index_search(struct undo_log_index *index, const struct undo_log_search *search)
{
	int found = -ENOENT;

	extend_chains(index);
	for (uint32_t at = index->heads[search->key % CHAIN_COUNT]; at; at = index->links[at - 1]) {
		uint32_t extent = extent_of(index->items[at - 1]);

		if (search->is_forward && extent < search->extent)
			break;
		if (key_of(index->items[at - 1]) != search->key)
			continue;
		if (search->is_forward)
			found = (int)extent;
		else if (extent <= search->extent)
			return (int)extent;
	}
	return found;
}

/* ---- sealing ---- */

static size_t digit_of(uint64_t item, int pass)
{
	return (key_of(item) >> (pass * RADIX_BITS)) % RADIX;
}

/* A radix sort is stable, so the extents of a key stay in order. qsort takes ten times as long. */
static void sort(struct undo_log_index *index)
{
	uint32_t(*starts)[RADIX] = mem_zalloc(RADIX_PASSES * sizeof(*starts));
	uint64_t *spare = mem_alloc((index->count + 1) * sizeof(*spare));

	for (size_t i = 0; i < index->count; i++)
		for (int pass = 0; pass < RADIX_PASSES; pass++)
			starts[pass][digit_of(index->items[i], pass)]++;
	for (int pass = 0; pass < RADIX_PASSES; pass++) {
		uint64_t *from = index->items;
		uint32_t sum = 0;

		for (size_t digit = 0; digit < RADIX; digit++) {
			sum += starts[pass][digit];
			starts[pass][digit] = sum - starts[pass][digit];
		}
		for (size_t i = 0; i < index->count; i++)
			spare[starts[pass][digit_of(from[i], pass)]++] = from[i];
		index->items = spare;
		spare = from;
	}
	free(spare);
	free(starts);
}

static void remove_repeats(struct undo_log_index *index)
{
	size_t count = 0;

	for (size_t i = 0; i < index->count; i++)
		if (count == 0 || index->items[i] != index->items[count - 1])
			index->items[count++] = index->items[i];
	index->count = count;
}

/* The last page is filled up with its last item. */
static void write_page(const uint64_t *items, size_t count, struct buf *buf)
{
	uint8_t *page = buf_extend(buf, UNDO_LOG_PAGE_SIZE);

	ASSERT(page);
	for (size_t i = 0; i < UNDO_LOG_PAGE_ITEMS; i++) {
		uint64_t item = items[i < count ? i : count - 1];
		uint8_t *at = page + i * UNDO_LOG_ITEM_SIZE;

		endian_put_u32(at, key_of(item));
		at[4] = (uint8_t)(item >> 8);
		at[5] = (uint8_t)item;
	}
	endian_put_u32(page + PAGE_CRC_AT, crc_of(page, PAGE_CRC_AT));
}

void undo_log_index_seal(struct undo_log_index *index, struct buf *buf)
{
	uint64_t *fences;

	release_chains(index);
	sort(index);
	remove_repeats(index);
	index->capacity = undo_log_index_page_count(index->count);
	fences = mem_alloc((index->capacity + 1) * sizeof(*fences));
	for (size_t at = 0; at < index->count; at += UNDO_LOG_PAGE_ITEMS) {
		write_page(index->items + at, index->count - at, buf);
		fences[at / UNDO_LOG_PAGE_ITEMS] = index->items[at];
	}
	free(index->items);
	index->items = fences;
}

/* ---- once it is sealed ---- */

size_t undo_log_index_find_page(const struct undo_log_index *index,
				const struct undo_log_search *search)
{
	uint64_t target = item_of(search->key, search->extent);
	size_t low = 0, high = undo_log_index_page_count(index->count);

	while (high - low > 1) {
		size_t middle = low + (high - low) / 2;

		if (index->items[middle] <= target)
			low = middle;
		else
			high = middle;
	}
	return low;
}

static uint64_t read_item(const uint8_t *page, size_t position)
{
	const uint8_t *at = page + position * UNDO_LOG_ITEM_SIZE;

	return item_of(endian_get_u32(at), (uint32_t)at[4] << 8 | at[5]);
}

bool undo_log_index_is_intact(const struct undo_log_index *index, size_t number,
			      const uint8_t page[UNDO_LOG_PAGE_SIZE])
{
	return endian_get_u32(page + PAGE_CRC_AT) == crc_of(page, PAGE_CRC_AT) &&
	       read_item(page, 0) == index->items[number];
}

int undo_log_index_search_page(const struct undo_log_index *index,
			       const struct undo_log_search *search, size_t number,
			       const uint8_t page[UNDO_LOG_PAGE_SIZE])
{
	/* The items before low are less than the bound, and those from high on are not. */
	uint64_t bound = item_of(search->key, search->extent) + !search->is_forward;
	size_t low = 0, high = UNDO_LOG_PAGE_ITEMS;
	uint64_t item;

	if (!undo_log_index_is_intact(index, number, page))
		return -EBADMSG;
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (read_item(page, middle) < bound)
			low = middle + 1;
		else
			high = middle;
	}
	if (search->is_forward && low < UNDO_LOG_PAGE_ITEMS)
		item = read_item(page, low);
	else if (search->is_forward && number + 1 < undo_log_index_page_count(index->count))
		item = index->items[number + 1];
	else if (!search->is_forward && low > 0)
		item = read_item(page, low - 1);
	else
		return -ENOENT;
	if (key_of(item) != search->key || (item >= bound) != search->is_forward)
		return -ENOENT;
	return (int)extent_of(item);
}
