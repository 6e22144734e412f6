#ifndef FS_SYNC_H
#define FS_SYNC_H

#include "fs/request/request.h"

/*
 * sync DIR: afterwards, the mount shows every change that was answered to anybody before.
 *
 * ZooKeeper's sync alone does not promise that: a leader that has been replaced, and does not know
 * it yet, answers it. A zkfsd that has the recall extension (zk/recall.h) confirms its leader
 * first, and says so in its reply to a sync of ZK_RECALL_PATH. With any other server, a multi that
 * changes nothing follows: only a quorum can commit that. Until the connection is lost, later
 * calls send that multi alone.
 */
void sync_dir(struct request *request, struct node *dir);

/* No event tells of a changed ACL, so after a sync all permissions are asked for again. */
void sync_forget_acls(struct fs *fs);

#endif
