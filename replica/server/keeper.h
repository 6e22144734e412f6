#ifndef SERVER_KEEPER_H
#define SERVER_KEEPER_H

#include "replica/server/server_impl.h"

/* The server decides which of Keeper's extensions it offers (src/zk/keeper.h). */

/* Return the features that work. They are the same throughout a server's life. */
zk_features_t keeper_features(const struct server *server);
/* Return whether the request needs no others. */
bool keeper_allows(const struct server *server, int32_t opcode, struct bytes body);
/* Return whether the request may be forwarded, whatever this server offers its own clients. */
bool keeper_leader_knows(const struct server *server, int32_t opcode, struct bytes body);
/* Only a connection with offered_features can pass the driver with more than jute.maxbuffer. */
bool keeper_is_oversized(const struct server *server, const struct connection *connection,
			 const struct client_request *request);

/* Answer a getData of one of Keeper's paths, or return NONODE. */
enum zk_code keeper_read(const struct server *server, struct connection *connection,
			 struct bytes path, struct buf *out);
/* Answer a request for which keeper_is_oversized. */
enum zk_code keeper_refuse_oversized(const struct server *server,
				     const struct connection *connection,
				     const struct client_request *request, struct buf *out);

#endif
