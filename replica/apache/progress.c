#include "replica/apache/progress.h"

#include "src/base/log.h"
#include "src/base/msec.h"

enum { INTERVAL_MS = 1000, LOOK_INTERVAL = 1024 };

void progress_begin(struct progress *progress, const char *verb, const char *things)
{
	*progress = (struct progress){
		.verb = verb,
		.things = things,
		.look_count = LOOK_INTERVAL,
		.due_ms = msec_monotonic() + INTERVAL_MS,
	};
}

void progress_add(struct progress *progress)
{
	int64_t ms;

	if (++progress->count < progress->look_count)
		return;
	progress->look_count += LOOK_INTERVAL;
	ms = msec_monotonic();
	if (ms < progress->due_ms)
		return;
	progress->due_ms = ms + INTERVAL_MS;
	log_info("takeover", "has %s %zu %s", progress->verb, progress->count, progress->things);
}
