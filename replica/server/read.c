/*
 * Requests that a replica answers from what it has (FinalRequestProcessor).
 * Each handler writes its record behind the header of a reply that was begun
 * with ZK_OK, or returns another code, and the reply is the code alone.
 */
#include "replica/server/read.h"

#include <string.h>

#include "replica/metrics/operations.h"
#include "replica/server/action.h"
#include "replica/server/authentication.h"
#include "replica/server/barrier.h"
#include "replica/server/grants.h"
#include "replica/server/keeper.h"
#include "replica/server/limiting.h"
#include "replica/server/local.h"
#include "replica/server/past.h"
#include "replica/server/reply.h"
#include "replica/server/shed.h"
#include "replica/server/usage.h"
#include "replica/server/watching.h"
#include "src/base/endian.h"
#include "src/base/text.h"
#include "src/zk/acl_mask.h"
#include "src/zk/erase.h"
#include "src/zk/kind.h"
#include "src/zk/opcode.h"
#include "src/zk/read_lease.h"
#include "src/zk/record.h"
#include "src/zk/unreported.h"

/* A value of this size is inserted into the output by reference, however short the output is. */
enum { LARGE_VALUE_SIZE = 64 << 10 };

bool read_may(struct read *read, const struct znode *znode, int32_t perms)
{
	struct zk_acls acls = acl_list_acls(znode->acls);

	read->checked_size += znode->acls->size + read->connection->auth.encoded.size;
	return authentication_permits(read->server, read->connection, &acls, perms);
}

static enum zk_code find(struct read *read, struct bytes path, int32_t perms,
			 const struct znode **ret_znode)
{
	enum zk_right right = granted_for(&read->connection->granted, path, ZK_RIGHT_READ);
	const struct znode *znode;

	read->lacks_grant = right == ZK_RIGHT_NONE;
	read->only_passes = right == ZK_RIGHT_PASS;
	read->path = path;
	if (read->lacks_grant)
		return ZK_NOAUTH;
	znode = tree_find(read->server->tree, path);
	if (!znode)
		return ZK_NONODE;
	if (read->checked_size > AUTH_CHECKED_SIZE_MAX)
		return ZK_BADARGUMENTS;
	read->hides_value = !read_may(read, znode, perms);
	if (read->hides_value && !zk_erase_is_record(path, znode_child_count(znode)))
		return ZK_NOAUTH;
	read->hides_value |= read->only_passes;
	*ret_znode = znode;
	return ZK_OK;
}

void read_write_stat(struct read *read, const struct znode *znode)
{
	struct zk_stat stat;

	tree_stat(read->server->tree, znode, &stat);
	if (read->hides_value)
		stat.data_length = 0;
	if (read->only_passes)
		stat.num_children = (int32_t)read_ways(read, NULL);
	zk_stat_write(read->out, &stat);
}

static bool read_path(const struct read *read, bool null_allowed, struct bytes *ret_path)
{
	struct zk_path_record record;
	struct jute_reader reader;

	jute_reader_init(&reader, read->body.data, bytes_size(read->body), bytes_size(read->body));
	zk_path_record_read(&reader, &record);
	*ret_path = record.path;
	return !reader.error && (null_allowed || !bytes_is_null(record.path));
}

/* ---- exists, getData and the lists ---- */

enum zk_code read_find(struct read *read, struct bytes path, const struct znode **ret_znode)
{
	enum zk_code code = find(read, path, ZK_PERM_READ, ret_znode);

	return code == ZK_NONODE && past_has_path(read->server, path) ? ZK_UNIMPLEMENTED : code;
}

static enum zk_code read_exists(struct read *read, const struct request_query *query)
{
	const struct znode *znode;
	enum zk_code code;

	if (bytes_size(query->path) > 0 && memchr(query->path.data, '\0', bytes_size(query->path)))
		return ZK_BADARGUMENTS;
	code = read_find(read, query->path, &znode);
	if (query->watch && (code == ZK_OK || code == ZK_NONODE))
		watching_register(read->server, read->connection, WATCH_DATA, query->path);
	if (code != ZK_OK)
		return code;
	usage_note_read(read->server, query->path, 0);
	read_write_stat(read, znode);
	return ZK_OK;
}

void read_write_value(struct read *read, const struct znode *znode)
{
	usage_note_read(read->server, read->path, bytes_size(znode_data(znode)));
	read->found_size += read->hides_value ? 0 : bytes_size(znode_data(znode));
	if (read->hides_value) {
		jute_write_buffer(read->out, bytes_of("", 0));
	} else if (znode->data == ZNODE_DATA_BLOB &&
		   (znode->data_size >= LARGE_VALUE_SIZE || reply_is_long(read->connection))) {
		jute_write_int(read->out, (int32_t)znode->data_size);
		reply_insert(read->connection, znode_blob(znode));
	} else {
		jute_write_buffer(read->out, znode_data(znode));
	}
}

static enum zk_code read_get_data(struct read *read, const struct request_query *query)
{
	const struct znode *znode;
	enum zk_code code = read_find(read, query->path, &znode);

	if (code != ZK_OK)
		return code;
	if (query->watch)
		watching_register(read->server, read->connection, WATCH_DATA, query->path);
	read_write_value(read, znode);
	read_write_stat(read, znode);
	return ZK_OK;
}

enum zk_code read_query(struct read *read, const struct request *request)
{
	switch (request->opcode) {
	case ZK_OP_GET_DATA:
		return read_get_data(read, &request->query);
	case ZK_OP_EXISTS:
		return read_exists(read, &request->query);
	case ZK_OP_GET_CHILDREN:
	case ZK_OP_GET_CHILDREN2:
	case ZK_OP_FILTERED_LIST:
	case ZK_OP_LIST_WITH_DATA:
		return read_children(read, request->opcode, &request->query);
	case ZK_OP_LIST_RECURSIVE:
		return read_descendants(read, &request->query);
	default:
		return ZK_UNIMPLEMENTED;
	}
}

/* Clients take NONODE for these paths to mean that the server lacks an extension. */
static bool is_special_path(struct bytes path)
{
	return bytes_begins_with(path, bytes_of_text("/zookeeper//")) ||
	       bytes_begins_with(path, bytes_of_text(ZK_KEEPER_PATH "/"));
}

/* Return NONODE unless the path, which has no znode, stands for a value of the server. */
static enum zk_code read_special(struct read *read, struct bytes path)
{
	if (bytes_equal_text(path, ZK_VISIBLE_PATH))
		return barrier_subscribe(read->server, read->connection);
	if (bytes_equal_text(path, ZK_GRANTS_OWN_PATH))
		return grants_write_own(read->connection, read->out);
	if (bytes_equal_text(path, ZK_GRANTS_USERS_PATH))
		return grants_write_users(read->server, read->connection, read->out);
	if (!bytes_equal_text(path, ZK_UNREPORTED_PATH))
		return keeper_read(read->server, read->connection, path, read->out);
	watching_write_unreported(read->server, read->connection, read->out);
	return ZK_OK;
}

/* A getData that stands alone can also ask for values that are no znodes. They need no grant. */
static enum zk_code read_single_query(struct read *read)
{
	struct request request;
	enum zk_code code;

	if (!request_read_query(read->opcode, read->body, &request))
		return ZK_MARSHALLINGERROR;
	code = read_query(read, &request);
	if (read->opcode != ZK_OP_GET_DATA)
		return code;
	if (code == ZK_OK)
		keeper_note_read(read->server, read->connection, request.query.path);
	if (code != ZK_NONODE && !read->lacks_grant)
		return code;
	code = read_special(read, request.query.path);
	read->lacks_grant &= code == ZK_NONODE && !is_special_path(request.query.path);
	return read->lacks_grant ? ZK_NOAUTH : code;
}

static enum zk_code read_get_all_children_number(struct read *read)
{
	const struct znode *znode;
	struct bytes path;
	enum zk_code code;
	size_t count;

	if (!read_path(read, false, &path))
		return ZK_MARSHALLINGERROR;
	code = read_find(read, path, &znode);
	if (code != ZK_OK || read->only_passes)
		return code != ZK_OK ? code : ZK_NOAUTH;
	count = tree_descendant_count(read->server->tree, znode);
	/* Java keeps the root under two names, and counts the one when asked for the other. */
	if (bytes_size(path) == 0)
		count++;
	jute_write_int(read->out, (int32_t)count);
	return ZK_OK;
}

/* ---- getACL ---- */

static void write_kind(struct read *read, const struct znode *znode)
{
	session_id_t owner = znode_stored_stat(znode).ephemeral_owner;
	enum znode_kind kind = znode_kind_of(owner, tree_extended_types(read->server->tree));

	zk_kind_write(read->out,
		      (struct zk_kind){.is_container = kind == ZNODE_CONTAINER,
				       .ttl_ms = kind == ZNODE_TTL ? owner & ZNODE_TTL_MS_MAX : 0});
}

static enum zk_code read_get_acl(struct read *read)
{
	const struct znode *znode;
	struct zk_acls acls;
	struct bytes path;
	enum zk_code code;

	if (!read_path(read, false, &path))
		return ZK_MARSHALLINGERROR;
	code = find(read, path, ZK_PERM_READ | ZK_PERM_ADMIN, &znode);
	if (code != ZK_OK)
		return code;
	acls = acl_list_acls(znode->acls);
	if (!read->only_passes && read_may(read, znode, ZK_PERM_ADMIN))
		zk_acls_write(read->out, &acls);
	else
		zk_acls_write_masked(read->out, &acls);
	read_write_stat(read, znode);
	if (zk_kind_is_asked(read->body))
		write_kind(read, znode);
	return ZK_OK;
}

/* ---- sync, recall, ping, getEphemerals, whoAmI ---- */

static enum zk_code read_sync(struct read *read)
{
	struct zk_path_record record;

	if (!read_path(read, true, &record.path))
		return ZK_MARSHALLINGERROR;
	zk_path_record_write(read->out, &record);
	if (bytes_equal_text(record.path, ZK_READ_LEASE_PATH))
		barrier_write_grant(read->server, read->connection, read->out);
	if (read->server->config.recall &&
	    bytes_equal(record.path, bytes_of_text(ZK_RECALL_PATH))) {
		zk_recall_offer_write(read->out);
		read->connection->was_offered_recall = true;
	}
	if (read->server->config.metrics && bytes_equal_text(record.path, ZK_LOAD_PATH))
		return usage_write_report(read->server, read->connection, read->out);
	return ZK_OK;
}

static enum zk_code read_recall(struct read *read)
{
	const struct server *server = read->server;
	struct zk_recall_response response;
	struct zk_recall_request request;
	struct jute_reader reader;

	if (!server->config.recall)
		return ZK_UNIMPLEMENTED;
	jute_reader_init(&reader, read->body.data, bytes_size(read->body), bytes_size(read->body));
	zk_recall_request_read(&reader, &request);
	if (reader.error)
		return ZK_MARSHALLINGERROR;
	response = recall_log_find(server->config.recall, read->connection->session_id, &request);
	if (response.verdict == ZK_RECALL_NOT_APPLIED &&
	    !(read->connection->was_offered_recall && server->is_fenced))
		response.verdict = ZK_RECALL_UNKNOWN;
	zk_recall_response_write(read->out, &response);
	return ZK_OK;
}

static enum zk_code read_ping(struct read *read)
{
	return ZK_OK;
}

/* Null, blank and "/" ask for all. */
static bool asks_for_all(struct bytes prefix)
{
	struct bytes trimmed = text_trim_bytes(prefix);

	return bytes_size(trimmed) == 0 || bytes_equal_text(trimmed, "/");
}

static enum zk_code read_get_ephemerals(struct read *read)
{
	const struct tree_session *session =
		tree_find_session(read->server->tree, read->connection->session_id);
	size_t count_at = read->out->size;
	struct bytes prefix;
	uint32_t count = 0;

	if (!read_path(read, true, &prefix))
		return ZK_MARSHALLINGERROR;
	jute_write_int(read->out, 0);
	if (session) {
		map_for_each (&session->ephemerals, at) {
			struct bytes path = map_entry_key(at);

			if (!asks_for_all(prefix) && !bytes_begins_with(path, prefix))
				continue;
			jute_write_ustring(read->out, path);
			count++;
		}
	}
	if (!read->out->error)
		endian_put_u32(read->out->data + count_at, count);
	return ZK_OK;
}

static enum zk_code read_who_am_i(struct read *read)
{
	struct auth_ids ids = auth_get_ids(&read->connection->auth);
	struct auth_id id;

	jute_write_int(read->out, ids.count);
	for (size_t at = 0; auth_ids_next(&ids, &at, &id);) {
		const struct zk_client_info info = {
			.scheme = id.scheme,
			.user = auth_user(&read->server->config.auth, &id),
		};

		zk_client_info_write(read->out, &info);
	}
	return ZK_OK;
}

/* ---- the ensemble (zk/ensemble.h, zk/shed.h) ---- */

static enum zk_code read_ensemble(struct read *read)
{
	const struct server_config *config = &read->server->config;
	struct ensemble_view view;
	struct buf encoded;

	if (!config->get_ensemble)
		return ZK_UNIMPLEMENTED;
	if (granted_at(&read->connection->granted, bytes_of_text("/")) == ZK_RIGHT_NONE)
		return ZK_NOAUTH;
	config->get_ensemble(config->ensemble_data, &view);
	buf_init(&encoded, ENSEMBLE_ENCODED_SIZE_MAX);
	ensemble_view_write(&encoded, &view);
	jute_write_buffer(read->out, buf_bytes(&encoded));
	buf_release(&encoded);
	ensemble_view_release(&view);
	return ZK_OK;
}

static enum zk_code read_handover(struct read *read)
{
	struct auth_ids ids = auth_get_ids(&read->connection->auth);
	struct server_action action = {.type = SERVER_HAND_OVER};
	struct jute_reader reader;

	if (!read->server->config.get_ensemble || read->server->role.kind == SERVER_STANDALONE)
		return ZK_UNIMPLEMENTED;
	if (read->server->role.kind == SERVER_READ_ONLY)
		return ZK_NOTREADONLY;
	if (!auth_is_super(&ids) && !granted_is_admin(&read->connection->granted))
		return grants_refuse(read->server, read->connection, ZK_RIGHT_ADMIN, BYTES_NULL);
	jute_reader_init(&reader, read->body.data, bytes_size(read->body), bytes_size(read->body));
	action.sid = jute_read_long(&reader);
	if (reader.error)
		return ZK_MARSHALLINGERROR;
	action_emit(read->server, &action);
	return ZK_OK;
}

static enum zk_code read_shed(struct read *read)
{
	const struct connection *connection = read->connection;
	const struct server_asker asker = {.ids = auth_get_ids(&connection->auth),
					   .address = connection->usage.address,
					   .is_local = auth_is_loopback(connection->usage.address)};
	struct zk_shed_result result;
	struct jute_reader reader;
	int32_t percentage;

	if (!server_may_shed(read->server, &asker))
		return grants_refuse(read->server, connection, ZK_RIGHT_ADMIN, BYTES_NULL);
	jute_reader_init(&reader, read->body.data, bytes_size(read->body), bytes_size(read->body));
	percentage = jute_read_int(&reader);
	if (reader.error)
		return ZK_MARSHALLINGERROR;
	if (percentage < 0 || percentage > 100)
		return ZK_BADARGUMENTS;
	result = shed_connections(read->server, percentage, &asker, connection);
	zk_shed_result_write(read->out, &result);
	return ZK_OK;
}

/* ---- watches ---- */

static enum zk_code read_add_watch(struct read *read)
{
	enum zk_code code = watching_add(read->server, read->connection, read->body);

	if (code == ZK_OK)
		jute_write_int(read->out, ZK_OK); /* an ErrorResponse, of all things */
	return code;
}

static enum zk_code read_check_watches(struct read *read)
{
	return watching_check(read->server, read->connection, read->body);
}

static enum zk_code read_remove_watches(struct read *read)
{
	return watching_remove(read->server, read->connection, read->body);
}

/* ---- the table ---- */

static const struct {
	int32_t opcode;
	enum zk_code (*handle)(struct read *read);
} handlers[] = {
	{ZK_OP_PING, read_ping},
	{ZK_OP_GET_ACL, read_get_acl},
	{ZK_OP_SYNC, read_sync},
	{ZK_OP_RECALL, read_recall},
	{ZK_OP_GET_EPHEMERALS, read_get_ephemerals},
	{ZK_OP_GET_ALL_CHILDREN_NUMBER, read_get_all_children_number},
	{ZK_OP_WHO_AM_I, read_who_am_i},
	{ZK_OP_ENSEMBLE, read_ensemble},
	{ZK_OP_HANDOVER, read_handover},
	{ZK_OP_SHED, read_shed},
	{ZK_OP_ADD_WATCH, read_add_watch},
	{ZK_OP_CHECK_WATCHES, read_check_watches},
	{ZK_OP_REMOVE_WATCHES, read_remove_watches},
};

static void answer(struct read *read, int64_t xid, enum zk_code (*handle)(struct read *read))
{
	enum zk_code code;

	read->out = reply_begin(read->server, read->connection, xid, ZK_OK);
	code = handle(read);
	if (code == ZK_OK) {
		reply_end(read->server, read->connection);
		return;
	}
	reply_cancel(read->server, read->connection);
	reply_code(read->server, read->connection, xid, code);
}

/* The events go before the reply, so nothing is begun until they are out. */
static void answer_set_watches(struct read *read, int64_t xid, bool has_persistent)
{
	enum zk_code code = watching_set_watches(read->server, read->connection, read->body,
						 has_persistent, &read->checked_size);

	if (!read->connection->is_full)
		reply_code(read->server, read->connection, xid, code);
}

/* Of a local session: any other ends by a transaction. */
static void answer_close_session(struct read *read, int64_t xid)
{
	reply_code(read->server, read->connection, xid, ZK_OK);
	if (read->connection->state != CONNECTION_CLOSED)
		local_end(read->server, read->connection->session_id);
}

static void answer_unknown(struct read *read, int64_t xid)
{
	(void)reply_begin_at(read->server, read->connection, xid, -1, ZK_UNIMPLEMENTED);
	reply_end(read->server, read->connection);
	if (read->connection->state != CONNECTION_CLOSED)
		limiting_close(read->server, read->connection, read->connection->executing,
			       LIMIT_UNKNOWN_OPCODE, 0);
}

static enum zk_code refuse_oversized(struct read *read)
{
	return keeper_refuse_oversized(read->server, read->connection, read->connection->executing,
				       read->out);
}

static void dispatch(struct read *read, int64_t xid, int32_t opcode)
{
	/* getData is so frequent that the two look-ups show in a profile. */
	if (opcode == ZK_OP_GET_DATA || (zk_opcode_is(opcode, ZK_OPCODE_IN_KEEPER_READ) &&
					 keeper_allows(read->server, opcode, read->body))) {
		answer(read, xid, read_single_query);
		return;
	}
	for (size_t at = 0; at < sizeof(handlers) / sizeof(handlers[0]); at++) {
		if (handlers[at].opcode == opcode) {
			answer(read, opcode == ZK_OP_PING ? ZK_XID_PING : xid, handlers[at].handle);
			return;
		}
	}
	if (opcode == ZK_OP_SET_WATCHES || opcode == ZK_OP_SET_WATCHES2)
		answer_set_watches(read, xid, opcode == ZK_OP_SET_WATCHES2);
	else if (opcode == ZK_OP_MULTI_READ)
		read_multi(read, xid);
	else if (opcode == ZK_OP_CLOSE_SESSION)
		answer_close_session(read, xid);
	else
		answer_unknown(read, xid);
}

void read_execute(struct server *server, struct connection *connection,
		  const struct client_request *request)
{
	struct read read = {.server = server,
			    .connection = connection,
			    .opcode = request->opcode,
			    .body = request->body};

	reply_count(server, connection, request);
	metrics_count_operation(server->config.metrics, request->opcode);
	connection->executing = request;
	if (connection->offered_features && keeper_is_oversized(server, connection, request))
		answer(&read, request->xid, refuse_oversized);
	else
		dispatch(&read, request->xid, request->opcode);
	connection->executing = NULL;
	if (read.lacks_grant && connection->state != CONNECTION_CLOSED)
		(void)grants_refuse(server, connection, ZK_RIGHT_READ, read.path); /* answered */
	if (connection->state != CONNECTION_CLOSED && read.checked_size > AUTH_CHECKED_SIZE_MAX)
		limiting_report(server, connection, request, LIMIT_ACL_CHECKS,
				AUTH_CHECKED_SIZE_MAX);
	if (connection->state != CONNECTION_CLOSED)
		usage_count_read(server, connection, request, server->stats.response_size);
	if (connection->is_full && connection->state != CONNECTION_CLOSED)
		reply_refuse(server, connection);
}
