#include "replica/server/barrier.h"

#include "replica/server/action.h"
#include "replica/server/forecast.h"
#include "replica/server/holders.h"
#include "replica/server/sides.h"
#include "src/base/number.h"
#include "src/zk/opcode.h"

/* ---- writers ---- */

static struct connection *connection_of(struct writer *writer)
{
	return list_item(writer, struct connection, visibility);
}

static void await(struct server *server, struct writer *writer, zxid_t zxid)
{
	demand_add(&writer->demand, zxid);
	if (!demand_is_open(&writer->demand))
		return;
	list_remove(&writer->link);
	list_append(&server->readers.writers, &writer->link);
	server->readers.is_due = true;
}

static zxid_t writers_wanted(const struct server *server)
{
	zxid_t zxid = 0;

	list_for_each (&server->readers.writers, at)
		zxid = number_max(zxid, list_item(at, struct writer, link)->demand.last);
	return zxid;
}

/* Return when the first sync has waited for as long as any lease lasts, or INT64_MAX. */
static msec_t tell_writers(struct server *server, zxid_t confirmed)
{
	const struct zk_lease_note visible = {.kind = ZK_LEASE_VISIBLE, .path = BYTES_NULL};
	msec_t next_ms = INT64_MAX;

	list_for_each_safe (&server->readers.writers, at) {
		struct writer *writer = list_item(at, struct writer, link);
		bool is_overdue =
			writer->is_sync_waiting && server->now_ms >= writer->sync_until_ms;
		zxid_t zxid = is_overdue ? writer->demand.last
					 : number_min(confirmed, writer->demand.last);

		if (demand_is_met(&writer->demand, zxid)) {
			demand_tell(&writer->demand, zxid);
			if (writer->is_subscribed)
				holders_send_note(server, connection_of(writer), zxid, visible);
		}
		if (!demand_is_open(&writer->demand))
			list_remove(at);
		if (writer->is_sync_waiting && demand_is_open(&writer->demand))
			next_ms = msec_min(next_ms, writer->sync_until_ms);
		else if (writer->is_sync_waiting)
			list_append(&server->readers.released, at);
	}
	return next_ms;
}

/* ---- the step ---- */

static zxid_t all_wanted(const struct server *server)
{
	return number_max(writers_wanted(server), sides_wanted(server));
}

/*
 * Each place that has waited for an answer counts the end of a lease. A lease that ends while its
 * holder answers in time is no timeout.
 */
static void count_timeout(struct server *server)
{
	struct server_readers *readers = &server->readers;
	msec_t waited_ms = server->now_ms - readers->awaited_ms;

	if (!readers->is_awaited || server->now_ms < readers->review_ms ||
	    waited_ms <= READERS_LATE_MS)
		return;
	metrics_count(server->config.metrics, METRIC_READ_LEASE_TIMEOUTS, 1);
	action_log(server, LOG_LEVEL_INFO,
		   "a write has waited %lld ms, until a read lease ended: its holder or its server "
		   "did not answer",
		   (long long)waited_ms);
}

static void advance(struct server *server)
{
	struct server_readers *readers = &server->readers;
	msec_t review_ms = msec_min(holders_expire(server), sides_expire(server));
	zxid_t wanted = all_wanted(server);
	zxid_t confirmed;
	bool has_progress;

	forecast_review(server);
	if (wanted != 0 || server->config.readers->is_ending)
		holders_recall(server, wanted);
	confirmed = sides_exchange(server, writers_wanted(server), holders_confirmed(server));
	review_ms = msec_min(review_ms, tell_writers(server, confirmed));
	/* The writer's own side is not asked, so its demand can be met while confirmed stays. */
	has_progress = confirmed > readers->confirmed || all_wanted(server) < wanted;
	if (has_progress && wanted <= role_applied(server))
		count_timeout(server);
	if (has_progress || !readers->is_awaited)
		readers->awaited_ms = server->now_ms;
	readers->confirmed = confirmed;
	readers->is_awaited = all_wanted(server) != 0;
	readers->review_ms = review_ms;
	readers->is_due = false;
}

void barrier_review(struct server *server)
{
	if (server->readers.is_due && server->readers.sides)
		advance(server);
}

void barrier_tick(struct server *server)
{
	if (server->readers.sides && (sides_review_learners(server) || forecast_is_due(server) ||
				      server->now_ms >= server->readers.review_ms))
		advance(server);
}

msec_t barrier_next_tick_ms(const struct server *server)
{
	if (!server->readers.sides)
		return INT64_MAX;
	if (server->readers.is_due || !list_is_empty(&server->readers.released) ||
	    forecast_is_due(server))
		return server->now_ms;
	return server->readers.review_ms;
}

void barrier_begin_role(struct server *server)
{
	if (!server->config.readers)
		return;
	sides_begin_role(server);
	server->readers.review_ms = INT64_MAX;
	advance(server);
}

void barrier_end_role(struct server *server)
{
	if (server->readers.sides)
		sides_end_role(server);
}

bool server_revoke_read_leases(struct server *server)
{
	action_begin_event(server);
	if (server->readers.sides)
		advance(server);
	return !list_is_empty(&server->readers.holders);
}

/* ---- other servers ---- */

int server_readers_note(struct server *server, zab_link_t link, int64_t sid, struct bytes data)
{
	struct readers_note note;
	struct sid_set sids;
	int error = readers_note_read(data, &note, &sids);

	action_begin_event(server);
	if (error || !server->readers.sides)
		return error;
	sides_take_note(server, link, sid, note, &sids);
	advance(server);
	return 0;
}

/* ---- transactions ---- */

void barrier_before_apply(struct server *server, const struct txn *txn)
{
	server->readers.author = txn->header.session_id;
	if (txn->header.type == ZK_OP_SET_ACL)
		holders_note_acl(server, txn->header.zxid, txn->record.set_acl.path);
}

static void note_own_write(struct server *server, const struct txn_header *header)
{
	struct connection *connection = connection_of_session(server, header->session_id);

	if (connection && connection->visibility.is_subscribed && header->type != ZK_OP_ERROR &&
	    header->type != ZK_OP_CLOSE_SESSION)
		await(server, &connection->visibility, header->zxid);
}

void barrier_after_apply(struct server *server, const struct txn *txn)
{
	struct server_readers *readers = &server->readers;

	if (!readers->sides)
		return;
	readers->applied_ms = server->now_ms;
	sides_note_applied(server);
	note_own_write(server, &txn->header);
	if (readers->is_due || readers->is_awaited || forecast_is_due(server))
		advance(server);
}

/* ---- a client's requests ---- */

/* The path is null for another request. */
static struct bytes path_of_sync(const struct client_request *request)
{
	struct zk_path_record record;
	struct jute_reader reader;

	if (request->opcode != ZK_OP_SYNC)
		return BYTES_NULL;
	jute_reader_init(&reader, request->body.data, bytes_size(request->body),
			 bytes_size(request->body));
	zk_path_record_read(&reader, &record);
	return reader.error ? BYTES_NULL : record.path;
}

/* A client with a chroot puts that before the path. */
static bool is_barrier(const struct client_request *request)
{
	return bytes_ends_with(path_of_sync(request), bytes_of_text(ZK_BARRIER_PATH));
}

bool barrier_take_sync(struct server *server, struct connection *connection,
		       const struct client_request *request)
{
	if (!server->readers.sides)
		return false;
	if (bytes_equal_text(path_of_sync(request), ZK_READ_LEASE_PATH) &&
	    !sides_are_mixed(server)) {
		forecast_subscribe(server, connection, true);
		sides_note_request(server, holders_ask(server, connection, request->xid));
		advance(server);
	}
	if (bytes_equal_text(path_of_sync(request), ZK_WRITE_LIMITS_PATH))
		forecast_subscribe(server, connection, false);
	if (!is_barrier(request))
		return false;
	connection->visibility.sync_count++;
	return true;
}

bool barrier_passes(struct server *server, struct connection *connection,
		    const struct client_request *request)
{
	struct writer *writer = &connection->visibility;

	if (writer->sync_count == 0 || !is_barrier(request))
		return true;
	if (!writer->is_sync_waiting) {
		writer->is_sync_waiting = true;
		writer->sync_until_ms = server->now_ms + ZK_READ_LEASE_MS;
		await(server, writer, role_applied(server));
	}
	if (demand_is_open(&writer->demand))
		return false;
	list_remove(&writer->link);
	writer->is_sync_waiting = false;
	writer->sync_count--;
	return true;
}

struct connection *barrier_take_released(struct server *server)
{
	struct list *first = list_first(&server->readers.released);

	if (!first)
		return NULL;
	list_remove(first);
	return connection_of(list_item(first, struct writer, link));
}

void barrier_write_grant(struct server *server, struct connection *connection, struct buf *out)
{
	bool is_granted = holders_grant(server, connection, connection->executing->xid);

	if (server->readers.sides && !sides_are_mixed(server))
		zk_lease_grant_write(out, is_granted ? ZK_LEASE_GRANTED : ZK_LEASE_DENIED);
}

void barrier_take_write(struct server *server, const struct connection *connection)
{
	if (!connection->visibility.is_subscribed || !server->readers.sides ||
	    server->readers.confirmed == READERS_NONE)
		return;
	sides_expect_write(server);
	advance(server);
}

/* The session's earlier writes are applied, on whichever connection it has sent them. */
enum zk_code barrier_subscribe(struct server *server, struct connection *connection)
{
	struct writer *writer = &connection->visibility;

	if (!server->readers.sides)
		return ZK_NONODE;
	writer->is_subscribed = true;
	await(server, writer, role_applied(server));
	return ZK_OK;
}
