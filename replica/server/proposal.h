#ifndef SERVER_PROPOSAL_H
#define SERVER_PROPOSAL_H

#include "replica/server/author.h"
#include "replica/server/queue.h"

/*
 * A standalone server or a leader turns a write into a transaction at once, against everything that
 * it has proposed before. The client is answered after the commit (commit.h).
 */

/* A transaction that was proposed and is not applied yet. */
struct proposal {
	struct list link;
	zxid_t zxid;
	struct blob *txn;
	size_t size; /* It counts with this size in unapplied_size, which also bounds walks. */
	int64_t growth_size;  /* This is its part of the prep's proposed_size. */
	uint32_t expiry_work; /* This is its part of the proposer's expiry_work. */
	bool is_awaited;      /* by a learner's sync */
};

struct proposer {
	struct prep prep;
	struct authors *authors; /* It is NULL unless transactions name their authors. */
	struct buf txn;          /* This transaction is being made. */
	struct spool txns; /* It has the proposals' blobs, which a history keeps for longer. */
	struct list proposals;
	size_t expiry_work; /* The proposed expiries cost as much as so many deletes. */
	zxid_t committed;
	bool is_applying; /* More commits are applied when the actions have been taken. */
};

void proposal_begin_role(struct server *server);
void proposal_end_role(struct server *server);

/* Propose a write that is in its queue. It becomes QUEUED_COMMIT or QUEUED_FAILED. */
void proposal_send_write(struct server *server, struct queued *queued,
			 const struct client_request *request);
/* Propose the request's transaction. Return false if the request does not decode. */
bool proposal_make(struct server *server, struct prep_request *request);
/* Propose an error transaction, because a learner waits for a transaction. */
void proposal_refuse(struct server *server, struct prep_request *request, enum zk_code code);
void proposal_create_session(struct server *server, session_id_t session_id, int32_t timeout_ms,
			     session_owner_t owner);
/* Close a session that has expired, or that exists only as the owner of ephemerals. */
void proposal_close_session(struct server *server, session_id_t session_id);
/* Delete a container or TTL znode. Return false if it is not due. */
bool proposal_remove(struct server *server, const struct znode *znode);
void proposal_forget(struct server *server, struct proposal *proposal);
/* Propose the initial grants as the table, if there are any and the tree has none. */
void proposal_store_grants(struct server *server);

#endif
