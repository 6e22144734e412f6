#ifndef FS_FORMER_H
#define FS_FORMER_H

#include "src/base/bytes.h"
#include "src/zk/zxid.h"

struct fs;
struct node;
struct request;
struct znode;

/*
 * Former inodes. A mv over a file sets the data of the target's znode, so the znode stays. But
 * whoever has the old file open must keep it, and the kernel has one size and one page cache for an
 * inode. So the node of a replaced file that is open is detached, and the name gets a new one. The
 * old node is a former inode of the znode: its handles read the last value that they knew, and
 * their commits fail with ESTALE. A file that is not open keeps its node.
 *
 * A running program gets the same protection from every change of its file, because a local file
 * system would refuse that write with ETXTBSY.
 *
 * An inotify watch of the file itself stays on the former inode. So for as long as the kernel
 * holds that inode, the changes and the deletion of the znode are raised on it too. Its link count
 * stays 1 until then, or the kernel would remove the watch. A znode has at most FORMER_COUNT_MAX
 * such inodes; further ones end as a replaced file does on a local file system.
 */
enum { FORMER_COUNT_MAX = 16 };

/* A mv has replaced the file at path, by the txn zxid (0: the one that is being told). */
void former_replaced(struct fs *fs, struct bytes path, zxid_t zxid);

/*
 * A Stat shows a mv (src/zk/rename_marker.h) or an unreported change. Any
 * multi that changes a value and a child leaves the Stat of a mv, also if it makes a directory.
 */
void former_answered(struct fs *fs, struct znode *znode);

/*
 * stat(2) of a name that the kernel still has for a former inode can't be told from fstat(2), and
 * would show the old file. Only the invalidator can remove that name, and a sync holds the very
 * lock that it needs. But the kernel asks for the attributes of a directory before it looks at a
 * name in it. So that request waits for the invalidator, though for at most FORMER_WAIT_MS, because
 * its caller may hold the lock too.
 *
 * True: the request has to pause (fs/request/pause.h), and to ask again.
 */
bool former_holds_back(const struct request *request, struct node *dir);

#endif
