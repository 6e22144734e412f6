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

static int replace_data(struct driver *driver, const char *path, struct error *ret_error)
{
	struct tree *saved = restored_grants_save(replica_tree(driver->replica));
	struct buf text;
	char *lines, *rest;
	int error;

	close_data(driver);
	buf_init(&text, SIZE_MAX);
	error = import_restore(driver->config, path, saved, &text, ret_error);
	lines = bytes_dup(buf_bytes(&text));
	for (char *at = lines, *line; !error && (line = strtok_r(at, "\n", &rest)); at = NULL)
		log_warn("node", "%s", line);
	free(lines);
	buf_release(&text);
	tree_free(saved);
	return error;
}

int driver_restore(struct driver *driver, const char *path, struct error *ret_error)
{
	msec_t began_ms = msec_monotonic();
	struct error why;
	int error;

	ASSERT(!config_is_ensemble(driver->config));
	if (driver->state != DRIVER_SERVING)
		return error_set(ret_error, -ESHUTDOWN, "this server is stopping");
	if (driver_is_repairing(driver))
		return error_set(ret_error, -EBUSY, "this server is repairing its data: try again");
	log_warn("node", "restoring a snapshot, which replaces this server's data");
	error = replace_data(driver, path, ret_error);
	if (open_data(driver, &why) < 0) {
		/* The store has the one or the other, and the next start will find it. */
		driver_fail(driver, "node", why.text);
		return error_set(ret_error, -EIO, "the data can't be opened again");
	}
	driver_pump(driver);
	metrics_observe(driver->metrics, METRIC_RESTORE_TIME, msec_monotonic() - began_ms);
	log_info("node", "continuing with %s data", error ? "its old" : "the snapshot's");
	driver_log_ports(driver);
	return error;
}
