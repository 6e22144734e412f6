/* What a driver opens before it serves: its directories and its store. */
#include "replica/driver/driver_open.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/data/membership.h"
#include "replica/data/recovery.h"
#include "replica/data/takeover.h"
#include "replica/data/triage.h"
#include "replica/driver/driver_grants.h"
#include "replica/driver/driver_history.h"
#include "replica/driver/driver_listen.h"
#include "replica/driver/driver_store.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_replace.h"
#include "replica/store/store_scrub.h"
#include "src/base/mem.h"

static int make_directories(struct driver *driver, struct error *ret_error)
{
	const struct config *config = driver->config;
	int error = data_dir_make(config->data_dir);

	if (error < 0)
		return error_set(ret_error, error, "%s: dataDir: %s can't be created: %s",
				 config->file, config->data_dir, strerror(-error));
	error = data_dir_make(config->data_log_dir);
	if (error < 0)
		return error_set(ret_error, error, "%s: dataLogDir: %s can't be created: %s",
				 config->file, config->data_log_dir, strerror(-error));
	return 0;
}

/* Adds the address of the server that has the lock, the usual cause of the error, or a remedy. */
static int explain(const struct driver *driver, int error, struct error *ret_error)
{
	char *address = error == -EBUSY ? data_dir_read_address(driver->data_path) : NULL;

	if (address)
		error_set(ret_error, error, "%s; it serves at %s", ret_error->text, address);
	else if (error == -EROFS || error == -EACCES)
		error_set(ret_error, error,
			  "%s; zkfsd runs as user %u: check the owner of the files, which a start "
			  "as root changes",
			  ret_error->text, (unsigned)geteuid());
	else if (error == -EIO)
		error_set(ret_error, error,
			  "%s; check the permissions and the disk, and " STORE_DAMAGE_ADVICE,
			  ret_error->text);
	free(address);
	return store_advise(error, ret_error);
}

/*
 * The process that has the client port is the only server here: Apache's has let its data go, and
 * no other can begin to change it meanwhile.
 */
static int take_over(struct driver *driver, struct takeover *takeover, struct error *ret_error)
{
	int error = driver_listen(driver, ret_error);

	if (error == 0 && takeover_run(takeover, ret_error) < 0)
		error = -EBADMSG;
	/* The driver listens again once it can answer. */
	driver_unlisten(driver);
	free(driver->ports->address);
	driver->ports->address = NULL;
	uv_update_time(&driver->loop->uv); /* it can have taken long */
	return error;
}

static int look_at_apache_data(struct driver *driver, struct error *ret_error)
{
	struct takeover *takeover;
	bool is_due;
	int error = takeover_open(driver->config, &takeover, &is_due, ret_error);

	if (error && triage_run(driver->config, error, ret_error) == 0) {
		ret_error->text[0] = '\0';
		error = takeover_open(driver->config, &takeover, &is_due, ret_error);
	}
	if (error)
		return explain(driver, error, ret_error);
	if (is_due)
		error = take_over(driver, takeover, ret_error);
	else if (takeover_run(takeover, ret_error) < 0)
		error = -EBADMSG;
	takeover_free(takeover);
	return error;
}

static int load_store(struct driver *driver, struct error *ret_error)
{
	struct store_options options = {
		.data_dir = driver->config->data_dir,
		.log_dir = driver->config->data_log_dir,
		.myid = config_is_ensemble(driver->config) ? driver->config->myid : STORE_MYID_NONE,
		.gathers = true,
	};
	int error = store_open(&options, &driver_store_events, driver, &driver->store, ret_error);

	if (error < 0)
		return error;
	data_dir_remove_address(driver->data_path);
	error = recovery_run(driver->store, driver->config, driver->metrics,
			     driver_open_undo_log(driver), &driver->replica, ret_error);
	if (error < 0) {
		undo_log_unload(driver->undo_log);
		store_close(driver->store);
		driver->store = NULL;
	}
	return error;
}

void driver_follow_log_level(struct driver *driver)
{
	if (driver->replica) /* A failed restore leaves none. */
		replica_set_tracing(driver->replica, log_level() == LOG_LEVEL_DEBUG);
}

int driver_open_store(struct driver *driver, struct error *ret_error)
{
	int error = make_directories(driver, ret_error);

	if (error < 0)
		return error;
	ret_error->text[0] = '\0'; /* the readers of Apache's files look whether it is set */
	error = store_replace_resume(driver->config->data_dir, driver->config->data_log_dir,
				     ret_error);
	if (error == 0)
		error = membership_check(driver->config, ret_error);
	if (error < 0)
		return error;
	error = look_at_apache_data(driver, ret_error);
	if (error < 0)
		return error;
	error = load_store(driver, ret_error);
	if (error < 0 && triage_run(driver->config, error, ret_error) == 0)
		error = load_store(driver, ret_error);
	uv_update_time(&driver->loop->uv);
	if (error < 0)
		return explain(driver, error, ret_error);
	if (standing_traits(store_state(driver->store)->standing).may_be_old &&
	    config_is_ensemble(driver->config))
		membership_warn_of_move(driver->config);
	replica_set_metrics(driver->replica, driver->metrics);
	driver_begin_grants(driver);
	driver_follow_log_level(driver);
	driver->disk->written = store_state(driver->store)->tree_zxid;
	driver->disk->appended = 0;
	driver_begin_log(driver);
	store_scrub_start(driver->store, driver->config->data_check_interval_ms);
	driver_plan_history(driver, !config_is_ensemble(driver->config));
	return 0;
}
