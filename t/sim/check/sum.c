#include "t/sim/check/sum.h"

#include "t/sim/world/world.h"

uint64_t whole_check_hash(struct bytes data)
{
	return bytes_is_null(data) ? 1 : sim_hash(2, data.data, bytes_size(data));
}

static uint64_t stat_hash(const struct znode_stat *stat)
{
	const int64_t fields[] = {stat->czxid,    stat->mzxid,    stat->pzxid,
				  stat->ctime,    stat->mtime,    stat->version,
				  stat->cversion, stat->aversion, stat->ephemeral_owner};

	return sim_hash(3, fields, sizeof(fields));
}

uint64_t znode_sum(const struct znode *znode, struct bytes path)
{
	struct zk_acls acls = acl_list_acls(znode->acls);
	struct znode_stat stat = znode_stored_stat(znode);
	uint32_t child_count = znode_child_count(znode);
	uint64_t hash = sim_hash(4, path.data, bytes_size(path));

	/* Each server writes its configuration itself, at a time of its own. */
	if (bytes_equal_text(path, TREE_CONFIG_PATH))
		return hash;
	hash ^= whole_check_hash(znode_data(znode)) * 3;
	hash ^= whole_check_hash(acls.encoded) * 5;
	hash ^= stat_hash(&stat) * 7;
	return sim_hash(hash, &child_count, sizeof(child_count));
}

static uint64_t session_sum(const struct tree_session *session)
{
	const int64_t fields[] = {session->id, session->timeout_ms, session->open};

	return sim_hash(5, fields, sizeof(fields));
}

uint64_t tree_sum(const struct tree *tree)
{
	const struct tree_session *session = NULL;
	const struct znode *znode = NULL;
	struct buf path;
	uint64_t sum = 0;

	buf_init(&path, INT32_MAX);
	while ((znode = tree_walk_next(tree, znode)))
		sum += znode_sum(znode, znode_path(znode, &path));
	while ((session = tree_next_session(tree, session)))
		sum += session_sum(session);
	buf_release(&path);
	return sum;
}
