#ifndef SERVER_KEEPER_H
#define SERVER_KEEPER_H

#include "replica/server/server_impl.h"

/* The server decides which of Keeper's extensions it offers (src/zk/keeper.h). */

/* Return the features that work. They are the same throughout a server's life. */
zk_features_t keeper_features(const struct server *server);
/* Return whether this leader offers them, and all members are known to be zkfsd. */
bool keeper_all_offer(const struct server *server, zk_features_t features);
/* Return whether the request needs only features that work. */
bool keeper_allows(const struct server *server, int32_t opcode, struct bytes body);
/* Return whether the request may be forwarded, whatever this server offers its own clients. */
bool keeper_leader_knows(const struct server *server, int32_t opcode, struct bytes body);
/* Only a connection with offered_features can pass the driver with more than jute.maxbuffer. */
bool keeper_is_oversized(const struct server *server, const struct connection *connection,
			 const struct client_request *request);

/*
 * A multi or multiRead above ZK_KEEPER_FRAME_SIZE_MAX fails as a whole if it has more parts than
 * this. Failing millions of parts one by one would take long enough to cause an election.
 */
enum { KEEPER_PARTS_MAX = 1 << 18 };
bool keeper_has_too_many_parts(struct bytes body);

/* This is the prep_removal_limits_fn of a server. */
struct prep_removal_limits keeper_removal_limits(void *data);

/* Answer a getData of one of Keeper's paths, or return NONODE. */
enum zk_code keeper_read(const struct server *server, struct connection *connection,
			 struct bytes path, struct buf *out);
/* A getData has found a real znode, which may be a copy of Keeper's flags. */
void keeper_note_read(const struct server *server, struct connection *connection,
		      struct bytes path);
/* Answer a request for which keeper_is_oversized. */
enum zk_code keeper_refuse_oversized(const struct server *server,
				     const struct connection *connection,
				     const struct client_request *request, struct buf *out);

#endif
