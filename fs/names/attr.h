#ifndef FS_ATTR_H
#define FS_ATTR_H

#include "fs/request/request.h"

/*
 * Attributes of files. A new size is a truncation (fs/file/file.h). An mtime of "now", which is
 * what touch(1) sets, is a setData of the same value. Modes, owners and explicit mtimes are stored
 * (fs/base/attrs.h). While no server answers, the root shows the times that were known last.
 */
void attr_get(struct request *request, struct node *node);
void attr_set(struct request *request, struct node *node, const struct stat *attr, int to_set,
	      struct fuse_file_info *fi);

/*
 * Until a server has first answered, the kernel checks the default mode in place of the root's. If
 * the request has passed that way and dir is the root, check its real mode for want (R_OK or X_OK).
 * then gets 0 or an errno, usually at once.
 */
void attr_check_root(const struct request *request, const struct node *dir, int want,
		     void (*then)(void *data, int error), void *data);

#endif
