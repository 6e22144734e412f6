#ifndef SERVER_MOVE_H
#define SERVER_MOVE_H

#include "replica/server/server_impl.h"

/*
 * During a hold a client may move to another server, and learn that its write was not applied. So:
 *  1. A leader logs each move as a transaction, and the client is welcomed only after its commit.
 *  2. A server that applies a move never holds the session's earlier connection again.
 *  3. A move that the barrier does not cover was made by the current leader, which then refuses
 *     the old connection's writes with SESSIONMOVED.
 *  4. The replica ends the server if a leader may not have logged its moves (replica_hold.c).
 *
 * A move is an error transaction of the session with SESSIONMOVED, and with a cxid that no request
 * has. Apache's servers store it like any other, and ignore it.
 */

void move_log(struct server *server, session_id_t session_id);
/* The leader refuses to resume the session. Return whether the answer must wait for a commit. */
bool move_log_refusal(struct server *server, session_id_t session_id);
/* An error transaction was applied, which may be a move. */
void move_note_error(struct server *server, const struct txn *txn);

#endif
