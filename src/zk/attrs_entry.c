#include "src/zk/attrs_entry.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"

static const char version_key[] = "zkfs=";

static struct bytes user_of(struct bytes id)
{
	const char *colon = memchr(id.data, ':', bytes_size(id));

	return colon ? bytes_of(id.data, (size_t)(colon - (const char *)id.data)) : id;
}

bool attrs_is_entry(const struct zk_acl *acl)
{
	size_t size = sizeof(version_key) - 1;

	return acl->perms == 0 && bytes_equal_text(acl->scheme, "digest") &&
	       bytes_size(acl->id) >= size && memcmp(acl->id.data, version_key, size) == 0;
}

struct bytes attrs_text_of(const struct zk_acls *acls)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (attrs_is_entry(&acl))
			return user_of(acl.id);
	}
	return BYTES_NULL;
}

struct zk_acls attrs_join_text(const struct zk_acls *acls, struct bytes text, struct buf *memory)
{
	struct zk_acl acl;
	int32_t count = 0;
	char *id;

	buf_reset(memory);
	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (attrs_is_entry(&acl))
			continue;
		zk_acl_write(memory, &acl);
		count++;
	}
	if (!bytes_is_null(text)) {
		/* Not ":x": earlier releases take that for a masked hash, and refuse to rename. */
		id = mem_printf("%.*s:0", text.size, (const char *)text.data);
		zk_acl_write(memory,
			     &(struct zk_acl){0, bytes_of_text("digest"), bytes_of_text(id)});
		count++;
		free(id);
	}
	return (struct zk_acls){count, buf_bytes(memory)};
}
