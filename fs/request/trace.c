#include "fs/request/trace.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/msec.h"

/* Long paths are cut, so that the result fits into the line. */
enum { TEXT_SIZE_MAX = LOG_SENTENCE_SIZE_MAX - 100 };

struct trace {
	char *text;
	int64_t begun_us;
	bool waits;
};

struct trace *trace_new(struct bytes text)
{
	struct trace *trace = mem_alloc(sizeof(*trace));

	if (text.size > TEXT_SIZE_MAX)
		text.size = TEXT_SIZE_MAX;
	*trace = (struct trace){.text = bytes_dup(text), .begun_us = usec_monotonic()};
	return trace;
}

void trace_waits(struct trace *trace)
{
	if (!trace || trace->waits)
		return;
	trace->waits = true;
	log_debug("fuse", "%s: waits", trace->text);
}

void trace_end(struct trace **trace, int error)
{
	struct trace *ended = *trace;

	if (!ended)
		return;
	*trace = NULL;
	log_debug("fuse", "%s: %s (%" PRId64 " us)", ended->text, error ? strerror(error) : "ok",
		  usec_monotonic() - ended->begun_us);
	free(ended->text);
	free(ended);
}
