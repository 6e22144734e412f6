#ifndef REPLICA_DRIVER_PEERS_H
#define REPLICA_DRIVER_PEERS_H

#include "replica/driver/driver_impl.h"
#include "replica/peers/peers_duplicates.h"
#include "replica/peers/peers_election.h"
#include "replica/peers/peers_links.h"

struct driver_peers {
	/* Both are NULL in a standalone server, and once the server begins to stop. */
	struct peers_election *election;
	struct peers_links *links;
	struct peers_places places; /* The server listens for its peers there. */
	zxid_t members_version;     /* The configuration files have or will get this version. */
	bool is_joining;        /* No committed configuration is known to have had this server. */
	struct list streams;    /* These snapshots are on their way to learners. */
	zab_link_t leader_link; /* It is ZAB_LINK_NONE while there is no link to a leader. */
	int64_t leader_sid;     /* The last link to a leader was dialed to this server. */
	zab_link_t lost_link;   /* This link's end is being reported, unless the replica ends it. */
	msec_t leader_read_ms;  /* The last bytes from the leader were read at this time. */
	uint64_t connect_count; /* It counts the core's orders to connect and to disconnect. */
	bool is_listening;      /* The core accepts learners. */
	bool is_leader_paused;  /* Nothing is read from the leader for now. */
	size_t sync_size; /* The leader sent so much in this turn, before this server serves. */
	struct error copy_warning; /* It has a text while zoo.cfg.members is outdated. */
	struct peers_duplicates duplicates;

	/* The last move of the election port by a reconfig. */
	struct {
		struct peers_places to;
		msec_t due_ms; /* Unless it is 0, the move has failed and is repeated then. */
		struct error warning;
	} move;
};

/* Listen for the other servers of the ensemble. */
int driver_open_peers(struct driver *driver, struct error *ret_error);
/* Close all links at once, so that the others needn't wait for a timeout. Idempotent. */
void driver_close_peers(struct driver *driver);
/* Return false if the action is not one for the peers. */
bool driver_perform_peer(struct driver *driver, const struct zab_action *action);
/* Call it once a turn. It resumes reading from the leader and continues the streams. */
void driver_update_peers(struct driver *driver);
/* A snapshot that is being received is given up then unless it moves; or INT64_MAX. */
msec_t driver_snapshot_due_ms(const struct driver *driver);

#endif
