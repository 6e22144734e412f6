#ifndef CLIENT_ATTRS_ENTRY_H
#define CLIENT_ATTRS_ENTRY_H

#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#include "src/base/msec.h"
#include "src/zk/acl.h"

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
 * zkfsd keeps the entry when a client that does not know it sets an ACL (prep_set_acl).
 *
 * A setData does not change the ACL, so a stored mtime comes with a stamp: a hash of the state of
 * the znode that it belongs to. After any client's write the stamp no longer matches, and the
 * znode's own mtime is shown.
 *
 * A private mode narrows the ACL (privacy.h). The field private=WORLD.ADDED.AVERSION says
 * how to undo that: the permissions that world:anyone had, and whether the first entry was added.
 * It holds only at that aversion, so an ACL that somebody has set since is never widened.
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
	ATTRS_AVERSION_DIGITS = 8, /* hexadecimal */
	/* The longest text that is written, and the most that its entry adds to a request. */
	ATTRS_TEXT_SIZE_MAX = 192,
	ATTRS_ENTRY_SIZE_MAX = ATTRS_TEXT_SIZE_MAX + 24,
};

struct narrowing {
	int32_t aversion;
	uint8_t world_perms; /* 0: the ACL is not narrowed */
	bool has_added;
};

struct attrs {
	unsigned has; /* ATTRS_*: the fields that are set */
	enum attrs_type type;
	mode_t mode; /* within 07777 */
	uid_t uid;
	gid_t gid;
	struct narrowing narrowing;
	/* These two are not stored. */
	bool is_protected; /* not everybody may read the znode, even without the narrowing */
	bool is_root;      /* of the mount */
	struct timespec mtime;
	uint64_t stamp;  /* with mtime */
	msec_t ctime_ms; /* of the last change of the attributes */
};

/* The mode that the umask 022 gives, and that mounts without options show. */
mode_t attrs_usual_mode(enum attrs_type type);
/*
 * Whether the mode keeps other users from reading a file, or from listing or entering a directory.
 */
bool attrs_are_private(const struct attrs *attrs);

/* ---- the text ---- */

/* False: the text is malformed, or of another version. */
bool attrs_parse(struct bytes text, struct attrs *ret_attrs);
/* The result points into ret_text. It is null if there is nothing to store. */
struct bytes attrs_format(const struct attrs *attrs, char ret_text[ATTRS_TEXT_SIZE_MAX]);

/* ---- the entry in an ACL ---- */

/* The text of the first entry, or null. It is complete even if getACL has masked digests. */
struct bytes attrs_text_of(const struct zk_acls *acls);
/* All that a znode's ACL tells. A malformed entry counts as none, and the result is false. */
bool attrs_read(const struct zk_acls *acls, int32_t aversion, struct attrs *ret_attrs);
/* The offset in acls->encoded of the aversion of a narrowing that holds; else 0. */
size_t attrs_find_narrowing(const struct zk_acls *acls, int32_t aversion);
/* Make the narrowing at that offset of an encoded ACL hold at another aversion. */
void attrs_renew_narrowing(struct buf *encoded, size_t at, uint32_t aversion);

/*
 * The permissions of acls, with an entry for text unless that is null. The result points into
 * memory, which is emptied first and must hold neither argument.
 */
struct zk_acls attrs_join_text(const struct zk_acls *acls, struct bytes text, struct buf *memory);
/* attrs_join_text with the text of attrs. */
struct zk_acls attrs_join(const struct zk_acls *acls, const struct attrs *attrs,
			  struct buf *memory);

#endif
