#ifndef T_SIM_REPLICA_EXPIRY_H
#define T_SIM_REPLICA_EXPIRY_H

#include "t/sim/replica/replica.h"

/*
 * The leader proposes the transaction. If it expires a session, no server with a lease may still
 * serve that session. A paused server is excepted, and so is the proposal of a deposed leader.
 */
void whole_expiry_check(const struct whole_replica *leader, struct bytes txn);

#endif
