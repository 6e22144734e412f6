/* What watch events and the replies to own writes do to the cache. */
#include "fs/cache/cache_impl.h"

#include "fs/base/reply.h"
#include "fs/cache/name_set.h"
#include "src/client/protect.h"
#include "src/zk/path.h"

/* ---- events ---- */

void znode_forget(struct cache *cache, struct bytes path, unsigned parts)
{
	struct znode *znode = znode_peek(cache, path);

	journal_add(&cache->journal, path);
	if (!znode)
		return;
	znode->known &= ~(parts | ZNODE_STAT);
	/* A directory whose names have changed still leads to the files in it. */
	znode->last_known &= parts == (ZNODE_STAT | ZNODE_CHILDREN) ? ~(unsigned)ZNODE_CHILDREN : 0;
	if (parts & ZNODE_ACL)
		acl_outdate(znode);
	if (parts == ZNODE_ALL)
		lru_note_gone(cache, znode);
}

void znode_listed_anew(struct cache *cache, struct bytes path)
{
	struct znode *dir;

	if (bytes_equal_text(path, "/"))
		return;
	znode_forget(cache, zk_path_parent(path), ZNODE_STAT | ZNODE_CHILDREN);
	dir = znode_peek(cache, zk_path_parent(path));
	if (dir)
		facts_note_child(cache, dir, false);
}

void znode_noticed(struct cache *cache, struct bytes parent)
{
	struct znode *znode = znode_peek(cache, parent);

	znode_forget(cache, parent, ZNODE_STAT | ZNODE_CHILDREN);
	if (znode)
		facts_note_child(cache, znode, true);
}

void znode_outdate(struct cache *cache, const struct zk_changed_znode *changed)
{
	unsigned value = changed->kind >= ZK_CHANGED_ZNODE ? ZNODE_DATA : 0;
	struct znode *znode = znode_peek(cache, changed->path);

	znode_forget(cache, changed->path, ZNODE_STAT | ZNODE_CHILDREN | value);
	if (!znode)
		return;
	trust_end_recent(znode);
	/* The path may have another znode now, which the session may not read. */
	if (changed->kind >= ZK_CHANGED_ZNODE)
		znode->readable = false;
	if (changed->kind != ZK_CHANGED_ACL)
		return;
	acl_outdate(znode);
	/* A one-shot watch is used up without an event while the session may not read the znode. */
	trust_note_armed(znode, 0);
}

/* ---- own writes ---- */

void listing_doubt(struct cache *cache, struct bytes path)
{
	struct znode *dir = znode_peek(cache, zk_path_parent(path));

	if (dir)
		trust_end_recent(dir);
}

void listing_expect(struct cache *cache, struct bytes path, bool exists)
{
	const struct znode *dir = znode_peek(cache, zk_path_parent(path));

	if (dir && dir->listing.names && name_set_has(dir->listing.names, path) != exists)
		listing_doubt(cache, path);
}

void znode_made_as_file(struct cache *cache, struct bytes path, zxid_t czxid)
{
	if (cache->options->emptydir)
		facts_note_file(znode_entry(cache, path), czxid);
}

/* A server trims the values of quotas, so it may have stored less than the mount has sent. */
static void drop_trimmed_value(struct cache *cache, struct znode *znode)
{
	if (!(znode->known & ZNODE_DATA) || znode->value->size == (size_t)znode->stat.data_length)
		return;
	facts_store_value(cache, znode, NULL);
	znode->last_known = znode->known;
}

void znode_created(struct cache *cache, struct bytes path, struct bytes data,
		   const struct zk_stat *stat)
{
	struct znode *znode = znode_entry(cache, path);

	if (!bytes_is_null(data) && data.size == 0)
		znode_made_as_file(cache, path, stat->czxid);
	facts_store_stat(cache, znode, stat);
	facts_store_value(cache, znode, value_new(data, stat));
	facts_store_children(cache, znode, &(struct jute_strings){.encoded = {.data = ""}}, stat);
	znode->known = znode->last_known = ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN;
	drop_trimmed_value(cache, znode);
	trust_note_checked(cache, znode);
	trust_note_confirmed(cache, znode, cache->now.ms);
	znode->readable = false; /* until znode_acl_set knows better */
	znode_listed_anew(cache, path);
	listing_expect(cache, path, true);
}

void znode_set(struct cache *cache, struct bytes path, struct value *value,
	       const struct zk_stat *stat)
{
	struct znode *znode = znode_entry(cache, path);

	if (value)
		facts_store_value(cache, znode, value_hold(value));
	facts_store_stat(cache, znode, stat);
	drop_trimmed_value(cache, znode);
	trust_note_checked(cache, znode);
}

void znode_set_replied(struct cache *cache, struct bytes path, struct bytes data,
		       const struct zk_reply *reply)
{
	struct zk_stat stat;
	struct value *value;

	if (!reply_stat(reply, &stat)) {
		znode_forget(cache, path, ZNODE_STAT | ZNODE_DATA);
		return;
	}
	value = value_new(data, &stat);
	znode_set(cache, path, value, &stat);
	value_drop(value);
}

void znode_acl_set(struct cache *cache, struct bytes path, const struct zk_acls *acls,
		   const struct zk_stat *stat)
{
	struct znode *znode = znode_use(cache, path);

	acl_take(cache, znode, acls, stat);
	/* No other setACL has come in between, so what was readable still is. */
	if (znode->stat.czxid == stat->czxid && znode->stat.aversion == stat->aversion - 1)
		znode->stat.aversion = stat->aversion;
	znode_set(cache, path, NULL, stat);
	znode->readable |= protect_is_public(acls);
	znode_unuse(cache, znode);
}

void znode_deleted(struct cache *cache, struct bytes path)
{
	struct znode *znode = znode_peek(cache, path);

	if (znode)
		facts_store_missing(cache, znode);
	znode_listed_anew(cache, path);
	listing_expect(cache, path, false);
}

void znode_doubt(struct cache *cache, struct bytes path)
{
	struct znode *znode = znode_peek(cache, path);

	journal_add(&cache->journal, path);
	if (!znode)
		return;
	facts_store_value(cache, znode, NULL);
	facts_store_children(cache, znode, NULL, NULL);
	znode->readable = false;
	acl_outdate(znode);
	znode->known = znode->last_known = 0;
}
