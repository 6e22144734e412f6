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

/* The monotonic clock. Unlike the loop's time, it advances during a turn. */
static inline int64_t usec_monotonic(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now); /* it is always there */
	return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static inline msec_t msec_monotonic(void)
{
	return usec_monotonic() / 1000;
}

static inline msec_t msec_min(msec_t a, msec_t b)
{
	return a < b ? a : b;
}

static inline msec_t msec_max(msec_t a, msec_t b)
{
	return a > b ? a : b;
}

#endif
