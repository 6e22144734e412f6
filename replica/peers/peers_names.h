#ifndef REPLICA_PEERS_PEERS_NAMES_H
#define REPLICA_PEERS_PEERS_NAMES_H

#include "replica/quorum/quorum_server.h"
#include "src/io/loop.h"

/*
 * Keeps the host names of one member resolved (io/resolver.h), so that its addresses are known when
 * DNS fails, even if this server has never had to dial it. Logs when a name that has known
 * addresses stops resolving, when it resolves again, and when it moves.
 */
struct peers_names;

/* Nothing of server is needed after the call. */
struct peers_names *peers_names_new(struct loop *loop, const struct quorum_server *server);
void peers_names_free(struct peers_names *names); /* takes NULL */

/* The member may have moved: its names are looked up now. Takes NULL. */
void peers_names_refresh(struct peers_names *names);

/* Whether host, a literal address or a name that is kept here, is known to have that address. */
bool peers_names_match(const struct peers_names *names, const char *host, const char *address);

#endif
