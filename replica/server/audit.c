/*
 * The audit log (audit.enable): a line for each write of a client of this server, once it is
 * answered, and for each ephemeral znode that goes with its session. Names, order and words are
 * Apache's (AuditHelper, AuditEvent), between tabs:
 *
 *	session=0x1..  user=127.0.0.1,u  ip=127.0.0.1  operation=create  znode=/a
 *		znode_type=persistent  result=success
 *
 * Only the hashes in ACLs are left out: who reads a log need not know them.
 */
#include <inttypes.h>
#include <string.h>

#include "replica/server/server_impl.h"
#include "replica/tree/request.h"
#include "src/base/assert.h"
#include "src/zk/opcode.h"

/* ---- a line ---- */

/* What a client sends makes no line and no field of its own. */
static void append_value(struct buf *line, struct bytes value)
{
	const uint8_t *at = value.data;

	for (size_t i = 0; i < bytes_size(value); i++) {
		uint8_t letter = at[i] < ' ' || at[i] == 0x7f ? '?' : at[i];

		buf_append(line, &letter, 1);
	}
}

static void append_field(struct buf *line, const char *name, struct bytes value)
{
	if (bytes_is_null(value))
		return;
	buf_printf(line, "\t%s=", name);
	append_value(line, value);
}

static void append_client(const struct server *server, const struct connection *connection,
			  struct buf *line)
{
	struct auth_ids ids = auth_get_ids(&connection->auth);
	struct bytes address = BYTES_NULL;
	const char *before = "\tuser=";
	struct auth_id id;

	buf_printf(line, "session=0x%" PRIx64, connection->session_id);
	for (size_t at = 0; auth_ids_next(&ids, &at, &id); before = ",") {
		buf_append_text(line, before);
		append_value(line, auth_user(&server->config.auth, &id));
		if (bytes_equal_text(id.scheme, "ip"))
			address = id.id;
	}
	append_field(line, "ip", address);
}

static void tell(const struct server *server, struct buf *line, bool is_failure)
{
	buf_append_text(line, is_failure ? "\tresult=failure" : "\tresult=success");
	if (!line->error)
		server->config.audit(buf_bytes(line), is_failure, server->config.audit_data);
	buf_release(line);
}

/* ---- the operations ---- */

static const char *operation_of(int32_t opcode)
{
	switch (opcode) {
	case ZK_OP_CREATE:
	case ZK_OP_CREATE2:
	case ZK_OP_CREATE_CONTAINER:
	case ZK_OP_CREATE_TTL:
		return "create";
	case ZK_OP_DELETE:
	case ZK_OP_DELETE_CONTAINER:
		return "delete";
	case ZK_OP_SET_DATA:
		return "setData";
	case ZK_OP_SET_ACL:
		return "setAcl";
	case ZK_OP_MULTI:
		return "multiOperation";
	case ZK_OP_RECONFIG:
		return "reconfig";
	default:
		return NULL;
	}
}

/* CreateMode, by its flag. */
static struct bytes type_of(int32_t flags)
{
	static const char *const types[] = {"persistent",
					    "ephemeral",
					    "persistent_sequential",
					    "ephemeral_sequential",
					    "container",
					    "persistent_with_ttl",
					    "persistent_sequential_with_ttl"};

	return flags >= 0 && flags < (int32_t)(sizeof(types) / sizeof(types[0]))
		       ? bytes_of_text(types[flags])
		       : BYTES_NULL;
}

static void append_acls(struct buf *line, const struct zk_acls *acls)
{
	const char *before = "\tacl=";
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl); before = ",") {
		struct bytes id = acl.id;
		const char *hash = bytes_equal_text(acl.scheme, "digest") && bytes_size(id) > 0
					   ? memchr(id.data, ':', bytes_size(id))
					   : NULL;

		if (hash)
			id = bytes_of(id.data, (size_t)(hash - (const char *)id.data));
		buf_append_text(line, before);
		append_value(line, acl.scheme);
		buf_append_text(line, ":");
		append_value(line, id);
		buf_printf(
			line, "%s:%s%s%s%s%s", hash ? ":x" : "",
			acl.perms & ZK_PERM_CREATE ? "c" : "",
			acl.perms & ZK_PERM_DELETE ? "d" : "", acl.perms & ZK_PERM_READ ? "r" : "",
			acl.perms & ZK_PERM_WRITE ? "w" : "", acl.perms & ZK_PERM_ADMIN ? "a" : "");
	}
}

/* Where it wrote, by the transaction; of one that failed, where it was to. */
static void append_subject(struct buf *line, const struct request *request, struct bytes path)
{
	struct bytes asked = BYTES_NULL;
	struct bytes type = BYTES_NULL;

	switch (request->opcode) {
	case ZK_OP_CREATE:
	case ZK_OP_CREATE2:
	case ZK_OP_CREATE_CONTAINER:
	case ZK_OP_CREATE_TTL:
		asked = request->create.path;
		type = type_of(request->create.flags);
		break;
	case ZK_OP_DELETE:
	case ZK_OP_DELETE_CONTAINER:
		asked = request->path_version.path;
		break;
	case ZK_OP_SET_DATA:
		asked = request->set_data.path;
		break;
	case ZK_OP_SET_ACL:
		asked = request->set_acl.path;
		break;
	default:
		break;
	}
	append_field(line, "znode", bytes_is_null(path) ? asked : path);
	append_field(line, "znode_type", type);
	if (request->opcode == ZK_OP_SET_ACL)
		append_acls(line, &request->set_acl.acls);
}

static void tell_operation(const struct server *server, const struct connection *connection,
			   const struct request *request, struct bytes path, bool is_failure)
{
	const char *operation = operation_of(request->opcode);
	struct buf line;

	if (!operation)
		return;
	buf_init(&line, AUDIT_LINE_SIZE_MAX);
	append_client(server, connection, &line);
	buf_printf(&line, "\toperation=%s", operation);
	append_subject(&line, request, path);
	tell(server, &line, is_failure);
}

/* Each part of one that succeeded, and one line for one that failed. */
static void tell_multi(const struct server *server, const struct connection *connection,
		       struct bytes body)
{
	const struct apply *apply = &server->apply;
	struct request_multi multi;
	struct request part;

	for (size_t at = 0; at < apply->outcome_count; at++) {
		if (apply->outcomes[at].type != ZK_OP_ERROR)
			continue;
		part = (struct request){.opcode = ZK_OP_MULTI};
		tell_operation(server, connection, &part, BYTES_NULL, true);
		return;
	}
	request_multi_init(&multi, body);
	for (size_t at = 0; at < apply->outcome_count && request_multi_next(&multi, &part); at++)
		tell_operation(server, connection, &part, apply->outcomes[at].path, false);
}

void audit_answer(const struct server *server, const struct connection *connection,
		  const struct client_request *request, enum zk_code err)
{
	struct request decoded = {.opcode = request->opcode};

	if (!server->config.audit || !operation_of(request->opcode))
		return;
	if (request->opcode == ZK_OP_MULTI) {
		tell_multi(server, connection, request->body);
		return;
	}
	if (request->opcode != ZK_OP_RECONFIG &&
	    !request_read(request->opcode, request->body, &decoded))
		return;
	tell_operation(server, connection, &decoded,
		       err == ZK_OK ? server->apply.outcomes[0].path : BYTES_NULL, err != ZK_OK);
}

void audit_session_end(const struct server *server, session_id_t session_id)
{
	const struct tree_session *session;

	if (!server->config.audit)
		return;
	session = tree_find_session(server->tree, session_id);
	if (!session)
		return;
	map_for_each (&session->ephemerals, at) {
		struct buf line;

		buf_init(&line, AUDIT_LINE_SIZE_MAX);
		buf_printf(&line, "session=0x%" PRIx64, session_id);
		append_field(&line, "user", bytes_of_text(server->config.audit_user));
		append_field(&line, "operation",
			     bytes_of_text("ephemeralZNodeDeletionOnSessionCloseOrExpire"));
		append_field(&line, "znode", map_entry_key(at));
		tell(server, &line, false);
	}
}
