#ifndef T_UNIT_TURN_H
#define T_UNIT_TURN_H

#include <uv.h>

/*
 * Turn a loop until the condition holds. turn(f, begin_ms) is of who includes this: it turns the
 * loop once, and fails the test if it was begun too long ago.
 */
#define turn_until(f, condition)                                                                   \
	do {                                                                                       \
		uint64_t begin_ms_ = uv_hrtime() / 1000000;                                        \
		while (!(condition))                                                               \
			turn(f, begin_ms_);                                                        \
	} while (0)

#endif
