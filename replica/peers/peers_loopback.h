#ifndef REPLICA_PEERS_PEERS_LOOPBACK_H
#define REPLICA_PEERS_PEERS_LOOPBACK_H

#include "replica/peers/peers_listen.h"

/*
 * Detects a server that listens for its peers only on loopback while a member is elsewhere. The
 * usual cause is Debian's /etc/hosts, in which the machine's own name is 127.0.1.1.
 */
struct peers_loopback_check {
	const struct peers_places *places; /* where this server listens */
	int64_t myid;
	const struct quorum_server *servers;
	size_t server_count;
	bool may_block; /* otherwise a member whose name is not resolved yet does not count */
};

/* Returns a warning for the caller to free, or NULL. */
char *peers_loopback_warning(struct loop *loop, const struct peers_loopback_check *check);

#endif
