#include "replica/server/queue.h"

#include <string.h>

#include "src/base/mem.h"
#include "src/zk/opcode.h"

size_t queue_large_size(const struct server *server, const struct client_request *request)
{
	size_t size = bytes_size(request->body);
	int32_t threshold = server->config.large_request_threshold;

	return threshold > 0 && size > (size_t)threshold ? size : 0;
}

struct queued *queue_add(struct server *server, struct connection *connection,
			 const struct client_request *request, bool keeps_body)
{
	bool is_write = zk_opcode_is_write(request->opcode);
	struct spool *spool =
		keeps_body && is_write ? &server->queues.writes : &server->queues.others;
	size_t size = keeps_body || request->opcode == ZK_OP_MULTI ? bytes_size(request->body) : 0;
	struct queued *queued = spool_alloc(spool, sizeof(*queued) + size);

	memset(queued, 0, sizeof(*queued));
	list_init(&queued->sync);
	queued->connection = connection;
	queued->request = *request;
	if (size > 0)
		memcpy(queued->body, request->body.data, size);
	queued->request.body = bytes_of(queued->body, size);
	list_append(&connection->queue, &queued->link);
	connection->queue_count++;
	/* A body that is not kept here is in a transaction, or on its way to the leader. */
	queued->size = (uint32_t)(sizeof(*queued) + bytes_size(request->body));
	connection->queued_size += queued->size;
	queued->ids_size = (uint32_t)connection->auth.encoded.size;
	queued->is_write = is_write;
	if (is_write)
		connection->written_size += bytes_size(request->body);
	queued->large_size = queue_large_size(server, request);
	server->queues.large_size += queued->large_size;
	server->queues.count++;
	if (request->opcode == ZK_OP_PING) {
		server->queues.ping_count++;
		connection->ping_count++;
	}
	return queued;
}

struct queued *queue_first(const struct connection *connection)
{
	struct list *first = list_first(&connection->queue);

	return first ? list_item(first, struct queued, link) : NULL;
}

void queue_detach_sync(struct queued *queued)
{
	list_remove(&queued->sync);
	if (queued->asked)
		queued->asked->queued = NULL;
	queued->asked = NULL;
}

void queue_remove(struct server *server, struct queued *queued)
{
	struct connection *connection = queued->connection;

	server->queues.large_size -= queued->large_size;
	server->queues.answer_size -= queued->answer_size;
	server->queues.count--;
	if (queued->request.opcode == ZK_OP_PING) {
		server->queues.ping_count--;
		connection->ping_count--;
	}
	if (queued->kind == QUEUED_PAST) {
		server->queues.past_count--;
		connection->past_count--;
	}
	if (connection->state == CONNECTION_CLOSED && server->role.learner)
		server->role.learner->abandoned_size += queued->sent_size;
	else
		server->role.unapplied_size -= queued->sent_size;
	list_remove(&queued->link);
	queue_detach_sync(queued);
	connection->queue_count--;
	connection->queued_size -= queued->size;
	if (queued->is_write)
		connection->written_size -= queued->size - sizeof(*queued);
	connection->answer_size -= queued->answer_size;
	connection->ephemeral_size -= queued->ephemeral_size;
	/* The bodies of writes keep the requests too far apart for the CPU's own prefetcher. */
	mem_prefetch(connection->queue.next->next, sizeof(*queued));
	spool_free(queued);
	server_charge(server, connection);
}

bool queue_takes_requests(const struct server *server)
{
	int32_t limit = server->config.request_count_max;

	return limit == 0 || server->queues.count - server->queues.past_count < (size_t)limit;
}

bool queue_takes_writes(const struct server *server)
{
	return server->intake.is_open &&
	       server->role.unapplied_size < server->config.unapplied_size_max;
}
