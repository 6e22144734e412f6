#ifndef FS_ATTRS_H
#define FS_ATTRS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#include "src/base/msec.h"
#include "src/zk/acl.h"
#include "src/zk/attrs_entry.h"
#include "src/zk/record.h"

struct fs_options;

/*
 * Stored attributes: the type, mode, owner, group and times of a znode. They are one more entry in
 * its ACL, so every server stores them, in the transaction that creates the znode, and other
 * clients see the same data and children as without them. The entry permits nothing:
 *
 *	digest:zkfs=1;type=file;mode=0644;uid=0;gid=0;mtime=1577836800.000000000;stamp=HEX:0:
 *
 * The text is the user part of a digest id, which getACL shows to every reader. Each field after
 * the first is optional, and unknown fields are skipped. A change that older mounts must not
 * ignore needs another number in the first field.
 *
 * A setData does not change the ACL, so a stored mtime comes with a stamp: a hash of the state of
 * the znode that it belongs to. After any client's write the stamp no longer matches, and the
 * znode's own mtime is shown.
 *
 * Pure. Any client may have written the text.
 */
enum attrs_type { ATTRS_FILE, ATTRS_DIR, ATTRS_LINK };

enum {
	ATTRS_TYPE = 1,
	ATTRS_MODE = 2,
	ATTRS_UID = 4,
	ATTRS_GID = 8,
	ATTRS_MTIME = 16,
	ATTRS_CTIME = 32,
	ATTRS_ACCESS = ATTRS_TYPE | ATTRS_MODE | ATTRS_UID | ATTRS_GID,
	/* The longest text that is written, and the most that its entry adds to a request. */
	ATTRS_TEXT_SIZE_MAX = 192,
	ATTRS_ENTRY_SIZE_MAX = ATTRS_TEXT_SIZE_MAX + 24,
};

struct attrs {
	unsigned has; /* ATTRS_*: the fields that are set */
	enum attrs_type type;
	mode_t mode; /* within 07777 */
	uid_t uid;
	gid_t gid;
	struct timespec mtime;
	uint64_t stamp;  /* with mtime */
	msec_t ctime_ms; /* of the last change of the attributes */
};

/* ---- the text ---- */

/* False: the text is malformed, or of another version. */
bool attrs_parse(struct bytes text, struct attrs *ret_attrs);
/* The result points into ret_text. It is null if no field is set. */
struct bytes attrs_format(const struct attrs *attrs, char ret_text[ATTRS_TEXT_SIZE_MAX]);

/* ---- the entry in an ACL ---- */

/* attrs_join_text with the text of attrs. */
struct zk_acls attrs_join(const struct zk_acls *acls, const struct attrs *attrs,
			  struct buf *memory);

/* ---- values ---- */

/* Copy the fields that are set in from. */
void attrs_merge(struct attrs *attrs, const struct attrs *from);
/* The fields that are set in only one of the two, or to different values. Stamps are ignored. */
unsigned attrs_differences(const struct attrs *a, const struct attrs *b);

/*
 * The ATTRS_ACCESS fields that a mount shows for something of that type. Without the option posix,
 * they are those of the options, less the permissions that a stored mode lacks.
 */
struct attrs attrs_shown(const struct attrs *stored, enum attrs_type type,
			 const struct fs_options *options);

/* The mode that remains after a write by a user other than root. */
mode_t attrs_without_setuid(mode_t mode);

/* Whether more users can read under to than under from. Both are results of attrs_shown. */
bool attrs_add_readers(const struct attrs *from, const struct attrs *to);

/* ---- mtimes ---- */

/*
 * Stamp the mtime for a znode with that Stat. The mtime of a directory also ends when a name comes
 * or goes, but it survives one notice (fs/core/witness.h).
 */
void attrs_stamp(struct attrs *attrs, const struct zk_stat *stat, bool is_dir);
/*
 * The same for a znode that is about to be created, together with child_count children. The path
 * is in the stamp, because a client that copies the ACL to another znode resets the version. A
 * sequential path has no digits yet.
 */
void attrs_stamp_new(struct attrs *attrs, struct bytes path, size_t size, size_t child_count);
/* The same for a file that a setData of size bytes is about to give that version. */
void attrs_stamp_next(struct attrs *attrs, struct bytes path, size_t size, int32_t version);
/* Whether there is a stored mtime, and the znode has not changed since it was stamped. */
bool attrs_mtime_holds(const struct attrs *attrs, struct bytes path, const struct zk_stat *stat,
		       bool is_dir);

#endif
