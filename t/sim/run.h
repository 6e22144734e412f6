#ifndef T_SIM_RUN_H
#define T_SIM_RUN_H

#include <stdint.h>

#include "t/sim/world/ensemble.h"

/*
 * One seed: an ensemble starts, works while things break, is repaired, and must then come to itself
 * in bounded time: a leader, all servers with it, and what its kind says.
 */
enum { SIM_RECOVERY_MS_MAX = 12000 };

/* How often a run has met what, in the order in which it was said first. */
enum { SIM_TALLY_MAX = 48 };
struct sim_tally {
	struct {
		const char *what; /* a literal */
		uint64_t count;
	} rows[SIM_TALLY_MAX];
	size_t row_count;
};
void sim_tally_add(struct sim_tally *tally, const char *what, uint64_t count);

struct sim_outcome {
	bool is_good;
	bool is_abandoned; /* by sim_end: it has shown no fault, but it has not run to its end */
	char failure[512];
	uint64_t trace_hash;
	int64_t virtual_ms;
	int64_t recovery_ms; /* from the repair until clients are served */
	struct sim_tally tally;
};

void sim_run(const struct sim_kind *kind, const struct sim_options *options,
	     struct sim_outcome *ret_outcome);

#endif
