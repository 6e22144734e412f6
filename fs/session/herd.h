#ifndef FS_HERD_H
#define FS_HERD_H

#include "fs/core/fs.h"
#include "src/zk/opcode.h"

/*
 * With one-shot watches, each contender that comes or goes fires the child watch of the lock's file
 * on every mount that knows the file. If they all listed it to set the watch again, one unlock
 * would cost as many lists as there are mounts.
 *
 * So if the last list had a queue of contenders and nothing else, the event outdates the cache at
 * once, but its list waits HERD_DELAY_PER_WAITER_MS for each waiter. However long the queue is, its
 * mounts then send about one list in that time. Only the inotify events of a chmod or of a real
 * child are late; any access to the file, and a sync, finds those changes at once.
 */

struct herd;

struct herd *herd_new(struct fs *fs);
void herd_free(struct herd *herd);

/* True: the event is taken, and goes to change_event later. */
bool herd_delays(struct herd *herd, enum zk_event_type type, struct bytes path);

#endif
