#include "replica/server/server_impl.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

struct connection *connection_new(connection_id_t id, const char *address, msec_t now_ms)
{
	struct connection *connection = mem_zalloc(sizeof(*connection));

	connection->id = id;
	list_init(&connection->unestablished);
	list_init(&connection->outgoing);
	list_init(&connection->stalled);
	list_init(&connection->writer);
	heap_entry_init(&connection->silence);
	heap_entry_init(&connection->lease.entry);
	list_init(&connection->queue);
	list_init(&connection->backlog);
	auth_init(&connection->auth, bytes_of_text(address));
	buf_init(&connection->sasl_token, SIZE_MAX); /* no more than a frame */
	buf_init(&connection->past_batch, SIZE_MAX);
	watcher_init(&connection->watcher);
	buf_init(&connection->out, CONNECTION_OUTPUT_SIZE_MAX);
	connection->stats.connection = id;
	connection->stats.opened_ms = now_ms;
	(void)snprintf(connection->usage.address, sizeof(connection->usage.address), "%s",
		       *address ? address : "unknown"); /* any IP address fits */
	connection->usage.address_size = strlen(connection->usage.address);
	return connection;
}

void connection_free(struct connection *connection)
{
	ASSERT(!list_is_linked(&connection->unestablished));
	ASSERT(!list_is_linked(&connection->outgoing));
	ASSERT(connection->watcher.watch_count == 0);
	while (connection->queue_count > 0)
		connection_dequeue(connection, connection_first(connection));
	list_for_each_safe (&connection->backlog, at)
		free(list_item(at, struct backlog_frame, link));
	auth_release(&connection->auth);
	buf_release(&connection->sasl_token);
	buf_release(&connection->past_batch);
	buf_release(&connection->out);
	connection_cut_inserts(connection, 0);
	free(connection);
}

void connection_cut_inserts(struct connection *connection, size_t at)
{
	while (connection->insert_count > 0 &&
	       connection->inserts[connection->insert_count - 1].at > at)
		blob_unref(connection->inserts[--connection->insert_count].blob);
	if (connection->insert_count > 0)
		return;
	free(connection->inserts);
	connection->inserts = NULL;
	connection->insert_capacity = 0;
}

struct queued *connection_enqueue(struct connection *connection, struct spool *spool,
				  const struct client_request *request, bool keeps_body)
{
	size_t size = keeps_body ? bytes_size(request->body) : 0;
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
	queued->is_write = zk_opcode_is_write(request->opcode);
	if (queued->is_write)
		connection->written_size += bytes_size(request->body);
	return queued;
}

struct queued *connection_first(const struct connection *connection)
{
	struct list *first = list_first(&connection->queue);

	return first ? list_item(first, struct queued, link) : NULL;
}

void connection_dequeue(struct connection *connection, struct queued *queued)
{
	list_remove(&queued->link);
	list_remove(&queued->sync);
	if (queued->asked)
		queued->asked->queued = NULL;
	connection->queue_count--;
	connection->queued_size -= queued->size;
	if (queued->is_write)
		connection->written_size -= queued->size - sizeof(*queued);
	connection->answer_size -= queued->answer_size;
	connection->ephemeral_size -= queued->ephemeral_size;
	/* The bodies of writes keep the requests too far apart for the CPU's own prefetcher. */
	mem_prefetch(connection->queue.next->next, sizeof(*queued));
	spool_free(queued);
}

int connection_push_backlog(struct connection *connection, struct bytes frame, msec_t now_ms)
{
	size_t size = sizeof(struct backlog_frame) + bytes_size(frame);
	struct backlog_frame *waiting;

	if (connection->backlog_size + size > CONNECTION_BACKLOG_SIZE_MAX)
		return -ENOBUFS;
	waiting = mem_alloc(size);
	waiting->received_ms = now_ms;
	waiting->size = (uint32_t)bytes_size(frame);
	if (waiting->size > 0)
		memcpy(waiting->bytes, frame.data, waiting->size);
	list_append(&connection->backlog, &waiting->link);
	connection->backlog_size += size;
	return 0;
}

void connection_pop_backlog(struct connection *connection, struct backlog_frame *waiting)
{
	list_remove(&waiting->link);
	connection->backlog_size -= sizeof(*waiting) + waiting->size;
}

struct backlog_frame *connection_peek_backlog(const struct connection *connection)
{
	struct list *first = list_first(&connection->backlog);

	return first ? list_item(first, struct backlog_frame, link) : NULL;
}

void connection_check(const struct connection *connection)
{
	size_t count = 0;
	size_t ephemeral_size = 0;

	list_for_each (&connection->queue, at) {
		ephemeral_size += list_item(at, struct queued, link)->ephemeral_size;
		count++;
	}
	ASSERT(count == connection->queue_count);
	ASSERT(count > 0 || connection->queued_size + connection->answer_size == 0);
	ASSERT(ephemeral_size == connection->ephemeral_size);
	ASSERT(list_is_linked(&connection->unestablished) == (connection->state == CONNECTION_NEW));
	if (connection->state == CONNECTION_CLOSED)
		ASSERT(count == 0 && connection->watcher.watch_count == 0);
	if (connection->state == CONNECTION_NEW)
		ASSERT(connection->session_id == 0);
	/* A read never waits at the head: there is nothing to wait for. */
	if (count > 0)
		ASSERT(connection_first(connection)->kind != QUEUED_READ &&
		       connection_first(connection)->kind != QUEUED_FAILED);
}
