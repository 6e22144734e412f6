#include "fs/base/attrs.h"

#include <limits.h>
#include <sys/stat.h>

#include "fs/base/options.h"
#include "src/zk/stamp.h"

/* ---- values ---- */

void attrs_merge(struct attrs *attrs, const struct attrs *from)
{
	if (from->has & ATTRS_TYPE)
		attrs->type = from->type;
	if (from->has & ATTRS_MODE)
		attrs->mode = from->mode;
	if (from->has & ATTRS_UID)
		attrs->uid = from->uid;
	if (from->has & ATTRS_GID)
		attrs->gid = from->gid;
	if (from->has & ATTRS_MTIME) {
		attrs->mtime = from->mtime;
		attrs->stamp = from->stamp;
	}
	if (from->has & ATTRS_CTIME)
		attrs->ctime_ms = from->ctime_ms;
	attrs->has |= from->has;
}

unsigned attrs_differences(const struct attrs *a, const struct attrs *b)
{
	bool is_same_time =
		a->mtime.tv_sec == b->mtime.tv_sec && a->mtime.tv_nsec == b->mtime.tv_nsec;
	unsigned values =
		(a->type != b->type ? ATTRS_TYPE : 0u) | (a->mode != b->mode ? ATTRS_MODE : 0u) |
		(a->uid != b->uid ? ATTRS_UID : 0u) | (a->gid != b->gid ? ATTRS_GID : 0u) |
		(is_same_time ? 0u : ATTRS_MTIME) | (a->ctime_ms != b->ctime_ms ? ATTRS_CTIME : 0u);

	return (a->has ^ b->has) | (a->has & values);
}

/* A file becomes a directory when it gets a child, and the data of a directory is a file. */
static mode_t stored_mode_as(const struct attrs *stored, enum attrs_type type)
{
	bool was_dir = stored->type == ATTRS_DIR;

	if (!(stored->has & ATTRS_TYPE) || stored->type == type)
		return stored->mode;
	if (type != ATTRS_DIR && was_dir)
		return stored->mode & 0666;
	/* The mode 0777 of a link protects nothing, and must not let everybody write. */
	if (stored->type == ATTRS_LINK)
		return stored->mode & (type == ATTRS_DIR ? 0755 : 0644);
	return (stored->mode & 0777) | (stored->mode & 0444) >> 2;
}

static mode_t default_mode(const struct attrs *stored, enum attrs_type type,
			   const struct fs_options *options)
{
	if (type != ATTRS_DIR)
		return stored->is_protected && !options->has_file_mode ? 0600 : options->file_mode;
	return stored->is_protected && !stored->is_root && !options->has_dir_mode
		       ? 0700
		       : options->dir_mode;
}

struct attrs attrs_shown(const struct attrs *stored, enum attrs_type type,
			 const struct fs_options *options)
{
	return (struct attrs){
		.has = ATTRS_ACCESS,
		.type = type,
		.mode = stored->has & ATTRS_MODE ? stored_mode_as(stored, type)
						 : default_mode(stored, type, options),
		.uid = stored->has & ATTRS_UID ? stored->uid : options->uid,
		.gid = stored->has & ATTRS_GID ? stored->gid : options->gid,
	};
}

bool attrs_are_shown_alike(const struct attrs *a, const struct attrs *b)
{
	return !(attrs_differences(a, b) & ATTRS_ACCESS) &&
	       (a->is_protected == b->is_protected || (a->has & ATTRS_MODE));
}

bool attrs_are_blank(const struct attrs *attrs)
{
	return !attrs->has && !attrs->narrowing.world_perms && !attrs->is_protected;
}

/* An unusual mode is stored even if this mount shows it anyway, because other mounts may not. */
static bool needs_entry(const struct attrs *shown, const struct attrs *change)
{
	if (shown->type == ATTRS_LINK ||
	    (attrs_differences(shown, change) & change->has & ATTRS_ACCESS))
		return true;
	if ((change->has & ATTRS_MODE) && change->mode != attrs_usual_mode(shown->type))
		return true;
	return (change->has & ATTRS_MTIME) && shown->type != ATTRS_DIR;
}

struct attrs attrs_after(const struct attrs *stored, const struct attrs *change,
			 enum attrs_type type, const struct fs_options *options)
{
	struct attrs shown = attrs_shown(stored, type, options);
	struct attrs after = *stored;

	if (!stored->has && !needs_entry(&shown, change))
		return after;
	/* A mode means nothing without its owner, and the defaults differ from mount to mount. */
	if (change->has & ATTRS_ACCESS)
		attrs_merge(&after, &shown);
	attrs_merge(&after, change);
	return after;
}

mode_t attrs_without_setuid(mode_t mode)
{
	return mode & ~(mode_t)(mode & S_IXGRP ? S_ISUID | S_ISGID : S_ISUID);
}

bool attrs_add_readers(const struct attrs *from, const struct attrs *to)
{
	/* The owner of a file is taken for a member of its group. */
	bool group_reads = (from->mode & 0040) && from->gid == to->gid;

	if (from->mode & 0004)
		return false;
	if (to->mode & 0004)
		return true;
	return !group_reads && ((to->mode & 0040) || (to->uid != from->uid && to->uid != 0));
}

static bool lets_all_enter(const struct attrs *dir)
{
	return (dir->mode & 0011) == 0011;
}

/* The owner of a directory can give itself any permission. */
bool attrs_enter_within(const struct attrs *dir, const struct attrs *other)
{
	mode_t entering = dir->mode & 0011;

	if (lets_all_enter(other))
		return true;
	if (dir->uid != other->uid && dir->uid != 0)
		return false;
	return !entering || (dir->gid == other->gid && !(entering & ~other->mode));
}

bool attrs_confine(struct attrs *file, const struct attrs *dir, uid_t insider)
{
	/* The owner of a file is taken for a member of its group. */
	bool group_enters = (dir->mode & 0010) && dir->gid == file->gid;

	if (lets_all_enter(dir))
		return true;
	file->mode &= group_enters ? ~(mode_t)0007 : ~(mode_t)0077;
	return group_enters || file->uid == 0 || file->uid == dir->uid || file->uid == insider;
}

/* ---- mtimes ---- */

void attrs_stamp(struct attrs *attrs, const struct zk_stat *stat, bool is_dir)
{
	attrs->stamp = zk_stamp_of(stat, is_dir);
}

void attrs_stamp_new(struct attrs *attrs, struct bytes path, size_t size, int32_t version)
{
	attrs->stamp = zk_stamp_ahead(path, size, version, 0);
}

bool attrs_mtime_holds(const struct attrs *attrs, struct bytes path, const struct zk_stat *stat,
		       bool is_dir)
{
	return (attrs->has & ATTRS_MTIME) && zk_stamp_holds(attrs->stamp, path, stat, is_dir);
}

bool attrs_show_link(const struct attrs *attrs, const struct zk_stat *stat)
{
	return (attrs->has & ATTRS_TYPE) && attrs->type == ATTRS_LINK && stat->data_length > 0 &&
	       stat->data_length < PATH_MAX;
}
