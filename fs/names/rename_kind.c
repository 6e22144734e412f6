/*
 * The lifetime of a renamed file. It is the first of these that exists:
 *
 *	1. that of the mode directory into which the file is moved
 *	2. that of the source, if it is a container or has a TTL
 *	3. that of the file that it replaces
 *	4. that of the source
 *
 * Programs prepare a value in an ephemeral file, so that a crash leaves nothing. So only a new
 * plain name takes that lifetime.
 */
#include "fs/names/rename_impl.h"

#include <errno.h>

int rename_check_kind(const struct renaming *renaming)
{
	if (renaming->target == TARGET_DATA && zk_kind_is_removable(renaming->moved->kind))
		return EPERM;
	/* No container is sequential. */
	if (renaming->mode.sequential && renaming->moved->kind.is_container &&
	    !renaming->is_lifetime_given)
		return EPERM;
	return 0;
}

bool rename_changes_kind(const struct renaming *renaming)
{
	struct zk_kind new = renaming->moved->kind;
	struct zk_kind old = renaming->replaced->kind;

	return zk_kind_is_removable(new) &&
	       (new.is_container != old.is_container || new.ttl_ms != old.ttl_ms);
}

void rename_choose_kind(struct renaming *renaming)
{
	const struct predecessor *old = renaming->replaced;
	const struct predecessor *model = renaming->moved;
	struct create_mode *mode = &renaming->mode;

	if (renaming->is_lifetime_given)
		return;
	if (old && !zk_kind_is_removable(model->kind))
		model = old;
	mode->container = model->kind.is_container;
	mode->ttl_ms = model->kind.ttl_ms;
	mode->ephemeral = renaming->target != TARGET_MODE && model->stat.ephemeral_owner != 0;
}
