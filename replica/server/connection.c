#include "replica/server/connection.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/server/action.h"
#include "replica/server/queue.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

void connection_open(struct server *server, connection_id_t id, const char *address)
{
	struct connection *connection = mem_zalloc(sizeof(*connection));

	connection->id = id;
	list_init(&connection->unestablished);
	list_init(&connection->outgoing);
	list_init(&connection->stalled);
	list_init(&connection->writer);
	heap_entry_init(&connection->silence);
	heap_entry_init(&connection->shed);
	heap_entry_init(&connection->lease.entry);
	list_init(&connection->holder.link);
	list_init(&connection->holder.listener);
	list_init(&connection->holder.subscriber);
	list_init(&connection->visibility.link);
	list_init(&connection->queue);
	list_init(&connection->backlog);
	auth_init(&connection->auth, bytes_of_text(address));
	connection->granted = granted_to(server->grants.table, &AUTH_IDS_NONE);
	buf_init(&connection->sasl_token, SIZE_MAX); /* no more than a frame */
	buf_init(&connection->past_batch, SIZE_MAX);
	watcher_init(&connection->watcher);
	buf_init(&connection->out, CONNECTION_OUTPUT_SIZE_MAX);
	connection->stats.connection = id;
	connection->stats.opened_ms = server->now_ms;
	(void)snprintf(connection->usage.address, sizeof(connection->usage.address), "%s",
		       *address ? address : "unknown"); /* any IP address fits */
	connection->usage.address_size = strlen(connection->usage.address);
	connection->unreported_zxid = tree_zxid(server->tree);
	map_insert(&server->connections.by_id, &connection->by_id,
		   bytes_of(&connection->id, sizeof(connection->id)));
	list_append(&server->connections.unestablished, &connection->unestablished);
}

void connection_free(struct server *server, struct connection *connection)
{
	if (connection->state != CONNECTION_CLOSED)
		connection_close(server, connection, "it is gone");
	ASSERT(connection->watcher.watch_count == 0 && connection->queue_count == 0);
	map_remove(&server->connections.by_id, &connection->by_id);
	server->connections.sender = NULL;
	list_remove(&connection->outgoing);
	server->connections.size -= connection->charged_size;
	list_for_each_safe (&connection->backlog, at)
		free(list_item(at, struct backlog_frame, link));
	auth_release(&connection->auth);
	if (connection->owner_auth)
		auth_release(connection->owner_auth);
	free(connection->owner_auth);
	buf_release(&connection->sasl_token);
	buf_release(&connection->past_batch);
	buf_release(&connection->out);
	action_cut_inserts(connection, 0);
	free(connection);
}

struct connection *connection_find(const struct server *server, connection_id_t id)
{
	struct map_entry *entry;

	if (server->connections.sender && server->connections.sender->id == id)
		return server->connections.sender;
	entry = map_find(&server->connections.by_id, bytes_of(&id, sizeof(id)));
	return entry ? map_item(entry, struct connection, by_id) : NULL;
}

struct connection *connection_of_session(const struct server *server, session_id_t session_id)
{
	struct map_entry *entry = map_find(&server->connections.by_session,
					   bytes_of(&session_id, sizeof(session_id)));

	return entry ? map_item(entry, struct connection, by_session) : NULL;
}

void connection_set_session(struct server *server, struct connection *connection,
			    session_id_t session_id)
{
	if (connection->session_id != 0)
		map_remove(&server->connections.by_session, &connection->by_session);
	connection->session_id = session_id;
	connection->stats.session_id = session_id;
	if (session_id != 0)
		map_insert(&server->connections.by_session, &connection->by_session,
			   bytes_of(&connection->session_id, sizeof(connection->session_id)));
}

/* Its client may not notice the end, and go on using its lease (holders.h). */
static void leave_readers(struct server *server, struct connection *connection)
{
	struct readers_memory *memory = server->config.readers;

	if (list_is_linked(&connection->holder.link))
		memory->orphans_until_ms =
			msec_max(memory->orphans_until_ms, connection->holder.until_ms);
	list_remove(&connection->holder.link);
	list_remove(&connection->holder.listener);
	list_remove(&connection->holder.subscriber);
	list_remove(&connection->visibility.link);
}

void connection_close_as(struct server *server, struct connection *connection,
			 enum failover_outcome outcome, const char *why)
{
	const struct server_action close = {
		.type = SERVER_CLOSE,
		.connection = connection->id,
		.zxid = role_applied(server),
		.seen_zxid = connection->seen_zxid,
		.why = why,
		.outcome = outcome,
	};

	ASSERT(connection->state != CONNECTION_CLOSED);
	connection->state = CONNECTION_CLOSED;
	connection_set_session(server, connection, 0);
	list_remove(&connection->unestablished);
	list_remove(&connection->stalled);
	list_remove(&connection->writer);
	leave_readers(server, connection);
	if (server->role.learner)
		heap_remove(&server->role.learner->silences, &connection->silence);
	heap_remove(&server->leases.reviews, &connection->lease.entry);
	heap_remove(&server->sheds, &connection->shed);
	watcher_release(&server->watches, &connection->watcher);
	while (connection->queue_count > 0)
		queue_remove(server, queue_first(connection));
	/* An output that passed its maximum ends in the middle of a frame; what is whole may go. */
	if (connection->out.error) {
		buf_truncate(&connection->out, connection->frame_at);
		action_cut_inserts(connection, connection->frame_at);
	}
	action_emit(server, &close);
}

void connection_close(struct server *server, struct connection *connection, const char *why)
{
	connection_close_as(server, connection, OUTCOME_OTHER, why);
}

void connection_close_moved(struct server *server, struct connection *connection)
{
	connection_close_as(server, connection, OUTCOME_MOVED,
			    "its session has moved to another server");
}

void connection_pause(struct server *server, struct connection *connection,
		      enum pause_reason reason)
{
	const struct server_action pause = {.type = SERVER_PAUSE, .connection = connection->id};

	if (connection->paused == 0)
		action_emit(server, &pause);
	connection->paused |= reason;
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
		const struct queued *queued = list_item(at, struct queued, link);

		ephemeral_size += queued->ephemeral_size;
		count++;
		if (connection->failover == FAILOVER_HELD)
			ASSERT(queued->kind != QUEUED_COMMIT && queued->kind != QUEUED_ZXID &&
			       !queued->asked);
	}
	ASSERT(count == connection->queue_count);
	ASSERT(count > 0 || connection->queued_size + connection->answer_size == 0);
	ASSERT(ephemeral_size == connection->ephemeral_size);
	ASSERT(list_is_linked(&connection->unestablished) == (connection->state == CONNECTION_NEW));
	if (connection->state == CONNECTION_CLOSED)
		ASSERT(count == 0 && connection->watcher.watch_count == 0);
	if (connection->state == CONNECTION_NEW)
		ASSERT(connection->session_id == 0);
	if (connection->failover == FAILOVER_AWAITS_OWN_MOVE)
		ASSERT(connection->state == CONNECTION_REVALIDATING ||
		       connection->state == CONNECTION_CLOSED);
	ASSERT((connection->shed.index != HEAP_NOWHERE) ==
	       (connection->state == CONNECTION_ESTABLISHED && (connection->paused & PAUSE_SHED)));
	ASSERT(connection->lease.connected_ms <= connection->lease.renewed_ms);
	ASSERT(connection->lease.renewed_ms <= connection->lease.pending_ms);
	ASSERT(connection->lease.pending_ms <= connection->lease.touched_ms);
	/* A read never waits at the head: there is nothing to wait for. */
	if (count > 0)
		ASSERT(queue_first(connection)->kind != QUEUED_READ &&
		       queue_first(connection)->kind != QUEUED_FAILED);
}
