#include "replica/driver/driver_impl.h"

#include <time.h>

#include "src/base/log.h"

msec_t driver_wall_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return (msec_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Nothing that was not durable has been answered, so going on is the only mistake left. */
void driver_fail(struct driver *driver, const char *area, const char *sentence)
{
	if (driver->state == DRIVER_FAILED)
		return;
	log_error(area, "%s", sentence);
	driver->state = DRIVER_FAILED;
	loop_stop(driver->loop);
}
