#include "replica/history/records.h"

#include <errno.h>
#include <stdlib.h>

#include "src/base/mem.h"

void history_records_init(struct history_records *records)
{
	*records = (struct history_records){0};
	buf_init(&records->bytes, INT32_MAX);
}

void history_records_release(struct history_records *records)
{
	buf_release(&records->bytes);
	free(records->entries);
}

static int parse_block(struct history_records *records, struct bytes block)
{
	for (size_t at = HISTORY_BLOCK_HEAD_SIZE; at < bytes_size(block);) {
		struct history_entry *entry;

		if (records->count == records->capacity)
			records->entries = mem_grow(records->entries, records->count,
						    &records->capacity, sizeof(*entry));
		entry = &records->entries[records->count];
		if (history_entry_read(block, at, entry) < 0)
			return -EBADMSG;
		records->count += history_entry_is_record(entry);
		at = entry->end;
	}
	return 0;
}

int history_records_parse(struct history_records *records)
{
	const struct buf *bytes = &records->bytes;
	struct history_block block;

	records->count = 0;
	for (size_t at = 0; at < bytes->size; at += bytes_size(block.bytes))
		if (history_block_read(bytes_of(bytes->data + at, bytes->size - at), &block) < 0 ||
		    !history_block_is_intact(&block) || parse_block(records, block.bytes) < 0)
			return -EBADMSG;
	return 0;
}
