#ifndef REPLICA_HISTORY_KEY_INDEX_H
#define REPLICA_HISTORY_KEY_INDEX_H

#include "replica/history/block.h"

/*
 * The index of one history file: which of its extents have a record with a given key. A key is a
 * 32-bit hash, so a reader still compares the paths in the extents that it is sent to.
 *
 * While the file grows, adding a key appends to an array and nothing more; the first search builds
 * hash chains over it. When the file is sealed, the array is sorted and stored in pages:
 *
 *	page	{key(4) extent(2)}... crc(4)
 *
 * Only the first item of each page, its fence, stays in memory. So a search reads one page.
 */
enum {
	UNDO_LOG_EXTENT_COUNT_MAX = 1 << 16,
	UNDO_LOG_ITEM_SIZE = 6,
	UNDO_LOG_PAGE_ITEMS = 128,
	UNDO_LOG_PAGE_SIZE = UNDO_LOG_PAGE_ITEMS * UNDO_LOG_ITEM_SIZE + 4,
};

/* The keys of every record of a znode, of its children's creates and deletes, and of its delete. */
uint32_t undo_log_key_of_znode(struct bytes path);
uint32_t undo_log_key_of_children(struct bytes path);
uint32_t undo_log_key_of_delete(struct bytes path, zxid_t czxid);

/* The key of a znode plus one of these is the key of its records that have that property. */
enum {
	UNDO_LOG_KEY_LONG_VALUE = 1,
	UNDO_LOG_KEY_LONG_ACLS = 2,
	/* A delete with an ACL that is not public. Files that 1.x has sealed lack this key. */
	UNDO_LOG_KEY_PRIVATE_DELETE = 3,
};

/* An item is key << 16 | extent. A zeroed index is empty. */
struct undo_log_index {
	uint64_t *items; /* the fences, once it is sealed */
	size_t count;    /* of all items */
	size_t capacity;
	/* The chains link the first chained_count items, by their position plus one. */
	uint32_t *heads;
	uint32_t *links;
	size_t chained_count;
};

void undo_log_index_release(struct undo_log_index *index);

/* Adds the keys of a block. Extents must not decrease. 0 or -EBADMSG. */
int undo_log_index_add(struct undo_log_index *index, struct bytes block, uint32_t extent);
/* Sorts the items, appends their pages to buf, and keeps the fences. */
void undo_log_index_seal(struct undo_log_index *index, struct buf *buf);

static inline size_t undo_log_index_page_count(size_t item_count)
{
	return (item_count + UNDO_LOG_PAGE_ITEMS - 1) / UNDO_LOG_PAGE_ITEMS;
}

struct undo_log_search {
	uint32_t key;
	uint32_t extent; /* The search begins with this one. */
	bool is_forward;
};

/* Each search returns the nearest extent with the key, or -ENOENT. */
int undo_log_index_search(struct undo_log_index *index, const struct undo_log_search *search);
/* A sealed index, which must not be empty, names the page to read first. -EBADMSG: it is damaged.
 */
size_t undo_log_index_find_page(const struct undo_log_index *index,
				const struct undo_log_search *search);
bool undo_log_index_is_intact(const struct undo_log_index *index, size_t number,
			      const uint8_t page[UNDO_LOG_PAGE_SIZE]);
int undo_log_index_search_page(const struct undo_log_index *index,
			       const struct undo_log_search *search, size_t number,
			       const uint8_t page[UNDO_LOG_PAGE_SIZE]);

#endif
