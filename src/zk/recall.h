#ifndef ZK_RECALL_H
#define ZK_RECALL_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/jute.h"
#include "src/zk/zxid.h"

/*
 * Recall: zkfsd's extension of the client protocol. After a lost connection, a session asks what
 * became of a write that was not answered. Every transaction carries the session and the xid of
 * its request, so every server can remember the replies, whichever server had the connection.
 *
 *	client                                   server
 *	connect, with the old session     -->
 *	multi(check "/")                  -->
 *	sync(ZK_RECALL_PATH)              -->
 *	                                  <--    the path, then the offer
 *	recall(xid, since), for each      -->
 *	                                  <--    the verdict, with the reply that was lost
 *
 * Detection. The sync is an ordinary request, and no znode has that path. Other servers answer it
 * with the path alone, and are never sent ZK_OP_RECALL. A server with the extension appends the
 * offer, to the reply for this path only.
 *
 *	offer      int ZK_RECALL_MAGIC
 *	request    int xid, long since
 *	response   int verdict, long zxid, int err, buffer body
 *
 * The offer also means that the sync is confirmed: a leader with this extension answers it only if
 * a quorum still follows (replica/zab/leader_sync.h). The mount relies on that (fs/file/sync.h).
 * The exception is a learner whose leader lacks the extension: it makes the offer all the same.
 *
 * Barrier. A server answers NOT_APPLIED only when the request can no longer be applied:
 *  1. When the session resumes, the leader makes the new server its owner. A request that the old
 *     server forwards after that fails with SESSIONMOVED. A server that had the old connection
 *     itself has closed it, and has forwarded its requests before those of the new one.
 *  2. The sync passes through the leader after that, so every transaction of the old connection
 *     is applied here when the sync is answered. Recall is answered after the sync, in order.
 *  3. A new epoch begins with every transaction of the old one that will ever be committed. The old
 *     server sends the old connection's requests to no later leader: it has either closed all its
 *     connections, or has first applied the transaction that records the move, and closed that one
 *     (replica/server/hold.h).
 * Apache's leader gives the same guarantees, but may answer a sync after it has been replaced.
 * Such a leader commits nothing, so the client first sends a transaction that changes nothing.
 *
 * Memory. A server remembers the last ZK_RECALL_COUNT replies of a session, within a limit for all
 * sessions. It knows the zxid after which its record of a session is complete. If that is later
 * than `since` and the xid is not in the record, the verdict is UNKNOWN: another server may know.
 */

#define ZK_RECALL_PATH "/zookeeper/recall"

enum {
	ZK_RECALL_MAGIC = 0x7a6b7231, /* "zkr1" */
	/* A request may have ZK_CLIENT_FLIGHT_MAX others in flight before it, and as many after. */
	ZK_RECALL_COUNT = 2048,
};

struct zk_recall_request {
	int32_t xid;
	zxid_t since; /* the request's transaction, if there is one, has a greater zxid */
};

enum zk_recall_verdict {
	/* The record has a gap, or the server can't be sure of the barrier. */
	ZK_RECALL_UNKNOWN = 0,
	/* The request made no transaction, or only one that failed with SESSIONMOVED. */
	ZK_RECALL_NOT_APPLIED = 1,
	/* The request made a transaction, which may be a failure: zxid, err and body are those of
	 * its reply. As always, a multi that failed has err ZK_OK and the errors in its body. */
	ZK_RECALL_REPLIED = 2,
	/* The same, from a transaction that was read from the log and not applied again. The Stats
	 * of setData, setACL and reconfig in body are zeros. Those of creates are complete. */
	ZK_RECALL_REPLIED_WITHOUT_STAT = 3,
};

struct zk_recall_response {
	int32_t verdict; /* enum zk_recall_verdict */
	zxid_t zxid;     /* of the transaction, or 0 */
	int32_t err;     /* enum zk_code */
	struct bytes body;
};

void zk_recall_offer_write(struct buf *buf);
/* The reader stands after the path of a sync's reply. */
bool zk_recall_offer_read(struct jute_reader *reader);

void zk_recall_request_read(struct jute_reader *reader, struct zk_recall_request *ret_record);
void zk_recall_request_write(struct buf *buf, const struct zk_recall_request *record);

/* A verdict that is not in the enum is an error of the reader. */
void zk_recall_response_read(struct jute_reader *reader, struct zk_recall_response *ret_record);
void zk_recall_response_write(struct buf *buf, const struct zk_recall_response *record);

#endif
