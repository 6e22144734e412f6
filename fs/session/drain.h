#ifndef FS_DRAIN_H
#define FS_DRAIN_H

struct fs;

/*
 * The layers below call nothing above them. The cache (fs/cache/output.h) and the table of nodes
 * (struct node_record) leave outputs instead. This hands each to its taker until none is left.
 *
 * Call it after each input of the mount: a FUSE request, a callback of the client, a turn of the
 * loop. So no handler is interrupted, and no input finds the outputs of an earlier one. Returns
 * whether there were any.
 */
bool drain(struct fs *fs);

#endif
