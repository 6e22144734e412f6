#include "fs/core/protect.h"

#include <string.h>

#include "fs/core/attrs.h"

bool protect_entry_is_masked(const struct zk_acl *acl)
{
	size_t size = bytes_size(acl->id);

	return bytes_equal_text(acl->scheme, "digest") && !attrs_is_entry(acl) && size >= 2 &&
	       memcmp((const char *)acl->id.data + size - 2, ":x", 2) == 0;
}

bool protect_is_masked(const struct zk_acls *acls)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (protect_entry_is_masked(&acl))
			return true;
	}
	return false;
}

/* Whether acls gives that id any of perms. */
static bool grants(const struct zk_acls *acls, struct bytes scheme, struct bytes id, int32_t perms)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if ((acl.perms & perms) && bytes_equal(acl.scheme, scheme) &&
		    bytes_equal(acl.id, id))
			return true;
	}
	return false;
}

bool protect_is_public(const struct zk_acls *acls)
{
	return grants(acls, bytes_of_text("world"), bytes_of_text("anyone"), ZK_PERM_READ);
}

bool protect_allows(const struct zk_acls *source, const struct zk_acls *target)
{
	const int32_t revealing = ZK_PERM_READ | ZK_PERM_ADMIN;
	struct zk_acl acl;

	if (protect_is_public(source))
		return true;
	for (size_t at = 0; zk_acls_next(target, &at, &acl);) {
		int32_t needed = acl.perms & ZK_PERM_READ ? ZK_PERM_READ : revealing;

		if (!(acl.perms & revealing) || bytes_equal_text(acl.scheme, "auth"))
			continue;
		if (protect_entry_is_masked(&acl) || !grants(source, acl.scheme, acl.id, needed))
			return false;
	}
	return true;
}
