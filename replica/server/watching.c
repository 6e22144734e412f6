#include "replica/server/watching.h"

#include <errno.h>

#include "replica/server/authentication.h"
#include "replica/server/grants.h"
#include "replica/server/holders.h"
#include "replica/server/past.h"
#include "replica/server/reply.h"
#include "src/base/number.h"
#include "src/base/siphash.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

static struct connection *connection_of(struct watcher *watcher)
{
	return list_item(watcher, struct connection, watcher);
}

/* The driver checks the memory only between events, and one event can add millions of watches. */
static void add(struct server *server, struct connection *connection, enum watch_table_id table,
		struct bytes path, unsigned modes)
{
	watch_add(&server->watches, table, path, &connection->watcher, modes);
	if (connection->watcher.size > server->config.memory_size_max)
		connection->is_full = true;
	if (modes & WATCH_RECURSIVE)
		connection->unreported_zxid = tree_zxid(server->tree);
}

void watching_register(struct server *server, struct connection *connection,
		       enum watch_table_id table, struct bytes path)
{
	add(server, connection, table, path, WATCH_STANDARD);
}

/* ---- events ---- */

static void send_event(struct server *server, struct connection *connection, zxid_t zxid,
		       enum zk_event_type type, struct bytes path)
{
	const struct zk_watcher_event event = {
		.type = type, .state = ZK_STATE_SYNC_CONNECTED, .path = path};
	struct buf *out = reply_begin_at(server, connection, ZK_XID_NOTIFICATION, zxid, ZK_OK);

	/* The watchers leave half of the limit to the replies that follow their events. */
	if (server->actions.output_size > server->config.output_size_max / 2 &&
	    out->size + bytes_size(path) > CONNECTION_OUTPUT_SIZE_KEPT)
		out->error = -ENOBUFS;
	zk_watcher_event_write(out, &event);
	if (!reply_fits(server, connection))
		connection->is_full = true; /* closed when the tables are not being walked */
	else
		reply_end_event(server, connection);
}

void watching_count_told(struct server *server)
{
	static const struct {
		enum zk_event_type type;
		enum metric_summary summary;
	} summaries[] = {
		{ZK_EVENT_NODE_CREATED, METRIC_CREATED_WATCHES},
		{ZK_EVENT_NODE_DELETED, METRIC_DELETED_WATCHES},
		{ZK_EVENT_NODE_DATA_CHANGED, METRIC_CHANGED_WATCHES},
		{ZK_EVENT_NODE_CHILDREN_CHANGED, METRIC_CHILDREN_WATCHES},
	};

	for (size_t i = 0; server->told.count > 0 && i < sizeof(summaries) / sizeof(summaries[0]);
	     i++)
		if (summaries[i].type == server->told.type)
			metrics_observe(server->config.metrics, summaries[i].summary,
					(int64_t)server->told.count);
	server->told = (struct watching_told){0};
}

/* Watchers of one event are told one after the other. */
static void note_told(struct server *server, enum zk_event_type type, struct bytes path)
{
	if (server->told.type != type || server->told.path != path.data)
		watching_count_told(server);
	server->told.type = type;
	server->told.path = path.data;
	server->told.count++;
}

void watching_event(void *data, struct watcher *watcher, zxid_t zxid, enum zk_event_type type,
		    struct bytes path, const struct zk_acls *acls)
{
	struct connection *connection = connection_of(watcher);
	struct server *server = data;

	/* No cache has such a znode, so the change does not count as unreported. */
	if (granted_at(&connection->granted, path) == ZK_RIGHT_NONE)
		return;
	note_told(server, type, path);
	if (authentication_permits(server, connection, acls, ZK_PERM_READ)) {
		send_event(server, connection, zxid, type, path);
		holders_note_event(server, connection, zxid);
	} else {
		connection->unreported_zxid = zxid;
		holders_note_withheld(server, connection, zxid, type, path);
	}
}

/* The key is the same on all servers. A client learns only the hash of its own ids. */
static uint64_t hash_ids(const struct server *server, const struct connection *connection)
{
	const uint64_t key[2] = {server->config.skip_acl, granted_hash(&connection->granted)};
	struct bytes ids = auth_get_ids(&connection->auth).encoded;

	return siphash(key, ids.data, bytes_size(ids)) | 1;
}

void watching_write_unreported(const struct server *server, const struct connection *connection,
			       struct buf *out)
{
	jute_write_long(out, number_max(connection->unreported_zxid, server->acl_zxid));
	jute_write_long(out, (int64_t)hash_ids(server, connection));
}

/* ---- setWatches ---- */

static bool has_null(const struct jute_strings *paths)
{
	struct bytes path;

	if (paths->count < 0)
		return true;
	for (size_t at = 0; jute_strings_next(paths, &at, &path);)
		if (bytes_is_null(path))
			return true;
	return false;
}

struct restoring {
	struct server *server;
	struct connection *connection;
	zxid_t seen_zxid;
	size_t checked_size;
	const struct acl_list *permitted; /* The last ACL that passed; many znodes share one. */
};

/* Ask this of unchanged znodes too, or reaching the limit would reveal a hidden change. */
static bool may_report(struct restoring *restoring, const struct znode *znode)
{
	struct zk_acls acls = acl_list_acls(znode->acls);

	if (znode->acls == restoring->permitted)
		return true;
	restoring->checked_size += znode->acls->size + restoring->connection->auth.encoded.size;
	if (restoring->checked_size > AUTH_CHECKED_SIZE_MAX ||
	    !authentication_permits(restoring->server, restoring->connection, &acls, ZK_PERM_READ))
		return false;
	restoring->permitted = znode->acls;
	return true;
}

static void report(struct restoring *restoring, enum zk_event_type type, struct bytes path)
{
	send_event(restoring->server, restoring->connection, -1, type, path);
}

static void keep(struct restoring *restoring, enum watch_table_id table, struct bytes path)
{
	watching_register(restoring->server, restoring->connection, table, path);
}

/*
 * A missed change is reported if the client may read the znode, and a deletion always, as in
 * DataTree.setWatches of 3.9.6. Unlike there, a watch whose event is withheld stays: its client
 * still relies on it, and checkWatches would otherwise reveal the change.
 */
static void restore_data(struct restoring *restoring, struct bytes path)
{
	const struct znode *znode = tree_find(restoring->server->tree, path);

	if (MUTATES(restoring->server, SERVER_MUTATION_NO_MISSED_EVENTS))
		keep(restoring, WATCH_DATA, path);
	else if (!znode)
		report(restoring, ZK_EVENT_NODE_DELETED, path);
	else if (may_report(restoring, znode) &&
		 znode_stored_stat(znode).mzxid > restoring->seen_zxid)
		report(restoring, ZK_EVENT_NODE_DATA_CHANGED, path);
	else
		keep(restoring, WATCH_DATA, path);
}

static void restore_exist(struct restoring *restoring, struct bytes path)
{
	const struct znode *znode = tree_find(restoring->server->tree, path);

	if (znode && may_report(restoring, znode))
		report(restoring, ZK_EVENT_NODE_CREATED, path);
	else
		keep(restoring, WATCH_DATA, path);
}

static void restore_child(struct restoring *restoring, struct bytes path)
{
	const struct znode *znode = tree_find(restoring->server->tree, path);

	if (!znode)
		report(restoring, ZK_EVENT_NODE_DELETED, path);
	else if (may_report(restoring, znode) &&
		 znode_stored_stat(znode).pzxid > restoring->seen_zxid)
		report(restoring, ZK_EVENT_NODE_CHILDREN_CHANGED, path);
	else
		keep(restoring, WATCH_CHILD, path);
}

static void add_persistent(struct server *server, struct connection *connection, struct bytes path)
{
	add(server, connection, WATCH_DATA, path, WATCH_PERSISTENT);
	add(server, connection, WATCH_CHILD, path, WATCH_PERSISTENT);
}

static void restore_persistent(struct restoring *restoring, struct bytes path)
{
	add_persistent(restoring->server, restoring->connection, path);
}

static void restore_recursive(struct restoring *restoring, struct bytes path)
{
	add(restoring->server, restoring->connection, WATCH_DATA, path, WATCH_RECURSIVE);
}

/*
 * A watch that fires once is dropped if it lacks a grant, or checkWatches would reveal a change. A
 * persistent one stays, because a later login may bring the grant.
 */
static void restore(struct restoring *restoring, const struct jute_strings *paths,
		    enum zk_right needed, void (*one)(struct restoring *, struct bytes))
{
	struct bytes path;

	for (size_t at = 0;
	     !restoring->connection->is_full && jute_strings_next(paths, &at, &path);)
		if (!past_has_path(restoring->server, path) && /* it never changes */
		    granted_at(&restoring->connection->granted, path) >= needed)
			one(restoring, path);
}

enum zk_code watching_set_watches(struct server *server, struct connection *connection,
				  struct bytes body, bool has_persistent, size_t *ret_checked_size)
{
	struct restoring restoring = {.server = server, .connection = connection};
	struct zk_set_watches set = {0};
	struct jute_reader reader;

	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	if (has_persistent)
		zk_set_watches2_read(&reader, &set);
	else
		zk_set_watches_read(&reader, &set);
	if (reader.error || has_null(&set.data) || has_null(&set.exist) || has_null(&set.child))
		return ZK_MARSHALLINGERROR;
	if (has_persistent && (has_null(&set.persistent) || has_null(&set.persistent_recursive)))
		return ZK_MARSHALLINGERROR;
	if (MUTATES(server, SERVER_MUTATION_FORGET_SET_WATCHES))
		return ZK_OK;
	restoring.seen_zxid = set.relative_zxid;
	restore(&restoring, &set.data, ZK_RIGHT_PASS, restore_data);
	restore(&restoring, &set.exist, ZK_RIGHT_PASS, restore_exist);
	restore(&restoring, &set.child, ZK_RIGHT_PASS, restore_child);
	if (has_persistent) {
		restore(&restoring, &set.persistent, ZK_RIGHT_NONE, restore_persistent);
		restore(&restoring, &set.persistent_recursive, ZK_RIGHT_NONE, restore_recursive);
	}
	*ret_checked_size = restoring.checked_size;
	return restoring.checked_size > AUTH_CHECKED_SIZE_MAX ? ZK_BADARGUMENTS : ZK_OK;
}

/* ---- addWatch, checkWatches, removeWatches ---- */

static bool read_path_type(struct bytes body, struct zk_path_type_request *ret_request)
{
	struct jute_reader reader;

	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	zk_path_type_request_read(&reader, ret_request);
	return !reader.error;
}

enum zk_code watching_add(struct server *server, struct connection *connection, struct bytes body)
{
	struct zk_path_type_request request;

	if (!read_path_type(body, &request))
		return ZK_MARSHALLINGERROR;
	if (granted_at(&connection->granted, request.path) == ZK_RIGHT_NONE)
		return grants_refuse(server, connection, ZK_RIGHT_READ, request.path);
	if (request.type == ZK_WATCH_PERSISTENT)
		add_persistent(server, connection, request.path);
	else if (request.type == ZK_WATCH_PERSISTENT_RECURSIVE)
		add(server, connection, WATCH_DATA, request.path, WATCH_RECURSIVE);
	else
		return ZK_MARSHALLINGERROR;
	return ZK_OK;
}

/* Which modes of which table each WatcherType of 3.9 means. */
static const struct {
	unsigned modes[WATCH_TABLE_COUNT];
} watcher_types[] = {
	[ZK_WATCHER_CHILDREN] = {{[WATCH_CHILD] = WATCH_STANDARD}},
	[ZK_WATCHER_DATA] = {{[WATCH_DATA] = WATCH_STANDARD}},
	[ZK_WATCHER_ANY] = {{[WATCH_DATA] = WATCH_STANDARD | WATCH_PERSISTENT | WATCH_RECURSIVE,
			     [WATCH_CHILD] = WATCH_STANDARD | WATCH_PERSISTENT | WATCH_RECURSIVE}},
	[ZK_WATCHER_PERSISTENT] =
		{{[WATCH_DATA] = WATCH_PERSISTENT, [WATCH_CHILD] = WATCH_PERSISTENT}},
	[ZK_WATCHER_PERSISTENT_RECURSIVE] = {{[WATCH_DATA] = WATCH_RECURSIVE}},
};

static bool is_watcher_type(int32_t type)
{
	return type >= ZK_WATCHER_CHILDREN && type <= ZK_WATCHER_PERSISTENT_RECURSIVE;
}

enum zk_code watching_check(struct server *server, struct connection *connection, struct bytes body)
{
	struct zk_path_type_request request;
	unsigned found = 0;

	if (!read_path_type(body, &request) || !is_watcher_type(request.type))
		return ZK_MARSHALLINGERROR;
	for (int table = 0; table < WATCH_TABLE_COUNT; table++)
		found |= watch_modes(&server->watches, table, request.path, &connection->watcher) &
			 watcher_types[request.type].modes[table];
	return found ? ZK_OK : ZK_NOWATCHER;
}

enum zk_code watching_remove(struct server *server, struct connection *connection,
			     struct bytes body)
{
	struct zk_path_type_request request;
	unsigned found = 0;

	if (!read_path_type(body, &request) || !is_watcher_type(request.type))
		return ZK_MARSHALLINGERROR;
	for (int table = 0; table < WATCH_TABLE_COUNT; table++)
		found |= watch_remove(&server->watches, table, request.path, &connection->watcher,
				      watcher_types[request.type].modes[table]);
	return found ? ZK_OK : ZK_NOWATCHER;
}
