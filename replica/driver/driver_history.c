#include "replica/driver/driver_history.h"

#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/stat.h>

#include "replica/store/store_repair.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/memory_limit.h"
#include "src/base/number.h"

enum { SHARE_INTERVAL_MS = 10 };

static void wake_loop(void *data)
{
	struct driver *driver = data;

	(void)!eventfd_write(driver->news_fd,
			     1); /* It cannot fail: the loop empties the counter. */
}

static bool owns_dir(void *data)
{
	const struct driver *driver = data;

	return store_has_directories(driver->store);
}

/* Old values are as private as present ones. */
static mode_t mode_of_store(const struct driver *driver)
{
	char *path = mem_printf("%s/state.db", driver->data_path);
	mode_t mode = S_IRUSR | S_IWUSR;
	struct stat status;

	if (stat(path, &status) == 0)
		mode |= status.st_mode & (S_IRGRP | S_IROTH);
	free(path);
	return mode;
}

struct undo_log *driver_open_undo_log(struct driver *driver)
{
	const struct config_history *config = &driver->config->history;
	const struct undo_log_options options = {
		.dir = driver->data_path,
		.mode = mode_of_store(driver),
		.retain_ms = config->retain_ms,
		.size_max = config->size_max > 0 ? (uint64_t)config->size_max : 0,
		.memory_size = memory_limit_of_process(driver->config->memory_mib_max),
		.notify = wake_loop,
		.owns_dir = owns_dir,
		.data = driver,
	};

	if (config->retain_ms == 0 || config->size_max == 0) {
		if (undo_log_remove_files(driver->data_path))
			log_info("history", "history is switched off, so its files were removed");
	} else if (!driver->undo_log) {
		driver->undo_log = undo_log_new(&options);
	}
	return driver->undo_log;
}

struct monitor_history driver_monitor_history(struct driver *driver)
{
	struct monitor_history history = {.is_on = driver->undo_log,
					  .retain_ms = driver->config->history.retain_ms};
	struct undo_log_span span = {0};
	bool has_span = undo_log_get_span(driver->undo_log, replica_tree(driver->replica), &span);

	history.is_truncated = span.origin == UNDO_LOG_FULL || span.origin == UNDO_LOG_NO_SPACE ||
			       span.origin == UNDO_LOG_LOST || span.origin == UNDO_LOG_OVERRUN;
	if (!has_span)
		return history;
	history.size = span.size;
	history.first_zxid = span.first_zxid;
	history.span_ms = number_max(msec_wall() - span.first_ms, 1);
	history.gap_count = span.gap_count;
	for (size_t i = 0; i < span.gap_count; i++)
		history.gap_ms += number_max(span.gaps[i].to_ms - span.gaps[i].from_ms, 0);
	return history;
}

void driver_share_history(struct driver *driver)
{
	struct monitor_history history;

	if (loop_now_ms(driver->loop) < driver->history_share_at_ms)
		return;
	driver->history_share_at_ms = loop_now_ms(driver->loop) + SHARE_INTERVAL_MS;
	history = driver_monitor_history(driver);
	replica_set_history(driver->replica, &(struct ensemble_history){
						     .span_ms = history.span_ms,
						     .retain_ms = history.retain_ms,
						     .first_zxid = history.first_zxid,
						     .gap_count = (int64_t)history.gap_count,
					     });
}

void driver_await_undo_log(zxid_t zxid, void *data)
{
	const struct driver *driver = data;

	undo_log_await_checkpoint(driver->undo_log, zxid);
}
