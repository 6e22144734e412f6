/*
 * rename(2) of a file, as one multi:
 *
 *	target        operations
 *	------        ----------
 *	absent        create target with the value and the ACL, delete source
 *	a file        set target to the value, delete source
 *	a file with   delete target, create it with the value and the ACL, delete source:
 *	more readers  a multi can't hold a setACL (src/client/protect.h)
 *	a file with   the same, with the target's permissions and the source's attributes
 *	another mode
 *	or owner
 *	.data of D    set D to the value, delete source
 *	in a mode     create as the mode says, delete source
 *
 * An edit (fs/names/edit.h) keeps the target's ACL, unless the new file's mode is more private. Any
 * other rename keeps it if it has no more readers than the source's. Both compare the base of the
 * ACLs (fs/modes/privacy.h).
 *
 * Before the source is deleted, a rename marker is created and deleted where the target can have
 * one (src/zk/rename_marker.h).
 *
 * A source with stored attributes keeps its mtime. A setData can't do that, so a setACL follows it.
 *
 * The delete names the version of the value that was read, and the multi expects the czxids of the
 * source and the target. If another client is faster, the rename begins again with what is there:
 *
 *	find both places -> settle the source -> read source and target with their ACLs -> multi
 *
 * No watch reports a setACL, so the ACLs are read again, in one round trip for both.
 *
 * A directory, and RENAME_EXCHANGE, go to rename_tree.c.
 * What doesn't go this way is left to mv(1), which copies it (fs/names/mv_copy.h).
 */
#include "fs/names/rename_impl.h"

#include <errno.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "fs/cache/listing.h"
#include "fs/core/inval.h"
#include "fs/core/place.h"
#include "fs/file/file.h"
#include "fs/file/temporary.h"
#include "fs/modes/privacy.h"
#include "fs/names/edit.h"
#include "fs/names/gone.h"
#include "fs/names/namespace.h"
#include "src/base/mem.h"
#include "src/client/protect.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

static void release(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;

	if (renaming->source) {
		temporary_resume(fs, renaming->source);
		node_drop(fs->nodes, renaming->source);
	}
	node_drop(fs->nodes, renaming->dir);
	node_drop(fs->nodes, renaming->to_dir);
	predecessor_drop(renaming->moved);
	predecessor_drop(renaming->replaced);
	value_drop(renaming->value);
	buf_release(&renaming->acl_memory);
	request_drop(renaming->request);
	free(renaming->to_shown);
	free(renaming->from);
	free(renaming->to);
	free(renaming);
}

static void rename_finish(struct renaming *renaming, int error)
{
	request_reply_error(renaming->request, error);
	release(renaming);
}

static void take_acls(struct renaming *renaming, const struct zk_acls *acls)
{
	buf_reset(&renaming->acl_memory);
	buf_append(&renaming->acl_memory, acls->encoded.data, bytes_size(acls->encoded));
	renaming->acls = (struct zk_acls){acls->count, buf_bytes(&renaming->acl_memory)};
}

static bool is_foreign(const struct renaming *renaming, const struct zk_stat *stat)
{
	return stat->ephemeral_owner &&
	       stat->ephemeral_owner != zk_client_session_id(client_session(renaming->fs->client));
}

/* Unlike an editor, mv(1) asks for a free name with RENAME_NOREPLACE. */
static void note_immovable(struct renaming *renaming)
{
	if (!renaming->flags && !node_of_path(renaming->fs->nodes, to_path(renaming)))
		edit_note_immovable(renaming->fs, renaming->moved, to_path(renaming));
}

/* The renaming takes the reference over. NULL is fine. */
static void set_replaced(struct renaming *renaming, struct predecessor *replaced)
{
	predecessor_drop(renaming->replaced);
	renaming->replaced = replaced;
	/* A program that has copied the mode of an ephemeral has copied its mark too. */
	if (replaced && replaced->stat.ephemeral_owner)
		renaming->attrs.mode &= ~(mode_t)S_ISVTX;
}

/* ---- the lifetime: the source has been read ---- */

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

/* Return EPERM if the target can't have the lifetime of the source, or 0. */
static int check_kind(const struct renaming *renaming)
{
	if (renaming->target == TARGET_DATA && zk_kind_is_removable(renaming->moved->kind))
		return EPERM;
	/* No container is sequential. */
	if (renaming->mode.sequential && renaming->moved->kind.is_container &&
	    !renaming->is_lifetime_given)
		return EPERM;
	return 0;
}

/* Return whether an existing target must be created again to get that lifetime. */
static bool changes_kind(const struct renaming *renaming)
{
	struct zk_kind new = renaming->moved->kind;
	struct zk_kind old = renaming->replaced->kind;

	return zk_kind_is_removable(new) &&
	       (new.is_container != old.is_container || new.ttl_ms != old.ttl_ms);
}

/* Put the lifetime of a target that is created into renaming->mode. */
static void choose_kind(struct renaming *renaming)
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

/* ---- the ACLs ---- */

static void create_target(struct renaming *renaming)
{
	const struct predecessor *old = renaming->replaced;

	choose_kind(renaming);
	if (old && renaming->target == TARGET_EXPOSED && is_foreign(renaming, &old->stat)) {
		edit_warn(renaming->fs, renaming->to,
			  "a rename can't give it another mode, owner or ACL, because it is an "
			  "ephemeral znode of another session");
		rename_finish(renaming, EPERM);
	} else if (protect_is_masked(&renaming->acls)) {
		note_immovable(renaming);
		rename_leave_to_copy(renaming);
	} else {
		rename_submit(renaming);
	}
}

static enum attrs_type source_type(const struct renaming *renaming)
{
	return renaming->source ? node_type(renaming->source) : ATTRS_FILE;
}

static struct attrs shown_of(const struct renaming *renaming, const struct attrs *attrs)
{
	return attrs_shown(attrs, source_type(renaming), renaming->fs->options);
}

/* The target as the kernel would show it, but without the mark of an ephemeral. */
static struct attrs shown_of_old(const struct renaming *renaming, const struct predecessor *old)
{
	enum attrs_type type = attrs_show_link(&old->attrs, &old->stat) ? ATTRS_LINK : ATTRS_FILE;
	struct attrs shown = attrs_shown(&old->attrs, type, renaming->fs->options);

	if (old->stat.ephemeral_owner)
		shown.mode &= ~(mode_t)S_ISVTX;
	return shown;
}

/* Without a login, only the default ACL can protect the value that a private mode announces. */
static bool needs_own_acl(const struct renaming *renaming, const struct predecessor *old)
{
	struct attrs target = shown_of_old(renaming, old);

	return attrs_are_private(&renaming->attrs) && !attrs_are_private(&target) &&
	       !identity_entry(&renaming->fs->identity);
}

/* Whether the ACL acls, apart from a narrowing, has no readers that the source's lacks. */
static bool is_as_strict(const struct renaming *renaming, const struct zk_acls *acls,
			 const struct attrs *attrs)
{
	struct buf memory[2];
	struct zk_acls source, target;
	bool is_strict;

	buf_init(&memory[0], SIZE_MAX); /* replies bound both */
	buf_init(&memory[1], SIZE_MAX);
	source = privacy_base(&renaming->acls, &renaming->attrs, &memory[0]);
	target = privacy_base(acls, attrs, &memory[1]);
	is_strict = acls->count > 0 ? protect_allows(&source, &target) : protect_is_public(&source);
	buf_release(&memory[0]);
	buf_release(&memory[1]);
	return is_strict;
}

/* Nobody has chosen that a temporary file begins with the mode 600, or that it has the old mode. */
static void drop_needless_attrs(struct renaming *renaming)
{
	const struct predecessor *old = renaming->replaced;
	struct attrs wanted = renaming->attrs;
	struct attrs none = wanted;

	none.has = 0;
	wanted.has &= ATTRS_ACCESS | ATTRS_MTIME;
	if (old && !old->attrs.has && wanted.mode == shown_of(renaming, &none).mode)
		wanted.has &= ~(unsigned)ATTRS_MODE;
	if (!attrs_after(&none, &wanted, source_type(renaming), renaming->fs->options).has)
		renaming->attrs.has = 0;
}

/*
 * Choose the ACL to create the target with: acls, which of_acls describes. It stays as it is if
 * is_kept, and otherwise follows the mode and the directory.
 */
static void compose(struct renaming *renaming, const struct zk_acls *acls,
		    const struct attrs *of_acls, bool is_kept)
{
	const struct fs *fs = renaming->fs;
	struct attrs *attrs = &renaming->attrs;
	struct buf memory;

	attrs->narrowing = of_acls->narrowing;
	attrs->is_protected = of_acls->is_protected;
	if (edit_is_temporary(renaming->moved))
		drop_needless_attrs(renaming);
	attrs_stamp_new(attrs, to_path(renaming), renaming->value->size, 0);
	buf_init(&memory, SIZE_MAX); /* replies bound it */
	renaming->acls =
		is_kept ? privacy_apply(&fs->identity, NULL, acls, attrs, true, 0, &memory)
			: privacy_for_move(fs,
					   renaming->stays_closed ||
						   privacy_is_inside(fs, to_path(renaming)),
					   acls, attrs, acls != &renaming->acls, &memory);
	buf_release(&renaming->acl_memory);
	renaming->acl_memory = memory;
}

static void create_with_own_acl(struct renaming *renaming)
{
	const struct attrs attrs = renaming->attrs;

	if (renaming->target == TARGET_FILE)
		renaming->target = TARGET_EXPOSED;
	compose(renaming, &renaming->acls, &attrs, false);
	create_target(renaming);
}

/* Whether the narrowing of the old file, or its absence, fits the new one. */
static bool keeps_narrowing(const struct renaming *renaming, const struct predecessor *old)
{
	struct attrs source = shown_of(renaming, &renaming->attrs);
	struct attrs target = shown_of_old(renaming, old);

	if (renaming->attrs.has && attrs_are_private(&source) != attrs_are_private(&target))
		return false;
	/* With a time of its own, as from rsync -a, the value is another file's. */
	if (attrs_are_private(&old->attrs) &&
	    (!renaming->attrs.has ||
	     (edit_is_temporary(renaming->moved) && (renaming->attrs.has & ATTRS_MTIME))))
		return false;
	return edit_is_temporary(renaming->moved) || !renaming->attrs.narrowing.world_perms ||
	       !protect_is_public(&old->acls);
}

/* The target exists. A setData does if neither its attributes nor its ACL change. */
static void replace_with_old_acl(struct renaming *renaming, const struct predecessor *old)
{
	const struct attrs of_old = edit_old_attrs(old);
	struct attrs target = shown_of_old(renaming, old);
	struct attrs source;

	compose(renaming, &old->acls, &of_old, keeps_narrowing(renaming, old));
	source = shown_of(renaming, &renaming->attrs);
	if (old->is_acl_hidden ||
	    (!changes_kind(renaming) && !attrs_differences(&source, &target) &&
	     protect_is_same(&renaming->acls, &old->acls))) {
		/* A time that nobody has set must not give the target its first attributes. */
		if (!old->attrs.has && !renaming->has_stored_time &&
		    !edit_is_temporary(renaming->moved))
			renaming->attrs.has &= ~(unsigned)ATTRS_MTIME;
		rename_submit(renaming);
	} else if (protect_is_masked(&old->acls)) {
		rename_finish(renaming, EACCES);
	} else {
		renaming->target = TARGET_EXPOSED;
		create_target(renaming);
	}
}

/* The target is absent because the caller has just removed or renamed it. */
static void create_with_old_acl(struct renaming *renaming, const struct predecessor *old)
{
	const struct attrs of_old = edit_old_attrs(old);
	struct zk_acls acls;
	struct buf memory;

	buf_init(&memory, SIZE_MAX); /* a reply bounds it */
	acls = edit_copy_acls(renaming->fs, old, &memory);
	if (acls.count > 0) {
		compose(renaming, &acls, &of_old, keeps_narrowing(renaming, old));
		create_target(renaming);
	} else {
		rename_finish(renaming, EACCES);
	}
	buf_release(&memory);
}

/* .data has the mode and the ACL of its directory, which can't be created again. */
static void on_data_target(void *data, int32_t code, int error, struct znode *znode)
{
	struct renaming *renaming = data;
	struct attrs source = shown_of(renaming, &renaming->attrs);
	struct attrs target;

	if (error) {
		rename_finish(renaming, error);
		return;
	}
	target = shown_of(renaming, &znode->attrs);
	if (attrs_add_readers(&source, &target) ||
	    !(edit_is_temporary(renaming->moved) ||
	      is_as_strict(renaming, &znode->acl.list, &znode->attrs)))
		rename_finish(renaming, EACCES);
	else
		rename_submit(renaming);
}

/* Whoever has prepared a file there, and has left it private, relies on that directory. */
static bool leaves_protected_dir(const struct renaming *renaming)
{
	struct attrs shown = shown_of(renaming, &renaming->attrs);

	return renaming->attrs.is_protected && attrs_are_private(&shown) &&
	       !bytes_equal(zk_path_parent(from_path(renaming)), zk_path_parent(to_path(renaming)));
}

/* The source's ACL is known, and so is the kind of target. */
static void choose_acls(struct renaming *renaming)
{
	const struct predecessor *old = renaming->replaced;
	bool is_edit = old && edit_is_temporary(renaming->moved) && !leaves_protected_dir(renaming);

	if (is_edit && old->acls.count > 0 && renaming->tries == 0)
		edit_warn_if_exposed(renaming->fs, renaming->to, &old->acls, renaming->from,
				     &renaming->acls);
	if (renaming->must_copy) {
		rename_leave_to_copy(renaming);
	} else if (renaming->target == TARGET_DATA) {
		znode_get(renaming->fs, to_path(renaming), ZNODE_STAT, on_data_target, renaming);
	} else if (!old) {
		create_with_own_acl(renaming);
	} else if ((!is_edit || needs_own_acl(renaming, old)) &&
		   !is_as_strict(renaming, &old->acls, &old->attrs)) {
		if (is_edit)
			edit_warn_of_lost_readers(renaming->fs, renaming->to);
		create_with_own_acl(renaming);
	} else if (renaming->target == TARGET_FILE) {
		replace_with_old_acl(renaming, old);
	} else {
		create_with_old_acl(renaming, old);
	}
}

/* Make the next znode_get of path wait for an ACL that is read now. */
static void distrust_acl(struct fs *fs, struct bytes path)
{
	znode_refresh_acl(fs_cache(fs), path);
	znode_forget(fs_cache(fs), path, ZNODE_STAT);
}

/* ---- looking at source and target ---- */

/* A program that only swaps or rotates files makes no edit, so each keeps its own ACL. */
static void find_predecessor(struct renaming *renaming)
{
	struct predecessor *old = edit_find(renaming->request, renaming->to_dir, to_path(renaming));
	bool is_temporary = edit_is_temporary(renaming->moved);
	bool is_edit = old && (old->fate == PREDECESSOR_BACKED_UP || is_temporary);
	struct predecessor *late =
		is_temporary
			? edit_find_stricter(renaming->request, renaming->to_dir, to_path(renaming),
					     &renaming->acls, &renaming->attrs)
			: NULL;

	if (old && !is_edit && !protect_allows(&old->acls, &renaming->acls))
		edit_warn(renaming->fs, renaming->to,
			  "a program has given its name to another file, which has more readers");
	edit_warn_if_late(renaming->request, renaming->to_dir, to_path(renaming),
			  late ? &late->acls : &renaming->acls, !renaming->stat.ephemeral_owner);
	if (late) {
		edit_drop_lifetime(late);
		set_replaced(renaming, predecessor_hold(late));
	} else {
		set_replaced(renaming, is_edit ? predecessor_hold(old) : NULL);
	}
}

static void on_target(void *data, int32_t code, int error, struct znode *znode)
{
	struct renaming *renaming = data;

	if (code == ZK_NONODE) {
		renaming->target = TARGET_ABSENT;
		find_predecessor(renaming);
		choose_acls(renaming);
	} else if (error) {
		rename_finish(renaming, error);
	} else if (renaming->flags & RENAME_NOREPLACE) {
		rename_finish(renaming, EEXIST);
	} else if (node_shows_dir(renaming->fs->nodes, znode)) {
		rename_finish(renaming, EISDIR);
	} else {
		renaming->target = TARGET_FILE;
		renaming->target_czxid = znode->stat.czxid;
		renaming->mode = (struct create_mode){0};
		set_replaced(renaming, edit_describe(renaming->request, renaming->to_dir, znode));
		choose_acls(renaming);
	}
}

static void on_target_settled(void *data, int error)
{
	struct renaming *renaming = data;

	/* Handles of the target are about to lose their name, and keep their errors. */
	(void)error;
	znode_get_shown(renaming->fs, to_path(renaming), on_target, renaming);
}

static void look_at_target(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;
	struct node *node;

	if (renaming->target == TARGET_DATA || renaming->target == TARGET_MODE) {
		choose_acls(renaming);
		return;
	}
	node = node_of_path(fs->nodes, to_path(renaming));
	if (node && node->open.is_unborn) {
		if (renaming->flags & RENAME_NOREPLACE)
			rename_finish(renaming, EEXIST);
		else
			file_settle(node, on_target_settled, renaming);
		return;
	}
	if (listing_lacks(fs_cache(fs), to_path(renaming)))
		on_target(renaming, ZK_NONODE, ENOENT, NULL);
	else
		znode_get_shown(fs, to_path(renaming), on_target, renaming);
}

static void rename_tree(struct renaming *renaming);

/* The time of a temporary file is that of the rename, unless its creator has set one. */
static void take_source_attrs(struct renaming *renaming, const struct znode *znode)
{
	struct attrs attrs = node_attrs_to_keep(znode, false);

	renaming->stays_closed =
		privacy_has_unknown_cause(renaming->fs, from_path(renaming), &znode->attrs);
	renaming->has_stored_time =
		attrs_mtime_holds(&znode->attrs, from_path(renaming), &znode->stat, false);
	if (edit_is_temporary(renaming->moved) && !renaming->has_stored_time)
		attrs.has &= ~(unsigned)ATTRS_MTIME;
	if (renaming->source)
		attrs = attrs_after(&attrs, &renaming->source->open.due, source_type(renaming),
				    renaming->fs->options);
	if (znode->stat.ephemeral_owner)
		attrs.mode &= ~(mode_t)S_ISVTX;
	renaming->attrs = attrs;
}

static void on_source(void *data, int32_t code, int error, struct znode *znode)
{
	struct renaming *renaming = data;

	if (error) {
		rename_finish(renaming, error);
		return;
	}
	predecessor_drop(renaming->moved);
	renaming->moved = edit_describe(renaming->request, renaming->dir, znode);
	if (is_foreign(renaming, &znode->stat)) {
		note_immovable(renaming);
		rename_finish(renaming, EPERM);
		return;
	}
	/* Another client has replaced the source since its lookup, so no node shows its type. */
	if (!renaming->source && !renaming->must_copy && znode->value->is_null) {
		rename_tree(renaming);
		return;
	}
	/* The kernel may have cached the attributes from before another client's setACL. */
	if (renaming->source && renaming->source->stat.aversion != znode->stat.aversion)
		inval_inode(renaming->fs, renaming->source->nodeid);
	take_acls(renaming, &znode->acl.list);
	take_source_attrs(renaming, znode);
	value_drop(renaming->value);
	renaming->value = value_hold(znode->value);
	renaming->stat = znode->stat;
	if (renaming->target == TARGET_DATA && source_type(renaming) == ATTRS_LINK)
		error = EPERM;
	else
		error = check_kind(renaming);
	if (error)
		rename_finish(renaming, error);
	else
		look_at_target(renaming);
}

static bool may_have_target(const struct renaming *renaming)
{
	if (renaming->target == TARGET_DATA || renaming->target == TARGET_MODE)
		return renaming->target == TARGET_DATA;
	return !listing_lacks(fs_cache(renaming->fs), to_path(renaming));
}

/* The questions about the target go out with those about the source. */
static void read_source(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;

	distrust_acl(fs, from_path(renaming));
	znode_refresh(fs_cache(fs), from_path(renaming), ZNODE_DATA);
	if (may_have_target(renaming)) {
		distrust_acl(fs, to_path(renaming));
		znode_refresh(fs_cache(fs), to_path(renaming), ZNODE_STAT);
	}
	znode_get(fs, from_path(renaming), ZNODE_DATA, on_source, renaming);
}

static void on_source_settled(void *data, int error)
{
	struct renaming *renaming = data;

	/* Shells ignore the error of close(2), and would put an incomplete file in place. */
	if (renaming->source && renaming->source->open.lacks_writes)
		error = EIO;
	if (error) {
		rename_finish(renaming, error);
		return;
	}
	read_source(renaming);
}

static void on_outcome(void *data, int error)
{
	struct renaming *renaming = data;

	if (error != RENAME_AGAIN) {
		rename_finish(renaming, error);
		return;
	}
	renaming->tries++;
	znode_forget(fs_cache(renaming->fs), to_path(renaming), ZNODE_STAT | ZNODE_DATA);
	read_source(renaming);
}

/* ---- the places ---- */

static int take_target(struct renaming *renaming, const struct place *place)
{
	if (place->kind == PLACE_DATA) {
		renaming->target = TARGET_DATA;
		renaming->target_czxid = renaming->to_dir->czxid;
	} else if (place->kind != PLACE_ZNODE || place->mode.tethered) {
		return EPERM;
	} else if (place->has_mode) {
		/* mv(1) copies into these, which also works for a directory. */
		renaming->must_copy |= place->mode.container || place->mode.ttl_ms;
		renaming->target = TARGET_MODE;
		renaming->mode = place->mode;
		renaming->is_lifetime_given = name_mode_has_lifetime(&place->mode);
	}
	renaming->to = mem_strdup(place->path);
	if (place->kind == PLACE_ZNODE && !zk_path_name_is_valid(zk_path_name(to_path(renaming))))
		return EINVAL;
	return 0;
}

/* A sequential mode is refused: the paths below the directory aren't known beforehand. */
static void rename_tree(struct renaming *renaming)
{
	if (renaming->target == TARGET_DATA || renaming->target == TARGET_MODE ||
	    ((renaming->flags & RENAME_EXCHANGE) && zk_path_is_system(to_path(renaming)))) {
		rename_finish(renaming, EPERM);
		return;
	}
	namespace_rename_tree(renaming->request, from_path(renaming), to_path(renaming),
			      renaming->flags);
	release(renaming);
}

static void on_turn(void *data, int error)
{
	struct renaming *renaming = data;

	if ((renaming->flags & RENAME_EXCHANGE) && renaming->must_copy)
		rename_finish(renaming, EPERM);
	else if (renaming->flags & RENAME_EXCHANGE)
		rename_tree(renaming);
	else if (renaming->must_copy && !(renaming->source && renaming->source->open.is_unborn))
		rename_leave_to_copy(renaming);
	else if (renaming->source && node_is_dir(renaming->source))
		rename_tree(renaming);
	else if (renaming->source)
		file_settle(renaming->source, on_source_settled, renaming);
	else
		on_source_settled(renaming, 0);
}

static void on_to_place(void *data, int error, const struct place *place)
{
	struct renaming *renaming = data;

	if (!error)
		error = take_target(renaming, place);
	if (!error && !renaming->must_copy && renaming->target != TARGET_DATA &&
	    bytes_equal(from_path(renaming), to_path(renaming))) {
		rename_finish(renaming, 0);
		return;
	}
	if (error) {
		rename_finish(renaming, error);
		return;
	}
	if (!(renaming->flags & RENAME_EXCHANGE))
		temporary_pause(renaming->fs, renaming->source);
	file_before_change(renaming->fs, &renaming->request->caller, renaming->source, on_turn,
			   renaming);
}

/* For .data it is EXDEV: mv(1) copies it, and removes it afterwards. */
static int take_source(struct renaming *renaming, const struct place *place)
{
	renaming->must_copy = renaming->is_from_data = place->kind == PLACE_DATA;
	if (place->kind != PLACE_ZNODE && place->kind != PLACE_DATA)
		return EPERM;
	if (name_is_contender(zk_path_name(bytes_of_text(place->path))) ||
	    zk_path_is_system(bytes_of_text(place->path)))
		return EPERM;
	renaming->from = mem_strdup(place->path);
	renaming->source = node_of_path(renaming->fs->nodes, from_path(renaming));
	if (renaming->source)
		node_hold(renaming->source);
	return 0;
}

static void on_from_place(void *data, int error, const struct place *place)
{
	struct renaming *renaming = data;

	if (!error)
		error = take_source(renaming, place);
	else if (error == EINVAL)
		error = ENOENT;
	if (error)
		rename_finish(renaming, error);
	else
		place_find(renaming->fs, renaming->to_dir, renaming->to_shown, on_to_place,
			   renaming);
}

void namespace_rename(struct request *request, struct node *dir, const char *shown,
		      struct node *to_dir, const char *to_shown, unsigned flags)
{
	struct renaming *renaming;

	if (flags && flags != RENAME_NOREPLACE && flags != RENAME_EXCHANGE) {
		request_reply_error(request, EINVAL);
		return;
	}
	if (!dir->attached || !to_dir->attached) {
		gone_refuse(request, dir->attached ? to_dir : dir);
		return;
	}
	renaming = mem_zalloc(sizeof(*renaming));
	buf_init(&renaming->acl_memory, SIZE_MAX); /* a reply bounds it */
	renaming->request = request_hold(request);
	renaming->fs = request->fs;
	renaming->then = on_outcome;
	renaming->dir = node_hold(dir);
	renaming->to_dir = node_hold(to_dir);
	renaming->to_shown = mem_strdup(to_shown);
	renaming->flags = flags;
	place_find(renaming->fs, dir, shown, on_from_place, renaming);
}
