/*
 * What the parts want: of each other, done here; and of the driver, in the order in which they
 * wanted it. The server's wishes are heard first: it can't take an event before they are met,
 * while the core queues its own behind those that it has.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "replica/server/replica_impl.h"
#include "replica/tree/prefetch.h"
#include "replica/tree/tree_digest.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

enum { TEXT_SIZE_MAX = 500 };

/* DONE: within the replica, so look for the next. */
enum taken { TAKEN_NOTHING, TAKEN_DONE, TAKEN_ACTION };

/* ---- what the replica itself wants of the driver ---- */

static struct wish *add_wish(struct replica *replica)
{
	replica->wishes = mem_grow(replica->wishes, replica->wish_count, &replica->wish_capacity,
				   sizeof(*replica->wishes));
	return &replica->wishes[replica->wish_count++];
}

void replica_put(struct replica *replica, const struct replica_action *action)
{
	*add_wish(replica) = (struct wish){.action = *action};
}

void replica_forget_wishes(struct replica *replica)
{
	for (size_t at = 0; at < replica->wish_count; at++)
		blob_unref(replica->wishes[at].text);
	replica->wish_at = replica->wish_count = 0;
}

const char *replica_log(struct replica *replica, enum log_level level, const char *format, ...)
{
	struct wish *wish = add_wish(replica);
	char text[TEXT_SIZE_MAX];
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(text, sizeof(text), format, arguments); /* a long one is cut */
	va_end(arguments);
	*wish = (struct wish){.text = blob_new(bytes_of(text, strlen(text) + 1))};
	wish->action.type = REPLICA_PEER;
	wish->action.zab.type = ZAB_LOG;
	wish->action.zab.level = level;
	wish->action.zab.text = (const char *)wish->text->bytes;
	return wish->action.zab.text;
}

static enum taken take_wish(struct replica *replica, struct replica_action *ret_action)
{
	if (replica->wish_at == replica->wish_count) {
		replica_forget_wishes(replica);
		return TAKEN_NOTHING;
	}
	*ret_action = replica->wishes[replica->wish_at++].action;
	return TAKEN_ACTION;
}

static void put_close(struct replica *replica, zab_link_t link)
{
	const struct replica_action close = {
		.type = REPLICA_PEER,
		.zab = {.type = ZAB_CLOSE, .link = link, .why = "a request on it can't be served"}};

	replica_put(replica, &close);
}

void replica_forget_learner(struct replica *replica, zab_link_t link)
{
	if (link != ZAB_LINK_NONE)
		replica_forget_skipped(replica, link);
	if (replica->server && (replica->state == ZAB_LEADING || replica->state == ZAB_FOLLOWING))
		server_learner_closed(replica->server, link);
}

void replica_close_link(struct replica *replica, zab_link_t link)
{
	put_close(replica, link);
	replica_link_closed(replica, link);
}

/* ---- the server's ---- */

/* The role may have ended since the action was queued. */
static bool leads(const struct replica *replica)
{
	struct zab_status status;

	zab_get_status(replica->zab, &status);
	return status.state == ZAB_LEADING && status.is_serving;
}

/*
 * A counter that is used up is an epoch's end: what is proposed then is lost with it, as is what
 * a leader proposes that is none any more. The server counts on, over the end, for what does not
 * wait for room: sessions that expire together.
 */
static bool is_within_epoch(const struct replica *replica, zxid_t zxid)
{
	return zxid_epoch(zxid) == zxid_epoch(zab_next_zxid(replica->zab)) &&
	       zxid_counter(zxid) < UINT32_MAX;
}

static void propose(struct replica *replica, const struct server_action *action)
{
	if (!leads(replica) || !is_within_epoch(replica, action->zxid))
		return;
	metrics_proposed(replica->config.server.metrics, action->zxid);
	zab_propose(replica->zab, action->zxid, action->txn);
}

static enum taken append(struct replica *replica, const struct server_action *action,
			 struct replica_action *ret_action)
{
	if (replica->zab) {
		propose(replica, action);
		return TAKEN_DONE;
	}
	*ret_action = (struct replica_action){
		.type = REPLICA_DISK,
		.zab = {.type = ZAB_APPEND,
			.zxid = action->zxid,
			.txn = action->txn,
			.committed = replica->committed},
	};
	return TAKEN_ACTION;
}

/* The server has forgotten it by itself. */
static void cut_learner(struct replica *replica, zab_link_t link, const char *why)
{
	replica_log(replica, LOG_LEVEL_WARN, "learner %lld: %s",
		    (long long)zab_link_sid(replica->zab, link), why);
	replica_forget_skipped(replica, link);
	put_close(replica, link);
	zab_link_closed(replica->zab, link);
}

static enum taken take_server(struct replica *replica, struct replica_action *ret_action)
{
	struct server_action *action = &ret_action->client;
	const char *warning;

	if (!replica->server)
		return TAKEN_NOTHING;
	if (!server_take_action(replica->server, action)) {
		warning = server_take_warning(replica->server);
		if (warning)
			replica_log(replica, LOG_LEVEL_WARN, "%s", warning);
		return TAKEN_NOTHING;
	}
	switch (action->type) {
	case SERVER_APPEND:
		return append(replica, action, ret_action);
	case SERVER_SYNC:
		zab_sync(replica->zab, action->link);
		return TAKEN_DONE;
	case SERVER_HAND_OVER:
		zab_hand_over(replica->zab, action->sid);
		return TAKEN_DONE;
	case SERVER_TO_LEARNER:
	case SERVER_TO_LEADER:
		zab_send(replica->zab, action->link, &action->packet);
		return TAKEN_DONE;
	case SERVER_CLOSE_LEARNER:
		cut_learner(replica, action->link, action->why);
		return TAKEN_DONE;
	case SERVER_CLOSE:
		replica_note_client_closed(replica, action->connection, action->outcome);
		break;
	default:
		break;
	}
	ret_action->type = REPLICA_CLIENT;
	return TAKEN_ACTION;
}

/* ---- the core's ---- */

static void change_role(struct replica *replica, const struct zab_action *action)
{
	const struct replica_action role = {.type = REPLICA_ROLE, .zab = *action};

	replica_note_failover_phase(replica, action);
	replica_note_role_for_readers(replica, action);
	if (action->state == ZAB_LOOKING)
		replica->looking_ms = replica->now_ms;
	if (replica_has_read_only_server(replica) ||
	    (action->state == ZAB_LOOKING && !replica_begin_hold(replica)))
		replica_drop_server(replica);
	replica->state = action->state;
	replica_put(replica, &role);
	if (action->is_serving)
		replica_serve_role(replica, &role.zab);
	else if (replica->hold.is_active)
		server_report_again(replica->server);
}

/* Each mismatch is counted; the first, and ever fewer of the next, are worth a line. */
static void tell_mismatch(struct replica *replica, zxid_t zxid)
{
	uint64_t count = server_digest_mismatches(replica->server);

	if ((count & (count - 1)) == 0)
		replica_log(replica, LOG_LEVEL_WARN,
			    "digest mismatch: the tree after 0x%llx differs from the one that the "
			    "leader computed; %llu so far; see zkfsd(8), DIAGNOSTICS",
			    (unsigned long long)zxid, (unsigned long long)count);
}

static void deliver_to_learner(struct replica *replica, const struct zab_action *action)
{
	uint64_t mismatches = server_digest_mismatches(replica->server);
	const struct blob *txns[PREFETCH_COUNT];

	if (prefetch_is_due(action->zxid))
		prefetch_txns(replica->tree, txns,
			      zab_peek_deliveries(replica->zab, txns, PREFETCH_COUNT));
	server_deliver(replica->server, action->zxid, blob_bytes(action->txn));
	if (server_digest_mismatches(replica->server) != mismatches)
		tell_mismatch(replica, action->zxid);
}

void replica_report_contradiction(struct replica *replica)
{
	zxid_t zxid = tree_contradicted_zxid(replica->tree);

	if (zxid == replica->contradicted_zxid || !replica->zab)
		return;
	replica->contradicted_zxid = zxid;
	if (zxid != TREE_UNCHECKED)
		zab_set_contradicted(replica->zab, zxid);
}

static void deliver(struct replica *replica, const struct zab_action *action)
{
	int error;

	replica->committed = action->zxid;
	if (!replica->server) {
		error = replica_replay(replica, action->zxid, blob_bytes(action->txn));
		ASSERT(!error); /* it was looked at when it came */
	} else if (replica->state == ZAB_LEADING && !replica->hold.is_active) {
		metrics_committed(replica->config.server.metrics, action->zxid);
		server_committed(replica->server, action->zxid);
	} else {
		metrics_count(replica->config.server.metrics, METRIC_LEARNER_COMMITS, 1);
		deliver_to_learner(replica, action);
	}
	replica_report_contradiction(replica);
}

static int take_request(struct replica *replica, zab_link_t link, const struct zab_packet *packet)
{
	const struct auth_ids ids = {.count = packet->auth_count, .encoded = packet->auth};
	struct zab_request request;
	int error = zab_request_read(packet->data, &request);

	if (error == 0)
		server_learner_request(replica->server, link, &request,
				       packet->auth_count < 0 ? NULL : &ids);
	return error;
}

static int take_revalidate(struct replica *replica, zab_link_t link,
			   const struct zab_packet *packet)
{
	struct zab_session session;
	int error = zab_session_read(packet->data, &session);

	metrics_count(replica->config.server.metrics, METRIC_REVALIDATIONS, 1);
	if (error == 0)
		server_learner_revalidate(replica->server, link, &session);
	return error;
}

static int receive_from_learner(struct replica *replica, zab_link_t link, int64_t sid,
				const struct zab_packet *packet)
{
	switch (packet->type) {
	case ZAB_REQUEST:
		return take_request(replica, link, packet);
	case ZAB_REVALIDATE:
		return take_revalidate(replica, link, packet);
	case ZAB_PING:
		return server_learner_touched(replica->server, link, packet->data);
	case ZAB_READERS:
		return server_readers_note(replica->server, link, sid, packet->data);
	default:
		return 0;
	}
}

static int receive_from_leader(struct replica *replica, const struct zab_packet *packet)
{
	session_id_t id;
	bool is_valid;
	int error = 0;

	switch (packet->type) {
	case ZAB_SYNC:
		(void)server_synced(replica->server); /* one that nobody asked for is ignored */
		break;
	case ZAB_REVALIDATE:
		error = zab_revalidated_read(packet->data, &id, &is_valid);
		if (error == 0)
			server_revalidated(replica->server, id, is_valid);
		break;
	case ZAB_READERS:
		error = server_readers_note(replica->server, ZAB_LINK_NONE, -1, packet->data);
		break;
	default:
		break;
	}
	return error;
}

/* Without a link it is the core's answer to a sync of the leader's own clients. */
static bool is_from_learner(const struct replica *replica, zab_link_t link)
{
	return link != ZAB_LINK_NONE &&
	       (replica->state == ZAB_LEADING || zab_link_sid(replica->zab, link) >= 0);
}

static void receive(struct replica *replica, const struct zab_action *action)
{
	const struct zab_packet *packet = &action->packet;
	int error;

	if (!replica->server)
		return;
	if (is_from_learner(replica, action->link)) {
		server_learner_is(replica->server, action->link, action->sid);
		error = receive_from_learner(replica, action->link, action->sid, packet);
	} else {
		error = receive_from_leader(replica, packet);
	}
	if (error == 0)
		return;
	replica_log(replica, LOG_LEVEL_WARN,
		    "%s of server %lld is malformed: closing the connection",
		    zab_packet_name(packet->type), (long long)action->sid);
	replica_close_link(replica, action->link);
}

static void pong(struct replica *replica)
{
	bool has_more;

	do {
		buf_reset(&replica->table);
		has_more = replica->server && replica->state != ZAB_LEADING &&
			   server_take_touched(replica->server, &replica->table);
		zab_pong(replica->zab, buf_bytes(&replica->table));
	} while (has_more);
	zab_sessions_reported(replica->zab);
}

/* By the leader's clock, which the transaction's header tells, and ours. */
static void measure_proposal(struct replica *replica, struct bytes bytes)
{
	struct txn_header header;

	if (replica->config.server.metrics && txn_decode_header(bytes, &header) == 0)
		metrics_received(replica->config.server.metrics, header.zxid,
				 replica->wall_ms - header.time);
}

static void note_appended(struct replica *replica, const struct zab_action *action)
{
	zxid_t zxid = action->zxid;

	replica->appended = zxid;
	if (!replica->server || replica->state == ZAB_LEADING || replica->hold.is_active)
		return;
	measure_proposal(replica, blob_bytes(action->txn));
	server_note_proposed(replica->server, zxid);
}

static bool is_for_disk(enum zab_action_type type)
{
	return type == ZAB_APPEND || type == ZAB_SET_EPOCHS || type == ZAB_TRUNCATE ||
	       type == ZAB_RECEIVE_SNAPSHOT || type == ZAB_INSTALL_SNAPSHOT ||
	       type == ZAB_ABORT_SNAPSHOT;
}

/* What the driver is to do concerns the replica, too. */
static void follow(struct replica *replica, struct replica_action *action)
{
	switch (action->zab.type) {
	case ZAB_APPEND:
		note_appended(replica, &action->zab);
		break;
	case ZAB_CLOSE:
		replica_forget_learner(replica, action->zab.link);
		break;
	case ZAB_LOG:
		if (action->zab.ends_service)
			replica_begin_failover(replica, action->zab.text);
		break;
	case ZAB_NOTIFY:
		replica_trace_vote(replica, "to", action->zab.sid, action->zab.bytes);
		break;
	case ZAB_TRUNCATE:
		replica->appended = action->zab.zxid;
		break;
	case ZAB_RECEIVE_SNAPSHOT:
		replica_abandon_hold(replica, OUTCOME_SNAPSHOT, "the leader sends a snapshot");
		replica_begin_snapshot(replica, action->zab.link, action->zab.zxid);
		break;
	case ZAB_INSTALL_SNAPSHOT:
		replica_install_snapshot(replica, action);
		break;
	case ZAB_ABORT_SNAPSHOT:
		replica_abort_snapshot(replica);
		break;
	case ZAB_MEMBERS:
		replica_tell_voter_count(replica);
		replica_note_members_for_readers(replica);
		/* While a server runs, it was a transaction that is applied already. */
		if (!replica->server && replica_tree(replica))
			replica_set_config(replica);
		break;
	default:
		break;
	}
}

static enum taken take_zab(struct replica *replica, struct replica_action *ret_action)
{
	struct zab_action *action = &ret_action->zab;

	if (!replica->zab || replica->is_reloading || !zab_take_action(replica->zab, action))
		return TAKEN_NOTHING;
	switch (action->type) {
	case ZAB_ROLE:
		change_role(replica, action);
		return TAKEN_DONE;
	case ZAB_DELIVER:
		deliver(replica, action);
		return TAKEN_DONE;
	case ZAB_RECEIVED:
		receive(replica, action);
		return TAKEN_DONE;
	case ZAB_MEASURE_TREE:
		zab_tree_measured(replica->zab, tree_zxid(replica->tree),
				  tree_digest(replica->tree));
		return TAKEN_DONE;
	case ZAB_PINGED:
		pong(replica);
		return TAKEN_DONE;
	case ZAB_LEARNER_SILENT:
		if (replica->server)
			server_learner_silent(replica->server, action->link);
		return TAKEN_DONE;
	default:
		ret_action->type = is_for_disk(action->type) ? REPLICA_DISK : REPLICA_PEER;
		follow(replica, ret_action);
		return TAKEN_ACTION;
	}
}

/* ---- all of them ---- */

/* A leader makes transactions as long as store and core have room for them. */
static enum taken update_intake(struct replica *replica)
{
	bool wanted = replica->may_intake;

	if (!replica->server)
		return TAKEN_NOTHING;
	if (replica->zab && replica->state == ZAB_LEADING)
		wanted = wanted && zab_can_propose(replica->zab);
	if (wanted == replica->has_intake)
		return TAKEN_NOTHING;
	replica->has_intake = wanted;
	server_set_intake(replica->server, wanted);
	return TAKEN_DONE;
}

/* A session that moves to a learner does not wait for the leader's own disk. */
static enum taken answer_moves(struct replica *replica)
{
	if (!replica->server || replica->state != ZAB_LEADING)
		return TAKEN_NOTHING;
	return server_quorum_committed(replica->server, zab_known_committed(replica->zab))
		       ? TAKEN_DONE
		       : TAKEN_NOTHING;
}

static enum taken serve_waiting(struct replica *replica)
{
	if (list_is_empty(&replica->waiting) || !replica_is_serving(replica))
		return TAKEN_NOTHING;
	return replica_serve_client(replica) ? TAKEN_DONE : TAKEN_NOTHING;
}

static enum taken take_staged(struct replica *replica, struct replica_action *ret_action)
{
	return replica->staged_count > 0 && replica_take_staged(replica, ret_action)
		       ? TAKEN_ACTION
		       : TAKEN_NOTHING;
}

/*
 * The order in which the sources of actions are asked: the server, the replica's own wishes, the
 * rows of a snapshot, clients that wait for a server, and last the core, which may end the server.
 */
static enum taken take(struct replica *replica, struct replica_action *ret_action)
{
	enum taken taken = take_server(replica, ret_action);

	if (taken == TAKEN_NOTHING && replica->failover.phase == FAILOVER_PHASE_BARRIER)
		replica_end_failover(replica);
	if (taken == TAKEN_NOTHING)
		taken = take_wish(replica, ret_action);
	if (taken == TAKEN_NOTHING)
		taken = take_staged(replica, ret_action);
	if (taken == TAKEN_NOTHING)
		taken = serve_waiting(replica);
	if (taken == TAKEN_NOTHING)
		taken = take_zab(replica, ret_action);
	if (taken == TAKEN_NOTHING)
		taken = update_intake(replica);
	if (taken == TAKEN_NOTHING)
		taken = answer_moves(replica);
	return taken;
}

bool replica_take_action(struct replica *replica, struct replica_action *ret_action)
{
	enum taken taken;

	do
		taken = take(replica, ret_action);
	while (taken == TAKEN_DONE);
	return taken == TAKEN_ACTION;
}
