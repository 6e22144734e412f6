#ifndef REPLICA_DRIVER_GRANTS_H
#define REPLICA_DRIVER_GRANTS_H

#include "replica/driver/driver_impl.h"
#include "replica/peers/peers_links.h"

/*
 * Which servers may take part in a closed ensemble (src/zk/grants.h). A server is known by the
 * subject of its certificate, and announces in its vote and in its first packet that it has grants.
 *
 * Its votes count, it is followed, and it gets data only if it has a member row. The exception is a
 * configured voter whose certificate is valid for its configured host, and is not revoked. A
 * restored table, or that of a server that was down, may lack its row, and without its vote there
 * may never be a quorum to add that. So a voter loses its row only by a revocation, or after it has
 * left the configuration.
 */
struct grants_link {
	zab_link_t id;
	int64_t sid;
	bool is_to_leader; /* or to this server's observer master */
	bool has_grants;
};

/* What a server has last shown. */
struct grants_peer {
	int64_t sid;
	bool has_grants;
	char *identity;        /* NULL: it had no certificate */
	msec_t quiet_until_ms; /* A refusal of it is not logged again before then. */
};

struct driver_grants {
	struct zk_grants *table;         /* NULL: the ensemble is open */
	zxid_t table_zxid;               /* of its last change; 0: the tree has none */
	bool is_review_due;              /* The links were admitted by another table. */
	struct peers_links *peers_links; /* driver_peers sets it, and it is NULL without them. */
	struct grants_link *links; /* those whose first packet has come; some may have ended */
	size_t link_count;
	size_t link_capacity;
	struct grants_peer *peers;
	size_t peer_count;
	size_t peer_capacity;
	char *own_identity;
	struct error refusal; /* the last one */
};

/* Call it for each new replica, before its start. */
void driver_begin_grants(struct driver *driver);
void driver_close_grants(struct driver *driver);

/* Call it once a turn. It ends the links that are no longer admitted, and updates the store. */
void driver_follow_grants(struct driver *driver);

/* This is peers_election_events.refuse. The result is valid until the next call of this module. */
const char *driver_refuse_voter(struct driver *driver, int64_t sid, const struct conn *conn,
				struct bytes vote);
/*
 * Call it before the replica gets a link's bytes. leader is the server that was dialed, or -1 for a
 * learner's link. False: the link was refused, and has ended.
 */
bool driver_admit_link(struct driver *driver, zab_link_t link, int64_t leader, struct bytes bytes);

#endif
