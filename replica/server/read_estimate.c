/*
 * The expected size of a queued read's answer, by which intake.c stops reading from a connection.
 * The ACL counts too, because checking it takes time.
 */
#include "replica/server/read.h"
#include "replica/tree/request.h"
#include "replica/tree/tree_bound.h"
#include "src/zk/list_limit.h"
#include "src/zk/opcode.h"

typedef size_t estimate_fn(const struct server *server, const struct connection *connection,
			   int32_t opcode, struct bytes path);

static size_t estimate_children(const struct znode *znode)
{
	const struct znode *child = NULL;
	size_t size = 0;

	while (size <= CONNECTION_ANSWER_SIZE_MAX && (child = znode_next_child(znode, child)))
		size += sizeof(int32_t) + child->name_size;
	return size;
}

/* Keeper's lists check the ACL of each znode that they pass. */
static size_t estimate_below(const struct znode *top, int32_t opcode)
{
	bool is_recursive = opcode == ZK_OP_LIST_RECURSIVE;
	const struct znode *at = znode_next_child(top, NULL);
	size_t size = 0;

	while (at && size <= CONNECTION_ANSWER_SIZE_MAX) {
		size += at->acls->size + (is_recursive ? znode_path_size(at) : at->name_size);
		if (opcode == ZK_OP_LIST_WITH_DATA)
			size += ZK_STAT_SIZE + at->data_size;
		at = is_recursive ? tree_next_within(at, top) : znode_next_child(top, at);
	}
	return size;
}

/* A queued write may add as much to a list as its own size. A value that grows is not copied. */
static size_t estimate_znode(const struct server *server, const struct connection *connection,
			     int32_t opcode, struct bytes path)
{
	const struct znode *znode = bytes_is_null(path) ? NULL : tree_find(server->tree, path);
	size_t size = znode ? znode->acls->size : 0;

	switch (opcode) {
	case ZK_OP_GET_DATA:
		return size + (znode ? znode->data_size : 0);
	case ZK_OP_GET_CHILDREN:
	case ZK_OP_GET_CHILDREN2:
		return size + (znode ? estimate_children(znode) : 0) + connection->written_size;
	case ZK_OP_FILTERED_LIST:
	case ZK_OP_LIST_WITH_DATA:
	case ZK_OP_LIST_RECURSIVE:
		return size + (znode ? estimate_below(znode, opcode) : 0) +
		       connection->written_size;
	case ZK_OP_GET_ACL:
		return size + connection->written_size;
	default:
		return size;
	}
}

/* The first child stands for all the others, so that no list is walked. */
static size_t guess_znode(const struct server *server, const struct connection *connection,
			  int32_t opcode, struct bytes path)
{
	const struct znode *znode = bytes_is_null(path) ? NULL : tree_find(server->tree, path);
	const struct znode *child;
	size_t size;

	if (!znode)
		return 0;
	switch (opcode) {
	case ZK_OP_GET_DATA:
		return znode->acls->size + znode->data_size;
	case ZK_OP_LIST_RECURSIVE:
		return znode->acls->size + tree_descendant_count(server->tree, znode) *
						   (ZK_STAT_SIZE + bytes_size(path));
	case ZK_OP_GET_CHILDREN:
	case ZK_OP_GET_CHILDREN2:
	case ZK_OP_FILTERED_LIST:
	case ZK_OP_LIST_WITH_DATA:
		child = znode_next_child(znode, NULL);
		size = child ? sizeof(int32_t) + child->name_size : 0;
		if (child && opcode == ZK_OP_LIST_WITH_DATA)
			size += ZK_STAT_SIZE + child->data_size;
		return znode->acls->size + znode_child_count(znode) * size;
	default:
		return znode->acls->size;
	}
}

static size_t estimate_multi(const struct server *server, const struct connection *connection,
			     struct bytes body, estimate_fn *estimate)
{
	struct request_multi multi;
	struct request part;
	size_t size = 0;

	request_multi_init(&multi, body);
	while (size <= CONNECTION_ANSWER_SIZE_MAX && request_multi_next(&multi, &part))
		if (zk_opcode_is(part.opcode, ZK_OPCODE_READ))
			size += bytes_size(part.query.path) +
				estimate(server, connection, part.opcode, part.query.path);
	return size;
}

static struct bytes path_of(struct bytes body)
{
	struct jute_reader reader;

	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	return jute_read_ustring(&reader);
}

/* The bound saves the look-up for as long as it takes only a small part of the connection's limit.
 */
static size_t estimate_value(const struct server *server, const struct connection *connection,
			     const struct client_request *request)
{
	size_t bound = tree_znode_size_bound(server->tree);

	if (connection->answer_size + bound <= CONNECTION_ANSWER_SIZE_MAX / 4)
		return bound;
	return estimate_znode(server, connection, request->opcode, path_of(request->body));
}

size_t read_estimate(const struct server *server, const struct connection *connection,
		     const struct client_request *request)
{
	const struct tree_session *session;

	switch (request->opcode) {
	case ZK_OP_EXISTS:
	case ZK_OP_GET_DATA:
		return estimate_value(server, connection, request);
	case ZK_OP_MULTI_READ:
		return estimate_multi(server, connection, request->body, estimate_znode);
	case ZK_OP_GET_EPHEMERALS:
		session = tree_find_session(server->tree, connection->session_id);
		return (session ? session->ephemeral_size : 0) + connection->written_size;
	case ZK_OP_WHO_AM_I:
		return connection->auth.encoded.size;
	case ZK_OP_RECALL:
		return server->config.jute_maxbuffer;
	default:
		if (zk_opcode_is(request->opcode, ZK_OPCODE_READ))
			return estimate_znode(server, connection, request->opcode,
					      path_of(request->body));
		return bytes_size(
			request->body); /* setWatches has an event for each path at most */
	}
}

size_t read_guess(const struct server *server, const struct connection *connection,
		  const struct client_request *request)
{
	struct zk_list_limit limit;
	size_t size;

	if (request->opcode == ZK_OP_MULTI_READ)
		return estimate_multi(server, connection, request->body, guess_znode);
	if (request->opcode == ZK_OP_GET_EPHEMERALS)
		return read_estimate(server, connection, request);
	if (!zk_opcode_is(request->opcode, ZK_OPCODE_READ))
		return 0;
	size = guess_znode(server, connection, request->opcode, path_of(request->body));
	if (request->opcode == ZK_OP_GET_CHILDREN2 && zk_list_limit_read(request->body, &limit) &&
	    size > limit.size_max)
		return limit.size_max;
	return size;
}
