#ifndef FS_ATTRS_H
#define FS_ATTRS_H

#include "src/client/attrs_entry.h"
#include "src/zk/record.h"

struct fs_options;

/* What the stored attributes (src/client/attrs_entry.h) mean to a mount. Pure. */

/* ---- values ---- */

/* Copy the fields that are set in from. */
void attrs_merge(struct attrs *attrs, const struct attrs *from);
/* The fields that are set in only one of the two, or to different values. Stamps are ignored. */
unsigned attrs_differences(const struct attrs *a, const struct attrs *b);

/*
 * The ATTRS_ACCESS fields that a mount shows for something of that type. Without a stored mode, a
 * protected znode is private, unless it is the root or an option has set the mode.
 */
struct attrs attrs_shown(const struct attrs *stored, enum attrs_type type,
			 const struct fs_options *options);
/* Whether all mounts show the same type, mode, owner and group for both. */
bool attrs_are_shown_alike(const struct attrs *a, const struct attrs *b);

/* Whether they tell nothing but what holds for an open znode without an entry. */
bool attrs_are_blank(const struct attrs *attrs);

/*
 * Return what is stored after a change. Other clients see the entry in the ACL, so a znode gets one
 * only if the result differs from what is shown without it. The time of a directory does not count.
 * An entry is never removed, because other mounts would take that for a loss (fs/cache/acl.c).
 */
struct attrs attrs_after(const struct attrs *stored, const struct attrs *change,
			 enum attrs_type type, const struct fs_options *options);

/* The mode that remains after a write by a user other than root. */
mode_t attrs_without_setuid(mode_t mode);

/* Whether more users can read under to than under from. Both are results of attrs_shown. */
bool attrs_add_readers(const struct attrs *from, const struct attrs *to);

/* Whether everybody who may enter the directory dir may also enter other. Both are shown ones. */
bool attrs_enter_within(const struct attrs *dir, const struct attrs *other);

/*
 * Remove from a file's mode the classes of users that the directory dir may keep out. False: it
 * may keep out the file's owner, whom no mode restricts. The user insider is known to get in.
 */
bool attrs_confine(struct attrs *file, const struct attrs *dir, uid_t insider);

/* ---- mtimes ---- */

/*
 * Stamp the mtime for a znode with that Stat. The mtime of a directory also ends when a name comes
 * or goes, but it survives one notice (src/zk/rename_marker.h).
 */
void attrs_stamp(struct attrs *attrs, const struct zk_stat *stat, bool is_dir);
/*
 * The same for a file that a create or a setData of size bytes is about to give that version. The
 * path is in the stamp, because a client that copies the ACL to another znode resets the version. A
 * sequential path has no digits yet.
 */
void attrs_stamp_new(struct attrs *attrs, struct bytes path, size_t size, int32_t version);
/* Whether there is a stored mtime, and the znode has not changed since it was stamped. */
bool attrs_mtime_holds(const struct attrs *attrs, struct bytes path, const struct zk_stat *stat,
		       bool is_dir);

/* Whether the stored type is that of a link, and the value has the size of a target. */
bool attrs_show_link(const struct attrs *attrs, const struct zk_stat *stat);

#endif
