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

static int32_t perms_of(const struct zk_acls *acls, struct bytes scheme, struct bytes id)
{
	struct zk_acl acl;
	int32_t perms = 0;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (bytes_equal(acl.scheme, scheme) && bytes_equal(acl.id, id))
			perms |= acl.perms;
	}
	return perms;
}

int32_t protect_perms_of_world(const struct zk_acls *acls)
{
	return perms_of(acls, bytes_of_text("world"), bytes_of_text("anyone"));
}

bool protect_is_public(const struct zk_acls *acls)
{
	return protect_perms_of_world(acls) & ZK_PERM_READ;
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
		if (protect_entry_is_masked(&acl) ||
		    !(perms_of(source, acl.scheme, acl.id) & needed))
			return false;
	}
	return true;
}

static int32_t perms_within(const struct zk_acl *acl, const struct zk_acls *limit)
{
	return acl->perms & (protect_perms_of_world(limit) | perms_of(limit, acl->scheme, acl->id));
}

bool protect_allows_copy(const struct zk_acls *source, const struct zk_acls *copy)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(copy, &at, &acl);) {
		if (!bytes_equal_text(acl.scheme, "auth") &&
		    perms_within(&acl, source) != acl.perms)
			return false;
	}
	return protect_allows(source, copy);
}

bool protect_is_within(const struct zk_acls *acls, const struct zk_acls *limit)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (perms_within(&acl, limit) != acl.perms)
			return false;
	}
	return true;
}

struct zk_acls protect_limit(const struct zk_acls *acls, const struct zk_acls *limit,
			     int32_t own_limit, struct buf *memory)
{
	struct zk_acl acl;
	int32_t count = 0;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		acl.perms &= bytes_equal_text(acl.scheme, "auth") ? own_limit
								  : perms_within(&acl, limit);
		if (acl.perms == 0)
			continue;
		zk_acl_write(memory, &acl);
		count++;
	}
	return (struct zk_acls){count, buf_bytes(memory)};
}

struct zk_acls protect_common(const struct zk_acls *acls, int32_t own_perms,
			      const struct zk_acls *other, struct buf *memory)
{
	struct zk_acl own = {.scheme = bytes_of_text("auth"), .id = bytes_of("", 0)};
	struct zk_acls common = protect_limit(acls, other, 0, memory);

	own.perms = own_perms & perms_of(other, own.scheme, own.id);
	if (own.perms == 0)
		return common;
	zk_acl_write(memory, &own);
	return (struct zk_acls){common.count + 1, buf_bytes(memory)};
}
