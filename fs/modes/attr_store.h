#ifndef FS_ATTR_STORE_H
#define FS_ATTR_STORE_H

#include "fs/core/fs.h"

/*
 * Changing the stored attributes (fs/base/attrs.h) of an existing znode, in one round trip:
 *
 *	setACL    with the aversion that was read, so that no other change of the ACL is lost
 *	multi     the notice (src/zk/rename_marker.h), because no watch reports a setACL
 *	exists    only fills the cache for the caller's next step
 *
 * Nothing is changed if the znode has these attributes already. A mode also narrows or widens the
 * ACL (fs/modes/privacy.h), and that of a directory the ACLs below it.
 *
 * Programs copy times and ordinary modes without being asked to, and must work without the admin
 * permission. So a refusal of such a change is ignored, and logged once.
 */
struct attr_change {
	struct attrs attrs;   /* the fields to set */
	struct author author; /* of the system call */
	zxid_t mzxid;         /* of the version that the mtime belongs to; 0: the current one */
	bool follows_mv;      /* the notice must leave the trace of the rename marker intact */
	int32_t aversion;     /* with follows_mv: at the mv. A later change of attributes wins */
	bool distrusts_cache; /* only the server can tell that there is nothing to change */
	uid_t owner;    /* unless 0, the change fails with EPERM if the znode has another owner */
	bool ends_edit; /* install(1) sets the mode of a successor, whose ACL may forbid that */
	bool clears_setuid; /* in the mode that results */
	/*
	 * A write follows at once. The caller has stamped the mtime, and its event is the notice.
	 */
	bool precedes_write;
};

/* then gets 0 or an errno. With EIO the outcome is unknown, which has been logged. */
void attr_store(struct fs *fs, struct node *node, const struct attr_change *change,
		void (*then)(void *data, int error), void *data);

#endif
