#include "t/sim/replica/expiry.h"

#include <inttypes.h>

#include "replica/server/server_impl.h"

static bool serves(const struct sim_host *host, session_id_t session_id)
{
	const struct server *server = replica_clients_server(whole_replica_of(host)->replica);
	const struct connection *connection =
		server ? connection_of_session(server, session_id) : NULL;

	return connection && connection->state == CONNECTION_ESTABLISHED &&
	       server->terms.has_leases;
}

void whole_expiry_check(const struct whole_replica *leader, struct bytes txn)
{
	struct sim_world *world = leader->host.world;
	struct txn_header header;

	if (txn_decode_header(txn, &header) < 0 || header.type != ZK_OP_CLOSE_SESSION ||
	    header.cxid != 0 || !leader->host.check ||
	    leader->host.epoch != sim_check_epoch(leader->host.check))
		return;
	for (struct sim_host *const *at = leader->host.servers; *at; at++) {
		const struct sim_host *host = *at;

		if (host->is_up && host->paused_until_us < world->now_us &&
		    serves(host, header.session_id))
			sim_fail(world,
				 "session 0x%" PRIx64 " expires, and server %" PRId64
				 " still has its connection",
				 header.session_id, host->sid);
	}
}
