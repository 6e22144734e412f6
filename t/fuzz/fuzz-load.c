#include "t/fuzz/fuzz.h"

#include <string.h>

#include "src/base/assert.h"
#include "src/zk/largest.h"
#include "src/zk/load.h"

/*
 * A server's load report, as zkcli reads it. Claim: whatever was read, also from a malformed
 * report, has a span, and is written as a report that can be read.
 */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct zk_load_report sum;
	static struct zk_largest largest;
	struct jute_reader reader;
	struct buf again;

	memset(&sum, 0, sizeof(sum));
	jute_reader_init(&reader, data, size, size);
	zk_load_report_add(&reader, &sum);
	if (sum.span_ms == 0) {
		ASSERT(reader.error);
		return 0;
	}
	zk_largest_read(&reader, &largest);
	buf_init(&again, SIZE_MAX);
	zk_load_report_write(&again, &sum);
	zk_largest_write(&again, &largest);
	jute_reader_init(&reader, again.data, again.size, again.size);
	zk_load_report_add(&reader, &sum);
	zk_largest_read(&reader, &largest);
	ASSERT(!reader.error);
	buf_release(&again);
	return 0;
}
