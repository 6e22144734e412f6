#include "replica/tree/granted.h"

#include "src/zk/path.h"

const struct znode *granted_find_table(const struct tree *tree)
{
	const struct znode *znode = tree_find(tree, bytes_of_text(ZK_GRANTS_PATH));
	struct zk_acls acls;

	if (!znode)
		return NULL;
	acls = acl_list_acls(znode->acls);
	return bytes_is_null(zk_grants_find_mark(&acls)) ? NULL : znode;
}

struct zk_grants *granted_load_table(const struct tree *tree, struct zk_grants *initial)
{
	const struct znode *znode = granted_find_table(tree);
	struct zk_grants *grants;
	struct error error;

	if (!znode)
		return zk_grants_ref(initial);
	grants = zk_grants_parse(znode_data(znode), &error);
	return grants ? grants : zk_grants_parse(BYTES_NULL, &error);
}

struct granted granted_to(const struct zk_grants *grants, const struct auth_ids *ids)
{
	struct granted granted = {.is_closed = grants != NULL};
	struct auth_id id;

	if (!grants)
		return (struct granted){.rank = ZK_RIGHT_ADMIN};
	for (size_t at = 0; auth_ids_next(ids, &at, &id);) {
		const struct zk_grantee *grantee;

		if (bytes_equal_text(id.scheme, "super"))
			return (struct granted){.is_closed = true, .rank = ZK_RIGHT_ADMIN};
		if (bytes_equal_text(id.scheme, "ip") ||
		    !(grantee = zk_grants_find(grants, id.scheme, id.id)))
			continue;
		if (zk_grantee_rank(grantee) > granted.rank)
			granted.rank = zk_grantee_rank(grantee);
		if (granted.count < GRANTED_IDENTITIES_MAX)
			granted.grantees[granted.count++] = grantee;
	}
	return granted;
}

/* Some clients find the servers in the configuration. The table is an empty znode to them. */
static enum zk_right limit_system_right(struct bytes path, enum zk_right right)
{
	if (bytes_equal_text(path, TREE_CONFIG_PATH))
		return ZK_RIGHT_READ;
	if (right < ZK_RIGHT_READ)
		return right;
	return bytes_equal_text(path, ZK_GRANTS_PATH) ? ZK_RIGHT_PASS : ZK_RIGHT_READ;
}

enum zk_right granted_by_rows(const struct granted *granted, struct bytes path)
{
	enum zk_right greatest = ZK_RIGHT_NONE;

	if (granted->count == 0 || granted->rank == ZK_RIGHT_REVOKED)
		return ZK_RIGHT_NONE;
	if (bytes_size(path) == 0)
		path = bytes_of_text("/");
	for (size_t at = 0; at < granted->count; at++) {
		enum zk_right right = zk_grantee_right_at(granted->grantees[at], path);

		if (right > greatest)
			greatest = right;
	}
	return zk_path_is_system(path) ? limit_system_right(path, greatest) : greatest;
}

uint64_t granted_hash(const struct granted *granted)
{
	uint64_t hash = granted->rank + 1;

	if (!granted->is_closed)
		return 0;
	for (size_t at = 0; granted->rank == ZK_RIGHT_NONE && at < granted->count; at++)
		hash += zk_grantee_hash(granted->grantees[at]);
	return hash;
}
