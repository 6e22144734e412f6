#include "replica/driver/driver_past.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/erase.h"
#include "src/zk/path.h"

/* ---- erases ---- */

struct erase {
	struct bytes path;
	zxid_t zxid;
};

static int compare_erases(const void *left, const void *right)
{
	const struct erase *a = left, *b = right;
	int order = bytes_compare(a->path, b->path);

	return order ? order : (a->zxid > b->zxid) - (a->zxid < b->zxid);
}

/* past_access.c describes the table. */
static struct blob *make_table(struct erase *erases, size_t count)
{
	size_t offset = 4 * (1 + count);
	struct blob *blob;
	struct buf table;

	qsort(erases, count, sizeof(*erases), compare_erases);
	buf_init(&table, SIZE_MAX);
	jute_write_int(&table, (int32_t)count);
	for (size_t i = 0; i < count; i++) {
		jute_write_int(&table, (int32_t)offset);
		offset += 4 + bytes_size(erases[i].path) + 8;
	}
	for (size_t i = 0; i < count; i++) {
		jute_write_buffer(&table, erases[i].path);
		jute_write_long(&table, erases[i].zxid);
	}
	blob = blob_new(buf_bytes(&table));
	buf_release(&table);
	return blob;
}

/* The history already knows the erases up to reported_zxid. */
static struct blob *report_erases(struct undo_log *undo_log, const struct znode *top,
				  zxid_t reported_zxid)
{
	struct erase *erases = mem_alloc((1 + (size_t)znode_child_count(top)) * sizeof(*erases));
	const struct znode *record = NULL;
	struct blob *table;
	size_t count = 0;

	while ((record = znode_next_child(top, record))) {
		struct bytes path = znode_data(record);

		if (bytes_size(path) == 0 || !zk_path_is_valid(path))
			continue;
		if (record->czxid > reported_zxid)
			undo_log_erase(undo_log, path, record->czxid);
		erases[count++] = (struct erase){path, record->czxid};
	}
	table = make_table(erases, count);
	free(erases);
	return table;
}

void driver_follow_erases(struct driver *driver)
{
	const struct tree *tree = driver->undo_log ? replica_tree(driver->replica) : NULL;
	const struct znode *top = tree ? tree_find(tree, bytes_of_text(ZK_PAST_ERASED_PATH)) : NULL;
	struct znode_stat stat = top ? znode_stored_stat(top) : (struct znode_stat){0};
	struct driver_past *past = driver->past;
	zxid_t reported_zxid = stat.czxid == past->erases_czxid ? past->erases_pzxid : 0;

	if (!tree || (stat.czxid == past->erases_czxid && stat.pzxid == past->erases_pzxid))
		return;
	past->erases_czxid = stat.czxid;
	past->erases_pzxid = stat.pzxid;
	blob_unref(past->erases);
	past->erases = top ? report_erases(driver->undo_log, top, reported_zxid) : NULL;
}

void driver_repeat_erases(struct driver *driver)
{
	driver->past->erases_czxid = -1;
}

/* ---- the server's owner ---- */

/* A copy of the data directory may have the key's file, so a key is soon replaced. */
enum { KEY_LIFETIME_US = 10 * 1000 * 1000 };

static bool renew_key(struct driver_past *past, int64_t now_us)
{
	struct zk_erase_key key = {.label = ZK_ERASE_KEY_LABEL};

	if (now_us < past->key_end_us)
		return true;
	if (uv_random(NULL, NULL, key.secret, sizeof(key.secret), 0, NULL) < 0)
		return false;
	past->key = key;
	past->key_end_us = now_us + KEY_LIFETIME_US;
	return true;
}

static void prepare_owner(struct driver *driver, struct past_job *job, const struct conn *conn)
{
	struct past_owner *owner = &job->server_owner;
	char own_end[CONN_ADDRESS_SIZE];

	if (!memmem(job->requests.data, job->requests.size, ZK_ERASE_OWNER_PATH,
		    strlen(ZK_ERASE_OWNER_PATH)) ||
	    !conn || !conn_is_local(conn) || !renew_key(driver->past, job->begun_us))
		return;
	owner->key = driver->past->key;
	conn_own_end(conn, own_end);
	if (zk_erase_make_proof(bytes_of(&owner->key, sizeof(owner->key)), conn_peer(conn), own_end,
				&owner->proof))
		owner->directory = driver->data_path;
}

static void admit_owner(struct driver *driver, const struct past_job *job)
{
	struct server *server = replica_clients_server(driver->replica);

	if (!server)
		return;
	server_connection_allow_erase(server, job->asker.connection);
	log_info("history", "session 0x%" PRIx64 " can read the data directory, and may erase",
		 (uint64_t)job->session_id);
}

/* ---- jobs ---- */

struct past_job *driver_new_past_job(struct driver *driver, const struct auth_ids *ids)
{
	const struct config *config = driver->config;
	const struct tree *tree = replica_tree(driver->replica);
	const struct server *server = replica_clients_server(driver->replica);
	struct past_job *job = mem_alloc(sizeof(*job));

	driver_follow_erases(driver);
	*job = (struct past_job){
		.metrics = driver->metrics,
		.auth = {.count = ids->count},
		.rules = &config->auth,
		.reads_all = config->skip_acl || auth_is_super(ids),
		.sees_authors = config->history.shows_authors || auth_is_super(ids),
		.has_extended_types = config->extended_types,
		.is_standalone = !replica_zab(driver->replica),
		.is_cut_off = !replica_is_serving(driver->replica) ||
			      replica_is_read_only(driver->replica),
		.tree_zxid = tree ? tree_zxid(tree) : 0,
		.erases = blob_ref(driver->past->erases),
		.begun_us = usec_monotonic(),
		.owner = driver,
	};
	job->grants = server ? zk_grants_ref(server_grants(server))
		      : tree ? granted_load_table(tree, config->initial_grants)
			     : zk_grants_ref(config->initial_grants);
	job->granted = granted_to(job->grants, ids);
	job->sees_authors |= granted_is_admin(&job->granted);
	job->applied_zxid = server ? server_applied(server) : job->tree_zxid;
	buf_init(&job->requests, SIZE_MAX);
	buf_init(&job->replies, SIZE_MAX);
	buf_init(&job->auth.encoded, SIZE_MAX);
	buf_append(&job->auth.encoded, ids->encoded.data, bytes_size(ids->encoded));
	return job;
}

void driver_free_past_job(struct past_job *job)
{
	buf_release(&job->requests);
	buf_release(&job->replies);
	auth_release(&job->auth);
	zk_grants_unref(job->grants);
	blob_unref(job->erases);
	free(job);
}

bool driver_submit_past_job(struct driver *driver, struct past_job *job)
{
	int error;

	if (!driver->past->pool)
		driver->past->pool = past_pool_new(driver->undo_log, driver->news_fd);
	error = past_pool_submit(driver->past->pool, job);
	if (error == 0)
		return true;
	log_warn("history", "cannot start a thread to read the history: %s", strerror(-error));
	driver_free_past_job(job);
	return false;
}

static void answer_client(struct past_job *job)
{
	struct driver *driver = job->owner;

	if (job->replies.size > 0 && !driver_is_over(driver)) {
		driver_enter(driver);
		if (job->server_owner.is_proven)
			admit_owner(driver, job);
		replica_client_past_answered(driver->replica, job->asker.connection,
					     buf_bytes(&job->replies));
		driver_pump(driver);
	}
	driver_free_past_job(job);
}

bool driver_ask_past(struct driver *driver, const struct server_action *action,
		     const struct conn *conn)
{
	struct auth_ids ids = replica_client_ids(driver->replica, action->connection);
	struct past_job *job = driver_new_past_job(driver, &ids);
	const struct server *server = replica_clients_server(driver->replica);

	if (server && server_connection_may_erase(server, action->connection)) {
		job->reads_all = true;
		job->granted.rank = ZK_RIGHT_ADMIN;
	}
	buf_append(&job->requests, action->bytes.data, bytes_size(action->bytes));
	prepare_owner(driver, job, conn);
	job->asker.connection = action->connection;
	job->session_id = driver_session_of(driver, action->connection);
	job->done = answer_client;
	return driver_submit_past_job(driver, job);
}

void driver_forget_past(struct driver *driver, connection_id_t connection)
{
	struct past_pool *pool = driver->past->pool;
	struct past_job *job = pool ? past_pool_withdraw(pool, answer_client, connection) : NULL;

	if (job)
		driver_free_past_job(job);
}

void driver_poll_past(struct driver *driver)
{
	if (driver->past->pool)
		past_pool_poll(driver->past->pool);
}

void driver_close_past(struct driver *driver)
{
	past_pool_free(driver->past->pool);
	blob_unref(driver->past->erases);
	*driver->past = (struct driver_past){0};
}
