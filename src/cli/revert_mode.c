/* Which local users the stored modes of a znode's two sides admit on a mount. */
#include <sys/stat.h>

#include "src/cli/revert.h"

static bool restricts(const struct attrs *attrs)
{
	return (attrs->has & ATTRS_MODE) && attrs->type != ATTRS_LINK;
}

/* A mount ignores an entry that it can't parse. */
static struct attrs attrs_of(const struct revert_side *side)
{
	struct attrs attrs;

	return attrs_parse(attrs_text_of(&side->znode.acls), &attrs) ? attrs : (struct attrs){0};
}

/* A file that gets a child is shown as a directory, which its readers may enter. */
static mode_t access_of(const struct attrs *attrs)
{
	if (!restricts(attrs))
		return 0777;
	if (attrs->type == ATTRS_DIR)
		return attrs->mode & 0777;
	return (attrs->mode & 06666) | (attrs->mode & 0444) >> 2;
}

/* The bits that `other` grants to every user of each class of `attrs`. */
static mode_t granted_by(const struct attrs *other, const struct attrs *attrs)
{
	unsigned one_sided = attrs->has ^ other->has;
	mode_t access = access_of(other);
	mode_t granted = (access & access >> 3 & access >> 6 & 07) * 0111;

	if (!restricts(attrs))
		return granted;
	if (!(one_sided & ATTRS_UID) && attrs->uid == other->uid)
		granted |= access & (S_ISUID | S_IRWXU);
	if (!(one_sided & ATTRS_GID) && attrs->gid == other->gid)
		granted |= access & (S_ISGID | S_IRWXG | S_IRWXO);
	return granted;
}

bool revert_mode_exposes(const struct revert_side *side, const struct revert_side *other)
{
	const struct attrs attrs = attrs_of(side), other_attrs = attrs_of(other);

	return (access_of(&attrs) & ~granted_by(&other_attrs, &attrs) & 06555) != 0;
}

struct attrs revert_shared_attrs(const struct revert_znode *znode)
{
	const struct attrs then = attrs_of(&znode->then), now = attrs_of(&znode->now);
	struct attrs shared = restricts(&now) ? now : then;

	shared.mode &= S_ISVTX | granted_by(restricts(&now) ? &then : &now, &shared);
	shared.has &= ATTRS_ACCESS;
	return shared;
}
