/* Which local users the stored modes of a znode's two sides admit on a mount. */
#include <sys/stat.h>

#include "src/cli/plan.h"

static bool restricts(const struct attrs *attrs)
{
	return (attrs->has & ATTRS_MODE) && attrs->type != ATTRS_LINK;
}

/* A mount ignores an entry that it can't parse. */
struct attrs plan_attrs_of(const struct plan_side *side)
{
	struct attrs attrs;

	return attrs_parse(attrs_text_of(&side->acls), &attrs) ? attrs : (struct attrs){0};
}

enum attrs_type plan_type_of(const struct plan_side *side)
{
	const struct attrs attrs = plan_attrs_of(side);

	if (bytes_is_null(side->data))
		return ATTRS_DIR;
	return attrs.has & ATTRS_TYPE ? attrs.type : ATTRS_FILE;
}

bool plan_is_private(const struct plan_side *side)
{
	const struct attrs attrs = plan_attrs_of(side);

	return restricts(&attrs) && !(attrs.mode & (attrs.type == ATTRS_DIR ? S_IXOTH : S_IROTH));
}

static bool have_same_owner(const struct attrs *a, const struct attrs *b)
{
	return !((a->has ^ b->has) & ATTRS_UID) && a->uid == b->uid;
}

static bool have_same_group(const struct attrs *a, const struct attrs *b)
{
	return !((a->has ^ b->has) & ATTRS_GID) && a->gid == b->gid;
}

/* What `attrs` permits for the content of `other`. The owner can get any permission by chmod. */
static mode_t access_of(const struct attrs *attrs, const struct attrs *other)
{
	mode_t access = (attrs->mode & 06777) | S_IRWXU;

	if (!restricts(attrs))
		return 0777;
	if (attrs->type == ATTRS_DIR)
		return access & 0777;
	/* A file that gets a child is shown as a directory, which its readers may enter. */
	return other->type == ATTRS_DIR ? access | (access & 0444) >> 2 : access;
}

/* The bits that `other` grants to every user of each class of `attrs`. */
static mode_t granted_by(const struct attrs *other, const struct attrs *attrs)
{
	mode_t access = access_of(other, attrs), granted;

	if (other->mode & ~attrs->mode & S_ISVTX)
		access &= ~(mode_t)(S_IWGRP | S_IWOTH);
	granted = (access & access >> 3 & S_IRWXO) * 0111;
	if (!restricts(attrs))
		return granted;
	if ((attrs->has & ATTRS_UID) && attrs->uid == 0)
		granted |= S_IRWXU;
	if (have_same_owner(attrs, other))
		granted |= access & (S_ISUID | S_IRWXU);
	if (have_same_group(attrs, other))
		granted |= access & (S_ISGID | S_IRWXG | S_IRWXO);
	return granted;
}

bool plan_mode_exposes(const struct plan_side *side, const struct plan_side *other)
{
	const struct attrs attrs = plan_attrs_of(side), other_attrs = plan_attrs_of(other);

	return (access_of(&attrs, &other_attrs) & ~granted_by(&other_attrs, &attrs)) != 0;
}

struct attrs plan_shared_attrs(const struct plan_znode *znode)
{
	const struct attrs wanted = plan_attrs_of(&znode->wanted), now = plan_attrs_of(&znode->now);
	bool is_like_then = !restricts(&now) || (restricts(&wanted) && wanted.type == ATTRS_DIR);
	const struct attrs *other = is_like_then ? &now : &wanted;
	struct attrs shared = is_like_then ? wanted : now;

	shared.has &= ATTRS_ACCESS;
	shared.narrowing = (struct narrowing){0};
	shared.mode &= S_ISVTX | granted_by(other, &shared);
	if (restricts(other) && !have_same_owner(&wanted, &now)) {
		shared.has |= ATTRS_UID;
		shared.uid = 0;
	}
	return shared;
}
