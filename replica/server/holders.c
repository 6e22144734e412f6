#include "replica/server/holders.h"

#include "replica/server/action.h"
#include "replica/server/authentication.h"
#include "replica/server/reply.h"
#include "src/base/number.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

enum {
	/* Writes have stopped if there is no change for this long. */
	QUIET_MS = 2000,
	/* The changes may all be those of plain clients by now, for whom no lease is revoked. */
	DENIAL_MAX_MS = 30000,
};

static struct connection *connection_of(struct holder *holder)
{
	return list_item(holder, struct connection, holder);
}

void holders_send_note(struct server *server, struct connection *connection, zxid_t zxid,
		       struct zk_lease_note note)
{
	zk_lease_note_write(reply_begin_at(server, connection, ZK_XID_LEASE_NOTE, zxid, ZK_OK),
			    &note);
	if (reply_fits(server, connection))
		reply_end_event(server, connection);
	else
		connection->is_full = true; /* closed when no list is being walked */
}

/* ---- slow holders ---- */

static bool is_slow(const struct server *server, const struct holder *holder)
{
	return server->readers.is_lagging || lateness_is_slow(&holder->recall, server->now_ms);
}

/* Each write waits for a lagging server that has a lease, whether or not it concerns the holder. */
static bool sees_writes(const struct server *server, const struct holder *holder)
{
	msec_t changed_ms =
		server->readers.is_lagging ? server->readers.applied_ms : holder->changed_ms;

	return server->now_ms - changed_ms < QUIET_MS;
}

static bool is_denied(const struct server *server, const struct holder *holder)
{
	if (server->config.readers->is_ending)
		return true;
	if (holder->recall.is_asked && server->now_ms - holder->recall.asked_ms >= ZK_READ_LEASE_MS)
		return true;
	return server->now_ms < holder->denied_until_ms && is_slow(server, holder) &&
	       sees_writes(server, holder);
}

static void send_recall(struct server *server, struct holder *holder, enum zk_lease_note_kind kind)
{
	lateness_ask(&holder->recall, server->now_ms);
	holder->next_zxid = 0;
	holders_send_note(server, connection_of(holder), role_applied(server),
			  (struct zk_lease_note){.kind = kind, .path = BYTES_NULL});
}

static void revoke_lease(struct server *server, struct holder *holder)
{
	holder->is_revoked = true;
	holder->is_asking = false;
	send_recall(server, holder, ZK_LEASE_REVOKE);
}

static void revoke_slow_lease(struct server *server, struct holder *holder)
{
	metrics_count(server->config.metrics, METRIC_READ_LEASE_REVOCATIONS, 1);
	action_log(server, LOG_LEVEL_DEBUG,
		   "session 0x%llx: revoking its read lease, because %s is slow",
		   (unsigned long long)connection_of(holder)->session_id,
		   server->readers.is_lagging ? "this server" : "the client");
	holder->denied_until_ms = server->now_ms + DENIAL_MAX_MS;
	revoke_lease(server, holder);
}

/* ---- a lease ---- */

static void end_lease(struct holder *holder)
{
	list_remove(&holder->link);
	holder->is_asking = holder->is_revoked = false;
	holder->first_zxid = holder->next_zxid = 0;
}

static void begin_listening(struct server *server, struct holder *holder)
{
	list_append(&server->readers.listeners, &holder->listener);
	holder->changed_ms = holder->denied_until_ms = ZAB_NEVER_MS;
	send_recall(server, holder, ZK_LEASE_RECALL);
}

bool holders_ask(struct server *server, struct connection *connection, int64_t xid)
{
	struct holder *holder = &connection->holder;

	if (!list_is_linked(&holder->listener))
		begin_listening(server, holder);
	else if (holder->recall.delay_ms > READERS_LATE_MS &&
		 lateness_is_due(&holder->recall, server->now_ms))
		send_recall(server, holder, ZK_LEASE_RECALL);
	/* A new leader takes a tree without transactions for a proof that nobody has a lease. */
	if (holder->is_asking || is_denied(server, holder) || tree_zxid(server->tree) == 0)
		return false;
	if (!list_is_linked(&holder->link))
		list_append(&server->readers.holders, &holder->link);
	holder->until_ms = server->now_ms + ZK_READ_LEASE_MS;
	holder->denied_until_ms = ZAB_NEVER_MS;
	holder->is_revoked = false;
	holder->is_asking = true;
	holder->asked_xid = xid;
	return true;
}

bool holders_grant(struct server *server, struct connection *connection, int64_t xid)
{
	struct holder *holder = &connection->holder;

	if (!holder->is_asking || holder->asked_xid != xid)
		return false;
	holder->is_asking = false;
	metrics_count(server->config.metrics, METRIC_READ_LEASES, 1);
	return true;
}

void holders_confirm(struct server *server, struct connection *connection)
{
	struct holder *holder = &connection->holder;

	if (!holder->recall.is_asked)
		return;
	lateness_answer(&holder->recall, server->now_ms);
	holder->first_zxid = holder->next_zxid;
	server->readers.is_due = true;
	if (holder->is_revoked)
		end_lease(holder);
}

void holders_release(struct server *server, struct connection *connection)
{
	server->readers.is_due |= list_is_linked(&connection->holder.link);
	end_lease(&connection->holder);
}

/* ---- changes ---- */

/* A client's cache has its own write when the reply comes. */
void holders_note_event(struct server *server, struct connection *connection, zxid_t zxid)
{
	struct holder *holder = &connection->holder;

	if (!list_is_linked(&holder->listener) || connection->session_id == server->readers.author)
		return;
	holder->changed_ms = server->now_ms;
	if (!list_is_linked(&holder->link))
		return;
	if (holder->first_zxid == 0)
		holder->first_zxid = zxid;
	if (holder->next_zxid == 0)
		holder->next_zxid = zxid;
}

/* A client caches only what it may read, and learns nothing else from the note. */
static void report(struct server *server, struct connection *connection, zxid_t zxid,
		   struct zk_lease_note note)
{
	const struct znode *znode = tree_find(server->tree, note.path);
	struct zk_acls acls;

	if (!znode || connection->session_id == server->readers.author ||
	    granted_at(&connection->granted, note.path) == ZK_RIGHT_NONE)
		return;
	acls = acl_list_acls(znode->acls);
	if (!authentication_permits(server, connection, &acls, ZK_PERM_READ))
		return;
	holders_send_note(server, connection, zxid, note);
	holders_note_event(server, connection, zxid);
}

void holders_note_withheld(struct server *server, struct connection *connection, zxid_t zxid,
			   enum zk_event_type type, struct bytes path)
{
	if (list_is_linked(&connection->holder.listener) &&
	    (type == ZK_EVENT_NODE_CREATED || type == ZK_EVENT_NODE_DELETED) &&
	    bytes_size(path) > 1)
		report(server, connection, zxid,
		       (struct zk_lease_note){.kind = ZK_LEASE_CHILDREN_CHANGED,
					      .path = zk_path_parent(path)});
}

static bool is_watching(struct server *server, struct connection *connection, struct bytes path)
{
	unsigned modes = watch_modes(&server->watches, WATCH_DATA, path, &connection->watcher);

	while (modes == 0 && bytes_size(path) > 1) {
		path = zk_path_parent(path);
		modes = watch_modes(&server->watches, WATCH_DATA, path, &connection->watcher) &
			WATCH_RECURSIVE;
	}
	return modes != 0;
}

void holders_note_acl(struct server *server, zxid_t zxid, struct bytes path)
{
	if (list_is_empty(&server->readers.listeners) || !zk_path_is_valid(path))
		return;
	list_for_each (&server->readers.listeners, at) {
		struct connection *connection =
			connection_of(list_item(at, struct holder, listener));

		if (is_watching(server, connection, path))
			report(server, connection, zxid,
			       (struct zk_lease_note){.kind = ZK_LEASE_ACL_CHANGED, .path = path});
	}
}

/* ---- all holders ---- */

void holders_recall(struct server *server, zxid_t wanted)
{
	list_for_each (&server->readers.holders, at) {
		struct holder *holder = list_item(at, struct holder, link);
		bool may_hide = holder->first_zxid != 0 && holder->first_zxid <= wanted;

		if (holder->recall.is_asked)
			continue;
		if (server->config.readers->is_ending)
			revoke_lease(server, holder);
		else if (is_slow(server, holder) && (may_hide || server->readers.is_lagging))
			revoke_slow_lease(server, holder);
		else if (may_hide)
			send_recall(server, holder, ZK_LEASE_RECALL);
	}
}

msec_t holders_expire(struct server *server)
{
	msec_t orphans_until_ms = server->config.readers->orphans_until_ms;
	msec_t next_ms = server->now_ms < orphans_until_ms ? orphans_until_ms : INT64_MAX;

	list_for_each_safe (&server->readers.holders, at) {
		struct holder *holder = list_item(at, struct holder, link);

		if (server->now_ms < holder->until_ms) {
			next_ms = msec_min(next_ms, holder->until_ms);
			continue;
		}
		if (holder->recall.is_asked)
			holder->denied_until_ms = server->now_ms + DENIAL_MAX_MS;
		end_lease(holder);
	}
	return next_ms;
}

zxid_t holders_confirmed(const struct server *server)
{
	zxid_t zxid = role_applied(server);

	if (server->now_ms < server->config.readers->orphans_until_ms &&
	    !MUTATES(server, SERVER_MUTATION_NO_ORPHANS))
		return 0;
	if (list_is_empty(&server->readers.holders))
		return READERS_NONE;
	list_for_each (&server->readers.holders, at) {
		const struct holder *holder = list_item(at, struct holder, link);

		if (holder->first_zxid != 0 && !MUTATES(server, SERVER_MUTATION_NO_CONFIRMATION))
			zxid = number_min(zxid, holder->first_zxid - 1);
	}
	return zxid;
}
