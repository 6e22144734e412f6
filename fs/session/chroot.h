#ifndef FS_CHROOT_H
#define FS_CHROOT_H

#include "fs/core/fs.h"
#include "src/zk/client.h"

/*
 * The check of the chroot at the start of a mount: whether it exists, and whether it is a symbolic
 * link or lies below one. A znode whose ACL the session can't read is taken for a directory.
 *
 * reply has the outcome of the last request, and the code of the one for the chroot. refusal is
 * NULL, or a sentence that names the link and the remedy. As with client_submit, another call
 * follows one with ZK_OUTCOME_LATE.
 */
typedef void (*chroot_then_fn)(const struct zk_reply *reply, const char *refusal, void *data);

/* 0, or the negative errno of client_submit, in which case then is not called. */
int chroot_check(struct fs *fs, chroot_then_fn then, void *data);

#endif
