#ifndef FS_INCIDENTS_H
#define FS_INCIDENTS_H

#include <stdint.h>

#include "src/base/msec.h"

/* What an operator asks about afterwards. Each incident is logged, and counted in .zkfs/status. */
struct incident {
	uint64_t count;
	msec_t last_ms; /* the wall clock */
};

struct incidents {
	struct incident expired;
	struct incident lock_lost;
	struct incident gave_up; /* by onexpire=fail */
	struct incident draft_saved;
	struct incident draft_lost; /* it could not be saved */
};

static inline void incident_count(struct incident *incident)
{
	incident->count++;
	incident->last_ms = msec_wall();
}

#endif
