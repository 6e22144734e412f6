#include "fs/base/value.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

struct value *value_new(struct bytes data, const struct zk_stat *stat)
{
	size_t size = bytes_size(data);
	struct value *value = mem_alloc(sizeof(*value) + size);

	*value = (struct value){
		.reference_count = 1,
		.czxid = stat->czxid,
		.mzxid = stat->mzxid,
		.version = stat->version,
		.aversion = stat->aversion,
		.mtime = stat->mtime,
		.is_null = bytes_is_null(data),
		.size = size,
	};
	if (size > 0)
		memcpy(value->data, data.data, size);
	return value;
}

struct value *value_hold(struct value *value)
{
	value->reference_count++;
	return value;
}

void value_drop(struct value *value)
{
	if (!value)
		return;
	ASSERT(value->reference_count > 0);
	if (--value->reference_count == 0)
		free(value);
}

void value_keep_open(struct value **slot, struct value *value, size_t *open_size)
{
	struct value *old = *slot;

	if (value && value_hold(value)->open_count++ == 0)
		*open_size += value->size;
	if (old && --old->open_count == 0)
		*open_size -= old->size;
	value_drop(old);
	*slot = value;
}

struct bytes value_data(const struct value *value)
{
	return value->is_null ? BYTES_NULL : bytes_of(value->data, value->size);
}

struct zk_stat value_stat(const struct value *value)
{
	return (struct zk_stat){
		.czxid = value->czxid,
		.mzxid = value->mzxid,
		.mtime = value->mtime,
		.version = value->version,
		.aversion = value->aversion,
		.data_length = (int32_t)value->size,
	};
}
