#ifndef ZK_READ_LEASE_H
#define ZK_READ_LEASE_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/msec.h"
#include "src/zk/jute.h"
#include "src/zk/write_limits.h"
#include "src/zk/zxid.h"

/*
 * Read leases are an extension of zkfsd. They let a client answer from its cache, and still miss no
 * write whose writer has waited at the barrier.
 *
 * A holder asks for a lease with a sync of ZK_READ_LEASE_PATH. The lease begins when that request
 * is sent, and lasts ZK_READ_LEASE_MS. Where the ensemble has leases, the reply ends with
 *
 *	int "zkf1" | bool is_granted
 *
 * A writer reads ZK_VISIBLE_PATH after its first write on a connection. That path is invalid, so
 * other servers answer NONODE. zkfsd answers with an empty reply, and sends VISIBLE from then on.
 *
 *	writer             servers            holder
 *	write     -->      commit    -->      the watch events
 *	          <--      the reply
 *	                             -->      RECALL
 *	                             <--      CONFIRM, once its cache has taken those events
 *	          <--      VISIBLE
 *
 * The writer waits for VISIBLE, but for at most ZK_READ_LEASE_MS after the reply. A lease that
 * lacks the write was asked for before the commit, so it has ended by then. That rule covers dead
 * holders, dead servers and lost messages. It needs only that the rates of the clocks differ by
 * less than a tenth, which is the part of a lease that its holder does not use.
 *
 * A plain client can wait at the same barrier, with a sync of ZK_BARRIER_PATH, also below a chroot.
 * A holder must not: its later requests wait for that sync, and the server may then stop reading
 * its confirmations.
 *
 * Notes have the xid ZK_XID_LEASE_NOTE, and overtake all requests and replies: otherwise two
 * writers that hold leases would wait for each other.
 *
 *	CONFIRM    a request header alone, with the opcode ZK_OP_PING
 *	the others a reply header with the note's zxid | int kind | ustring path
 */
#define ZK_READ_LEASE_PATH "/zookeeper/lease"
#define ZK_BARRIER_PATH    "/zookeeper/visible"
#define ZK_VISIBLE_PATH    "/zookeeper//visible"

enum { ZK_READ_LEASE_MS = 1000 };

/* A client ignores a kind that it does not know. */
enum zk_lease_note_kind {
	ZK_LEASE_VISIBLE = 1, /* No lease hides a write up to the zxid. */
	ZK_LEASE_RECALL,
	ZK_LEASE_REVOKE, /* It is a RECALL, and the lease ends before the CONFIRM. */
	/*
	 * These report what no watch event does, from the first request for a lease on: a setACL of
	 * the path, and a child of the path that came or went although the client may not read it.
	 */
	ZK_LEASE_ACL_CHANGED,
	ZK_LEASE_CHILDREN_CHANGED,
	ZK_LEASE_LIMITS, /* New limits follow the path: see write_limits.h. */
};

struct zk_lease_note {
	int32_t kind;
	struct bytes path; /* null if the kind has none */
	struct zk_write_limits limits;
};

void zk_lease_note_read(struct jute_reader *reader, struct zk_lease_note *ret_note);
void zk_lease_note_write(struct buf *buf, const struct zk_lease_note *note);

enum zk_lease_grant {
	ZK_LEASE_UNSUPPORTED, /* The server, or another member, does not know leases. */
	ZK_LEASE_DENIED,
	ZK_LEASE_GRANTED,
};

/* Append the end of the reply to a sync. */
void zk_lease_grant_write(struct buf *buf, enum zk_lease_grant grant);
/* The body is the whole one of that reply. */
enum zk_lease_grant zk_lease_grant_read(struct jute_reader body);

/*
 * A holder's account of its lease. It starts zeroed. Its times are those of a clock that advances
 * while the process or the machine is stopped, and each is read right before the call.
 */
struct zk_read_lease {
	enum zk_lease_grant grant; /* of the last reply */
	bool is_asking;
	msec_t asked_ms;
	bool is_held;
	msec_t until_ms;
};

/* The request is about to be sent. Only one is in flight. */
void zk_read_lease_ask(struct zk_read_lease *lease, msec_t now_ms);
/* It has been answered, or has failed. */
void zk_read_lease_take(struct zk_read_lease *lease, enum zk_lease_grant grant);
void zk_read_lease_fail(struct zk_read_lease *lease);
/* The lease is revoked, or its connection is lost. */
void zk_read_lease_drop(struct zk_read_lease *lease);

/*
 * Return for how long the cache may answer. After ZK_LEASE_UNSUPPORTED that is the time for which
 * it is less than ZK_READ_LEASE_MS old, and may miss a write.
 */
msec_t zk_read_lease_left_ms(const struct zk_read_lease *lease, msec_t now_ms);
/* Return whether a holder that is in use should ask now, so that it never has to wait. */
bool zk_read_lease_is_due(const struct zk_read_lease *lease, msec_t now_ms);

#endif
