/* The cache of znodes: its entries, and what replies, own writes and events do to them. */
#include "fs/cache/znode_impl.h"

#include <stdlib.h>
#include <string.h>

#include "fs/base/reply.h"
#include "fs/cache/announced.h"
#include "fs/cache/listing.h"
#include "fs/core/fs.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/client/client.h"
#include "src/zk/path.h"

/* Most znodes have no children, and share this list. */
static char no_children[1];

/* ---- entries ---- */

static size_t memory_of(const struct znode *znode)
{
	size_t size = znode->value ? znode->value->size : 0;

	return znode->children_memory ? size + (size_t)znode->children.encoded.size : size;
}

/* Whether an entry that is in use needs its list, to find deletions after a reconnection. */
static bool keeps_lists(struct znode_cache *cache)
{
	return !cache->one_shot && list_item(cache, struct fs, znodes)->options->inotify;
}

static void recount_pinned(struct znode_cache *cache, struct znode *znode)
{
	cache->pinned_cost -= znode->pinned_cost;
	znode->pinned_cost = 0;
	if (znode->use_count == 0)
		return;
	znode->pinned_cost = znode->overhead + bytes_size(znode->acl.list.encoded) +
			     (keeps_lists(cache) ? bytes_size(znode->children.encoded) : 0);
	cache->pinned_cost += znode->pinned_cost;
}

/* The last term of the first sum is the header and the rounding of the ACL's block. */
void znode_recount(struct znode_cache *cache, struct znode *znode)
{
	size_t size = mem_cost(sizeof(*znode)) + mem_cost(strlen(znode->path) + 1) +
		      2 * MAP_BUCKET_COST + mem_cost(0) / 2;

	if (znode->value)
		size += mem_cost(sizeof(*znode->value));
	if (znode->children_memory && znode->children_memory != no_children)
		size += mem_cost(0);
	size += announced_cost(znode->announced);
	if (size > UINT32_MAX)
		size = UINT32_MAX;
	cache->overhead += size - znode->overhead;
	if (znode->is_spared)
		cache->spared_cost += size - znode->overhead;
	znode->overhead = (uint32_t)size;
	recount_pinned(cache, znode);
}

void znode_store_value(struct znode_cache *cache, struct znode *znode, struct value *value)
{
	cache->size -= memory_of(znode);
	value_drop(znode->value);
	znode->value = value;
	cache->size += memory_of(znode);
	znode_recount(cache, znode);
	if (!value)
		znode->known &= ~(unsigned)ZNODE_DATA;
}

void znode_store_children(struct znode_cache *cache, struct znode *znode,
			  const struct jute_strings *children)
{
	if (cache->on_relisting)
		cache->on_relisting(list_item(cache, struct fs, znodes), znode);
	cache->size -= memory_of(znode);
	if (znode->children_memory != no_children)
		free(znode->children_memory);
	znode->children_memory = NULL;
	znode->children = JUTE_STRINGS_NULL;
	if (children) {
		size_t size = bytes_size(children->encoded);

		znode->children_memory = size ? mem_dup(children->encoded.data, size) : no_children;
		znode->children = *children;
		znode->children.encoded.data = znode->children_memory;
		if (children->count > 0)
			znode->mean_name_size = (unsigned)(size / (size_t)children->count);
	} else {
		znode->known &= ~(unsigned)ZNODE_CHILDREN;
	}
	cache->size += memory_of(znode);
	znode_recount(cache, znode);
}

static struct znode *entry_new(struct znode_cache *cache, struct bytes path)
{
	struct znode *znode = slabs_zalloc(&cache->slabs);

	znode->path = bytes_dup(path);
	znode->era = cache->eras.now;
	znode->children = JUTE_STRINGS_NULL;
	list_init(&znode->waiting);
	list_init(&znode->arming);
	list_init(&znode->formers);
	list_init(&znode->lru);
	list_append(&cache->lru, &znode->lru);
	map_insert(&cache->by_path, &znode->by_path, bytes_of_text(znode->path));
	znode_recount(cache, znode);
	return znode;
}

static void leave_lru(struct znode_cache *cache, struct znode *znode)
{
	list_remove(&znode->lru);
	if (znode->is_spared)
		cache->spared_cost -= znode->overhead;
	znode->is_spared = false;
}

static void entry_free(struct znode_cache *cache, struct znode *znode)
{
	ASSERT(list_is_empty(&znode->waiting) && znode->asked == 0);
	znode_store_value(cache, znode, NULL);
	znode_store_children(cache, znode, NULL);
	znode_acl_drop(cache, znode);
	listing_drop(cache, znode);
	map_remove(&cache->by_path, &znode->by_path);
	leave_lru(cache, znode);
	cache->overhead -= znode->overhead;
	cache->pinned_cost -= znode->pinned_cost;
	announced_free(znode->announced);
	free(znode->path);
	slabs_free(&cache->slabs, znode);
}

bool znode_is_busy(const struct znode *znode)
{
	return znode->asked != 0 || !list_is_empty(&znode->waiting) ||
	       list_is_linked(&znode->arming);
}

/*
 * Whether the entry stays until it is evicted, although nothing is known of its znode. The next ACL
 * is compared with its attributes.
 */
static bool is_remembered(const struct znode *znode)
{
	return znode_is_remembered(znode) ||
	       (!znode->is_gone && (znode->is_kept || znode->attrs.has));
}

void znode_make_newest(struct znode_cache *cache, struct znode *znode)
{
	leave_lru(cache, znode);
	list_append(&cache->lru, &znode->lru);
}

void znode_note_gone(struct znode_cache *cache, struct znode *znode)
{
	znode->is_gone = true;
	leave_lru(cache, znode);
	list_prepend(&cache->lru, &znode->lru);
}

static void evict(struct znode_cache *cache, struct znode *znode)
{
	bool is_used = znode->use_count > 0;

	if (!is_used && (znode->is_spared || !znode_is_remembered(znode))) {
		entry_free(cache, znode);
		return;
	}
	leave_lru(cache, znode);
	znode_store_value(cache, znode, NULL);
	listing_drop(cache, znode);
	if (!is_used || !keeps_lists(cache))
		znode_store_children(cache, znode, NULL);
	if (is_used)
		return;
	znode_acl_drop(cache, znode);
	znode->is_spared = true;
	cache->spared_cost += znode->overhead;
	list_append(&cache->spared, &znode->lru);
}

/* The entry that has to go next, or NULL. */
static struct znode *next_victim(const struct znode_cache *cache)
{
	enum { SPARED_SHARE = 4 };
	bool is_full = znode_cache_cost(cache) - cache->pinned_cost > cache->unpinned_max;
	struct list *oldest = list_first(&cache->lru);
	struct znode *znode;

	if (is_full && cache->spared_cost > cache->unpinned_max / SPARED_SHARE)
		oldest = list_first(&cache->spared);
	znode = oldest ? list_item(oldest, struct znode, lru) : NULL;
	return znode && (is_full || znode->is_gone) ? znode : NULL;
}

bool znode_cache_shrink(struct fs *fs)
{
	enum { SLICE_COUNT = 1024 };
	struct znode_cache *cache = &fs->znodes;
	bool has_evicted = false;

	for (int i = 0; i < SLICE_COUNT; i++) {
		struct znode *znode = next_victim(cache);

		if (!znode || (znode_is_busy(znode) && (size_t)i >= cache->by_path.count))
			return false;
		if (znode_is_busy(znode)) {
			znode_make_newest(cache, znode);
		} else {
			evict(cache, znode);
			has_evicted = true;
		}
	}
	return has_evicted;
}

static struct znode *entry_find(const struct fs *fs, struct bytes path)
{
	struct map_entry *found = map_find(&fs->znodes.by_path, path);
	struct znode *znode = found ? map_item(found, struct znode, by_path) : NULL;

	if (znode)
		znode_catch_up(fs, znode);
	return znode;
}

struct znode *znode_entry(struct fs *fs, struct bytes path)
{
	struct znode *znode = entry_find(fs, path);

	if (!znode)
		return entry_new(&fs->znodes, path);
	znode_make_newest(&fs->znodes, znode);
	return znode;
}

void znode_cache_init(struct znode_cache *cache)
{
	*cache = (struct znode_cache){.recent_round = 1, .unpinned_max = SIZE_MAX};
	slabs_init(&cache->slabs, sizeof(struct znode));
	map_init(&cache->by_path);
	map_init(&cache->by_hash);
	list_init(&cache->lru);
	list_init(&cache->spared);
	list_init(&cache->to_arm);
}

void znode_cache_release(struct znode_cache *cache)
{
	map_for_each (&cache->by_path, at) {
		struct znode *znode = map_item(at, struct znode, by_path);

		/* The client is gone, so no answers come any more. */
		list_for_each_safe (&znode->waiting, link)
			free(list_item(link, struct asker, link));
		list_init(&znode->waiting);
		znode->asked = 0;
		list_remove(&znode->arming);
		entry_free(cache, znode);
	}
	ASSERT(znode_cache_cost(cache) == 0 && cache->pinned_cost == 0);
	map_release(&cache->by_path);
	map_release(&cache->by_hash);
	journal_release(&cache->journal);
}

struct znode *znode_peek(const struct fs *fs, struct bytes path)
{
	return entry_find(fs, path);
}

struct znode *znode_use(struct fs *fs, struct bytes path)
{
	struct znode *znode = znode_entry(fs, path);

	znode->use_count++;
	recount_pinned(&fs->znodes, znode);
	return znode;
}

void znode_unuse(struct fs *fs, struct znode *znode)
{
	ASSERT(znode->use_count > 0);
	znode->use_count--;
	recount_pinned(&fs->znodes, znode);
	/* An entry with known parts may be of use again. */
	if (znode->use_count == 0 && znode->known == 0 && !is_remembered(znode) &&
	    !znode_is_busy(znode))
		entry_free(&fs->znodes, znode);
	else if (znode->use_count == 0 && !list_is_linked(&znode->lru))
		list_prepend(&fs->znodes.lru, &znode->lru);
}

/* ---- what is known ---- */

/* Names that came or went without an event are dated by the answer that shows it. */
static void date_list(struct znode *znode, const struct zk_stat *stat)
{
	if (znode->exists && znode->stat.czxid != stat->czxid)
		znode->names_changed_ms = 0;
	else if (znode->exists && znode->stat.pzxid != stat->pzxid && !znode->awaits_names_stat)
		znode->names_changed_ms = msec_wall();
	znode->awaits_names_stat = false;
}

/* Whether the Stat shows a change, which perhaps no event has reported. */
static bool is_newer(const struct znode *znode, const struct zk_stat *stat)
{
	return znode->exists &&
	       (znode->stat.mzxid != stat->mzxid || znode->stat.pzxid != stat->pzxid ||
		znode->stat.aversion != stat->aversion);
}

/* The zxids of a new Stat tell whether the value and the list from before still hold. */
void znode_store_stat(struct znode_cache *cache, struct znode *znode, const struct zk_stat *stat)
{
	if (is_newer(znode, stat))
		journal_add(&cache->journal, znode_path(znode));
	date_list(znode, stat);
	if (!zk_path_is_system(znode_path(znode)))
		cache->witness_zxid =
			number_max(cache->witness_zxid, number_max(stat->mzxid, stat->pzxid));
	if (znode->stat.aversion != stat->aversion)
		znode->readable = false;
	znode->exists = true;
	znode->is_gone = false;
	znode->stat = *stat;
	znode_acl_check(znode);
	listing_check(cache, znode);
	znode->known = ZNODE_STAT;
	if (znode->value && znode->value->czxid == stat->czxid &&
	    znode->value->mzxid == stat->mzxid)
		znode->known |= ZNODE_DATA;
	if (znode->children_memory && znode->children_pzxid == stat->pzxid &&
	    znode->children_cversion == stat->cversion &&
	    znode->children.count == stat->num_children)
		znode->known |= ZNODE_CHILDREN;
	znode->last_known = znode->known;
}

void znode_store_missing(struct fs *fs, struct znode *znode)
{
	znode_store_value(&fs->znodes, znode, NULL);
	znode_store_children(&fs->znodes, znode, NULL);
	znode_acl_drop(&fs->znodes, znode);
	listing_drop(&fs->znodes, znode);
	znode->exists = false;
	znode->attrs_are_lost = false;
	znode->readable = false;
	znode->known = znode->last_known = 0;
	znode->file_czxid = 0;
	memset(&znode->stat, 0, sizeof(znode->stat));
	znode_note_gone(&fs->znodes, znode);
}

void znode_listed_anew(struct fs *fs, struct bytes path)
{
	struct znode *dir;

	if (bytes_equal_text(path, "/"))
		return;
	znode_forget(fs, zk_path_parent(path), ZNODE_STAT | ZNODE_CHILDREN);
	dir = entry_find(fs, zk_path_parent(path));
	if (!dir)
		return;
	dir->names_changed_ms = msec_wall();
	dir->awaits_names_stat = true;
}

void znode_noticed(struct fs *fs, struct bytes parent)
{
	struct znode *znode = entry_find(fs, parent);

	znode_forget(fs, parent, ZNODE_STAT | ZNODE_CHILDREN);
	if (znode)
		znode->awaits_names_stat = true;
}

void znode_made_as_file(struct fs *fs, struct bytes path, zxid_t czxid)
{
	struct znode *znode = fs->options->emptydir ? znode_entry(fs, path) : NULL;

	if (!znode)
		return;
	znode->file_czxid = czxid;
	znode->is_gone = false;
}

/* A server trims the values of quotas, so it may have stored less than the mount has sent. */
static void drop_trimmed_value(struct fs *fs, struct znode *znode)
{
	if (!(znode->known & ZNODE_DATA) || znode->value->size == (size_t)znode->stat.data_length)
		return;
	znode_store_value(&fs->znodes, znode, NULL);
	znode->known &= ~(unsigned)ZNODE_DATA;
	znode->last_known = znode->known;
}

void znode_created(struct fs *fs, struct bytes path, struct bytes data, const struct zk_stat *stat)
{
	struct znode *znode = znode_entry(fs, path);

	if (!bytes_is_null(data) && data.size == 0)
		znode_made_as_file(fs, path, stat->czxid);
	znode_store_stat(&fs->znodes, znode, stat);
	znode_store_value(&fs->znodes, znode, value_new(data, stat));
	znode_store_children(&fs->znodes, znode, &(struct jute_strings){.encoded = {.data = ""}});
	znode->children_pzxid = stat->pzxid;
	znode->children_cversion = stat->cversion;
	znode->known = znode->last_known = ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN;
	drop_trimmed_value(fs, znode);
	znode_note_checked(fs, znode);
	znode_note_confirmed(fs, znode, loop_now_ms(fs->loop));
	znode->readable = false; /* until znode_acl_set knows better */
	znode_listed_anew(fs, path);
	listing_expect(fs, path, true);
}

void znode_set(struct fs *fs, struct bytes path, struct value *value, const struct zk_stat *stat)
{
	struct znode *znode = znode_entry(fs, path);

	if (value)
		znode_store_value(&fs->znodes, znode, value_hold(value));
	znode_store_stat(&fs->znodes, znode, stat);
	drop_trimmed_value(fs, znode);
	znode_note_checked(fs, znode);
}

void znode_set_replied(struct fs *fs, struct bytes path, struct bytes data,
		       const struct zk_reply *reply)
{
	struct zk_stat stat;
	struct value *value;

	if (!reply_stat(reply, &stat)) {
		znode_forget(fs, path, ZNODE_STAT | ZNODE_DATA);
		return;
	}
	value = value_new(data, &stat);
	znode_set(fs, path, value, &stat);
	value_drop(value);
}

void znode_deleted(struct fs *fs, struct bytes path)
{
	struct znode *znode = entry_find(fs, path);

	if (znode)
		znode_store_missing(fs, znode);
	znode_listed_anew(fs, path);
	listing_expect(fs, path, false);
}

void znode_forget(struct fs *fs, struct bytes path, unsigned parts)
{
	struct znode *znode = entry_find(fs, path);

	journal_add(&fs->znodes.journal, path);
	if (!znode)
		return;
	znode->known &= ~(parts | ZNODE_STAT);
	/* A directory whose names have changed still leads to the files in it. */
	znode->last_known &= parts == (ZNODE_STAT | ZNODE_CHILDREN) ? ~(unsigned)ZNODE_CHILDREN : 0;
	if (parts & ZNODE_ACL)
		znode->acl.is_known = false;
	if (parts == ZNODE_ALL)
		znode_note_gone(&fs->znodes, znode);
}

void znode_doubt(struct fs *fs, struct bytes path)
{
	struct znode *znode = entry_find(fs, path);

	journal_add(&fs->znodes.journal, path);
	if (!znode)
		return;
	znode_store_value(&fs->znodes, znode, NULL);
	znode_store_children(&fs->znodes, znode, NULL);
	znode->readable = false;
	znode->acl.is_known = false;
	znode->known = znode->last_known = 0;
}
