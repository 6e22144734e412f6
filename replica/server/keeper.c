#include "replica/server/keeper.h"

#include "replica/server/limiting.h"
#include "replica/tree/request.h"

enum {
	/* The backlog of a connection must be able to hold a multiRead. */
	MULTI_READ_SIZE_MAX = CONNECTION_BACKLOG_SIZE_MAX - (4 << 20),
	/* A removal may cost so much for each millisecond that learners wait for their leader. */
	REMOVAL_COST_PER_MS = 64 << 10,
	/* Other clients wait too, so more patience than this allows no larger removal. */
	PATIENCE_MS_MAX = 2000,
};

/* Only zkfsd understands these. Apache's leaders before 3.8.2 lose a create2's Stat. */
static const zk_features_t leader_features =
	ZK_FEATURE(CHECK_NOT_EXISTS) | ZK_FEATURE(CREATE_IF_NOT_EXISTS) |
	ZK_FEATURE(REMOVE_RECURSIVE) | ZK_FEATURE(CHECK_STAT) | ZK_FEATURE(TRY_REMOVE) |
	ZK_FEATURE(SET_ACL_IF) | ZK_FEATURE(CREATE_WITH_STATS) | ZK_FEATURE(CALLER);

static bool has_able_leader(const struct server *server)
{
	return role_makes_transactions(server) || server->terms.has_keeper_writes;
}

zk_features_t keeper_features(const struct server *server)
{
	zk_features_t features = ZK_FEATURES_ALL & ~server->config.disabled_features;

	if (!has_able_leader(server))
		features &= ~leader_features;
	if (!server->config.extended_types)
		features &= ~ZK_FEATURE(CREATE_TTL);
	if (!(features & ZK_FEATURE(FILTERED_LIST)))
		features &= ~(ZK_FEATURE(MULTI_READ) | ZK_FEATURE(LIST_WITH_STAT_AND_DATA));
	if (!(features & ZK_FEATURE(MULTI_READ)))
		features &= ~ZK_FEATURE(MULTI_WATCHES);
	return features;
}

static bool is_real(const struct server *server, const char *path)
{
	return tree_find(server->tree, bytes_of_text(path)) != NULL;
}

zk_features_t server_offered_features(const struct server *server)
{
	return is_real(server, ZK_KEEPER_FLAGS_PATH) ? 0 : keeper_features(server);
}

static msec_t large_txn_ms(const struct server_config *config)
{
	return config->large_txn_ms ? config->large_txn_ms(config->ensemble_data) : 0;
}

/* Only zkfsd accepts large transactions. */
bool keeper_all_offer(const struct server *server, zk_features_t features)
{
	return (server_offered_features(server) & features) == features &&
	       large_txn_ms(&server->config) > 0;
}

bool keeper_allows(const struct server *server, int32_t opcode, struct bytes body)
{
	/* This is the usual case, which spares each multi one more decoding. */
	if (server->config.disabled_features == 0 && has_able_leader(server))
		return true;
	return (request_features(opcode, body) & ~keeper_features(server)) == 0;
}

bool keeper_leader_knows(const struct server *server, int32_t opcode, struct bytes body)
{
	return has_able_leader(server) || request_features(opcode, body) == 0;
}

/* ---- sizes ---- */

/* The other half of the memory is for the reply. */
static size_t frame_size_max(const struct server *server, size_t memory_size)
{
	size_t size_max =
		memory_size / 2 < MULTI_READ_SIZE_MAX ? memory_size / 2 : MULTI_READ_SIZE_MAX;

	return size_max > server->config.jute_maxbuffer ? size_max : server->config.jute_maxbuffer;
}

size_t server_frame_size_max(const struct server *server, connection_id_t id)
{
	const struct connection *connection = connection_find(server, id);
	bool has_offer = connection && connection->offered_features;

	return frame_size_max(server, has_offer ? server->config.memory_size_max : 0);
}

static size_t size_of_checks(const struct client_request *request)
{
	struct request_multi multi;
	struct request part;
	size_t size = 0;

	if (request->opcode != ZK_OP_MULTI)
		return request->opcode == ZK_OP_SET_ACL_IF ? ZK_STAT_SIZE : 0;
	request_multi_init(&multi, request->body);
	for (size_t left = jute_left(&multi.reader); request_multi_next(&multi, &part);
	     left = jute_left(&multi.reader))
		if (part.opcode == ZK_OP_CHECK_STAT)
			size += left - jute_left(&multi.reader);
	return size;
}

bool keeper_is_oversized(const struct server *server, const struct connection *connection,
			 const struct client_request *request)
{
	size_t size = (connection->has_xid_64 ? 12 : 8) + bytes_size(request->body);
	size_t size_max = server->config.jute_maxbuffer;

	if (size <= size_max)
		return false;
	if (request->opcode == ZK_OP_MULTI_READ)
		return !(connection->offered_features & ZK_FEATURE(MULTI_READ));
	return size > ZK_KEEPER_FRAME_SIZE_MAX || size > size_max + size_of_checks(request);
}

bool keeper_has_too_many_parts(struct bytes body)
{
	struct request_multi multi;
	struct request part;
	size_t count = 0;

	if (bytes_size(body) <= ZK_KEEPER_FRAME_SIZE_MAX)
		return false;
	request_multi_init(&multi, body);
	while (count <= KEEPER_PARTS_MAX && request_multi_next(&multi, &part))
		count++;
	return count > KEEPER_PARTS_MAX;
}

/* ClickHouse takes a multi without a failed part for a bug of its own. */
static void write_failed_parts(struct bytes body, struct buf *out)
{
	struct zk_multi_header header = {.type = ZK_OP_ERROR, .err = ZK_BADARGUMENTS};
	struct request_multi multi;
	struct request part;

	request_multi_init(&multi, body);
	while (request_multi_next(&multi, &part)) {
		zk_multi_header_write(out, &header);
		jute_write_int(out, header.err);
		header.err = ZK_RUNTIMEINCONSISTENCY;
	}
	zk_multi_header_write(out, &(struct zk_multi_header){.type = -1, .done = true, .err = -1});
}

enum zk_code keeper_refuse_oversized(const struct server *server,
				     const struct connection *connection,
				     const struct client_request *request, struct buf *out)
{
	limiting_report(server, connection, request, LIMIT_WRITE_SIZE,
			server->config.jute_maxbuffer);
	if (request->opcode != ZK_OP_MULTI || keeper_has_too_many_parts(request->body) ||
	    !request_multi_has_only(request->body, ZK_OPCODE_IN_MULTI))
		return ZK_BADARGUMENTS;
	write_failed_parts(request->body, out);
	return ZK_OK;
}

struct prep_removal_limits keeper_removal_limits(void *data)
{
	const struct server *server = data;
	const struct server_config *config = &server->config;
	size_t cost_max =
		(size_t)msec_min(large_txn_ms(config), PATIENCE_MS_MAX) * REMOVAL_COST_PER_MS;

	return (struct prep_removal_limits){
		.cost_max = config->removal_size_max,
		.large_cost_max =
			cost_max < config->memory_size_max ? cost_max : config->memory_size_max,
	};
}

/* A client whose removal stood alone deletes the znodes in several steps instead. */
const char *server_feature_to_disable(const struct server *server, const struct limit_hit *hit)
{
	const struct connection *connection = connection_find(server, hit->connection);
	zk_features_t features;

	if (hit->is_removal)
		return hit->opcode == ZK_OP_MULTI ? zk_feature_name(ZK_FEATURE_REMOVE_RECURSIVE)
						  : NULL;
	if (!connection || connection->is_zkfs_client || zk_opcode_is_write(hit->opcode) ||
	    (hit->limit != LIMIT_REQUEST_SIZE && hit->limit != LIMIT_REPLY_SIZE &&
	     hit->limit != LIMIT_ACL_CHECKS))
		return NULL;
	features = hit->opcode == ZK_OP_MULTI_READ ? ZK_FEATURE(MULTI_READ)
						   : zk_opcode_feature(hit->opcode);
	features &= connection->offered_features;
	return features ? zk_feature_name((enum zk_feature)__builtin_ctz(features)) : NULL;
}

/* ---- the paths ---- */

const char *server_hidden_keeper_path(const struct server *server)
{
	static const char *const paths[] = {ZK_KEEPER_FLAGS_PATH, ZK_KEEPER_VERSION_PATH,
					    ZK_KEEPER_REQUEST_SIZE_PATH, ZK_KEEPER_SIZE_PATH};

	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		if (is_real(server, paths[i]))
			return paths[i];
	return NULL;
}

void keeper_note_read(const struct server *server, struct connection *connection, struct bytes path)
{
	if (bytes_equal_text(path, ZK_KEEPER_FLAGS_PATH) ||
	    (bytes_equal_text(path, ZK_KEEPER_VERSION_PATH) &&
	     is_real(server, ZK_KEEPER_FLAGS_PATH)))
		connection->offered_features |= keeper_features(server);
}

/* Return false if the path has no value. */
static bool write_value(const struct server *server, struct connection *connection,
			struct bytes path, struct buf *value)
{
	zk_features_t features = keeper_features(server);
	bool has_sizes = features & ZK_FEATURE(MAX_REQUEST_SIZE);

	if (has_sizes && bytes_equal_text(path, ZK_KEEPER_SIZE_PATH)) {
		buf_printf(value, "%zu", server->config.jute_maxbuffer + sizeof(int32_t));
		return true;
	}
	if (has_sizes && bytes_equal_text(path, ZK_KEEPER_REQUEST_SIZE_PATH)) {
		bool has_reads = connection->offered_features & ZK_FEATURE(MULTI_READ);

		buf_printf(value, "%zu",
			   frame_size_max(server, has_reads ? SIZE_MAX : 0) + sizeof(int32_t));
		return true;
	}
	if (bytes_equal_text(path, ZK_KEEPER_FLAGS_PATH))
		zk_features_write(value, features);
	else if (bytes_equal_text(path, ZK_KEEPER_VERSION_PATH))
		buf_printf(value, "%d", zk_features_api_version(features));
	else
		return false;
	connection->offered_features |= features;
	return features != 0;
}

enum zk_code keeper_read(const struct server *server, struct connection *connection,
			 struct bytes path, struct buf *out)
{
	struct buf value;
	bool has_value;

	if (!bytes_begins_with(path, bytes_of_text(ZK_KEEPER_PATH "/")))
		return ZK_NONODE;
	/* A mount that has its offer must not find these paths as files in a real directory. */
	if (connection->is_zkfs_client && is_real(server, ZK_KEEPER_PATH))
		return ZK_NONODE;
	connection->is_zkfs_client |= bytes_equal_text(path, ZK_KEEPER_SIZE_PATH);
	buf_init(&value, SIZE_MAX);
	has_value = write_value(server, connection, path, &value);
	if (has_value) {
		jute_write_buffer(out, buf_bytes(&value));
		zk_stat_write(out, &(struct zk_stat){.data_length = (int32_t)value.size});
	}
	buf_release(&value);
	return has_value ? ZK_OK : ZK_NONODE;
}
