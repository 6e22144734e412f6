/* Writes are checked against the grants, and a few of them change the table (src/zk/grants.h). */
#include <inttypes.h>
#include <openssl/sha.h>
#include <string.h>

#include "replica/tree/prep_impl.h"
#include "src/base/endian.h"
#include "src/zk/counter.h"
#include "src/zk/first_version.h"

/* The requests of one client mostly come in runs. */
void prep_find_granted(struct prep *prep, const struct prep_request *request)
{
	struct bytes ids = request->ids.encoded;

	if (prep->granted_ids.size > 0 && bytes_equal(ids, buf_bytes(&prep->granted_ids)))
		return;
	prep->granted = granted_to(prep->grants, &request->ids);
	buf_reset(&prep->granted_ids);
	if (prep->grants)
		buf_append(&prep->granted_ids, ids.data, bytes_size(ids));
}

/* ---- the right that an operation needs ---- */

static bool is_own_ephemeral(const struct prep *prep, const struct prep_request *request,
			     struct bytes path)
{
	struct overlay_znode znode;

	return overlay_look(&prep->overlay, path, &znode) &&
	       overlay_kind_of(&prep->overlay, &znode.stat) == ZNODE_EPHEMERAL &&
	       znode.stat.ephemeral_owner == request->session_id;
}

static bool is_present(const struct prep *prep, struct bytes path)
{
	struct overlay_znode znode;

	return overlay_look(&prep->overlay, path, &znode);
}

/* The name of a sequential znode is not known yet, and a raise changes the parent's counter. */
static struct zk_grant need_of_create(const struct request_create *create)
{
	const char *slash = memrchr(create->path.data, '/', bytes_size(create->path));
	struct zk_grant need = {.right = ZK_RIGHT_WRITE, .path = create->path};
	int32_t counter;

	/* A createContainer makes a container, whatever its flags say. */
	if (zk_create_is_ephemeral(create->flags) && create->type != ZK_OP_CREATE_CONTAINER)
		need.right = ZK_RIGHT_REGISTER;
	if (slash && (zk_create_is_sequential(create->flags) ||
		      zk_counter_read_raise(&create->acls, &counter)))
		need.path.size = (int32_t)(slash - (const char *)create->path.data);
	return need;
}

/* An ancestor of a grant hides the size of its value, and the number of its children. */
static enum zk_right need_of_check(const struct request *check)
{
	return check->has_expected && (check->expected.data_length != -1 ||
				       check->expected.num_children != -1)
		       ? ZK_RIGHT_READ
		       : ZK_RIGHT_PASS;
}

static struct zk_grant need_of(const struct request *operation)
{
	struct zk_grant need = {.right = ZK_RIGHT_WRITE, .path = request_path(operation)};

	if (zk_opcode_is_create(operation->opcode))
		return need_of_create(&operation->create);
	if (zk_opcode_is(operation->opcode, ZK_OPCODE_CHECK))
		need.right = need_of_check(operation);
	else if (operation->opcode == ZK_OP_CLOSE_SESSION)
		need.right = ZK_RIGHT_NONE;
	else if (bytes_is_null(need.path))
		need.right = ZK_RIGHT_ADMIN;
	else if (operation->opcode == ZK_OP_SET_DATA)
		(void)zk_first_version_read(need.path, &need.path); /* Most have no suffix. */
	return need;
}

/*
 * Applications create all ancestors of their paths, and expect NODEEXISTS. A session may always
 * release what it holds. With REGISTER, a missing znode gives NONODE, because it may have been the
 * session's own.
 */
static bool needs_less(const struct prep *prep, const struct prep_request *request,
		       const struct request *operation, struct bytes path, enum zk_right right)
{
	if (zk_opcode_is_create(operation->opcode))
		return right >= ZK_RIGHT_PASS && bytes_equal(path, operation->create.path) &&
		       is_present(prep, path);
	if (zk_opcode_is(operation->opcode, ZK_OPCODE_CHECK) || bytes_is_null(path))
		return false;
	if (right == ZK_RIGHT_REGISTER)
		return !is_present(prep, path) || is_own_ephemeral(prep, request, path);
	return operation->opcode == ZK_OP_DELETE && is_own_ephemeral(prep, request, path);
}

static bool is_marked(const struct zk_acls *acls)
{
	return !bytes_is_null(zk_grants_find_mark(acls));
}

bool prep_writes_table(const struct prep *prep, const struct request *operation)
{
	struct overlay_znode znode;
	struct zk_acls acls;

	if (!bytes_equal_text(request_path(operation), ZK_GRANTS_PATH) ||
	    zk_opcode_is(operation->opcode, ZK_OPCODE_CHECK))
		return false;
	if (zk_opcode_is_create(operation->opcode))
		return is_marked(&operation->create.acls);
	if (!overlay_look(&prep->overlay, request_path(operation), &znode))
		return false;
	acls = acl_list_acls(znode.acls);
	return is_marked(&acls);
}

enum zk_code prep_check_grant(struct prep *prep, const struct prep_request *request,
			      const struct request *operation)
{
	struct zk_grant need;
	enum zk_right right;
	enum zk_code code;

	if (granted_is_unlimited(&prep->granted))
		return ZK_OK;
	need = need_of(operation);
	right = granted_for(&prep->granted, need.path, need.right);
	if (right == ZK_RIGHT_REGISTER && need.right >= ZK_RIGHT_REGISTER)
		prep->only_registers |= granted_at(&prep->granted, need.path) == ZK_RIGHT_REGISTER;
	if (right >= need.right || needs_less(prep, request, operation, need.path, right))
		return ZK_OK;
	code = prep_check_session(prep, request);
	if (code != ZK_OK)
		return code;
	prep->missing = need;
	return ZK_NOAUTH;
}

/* ---- changes of the table ---- */

/* Sessions that are open now have Apache's passwords until their clients connect again. */
static struct zk_acls make_table_acls(struct prep *prep, const struct prep_request *request)
{
	const struct prep_grants *config = &prep->config.grants;
	uint8_t input[sizeof(config->seed) + sizeof(zxid_t)], secret[SHA256_DIGEST_LENGTH];
	bool has_sessions = prep->tracker->sessions.count > 0 || request->session_id != 0;
	struct buf id;

	memcpy(input, config->seed, sizeof(config->seed));
	endian_put_u64(input + sizeof(config->seed), (uint64_t)request->zxid);
	SHA256(input, sizeof(input), secret);
	buf_init(&id, SIZE_MAX);
	buf_printf(&id, "%" PRId64 ":",
		   has_sessions ? request->time_ms + prep->config.timeout_max_ms : 0);
	for (size_t at = 0; at < sizeof(secret); at++)
		buf_printf(&id, "%02x", secret[at]);
	buf_reset(&prep->acls);
	zk_acl_write(&prep->acls,
		     &(struct zk_acl){ZK_PERM_READ | ZK_PERM_WRITE, bytes_of_text("world"),
				      bytes_of_text("anyone")});
	zk_acl_write(&prep->acls,
		     &(struct zk_acl){0, bytes_of_text(ZK_GRANTS_SCHEME), buf_bytes(&id)});
	buf_release(&id);
	return (struct zk_acls){2, buf_bytes(&prep->acls)};
}

enum zk_code prep_create_table(struct prep *prep, const struct prep_request *request, int32_t type,
			       struct bytes text, struct txn_record *ret_record)
{
	ret_record->type = type;
	ret_record->create = (struct txn_create){
		.path = bytes_of_text(ZK_GRANTS_PATH),
		.data = text,
		.acls = make_table_acls(prep, request),
	};
	return prep_put_system_znode(prep, request, &ret_record->create);
}

static enum zk_code refuse_table(struct prep *prep, const char *reason)
{
	buf_append_text(&prep->parts, reason);
	prep->has_reason = true;
	return ZK_BADARGUMENTS;
}

static enum zk_code check_next_table(struct prep *prep)
{
	const struct prep_grants *config = &prep->config.grants;

	if (!config->accepts ||
	    config->accepts(config->data, prep->grants, prep->next_grants, &prep->parts))
		return ZK_OK;
	return refuse_table(prep, "");
}

static enum zk_code parse_next_table(struct prep *prep, struct bytes text)
{
	struct error error;

	prep->next_grants = zk_grants_parse(text, &error);
	return prep->next_grants ? check_next_table(prep) : refuse_table(prep, error.text);
}

static enum zk_code close_ensemble(struct prep *prep, const struct prep_request *request,
				   const struct request_create *create,
				   struct txn_record *ret_record)
{
	enum zk_code code = prep_check_session(prep, request);

	if (code != ZK_OK)
		return code;
	if (!auth_is_super(&request->ids) && !granted_is_admin(&prep->granted))
		return ZK_NOAUTH;
	if (create->flags != ZK_PERSISTENT)
		return refuse_table(prep, "the table of grants must be a persistent znode");
	code = prep_create_table(prep, request, create->type, create->data, ret_record);
	return code == ZK_OK ? parse_next_table(prep, create->data) : code;
}

enum zk_code prep_write_table(struct prep *prep, const struct prep_request *request,
			      const struct request *operation, struct txn_record *ret_record)
{
	enum zk_code code;

	buf_reset(&prep->parts);
	switch (operation->opcode) {
	case ZK_OP_CREATE:
	case ZK_OP_CREATE2:
		return close_ensemble(prep, request, &operation->create, ret_record);
	case ZK_OP_SET_DATA:
		code = prep_set_data(prep, request, &operation->set_data, ret_record);
		return code == ZK_OK ? parse_next_table(prep, operation->set_data.data) : code;
	case ZK_OP_DELETE:
		if (prep->config.grants.initial)
			return refuse_table(prep, "the leader's zoo.cfg has enforce.auth.schemes="
						  "grants; remove that on all members first");
		code = prep_delete(prep, request, &operation->path_version, ret_record);
		return code == ZK_OK ? check_next_table(prep) : code;
	default:
		return refuse_table(prep, "the table of grants can only be set or deleted");
	}
}
