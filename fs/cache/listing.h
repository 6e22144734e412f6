#ifndef FS_LISTING_H
#define FS_LISTING_H

#include "fs/cache/znode.h"

/*
 * Listings: the names in a directory as a set, which answers lookups of missing names. A listing is
 * built from the cache's list when it is first needed, and then follows the events.
 *
 * No event reports a child that the session may not read. So a listing counts its changes as the
 * server does in cversion. Each Stat of the directory either confirms the listing or drops it, and
 * a listing answers only while that Stat is recent (znode_is_recent).
 *
 * Each function of the first group takes the path of a child, which is never "/".
 */
enum { LISTING_NAMES_MAX = 100000 };

/* Whether the znode is known not to exist. */
bool listing_lacks(struct fs *fs, struct bytes path);
/*
 * The server is about to be asked for the znode. Renew the listing in the same round trip. Returns
 * whether an expired listing lacks the name.
 */
bool listing_renew(struct fs *fs, struct bytes path);

/* A watch event has reported the creation or the deletion of the znode. */
void listing_event(struct fs *fs, struct bytes path, bool exists);
/* An own create or delete has just been sent. Ask for its directory in the same round trip. */
void listing_refresh(struct fs *fs, struct bytes path);
/* That write has succeeded. A listing that had no event of it needs another Stat. */
void listing_expect(struct fs *fs, struct bytes path, bool exists);
/* A create has failed, perhaps because of a name that the listing lacks. */
void listing_doubt(struct fs *fs, struct bytes path);

/* ---- for the cache ---- */

/* Compare the listing, if there is one, with a new Stat. */
void listing_check(struct znode_cache *cache, struct znode *dir);
/* Make ZNODE_CHILDREN known, if the Stat is known and has confirmed a listing. */
void listing_restore(struct znode_cache *cache, struct znode *dir);
void listing_drop(struct znode_cache *cache, struct znode *dir);
/* The bytes that the listing adds to the size of the cache. */
size_t listing_size(const struct znode *dir);

#endif
