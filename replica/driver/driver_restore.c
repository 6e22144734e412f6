/* A standalone goes on with other data, as if it had been started anew with them. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/data/import.h"
#include "replica/data/restored_grants.h"
#include "replica/driver/driver_clients.h"
#include "replica/driver/driver_history.h"
#include "replica/driver/driver_listen.h"
#include "replica/driver/driver_open.h"
#include "replica/driver/driver_past.h"
#include "replica/driver/driver_repair.h"
#include "replica/driver/driver_store.h"
#include "replica/store/data_dir.h"
#include "replica/tree/granted.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"

/* What was answered is in the log, and the store finishes what was appended. */
static void close_data(struct driver *driver)
{
	driver_close_clients(driver);
	driver_unlisten(driver);
	data_dir_remove_address(driver->data_path);
	if (driver->ticked)
		store_uncork(driver->store);
	driver->ticked = false;
	undo_log_unload(driver->undo_log);
	driver_repeat_erases(driver);
	store_close(driver->store);
	replica_free(driver->replica);
	driver->store = NULL;
	driver->replica = NULL;
}

static int open_data(struct driver *driver, struct error *ret_error)
{
	int error = driver_open_store(driver, ret_error);

	if (!error)
		error = driver_listen(driver, ret_error);
	if (error)
		return error;
	loop_catch_up(driver->loop); /* it can have taken long */
	driver->disk->changed_ms = 0;
	driver->disk->pace = (struct pace){0};
	store_start(driver->store);
	replica_start(driver->replica, loop_now_ms(driver->loop), msec_wall());
	replica_set_intake(driver->replica, driver->disk->intake);
	return 0;
}

static struct zk_grants *load_grants(struct driver *driver)
{
	return granted_load_table(replica_tree(driver->replica), driver->config->initial_grants);
}

static void log_grants(struct driver *driver, const struct zk_grants *before)
{
	struct zk_grants *restored = load_grants(driver);
	struct buf text;
	char *lines, *rest;

	buf_init(&text, SIZE_MAX);
	restored_grants_describe(&text, before, before, restored);
	lines = bytes_dup(buf_bytes(&text));
	for (char *at = lines, *line; (line = strtok_r(at, "\n", &rest)); at = NULL)
		log_warn("node", "%s", line);
	free(lines);
	buf_release(&text);
	zk_grants_unref(restored);
}

int driver_restore(struct driver *driver, const char *path, struct error *ret_error)
{
	msec_t began_ms = msec_monotonic();
	struct zk_grants *before;
	struct error why;
	int error;

	ASSERT(!config_is_ensemble(driver->config));
	if (driver->state != DRIVER_SERVING)
		return error_set(ret_error, -ESHUTDOWN, "this server is stopping");
	if (driver_is_repairing(driver))
		return error_set(ret_error, -EBUSY, "this server is repairing its data: try again");
	log_warn("node", "restoring a snapshot, which replaces this server's data");
	before = load_grants(driver);
	close_data(driver);
	error = import_restore(driver->config, path, ret_error);
	if (open_data(driver, &why) < 0) {
		zk_grants_unref(before);
		/* The store has the one or the other, and the next start will find it. */
		driver_fail(driver, "node", why.text);
		return error_set(ret_error, -EIO, "the data can't be opened again");
	}
	if (!error)
		log_grants(driver, before);
	zk_grants_unref(before);
	driver_pump(driver);
	metrics_observe(driver->metrics, METRIC_RESTORE_TIME, msec_monotonic() - began_ms);
	log_info("node", "continuing with %s data", error ? "its old" : "the snapshot's");
	driver_log_ports(driver);
	return error;
}
