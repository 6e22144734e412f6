/*
 * The lifetime of a renamed file. It is the first of these that exists:
 *
 *	1. that of the mode directory into which the file is moved
 *	2. that of the source, if it is a container or an ephemeral or has a TTL
 *	3. that of the file that it replaces
 *
 * With the option ephemeral, the lifetime of an ephemeral source is only the default.
 */
#include "fs/names/rename_impl.h"

#include <errno.h>

static bool is_ephemeral_by_choice(const struct renaming *renaming)
{
	return renaming->stat.ephemeral_owner && !renaming->fs->options->ephemeral;
}

static bool has_own_lifetime(const struct renaming *renaming)
{
	return zk_kind_is_removable(renaming->moved->kind) || is_ephemeral_by_choice(renaming);
}

int rename_check_kind(const struct renaming *renaming)
{
	if (renaming->target == TARGET_DATA && has_own_lifetime(renaming))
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

	if (is_ephemeral_by_choice(renaming))
		return !renaming->replaced->stat.ephemeral_owner;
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
	if (old && !has_own_lifetime(renaming))
		model = old;
	mode->container = model->kind.is_container;
	mode->ttl_ms = model->kind.ttl_ms;
	mode->ephemeral = renaming->target == TARGET_MODE ? is_ephemeral_by_choice(renaming)
							  : model->stat.ephemeral_owner != 0;
}
