#ifndef SERVER_RECALL_LOG_H
#define SERVER_RECALL_LOG_H

#include <stddef.h>

#include "replica/tree/apply.h"
#include "replica/tree/txn.h"
#include "src/base/buf.h"
#include "src/base/map.h"
#include "src/zk/recall.h"

/*
 * The replies to the last writes of every session of the ensemble, for clients that have lost them
 * (src/zk/recall.h). The log belongs to the replica and outlives its roles, since the question
 * often comes after a change of leader. It is given every committed transaction, in order.
 *
 * A session's floor is the zxid after which none of its replies is missing. Dropping a reply raises
 * the floor of that session alone. A session keeps its last ZK_RECALL_COUNT replies and a few more,
 * and none after it is closed. Beyond size_max, the sessions that have not written for the longest
 * time are cut to an equal share, so a busy session does not push out the replies of a quiet one.
 *
 * Invariants (recall_log_check):
 *  1. size is the memory of all sessions and replies, and at most size_max
 *  2. the zxids of a session's replies increase, lie above its floor, and none is above last
 */
struct recall_log {
	struct map sessions;
	struct list by_age; /* the same, the one that wrote last at the end */
	size_t size;
	size_t size_max;
	zxid_t floor; /* of the sessions that are not in the map */
	zxid_t last;  /* the last transaction that it was given, or floor */
	bool has_local_sessions;
	struct buf body;
};

enum { RECALL_LOG_SIZE_MAX = 32 << 20 };

/* The next transaction that it is given is the one after zxid. */
void recall_log_init(struct recall_log *log, bool has_local_sessions, zxid_t zxid);
void recall_log_release(struct recall_log *log);
/* Set size_max, but not above RECALL_LOG_SIZE_MAX. */
void recall_log_limit(struct recall_log *log, size_t size_max);
/* Transactions up to zxid were missed: forget everything, and continue after zxid. */
void recall_log_reset(struct recall_log *log, zxid_t zxid);

/*
 * apply has just applied the transaction. Pass NULL if it was not applied, or to a tree that may
 * have held later changes: the reply then lacks the Stats that the transaction does not tell.
 */
void recall_log_add(struct recall_log *log, const struct txn *txn, const struct apply *apply);

/*
 * ZK_RECALL_NOT_APPLIED means only that the log is complete and has no such reply. The caller must
 * know that none can come later. The body is valid until the log changes.
 */
struct zk_recall_response recall_log_find(const struct recall_log *log, session_id_t session_id,
					  const struct zk_recall_request *request);

void recall_log_check(const struct recall_log *log);

#endif
