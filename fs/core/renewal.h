#ifndef FS_RENEWAL_H
#define FS_RENEWAL_H

#include "src/base/bytes.h"

struct fs;

/*
 * Renewals keep the directories recent (znode_is_recent) in which this mount has lately created
 * something. Only then can the next create be opened without asking the server whether the name is
 * free and the ACL permits it. A script that pauses between its creates would otherwise wait for
 * two round trips each time.
 *
 * A renewal is one request every ZNODE_RENEW_MS, which nobody waits for. It ends a session timeout
 * after the last create, when the rest of the cache expires too.
 */
enum { RENEWALS_MAX = 4 };

struct renewals *renewals_new(struct fs *fs);
/* Call it before the cache is released. The memory is freed when the loop has closed the timers. */
void renewals_free(struct renewals *renewals);

/* The directory has just been asked for, after a create in it. It replaces the least recent one. */
void renewal_begin(struct fs *fs, struct bytes dir_path);

#endif
