#ifndef BASE_MSEC_H
#define BASE_MSEC_H

#include <stdint.h>
#include <time.h>

/* Milliseconds: a wall clock where a record says so, else a monotonic one. */
typedef int64_t msec_t;

/* The wall clock. */
static inline msec_t msec_wall(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_REALTIME, &now); /* it is always there */
	return (msec_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

#endif
