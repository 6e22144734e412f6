#include "src/client/protect.h"

#include "src/client/attrs_entry.h"

bool protect_entry_is_masked(const struct zk_acl *acl)
{
	return bytes_equal_text(acl->scheme, "digest") && !zk_acl_holds_attrs(acl) &&
	       bytes_ends_with(acl->id, bytes_of_text(":x"));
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

bool protect_allows_copy(const struct zk_acls *source, const struct zk_acls *copy)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(copy, &at, &acl);) {
		int32_t allowed =
			protect_perms_of_world(source) | perms_of(source, acl.scheme, acl.id);

		if (!bytes_equal_text(acl.scheme, "auth") && (acl.perms & ~allowed))
			return false;
	}
	return protect_allows(source, copy);
}

static bool next_permission(const struct zk_acls *acls, size_t *at, struct zk_acl *ret_acl)
{
	while (zk_acls_next(acls, at, ret_acl))
		if (!zk_acl_holds_attrs(ret_acl))
			return true;
	return false;
}

bool protect_is_same(const struct zk_acls *acls, const struct zk_acls *other)
{
	struct zk_acl acl, other_acl;
	size_t other_at = 0;

	for (size_t at = 0; next_permission(acls, &at, &acl);)
		if (!next_permission(other, &other_at, &other_acl) ||
		    acl.perms != other_acl.perms || !bytes_equal(acl.scheme, other_acl.scheme) ||
		    !bytes_equal(acl.id, other_acl.id))
			return false;
	return !next_permission(other, &other_at, &other_acl);
}
