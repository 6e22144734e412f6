#include "replica/driver/driver_transfer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "replica/admin/commands.h"
#include "replica/apache/apache_data.h"
#include "replica/data/snapshot_file.h"
#include "replica/driver/driver_open.h"
#include "replica/store/store_scrub.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/msec.h"
#include "src/base/thread.h"

struct transfer {
	struct driver *driver;
	atomic_bool is_restoring;
	/* Of the HTTP thread: when another upload may come. */
	atomic_llong restore_due_ms;
	atomic_uint limited_count; /* uploads that came too early, and were not counted yet */
	msec_t snapshot_due_ms;

	/* The one that is under way; NULL: none is. */
	struct http_exchange *exchange;
	enum { TRANSFER_WAITS, TRANSFER_READS_TREE, TRANSFER_CHECKS } state;
	zxid_t zxid; /* WAITS: the tree's database must have it; else the snapshot's */
	struct store_snapshot *snapshot;
	pthread_t thread;
	atomic_bool is_over; /* the thread's work, and the next are its results */
	int error;
	struct error why;
	int file;
};

/* ---- the thread ---- */

static bool is_streaming(const struct http_exchange *exchange)
{
	const char *text = admin_argument(&exchange->request, "streaming");

	return !text || strcasecmp(text, "true") == 0;
}

static void end_thread(struct transfer *transfer, int error)
{
	transfer->error = error;
	if (error && !transfer->why.text[0])
		(void)error_set(&transfer->why, error, "%s", strerror(-error));
	atomic_store(&transfer->is_over, true);
	/* The write can't fail: the loop empties the counter. */
	(void)!eventfd_write(transfer->driver->news_fd, 1);
}

static void *make_snapshot(void *data)
{
	struct transfer *transfer = data;
	const char *dir = transfer->driver->config->data_dir;
	int error = store_snapshot_zxid(transfer->snapshot, true, &transfer->zxid, &transfer->why);

	if (!error)
		error = snapshot_file_write(dir, transfer->snapshot, transfer->zxid,
					    &transfer->file, &transfer->why);
	if (!error && !is_streaming(transfer->exchange))
		error = snapshot_file_keep(dir, transfer->file, transfer->zxid);
	end_thread(transfer, error);
	return NULL;
}

static char *name_of(int fd)
{
	return mem_printf("/proc/self/fd/%d", fd);
}

static void *check_upload(void *data)
{
	struct transfer *transfer = data;
	char *name = name_of(transfer->exchange->upload);

	end_thread(transfer, apache_data_check_snapshot(name, &transfer->zxid, &transfer->why));
	free(name);
	return NULL;
}

static bool start_thread(struct transfer *transfer, void *(*run)(void *data))
{
	transfer->error = 0;
	transfer->why = (struct error){0};
	atomic_store(&transfer->is_over, false);
	return thread_start(&transfer->thread, run, transfer) == 0;
}

/* ---- answers ---- */

static bool refuse(struct http_exchange *exchange, const char *command, int status,
		   const char *error)
{
	buf_reset(&exchange->answer.body);
	command_refuse(command, status, error, &exchange->answer);
	return true;
}

static void add_headers(const struct transfer *transfer)
{
	struct admin_answer *answer = &transfer->exchange->answer;

	admin_print_header(answer, "last_zxid", "0x%" PRIx64, (uint64_t)transfer->zxid);
	admin_print_header(answer, "snapshot_size", "%" PRIu64,
			   (uint64_t)lseek(transfer->file, 0, SEEK_END));
}

/* ---- snapshot ---- */

static void finish_snapshot(struct transfer *transfer)
{
	struct http_exchange *exchange = transfer->exchange;
	int error = transfer->error;

	store_close_snapshot(transfer->snapshot);
	transfer->snapshot = NULL;
	if (error == -EBADMSG)
		store_scrub_hurry(transfer->driver->store);
	if (error) {
		metrics_count(transfer->driver->metrics, METRIC_SNAPSHOT_ERRORS, 1);
		log_warn("http", "the snapshot can't be created: %s", transfer->why.text);
		refuse(exchange, "snapshot", 500, "The snapshot can't be created");
	} else if (is_streaming(exchange)) {
		add_headers(transfer);
		exchange->answer.type = "application/octet-stream";
		exchange->file = transfer->file;
		transfer->file = -1;
	} else {
		add_headers(transfer);
		refuse(exchange, "snapshot", 200, NULL);
	}
	if (transfer->file >= 0)
		(void)close(transfer->file); /* it is copied, or no good */
	transfer->file = -1;
}

/* Once the tree's database has all that was answered before. False: not yet. */
static bool begin_to_read(struct transfer *transfer)
{
	struct driver *driver = transfer->driver;

	if (store_state(driver->store)->tree_zxid < transfer->zxid)
		return false;
	transfer->file = -1;
	transfer->state = TRANSFER_READS_TREE;
	transfer->error = store_open_snapshot(driver->store, &transfer->snapshot, &transfer->why);
	if (!transfer->error && start_thread(transfer, make_snapshot))
		return false;
	if (!transfer->error)
		transfer->error =
			error_set(&transfer->why, -EAGAIN, "there is no thread to read it");
	finish_snapshot(transfer);
	return true;
}

static bool answer_snapshot(struct transfer *transfer, struct http_exchange *exchange)
{
	const struct config_http *config = &transfer->driver->config->http;
	struct tree *tree = replica_tree(transfer->driver->replica);

	if (!config->gives_snapshots)
		return refuse(exchange, "snapshot", 503,
			      "Snapshots are switched off (admin.snapshot.enabled)");
	if (!tree || !replica_is_serving(transfer->driver->replica))
		return refuse(exchange, "snapshot", 200,
			      "This ZooKeeper instance is not currently serving requests");
	if (transfer->exchange || msec_monotonic() < transfer->snapshot_due_ms) {
		metrics_count(transfer->driver->metrics, METRIC_SNAPSHOTS_LIMITED, 1);
		http_report_limit(exchange, LIMIT_HTTP_TRANSFER_RATE,
				  (uint64_t)config->snapshot_interval_ms);
		return refuse(exchange, "snapshot", 429,
			      "The last snapshot was created less than "
			      "admin.rateLimiterIntervalInMS ago");
	}
	transfer->snapshot_due_ms = msec_monotonic() + config->snapshot_interval_ms;
	transfer->exchange = exchange;
	transfer->state = TRANSFER_WAITS;
	transfer->zxid = tree_zxid(tree);
	/* The next turn looks whether it is there already. */
	(void)!eventfd_write(transfer->driver->news_fd, 1);
	return false;
}

/* ---- restore ---- */

static const char *find_obstacle(struct transfer *transfer, struct http_exchange *exchange,
				 int *ret_status)
{
	const struct config *config = transfer->driver->config;
	long long now = msec_monotonic();

	*ret_status = 503;
	if (!config->http.takes_snapshots)
		return "Restoring is switched off (admin.restore.enabled)";
	*ret_status = 409;
	if (config_is_ensemble(config))
		return "A member of an ensemble can't be restored over HTTP: use zkfsd --restore "
		       "(zkfsd-operations(7))";
	*ret_status = 429;
	if (now < atomic_load(&transfer->restore_due_ms)) {
		atomic_fetch_add(&transfer->limited_count, 1);
		http_report_limit(exchange, LIMIT_HTTP_TRANSFER_RATE,
				  (uint64_t)config->http.snapshot_interval_ms);
		return "The last restore was less than admin.rateLimiterIntervalInMS ago";
	}
	atomic_store(&transfer->restore_due_ms, now + config->http.snapshot_interval_ms);
	return NULL;
}

bool transfer_begin(struct transfer *transfer, struct http_exchange *exchange)
{
	const struct command *command = command_find("restore");
	const char *obstacle;
	struct error why;
	int status = command_check(command, &exchange->request, &why);

	if (status != 200)
		return refuse(exchange, "restore", status, why.text);
	obstacle = find_obstacle(transfer, exchange, &status);
	if (obstacle)
		return refuse(exchange, "restore", status, obstacle);
	exchange->upload = snapshot_file_make(transfer->driver->config->data_dir);
	exchange->upload_size_max = snapshot_file_room(transfer->driver->config->data_dir);
	if (exchange->upload < 0)
		return refuse(exchange, "restore", 500,
			      "No temporary file can be created for the snapshot");
	return false;
}

static bool answer_restore(struct transfer *transfer, struct http_exchange *exchange)
{
	if (transfer->exchange)
		return refuse(exchange, "restore", 429, "Another snapshot is in progress");
	transfer->exchange = exchange;
	transfer->state = TRANSFER_CHECKS;
	if (start_thread(transfer, check_upload))
		return false;
	transfer->exchange = NULL;
	return refuse(exchange, "restore", 500, "No thread can be started to check the snapshot");
}

static void finish_restore(struct transfer *transfer)
{
	struct http_exchange *exchange = transfer->exchange;
	struct driver *driver = transfer->driver;
	struct json json;
	char *name = name_of(exchange->upload);

	if (!transfer->error) {
		atomic_store(&transfer->is_restoring, true);
		transfer->error = driver_restore(driver, name, &transfer->why);
		atomic_store(&transfer->is_restoring, false);
	}
	free(name);
	if (transfer->error) {
		metrics_count(driver->metrics, METRIC_RESTORE_ERRORS, 1);
		log_warn("http", "a restore was refused: %s", transfer->why.text);
		refuse(exchange, "restore", transfer->error == -EBADMSG ? 400 : 500,
		       transfer->why.text);
		return;
	}
	exchange->answer.type = "application/json";
	json_begin(&json, &exchange->answer.body);
	json_int(&json, "last_zxid", transfer->zxid);
	json_text(&json, "command", "restore");
	json_null(&json, "error");
	json_end(&json);
}

/* ---- life ---- */

struct transfer *transfer_new(struct driver *driver)
{
	struct transfer *transfer = mem_zalloc(sizeof(*transfer));

	transfer->driver = driver;
	transfer->file = -1;
	return transfer;
}

bool transfer_answer(struct transfer *transfer, const char *command, struct http_exchange *exchange)
{
	return strcmp(command, "restore") == 0 ? answer_restore(transfer, exchange)
					       : answer_snapshot(transfer, exchange);
}

static bool is_done(struct transfer *transfer)
{
	if (transfer->state == TRANSFER_WAITS)
		return begin_to_read(transfer);
	if (!atomic_load(&transfer->is_over))
		return false;
	(void)pthread_join(transfer->thread, NULL); /* it is there */
	if (transfer->state == TRANSFER_READS_TREE)
		finish_snapshot(transfer);
	else
		finish_restore(transfer);
	return true;
}

void transfer_update(struct transfer *transfer, struct http *http)
{
	struct http_exchange *exchange = transfer->exchange;

	metrics_count(transfer->driver->metrics, METRIC_RESTORES_LIMITED,
		      atomic_exchange(&transfer->limited_count, 0));
	if (!exchange || !is_done(transfer))
		return;
	transfer->exchange = NULL;
	http_finish(http, exchange);
}

void transfer_stop(struct transfer *transfer, struct http *http)
{
	struct http_exchange *exchange = transfer->exchange;

	if (!exchange)
		return;
	if (transfer->state == TRANSFER_READS_TREE)
		store_cancel_snapshot(transfer->snapshot);
	if (transfer->state != TRANSFER_WAITS)
		(void)pthread_join(transfer->thread, NULL); /* it is there */
	store_close_snapshot(transfer->snapshot);
	if (transfer->file >= 0)
		(void)close(transfer->file); /* nobody wants it any more */
	refuse(exchange, transfer->state == TRANSFER_CHECKS ? "restore" : "snapshot", 503,
	       "This server is stopping");
	transfer->exchange = NULL;
	http_finish(http, exchange);
}

void transfer_free(struct transfer *transfer)
{
	free(transfer);
}

bool transfer_awaits_tree(const struct transfer *transfer)
{
	return transfer->exchange && transfer->state == TRANSFER_WAITS;
}

bool transfer_is_restoring(const struct transfer *transfer)
{
	return atomic_load(&transfer->is_restoring);
}
