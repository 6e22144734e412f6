#include "src/run/lease.h"

#include "src/run/run.h"

/* Each share is a divisor of the session timeout. */
enum { START_SHARE = 3, TERM_SHARE = 5, KILL_SHARE = 20 };
enum { DEFAULT_TIMEOUT_MS = 10000 };

/*
 * The answer of a mount that was paused gives a wide range for the end. The earlier lease narrows
 * it, so that the pause is not subtracted twice.
 */
void lease_renew(struct lease *lease, const struct lease_answer *answer)
{
	msec_t earliest_ms = answer->asked_ms + answer->remaining_ms;
	msec_t latest_ms = answer->answered_ms + answer->remaining_ms;

	lease->end_ms = msec_max(earliest_ms, msec_min(lease->end_ms, latest_ms));
	lease->timeout_ms = answer->timeout_ms;
}

bool lease_allows_start(const struct lease_answer *answer)
{
	return answer->asked_ms + answer->remaining_ms - answer->answered_ms >
	       answer->timeout_ms / START_SHARE;
}

msec_t lease_term_ms(const struct lease *lease)
{
	return lease->timeout_ms ? lease->end_ms - lease->timeout_ms / TERM_SHARE : RUN_NEVER;
}

msec_t lease_kill_ms(const struct lease *lease)
{
	return lease->timeout_ms ? lease->end_ms - lease->timeout_ms / KILL_SHARE : RUN_NEVER;
}

msec_t lease_emergency_ms(const struct lease *lease)
{
	msec_t timeout_ms = lease->timeout_ms ? lease->timeout_ms : DEFAULT_TIMEOUT_MS;

	return timeout_ms / TERM_SHARE - timeout_ms / KILL_SHARE;
}
