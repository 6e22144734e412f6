#include "src/base/blob.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

struct blob *blob_alloc(size_t size)
{
	struct blob *blob;

	ASSERT(size <= INT32_MAX);
	blob = mem_alloc(sizeof(*blob) + size);
	*blob = (struct blob){.refs = 1, .size = (uint32_t)size};
	return blob;
}

static struct blob *fill(struct blob *blob, struct bytes bytes)
{
	if (blob->size > 0)
		memcpy(blob->bytes, bytes.data, blob->size);
	return blob;
}

struct blob *blob_new(struct bytes bytes)
{
	return bytes_is_null(bytes) ? NULL : fill(blob_alloc(bytes_size(bytes)), bytes);
}

struct blob *blob_new_spooled(struct spool *spool, struct bytes bytes)
{
	struct blob *blob = spool_alloc(spool, sizeof(*blob) + bytes_size(bytes));

	ASSERT(!bytes_is_null(bytes));
	*blob = (struct blob){.refs = 1, .is_spooled = true, .size = (uint32_t)bytes_size(bytes)};
	return fill(blob, bytes);
}

struct blob *blob_replace(struct blob *blob, struct bytes bytes)
{
	struct blob *other;

	if (blob && blob->refs == 1 && bytes.size == (int32_t)blob->size) {
		memmove(blob->bytes, bytes.data, blob->size);
		return blob;
	}
	other = blob_new(bytes);
	blob_unref(blob);
	return other;
}

struct blob *blob_ref(struct blob *blob)
{
	if (blob)
		blob->refs++;
	return blob;
}

void blob_unref(struct blob *blob)
{
	if (!blob)
		return;
	ASSERT(blob->refs > 0);
	if (--blob->refs > 0)
		return;
	if (blob->is_spooled)
		spool_free(blob);
	else
		free(blob);
}
