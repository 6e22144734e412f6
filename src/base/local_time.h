#ifndef BASE_LOCAL_TIME_H
#define BASE_LOCAL_TIME_H

#include <time.h>

#include "src/base/msec.h"

/*
 * The moment at which a clock in this process's time zone shows what a clock in UTC shows at
 * shown_ms. The result is not negative.
 */
static inline msec_t local_time_to_wall(msec_t shown_ms)
{
	time_t seconds = (time_t)(shown_ms / 1000);
	struct tm fields;

	if (!gmtime_r(&seconds, &fields))
		return shown_ms;
	fields.tm_isdst = -1;
	seconds = mktime(&fields);
	return seconds < 0 ? 0 : (msec_t)seconds * 1000 + shown_ms % 1000;
}

#endif
