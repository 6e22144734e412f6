#ifndef FS_XATTR_H
#define FS_XATTR_H

#include "fs/request/request.h"

/*
 * Extended attributes: user.zk.NAME is what ZooKeeper knows of a znode. They are
 * never listed, because cp -a and tar would copy them. Of these, user.zk.acl can
 * be set, and user.zk.data removed: the data becomes null, and so a znode
 * without children becomes a directory. The names that the kernel and tools ask
 * for by themselves are answered without asking the server.
 *
 * user.zk.mount_namespace is the inode number of the mount namespace of zkfs, for zkrun.
 *
 * user.zk.journal is a ticket: the current position of fs/cache/journal.h, a dot, and its proof.
 * user.zk.journal.TICKET[.POSITION] of the same directory has a line for each entry at or below
 * which something may have changed since the later of the two positions, or fails with EOVERFLOW.
 * zkrun relies on both, also that of another release.
 */
void xattr_get(struct request *request, struct node *node, const char *name, size_t size);
void xattr_set(struct request *request, struct node *node, const char *name, const void *value,
	       size_t size);
void xattr_remove(struct request *request, struct node *node, const char *name);
void xattr_list(struct request *request, size_t size);

#endif
