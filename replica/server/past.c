#include "replica/server/past.h"

#include "replica/metrics/operations.h"
#include "replica/server/action.h"
#include "replica/server/grants.h"
#include "replica/server/queue.h"
#include "replica/server/reply.h"
#include "replica/server/usage.h"
#include "replica/tree/request.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/changed.h"
#include "src/zk/erase.h"
#include "src/zk/opcode.h"
#include "src/zk/past.h"
#include "src/zk/path.h"

enum {
	BATCH_COUNT_MAX = 64,
	/* The size of an answer is not known. With this one, a connection pauses at a full batch.
	 */
	ANSWER_SIZE = CONNECTION_ANSWER_SIZE_MAX / BATCH_COUNT_MAX,
};

static const char system_prefix[] = "/zookeeper/";

/* A znode /zookeeper/at that an earlier server has stored stays accessible. */
bool past_has_path(const struct server *server, struct bytes path)
{
	const struct bytes top = bytes_of_text(ZK_PAST_AT_PATH);

	return server->config.answers_past && bytes_begins_with(path, top) &&
	       zk_path_is_within(path, top) && !tree_find(server->tree, top);
}

/* The path with which the record begins, if it is below /zookeeper; else null. */
static struct bytes system_path_of(struct bytes body)
{
	const size_t prefix_size = sizeof(system_prefix) - 1;
	struct jute_reader reader;

	if (bytes_size(body) < 4 + prefix_size ||
	    memcmp((const char *)body.data + 4, system_prefix, prefix_size) != 0)
		return BYTES_NULL;
	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	return jute_read_ustring(&reader);
}

/* ---- reads ---- */

bool past_is_asked(const struct server *server, const struct client_request *request)
{
	struct bytes path = system_path_of(request->body);

	if (bytes_is_null(path) || !server->config.answers_past)
		return false;
	switch (request->opcode) {
	case ZK_OP_GET_DATA:
		return bytes_equal_text(path, ZK_PAST_PATH) ||
		       bytes_equal_text(path, ZK_CHANGED_PATH) ||
		       bytes_equal_text(path, ZK_ERASE_OWNER_PATH) || past_has_path(server, path);
	case ZK_OP_EXISTS:
	case ZK_OP_GET_CHILDREN:
	case ZK_OP_GET_CHILDREN2:
	case ZK_OP_GET_ACL:
		return past_has_path(server, path);
	default:
		return false;
	}
}

void past_enqueue(struct server *server, struct connection *connection,
		  const struct client_request *request)
{
	struct queued *queued = queue_add(server, connection, request, true);

	queued->kind = QUEUED_PAST;
	queued->answer_size = ANSWER_SIZE;
	connection->answer_size += ANSWER_SIZE;
	connection->past_count++;
	server->queues.past_count++;
	if (connection->queue_count == 1)
		past_dispatch(server, connection);
}

void past_dispatch(struct server *server, struct connection *connection)
{
	struct buf *batch = &connection->past_batch;
	size_t count = 0;

	if (batch->size > 0)
		return;
	list_for_each (&connection->queue, at) {
		const struct queued *queued = list_item(at, struct queued, link);

		if (queued->kind != QUEUED_PAST || count++ == BATCH_COUNT_MAX ||
		    batch->size > CONNECTION_OUTPUT_SIZE_KEPT)
			break;
		jute_write_int(batch, queued->request.opcode);
		jute_write_buffer(batch, queued->request.body);
	}
	connection->past_sent_ms = server->now_ms;
	action_emit(server, &(struct server_action){.type = SERVER_PAST,
						    .connection = connection->id,
						    .bytes = buf_bytes(batch)});
}

static void answer(struct server *server, struct connection *connection, enum zk_code code,
		   struct bytes body)
{
	struct queued *queued = queue_first(connection);

	ASSERT(queued && queued->kind == QUEUED_PAST);
	reply_count(server, connection, &queued->request);
	metrics_count_operation(server->config.metrics, queued->request.opcode);
	buf_append(reply_begin(server, connection, queued->request.xid, code), body.data,
		   bytes_size(body));
	reply_end(server, connection);
	if (connection->state == CONNECTION_CLOSED)
		return;
	usage_count_read(server, connection, &queued->request, server->stats.response_size);
	queue_remove(server, queued);
}

void past_answer(struct server *server, struct connection *connection, struct bytes replies)
{
	size_t size = connection->is_past_overtaken ? 0 : bytes_size(replies);
	struct jute_reader reader;

	buf_release(&connection->past_batch);
	connection->is_past_overtaken = false;
	jute_reader_init(&reader, replies.data, size, size);
	while (jute_left(&reader) > 0 && connection->state != CONNECTION_CLOSED) {
		enum zk_code code = jute_read_int(&reader);
		struct bytes body = jute_read_buffer(&reader);

		ASSERT(!reader.error);
		answer(server, connection, code, body);
	}
}

static bool is_overdue(const struct server *server, const struct connection *connection)
{
	const struct queued *first = queue_first(connection);

	return connection->state == CONNECTION_ESTABLISHED && first && first->kind == QUEUED_PAST &&
	       bytes_equal_text(system_path_of(first->request.body), ZK_CHANGED_PATH) &&
	       server->now_ms - connection->past_sent_ms >=
		       msec_min(connection->timeout_ms / 10, ZK_CHANGED_WAIT_MS_MAX);
}

bool past_fail_overdue(struct server *server, struct connection *connection)
{
	if (!is_overdue(server, connection))
		return false;
	connection->is_past_overtaken = true;
	answer(server, connection, ZK_OPERATIONTIMEOUT, bytes_of("", 0));
	return true;
}

/* ---- writes ---- */

static enum zk_code check_path(const struct server *server, struct bytes path,
			       const struct auth_ids *ids)
{
	if (bytes_is_null(path))
		return ZK_OK;
	if (past_has_path(server, path))
		return ZK_NOTREADONLY;
	/* The ACL of /zookeeper usually lets everybody create a child. */
	if (zk_path_is_within(path, bytes_of_text(ZK_PAST_ERASED_PATH)) && !auth_is_super(ids))
		return ZK_NOAUTH;
	return ZK_OK;
}

enum zk_code past_check_write(const struct server *server, int32_t opcode, struct bytes body,
			      const struct auth_ids *ids)
{
	enum zk_code code = ZK_OK;
	struct request_multi multi;
	struct request part;

	if (opcode == ZK_OP_CLOSE_SESSION || opcode == ZK_OP_RECONFIG)
		return ZK_OK;
	if (opcode != ZK_OP_MULTI)
		return check_path(server, system_path_of(body), ids);
	request_multi_init(&multi, body);
	while (code == ZK_OK && request_multi_next(&multi, &part))
		code = check_path(server, request_path(&part), ids);
	return code;
}

/* ---- the server's owner ---- */

void server_connection_allow_erase(struct server *server, connection_id_t id)
{
	struct connection *connection = connection_find(server, id);
	struct auth_ids ids;

	if (!connection || connection->owner_auth)
		return;
	ids = auth_get_ids(&connection->auth);
	connection->owner_auth = mem_alloc(sizeof(*connection->owner_auth));
	auth_init(connection->owner_auth, auth_ids_address(&ids));
	auth_add_id(connection->owner_auth, "super", bytes_of_text("owner"));
	(void)grants_review(server, connection); /* The owner is never revoked. */
}

bool server_connection_may_erase(const struct server *server, connection_id_t id)
{
	const struct connection *connection = connection_find(server, id);

	return connection && connection->owner_auth;
}

static bool is_owners_path(int32_t opcode, struct bytes path)
{
	return bytes_equal_text(path, ZK_GRANTS_PATH) ||
	       (zk_opcode_is_create(opcode) &&
		zk_path_is_within(path, bytes_of_text(ZK_PAST_ERASED_PATH)));
}

struct auth_ids past_ids_for(const struct connection *connection, int32_t opcode, struct bytes body)
{
	bool is_for_owner = connection->owner_auth && is_owners_path(opcode, system_path_of(body));

	return auth_get_ids(is_for_owner ? connection->owner_auth : &connection->auth);
}
