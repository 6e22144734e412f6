/*
 * Keeper's writes (src/zk/keeper.h) become ordinary parts of a multi. One that changes nothing
 * becomes a check, which no server repeats when it applies the transaction.
 */
#include <stdlib.h>

#include "replica/tree/prep_impl.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/zk/path.h"

enum {
	/* A delete in a multi has a type, two lengths and an origin besides its path. */
	DELETE_SIZE = 16,
	/* This part of a transaction is left for its header, digest and author. */
	RESERVED_SIZE = 1100,
	/* Looking at a znode takes about as long as handling so many bytes of a write. */
	VISIT_SIZE = 256,
	/* A removed znode costs a leader about so many bytes, and so many copies of its path. */
	ZNODE_COST = 768,
	PATH_COPIES = 8,
};

static enum zk_code do_nothing(struct bytes path, struct txn_record *ret_record)
{
	ret_record->type = ZK_OP_CHECK;
	ret_record->check = (struct txn_check){.path = path, .version = -1};
	return ZK_OK;
}

static enum zk_code check_not_exists(struct prep *prep, const struct prep_request *request,
				     const struct request *operation, struct txn_record *ret_record)
{
	enum zk_code code = prep_check(prep, request, operation, ret_record);

	if (code == ZK_NONODE || code == ZK_BADVERSION)
		return do_nothing(operation->path_version.path, ret_record);
	return code == ZK_OK ? ZK_NODEEXISTS : code;
}

/*
 * Keeper demands the create permission for an existing znode too. But ClickHouse sends this for all
 * ancestors of a path, so that rule would break a working installation whose root is protected.
 */
static enum zk_code create_if_not_exists(struct prep *prep, const struct prep_request *request,
					 const struct request_create *create,
					 struct txn_record *ret_record)
{
	struct overlay_znode znode;

	if (create->flags != ZK_PERSISTENT && create->flags != ZK_EPHEMERAL)
		return ZK_BADARGUMENTS;
	if (overlay_look(&prep->overlay, create->path, &znode))
		return do_nothing(create->path, ret_record);
	return prep_create(prep, request, create, ret_record);
}

static enum zk_code try_remove(struct prep *prep, const struct prep_request *request,
			       const struct zk_path_version_request *delete,
			       struct txn_record *ret_record)
{
	enum zk_code code = prep_delete(prep, request, delete, ret_record);

	if (code == ZK_NONODE || code == ZK_BADVERSION || code == ZK_NOTEMPTY)
		return do_nothing(delete->path, ret_record);
	return code;
}

/* ---- removeRecursive ---- */

/* The paths of a subtree are listed breadth first. */
struct subtree {
	struct prep *prep;
	struct prep_removal_limits limits;
	struct bytes top;
	struct blob **paths;
	size_t count;
	size_t capacity;
	size_t count_max;
	size_t txn_size; /* The transaction needs this much with their deletes. */
	size_t txn_size_max;
};

static bool fits(const struct subtree *subtree)
{
	size_t cost = subtree->prep->removal_cost;

	return cost <= subtree->limits.cost_max && (subtree->txn_size <= subtree->txn_size_max ||
						    cost <= subtree->limits.large_cost_max);
}

static bool add_path(void *data, struct bytes path)
{
	struct subtree *subtree = data;

	subtree->paths = mem_grow(subtree->paths, subtree->count, &subtree->capacity,
				  sizeof(*subtree->paths));
	subtree->paths[subtree->count++] = blob_new(path);
	subtree->txn_size += DELETE_SIZE + bytes_size(path);
	subtree->prep->removal_cost += ZNODE_COST + PATH_COPIES * bytes_size(path);
	if (!fits(subtree))
		return false;
	subtree->prep->removal_count++;
	return true;
}

/* The client needs READ too, since it could not remove the children one by one without it. */
static enum zk_code add_children(struct prep *prep, const struct prep_request *request,
				 struct subtree *subtree, struct bytes path)
{
	struct overlay_znode znode;
	enum zk_code code;

	if (prep->checked_size + prep->walked_size > AUTH_CHECKED_SIZE_MAX)
		return prep_refuse_at(prep, PREP_LIMIT_REMOVAL_WALK, subtree->top, ZK_NOTEMPTY);
	code = prep_find_permitted(prep, request, path, ZK_PERM_DELETE, &znode);
	if (code != ZK_OK || znode.child_count == 0)
		return code;
	code = prep_find_permitted(prep, request, path, ZK_PERM_READ, &znode);
	if (code != ZK_OK)
		return code;
	if (subtree->count + (size_t)znode.child_count > subtree->count_max)
		return ZK_NOTEMPTY;
	prep->walked_size += (VISIT_SIZE + bytes_size(path)) *
			     overlay_visit_children(&prep->overlay, path, add_path, subtree);
	if (prep->removal_cost > subtree->limits.cost_max)
		return prep_refuse_at(prep, PREP_LIMIT_REMOVAL_MEMORY, subtree->top, ZK_NOTEMPTY);
	if (!fits(subtree))
		return prep_refuse_at(prep, PREP_LIMIT_REMOVAL_SIZE, subtree->top, ZK_NOTEMPTY);
	return ZK_OK;
}

static void append_delete(struct prep *prep, zxid_t zxid, struct bytes path)
{
	const struct txn_record record = {
		.type = ZK_OP_DELETE,
		.origin = {.role = TXN_IMPLIED, .opcode = ZK_OP_REMOVE_RECURSIVE},
		.delete = {path},
	};

	prep_put_deleted(prep, zxid, path);
	prep_append_part(prep, &record);
}

static enum zk_code remove_descendants(struct prep *prep, const struct prep_request *request,
				       const struct request_remove *remove, size_t rest_size)
{
	/* An operation's record is less than twice as large as its request, but for "auth" ACLs. */
	struct subtree subtree = {
		.prep = prep,
		.limits = prep->config.removal_limits(prep->config.removal_data),
		.top = remove->path,
		.count_max = remove->limit,
		.txn_size = RESERVED_SIZE + prep->parts.size + 2 * rest_size,
		.txn_size_max = txn_size_max(prep->config.jute_maxbuffer),
	};
	enum zk_code code = ZK_OK;

	/* The sender of a lone removal can delete in small steps instead, which delay nobody. */
	if (request->opcode != ZK_OP_MULTI)
		subtree.limits.large_cost_max = 0;
	(void)add_path(&subtree, remove->path); /* no limit applies to a leaf */
	for (size_t at = 0; code == ZK_OK && at < subtree.count; at++)
		code = add_children(prep, request, &subtree, blob_bytes(subtree.paths[at]));
	if (code == ZK_OK && fits(&subtree) && subtree.txn_size > prep->parts.size_max)
		prep->parts.size_max = (size_t)number_min((int64_t)subtree.txn_size, TXN_SIZE_MAX);
	for (size_t at = subtree.count - 1; code == ZK_OK && at > 0; at--)
		append_delete(prep, request->zxid, blob_bytes(subtree.paths[at]));
	for (size_t at = 0; at < subtree.count; at++)
		blob_unref(subtree.paths[at]);
	free(subtree.paths);
	return code;
}

static enum zk_code remove_recursive(struct prep *prep, const struct prep_request *request,
				     const struct request_remove *remove, size_t rest_size,
				     struct txn_record *ret_record)
{
	const struct zk_path_version_request top = {.path = remove->path, .version = -1};
	struct overlay_znode znode;
	enum zk_code code;

	if (prep_is_special(top.path))
		return ZK_BADARGUMENTS;
	code = prep_find_permitted(prep, request, zk_path_parent(top.path), ZK_PERM_DELETE, &znode);
	if (code == ZK_NOAUTH)
		return code;
	if (!overlay_look(&prep->overlay, top.path, &znode))
		return do_nothing(top.path, ret_record);
	code = remove_descendants(prep, request, remove, rest_size);
	return code == ZK_OK ? prep_delete(prep, request, &top, ret_record) : code;
}

/* ---- any of them ---- */

enum zk_code prep_keeper_part(struct prep *prep, const struct prep_request *request,
			      const struct request *part, size_t rest_size,
			      struct txn_record *ret_record)
{
	enum zk_code code = prep_check_session(prep, request);

	if (code != ZK_OK)
		return code;
	if (!zk_path_is_valid(request_path(part)))
		return ZK_BADARGUMENTS;
	ret_record->origin.role = request->opcode == ZK_OP_MULTI ? TXN_PART : TXN_WHOLE;
	ret_record->origin.opcode = (uint16_t)part->opcode;
	switch (part->opcode) {
	case ZK_OP_CHECK_NOT_EXISTS:
		return check_not_exists(prep, request, part, ret_record);
	case ZK_OP_CHECK_STAT:
		return prep_check(prep, request, part, ret_record);
	case ZK_OP_CREATE_IF_NOT_EXISTS:
		return create_if_not_exists(prep, request, &part->create, ret_record);
	case ZK_OP_TRY_REMOVE:
		return try_remove(prep, request, &part->path_version, ret_record);
	case ZK_OP_REMOVE_RECURSIVE:
		return remove_recursive(prep, request, &part->remove, rest_size, ret_record);
	default:
		return ZK_UNIMPLEMENTED;
	}
}
