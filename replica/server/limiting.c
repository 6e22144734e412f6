#include "replica/server/limiting.h"

#include "replica/server/grants.h"
#include "replica/tree/request.h"

enum { REQUEST_HEADER_SIZE = 8 };

static void describe_request(struct limit_hit *hit, int32_t opcode, struct bytes body)
{
	hit->has_opcode = true;
	hit->opcode = opcode;
	hit->size = REQUEST_HEADER_SIZE + bytes_size(body);
	if (bytes_size(hit->path) == 0)
		hit->path = request_peek_path(opcode, body);
}

void limiting_report(const struct server *server, const struct connection *connection,
		     const struct client_request *request, enum limit limit, uint64_t max)
{
	struct limit_hit hit = {.limit = limit, .max = max, .connection = connection->id};

	if (request)
		describe_request(&hit, request->opcode, request->body);
	else if (limit == LIMIT_CLIENT_MEMORY)
		hit.size = connection->watcher.size;
	metrics_report_limit(server->config.metrics, &hit);
}

void limiting_close(struct server *server, struct connection *connection,
		    const struct client_request *request, enum limit limit, uint64_t max)
{
	limiting_report(server, connection, request, limit, max);
	connection_close(server, connection, "it has reached a limit");
}

void limiting_report_forwarded(const struct server *server, const struct zab_request *request,
			       const struct auth_ids *ids, enum limit limit, uint64_t max)
{
	struct limit_hit hit = {.limit = limit,
				.max = max,
				.address = ids ? auth_ids_address(ids) : BYTES_NULL,
				.session_id = request->session_id};

	describe_request(&hit, request->opcode, request->body);
	metrics_report_limit(server->config.metrics, &hit);
}

void limiting_report_prepared(const struct server *server, const struct prep *prep,
			      const struct prep_request *request)
{
	const struct connection *connection = connection_of_session(server, request->session_id);
	uint32_t jute_maxbuffer = server->config.jute_maxbuffer;
	const struct limit_hit hits[] = {
		[PREP_LIMIT_EPHEMERALS] = {.limit = LIMIT_EPHEMERALS,
					   .max = txn_ephemeral_size_max(jute_maxbuffer)},
		[PREP_LIMIT_TXN_SIZE] = {.limit = LIMIT_TRANSACTION_SIZE,
					 .max = txn_size_max(jute_maxbuffer)},
		[PREP_LIMIT_REMOVAL_WALK] = {.limit = LIMIT_ACL_CHECKS,
					     .max = AUTH_CHECKED_SIZE_MAX,
					     .is_removal = true},
		[PREP_LIMIT_REMOVAL_SIZE] = {.limit = LIMIT_TRANSACTION_SIZE,
					     .max = txn_size_max(jute_maxbuffer),
					     .is_removal = true},
		[PREP_LIMIT_REMOVAL_MEMORY] = {.limit = LIMIT_REMOVAL_MEMORY,
					       .max = prep->removal_count,
					       .is_removal = true},
		[PREP_LIMIT_ACL_CHECKS] = {.limit = LIMIT_ACL_CHECKS, .max = AUTH_CHECKED_SIZE_MAX},
		[PREP_LIMIT_QUOTA] = {.limit = LIMIT_QUOTA},
		[PREP_LIMIT_MEMORY] = {.limit = LIMIT_MEMORY,
				       .max = (uint64_t)prep->config.capacity.bulk_size_max >> 20},
		[PREP_LIMIT_REGISTER] = {.limit = LIMIT_REGISTER_MEMORY},
	};
	struct limit_hit hit = hits[prep->limit];
	struct buf identity;

	buf_init(&identity, SIZE_MAX);
	if (prep->limit == PREP_LIMIT_REGISTER && server->grants.table)
		hit.name = grants_name_client(server, &request->ids, &identity);
	hit.connection = connection ? connection->id : 0;
	hit.address = auth_ids_address(&request->ids);
	hit.session_id = request->session_id;
	hit.path = prep->limit_path;
	describe_request(&hit, request->opcode, request->body);
	metrics_report_limit(server->config.metrics, &hit);
	buf_release(&identity);
}
