#ifndef FS_AT_H
#define FS_AT_H

#include "fs/past/old.h"
#include "fs/request/request.h"

/*
 * The requests for .zkfs/at, .zkfs/stale and what is in them, and for the names in .zkfs/since.
 * Each function answers its request. Old files are read through the page cache, because they never
 * change.
 */
enum { AT_ATTR_TIMEOUT_S = 10 };

static inline double at_attr_timeout(const struct old *old)
{
	return old_is_latest(old) ? 0 : AT_ATTR_TIMEOUT_S;
}

/* ---- at_lookup.c ---- */

/* The kind of a name in .zkfs. False: it is not "at", "since" or "stale". */
bool at_is_top(const char *shown, enum old_kind *ret_kind);
void at_lookup_top(struct request *request, enum old_kind kind, const char *shown);
void at_lookup(struct request *request, struct old *dir, const char *shown);

/* ---- at.c ---- */

void at_getattr(struct request *request, struct old *old);
void at_readlink(struct request *request, struct old *old);
/* The attributes are user.zk.ephemeralOwner, and user.zk.zxid for the moment that is shown. */
void at_getxattr(struct request *request, const struct old *old, const char *name, size_t size);

void at_open(struct request *request, struct old *old);
void at_read(struct request *request, const struct fuse_file_info *fi, size_t size, off_t offset);
void at_lseek(struct request *request, const struct fuse_file_info *fi, off_t offset, int whence);

void at_opendir(struct request *request, struct old *dir);
void at_readdir(struct request *request, const struct fuse_file_info *fi, size_t size, off_t offset,
		bool is_plus);

/* For files and directories. */
void at_release(struct request *request, const struct fuse_file_info *fi);
void at_free_handles(struct past *past);

/* ---- visit.c ---- */

/*
 * A request for an old node. The kernel enforces the modes of that time. A visit also enforces the
 * last modes of the same znodes, so that the past is no way around a later chmod: of the node, and
 * of every directory above it, because the kernel may have cached their names. In .zkfs/stale the
 * kernel enforces the last modes itself (latest.h).
 *
 * want is R_OK to read the node, X_OK to look a name up in it, or 0. need is as for old_get, of the
 * node's znode. then runs once, with 0 or an errno; the request and the node are held until then.
 */
typedef void (*visit_then_fn)(struct request *request, struct old *old, void *data, int error);
void visit_old(struct request *request, struct old *old, int want, unsigned need,
	       visit_then_fn then, void *data);

#endif
