#ifndef SERVER_AUDIT_H
#define SERVER_AUDIT_H

#include "replica/server/connection.h"
#include "replica/tree/apply.h"

/*
 * The audit log (audit.enable). It has one line for each write that a client sent to this server,
 * and one for each ephemeral znode that goes with its session.
 *
 * A write is noted when it is proposed or forwarded, and its line is written when its transaction
 * is applied. The note does not depend on the connection or on the server's role, so the log
 * belongs to the replica. Where the transaction can't be seen any more, because a snapshot replaced
 * the tree or the process stops, the line has Apache's result "invoked": the outcome is not known.
 */
struct audit_log {
	server_audit_fn *output;
	void *data;
	struct map sessions;     /* These sessions have writes without a line. */
	size_t inherited_count;  /* So many of the writes were noted by earlier servers. */
	msec_t inherited_due_ms; /* Their transactions are no longer expected after this time. */
};

void audit_log_init(struct audit_log *log, server_audit_fn *output, void *data);
/* Write the lines of all noted writes as "invoked". The log stays usable, and holds no memory. */
void audit_log_flush(struct audit_log *log);

/* A server begins in the epoch. Writes of earlier epochs that were not applied by now have failed.
 */
void audit_log_begin_epoch(struct audit_log *log, uint32_t epoch, msec_t due_ms);
void audit_log_tick(struct audit_log *log, msec_t now_ms);

/* Note a write. Its transaction will have a zxid from first_zxid to last_zxid. */
void audit_log_note(struct audit_log *log, const struct auth_rules *rules,
		    const struct connection *connection, const struct client_request *request,
		    zxid_t first_zxid, zxid_t last_zxid);
/* Forget a noted write without a line, because it is sent again. */
void audit_log_withdraw(struct audit_log *log, session_id_t session_id, int32_t cxid,
			zxid_t first_zxid);
/* The transaction was just applied. Write its lines if it is that of a noted write. */
void audit_log_applied(struct audit_log *log, const struct txn *txn, const struct apply *apply);
/* The session is about to go, with its ephemerals. The user is that of the process. */
void audit_log_session_end(const struct audit_log *log, const struct tree_session *session,
			   const char *user);

#endif
