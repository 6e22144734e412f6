#include "replica/server/sync.h"

#include <stdlib.h>

#include "replica/server/action.h"
#include "replica/server/forward.h"
#include "replica/server/queue.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

/* Closed connections may keep this share of the limit on unapplied requests. */
enum { ABANDONED_SHARE = 32 };

static const uint8_t root[] = {0, 0, 0, 1, '/'}; /* a sync's body: a path */

static bool is_sync(struct bytes body)
{
	struct zk_path_record record;
	struct jute_reader reader;

	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	zk_path_record_read(&reader, &record);
	return !reader.error;
}

static struct asked_sync *add_asked(struct server *server)
{
	struct asked_sync *asked = mem_zalloc(sizeof(*asked));

	list_append(&server->role.asked_syncs, &asked->link);
	return asked;
}

void sync_relay(struct server *server, zab_link_t observer, const struct zab_request *request,
		const struct auth_ids *ids)
{
	add_asked(server)->observer = observer;
	forward_send(server, request, ids);
}

void sync_send(struct server *server, struct queued *queued, struct bytes body)
{
	const struct server_action own = {.type = SERVER_SYNC, .link = ZAB_LINK_NONE};

	if (queued->connection->failover == FAILOVER_HELD)
		return;
	queued->asked = add_asked(server);
	queued->asked->queued = queued;
	queued->zxid = server->role.proposed;
	if (server->role.kind == SERVER_LEADER)
		action_emit(server, &own);
	else
		forward_send_for(server, queued->connection, queued->request.cxid, ZK_OP_SYNC,
				 body);
}

static void ask_sync(struct server *server, struct queued *queued, struct bytes body)
{
	queued->kind = QUEUED_ASKED;
	if (server->role.kind == SERVER_LEARNER)
		forward_count_sent(server, queued);
	sync_send(server, queued, body);
}

/* The sync belongs to no session. */
static struct asked_sync *ask_own_sync(struct server *server)
{
	const struct zab_request request = {.opcode = ZK_OP_SYNC,
					    .body = bytes_of(root, sizeof(root))};

	forward_send(server, &request, &AUTH_IDS_NONE);
	return add_asked(server);
}

void sync_send_barrier(struct server *server)
{
	action_log(server, LOG_LEVEL_DEBUG, "sending the barrier to the leader");
	ask_own_sync(server)->is_barrier = true;
}

/*
 * A client must not get around the limit on unapplied requests by closing its connection. Nobody
 * waits for the answers then, so one sync of no session finds out when the leader has handled them.
 */
void sync_reclaim(struct server *server)
{
	size_t size_max = server->config.unapplied_size_max / ABANDONED_SHARE;

	if (server->role.learner->abandoned_size <= size_max ||
	    server->hold.phase == HOLD_LEADERLESS)
		return;
	ask_own_sync(server)->abandoned_size = server->role.learner->abandoned_size;
	server->role.learner->abandoned_size = 0;
}

bool sync_ask(struct server *server, struct connection *connection,
	      const struct client_request *request)
{
	struct queued *queued = queue_add(server, connection, request, true);

	if (is_sync(request->body)) {
		ask_sync(server, queued, request->body);
		return true;
	}
	/* The request fails in its turn. */
	queued->kind = QUEUED_READ;
	return false;
}

void sync_catch_up(struct server *server, struct connection *connection)
{
	const struct client_request request = {
		.opcode = ZK_OP_CREATE_SESSION,
		.received_ms = server->now_ms,
	};
	struct queued *queued = queue_add(server, connection, &request, false);

	ask_sync(server, queued, bytes_of(root, sizeof(root)));
}

static void forget_sync(struct asked_sync *asked)
{
	list_remove(&asked->link);
	free(asked);
}

bool sync_await(struct server *server, struct queued *queued, zxid_t zxid)
{
	queued->kind = QUEUED_ZXID;
	queued->zxid = zxid;
	if (zxid <= role_applied(server))
		return false;
	list_append(&server->role.syncs, &queued->sync);
	return true;
}

/*
 * The leader's commits came before its answer on the link, but not all may be applied here yet. The
 * proposals that are known now include them. A leader knows what it had proposed before the sync.
 */
bool sync_take_answer(struct server *server, struct sync_answer *ret_answer)
{
	struct list *first = list_first(&server->role.asked_syncs);
	struct asked_sync *asked = first ? list_item(first, struct asked_sync, link) : NULL;
	struct queued *queued;

	if (!asked)
		return false;
	queued = asked->queued;
	*ret_answer = (struct sync_answer){.is_barrier = asked->is_barrier};
	server->role.unapplied_size -= asked->abandoned_size;
	/* The commits that the sync waited for have gone to the observer already. */
	if (asked->observer != ZAB_LINK_NONE)
		action_send_sync(server, asked->observer);
	forget_sync(asked);
	if (!queued)
		return true;
	queued->asked = NULL;
	if (!sync_await(server, queued,
			server->role.kind == SERVER_LEARNER ? server->role.proposed : queued->zxid))
		ret_answer->ready = queued->connection;
	return true;
}

struct connection *sync_take_applied(struct server *server)
{
	struct list *first = list_first(&server->role.syncs);
	struct queued *queued = first ? list_item(first, struct queued, sync) : NULL;

	if (!queued || queued->zxid > role_applied(server))
		return NULL;
	list_remove(&queued->sync);
	return queued->connection;
}

void sync_forget_observer(struct server *server, zab_link_t observer)
{
	list_for_each (&server->role.asked_syncs, at) {
		struct asked_sync *asked = list_item(at, struct asked_sync, link);

		if (asked->observer == observer)
			asked->observer = ZAB_LINK_NONE;
	}
}

void sync_forget_all(struct server *server)
{
	list_for_each_safe (&server->role.asked_syncs, at)
		forget_sync(list_item(at, struct asked_sync, link));
}
