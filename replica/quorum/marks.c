#include "replica/quorum/marks.h"

#include <string.h>

#include "src/base/assert.h"

enum { HEADER_SIZE = 32 };

/* FNV-1a, the same on every machine. */
static uint64_t hash_of(const uint8_t *at, size_t size)
{
	uint64_t hash = 0xcbf29ce484222325u;

	for (size_t i = 0; i < size; i++)
		hash = (hash ^ at[i]) * 0x100000001b3u;
	return hash;
}

struct mark mark_of(zxid_t zxid, const struct blob *txn)
{
	size_t size = txn->size < HEADER_SIZE ? txn->size : HEADER_SIZE;

	return (struct mark){.zxid = zxid, .hash = hash_of(txn->bytes, size)};
}

/* The oldest stays: it is the likeliest that another history has, too. */
void marks_evict(struct marks *marks)
{
	ASSERT(marks->count >= 2);
	marks->marks[marks->count - 2] = marks->marks[marks->count - 1];
	marks->count--;
}

void marks_add(struct marks *marks, const struct mark *mark)
{
	size_t i = 0;

	while (i < marks->count && marks->marks[i].zxid > mark->zxid)
		i++;
	if (i < marks->count && marks->marks[i].zxid == mark->zxid)
		return;
	if (marks->count == MARKS_MAX) {
		if (i >= MARKS_MAX - 1)
			return;
		marks_evict(marks);
	}
	memmove(&marks->marks[i + 1], &marks->marks[i], (marks->count - i) * sizeof(*mark));
	marks->marks[i] = *mark;
	marks->count++;
}

void marks_truncate(struct marks *marks, zxid_t zxid)
{
	size_t above = 0;

	while (above < marks->count && marks->marks[above].zxid > zxid)
		above++;
	marks->count -= above;
	memmove(marks->marks, marks->marks + above, marks->count * sizeof(*marks->marks));
}

const struct mark *marks_find(const struct marks *marks, zxid_t zxid)
{
	for (size_t i = 0; i < marks->count; i++)
		if (marks->marks[i].zxid == zxid)
			return &marks->marks[i];
	return NULL;
}

void marks_write(struct buf *buf, const struct marks *marks)
{
	jute_write_int(buf, (int32_t)marks->count);
	for (size_t i = 0; i < marks->count; i++) {
		jute_write_long(buf, marks->marks[i].zxid);
		jute_write_long(buf, (int64_t)marks->marks[i].hash);
	}
}

void marks_read(struct jute_reader *reader, struct marks *ret_marks)
{
	int32_t count = jute_read_count(reader, 16);

	ret_marks->count = 0;
	if (count < 0 || count > MARKS_MAX) {
		jute_fail(reader);
		return;
	}
	for (int32_t i = 0; i < count; i++) {
		struct mark mark = {.zxid = jute_read_long(reader)};

		mark.hash = (uint64_t)jute_read_long(reader);
		marks_add(ret_marks, &mark);
	}
}
