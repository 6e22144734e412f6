#include "src/zk/acl_mask.h"

#include "src/zk/grants.h"

void zk_acls_write_masked(struct buf *buf, const struct zk_acls *acls)
{
	struct zk_acl acl;

	jute_write_int(buf, acls->count);
	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		const char *colon = bytes_size(acl.id) > 0
					    ? memchr(acl.id.data, ':', bytes_size(acl.id))
					    : NULL;

		if (!colon || !(bytes_equal_text(acl.scheme, "digest") ||
				bytes_equal_text(acl.scheme, ZK_GRANTS_SCHEME))) {
			zk_acl_write(buf, &acl);
			continue;
		}
		jute_write_int(buf, acl.perms);
		jute_write_ustring(buf, acl.scheme);
		jute_write_int(buf, (int32_t)(colon - (const char *)acl.id.data) + 2);
		buf_append(buf, acl.id.data, (size_t)(colon - (const char *)acl.id.data));
		buf_append_text(buf, ":x");
	}
}
