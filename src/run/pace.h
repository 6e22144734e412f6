#ifndef RUN_PACE_H
#define RUN_PACE_H

#include "src/run/run.h"

/* When zkrun watch runs its command, with --settle and --retry. These functions are pure. */
struct pace {
	bool has_change; /* that no run has followed yet */
	uint64_t state;  /* identifies the state after that change */
	msec_t first_change_ms;
	msec_t last_change_ms;
	msec_t retry_ms; /* 0: the last run needs no repetition */
};

/* Endless changes delay a run by this many times --settle. */
enum { PACE_SETTLE_FACTOR_MAX = 5 };

/* The path is in a state that the last run has not seen. */
void pace_note_change(struct pace *pace, uint64_t state, msec_t now_ms);
void pace_note_run(struct pace *pace, const struct run_options *options, int status, msec_t now_ms);
/* Returns the time of the next run, or RUN_NEVER. */
msec_t pace_next_run_ms(const struct pace *pace, const struct run_options *options);

#endif
