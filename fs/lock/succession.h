#ifndef FS_SUCCESSION_H
#define FS_SUCCESSION_H

#include <stdbool.h>

#include "src/base/bytes.h"
#include "src/zk/record.h"

struct fs;

/*
 * Taking a lock on the event of its release, without listing the contenders again. No new contender
 * can get ahead of a waiter, so its last list and the events since then tell whose turn it is. A
 * new list would prove three more things, which are proved here in other ways:
 *
 *  1. The session is alive. The event may have waited in the socket while this process was stopped
 *     for longer than the timeout. So the waiter reads its own znode every quarter of the timeout,
 *     and a read that was sent within half of the timeout must have been answered.
 *  2. The waiter's znode is still there. That read shows that its deletion would be reported.
 *  3. All events of the releasing transaction have arrived. The end of a session also deletes
 *     other ephemerals, so the kernel must hold none of that session. The rest of the cache is not
 *     used until one more request has been answered.
 *
 * Where any of this is in doubt, the waiter lists the contenders again.
 */
struct succession;

enum { SUCCESSION_BLOCKERS_MAX = 256, SUCCESSION_NODES_MAX = 10000 };

/* is_granted false: list the contenders again. The callee frees the succession. */
typedef void (*succession_then_fn)(void *data, bool is_granted);

/* path is that of the waiter's znode, and must stay valid. */
struct succession *succession_new(struct fs *fs, const char *path, succession_then_fn then,
				  void *data);
void succession_free(struct succession *succession); /* NULL is fine */
/* The same after the client is gone. */
void succession_discard(struct succession *succession);

/* The waiter's list has this contender, which holds it up. */
void succession_add_blocker(struct succession *succession, struct bytes name);
/* The session of the last of those, the predecessor. */
void succession_set_owner(struct succession *succession, session_id_t owner);

/* Any contender was deleted. */
void succession_deleted(struct succession *succession, struct bytes path);
/* The predecessor was deleted. then runs after the events that have already arrived. */
void succession_begin(struct succession *succession);

#endif
