#ifndef FS_DIR_H
#define FS_DIR_H

#include "fs/core/request.h"

/*
 * Directory streams. A stream is a snapshot of the names, taken by opendir, and
 * again when it is read from the beginning a second time (rewinddir). Names that
 * come later aren't in it, and its offsets stay valid whatever is removed.
 *
 * A listing has the znode's children without lock contenders, the unborn files,
 * and .data where it isn't empty. Type and inode number are those of stat(2).
 * The Stats for them are asked for many at a time, ahead of the reader; entries
 * whose znode is gone by then are left out.
 */
void dir_open(struct request *request, struct node *dir, struct fuse_file_info *fi);
void dir_read(struct request *request, struct fuse_file_info *fi, size_t size, off_t offset);
void dir_release(struct request *request, struct fuse_file_info *fi);

#endif
