#include "replica/driver/driver_commit.h"

#include <errno.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "replica/driver/driver_peers.h"
#include "replica/driver/driver_store.h"
#include "replica/store/gather.h"

/* The turn is all that is needed: driver_commit sees that it is time. */
static void on_gather_due(uv_poll_t *gather, int status, int events)
{
	struct driver *driver = gather->data;
	uint64_t count;

	(void)!read(driver->gather->fd, &count, sizeof(count)); /* that it is over is all it says */
	driver->gather->due_us = INT64_MAX;
}

int driver_open_gather(struct driver *driver)
{
	int error;

	driver->gather->due_us = INT64_MAX;
	driver->gather->fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
	if (driver->gather->fd < 0)
		return -errno;
	error = uv_poll_init(&driver->loop->uv, &driver->gather->poll, driver->gather->fd);
	if (error < 0) {
		(void)close(driver->gather->fd);
		return error;
	}
	driver->gather->poll.data = driver;
	(void)uv_idle_init(&driver->loop->uv, &driver->gather->look); /* always 0 */
	driver->gather->look.data = driver;
	(void)uv_poll_start(&driver->gather->poll, UV_READABLE,
			    on_gather_due); /* fails while closing only */
	return 0;
}

void driver_close_gather(struct driver *driver, uv_close_cb on_closed)
{
	(void)uv_poll_stop(&driver->gather->poll); /* always 0 */
	(void)close(driver->gather->fd);
	uv_close((uv_handle_t *)&driver->gather->poll, on_closed);
	uv_close((uv_handle_t *)&driver->gather->look, on_closed);
}

static void set_gather_timer(struct driver *driver)
{
	int64_t due_us = store_gather_due_us(driver->store);
	struct itimerspec at = {.it_value = {0}};

	if (due_us == driver->gather->due_us)
		return;
	driver->gather->due_us = due_us;
	if (due_us != INT64_MAX) {
		at.it_value.tv_sec = due_us / 1000000;
		at.it_value.tv_nsec = due_us % 1000000 * 1000;
	}
	(void)timerfd_settime(driver->gather->fd, TFD_TIMER_ABSTIME, &at, NULL); /* at is valid */
}

/*
 * How many transactions may be committed on this thread: if nobody waits for anything but that.
 * A member of an ensemble has to take what comes next from the others.
 */
static size_t count_to_commit_here(const struct driver *driver)
{
	if (!config_is_ensemble(driver->config))
		return driver->disk->request_count == driver->disk->append_count ? GATHER_GROUP_MAX
										 : 0;
	return driver->disk->request_count <= driver->disk->append_count ? 1 : 0;
}

/* The turn after a commit on this thread, once the sockets were looked into. */
static void on_looked(uv_idle_t *look)
{
	struct driver *driver = look->data;

	(void)uv_idle_stop(look); /* always 0 */
	store_poll(driver->store);
}

void driver_commit(struct driver *driver)
{
	size_t count_max = count_to_commit_here(driver);

	/* What a leader proposes is written by the others while it writes it, too. */
	if (driver->peers->links && driver->disk->append_count == 1 && count_max > 0)
		peers_links_flush(driver->peers->links);
	/*
	 * What waits in the sockets was in flight, too, and belongs to the group that
	 * the next commit waits for. So it is read before this one is told; with an idle
	 * handle a turn doesn't block.
	 */
	if (store_commit(driver->store, count_max))
		(void)uv_idle_start(&driver->gather->look, on_looked); /* its callback is no NULL */
	set_gather_timer(driver);
}
