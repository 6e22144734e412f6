#include "src/zk/keeper.h"

#include <string.h>

enum {
	FIRST_OWN_FEATURE = ZK_FEATURE_SET_ACL_IF,
	FIRST_OWN_BIT = 256,
	FLAGS_SIZE = FIRST_OWN_BIT / 8 + 1,
};

const char *zk_feature_name(enum zk_feature feature)
{
	static const char *const names[ZK_FEATURE_COUNT] = {
		[ZK_FEATURE_FILTERED_LIST] = "filtered_list",
		[ZK_FEATURE_MULTI_READ] = "multi_read",
		[ZK_FEATURE_CHECK_NOT_EXISTS] = "check_not_exists",
		[ZK_FEATURE_CREATE_IF_NOT_EXISTS] = "create_if_not_exists",
		[ZK_FEATURE_REMOVE_RECURSIVE] = "remove_recursive",
		[ZK_FEATURE_MULTI_WATCHES] = "multi_watches",
		[ZK_FEATURE_CHECK_STAT] = "check_stat",
		[ZK_FEATURE_PERSISTENT_WATCHES] = "persistent_watches",
		[ZK_FEATURE_CREATE_WITH_STATS] = "create_with_stats",
		[ZK_FEATURE_TRY_REMOVE] = "try_remove",
		[ZK_FEATURE_LIST_WITH_STAT_AND_DATA] = "list_with_stat_and_data",
		[ZK_FEATURE_GET_CHILDREN_RECURSIVE] = "get_children_recursive",
		[ZK_FEATURE_CREATE_TTL] = "create_ttl",
		[ZK_FEATURE_CREATE_CONTAINER] = "create_container",
		[ZK_FEATURE_MAX_REQUEST_SIZE] = "max_request_size",
		[ZK_FEATURE_SET_ACL_IF] = "set_acl_if",
		[ZK_FEATURE_XID_64] = "xid_64",
		[ZK_FEATURE_CALLER] = "caller",
	};

	return names[feature];
}

zk_features_t zk_features_named(const char *name)
{
	for (enum zk_feature feature = 0; feature < ZK_FEATURE_COUNT; feature++)
		if (strcmp(name, zk_feature_name(feature)) == 0)
			return 1U << feature;
	return strcmp(name, "all") == 0 ? ZK_FEATURES_ALL : 0;
}

static size_t bit_of(size_t feature)
{
	return feature < FIRST_OWN_FEATURE ? feature : feature - FIRST_OWN_FEATURE + FIRST_OWN_BIT;
}

zk_features_t zk_features_read(struct bytes value)
{
	const uint8_t *flags = value.data;
	zk_features_t features = 0;

	for (size_t feature = 0; feature < ZK_FEATURE_COUNT; feature++) {
		size_t bit = bit_of(feature);

		if (bit / 8 < bytes_size(value) && (flags[bit / 8] & 0x80 >> bit % 8))
			features |= 1U << feature;
	}
	return features;
}

void zk_features_write(struct buf *buf, zk_features_t features)
{
	uint8_t flags[FLAGS_SIZE] = {0};

	for (size_t feature = 0; feature < ZK_FEATURE_COUNT; feature++)
		if (features & 1U << feature)
			flags[bit_of(feature) / 8] |= 0x80 >> bit_of(feature) % 8;
	buf_append(buf, flags, sizeof(flags));
}

int zk_features_api_version(zk_features_t features)
{
	if (!(features & ZK_FEATURE(FILTERED_LIST)))
		return 0;
	return features & ZK_FEATURE(MULTI_READ) ? 2 : 1;
}

static bool matches(int64_t field, int64_t expected)
{
	return expected == -1 || field == expected;
}

bool zk_stat_matches(const struct zk_stat *stat, const struct zk_stat *expected)
{
	return matches(stat->czxid, expected->czxid) && matches(stat->mzxid, expected->mzxid) &&
	       matches(stat->ctime, expected->ctime) && matches(stat->mtime, expected->mtime) &&
	       matches(stat->version, expected->version) &&
	       matches(stat->cversion, expected->cversion) &&
	       matches(stat->aversion, expected->aversion) &&
	       matches(stat->ephemeral_owner, expected->ephemeral_owner) &&
	       matches(stat->data_length, expected->data_length) &&
	       matches(stat->num_children, expected->num_children) &&
	       matches(stat->pzxid, expected->pzxid);
}

bool zk_stat_is_identity(const struct zk_stat *expected)
{
	struct zk_stat identity = ZK_STAT_ANY;

	identity.czxid = expected->czxid;
	return identity.czxid != -1 && zk_stat_matches(&identity, expected);
}
