#ifndef ZK_LOAD_H
#define ZK_LOAD_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/base/msec.h"
#include "src/zk/jute.h"

/*
 * A load report says who caused a server's requests during the last minute. A client asks for it
 * with a sync of ZK_LOAD_PATH, where no znode exists. Other servers answer that with the path
 * alone. A server with this extension appends the report, or answers NOAUTH:
 *
 *	report   int ZK_LOAD_MAGIC, int span_ms, and one table for each enum zk_load_kind
 *	table    int count, and so many rows
 *	row      buffer name, long reads, long writes, long read_size, long written_size
 *
 * The row with the empty name is the sum of everything that has no row of its own.
 * The largest znodes (zk/largest.h) may follow the report.
 */

#define ZK_LOAD_PATH "/zookeeper/load"

enum {
	ZK_LOAD_MAGIC = 0x7a6b6c31, /* "zkl1" */
	ZK_LOAD_ROWS_MAX = 128,
	ZK_LOAD_NAME_SIZE_MAX = 96,
};

enum zk_load_kind { ZK_LOAD_SUBTREES, ZK_LOAD_HOSTS, ZK_LOAD_SESSIONS, ZK_LOAD_KIND_COUNT };

struct load_counts {
	uint64_t reads;
	uint64_t writes;
	uint64_t read_size;    /* bytes of the replies to reads */
	uint64_t written_size; /* bytes of the requests that write */
};

void load_counts_add(struct load_counts *sum, const struct load_counts *more);

static inline uint64_t load_counts_requests(const struct load_counts *counts)
{
	return counts->reads + counts->writes;
}

/* The name is text of a client, and may hold any bytes. */
struct zk_load_row {
	char name[ZK_LOAD_NAME_SIZE_MAX];
	size_t name_size;
	struct load_counts counts;
};

/* The busiest rows, sorted by their requests in descending order. */
struct zk_load_table {
	struct zk_load_row rows[ZK_LOAD_ROWS_MAX];
	size_t count;
	struct load_counts others;
};

struct zk_load_report {
	msec_t span_ms; /* the time in which the requests were counted; more than 0 */
	struct zk_load_table tables[ZK_LOAD_KIND_COUNT];
};

/* "Subtree", "Client address" or "Session". */
const char *zk_load_kind_title(enum zk_load_kind kind);

/*
 * Give the name a row, if it is among the busiest. The counts of an empty name, and of a row that
 * does not fit any more, go to `others`. A long name is cut.
 */
void zk_load_table_insert(struct zk_load_table *table, struct bytes name,
			  const struct load_counts *counts);

void zk_load_report_write(struct buf *out, const struct zk_load_report *report);

/*
 * Add the report that the reader holds to `sum`, which may be zeroed or hold other servers'
 * reports. The counts are scaled to the span of the first report. A malformed report sets
 * reader->error.
 */
void zk_load_report_add(struct jute_reader *reader, struct zk_load_report *sum);

/* The count as a rate per second, in tenths, rounded up so that no request shows as 0. */
uint64_t zk_load_tenths_per_second(const struct zk_load_report *report, uint64_t count);

#endif
