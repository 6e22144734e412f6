#ifndef FS_VALUE_H
#define FS_VALUE_H

#include "src/zk/record.h"

/* A value is immutable and shared: the cache and open handles hold references. */
struct value {
	unsigned reference_count;
	unsigned open_count; /* the references of open files */
	zxid_t czxid;        /* the znode that it belongs to */
	zxid_t mzxid;
	int32_t version;
	int32_t aversion;
	msec_t mtime;
	bool is_null;
	size_t size;
	uint8_t data[];
};

struct value *value_new(struct bytes data, const struct zk_stat *stat);
struct value *value_hold(struct value *value);
void value_drop(struct value *value); /* NULL is fine */
/*
 * Make *slot, a reference of an open file, refer to value, which may be NULL. *open_size counts
 * each value once, for as long as it has such references.
 */
void value_keep_open(struct value **slot, struct value *value, size_t *open_size);
struct bytes value_data(const struct value *value);
/* The fields of the Stat that the value knows; the others are 0. */
struct zk_stat value_stat(const struct value *value);

#endif
