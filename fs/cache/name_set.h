#ifndef FS_NAME_SET_H
#define FS_NAME_SET_H

#include "fs/cache/cache.h"

/* The names of a listing (fs/cache/listing.h). A path here is that of a child of dir. */
enum { NAME_SET_COUNT_MAX = 100000 };

struct name_set {
	struct map names;
	size_t size; /* its part of the cache's */
	zxid_t czxid;
	uint32_t cversion;     /* the one that the server has, if every change had an event */
	zxid_t seen_at_delete; /* the session's last zxid when a name was last deleted, or -1 */
};

/* Return the set, which is built now if the list is known; or NULL. */
struct name_set *name_set_of(struct cache *cache, struct znode *dir);
bool name_set_has(const struct name_set *set, struct bytes path);
/* A lookup has found no set. Return whether such lookups have paid for fetching the list. */
bool name_set_is_due(const struct cache *cache, struct znode *dir);

/* These do nothing without a set. */
void name_set_change(struct cache *cache, struct znode *dir, struct bytes path, bool exists);
/* Drop it unless the new Stat confirms it. */
void name_set_check(struct cache *cache, struct znode *dir);
void name_set_drop(struct cache *cache, struct znode *dir);

#endif
