#include "replica/driver/driver_past.h"

#include <stdlib.h>
#include <unistd.h>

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

/* The parts of the batch's first request if that is a ZK_PAST_RESOLVE, or 0. */
static int32_t resolve_parts_of(struct bytes batch)
{
	struct zk_path_watch_request request;
	struct zk_past_question question;
	struct jute_reader reader;
	struct bytes body;

	jute_reader_init(&reader, batch.data, bytes_size(batch), bytes_size(batch));
	(void)jute_read_int(&reader); /* the opcode */
	body = jute_read_buffer(&reader);
	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	zk_path_watch_request_read(&reader, &request);
	if (!bytes_equal_text(request.path, ZK_PAST_PATH))
		return 0;
	zk_past_question_read(&reader, &question);
	return !reader.error && question.kind == ZK_PAST_RESOLVE ? question.parts : 0;
}

/* These two users can change the data directory anyway. */
static bool is_owner(const struct conn *conn)
{
	uid_t user;

	return conn && conn_peer_user(conn, &user) == 0 && (user == 0 || user == geteuid());
}

static void let_owner_erase(struct driver *driver, const struct server_action *action,
			    const struct conn *conn)
{
	int32_t parts = driver->config->mount.is_embedded ? resolve_parts_of(action->bytes) : 0;
	struct server *server = replica_clients_server(driver->replica);

	if (server && (parts == ZK_ERASE_BEGIN || parts == ZK_ERASE_END))
		server_connection_set_super(server, action->connection,
					    parts == ZK_ERASE_BEGIN && is_owner(conn));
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

	let_owner_erase(driver, action, conn);
	buf_append(&job->requests, action->bytes.data, bytes_size(action->bytes));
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
