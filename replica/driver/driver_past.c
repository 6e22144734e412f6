#include "replica/driver/driver_past.h"

#include <stdlib.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

/* ---- erases ---- */

static struct blob *report_erases(struct history *history, const struct znode *top)
{
	const struct znode *erase = NULL;
	struct blob *erases;
	struct buf list;

	buf_init(&list, SIZE_MAX);
	while ((erase = znode_next_child(top, erase))) {
		struct bytes path = znode_data(erase);

		if (bytes_size(path) == 0 || !zk_path_is_valid(path))
			continue;
		history_erase(history, path, erase->czxid);
		jute_write_long(&list, erase->czxid);
		jute_write_ustring(&list, path);
	}
	erases = blob_new(buf_bytes(&list));
	buf_release(&list);
	return erases;
}

void driver_follow_erases(struct driver *driver)
{
	const struct tree *tree = driver->history ? replica_tree(driver->replica) : NULL;
	const struct znode *top = tree ? tree_find(tree, bytes_of_text(ZK_PAST_ERASED_PATH)) : NULL;
	struct znode_stat stat = top ? znode_stored_stat(top) : (struct znode_stat){0};
	struct driver_past *past = driver->past;

	if (!tree || (stat.czxid == past->erases_czxid && stat.pzxid == past->erases_pzxid))
		return;
	past->erases_czxid = stat.czxid;
	past->erases_pzxid = stat.pzxid;
	blob_unref(past->erases);
	past->erases = top ? report_erases(driver->history, top) : NULL;
}

void driver_repeat_erases(struct driver *driver)
{
	driver->past->erases_czxid = -1;
}

/* ---- jobs ---- */

struct past_job *driver_new_past_job(struct driver *driver, const struct auth_ids *ids)
{
	const struct config *config = driver->config;
	const struct tree *tree = replica_tree(driver->replica);
	const struct server *server = replica_server(driver->replica);
	struct past_job *job = mem_alloc(sizeof(*job));

	driver_follow_erases(driver);
	*job = (struct past_job){
		.auth = {.count = ids->count},
		.rules = &config->auth,
		.reads_all = config->skip_acl || auth_is_super(ids),
		.sees_authors = config->history.shows_authors || auth_is_super(ids),
		.has_extended_types = config->extended_types,
		.is_cut_off = !replica_is_serving(driver->replica) ||
			      replica_is_read_only(driver->replica),
		.tree_zxid = tree ? tree_zxid(tree) : 0,
		.erases = blob_ref(driver->past->erases),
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
		driver->past->pool = past_pool_new(driver->history, driver->news_fd);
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

bool driver_ask_past(struct driver *driver, const struct server_action *action)
{
	struct auth_ids ids = replica_client_ids(driver->replica, action->connection);
	struct past_job *job = driver_new_past_job(driver, &ids);

	buf_append(&job->requests, action->bytes.data, bytes_size(action->bytes));
	job->asker.connection = action->connection;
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
