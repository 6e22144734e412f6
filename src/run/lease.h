#ifndef RUN_LEASE_H
#define RUN_LEASE_H

#include "src/base/msec.h"

/*
 * The lease is the time for which the lock is certainly held, and gives the deadlines of a job.
 * They are fractions of the session timeout; with the default of 10 seconds:
 *
 *	|---------------------------|-----------|-------------|----|
 *	renewal       last start (3.3 s)    SIGTERM (2 s)  SIGKILL  end (0.5 s later)
 */

/* The mount has measured remaining_ms at some time between the question and the answer. */
struct lease_answer {
	msec_t asked_ms;
	msec_t answered_ms;
	msec_t remaining_ms;
	msec_t timeout_ms;
};

/* Zero is the state before the first answer, and without a lock. */
struct lease {
	msec_t end_ms;
	msec_t timeout_ms;
};

void lease_renew(struct lease *lease, const struct lease_answer *answer);
bool lease_allows_start(const struct lease_answer *answer);

/* These return RUN_NEVER without a lease. */
msec_t lease_term_ms(const struct lease *lease);
msec_t lease_kill_ms(const struct lease *lease);

/* The time between SIGTERM and SIGKILL when the lock is in danger. */
msec_t lease_emergency_ms(const struct lease *lease);

#endif
