#include "src/zk/largest.h"

#include <string.h>

enum {
	REPLY_OVERHEAD_SIZE = 16 + 4 + 68, /* the header, a length or count, and a Stat */
	ROW_SIZE_MIN = 4 + 8 + 4,
	NEAR_PERCENT = 80,
	ELLIPSIS_SIZE = 3,
};

void zk_largest_add(struct zk_largest_table *table, struct bytes path, uint64_t size,
		    uint32_t child_count)
{
	bool is_cut = bytes_size(path) > ZK_LARGEST_PATH_SIZE_MAX;
	struct zk_largest_row *row;

	if (table->count == ZK_LARGEST_ROWS_MAX)
		return;
	row = &table->rows[table->count++];
	row->size = size;
	row->child_count = child_count;
	row->path_size = is_cut ? ZK_LARGEST_PATH_SIZE_MAX : bytes_size(path);
	if (row->path_size > 0)
		memcpy(row->path, path.data, row->path_size);
	if (is_cut)
		memset(row->path + row->path_size - ELLIPSIS_SIZE, '.', ELLIPSIS_SIZE);
}

enum zk_largest_risk zk_largest_risk(uint64_t size, uint64_t limit)
{
	if (size + REPLY_OVERHEAD_SIZE > limit)
		return ZK_LARGEST_EXCEEDS;
	return size >= limit * NEAR_PERCENT / 100 ? ZK_LARGEST_IS_NEAR : ZK_LARGEST_FITS;
}

const char *zk_largest_warning(enum zk_largest_kind kind, uint64_t size)
{
	static const char *const warnings[] = {
		[ZK_LARGEST_IS_NEAR] = "is near a client's default limit of 1 MiB (jute.maxbuffer)",
		[ZK_LARGEST_EXCEEDS] = "exceeds a client's default limit of 1 MiB (jute.maxbuffer)",
	};

	if (kind == ZK_LARGEST_SUBTREES)
		return NULL;
	return warnings[zk_largest_risk(size, ZK_LARGEST_DEFAULT_LIMIT)];
}

const char *zk_largest_title(enum zk_largest_kind kind)
{
	if (kind == ZK_LARGEST_SUBTREES)
		return "Subtrees with the most memory";
	return kind == ZK_LARGEST_VALUES ? "Largest values" : "Longest lists of children";
}

const char *zk_largest_noun(enum zk_largest_kind kind)
{
	return kind == ZK_LARGEST_VALUES ? "value" : "list of children";
}

struct bytes zk_largest_name(const struct zk_largest_row *row)
{
	return row->path_size > 0 ? bytes_of(row->path, row->path_size) : bytes_of_text("(hidden)");
}

void zk_largest_write(struct buf *out, const struct zk_largest *largest)
{
	jute_write_long(out, largest->zxid);
	for (size_t kind = 0; kind < ZK_LARGEST_KIND_COUNT; kind++) {
		const struct zk_largest_table *table = &largest->tables[kind];

		jute_write_int(out, (int32_t)table->count);
		for (size_t i = 0; i < table->count; i++) {
			const struct zk_largest_row *row = &table->rows[i];

			jute_write_buffer(out, bytes_of(row->path, row->path_size));
			jute_write_long(out, (int64_t)row->size);
			jute_write_int(out, (int32_t)row->child_count);
		}
	}
}

void zk_largest_read(struct jute_reader *reader, struct zk_largest *largest)
{
	largest->zxid = jute_read_long(reader);
	for (size_t kind = 0; kind < ZK_LARGEST_KIND_COUNT; kind++) {
		largest->tables[kind].count = 0;
		for (int32_t left = jute_read_count(reader, ROW_SIZE_MIN); left > 0; left--) {
			struct bytes path = jute_read_buffer(reader);
			uint64_t size = (uint64_t)jute_read_long(reader);

			zk_largest_add(&largest->tables[kind], path, size,
				       (uint32_t)jute_read_int(reader));
		}
	}
}
