#include "fs/cache/listing.h"

#include <stdlib.h>
#include <string.h>

#include "fs/cache/znode_impl.h"
#include "fs/core/fs.h"
#include "src/base/mem.h"
#include "src/client/client.h"
#include "src/zk/path.h"

/* Each lookup that has to ask the server pays for fetching a list of this many names. */
enum { NAMES_PER_LOOKUP = 1000 };

struct cached_listing {
	struct map names;
	size_t size; /* its part of the cache's */
	zxid_t czxid;
	uint32_t cversion; /* the one that the server has, if every change had an event */
	/* The session's last zxid when a name was last deleted, or -1. */
	zxid_t seen_at_delete;
};

struct listed {
	struct map_entry by_name;
	char name[];
};

static void add(struct znode_cache *cache, struct cached_listing *listing, struct bytes name)
{
	size_t size = bytes_size(name);
	struct listed *listed = mem_zalloc(sizeof(*listed) + size + 1);

	memcpy(listed->name, name.data, size);
	map_insert(&listing->names, &listed->by_name, bytes_of(listed->name, size));
	listing->size += sizeof(*listed) + size;
	cache->size += sizeof(*listed) + size;
}

static void discard(struct znode_cache *cache, struct cached_listing *listing,
		    struct map_entry *entry)
{
	size_t size = sizeof(struct listed) + bytes_size(map_entry_key(entry));

	listing->size -= size;
	cache->size -= size;
	map_remove(&listing->names, entry);
	free(map_item(entry, struct listed, by_name));
}

void listing_drop(struct znode_cache *cache, struct znode *dir)
{
	if (!dir->listing)
		return;
	map_for_each (&dir->listing->names, at)
		discard(cache, dir->listing, at);
	map_release(&dir->listing->names);
	free(dir->listing);
	dir->listing = NULL;
}

size_t listing_size(const struct znode *dir)
{
	return dir->listing ? dir->listing->size : 0;
}

/* A listing that fills the cache would be evicted at once, and built again for each lookup. */
static bool fits(const struct znode_cache *cache, const struct znode *dir)
{
	size_t count = (size_t)dir->stat.num_children;

	return count <= LISTING_NAMES_MAX &&
	       count * (sizeof(struct listed) + dir->mean_name_size) <= cache->unpinned_max / 2;
}

/* The listing, built now if the list is known; or NULL. */
static struct cached_listing *listing_of(struct znode_cache *cache, struct znode *dir)
{
	const unsigned parts = ZNODE_STAT | ZNODE_CHILDREN;
	struct cached_listing *listing;
	struct bytes name;

	if (dir->listing || (dir->known & parts) != parts || !fits(cache, dir))
		return dir->listing;
	listing = mem_alloc(sizeof(*listing));
	*listing = (struct cached_listing){.czxid = dir->stat.czxid,
					   .cversion = (uint32_t)dir->stat.cversion,
					   .seen_at_delete = -1};
	map_init(&listing->names);
	for (size_t at = 0; jute_strings_next(&dir->children, &at, &name);) {
		if (bytes_size(name) > 0 && !map_find(&listing->names, name))
			add(cache, listing, name);
	}
	dir->listing = listing;
	znode_make_newest(cache, dir);
	dir->unlisted_count = 0;
	return listing;
}

static bool has(const struct cached_listing *listing, struct bytes path)
{
	return map_find(&listing->names, zk_path_name(path)) != NULL;
}

static struct znode *dir_of(const struct fs *fs, struct bytes path)
{
	return znode_peek(fs, zk_path_parent(path));
}

void listing_check(struct znode_cache *cache, struct znode *dir)
{
	const struct cached_listing *listing = dir->listing;

	if (listing && (listing->czxid != dir->stat.czxid ||
			listing->cversion != (uint32_t)dir->stat.cversion ||
			listing->names.count != (size_t)dir->stat.num_children))
		listing_drop(cache, dir);
}

void listing_restore(struct znode_cache *cache, struct znode *dir)
{
	struct jute_strings children;
	struct buf encoded;

	if (!dir->listing || (dir->known & (ZNODE_STAT | ZNODE_CHILDREN)) != ZNODE_STAT)
		return;
	buf_init(&encoded, SIZE_MAX); /* LISTING_NAMES_MAX bounds it */
	map_for_each (&dir->listing->names, at)
		jute_write_ustring(&encoded, map_entry_key(at));
	children = (struct jute_strings){dir->stat.num_children, buf_bytes(&encoded)};
	znode_store_children(cache, dir, &children);
	buf_release(&encoded);
	dir->children_pzxid = dir->stat.pzxid;
	dir->children_cversion = dir->stat.cversion;
	dir->known |= ZNODE_CHILDREN;
	dir->last_known = dir->known;
}

/* ---- lookups ---- */

static zxid_t seen_zxid(const struct fs *fs)
{
	return zk_client_last_zxid(client_session(fs->client));
}

/*
 * A multi may delete a name and create it again, and the two events can arrive apart. The next
 * reply follows all events of that transaction, and only a reply advances the session's zxid.
 */
static bool may_miss_event(const struct fs *fs, const struct cached_listing *listing)
{
	return listing->seen_at_delete == seen_zxid(fs);
}

bool listing_lacks(struct fs *fs, struct bytes path)
{
	struct znode *dir = dir_of(fs, path);
	const struct cached_listing *listing;

	/* The server leaves a name without a grant out of its list, although it may exist. */
	if (!dir || !znode_is_recent(fs, dir) || znode_peek_stat(fs, path) ||
	    own_grants_at(fs, path) == ZK_RIGHT_NONE)
		return false;
	listing = listing_of(&fs->znodes, dir);
	if (!listing || has(listing, path) || may_miss_event(fs, listing))
		return false;
	/* A listing that is in use is renewed before it expires. */
	if (loop_now_ms(fs->loop) - dir->confirmed_ms > ZNODE_RECENT_MS / 2)
		znode_refresh(fs, znode_path(dir), ZNODE_STAT);
	return true;
}

bool listing_renew(struct fs *fs, struct bytes path)
{
	struct znode *dir = dir_of(fs, path);
	const struct cached_listing *listing;
	unsigned part = ZNODE_STAT;

	if (!dir || znode_peek_stat(fs, path))
		return false;
	listing = listing_of(&fs->znodes, dir);
	if (listing && has(listing, path))
		return false;
	if (!listing && fits(&fs->znodes, dir) &&
	    ++dir->unlisted_count > (unsigned)dir->stat.num_children / NAMES_PER_LOOKUP)
		part = ZNODE_CHILDREN;
	znode_refresh(fs, znode_path(dir), part);
	return listing != NULL;
}

/* ---- changes ---- */

void listing_event(struct fs *fs, struct bytes path, bool exists)
{
	struct znode *dir = dir_of(fs, path);
	struct cached_listing *listing = dir ? dir->listing : NULL;

	if (!listing || has(listing, path) == exists)
		return;
	listing->cversion++;
	if (!exists) {
		discard(&fs->znodes, listing, map_find(&listing->names, zk_path_name(path)));
		listing->seen_at_delete = seen_zxid(fs);
	} else if (listing->names.count < LISTING_NAMES_MAX) {
		add(&fs->znodes, listing, zk_path_name(path));
	} else {
		listing_drop(&fs->znodes, dir);
	}
}

void listing_refresh(struct fs *fs, struct bytes path)
{
	struct znode *dir = dir_of(fs, path);

	if (!dir)
		return;
	/* The write uses up the child watch, which only the list can set again. */
	if (fs->znodes.one_shot) {
		znode_refresh(fs, znode_path(dir), ZNODE_CHILDREN);
		return;
	}
	/* The event of the write will outdate the list, but not the listing. */
	(void)listing_of(&fs->znodes, dir);
	znode_refresh(fs, znode_path(dir), ZNODE_STAT);
}

void listing_expect(struct fs *fs, struct bytes path, bool exists)
{
	const struct znode *dir = dir_of(fs, path);

	if (dir && dir->listing && has(dir->listing, path) != exists)
		listing_doubt(fs, path);
}

void listing_doubt(struct fs *fs, struct bytes path)
{
	struct znode *dir = dir_of(fs, path);

	if (dir)
		dir->confirmed_round = 0;
}
