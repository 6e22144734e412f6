#ifndef ZAB_FOLLOW_H
#define ZAB_FOLLOW_H

#include "replica/quorum/packet.h"
#include "replica/zab/zab.h"

/* The state of a follower or an observer. It lives from learner_begin to learner_end. */

enum follow_phase {
	FOLLOW_CONNECTING,
	FOLLOW_INFO,      /* FOLLOWERINFO is sent -> LEADERINFO */
	FOLLOW_ACCEPTING, /* acceptedEpoch becomes durable */
	FOLLOW_PROMISED,  /* ACKEPOCH is sent -> DIFF, TRUNC, SNAP */
	FOLLOW_SNAPSHOT,  /* a stream comes in */
	FOLLOW_HISTORY,   /* -> NEWLEADER */
	FOLLOW_STORING,   /* history and currentEpoch become durable */
	FOLLOW_ACKED,     /* -> UPTODATE */
	FOLLOW_BROADCAST,
};

struct follow {
	enum follow_phase phase;
	int64_t leader;
	zab_link_t link;
	struct zab_name destination; /* whom it means to reach; a part that is 0 matches any */
	uint32_t epoch;              /* of LEADERINFO */
	struct identity identity;    /* what this server has once it has the leader's history */
	struct voter_sets joint;     /* of LEADERINFO: they count until the epoch is established */
	struct voter_sets leaders;   /* of NEWLEADER: the only one from UPTODATE on */
	struct members members;      /* of NEWLEADER: committed with UPTODATE */
	zxid_t snapshot;             /* of SNAP; else INT64_MIN */
	zxid_t acked;                /* proposals above it are to be acked, once logged */
	zxid_t pinged;               /* of the last PING, for its answer */
	bool has_extensions;         /* The leader has sent a VIEW, so it is a zkfsd. */
	bool has_warned;             /* of COMMITANDACTIVATE */
	int64_t named;               /* by it: who leads from that reconfig on */
	zxid_t named_at;
	msec_t lost_at_ms;   /* CONNECTING: the leader is out of reach then; INT64_MAX: it is not */
	msec_t deadline_ms;  /* INT64_MAX while a stream comes in */
	msec_t needed_at_ms; /* BROADCAST: it joins the others' election then; INT64_MAX: never */
	msec_t heard_ms;
	bool is_offered; /* the leadership, and the answer is still to be sent */
	bool has_heartbeats;
	bool has_keeper_writes;
	bool has_readers;
	bool owes_heartbeat;
	bool is_replaceable; /* as the last heartbeat said */
	bool is_last_look;
	msec_t silence_ms;
	msec_t silent_at_ms; /* The learner checks for silence then; INT64_MAX: never. */
	/* The last VIEW of the current leader; it has no members before the first. */
	struct ensemble_view told;
	msec_t told_ms;
};

#endif
