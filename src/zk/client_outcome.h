#ifndef ZK_CLIENT_OUTCOME_H
#define ZK_CLIENT_OUTCOME_H

#include <stdint.h>

#include "src/base/bytes.h"
#include "src/zk/client_request.h"
#include "src/zk/record.h"
#include "src/zk/zxid.h"

/*
 * What the znodes prove about a write whose reply was lost, where no server recalls that reply
 * (zk/recall.h). They are read after a sync. "Old" is a zxid that is not above `base`, and so
 * belongs to a transaction before the write.
 *
 *	operation         the znode shows                                  proof
 *	---------------   ----------------------------------------------   ---------
 *	any               absent, and the parent's pzxid is old            no effect
 *	sequential create the parent's pzxid is old                        no effect
 *	create, delete    an old czxid                                     no effect
 *	ephemeral create  a new czxid, and this session as its owner       applied
 *	setData           an old mzxid                                     no effect
 *	setData(v)        an old czxid, and a version up to v              no effect
 *	                  an old czxid, version v + 1, and other bytes     no effect
 *	setACL(v)         an old czxid, and an aversion up to v, or 0      no effect
 *
 * Nothing else is a proof. Another client may write the same bytes, delete the same znode, or
 * delete the znode that the write created. A multi is atomic, so its last change stands for it.
 */

/* An operation that changes a znode. The spans point into the request. */
struct zk_change {
	int32_t opcode;
	struct bytes path;
	struct bytes data; /* setData */
	int32_t version;   /* setData, setACL, delete */
	int32_t flags;     /* create */
};

/* The change that a request makes, or the last one of a multi. False: the record has none. */
bool zk_change_read(int32_t opcode, struct bytes record, struct zk_change *ret_change);

struct zk_doubt {
	struct zk_change change;
	zxid_t base;
	/* The session, if no other request of it can have created the znode; else 0. */
	session_id_t creator;
	bool looks_at_parent;
};

struct bytes zk_doubt_parent(const struct zk_doubt *doubt);

/* The read that may give a proof: a getData or an exists, without a watch. */
void zk_doubt_probe(const struct zk_doubt *doubt, struct zk_request *ret_request);

struct zk_finding {
	bool absent;
	struct zk_stat stat;
	struct bytes data; /* null after an exists */
};

/* Decode the reply to a probe. False if it is neither a znode nor NONODE. */
bool zk_finding_read(int32_t opcode, int32_t err, struct jute_reader *body,
		     struct zk_finding *ret_finding);

enum zk_proof {
	ZK_PROOF_NONE,
	ZK_PROOF_NO_EFFECT,
	ZK_PROOF_APPLIED,
	ZK_PROOF_AT_PARENT, /* probe again, with looks_at_parent */
};

enum zk_proof zk_doubt_judge(const struct zk_doubt *doubt, const struct zk_finding *finding);

#endif
