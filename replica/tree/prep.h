#ifndef TREE_PREP_H
#define TREE_PREP_H

#include <stdint.h>

#include "replica/tree/auth.h"
#include "replica/tree/granted.h"
#include "replica/tree/growth.h"
#include "replica/tree/overlay.h"
#include "replica/tree/session.h"
#include "replica/tree/tree.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/code.h"
#include "src/zk/record.h"
#include "src/zk/zxid.h"

/*
 * Requests become transactions (PrepRequestProcessor): a leader, or a
 * standalone server, decides each write against the tree with everything that
 * is proposed already, in the order of the requests. A write that fails
 * becomes a transaction, too (type error), so that every replica counts alike.
 *
 * Differences to 3.9.5, all of them where it would harm an ensemble:
 *  - a request that does not decode makes no transaction and takes no zxid (3.9 proposes
 *    the last zxid again, and nothing is committed any more); but for multi, where 3.9
 *    takes a new one, and so do we
 *  - createTTL with another flag than a TTL one is BADARGUMENTS, whatever its ttl
 *  - deleteContainer of a client is BADARGUMENTS, as in 3.8
 *  - a transaction that other servers could not read for its size (txn_size_max) is
 *    BADARGUMENTS, and so is the create of an ephemeral whose path would make the session's
 *    closeSession such a one. Clients of every version know that code
 *  - a quota of "/", and limits or statistics that can't be parsed, are BADARGUMENTS; white
 *    space around them is dropped (quota.h)
 */
/*
 * Append the text of the configuration that a reconfig asks for, with that version. With
 * BADARGUMENTS or MARSHALLINGERROR, append the reason instead.
 */
typedef enum zk_code prep_reconfigure_fn(void *data, const struct zk_reconfig_request *request,
					 zxid_t version, struct buf *ret_text);

/*
 * The cost of a request's recursive removals estimates the bytes of memory that they take until
 * they are applied. Their time grows with it.
 */
struct prep_removal_limits {
	size_t cost_max;
	size_t large_cost_max; /* Up to this cost, a multi may exceed txn_size_max. */
};
typedef struct prep_removal_limits prep_removal_limits_fn(void *data);

/*
 * Return whether the ensemble can go on with that table, which is NULL if it is being opened. The
 * old table is NULL if it is being closed. Otherwise append the reason.
 */
typedef bool prep_accepts_grants_fn(void *data, const struct zk_grants *old_grants,
				    const struct zk_grants *grants, struct buf *ret_reason);

/* How a server takes part in an ensemble with grants (src/zk/grants.h). */
struct prep_grants {
	/* These rows apply while the tree has no table, and a leader stores them. NULL: none. */
	struct zk_grants *initial;
	uint8_t seed[32]; /* Random bytes, from which a leader makes the secret of a new table. */
	prep_accepts_grants_fn *accepts; /* NULL: there is no ensemble */
	void *data;
};

struct prep_config {
	uint32_t jute_maxbuffer;
	bool digest_enabled;
	bool skip_acl;
	struct auth_rules auth;
	bool reconfig_enabled;
	bool local_sessions;      /* learners have sessions that are unknown here */
	uint8_t server_id;        /* in the top byte of session ids */
	msec_t never_used_max_ms; /* how long a container without any child yet stays; 0: forever */
	bool enforce_quota;
	struct ensemble_capacity capacity;
	prep_reconfigure_fn *reconfigure; /* NULL: there is no ensemble */
	void *reconfigure_data;
	prep_removal_limits_fn *removal_limits;
	void *removal_data;
	struct prep_grants grants;
	int32_t timeout_max_ms; /* of a session */
};

enum prep_limit {
	PREP_LIMIT_NONE,
	PREP_LIMIT_EPHEMERALS,
	PREP_LIMIT_TXN_SIZE,
	PREP_LIMIT_REMOVAL_WALK,
	PREP_LIMIT_REMOVAL_SIZE,
	PREP_LIMIT_REMOVAL_MEMORY,
	PREP_LIMIT_ACL_CHECKS,
	PREP_LIMIT_QUOTA,
	PREP_LIMIT_MEMORY,
	PREP_LIMIT_REGISTER,
};

struct prep {
	struct prep_config config;
	struct tree *tree;
	struct session_tracker *tracker;
	struct overlay overlay;
	/* Of the transaction at hand; kept for their memory. */
	struct buf path;
	struct buf acls;
	size_t checked_size; /* The checks of permissions in this multi have examined so much. */
	size_t walked_size;  /* Its recursive removes took as long as writes of this size. */
	size_t removal_cost;
	size_t removal_count; /* So many znodes were within the limits. */
	struct buf parts;     /* Its size_max is that of the transaction. */
	int32_t part_count;
	size_t acls_footprint; /* The tree had this before the request. */
	/* The caller adds overlay.growth.size of each proposal, until it is applied. */
	int64_t proposed_size;
	int64_t given_size_max; /* prep_set_capacity was last given this limit. */
	int64_t floor_size;     /* That reserve begins at this footprint. */
	int64_t refused_size;   /* The smallest refused growth that still does not fit; or 0. */
	/* A warning about a quota or a refused reconfig, for the log, until somebody empties it. */
	struct buf warning;
	msec_t quota_warned_ms; /* for quota_check */
	/* The last prep_request failed at this limit. The path may be null, or point into its body.
	 */
	enum prep_limit limit;
	struct bytes limit_path;
	bool has_reason;          /* The last prep_request failed for the reason in parts. */
	struct zk_grant missing;  /* The last prep_request lacked this grant, unless it is NONE. */
	struct zk_grants *grants; /* the table after the last proposal; or NULL */
	struct zk_grants *next_grants; /* The request at hand stores this one. */
	struct granted granted;        /* to the request at hand */
	bool only_registers;    /* A part of that request has no more than the right `register`. */
	struct buf granted_ids; /* for which that was looked up; or empty */
	zxid_t reconfig_zxid;   /* the last one proposed: there is no other until it is applied */
};

/* Tree and tracker must outlive prep; the tracker must know the tree's sessions. */
void prep_init(struct prep *prep, const struct prep_config *config, struct tree *tree,
	       struct session_tracker *tracker);
void prep_release(struct prep *prep);
/* A tree that exceeds the capacity already still gets a reserve for locks and the cleanup. */
void prep_set_capacity(struct prep *prep, struct ensemble_capacity capacity);

struct prep_request {
	session_id_t session_id;
	session_owner_t
		owner; /* by whom it came; NONE: the server's own, whosever the session is */
	int32_t cxid;
	int32_t opcode;
	struct bytes body; /* behind the request's header */
	struct auth_ids ids;
	zxid_t zxid;               /* that the transaction is to have */
	msec_t time_ms;            /* wall clock */
	bool all_offer_set_acl_if; /* of a setACL: whichever server its client uses */
};

/*
 * Append the transaction to ret_txn, which is empty. 0, or -EBADMSG: the
 * request does not decode, and there is no transaction. The result that the
 * client gets comes out when it is applied.
 *
 * opcode is a write's, or closeSession's; never a check alone. createSession is
 * prep_create_session.
 */
int prep_request(struct prep *prep, const struct prep_request *request, struct buf *ret_txn);

/* An error transaction for a request that isn't looked at: who forwarded it waits for one. */
void prep_refuse(struct prep *prep, const struct prep_request *request, enum zk_code code,
		 struct buf *ret_txn);

/* Return what a client that connects now could not write. */
struct growth_refusal prep_get_refusal(const struct prep *prep);
bool prep_has_memory_for_session(const struct prep *prep);
/* Return by how much any write may still enlarge the footprint. It can be negative. */
int64_t prep_free_size(const struct prep *prep);
/* Track the session from now_ms on and propose it. */
void prep_create_session(struct prep *prep, session_id_t session_id, int32_t timeout_ms,
			 zxid_t zxid, msec_t now_ms, msec_t time_ms, struct buf *ret_txn);

/*
 * Time removes a container or TTL znode of the tree by a deleteContainer, if it may go now, with
 * all that is proposed: nobody's rights are asked for. False: it stays, and there is no
 * transaction.
 */
bool prep_remove(struct prep *prep, const struct znode *znode, zxid_t zxid, msec_t time_ms,
		 struct buf *ret_txn);

/*
 * Store the initial grants as the table. Return NODEEXISTS, and no transaction, if a znode has its
 * name.
 */
enum zk_code prep_first_table(struct prep *prep, zxid_t zxid, msec_t time_ms, struct buf *ret_txn);

/* The tree is at zxid now. */
void prep_applied(struct prep *prep, zxid_t zxid);

#endif
