#ifndef FS_DIR_H
#define FS_DIR_H

#include "fs/request/request.h"

/*
 * Directory streams. A stream is a snapshot of the names, taken by opendir, and
 * renewed whenever it is read from the beginning. Names that come later aren't in
 * it, and its offsets stay valid whatever is removed.
 *
 * A listing has the znode's children without lock contenders, the unborn files,
 * and .data where it isn't empty. Type and inode number are those of stat(2).
 * The Stats for them are asked for many at a time, ahead of the reader; entries
 * whose znode is gone by then are left out.
 *
 * That would cost two requests for each name of a long queue. So in a stream of more than
 * DIR_TYPED_MAX entries, those that are not cached have DT_UNKNOWN and a provisional inode number,
 * unless the reader looks the names up anyway.
 *
 * A READDIRPLUS gives the kernel the nodes, too, if the reader is known to look the names up. Else
 * the nodes would cost memory, and make the mount raise events that nobody watches for. It leaves
 * out those that the kernel has cached.
 */
enum { DIR_TYPED_MAX = 2048 };

void dir_open(struct request *request, struct node *dir, struct fuse_file_info *fi);
void dir_read(struct request *request, struct fuse_file_info *fi, size_t size, off_t offset,
	      bool is_plus);
void dir_release(struct request *request, struct fuse_file_info *fi);
/* Free the streams that are still open at the end of the mount, after the client is gone. */
void dir_free_all(struct fs *fs);

#endif
