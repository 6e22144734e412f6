#include "src/base/bytes.h"

#include <string.h>

#include "src/base/mem.h"

int bytes_compare(struct bytes a, struct bytes b)
{
	size_t common = bytes_size(a) < bytes_size(b) ? bytes_size(a) : bytes_size(b);
	int order = common > 0 ? memcmp(a.data, b.data, common) : 0;

	if (order != 0)
		return order;
	return (a.size > b.size) - (a.size < b.size);
}

char *bytes_dup(struct bytes bytes)
{
	return bytes_is_null(bytes) ? NULL : mem_dup(bytes.data, (size_t)bytes.size);
}

bool bytes_begins_with(struct bytes bytes, struct bytes prefix)
{
	size_t size = bytes_size(prefix);

	return size == 0 ||
	       (bytes_size(bytes) >= size && memcmp(bytes.data, prefix.data, size) == 0);
}

bool bytes_ends_with(struct bytes bytes, struct bytes suffix)
{
	size_t size = bytes_size(suffix), whole = bytes_size(bytes);

	return size == 0 || (whole >= size && memcmp((const char *)bytes.data + whole - size,
						     suffix.data, size) == 0);
}
