#include "src/zk/load.h"

#include <errno.h>
#include <string.h>

enum { ROW_SIZE_MIN = 4 + 4 * 8, SPAN_MAX_MS = 60 * 1000 };

void load_counts_add(struct load_counts *sum, const struct load_counts *more)
{
	sum->reads += more->reads;
	sum->writes += more->writes;
	sum->read_size += more->read_size;
	sum->written_size += more->written_size;
}

const char *zk_load_kind_title(enum zk_load_kind kind)
{
	static const char *const titles[ZK_LOAD_KIND_COUNT] = {
		[ZK_LOAD_SUBTREES] = "Subtree",
		[ZK_LOAD_HOSTS] = "Client address",
		[ZK_LOAD_SESSIONS] = "Session",
	};

	return titles[kind];
}

uint64_t zk_load_tenths_per_second(const struct zk_load_report *report, uint64_t count)
{
	uint64_t span_ms = (uint64_t)report->span_ms;

	return (count * 10000 + span_ms - 1) / span_ms;
}

/* ---- tables ---- */

void zk_load_table_insert(struct zk_load_table *table, struct bytes name,
			  const struct load_counts *counts)
{
	uint64_t requests = load_counts_requests(counts);
	size_t size = bytes_size(name);
	size_t at = table->count;

	if (requests == 0)
		return;
	while (at > 0 && load_counts_requests(&table->rows[at - 1].counts) < requests)
		at--;
	if (size == 0 || at == ZK_LOAD_ROWS_MAX) {
		load_counts_add(&table->others, counts);
		return;
	}
	if (table->count == ZK_LOAD_ROWS_MAX)
		load_counts_add(&table->others, &table->rows[--table->count].counts);
	memmove(&table->rows[at + 1], &table->rows[at],
		(table->count++ - at) * sizeof(*table->rows));
	table->rows[at].counts = *counts;
	table->rows[at].name_size = size < ZK_LOAD_NAME_SIZE_MAX ? size : ZK_LOAD_NAME_SIZE_MAX;
	memcpy(table->rows[at].name, name.data, table->rows[at].name_size);
}

/* As zk_load_table_insert, for a name that may have a row already. */
static void merge(struct zk_load_table *table, struct bytes name, struct load_counts counts)
{
	for (size_t at = 0; at < table->count; at++) {
		struct zk_load_row *row = &table->rows[at];

		if (!bytes_equal(bytes_of(row->name, row->name_size), name))
			continue;
		load_counts_add(&counts, &row->counts);
		memmove(row, row + 1, (--table->count - at) * sizeof(*row));
		break;
	}
	zk_load_table_insert(table, name, &counts);
}

/* ---- on the wire ---- */

static void write_row(struct buf *out, struct bytes name, const struct load_counts *counts)
{
	jute_write_buffer(out, name);
	jute_write_long(out, (int64_t)counts->reads);
	jute_write_long(out, (int64_t)counts->writes);
	jute_write_long(out, (int64_t)counts->read_size);
	jute_write_long(out, (int64_t)counts->written_size);
}

void zk_load_report_write(struct buf *out, const struct zk_load_report *report)
{
	jute_write_int(out, ZK_LOAD_MAGIC);
	jute_write_int(out, (int32_t)report->span_ms);
	for (size_t kind = 0; kind < ZK_LOAD_KIND_COUNT; kind++) {
		const struct zk_load_table *table = &report->tables[kind];

		jute_write_int(out, (int32_t)table->count + 1);
		for (const struct zk_load_row *row = table->rows; row < table->rows + table->count;
		     row++)
			write_row(out, bytes_of(row->name, row->name_size), &row->counts);
		write_row(out, bytes_of("", 0), &table->others);
	}
}

static uint64_t read_scaled(struct jute_reader *reader, msec_t from_ms, msec_t to_ms)
{
	uint64_t count = (uint64_t)jute_read_long(reader);

	return (count * (uint64_t)to_ms + (uint64_t)from_ms - 1) / (uint64_t)from_ms;
}

void zk_load_report_add(struct jute_reader *reader, struct zk_load_report *sum)
{
	int32_t magic = jute_read_int(reader);
	msec_t span_ms = jute_read_int(reader);

	if (magic != ZK_LOAD_MAGIC || span_ms <= 0 || span_ms > SPAN_MAX_MS) {
		reader->error = -EBADMSG;
		return;
	}
	if (sum->span_ms == 0)
		sum->span_ms = span_ms;
	for (size_t kind = 0; kind < ZK_LOAD_KIND_COUNT; kind++) {
		for (int32_t left = jute_read_count(reader, ROW_SIZE_MIN); left > 0; left--) {
			struct bytes name = jute_read_buffer(reader);
			struct load_counts counts;

			counts.reads = read_scaled(reader, span_ms, sum->span_ms);
			counts.writes = read_scaled(reader, span_ms, sum->span_ms);
			counts.read_size = read_scaled(reader, span_ms, sum->span_ms);
			counts.written_size = read_scaled(reader, span_ms, sum->span_ms);
			if (reader->error)
				return;
			merge(&sum->tables[kind], name, counts);
		}
	}
}
