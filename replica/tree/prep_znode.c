/* The operations on one znode are checked, and applied to the overlay. */
#include <inttypes.h>
#include <string.h>

#include "replica/tree/prep_impl.h"
#include "replica/tree/quota.h"
#include "src/base/number.h"
#include "src/zk/first_version.h"
#include "src/zk/path.h"

/* ---- checks ---- */

enum zk_code prep_refuse_at(struct prep *prep, enum prep_limit limit, struct bytes path,
			    enum zk_code code)
{
	prep->limit = limit;
	prep->limit_path = path;
	return code;
}

static enum zk_code fix_acls(struct prep *prep, const struct prep_request *request,
			     struct bytes path, const struct zk_acls *acls,
			     struct zk_acls *ret_acls)
{
	enum zk_code code;

	buf_reset(&prep->acls);
	code = auth_fix_acls(&prep->config.auth, &request->ids, acls, &prep->acls, ret_acls);
	return prep->acls.error ? prep_refuse_at(prep, PREP_LIMIT_TXN_SIZE, path, code) : code;
}

/* LeaderSessionTracker.checkSession: an unknown session that began elsewhere is a learner's. */
static bool is_local_elsewhere(const struct prep *prep, const struct prep_request *request)
{
	return prep->config.local_sessions && request->owner != SESSION_OWNER_SELF &&
	       (uint8_t)((uint64_t)request->session_id >> 56) != prep->config.server_id;
}

enum zk_code prep_check_session(const struct prep *prep, const struct prep_request *request)
{
	struct session *session = session_find(prep->tracker, request->session_id);

	if (!session && is_local_elsewhere(prep, request))
		return ZK_OK;
	if (!session || session->closing)
		return ZK_SESSIONEXPIRED;
	return session_claim(session, request->owner) ? ZK_OK : ZK_SESSIONMOVED;
}

/* Check that the session may own an ephemeral znode. It has passed prep_check_session. */
static enum zk_code check_ownership(const struct prep *prep, session_id_t id)
{
	const struct session *session = session_find(prep->tracker, id);

	if (!session)
		return ZK_SESSIONEXPIRED;
	return session->is_local ? ZK_EPHEMERALONLOCALSESSION : ZK_OK;
}

enum zk_code prep_find_permitted(struct prep *prep, const struct prep_request *request,
				 struct bytes path, int32_t perms, struct overlay_znode *ret_znode)
{
	struct zk_acls acls;

	if (!overlay_look(&prep->overlay, path, ret_znode))
		return ZK_NONODE;
	acls = acl_list_acls(ret_znode->acls);
	prep->checked_size += bytes_size(acls.encoded) + bytes_size(request->ids.encoded);
	if (prep->config.skip_acl || auth_permits(&prep->config.auth, &request->ids, &acls, perms))
		return ZK_OK;
	return ZK_NOAUTH;
}

/*
 * Check the expected version and compute the next, as checkAndIncVersion does. It skips -1, which
 * means "any version" in a request (ZOOKEEPER-4743).
 */
static enum zk_code next_version(int32_t current, int32_t expected, int32_t *ret_next)
{
	if (expected != -1 && expected != current)
		return ZK_BADVERSION;
	*ret_next = current == -2 ? 0 : (int32_t)((uint32_t)current + 1);
	return ZK_OK;
}

static bool has_stat(const struct prep *prep, const struct overlay_znode *znode,
		     const struct zk_stat *expected)
{
	struct zk_stat stat =
		znode_stat_for_client(&znode->stat, znode->data_size, (uint32_t)znode->child_count,
				      overlay_kind_of(&prep->overlay, &znode->stat) == ZNODE_TTL);

	return zk_stat_matches(&stat, expected);
}

/* A create or a delete checks only this before it looks up the parent (validatePathForCreate). */
static bool has_parent_path(struct bytes path)
{
	return memrchr(path.data, '/', bytes_size(path)) != NULL &&
	       memchr(path.data, '\0', bytes_size(path)) == NULL;
}

/* Return the path up to its last '/'. An empty result means the root. */
static struct bytes parent_path(struct bytes path)
{
	const char *slash = memrchr(path.data, '/', bytes_size(path));

	return bytes_of(path.data, (size_t)(slash - (const char *)path.data));
}

static enum zk_code check_quota(struct prep *prep, const struct prep_request *request,
				struct bytes path, int64_t count, int64_t bytes)
{
	const struct quota_use use = {
		.path = path, .count = count, .bytes = bytes, .time_ms = request->time_ms};
	enum zk_code code = quota_check(prep->tree, &use, prep->config.enforce_quota,
					&prep->warning, &prep->quota_warned_ms);

	return code == ZK_QUOTAEXCEEDED ? prep_refuse_at(prep, PREP_LIMIT_QUOTA, path, code) : code;
}

bool prep_is_special(struct bytes path)
{
	return bytes_equal_text(path, "/") || bytes_equal_text(path, "/zookeeper") ||
	       bytes_equal_text(path, TREE_QUOTA_PATH) || bytes_equal_text(path, TREE_CONFIG_PATH);
}

/* ---- create ---- */

/* Check the flags and the TTL, as CreateMode.fromFlag and validateCreateRequest do. */
static enum zk_code check_create_mode(const struct prep *prep, const struct request_create *create)
{
	if (create->flags < ZK_PERSISTENT || create->flags > ZK_PERSISTENT_SEQUENTIAL_WITH_TTL)
		return ZK_BADARGUMENTS;
	if (zk_create_has_ttl(create->flags) && !tree_extended_types(prep->tree))
		return ZK_UNIMPLEMENTED;
	/*
	 * Apache's server accepts a createTTL with a negative TTL if its flag is not a TTL mode,
	 * and crashes when it applies the transaction.
	 */
	if (zk_create_has_ttl(create->flags) != (create->type == ZK_OP_CREATE_TTL))
		return ZK_BADARGUMENTS;
	if (zk_create_has_ttl(create->flags) &&
	    (create->ttl_ms <= 0 || create->ttl_ms > ZNODE_TTL_MS_MAX))
		return ZK_BADARGUMENTS;
	return ZK_OK;
}

/* Return the path, with the sequence number appended if the create is sequential. */
static struct bytes final_path(struct prep *prep, const struct request_create *create,
			       const struct overlay_znode *parent)
{
	if (!zk_create_is_sequential(create->flags))
		return create->path;
	buf_reset(&prep->path);
	buf_append(&prep->path, create->path.data, bytes_size(create->path));
	buf_printf(&prep->path, "%010" PRId32, parent->stat.cversion);
	return buf_bytes(&prep->path);
}

static session_id_t owner_of(const struct prep_request *request,
			     const struct request_create *create)
{
	if (create->type == ZK_OP_CREATE_CONTAINER)
		return ZNODE_OWNER_CONTAINER;
	if (create->type == ZK_OP_CREATE_TTL)
		return (session_id_t)((uint64_t)ZNODE_OWNER_TTL_BITS | (uint64_t)create->ttl_ms);
	return zk_create_is_ephemeral(create->flags) ? request->session_id : 0;
}

static bool has_room_for_ephemeral(const struct prep *prep, session_id_t session_id,
				   struct bytes path)
{
	const struct session *session = session_find(prep->tracker, session_id);

	return session->ephemeral_size + sizeof(int32_t) + bytes_size(path) <=
	       txn_ephemeral_size_max(prep->config.jute_maxbuffer);
}

static void put_created(struct prep *prep, const struct prep_request *request,
			const struct txn_create *create, session_id_t owner,
			struct overlay_znode *parent)
{
	struct zk_acls acls = create->acls;
	struct overlay_znode znode = {
		.stat = {.czxid = request->zxid,
			 .mzxid = request->zxid,
			 .pzxid = request->zxid,
			 .ctime = request->time_ms,
			 .mtime = request->time_ms,
			 .ephemeral_owner = owner},
		.content_crc = znode_content_crc(create->path, create->data),
		.data_size = (uint32_t)bytes_size(create->data),
	};

	parent->child_count++;
	/* The counter keeps its value when the next one wraps, as in DataTree.createNode. */
	if (create->parent_cversion > parent->stat.cversion) {
		parent->stat.cversion = create->parent_cversion;
		parent->stat.pzxid = request->zxid;
	}
	znode.acls = tree_get_acls(prep->tree, &acls);
	overlay_create(&prep->overlay, request->zxid, create->path, &znode, parent);
	tree_put_acls(prep->tree, znode.acls);
}

static int32_t next_cversion(const struct overlay_znode *parent)
{
	return (int32_t)((uint32_t)parent->stat.cversion + 1);
}

static enum zk_code check_vacancy(struct prep *prep, struct bytes path,
				  const struct overlay_znode *parent)
{
	struct overlay_znode existing;

	if (overlay_look(&prep->overlay, path, &existing))
		return ZK_NODEEXISTS;
	if (overlay_kind_of(&prep->overlay, &parent->stat) == ZNODE_EPHEMERAL)
		return ZK_NOCHILDRENFOREPHEMERALS;
	return ZK_OK;
}

enum zk_code prep_put_system_znode(struct prep *prep, const struct prep_request *request,
				   struct txn_create *create)
{
	struct overlay_znode parent;
	bool has_parent = overlay_look(&prep->overlay, parent_path(create->path), &parent);
	enum zk_code code;

	ASSERT(has_parent);
	code = check_vacancy(prep, create->path, &parent);
	if (code != ZK_OK)
		return code;
	create->parent_cversion = next_cversion(&parent);
	put_created(prep, request, create, 0, &parent);
	return ZK_OK;
}

/* Check the parent and the name, and that the znode does not exist yet. */
static enum zk_code check_place(struct prep *prep, const struct prep_request *request,
				const struct request_create *create, struct bytes *ret_path,
				struct overlay_znode *ret_parent)
{
	enum zk_code code;

	code = prep_find_permitted(prep, request, parent_path(create->path), ZK_PERM_CREATE,
				   ret_parent);
	if (code != ZK_OK)
		return code;
	*ret_path = final_path(prep, create, ret_parent);
	if (!zk_path_is_valid(*ret_path))
		return ZK_BADARGUMENTS;
	code = check_vacancy(prep, *ret_path, ret_parent);
	if (code != ZK_OK)
		return code;
	if (quota_is_bad_create(*ret_path))
		return ZK_BADARGUMENTS;
	return check_quota(prep, request, *ret_path, 1, (int64_t)bytes_size(create->data));
}

enum zk_code prep_create(struct prep *prep, const struct prep_request *request,
			 const struct request_create *create, struct txn_record *ret_record)
{
	session_id_t owner = owner_of(request, create);
	struct bytes data = create->data;
	struct overlay_znode parent;
	struct zk_acls acls;
	struct bytes path;
	enum zk_code code;

	code = check_create_mode(prep, create);
	if (code == ZK_OK)
		code = prep_check_session(prep, request);
	if (code == ZK_OK && zk_create_is_ephemeral(create->flags))
		code = check_ownership(prep, request->session_id);
	if (code == ZK_OK && !has_parent_path(create->path))
		code = ZK_BADARGUMENTS;
	if (code == ZK_OK)
		code = fix_acls(prep, request, create->path, &create->acls, &acls);
	if (code == ZK_OK)
		code = check_place(prep, request, create, &path, &parent);
	if (code == ZK_OK && !quota_admit_data(path, true, &data))
		code = ZK_BADARGUMENTS;
	if (code == ZK_OK && owner != 0 && owner == request->session_id &&
	    !has_room_for_ephemeral(prep, owner, path))
		code = prep_refuse_at(prep, PREP_LIMIT_EPHEMERALS, path, ZK_BADARGUMENTS);
	if (code != ZK_OK)
		return code;
	ret_record->type = create->type;
	ret_record->create = (struct txn_create){
		.path = path,
		.data = data,
		.acls = acls,
		.ephemeral = zk_create_is_ephemeral(create->flags),
		.parent_cversion = next_cversion(&parent),
		.ttl_ms = create->ttl_ms,
	};
	put_created(prep, request, &ret_record->create, owner, &parent);
	return ZK_OK;
}

/* ---- delete, setData, setACL, check ---- */

void prep_put_deleted(struct prep *prep, zxid_t zxid, struct bytes path)
{
	struct overlay_znode parent;

	if (overlay_look(&prep->overlay, parent_path(path), &parent)) {
		parent.child_count--;
		if (parent.stat.pzxid < zxid)
			parent.stat.pzxid = zxid;
		overlay_put(&prep->overlay, zxid, parent_path(path), &parent);
	}
	overlay_delete(&prep->overlay, zxid, path);
}

enum zk_code prep_delete(struct prep *prep, const struct prep_request *request,
			 const struct zk_path_version_request *delete,
			 struct txn_record *ret_record)
{
	struct overlay_znode parent;
	struct overlay_znode znode;
	enum zk_code code = prep_check_session(prep, request);
	int32_t ignored;

	if (code != ZK_OK)
		return code;
	if (!has_parent_path(delete->path) || prep_is_special(delete->path))
		return ZK_BADARGUMENTS;
	code = prep_find_permitted(prep, request, parent_path(delete->path), ZK_PERM_DELETE,
				   &parent);
	if (code != ZK_OK)
		return code;
	if (!overlay_look(&prep->overlay, delete->path, &znode))
		return ZK_NONODE;
	code = next_version(znode.stat.version, delete->version, &ignored);
	if (code == ZK_OK && znode.child_count > 0)
		code = ZK_NOTEMPTY;
	if (code != ZK_OK)
		return code;
	ret_record->type = ZK_OP_DELETE;
	ret_record->delete.path = delete->path;
	prep_put_deleted(prep, request->zxid, delete->path);
	return ZK_OK;
}

/* Find a znode whose first version the request may choose (src/zk/first_version.h). */
static enum zk_code find_new(struct prep *prep, const struct prep_request *request,
			     struct bytes path, struct overlay_znode *ret_znode)
{
	if (!overlay_look(&prep->overlay, path, ret_znode))
		return ZK_NONODE;
	if (ret_znode->stat.czxid != request->zxid || ret_znode->stat.version != 0)
		return ZK_BADVERSION;
	return ZK_OK;
}

enum zk_code prep_set_data(struct prep *prep, const struct prep_request *request,
			   const struct zk_set_data_request *set, struct txn_record *ret_record)
{
	struct overlay_znode znode;
	enum zk_code code = prep_check_session(prep, request);
	struct bytes path = set->path;
	struct bytes data = set->data;
	bool is_first = request->opcode == ZK_OP_MULTI && zk_first_version_read(path, &path);
	int32_t version = set->version;

	if (code != ZK_OK)
		return code;
	if (!zk_path_is_valid(path) || (is_first && version == -1))
		return ZK_BADARGUMENTS;
	code = is_first ? find_new(prep, request, path, &znode)
			: prep_find_permitted(prep, request, path, ZK_PERM_WRITE, &znode);
	if (code != ZK_OK)
		return code;
	code = check_quota(prep, request, path, 0,
			   (int64_t)bytes_size(data) - (int64_t)znode.data_size);
	if (code == ZK_OK && !is_first)
		code = next_version(znode.stat.version, set->version, &version);
	if (code == ZK_OK && !quota_admit_data(path, false, &data))
		code = ZK_BADARGUMENTS;
	if (code != ZK_OK)
		return code;
	ret_record->type = ZK_OP_SET_DATA;
	ret_record->set_data =
		(struct txn_set_data){.path = path, .data = data, .version = version};
	znode.stat.version = version;
	znode.stat.mzxid = request->zxid;
	znode.stat.mtime = request->time_ms;
	znode.content_crc = znode_content_crc(path, data);
	znode.data_size = (uint32_t)bytes_size(data);
	overlay_put(&prep->overlay, request->zxid, path, &znode);
	return ZK_OK;
}

/*
 * Other clients don't know that a mount keeps a znode's type, mode and owner in its ACL. Our own
 * remove them with a setACLIf, or with a version where a server does not offer that.
 */
static enum zk_code keep_attrs(struct prep *prep, const struct prep_request *request,
			       const struct request *operation, const struct acl_list *old,
			       struct zk_acls *acls)
{
	const struct zk_acls old_acls = acl_list_acls(old);
	struct zk_acl entry;

	if (operation->has_expected ||
	    (operation->set_acl.version != -1 && !request->all_offer_set_acl_if) ||
	    zk_acls_find_attrs(acls, &entry) || !zk_acls_find_attrs(&old_acls, &entry))
		return ZK_OK;
	zk_acl_write(&prep->acls, &entry);
	if (prep->acls.error)
		return prep_refuse_at(prep, PREP_LIMIT_TXN_SIZE, operation->set_acl.path,
				      ZK_INVALIDACL);
	*acls = (struct zk_acls){acls->count + 1, buf_bytes(&prep->acls)};
	return ZK_OK;
}

enum zk_code prep_set_acl(struct prep *prep, const struct prep_request *request,
			  const struct request *operation, struct txn_record *ret_record)
{
	const struct zk_set_acl_request *set = &operation->set_acl;
	struct overlay_znode znode;
	struct zk_acls acls;
	enum zk_code code = prep_check_session(prep, request);
	int32_t aversion;

	if (code != ZK_OK)
		return code;
	if (!zk_path_is_valid(set->path))
		return ZK_BADARGUMENTS;
	code = fix_acls(prep, request, set->path, &set->acls, &acls);
	if (code != ZK_OK)
		return code;
	code = prep_find_permitted(prep, request, set->path, ZK_PERM_ADMIN, &znode);
	if (code != ZK_OK)
		return code;
	if (operation->has_expected && !has_stat(prep, &znode, &operation->expected))
		return ZK_BADVERSION;
	code = next_version(znode.stat.aversion, set->version, &aversion);
	if (code == ZK_OK)
		code = keep_attrs(prep, request, operation, znode.acls, &acls);
	if (code != ZK_OK)
		return code;
	ret_record->type = ZK_OP_SET_ACL;
	ret_record->set_acl =
		(struct txn_set_acl){.path = set->path, .acls = acls, .version = aversion};
	znode.stat.aversion = aversion;
	znode.acls = tree_get_acls(prep->tree, &acls);
	overlay_put(&prep->overlay, request->zxid, set->path, &znode);
	tree_put_acls(prep->tree, znode.acls);
	return ZK_OK;
}

/* A client that may only write or delete a znode may still make sure that it is the right one. */
static bool may_check_unreadable(struct prep *prep, const struct prep_request *request,
				 const struct request *check)
{
	struct bytes path = check->path_version.path;
	struct overlay_znode znode;

	if (!check->has_expected || check->path_version.version != -1 ||
	    !zk_stat_is_identity(&check->expected))
		return false;
	return prep_find_permitted(prep, request, path, ZK_PERM_WRITE, &znode) == ZK_OK ||
	       prep_find_permitted(prep, request, parent_path(path), ZK_PERM_DELETE, &znode) ==
		       ZK_OK;
}

enum zk_code prep_check(struct prep *prep, const struct prep_request *request,
			const struct request *operation, struct txn_record *ret_record)
{
	const struct zk_path_version_request *check = &operation->path_version;
	struct overlay_znode znode;
	enum zk_code code = prep_check_session(prep, request);
	int32_t version;

	if (code != ZK_OK)
		return code;
	if (!zk_path_is_valid(check->path))
		return ZK_BADARGUMENTS;
	code = prep_find_permitted(prep, request, check->path, ZK_PERM_READ, &znode);
	if (code == ZK_NOAUTH && may_check_unreadable(prep, request, operation))
		code = ZK_OK;
	if (code != ZK_OK)
		return code;
	if (operation->has_expected && !has_stat(prep, &znode, &operation->expected))
		return ZK_BADVERSION;
	code = next_version(znode.stat.version, check->version, &version);
	if (code != ZK_OK)
		return code;
	ret_record->type = ZK_OP_CHECK;
	ret_record->check = (struct txn_check){.path = check->path, .version = version};
	return ZK_OK;
}

/* ---- raising a sequence counter (src/zk/counter.h) ---- */

static enum zk_code check_raise(struct prep *prep, const struct prep_request *request,
				struct bytes child, struct overlay_znode *ret_parent)
{
	enum zk_code code = prep_check_session(prep, request);

	if (code != ZK_OK)
		return code;
	code = prep_find_permitted(prep, request, parent_path(child), ZK_PERM_ADMIN, ret_parent);
	if (code == ZK_NOAUTH && ret_parent->stat.czxid == request->zxid)
		code = ZK_OK;
	return code == ZK_OK ? check_vacancy(prep, child, ret_parent) : code;
}

enum zk_code prep_raise(struct prep *prep, const struct prep_request *request, struct bytes child,
			int32_t counter, struct txn_record *ret_record)
{
	struct overlay_znode parent;
	enum zk_code code = check_raise(prep, request, child, &parent);

	if (code != ZK_OK)
		return code;
	buf_reset(&prep->acls);
	zk_acl_write(&prep->acls,
		     &(struct zk_acl){0, bytes_of_text("world"), bytes_of_text("anyone")});
	ret_record->type = ZK_OP_CREATE;
	ret_record->create = (struct txn_create){
		.path = child,
		.data = BYTES_NULL,
		.acls = {1, buf_bytes(&prep->acls)},
		.parent_cversion = (int32_t)number_max(counter, next_cversion(&parent)),
	};
	put_created(prep, request, &ret_record->create, 0, &parent);
	prep_put_deleted(prep, request->zxid, child);
	return ZK_OK;
}
