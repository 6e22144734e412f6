#include "replica/server/grants.h"

#include <stdlib.h>
#include <string.h>

#include "replica/server/action.h"
#include "src/base/siphash.h"
#include "src/base/utf8.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

/* The log gets so many refusals in each period, and the same one only once in a row. */
enum { LOG_PERIOD_MS = 60000, LOG_COUNT_MAX = 30, LOG_FIELD_SIZE_MAX = 300 };

/* ---- the table ---- */

static char *copy_secret(const struct tree *tree)
{
	const struct znode *znode = granted_find_table(tree);
	struct zk_acls acls = znode ? acl_list_acls(znode->acls) : zk_acls_open();

	return bytes_dup(zk_grants_find_mark(&acls));
}

/* Return whether the secret has changed. It begins with the end of Apache's passwords. */
static bool load_secret(struct server *server)
{
	struct server_grants *grants = &server->grants;
	char *secret = copy_secret(server->tree);

	if (bytes_equal(bytes_of_text(secret), bytes_of_text(grants->secret))) {
		free(secret);
		return false;
	}
	free(grants->former_secret);
	grants->former_secret = grants->secret;
	grants->secret = secret;
	grants->former_until_ms = secret ? strtoll(secret, NULL, 10)
					 : server->wall_ms + server->config.timeout_max_ms;
	return true;
}

void grants_init(struct server *server)
{
	server->grants.table = granted_load_table(server->tree, server->config.grants.initial);
	(void)load_secret(server); /* There is no connection yet. */
}

void grants_release(struct server *server)
{
	zk_grants_unref(server->grants.table);
	free(server->grants.secret);
	free(server->grants.former_secret);
}

struct zk_grants *server_grants(const struct server *server)
{
	return server->grants.table;
}

/* The server's owner can read its data anyway, and may repair the table (past.h). */
bool grants_review(const struct server *server, struct connection *connection)
{
	struct auth_ids ids =
		auth_get_ids(connection->owner_auth ? connection->owner_auth : &connection->auth);
	bool was_revoked = connection->granted.rank == ZK_RIGHT_REVOKED;

	connection->granted = granted_to(server->grants.table, &ids);
	return was_revoked || connection->granted.rank != ZK_RIGHT_REVOKED;
}

static struct bytes written_path(const struct txn_record *record)
{
	if (record->type == ZK_OP_SET_DATA)
		return record->set_data.path;
	if (record->type == ZK_OP_DELETE)
		return record->delete.path;
	return zk_opcode_is_create(record->type) ? record->create.path : BYTES_NULL;
}

bool grants_note_applied(struct server *server, const struct txn *txn)
{
	struct zk_grants *old_table = server->grants.table;
	bool has_new_secret;

	if (!bytes_equal_text(written_path(&txn->record), ZK_GRANTS_PATH))
		return false;
	server->grants.table = granted_load_table(server->tree, server->config.grants.initial);
	has_new_secret = load_secret(server);
	map_for_each (&server->connections.by_id, at) {
		struct connection *connection = map_item(at, struct connection, by_id);
		uint64_t old_hash = granted_hash(&connection->granted);

		(void)grants_review(server, connection); /* The hash shows a revocation too. */
		/* A new connection has no rights yet, but the driver may lack its local user. */
		if (connection->state == CONNECTION_NEW)
			connection->has_outdated_rights = !old_table && server->grants.table;
		else
			connection->has_outdated_rights =
				granted_hash(&connection->granted) != old_hash ||
				(has_new_secret && connection->state == CONNECTION_ESTABLISHED);
	}
	if (!old_table != !server->grants.table)
		action_log(server, LOG_LEVEL_WARN, "%s",
			   old_table ? "grants are no longer enforced" : "grants are now enforced");
	zk_grants_unref(old_table);
	return true;
}

void grants_close_outdated(struct server *server)
{
	map_for_each (&server->connections.by_id, at) {
		struct connection *connection = map_item(at, struct connection, by_id);

		if (connection->has_outdated_rights && connection->state != CONNECTION_CLOSED)
			connection_close(server, connection, "its grants have changed");
	}
}

/* ---- what administrators learn ---- */

/* A client chooses its digest user's name, which may have any character. */
static bool has_row_form(struct bytes identity)
{
	struct error ignored;

	return zk_grant_check(&(struct zk_grant){identity, ZK_RIGHT_ADMIN, BYTES_NULL}, &ignored) ==
	       0;
}

/* Return false if no row can have the id. */
static bool append_identity(struct buf *text, const struct auth_id *id)
{
	size_t begin = text->size;

	buf_append(text, id->scheme.data, bytes_size(id->scheme));
	buf_append_text(text, ":");
	buf_append(text, id->id.data, bytes_size(id->id));
	if (!text->error && has_row_form(bytes_of(text->data + begin, text->size - begin)))
		return true;
	buf_truncate(text, begin);
	return false;
}

/* Any process of a local user has that identity, so it is the last that should get a grant. */
static int rate_identity(const struct server *server, const struct auth_id *id)
{
	if (zk_grants_find(server->grants.table, id->scheme, id->id))
		return 3;
	return bytes_equal_text(id->scheme, "user") ? 1 : 2;
}

/* A password's hash is not for the log. */
struct bytes grants_name_client(const struct server *server, const struct auth_ids *ids,
				struct buf *identity)
{
	struct auth_id id, best = {0};
	int best_rate = 0;

	for (size_t at = 0; auth_ids_next(ids, &at, &id); buf_reset(identity)) {
		if (rate_identity(server, &id) > best_rate && append_identity(identity, &id)) {
			best = id;
			best_rate = rate_identity(server, &id);
		}
	}
	if (best_rate == 0)
		return BYTES_NULL;
	if (bytes_equal_text(best.scheme, "digest")) {
		best.id = auth_user(&server->config.auth, &best);
		buf_printf(identity, "digest:%.*s:HASH", best.id.size, (const char *)best.id.data);
	} else {
		(void)append_identity(identity, &best); /* It has the form of a row. */
	}
	return utf8_prefix(zk_grants_name_of(buf_bytes(identity)), LOG_FIELD_SIZE_MAX);
}

static void describe_missing(const struct server *server, const struct auth_ids *ids,
			     struct zk_grant missing, struct buf *line)
{
	struct bytes path = bytes_size(missing.path) > 0 ? missing.path : bytes_of_text("/");
	struct bytes address = auth_ids_address(ids), name;
	struct buf identity;

	buf_init(&identity, SIZE_MAX);
	name = grants_name_client(server, ids, &identity);
	if (missing.right == ZK_RIGHT_PASS)
		missing.right = ZK_RIGHT_READ;
	if (zk_path_is_system(path) &&
	    (missing.right > ZK_RIGHT_READ || bytes_equal_text(path, ZK_GRANTS_PATH)))
		missing.right = ZK_RIGHT_ADMIN;
	path = utf8_prefix(path, LOG_FIELD_SIZE_MAX);
	buf_append_text(line, "refused a client at ");
	buf_append(line, address.data, bytes_size(address));
	if (bytes_is_null(name)) {
		buf_append_text(line, ", which has no certificate or login");
	} else if (granted_to(server->grants.table, ids).rank == ZK_RIGHT_REVOKED) {
		buf_printf(line, ": %.*s is revoked", name.size, (const char *)name.data);
	} else {
		buf_printf(line, "; to permit it, run: zkcli grant %.*s %s", name.size,
			   (const char *)name.data, zk_right_name(missing.right));
		if (zk_right_has_path(missing.right))
			buf_printf(line, " %.*s", path.size, (const char *)path.data);
	}
	buf_release(&identity);
}

void grants_log_missing(struct server *server, const struct auth_ids *ids, struct zk_grant missing)
{
	struct server_grants *grants = &server->grants;
	struct buf line;
	uint64_t hash;

	if (server->now_ms >= grants->log_period_end_ms) {
		grants->log_period_end_ms = server->now_ms + LOG_PERIOD_MS;
		grants->logged_count = 0;
		grants->logged_hash = 0;
	}
	/* Mounts look for quotas by themselves, and manage without them. */
	if (!grants->table || grants->logged_count == LOG_COUNT_MAX ||
	    (missing.right == ZK_RIGHT_READ &&
	     zk_path_is_within(missing.path, bytes_of_text(TREE_QUOTA_PATH))) ||
	    (bytes_size(missing.path) > 0 && !zk_path_is_valid(missing.path)))
		return;
	buf_init(&line, SIZE_MAX);
	describe_missing(server, ids, missing, &line);
	hash = siphash((uint64_t[2]){0}, line.data, line.size);
	if (hash != grants->logged_hash)
		action_log(server, LOG_LEVEL_INFO, "%.*s%s", (int)line.size,
			   (const char *)line.data,
			   ++grants->logged_count == LOG_COUNT_MAX
				   ? " (further refusals are not logged for up to a minute)"
				   : "");
	grants->logged_hash = hash;
	buf_release(&line);
}

enum zk_code grants_refuse(struct server *server, const struct connection *connection,
			   enum zk_right right, struct bytes path)
{
	struct auth_ids ids = auth_get_ids(&connection->auth);

	grants_log_missing(server, &ids, (struct zk_grant){.right = right, .path = path});
	return ZK_NOAUTH;
}

static void write_text(struct buf *text, struct buf *out)
{
	if (text->error)
		out->error = text->error;
	jute_write_buffer(out,
			  bytes_of(text->size > 0 ? (const char *)text->data : "", text->size));
	buf_release(text);
}

enum zk_code grants_write_own(const struct connection *connection, struct buf *out)
{
	const struct granted *granted = &connection->granted;
	const struct zk_grant *grant;
	struct buf text;

	if (!granted->is_closed)
		return ZK_NONODE;
	buf_init(&text, out->size_max);
	if (granted_is_admin(granted) && granted->count == 0)
		buf_append_text(&text, "super\tadmin\n");
	for (size_t i = 0; i < granted->count; i++)
		for (size_t at = 0; (grant = zk_grantee_at(granted->grantees[i], at)); at++)
			zk_grant_write(&text, grant);
	write_text(&text, out);
	return ZK_OK;
}

static void write_user(const struct connection *connection, struct buf *text)
{
	struct auth_ids ids = auth_get_ids(&connection->auth);
	struct auth_id id;

	buf_append_text(text, connection->usage.address);
	if (auth_is_super(&ids))
		buf_append_text(text, "\tsuper");
	for (size_t at = 0; !text->error && auth_ids_next(&ids, &at, &id);) {
		buf_append_text(text, "\t");
		if (!text->error && !append_identity(text, &id))
			buf_truncate(text, text->size - 1);
	}
	buf_append_text(text, "\n");
}

enum zk_code grants_write_users(const struct server *server, const struct connection *asker,
				struct buf *out)
{
	const struct server_config *config = &server->config;
	const struct auth_ids ids = auth_get_ids(&asker->auth);
	const char *member = config->get_member_identity
				     ? config->get_member_identity(config->ensemble_data)
				     : NULL;
	struct buf text;

	if (!granted_is_admin(&asker->granted) && !auth_is_super(&ids) && !asker->owner_auth)
		return ZK_NOAUTH;
	buf_init(&text, SIZE_MAX); /* It is smaller than the connections. */
	if (member)
		buf_printf(&text, "member\t%s\n", member);
	map_for_each (&server->connections.by_session, at)
		write_user(map_item(at, struct connection, by_session), &text);
	write_text(&text, out);
	return ZK_OK;
}

/* ---- passwords ---- */

void grants_make_password(const struct server *server, session_id_t session_id,
			  uint8_t ret_password[ZK_PASSWORD_SIZE])
{
	granted_make_password(server->grants.secret, session_id, ret_password);
}

bool grants_is_password(const struct server *server, session_id_t session_id, struct bytes password)
{
	const struct server_grants *grants = &server->grants;

	return granted_is_password(grants->secret, session_id, password) ||
	       (server->wall_ms < grants->former_until_ms &&
		granted_is_password(grants->former_secret, session_id, password));
}
