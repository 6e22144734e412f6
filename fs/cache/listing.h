#ifndef FS_LISTING_H
#define FS_LISTING_H

#include "fs/cache/cache.h"

/*
 * Listings: the names in a directory as a set, which answers lookups of missing names. A listing is
 * built from the cache's list when it is first needed, and then follows the events.
 *
 * No event reports a child that the session may not read. So a listing counts its changes as the
 * server does in cversion. Each Stat of the directory either confirms the listing or drops it, and
 * a listing answers only while that Stat is recent (znode_is_recent).
 *
 * Each function takes the path of a child, which is never "/".
 */

/* Whether the znode is known not to exist. */
bool listing_lacks(struct cache *cache, struct bytes path);
/*
 * The server is about to be asked for the znode. Renew the listing in the same round trip. Returns
 * whether an expired listing lacks the name.
 */
bool listing_renew(struct cache *cache, struct bytes path);

/* A watch event has reported the creation or the deletion of the znode. */
void listing_event(struct cache *cache, struct bytes path, bool exists);
/* An own create or delete has just been sent. Ask for its directory in the same round trip. */
void listing_refresh(struct cache *cache, struct bytes path);

#endif
