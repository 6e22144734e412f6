#include "replica/tree/prep.h"

#include <errno.h>

#include "replica/tree/footprint.h"
#include "replica/tree/prep_impl.h"
#include "replica/tree/quota.h"
#include "replica/tree/request.h"
#include "replica/tree/tree.h"
#include "replica/tree/txn.h"
#include "src/base/assert.h"
#include "src/zk/counter.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/write_limits.h"

void prep_init(struct prep *prep, const struct prep_config *config, struct tree *tree,
	       struct session_tracker *tracker)
{
	*prep = (struct prep){.config = *config, .tree = tree, .tracker = tracker};
	prep->grants = granted_load_table(tree, config->grants.initial);
	overlay_init(&prep->overlay, tree, tracker);
	prep_set_capacity(prep, config->capacity);
	buf_init(&prep->path, INT32_MAX); /* a learner may have a larger jute.maxbuffer */
	buf_init(&prep->acls, txn_size_max(config->jute_maxbuffer));
	buf_init(&prep->parts, txn_size_max(config->jute_maxbuffer));
	buf_init(&prep->granted_ids, SIZE_MAX);
	buf_init(&prep->warning, txn_size_max(config->jute_maxbuffer));
}

void prep_release(struct prep *prep)
{
	zk_grants_unref(prep->grants);
	overlay_release(&prep->overlay);
	buf_release(&prep->path);
	buf_release(&prep->acls);
	buf_release(&prep->parts);
	buf_release(&prep->granted_ids);
	buf_release(&prep->warning);
}

/* A large removal has raised the limit for its own transaction only. */
static void end_removals(struct prep *prep)
{
	if (prep->removal_cost == 0)
		return;
	prep->removal_cost = prep->removal_count = 0;
	buf_release(&prep->parts);
	buf_init(&prep->parts, txn_size_max(prep->config.jute_maxbuffer));
}

void prep_applied(struct prep *prep, zxid_t zxid)
{
	end_removals(prep);
	overlay_applied(&prep->overlay, zxid);
}

/* ---- memory ---- */

static int64_t expected_footprint(const struct prep *prep)
{
	return (int64_t)tree_footprint(prep->tree) + prep->proposed_size;
}

static bool has_memory(const struct prep *prep, enum growth_kind kind, int64_t size)
{
	return expected_footprint(prep) + size <= growth_limit(&prep->config.capacity, kind);
}

int64_t prep_free_size(const struct prep *prep)
{
	return growth_limit(&prep->config.capacity, GROWTH_BULK) - expected_footprint(prep);
}

/* The end of a refused client's session frees only what the next client's session takes. */
static bool has_memory_for_new_client(const struct prep *prep, enum growth_kind kind, int64_t size)
{
	return has_memory(prep, kind, FOOTPRINT_SESSION + size);
}

void prep_set_capacity(struct prep *prep, struct ensemble_capacity capacity)
{
	int64_t size = expected_footprint(prep);
	bool has_fit = prep->given_size_max == 0 || size <= prep->given_size_max;
	bool has_changed = capacity.size_max != prep->given_size_max;

	prep->given_size_max = capacity.size_max;
	if ((has_changed && has_fit) || size < prep->floor_size)
		prep->floor_size = size;
	prep->config.capacity = growth_allow_locks(capacity, prep->floor_size);
	if (has_memory_for_new_client(prep, GROWTH_BULK, prep->refused_size))
		prep->refused_size = 0;
}

struct growth_refusal prep_get_refusal(const struct prep *prep)
{
	struct growth_refusal refusal = {.size = FOOTPRINT_ZNODE};

	if (!prep_has_memory_for_session(prep))
		refusal.scope = GROWTH_REFUSES_SESSIONS;
	else if (!has_memory_for_new_client(prep, GROWTH_LOCK, FOOTPRINT_ZNODE))
		refusal.scope = GROWTH_REFUSES_LOCKS;
	else if (!has_memory_for_new_client(prep, GROWTH_BULK, FOOTPRINT_ZNODE))
		refusal.scope = GROWTH_REFUSES_BULK;
	else if (!has_memory_for_new_client(prep, GROWTH_BULK, prep->refused_size))
		refusal = (struct growth_refusal){.scope = GROWTH_REFUSES_SIZE,
						  .size = prep->refused_size};
	else
		return (struct growth_refusal){.scope = GROWTH_REFUSES_NOTHING};
	refusal.tree_size = expected_footprint(prep) + FOOTPRINT_SESSION + refusal.size;
	return refusal;
}

bool prep_has_memory_for_session(const struct prep *prep)
{
	return has_memory(prep, GROWTH_SESSION, FOOTPRINT_SESSION);
}

/* A new ACL enters the tree's cache with the overlay, so the footprint has it already. */
static int64_t added_acls_size(const struct prep *prep)
{
	return (int64_t)tree_acls_footprint(prep->tree) - (int64_t)prep->acls_footprint;
}

static bool has_grown(const struct prep *prep)
{
	return prep->overlay.growth.size + added_acls_size(prep) > 0;
}

/* Check the net growth of the whole request, which is in the overlay. */
static bool has_memory_for_request(const struct prep *prep, const struct prep_request *request)
{
	struct growth growth = prep->overlay.growth;
	int64_t size = growth.size;
	const struct session *session;

	if (!has_grown(prep) || has_memory(prep, GROWTH_BULK, size))
		return true;
	session = session_find(prep->tracker, request->session_id);
	growth.size += added_acls_size(prep);
	return has_memory(prep, growth_kind_of(&growth, session ? session->ephemeral_size : 0),
			  size);
}

/* Charges overstate shared ACLs, so they matter only once the tree is half full. */
static bool is_within_share(struct prep *prep, const struct prep_request *request)
{
	int64_t capacity_size = prep->config.capacity.bulk_size_max, free_size;
	const struct session *session;

	if (!prep->only_registers || (prep->overlay.growth.charge <= 0 && !has_grown(prep)))
		return true;
	free_size = prep_free_size(prep) - prep->overlay.growth.size;
	session = session_find(prep->tracker, request->session_id);
	if (!session || free_size >= capacity_size / 2)
		return true;
	overlay_count_charges(&prep->overlay);
	return growth_may_register(&prep->overlay.charges, session->charge, free_size,
				   capacity_size);
}

static enum zk_code check_memory(struct prep *prep, const struct prep_request *request)
{
	int64_t size;

	if (!is_within_share(prep, request))
		return prep_refuse_at(prep, PREP_LIMIT_REGISTER, BYTES_NULL, ZK_QUOTAEXCEEDED);
	if (has_memory_for_request(prep, request))
		return ZK_OK;
	size = prep->overlay.growth.size + added_acls_size(prep);
	if (prep->refused_size == 0 || size < prep->refused_size)
		prep->refused_size = size;
	return prep_refuse_at(prep, PREP_LIMIT_MEMORY, BYTES_NULL, ZK_SYSTEMERROR);
}

/* ---- reconfig ---- */

/*
 * The znode of the configuration has no version that counts, and is in no digest, so that nothing
 * behind the transaction depends on it.
 */
static enum zk_code prep_reconfig(struct prep *prep, const struct prep_request *request,
				  const struct zk_reconfig_request *reconfig,
				  struct txn_record *ret_record)
{
	struct overlay_znode znode;
	enum zk_code code, permission;

	if (!prep->config.reconfig_enabled)
		return ZK_RECONFIGDISABLED;
	code = prep_check_session(prep, request);
	if (code != ZK_OK)
		return code;
	if (!prep->config.reconfigure)
		return ZK_UNIMPLEMENTED;
	if (prep->reconfig_zxid > tree_zxid(prep->tree))
		return ZK_RECONFIGINPROGRESS;
	buf_reset(&prep->parts);
	code = prep->config.reconfigure(prep->config.reconfigure_data, reconfig, request->zxid,
					&prep->parts);
	permission = granted_is_admin(&prep->granted)
			     ? ZK_OK
			     : prep_find_permitted(prep, request, bytes_of_text(TREE_CONFIG_PATH),
						   ZK_PERM_WRITE, &znode);
	/* A client without the permission must not fill the log. */
	prep->has_reason = code == ZK_BADARGUMENTS || code == ZK_MARSHALLINGERROR;
	if (prep->has_reason && permission == ZK_OK) {
		buf_reset(&prep->warning);
		buf_printf(&prep->warning, "a reconfig was refused: %.*s", (int)prep->parts.size,
			   (const char *)prep->parts.data);
		buf_append(&prep->warning, "", 1);
	}
	if (code != ZK_OK || permission != ZK_OK)
		return code != ZK_OK ? code : permission;
	prep->reconfig_zxid = request->zxid;
	ret_record->type = ZK_OP_RECONFIG;
	ret_record->set_data = (struct txn_set_data){.path = bytes_of_text(TREE_CONFIG_PATH),
						     .data = buf_bytes(&prep->parts),
						     .version = -1};
	return ZK_OK;
}

/* ---- closeSession ---- */

struct closing {
	struct buf *paths;
	int32_t count;
	size_t size_max;
};

static void list_ephemeral(void *data, struct bytes path)
{
	struct closing *closing = data;

	/*
	 * More can only come from a log that another server wrote. What isn't listed goes all
	 * the same: every replica deletes what the session owns.
	 */
	if (closing->paths->size + sizeof(int32_t) + bytes_size(path) > closing->size_max)
		return;
	jute_write_ustring(closing->paths, path);
	closing->count++;
}

static void delete_one(void *data, struct bytes path)
{
	jute_write_ustring(data, path);
}

/* An ephemeral from foreign data can have children, which tree_delete removes with it. */
static void put_ephemeral_deleted(struct prep *prep, zxid_t zxid, struct bytes path)
{
	struct overlay_znode znode;
	bool has_children = overlay_look(&prep->overlay, path, &znode) && znode.child_count > 0;

	prep_put_deleted(prep, zxid, path);
	if (has_children)
		overlay_delete_subtree(&prep->overlay, zxid, path);
}

/* Takes every ephemeral out of the overlay, listed in the transaction or not. */
static void put_all_deleted(struct prep *prep, const struct prep_request *request)
{
	struct jute_reader reader;
	struct buf paths;

	/* A copy: the paths belong to what goes. */
	buf_init(&paths, SIZE_MAX);
	overlay_visit_ephemerals(&prep->overlay, request->session_id, delete_one, &paths);
	jute_reader_init(&reader, paths.data, paths.size, paths.size);
	while (jute_left(&reader) > 0) {
		/* A close can't fail, so it needs no memory for an undo. */
		overlay_begin(&prep->overlay);
		put_ephemeral_deleted(prep, request->zxid, jute_read_ustring(&reader));
	}
	buf_release(&paths);
}

static enum zk_code prep_close_session(struct prep *prep, const struct prep_request *request,
				       struct txn_record *ret_record)
{
	struct session *session = session_find(prep->tracker, request->session_id);
	struct closing closing = {
		.paths = &prep->parts,
		.size_max = txn_ephemeral_size_max(prep->config.jute_maxbuffer),
	};

	buf_reset(&prep->parts);
	overlay_visit_ephemerals(&prep->overlay, request->session_id, list_ephemeral, &closing);
	ret_record->type = ZK_OP_CLOSE_SESSION;
	ret_record->close_session = (struct txn_close_session){
		.has_paths = true,
		.paths = {.count = closing.count,
			  .encoded = bytes_of(prep->parts.data, prep->parts.size)},
	};
	put_all_deleted(prep, request);
	if (session)
		session_set_closing(prep->tracker, session);
	return ZK_OK;
}

/* ---- any one operation; multi ---- */

static enum zk_code prep_operation(struct prep *prep, const struct prep_request *request,
				   const struct request *operation, struct txn_record *ret_record)
{
	switch (operation->opcode) {
	case ZK_OP_CREATE:
	case ZK_OP_CREATE2:
	case ZK_OP_CREATE_CONTAINER:
	case ZK_OP_CREATE_TTL:
		return prep_create(prep, request, &operation->create, ret_record);
	case ZK_OP_DELETE:
		return prep_delete(prep, request, &operation->path_version, ret_record);
	case ZK_OP_SET_DATA:
		return prep_set_data(prep, request, &operation->set_data, ret_record);
	case ZK_OP_SET_ACL:
		return prep_set_acl(prep, request, operation, ret_record);
	case ZK_OP_CHECK:
		return prep_check(prep, request, operation, ret_record);
	case ZK_OP_DELETE_CONTAINER:
		return ZK_BADARGUMENTS;
	case ZK_OP_RECONFIG:
		return prep_reconfig(prep, request, &operation->reconfig, ret_record);
	case ZK_OP_CLOSE_SESSION:
		return prep_close_session(prep, request, ret_record);
	default:
		return ZK_UNIMPLEMENTED;
	}
}

static bool is_valid_raise(const struct request_create *create, struct request_multi rest)
{
	struct request next;

	return create->flags == ZK_PERSISTENT && bytes_size(create->data) == 0 &&
	       zk_path_is_valid(create->path) && !zk_path_is_system(create->path) &&
	       !quota_is_bad_create(create->path) && request_multi_next(&rest, &next) &&
	       next.opcode == ZK_OP_DELETE && bytes_equal(next.path_version.path, create->path);
}

/* *is_raising says whether the previous part began a raise. */
static enum zk_code prep_part(struct prep *prep, const struct prep_request *request,
			      const struct request *part, const struct request_multi *rest,
			      bool *is_raising, struct txn_record *ret_record)
{
	enum zk_code code;
	int32_t counter;

	if (*is_raising) {
		*is_raising = false;
		ret_record->type = ZK_OP_DELETE;
		ret_record->delete.path = part->path_version.path;
		return ZK_OK;
	}
	code = prep_check_grant(prep, request, part);
	if (code != ZK_OK)
		return code;
	if (prep_writes_table(prep, part))
		return ZK_BADARGUMENTS;
	if (zk_opcode_feature(part->opcode))
		return prep_keeper_part(prep, request, part, jute_left(&rest->reader), ret_record);
	if (part->opcode != ZK_OP_CREATE || !zk_counter_read_raise(&part->create.acls, &counter))
		return prep_operation(prep, request, part, ret_record);
	if (counter < 0 || !is_valid_raise(&part->create, *rest))
		return ZK_BADARGUMENTS;
	*is_raising = true;
	return prep_raise(prep, request, part->create.path, counter, ret_record);
}

static struct txn_record error_record(enum zk_code code)
{
	return (struct txn_record){.type = ZK_OP_ERROR, .error = {.err = code}};
}

static void begin_parts(struct prep *prep)
{
	buf_reset(&prep->parts);
	prep->part_count = 0;
}

void prep_append_part(struct prep *prep, const struct txn_record *record)
{
	txn_multi_append(&prep->parts, record);
	prep->part_count++;
}

static enum zk_code end_parts(struct prep *prep, struct txn_record *ret_record)
{
	if (prep->parts.error)
		return prep_refuse_at(prep, PREP_LIMIT_TXN_SIZE, BYTES_NULL, ZK_BADARGUMENTS);
	ret_record->type = ZK_OP_MULTI;
	ret_record->multi = (struct txn_multi){
		.count = prep->part_count, .encoded = bytes_of(prep->parts.data, prep->parts.size)};
	return ZK_OK;
}

/* Undo the count operations that have succeeded, and leave one part for each. */
static void take_back(struct prep *prep, int32_t count)
{
	const struct txn_record undone = error_record(ZK_OK);

	overlay_rollback(&prep->overlay);
	if (prep->part_count == count)
		return;
	begin_parts(prep);
	while (prep->part_count < count)
		prep_append_part(prep, &undone);
}

/* The multi has count operations so far, and fails at the first that has enlarged the tree. */
static enum zk_code fail_for_memory(struct prep *prep, enum zk_code code, int32_t count,
				    int32_t growing_at)
{
	struct txn_record record = error_record(code);

	if (code == ZK_OK)
		return ZK_OK;
	take_back(prep, growing_at);
	for (int32_t at = growing_at; at < count; at++) {
		prep_append_part(prep, &record);
		record = error_record(ZK_RUNTIMEINCONSISTENCY);
	}
	return code;
}

/* The result of the write before this operation, if that ends a dry run. */
static enum zk_code check_dry_run(struct prep *prep, const struct prep_request *request,
				  const struct request *operation)
{
	if (operation->opcode != ZK_OP_CHECK)
		return ZK_OK;
	if (operation->path_version.version == ZK_VERSION_TRIAL && !is_within_share(prep, request))
		return ZK_QUOTAEXCEEDED;
	if (operation->path_version.version == ZK_VERSION_TRIAL)
		return has_memory_for_request(prep, request) ? ZK_OK : ZK_SYSTEMERROR;
	return operation->path_version.version == ZK_VERSION_DRY_RUN ? check_memory(prep, request)
								     : ZK_OK;
}

/*
 * A part that fails takes back those before it, and keeps those behind it from
 * being tried; the multi itself succeeds. But where Java's processor ends in an
 * exception, the whole of it is MARSHALLINGERROR.
 */
static enum zk_code prep_multi(struct prep *prep, const struct prep_request *request,
			       struct txn_record *ret_record)
{
	struct request_multi multi;
	struct request operation;
	enum zk_code failure = ZK_OK;
	bool is_raising = false;
	int32_t count = 0, growing_at = 0;

	if (!request_multi_has_only(request->body, ZK_OPCODE_IN_MULTI))
		return ZK_MARSHALLINGERROR;
	begin_parts(prep);
	request_multi_init(&multi, request->body);
	while (!prep->parts.error && request_multi_next(&multi, &operation)) {
		struct txn_record record = {0};

		if (failure == ZK_OK && prep->checked_size > AUTH_CHECKED_SIZE_MAX)
			return prep_refuse_at(prep, PREP_LIMIT_ACL_CHECKS, BYTES_NULL,
					      ZK_BADARGUMENTS);
		if (failure == ZK_OK)
			failure = fail_for_memory(prep, check_dry_run(prep, request, &operation),
						  count, growing_at);
		if (failure != ZK_OK) {
			record = error_record(ZK_RUNTIMEINCONSISTENCY);
		} else {
			failure =
				prep_part(prep, request, &operation, &multi, &is_raising, &record);
			if (failure == ZK_MARSHALLINGERROR)
				return failure;
			if (failure != ZK_OK) {
				take_back(prep, count);
				record = error_record(failure);
			}
		}
		/* Apache before 3.8.2 silently skips a multi that holds a create2. */
		if (record.type == ZK_OP_CREATE2)
			record.type = ZK_OP_CREATE;
		prep_append_part(prep, &record);
		if (growing_at == count && !has_grown(prep))
			growing_at++;
		count++;
	}
	if (failure == ZK_OK && !prep->parts.error)
		(void)fail_for_memory(prep, check_memory(prep, request), count,
				      growing_at); /* a part has it */
	return end_parts(prep, ret_record);
}

/* One of Keeper's writes becomes a multi even if it stands alone. */
static enum zk_code prep_alone(struct prep *prep, const struct prep_request *request,
			       const struct request *operation, struct txn_record *ret_record)
{
	struct txn_record part;
	enum zk_code code;

	if (!zk_opcode_feature(operation->opcode))
		return prep_operation(prep, request, operation, ret_record);
	begin_parts(prep);
	code = prep_keeper_part(prep, request, operation, 0, &part);
	if (code != ZK_OK)
		return code;
	prep_append_part(prep, &part);
	return end_parts(prep, ret_record);
}

/* ---- the transaction ---- */

static void encode(const struct prep *prep, const struct prep_request *request,
		   const struct txn_record *record, struct buf *ret_txn)
{
	struct txn txn = {
		.header = {.session_id = request->session_id,
			   .cxid = request->cxid,
			   .zxid = request->zxid,
			   .time = request->time_ms,
			   .type = record->type},
		.record = *record,
		.has_digest = prep->config.digest_enabled && record->type != ZK_OP_ERROR,
		.digest = {.version = TXN_DIGEST_VERSION,
			   .tree_digest = (int64_t)prep->overlay.digest},
	};

	txn_encode(ret_txn, &txn);
}

static void encode_error(struct prep *prep, const struct prep_request *request, enum zk_code code,
			 struct buf *ret_txn)
{
	struct txn_record record = error_record(code);

	overlay_rollback(&prep->overlay);
	buf_reset(ret_txn);
	encode(prep, request, &record, ret_txn);
}

static void end_table_write(struct prep *prep, enum zk_code code)
{
	zk_grants_unref(code == ZK_OK ? prep->grants : prep->next_grants);
	if (code == ZK_OK)
		prep->grants = prep->next_grants;
	prep->next_grants = NULL;
	buf_reset(&prep->granted_ids);
}

int prep_request(struct prep *prep, const struct prep_request *request, struct buf *ret_txn)
{
	struct txn_record record = {0};
	struct request operation;
	bool writes_table = false;
	enum zk_code code;

	ASSERT(request->opcode != ZK_OP_CHECK);
	prep_find_granted(prep, request);
	prep->missing.right = ZK_RIGHT_NONE;
	prep->limit = PREP_LIMIT_NONE;
	prep->has_reason = prep->only_registers = false;
	prep->checked_size = prep->walked_size = 0;
	end_removals(prep);
	overlay_begin(&prep->overlay);
	prep->acls_footprint = tree_acls_footprint(prep->tree);
	if (request->opcode == ZK_OP_MULTI) {
		code = prep_multi(prep, request, &record);
	} else {
		if (!request_read(request->opcode, request->body, &operation))
			return -EBADMSG;
		code = prep_check_grant(prep, request, &operation);
		writes_table = code == ZK_OK && prep_writes_table(prep, &operation);
		/* A full memory must not prevent a revocation. */
		if (writes_table)
			code = prep_write_table(prep, request, &operation, &record);
		else if (code == ZK_OK)
			code = prep_alone(prep, request, &operation, &record);
		if (code == ZK_OK && !writes_table)
			code = check_memory(prep, request);
	}
	if (code == ZK_OK)
		encode(prep, request, &record, ret_txn);
	if (code == ZK_OK && (ret_txn->error || ret_txn->size > prep->parts.size_max))
		code = prep_refuse_at(prep, PREP_LIMIT_TXN_SIZE, BYTES_NULL, ZK_BADARGUMENTS);
	if (code != ZK_OK)
		encode_error(prep, request, code, ret_txn);
	if (writes_table)
		end_table_write(prep, code);
	if (prep->has_reason) /* One that does not fit is left out. */
		(void)txn_append_reason(ret_txn, buf_bytes(&prep->parts),
					txn_size_max(prep->config.jute_maxbuffer));
	ASSERT(!ret_txn->error);
	return 0;
}

void prep_refuse(struct prep *prep, const struct prep_request *request, enum zk_code code,
		 struct buf *ret_txn)
{
	overlay_begin(&prep->overlay);
	encode_error(prep, request, code, ret_txn);
	ASSERT(!ret_txn->error);
}

enum zk_code prep_first_table(struct prep *prep, zxid_t zxid, msec_t time_ms, struct buf *ret_txn)
{
	const struct prep_request request = {.zxid = zxid, .time_ms = time_ms};
	struct txn_record record = {0};
	enum zk_code code;

	overlay_begin(&prep->overlay);
	code = prep_create_table(prep, &request, ZK_OP_CREATE,
				 zk_grants_text(prep->config.grants.initial), &record);
	if (code == ZK_OK)
		encode(prep, &request, &record, ret_txn);
	return code;
}

/* ---- what time removes ---- */

/* ContainerManager.getCandidates. The subtraction wraps, as Java's does. */
static bool is_over(const struct prep *prep, const struct znode_stat *stat, int64_t child_count,
		    msec_t time_ms)
{
	msec_t age_ms = (msec_t)((uint64_t)time_ms - (uint64_t)stat->mtime);
	msec_t ttl_ms = stat->ephemeral_owner & ZNODE_TTL_MS_MAX;

	if (child_count > 0)
		return false;
	switch (overlay_kind_of(&prep->overlay, stat)) {
	case ZNODE_CONTAINER:
		return stat->cversion > 0 || (prep->config.never_used_max_ms != 0 &&
					      age_ms > prep->config.never_used_max_ms);
	case ZNODE_TTL:
		return ttl_ms != 0 && age_ms > ttl_ms;
	default:
		return false;
	}
}

bool prep_remove(struct prep *prep, const struct znode *znode, zxid_t zxid, msec_t time_ms,
		 struct buf *ret_txn)
{
	const struct prep_request request = {.zxid = zxid, .time_ms = time_ms};
	struct txn_record record = {.type = ZK_OP_DELETE_CONTAINER};
	struct znode_stat stat = znode_stored_stat(znode);
	struct overlay_znode proposed;

	/* Most stay, and are looked at no further. A path too long for a transaction came with a
	 * foreign tree. */
	if (!is_over(prep, &stat, znode_child_count(znode), time_ms) ||
	    znode_path_size(znode) > txn_ephemeral_size_max(prep->config.jute_maxbuffer))
		return false;
	record.delete.path = znode_path(znode, &prep->path);
	if (prep_is_special(record.delete.path) ||
	    !overlay_look(&prep->overlay, record.delete.path, &proposed) ||
	    !is_over(prep, &proposed.stat, proposed.child_count, time_ms))
		return false;
	overlay_begin(&prep->overlay);
	prep_put_deleted(prep, zxid, record.delete.path);
	encode(prep, &request, &record, ret_txn);
	ASSERT(!ret_txn->error);
	return true;
}

/* ---- sessions that begin ---- */

void prep_create_session(struct prep *prep, session_id_t session_id, int32_t timeout_ms,
			 zxid_t zxid, msec_t now_ms, msec_t time_ms, struct buf *ret_txn)
{
	const struct prep_request request = {
		.session_id = session_id, .zxid = zxid, .time_ms = time_ms};
	const struct txn_record record = {.type = ZK_OP_CREATE_SESSION,
					  .create_session = {.timeout_ms = timeout_ms}};

	(void)session_track(prep->tracker, session_id, timeout_ms, now_ms); /* it is there now */
	overlay_begin(&prep->overlay);
	prep->overlay.growth.size = FOOTPRINT_SESSION;
	encode(prep, &request, &record, ret_txn);
	ASSERT(!ret_txn->error);
}
