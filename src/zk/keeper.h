#ifndef ZK_KEEPER_H
#define ZK_KEEPER_H

#include <stdint.h>

#include "src/zk/record.h"

/*
 * The extensions of ClickHouse Keeper, which zkfsd implements too.
 *
 * Detection. A client reads ZK_KEEPER_FLAGS_PATH with getData, once for each connection and without
 * its chroot. Feature n is the bit 0x80 >> n % 8 of byte n / 8. The offer holds until the
 * connection ends. The paths below are not znodes, and their czxid is 0. A real znode hides the
 * path that it has. ClickHouse believes real flags, so their reader counts as offered all features.
 *
 *	opcode             request                                reply
 *	filteredList       path, watch, byte filter               names, Stat
 *	listWithData       the same, bool stats, bool values      names, Stat, Stats, values
 *	listRecursive      path, int limit                        paths, breadth first
 *	checkNotExists     path, int version
 *	checkStat          path, int version, Stat
 *	createIfNotExists  as create                              path
 *	tryRemove          path, int version
 *	removeRecursive    path, int limit
 *	setACLIf           as setACL, Stat                        Stat
 *
 * A limit is unsigned. An expected Stat has -1 in the fields that may have any value, and a
 * difference is BADVERSION. The writes may be parts of a multi, and a part's reply has the opcode
 * of its request. setACLIf is zkfsd's own, because a multi can't hold a setACL.
 *
 * multiRead has Keeper's form on a connection that was offered ZK_FEATURE_MULTI_READ. It may then
 * hold exists and all kinds of lists, and sets watches. A part that fails has a header with its own
 * opcode and the error, and no body.
 */
#define ZK_KEEPER_PATH         "/keeper"
#define ZK_KEEPER_FLAGS_PATH   ZK_KEEPER_PATH "/feature_flags"
#define ZK_KEEPER_VERSION_PATH ZK_KEEPER_PATH "/api_version"
/*
 * These come with ZK_FEATURE_MAX_REQUEST_SIZE. Their values are decimal, and count the 4 length
 * bytes. The first limits a multiRead in Keeper's form, which ClickHouse never splits. The second
 * is zkfsd's own, and limits all other requests. ClickHouse knows only the first, so a request
 * between the two fails with BADARGUMENTS on a connection that has read the flags. A server also
 * refuses a frame above half of its memory for clients. It does not announce that limit, which
 * changes, and which it could not report if ClickHouse enforced it.
 */
#define ZK_KEEPER_REQUEST_SIZE_PATH ZK_KEEPER_PATH "/max_request_size"
#define ZK_KEEPER_SIZE_PATH         ZK_KEEPER_PATH "/max_write_size"

/*
 * On a connection that was offered ZK_FEATURE_MULTI_READ, the checkStats of a multi and the Stat of
 * a setACLIf do not count towards jute.maxbuffer, unless the frame exceeds this size.
 */
enum { ZK_KEEPER_FRAME_SIZE_MAX = 16 << 20 };

enum zk_feature {
	ZK_FEATURE_FILTERED_LIST,
	ZK_FEATURE_MULTI_READ,
	ZK_FEATURE_CHECK_NOT_EXISTS,
	ZK_FEATURE_CREATE_IF_NOT_EXISTS,
	ZK_FEATURE_REMOVE_RECURSIVE,
	ZK_FEATURE_MULTI_WATCHES,
	ZK_FEATURE_CHECK_STAT,
	ZK_FEATURE_PERSISTENT_WATCHES,
	ZK_FEATURE_CREATE_WITH_STATS,
	ZK_FEATURE_TRY_REMOVE,
	ZK_FEATURE_LIST_WITH_STAT_AND_DATA,
	ZK_FEATURE_GET_CHILDREN_RECURSIVE,
	ZK_FEATURE_CREATE_TTL,
	ZK_FEATURE_CREATE_CONTAINER,
	ZK_FEATURE_MAX_REQUEST_SIZE,
	/* Keeper has no flags for the rest. On the wire they begin at bit 256, far from its own. */
	ZK_FEATURE_SET_ACL_IF,
	ZK_FEATURE_XID_64,
	ZK_FEATURE_CALLER, /* caller.h */
	ZK_FEATURE_COUNT,
};

/* A set of features. */
typedef uint32_t zk_features_t;
#define ZK_FEATURE(name) ((zk_features_t)1 << ZK_FEATURE_##name)
#define ZK_FEATURES_ALL  (ZK_FEATURE(COUNT) - 1)

/* Return Keeper's name for it, such as "multi_read". */
const char *zk_feature_name(enum zk_feature feature);
/* Return the feature of that name, all features for "all", or else 0. */
zk_features_t zk_features_named(const char *name);

/* These convert the value of ZK_KEEPER_FLAGS_PATH. Unknown flags are ignored. */
zk_features_t zk_features_read(struct bytes value);
void zk_features_write(struct buf *buf, zk_features_t features);
/* Return the value of ZK_KEEPER_VERSION_PATH, which clients from before 2023 read instead. */
int zk_features_api_version(zk_features_t features);

enum zk_list_filter { ZK_LIST_ALL, ZK_LIST_PERSISTENT, ZK_LIST_EPHEMERAL };

#define ZK_STAT_ANY ((struct zk_stat){-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1})
bool zk_stat_matches(const struct zk_stat *stat, const struct zk_stat *expected);
/* Return whether it expects a czxid and nothing else. */
bool zk_stat_is_identity(const struct zk_stat *expected);

#endif
