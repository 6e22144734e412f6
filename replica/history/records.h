#ifndef REPLICA_HISTORY_RECORDS_H
#define REPLICA_HISTORY_RECORDS_H

#include "replica/history/file.h"

/* An extent of a file in memory: checked, and split into its records. */
struct history_records {
	struct buf bytes;
	struct history_entry *entries;
	size_t count;
	size_t capacity;
};

void history_records_init(struct history_records *records);
void history_records_release(struct history_records *records);

/* Check and split what is in records->bytes. 0 or -EBADMSG. */
int history_records_parse(struct history_records *records);

#endif
