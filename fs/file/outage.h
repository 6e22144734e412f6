#ifndef FS_OUTAGE_H
#define FS_OUTAGE_H

#include "fs/core/fs.h"

/*
 * What a lost connection and an expired session do to the open files.
 *
 * Most programs ignore the result of close(2), so its commit is *patient*: it is tried again for
 * COMMIT_PATIENCE_MS. So is every other commit whose error no system call reports. A commit is
 * *late* once no server has answered for the timeout. That ends the wait of every caller that can
 * be told of an error.
 *
 * A handle *survives* an expired session if it has a draft that depends on no lock and no ephemeral
 * znode. Its reads and writes fail like those of all others, but its close commits.
 *
 * A commit that was late, or has survived, is *guarded*: it replaces no value that was stored after
 * the mount's last contact with the servers. An append replaces none anyway.
 */

/* The connection is lost: each file is looked at again before it is written to. */
void outage_begin(struct fs *fs);
/* The session has a server. Patient commits continue. */
void outage_end(struct fs *fs);
/* The session has expired: the handles that were opened in it answer EIO from now on. */
void outage_expire(struct fs *fs);
/* A lock of this mount is about to end. A late commit must not follow that to the server. */
void outage_note_unlock(struct fs *fs);
/* The mount is ending, so no commit waits for a server any longer. */
void outage_give_up(struct fs *fs);

#endif
