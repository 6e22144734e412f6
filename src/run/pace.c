#include "src/run/pace.h"

void pace_note_change(struct pace *pace, uint64_t state, msec_t now_ms)
{
	if (!pace->has_change)
		pace->first_change_ms = now_ms;
	if (!pace->has_change || state != pace->state)
		pace->last_change_ms = now_ms;
	pace->has_change = true;
	pace->state = state;
}

void pace_note_run(struct pace *pace, const struct run_options *options, int status, msec_t now_ms)
{
	*pace = (struct pace){0};
	if (status != 0 && options->retry_ms > 0)
		pace->retry_ms = now_ms + options->retry_ms;
}

/* A repetition waits for the quiet period too, or it would see a half-finished change. */
msec_t pace_next_run_ms(const struct pace *pace, const struct run_options *options)
{
	if (!pace->has_change)
		return pace->retry_ms ? pace->retry_ms : RUN_NEVER;
	return msec_min(pace->last_change_ms + options->settle_ms,
			pace->first_change_ms + PACE_SETTLE_FACTOR_MAX * options->settle_ms);
}
