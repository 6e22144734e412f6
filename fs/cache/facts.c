/* What an entry says of its znode: the Stat, the value and the children. */
#include "fs/cache/cache_impl.h"

#include <stdlib.h>
#include <string.h>

#include "fs/cache/announced.h"
#include "fs/cache/name_set.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/zk/path.h"

/* Most znodes have no children, and share this list. */
static char no_children[1];

static size_t memory_of(const struct znode *znode)
{
	size_t size = znode->value ? znode->value->size : 0;

	return znode->list.memory ? size + (size_t)znode->children.encoded.size : size;
}

void facts_store_value(struct cache *cache, struct znode *znode, struct value *value)
{
	cache->size -= memory_of(znode);
	value_drop(znode->value);
	znode->value = value;
	cache->size += memory_of(znode);
	lru_recount(cache, znode);
	if (!value)
		znode->known &= ~(unsigned)ZNODE_DATA;
}

/* A comparison may need the old list of a directory that watchers know (fs/events/compare.h). */
static void drop_children(struct cache *cache, struct znode *znode)
{
	struct znode_list list = znode->list;

	if (list.memory == no_children)
		list.memory = NULL;
	if (znode->list.memory && znode->use_count > 0 && !cache->one_shot) {
		struct cache_output *output = cache_emit(cache, CACHE_OLD_LIST, znode);

		output->old.children = znode->children;
		output->old.list = list;
	} else {
		free(list.memory);
	}
	znode->list.memory = NULL;
	znode->children = JUTE_STRINGS_NULL;
}

void facts_store_children(struct cache *cache, struct znode *znode,
			  const struct jute_strings *children, const struct zk_stat *stat)
{
	cache->size -= memory_of(znode);
	drop_children(cache, znode);
	if (children) {
		size_t size = bytes_size(children->encoded);

		znode->list.memory = size ? mem_dup(children->encoded.data, size) : no_children;
		znode->list.pzxid = stat->pzxid;
		znode->list.cversion = stat->cversion;
		znode->children = *children;
		znode->children.encoded.data = znode->list.memory;
		if (children->count > 0)
			znode->list.mean_name_size = (unsigned)(size / (size_t)children->count);
	} else {
		znode->known &= ~(unsigned)ZNODE_CHILDREN;
	}
	cache->size += memory_of(znode);
	lru_recount(cache, znode);
}

void facts_restore_children(struct cache *cache, struct znode *dir)
{
	struct jute_strings children;
	struct buf encoded;

	if (!dir->listing.names || (dir->known & (ZNODE_STAT | ZNODE_CHILDREN)) != ZNODE_STAT)
		return;
	buf_init(&encoded, SIZE_MAX); /* NAME_SET_COUNT_MAX bounds it */
	map_for_each (&dir->listing.names->names, at)
		jute_write_ustring(&encoded, map_entry_key(at));
	children = (struct jute_strings){dir->stat.num_children, buf_bytes(&encoded)};
	facts_store_children(cache, dir, &children, &dir->stat);
	buf_release(&encoded);
	dir->known |= ZNODE_CHILDREN;
	dir->last_known = dir->known;
}

/* Names that came or went without an event are dated by the answer that shows it. */
static void date_list(const struct cache *cache, struct znode *znode, const struct zk_stat *stat)
{
	if (znode->exists && znode->stat.czxid != stat->czxid)
		znode->local.names_changed_ms = 0;
	else if (znode->exists && znode->stat.pzxid != stat->pzxid &&
		 !znode->local.awaits_names_stat)
		znode->local.names_changed_ms = cache->now.wall_ms;
	znode->local.awaits_names_stat = false;
}

/* Whether the Stat shows a change, which perhaps no event has reported. */
static bool is_newer(const struct znode *znode, const struct zk_stat *stat)
{
	return znode->exists &&
	       (znode->stat.mzxid != stat->mzxid || znode->stat.pzxid != stat->pzxid ||
		znode->stat.aversion != stat->aversion);
}

/* The zxids of a new Stat tell whether the value and the list from before still hold. */
void facts_store_stat(struct cache *cache, struct znode *znode, const struct zk_stat *stat)
{
	if (is_newer(znode, stat))
		journal_add(&cache->journal, znode_path(znode));
	date_list(cache, znode, stat);
	if (!zk_path_is_system(znode_path(znode)))
		cache->witness_zxid =
			number_max(cache->witness_zxid, number_max(stat->mzxid, stat->pzxid));
	if (znode->stat.aversion != stat->aversion)
		znode->readable = false;
	znode->exists = true;
	lru_revive(znode);
	znode->stat = *stat;
	acl_check(znode);
	name_set_check(cache, znode);
	znode->known = ZNODE_STAT;
	if (znode->value && znode->value->czxid == stat->czxid &&
	    znode->value->mzxid == stat->mzxid)
		znode->known |= ZNODE_DATA;
	if (znode->list.memory && znode->list.pzxid == stat->pzxid &&
	    znode->list.cversion == stat->cversion && znode->children.count == stat->num_children)
		znode->known |= ZNODE_CHILDREN;
	znode->last_known = znode->known;
}

void facts_store_missing(struct cache *cache, struct znode *znode)
{
	facts_store_value(cache, znode, NULL);
	facts_store_children(cache, znode, NULL, NULL);
	acl_note_missing(cache, znode);
	name_set_drop(cache, znode);
	znode->exists = false;
	znode->readable = false;
	znode->known = znode->last_known = 0;
	znode->local.file_czxid = 0;
	memset(&znode->stat, 0, sizeof(znode->stat));
	lru_note_gone(cache, znode);
}

void facts_catch_up(struct cache *cache, struct znode *znode)
{
	if (znode->trust.era == cache->eras.now)
		return;
	if (!znode_is_current(cache, znode)) {
		znode->known = 0;
		lru_keep(znode, cache->options->stale_ms > 0 && znode->last_known != 0);
		name_set_drop(cache, znode);
	}
	if (znode->trust.era < cache->eras.history_era) {
		facts_store_value(cache, znode, NULL);
		znode->list.pzxid = ZXID_OF_NOTHING;
		limit_forget_refusal(znode);
		acl_outdate(znode);
		if (znode->watchers.announced)
			znode->watchers.announced->mzxid = ZXID_OF_NOTHING;
	}
	trust_enter_era(cache, znode);
}

/* ---- what no server knows ---- */

void facts_note_child(const struct cache *cache, struct znode *dir, bool is_notice)
{
	if (!is_notice)
		dir->local.names_changed_ms = cache->now.wall_ms;
	dir->local.awaits_names_stat = true;
}

void facts_note_file(struct znode *znode, zxid_t czxid)
{
	znode->local.file_czxid = czxid;
	lru_revive(znode);
}

void znode_count_replaced(struct znode *znode)
{
	znode->local.replaced_count++;
}
