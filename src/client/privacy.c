#include "src/client/privacy.h"

#include "src/client/protect.h"

/* An ACL that is being written. */
struct entries {
	struct buf memory;
	int32_t count;
};

static void add(struct entries *entries, const struct zk_acl *acl)
{
	zk_acl_write(&entries->memory, acl);
	entries->count++;
}

static struct zk_acls acls_of(const struct entries *entries)
{
	return (struct zk_acls){entries->count, buf_bytes(&entries->memory)};
}

static bool is_world(const struct zk_acl *acl)
{
	return bytes_equal_text(acl->scheme, "world");
}

struct zk_acls privacy_base(const struct zk_acls *acls, const struct attrs *attrs,
			    struct buf *memory)
{
	const struct narrowing *narrowing = &attrs->narrowing;
	bool skips = narrowing->world_perms && narrowing->has_added;
	struct entries base = {.memory = *memory};
	struct zk_acl acl;

	buf_reset(&base.memory);
	if (narrowing->world_perms)
		add(&base, &(struct zk_acl){narrowing->world_perms, bytes_of_text("world"),
					    bytes_of_text("anyone")});
	for (size_t at = 0; zk_acls_next(acls, &at, &acl); skips = false)
		if (!skips && !zk_acl_holds_attrs(&acl))
			add(&base, &acl);
	*memory = base.memory;
	return acls_of(&base);
}

/* The holder "auth" stands for the client's digest. */
static bool is_holder(const struct own_identity *identity, const struct zk_acl *holder,
		      const struct zk_acl *acl)
{
	if (acl->perms != holder->perms)
		return false;
	if (bytes_equal_text(holder->scheme, "auth") && identity_is_own(identity, acl))
		return true;
	return bytes_equal(acl->scheme, holder->scheme) && bytes_equal(acl->id, holder->id);
}

/* A server removes duplicates, so the holder is added only if the base lacks it. */
static struct narrowing narrow(const struct own_identity *identity, const struct zk_acl *holder,
			       const struct zk_acls *base, struct entries *narrowed)
{
	struct narrowing narrowing = {
		.world_perms = (uint8_t)(protect_perms_of_world(base) & ZK_PERM_ALL),
		.has_added = true,
	};
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(base, &at, &acl);)
		if (!is_world(&acl) &&
		    (is_holder(identity, holder, &acl) ||
		     (bytes_equal_text(acl.scheme, "auth") && acl.perms == ZK_PERM_ALL)))
			narrowing.has_added = false;
	if (narrowing.has_added)
		add(narrowed, holder);
	for (size_t at = 0; zk_acls_next(base, &at, &acl);)
		if (!is_world(&acl))
			add(narrowed, &acl);
	return narrowing;
}

/* A narrowed ACL goes from a later login of the client to its first. Another's stays as it is. */
static bool changes_holder(const struct own_identity *identity, const struct zk_acl *holder,
			   const struct zk_acls *acls, const struct narrowing *narrowing)
{
	struct zk_acl first;
	size_t at = 0;

	return narrowing->has_added && zk_acls_next(acls, &at, &first) &&
	       !is_holder(identity, holder, &first) &&
	       (is_world(&first) || identity_is_own(identity, &first));
}

struct zk_acls privacy_apply(const struct own_identity *identity, const struct zk_acl *holder,
			     const struct zk_acls *acls, struct attrs *attrs, bool is_private,
			     int32_t aversion, struct buf *memory)
{
	struct entries narrowed = {0};
	struct zk_acls base, result = *acls;
	struct buf base_memory;

	buf_init(&base_memory, SIZE_MAX); /* acls bounds both */
	buf_init(&narrowed.memory, SIZE_MAX);
	base = privacy_base(acls, attrs, &base_memory);
	if (!is_private) {
		attrs->narrowing = (struct narrowing){0};
		result = base;
	} else if (holder && (protect_perms_of_world(&base) & ZK_PERM_ALL) &&
		   (!attrs->narrowing.world_perms ||
		    changes_holder(identity, holder, acls, &attrs->narrowing))) {
		attrs->narrowing = narrow(identity, holder, &base, &narrowed);
		result = acls_of(&narrowed);
	}
	attrs->narrowing.aversion = aversion;
	attrs->is_protected = !protect_is_public(&base);
	result = attrs_join(&result, attrs, memory);
	buf_release(&narrowed.memory);
	buf_release(&base_memory);
	return result;
}
