/*
 * rename(2) of a file, as one multi:
 *
 *	target        operations
 *	------        ----------
 *	absent        create target with the value and the ACL, delete source
 *	a file        set target to the value, delete source
 *	a file with   delete target, create it with the value and the ACL, delete source:
 *	more readers  a multi can't hold a setACL (fs/core/protect.h)
 *	a file with   the same, with the target's permissions and the source's attributes
 *	another mode
 *	or owner
 *	.data of D    set D to the value, delete source
 *	in a mode     create as the mode says, delete source
 *
 * rename_kind.c chooses the lifetime of the target. An edit (fs/names/edit.h) never gives it a
 * wider ACL.
 *
 * Before the source is deleted, a rename marker is created and deleted where the target can have
 * one (src/zk/rename_marker.h).
 *
 * With the option posix the mtime stays. A setData can't do that, so a setACL follows it.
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

#include "fs/core/inval.h"
#include "fs/core/listing.h"
#include "fs/core/name.h"
#include "fs/core/place.h"
#include "fs/core/protect.h"
#include "fs/file/file.h"
#include "fs/names/edit.h"
#include "fs/names/edit_warn.h"
#include "fs/names/gone.h"
#include "fs/names/namespace.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

static void release(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;

	if (renaming->source)
		node_drop(fs, renaming->source);
	node_drop(fs, renaming->dir);
	node_drop(fs, renaming->to_dir);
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

void rename_finish(struct renaming *renaming, int error)
{
	request_reply_error(renaming->request, error);
	release(renaming);
}

/* Use the permissions of acls, and the attributes in text. */
static void take_acls(struct renaming *renaming, const struct zk_acls *acls, struct bytes text)
{
	struct buf memory;

	buf_init(&memory, SIZE_MAX); /* replies bound it */
	renaming->acls = attrs_join_text(acls, text, &memory);
	buf_release(&renaming->acl_memory);
	renaming->acl_memory = memory;
}

static bool is_foreign(const struct renaming *renaming, const struct zk_stat *stat)
{
	return stat->ephemeral_owner &&
	       stat->ephemeral_owner != zk_client_session_id(client_session(renaming->fs->client));
}

/* Unlike an editor, mv(1) asks for a free name with RENAME_NOREPLACE. */
static void note_immovable(struct renaming *renaming)
{
	if (!renaming->flags && !node_of_path(renaming->fs, to_path(renaming)))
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

/* ---- the ACLs ---- */

/* The source's attributes get a stamp for the target, which keeps the mtime. */
static void stamp_acls(struct renaming *renaming)
{
	char memory[ATTRS_TEXT_SIZE_MAX];

	attrs_stamp_new(&renaming->attrs, to_path(renaming), renaming->value->size, 0);
	take_acls(renaming, &renaming->acls, attrs_format(&renaming->attrs, memory));
}

static void keep_target_attrs(struct renaming *renaming)
{
	struct attrs attrs = edit_kept_attrs(renaming->fs, &renaming->replaced->attrs);
	char memory[ATTRS_TEXT_SIZE_MAX];

	if (attrs.has && !(renaming->attrs.has & ATTRS_ACCESS))
		take_acls(renaming, &renaming->acls, attrs_format(&attrs, memory));
}

static void create_target(struct renaming *renaming)
{
	const struct predecessor *old = renaming->replaced;

	rename_choose_kind(renaming);
	if (old)
		keep_target_attrs(renaming);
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

/* The old ACL has readers that the source omits, so the target gets the ACL of the source. */
static void create_with_source_acl(struct renaming *renaming, const struct zk_acls *old)
{
	if (!edit_is_temporary(renaming->moved)) {
		create_target(renaming);
	} else if (protect_is_within(&renaming->acls, old)) {
		edit_warn_of_lost_readers(renaming->fs, renaming->to);
		create_target(renaming);
	} else {
		edit_warn(renaming->fs, renaming->to,
			  "a program may not replace it with a new file, because its ACL and the "
			  "default one each permit something that the other does not; write it in "
			  "place");
		rename_finish(renaming, EACCES);
	}
}

/* The old file is gone, and no editor restores it after a failure. So the ACL is narrowed. */
static void create_with_common_acl(struct renaming *renaming, const struct zk_acls *old)
{
	int32_t own_perms = birth_own_perms(renaming->fs->options, &renaming->acls).certain;
	struct zk_acls common;
	struct buf memory;

	buf_init(&memory, SIZE_MAX); /* a reply bounds it */
	common = protect_common(&renaming->acls, own_perms, old, &memory);
	if (common.count > 0) {
		edit_warn_of_lost_readers(renaming->fs, renaming->to);
		take_acls(renaming, &common, attrs_text_of(&renaming->acls));
		create_target(renaming);
	} else {
		edit_warn(
			renaming->fs, renaming->to,
			"a program has removed it and may not replace it, because its ACL and the "
			"default one have nothing in common");
		rename_finish(renaming, EACCES);
	}
	buf_release(&memory);
}

/* The target is absent because the caller has just removed or renamed it. */
static void create_successor(struct renaming *renaming)
{
	struct zk_acls acls;
	struct buf memory;

	buf_init(&memory, SIZE_MAX); /* a reply bounds it */
	acls = edit_copy_acls(renaming->fs, renaming->replaced, &memory);
	if (acls.count == 0) {
		rename_finish(renaming, EACCES);
	} else if (protect_allows(&renaming->acls, &acls)) {
		take_acls(renaming, &acls, attrs_text_of(&renaming->acls));
		create_target(renaming);
	} else if (edit_is_temporary(renaming->moved)) {
		create_with_common_acl(renaming, &acls);
	} else {
		create_target(renaming);
	}
	buf_release(&memory);
}

/* The target keeps its permissions, which are as strict as those of the source. */
static void keep_target_acl(struct renaming *renaming, const struct zk_acls *acls)
{
	if (renaming->target != TARGET_FILE || !renaming->target_differs) {
		rename_submit(renaming);
	} else if (protect_is_masked(acls)) {
		rename_finish(renaming, EACCES);
	} else {
		take_acls(renaming, acls, attrs_text_of(&renaming->acls));
		renaming->target = TARGET_EXPOSED;
		create_target(renaming);
	}
}

/* In an edit, a masked digest with the name of this mount's user stands for this session. */
static bool may_keep(const struct renaming *renaming, const struct zk_acls *acls)
{
	struct zk_acls copy;
	struct buf memory;
	bool allows;

	buf_init(&memory, SIZE_MAX); /* a reply bounds it */
	copy = birth_copy_acls(renaming->fs->options, acls, &memory);
	if (copy.count == acls->count && edit_is_temporary(renaming->moved))
		acls = &copy;
	allows = protect_allows(&renaming->acls, acls);
	buf_release(&memory);
	return allows;
}

static void on_target_acl(void *data, int32_t code, int error, struct znode *znode)
{
	struct renaming *renaming = data;

	if (!error && znode->acl.is_refused)
		error = EACCES;
	if (!error && may_keep(renaming, &znode->acl.list)) {
		keep_target_acl(renaming, &znode->acl.list);
	} else if (error && error != EACCES && error != ENOENT) {
		rename_finish(renaming, error);
	} else if (renaming->target == TARGET_DATA) {
		rename_finish(renaming,
			      error ? error : EACCES); /* a directory can't be created again */
	} else if (error == ENOENT) {
		renaming->target = TARGET_ABSENT;
		set_replaced(renaming, NULL);
		create_target(renaming);
	} else {
		renaming->target = TARGET_EXPOSED;
		create_with_source_acl(renaming, error ? &(struct zk_acls){0} : &znode->acl.list);
	}
}

static void warn_if_exposed(const struct renaming *renaming)
{
	const struct znode *dir = renaming->target == TARGET_DATA ? renaming->to_dir->znode : NULL;
	const struct zk_acls *acls = dir ? &dir->acl.list : NULL;

	if (renaming->replaced)
		acls = &renaming->replaced->acls;
	if (acls && acls->count > 0 && renaming->tries == 0)
		edit_warn_if_exposed(renaming->fs, renaming->to, acls, renaming->from,
				     &renaming->acls);
}

/* The source's ACL is known, and so is the kind of target. */
static void choose_acls(struct renaming *renaming)
{
	warn_if_exposed(renaming);
	if (renaming->fs->options->posix && !renaming->must_copy)
		stamp_acls(renaming);
	if (renaming->must_copy)
		rename_leave_to_copy(renaming);
	else if (renaming->target == TARGET_ABSENT && renaming->replaced)
		create_successor(renaming);
	else if (target_event(renaming) == ZK_EVENT_NODE_CREATED)
		create_target(renaming);
	else if (protect_is_public(&renaming->acls) && !renaming->target_differs)
		rename_submit(renaming);
	else
		znode_get(renaming->fs, to_path(renaming), ZNODE_STAT, on_target_acl, renaming);
}

/* Make the next znode_get of path wait for an ACL that is read now. */
static void distrust_acl(struct fs *fs, struct bytes path)
{
	znode_refresh_acl(fs, path);
	znode_forget(fs, path, ZNODE_STAT);
}

/* ---- looking at source and target ---- */

/* Whether mounts with posix would let more users read the value under the target's attributes. */
static bool would_reveal(const struct renaming *renaming, const struct attrs *of_target)
{
	struct fs_options options = *renaming->fs->options;
	struct attrs source;
	struct attrs target;

	if (!options.posix && !(renaming->attrs.has & ATTRS_MODE))
		return false;
	options.posix = true;
	source = attrs_shown(&renaming->attrs, ATTRS_FILE, &options);
	target = attrs_shown(of_target, ATTRS_FILE, &options);
	return attrs_add_readers(&source, &target);
}

static void compare_attrs(struct renaming *renaming, const struct znode *znode)
{
	const struct fs_options *options = renaming->fs->options;
	enum attrs_type type = node_shows_link(renaming->fs, znode) ? ATTRS_LINK : ATTRS_FILE;
	struct attrs target = attrs_shown(&znode->attrs, type, options);
	struct attrs source =
		attrs_shown(&renaming->attrs,
			    renaming->source ? node_type(renaming->source) : ATTRS_FILE, options);

	if (znode->stat.ephemeral_owner)
		target.mode &= ~(mode_t)S_ISVTX;
	/* A target whose ACL is hidden can't be created again with it. */
	renaming->target_differs =
		!znode->acl.is_refused && (options->posix ? attrs_differences(&source, &target) != 0
							  : would_reveal(renaming, &znode->attrs));
}

/* A program that only swaps or rotates files makes no edit, so each keeps its own ACL. */
static void find_predecessor(struct renaming *renaming)
{
	struct predecessor *old = edit_find(renaming->request, renaming->to_dir, to_path(renaming));
	bool is_edit =
		old && (old->fate == PREDECESSOR_BACKED_UP || edit_is_temporary(renaming->moved));

	if (old && !is_edit && !protect_allows(&old->acls, &renaming->acls))
		edit_warn(renaming->fs, renaming->to,
			  "a program has given its name to another file, which has more readers");
	edit_warn_if_late(renaming->request, renaming->to_dir, to_path(renaming), &renaming->acls,
			  !renaming->stat.ephemeral_owner);
	set_replaced(renaming, is_edit ? predecessor_hold(old) : NULL);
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
	} else if (node_shows_dir(renaming->fs, znode)) {
		rename_finish(renaming, EISDIR);
	} else {
		renaming->target = TARGET_FILE;
		renaming->target_czxid = znode->stat.czxid;
		renaming->mode = (struct create_mode){0};
		set_replaced(renaming, edit_describe(renaming->request, renaming->to_dir, znode));
		compare_attrs(renaming, znode);
		renaming->target_differs |= rename_changes_kind(renaming);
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

/* .data has the mode of its directory, and is no link. */
static int check_data_target(const struct renaming *renaming)
{
	if (renaming->source && renaming->source->is_link)
		return EPERM;
	return would_reveal(renaming, &renaming->to_dir->attrs) ? EACCES : 0;
}

static void look_at_target(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;
	struct node *node;

	if (renaming->target == TARGET_DATA || renaming->target == TARGET_MODE) {
		choose_acls(renaming);
		return;
	}
	node = node_of_path(fs, to_path(renaming));
	if (node && node_is_unborn(node)) {
		if (renaming->flags & RENAME_NOREPLACE)
			rename_finish(renaming, EEXIST);
		else
			file_settle(node, on_target_settled, renaming);
		return;
	}
	if (listing_lacks(fs, to_path(renaming)))
		on_target(renaming, ZK_NONODE, ENOENT, NULL);
	else
		znode_get_shown(fs, to_path(renaming), on_target, renaming);
}

static void rename_tree(struct renaming *renaming);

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
	take_acls(renaming, &znode->acl.list, attrs_text_of(&znode->acl.list));
	renaming->attrs = node_attrs_to_keep(znode, false);
	if (znode->stat.ephemeral_owner)
		renaming->attrs.mode &= ~(mode_t)S_ISVTX;
	value_drop(renaming->value);
	renaming->value = value_hold(znode->value);
	renaming->stat = znode->stat;
	if (znode->attrs_are_lost)
		stamp_acls(renaming); /* the target stays private, also without posix */
	error = renaming->target == TARGET_DATA ? check_data_target(renaming) : 0;
	if (!error)
		error = rename_check_kind(renaming);
	if (error)
		rename_finish(renaming, error);
	else
		look_at_target(renaming);
}

static bool may_have_target(const struct renaming *renaming)
{
	if (renaming->target == TARGET_DATA || renaming->target == TARGET_MODE)
		return renaming->target == TARGET_DATA;
	return !listing_lacks(renaming->fs, to_path(renaming));
}

/* The questions about the target go out with those about the source. */
static void read_source(struct renaming *renaming)
{
	struct fs *fs = renaming->fs;

	distrust_acl(fs, from_path(renaming));
	znode_refresh(fs, from_path(renaming), ZNODE_DATA);
	if (may_have_target(renaming)) {
		distrust_acl(fs, to_path(renaming));
		znode_refresh(fs, to_path(renaming), ZNODE_STAT);
	}
	znode_get(fs, from_path(renaming), ZNODE_DATA, on_source, renaming);
}

static void on_source_settled(void *data, int error)
{
	struct renaming *renaming = data;

	/* Shells ignore the error of close(2), and would put an incomplete file in place. */
	if (renaming->source && renaming->source->lacks_writes)
		error = EIO;
	if (error) {
		rename_finish(renaming, error);
		return;
	}
	read_source(renaming);
}

void rename_begin_again(struct renaming *renaming)
{
	renaming->tries++;
	znode_forget(renaming->fs, to_path(renaming), ZNODE_STAT | ZNODE_DATA);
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
	else if (renaming->must_copy && !(renaming->source && node_is_unborn(renaming->source)))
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
	if (error)
		rename_finish(renaming, error);
	else
		file_after_released(renaming->fs, on_turn, renaming);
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
	renaming->source = node_of_path(renaming->fs, from_path(renaming));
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

	if (flags && flags != RENAME_NOREPLACE &&
	    (flags != RENAME_EXCHANGE || !request->fs->options->posix)) {
		request_reply_error(request, EINVAL);
		return;
	}
	if (!dir->attached || !to_dir->attached) {
		gone_refuse(request, dir->attached ? to_dir : dir);
		return;
	}
	renaming = mem_zalloc(sizeof(*renaming));
	buf_init(&renaming->acl_memory, SIZE_MAX); /* a reply bounds it */
	renaming->request = request;
	renaming->fs = request->fs;
	renaming->dir = dir;
	renaming->to_dir = to_dir;
	renaming->to_shown = mem_strdup(to_shown);
	renaming->flags = flags;
	request_hold(request);
	node_hold(dir);
	node_hold(to_dir);
	place_find(renaming->fs, dir, shown, on_from_place, renaming);
}
