#include "replica/driver/driver_commit.h"

#include <errno.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "replica/driver/driver_peers.h"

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
	(void)uv_poll_start(&driver->gather->poll, UV_READABLE,
			    on_gather_due); /* fails while closing only */
	return 0;
}

void driver_close_gather(struct driver *driver, uv_close_cb on_closed)
{
	(void)uv_poll_stop(&driver->gather->poll); /* always 0 */
	(void)close(driver->gather->fd);
	uv_close((uv_handle_t *)&driver->gather->poll, on_closed);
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

void driver_commit(struct driver *driver)
{
	/* Proposals leave first, because the log worker may preempt this thread. */
	if (driver->peers->links)
		peers_links_flush(driver->peers->links);
	store_uncork(driver->store);
	set_gather_timer(driver);
}
