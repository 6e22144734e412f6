#ifndef ZAB_ZAB_IMPL_H
#define ZAB_ZAB_IMPL_H

#include "replica/quorum/history.h"
#include "replica/zab/action.h"
#include "replica/zab/contacts.h"
#include "replica/zab/delivery.h"
#include "replica/zab/destination.h"
#include "replica/zab/digests.h"
#include "replica/zab/follow.h"
#include "replica/zab/lead.h"
#include "replica/zab/mutation.h"
#include "replica/zab/role.h"
#include "replica/zab/slow_disk.h"
#include "replica/zab/storage.h"
#include "replica/zab/strangers.h"
#include "replica/zab/suspect.h"
#include "replica/zab/view.h"
#include "replica/zab/zab.h"

/*
 * What the parts of the core share:
 *
 *	zab.c                life, events, what is durable
 *	role.c               elections, and from LOOKING to a role and back
 *	action.c             actions, packets that go out
 *	quorum.c             sets of voters
 *	reconfig.c           configurations that change
 *	strangers.c          servers whose disks are of another ensemble
 *	destination.c        links that lead to another ensemble
 *	duplicate.c          two learners with one ID
 *	waiting.c            why an election does not end
 *	leader.c             a leader until its epoch is established
 *	leader_catch_up.c    how it brings a learner to its own state
 *	leader_feed.c        how it sends the transactions that a learner lacks
 *	leader_patience.c    how long it waits for voters
 *	leader_broadcast.c   proposals, acks, commits, pings, deadlines
 *	leader_sync.c        a leader's answers to syncs
 *	master.c             a follower that observers follow
 *	learner.c            a learner until UPTODATE
 *	learner_broadcast.c  afterwards
 *	handover.c           the leadership moves to another server
 *	heartbeat.c          a silent leader, and the leases of sessions
 *	digests.c            the members compare their trees
 *	suspect.c            a member whose tree is wrong
 *	contacts.c           what was last heard of each member
 *	view.c               the state of each member, and the grade of the ensemble
 *	view_exchange.c      how leader and learners share that view
 *	health.c             the sentences that explain it
 *	status.c             what an operator sees; zab_check
 *
 * An event changes state and may ask to leave the role (zab_leave) or to drop a
 * learner (leader_drop): both take effect at its end, in zab_settle, so that no
 * handler loses what it is working on.
 */

/* No server's id. */
#define ZAB_NOBODY ((int64_t)-1)

struct zab {
	struct zab_config config;
	struct members committed_members; /* the committed configuration */
	struct members last_seen_members; /* the newest proposed one; counts where its version is
					     newer */
	struct members former_members;    /* a leader's, before the committed one */
	struct members leader_members;    /* what NEWLEADER told: committed with UPTODATE */
	zxid_t warned_version;            /* of a newer configuration */
	int64_t appointed;                /* who leads next, without an election; or ZAB_NOBODY */
	bool is_handed_over;              /* a handover has appointed it */
	struct slow_disk slow_disk;
	size_t history_cut_size; /* The memory budget lowers history_size_max by this much. */
	msec_t now_ms;

	enum zab_standing standing; /* of what is durable */
	bool has_torn_log;          /* as in zab_durable */
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	uint32_t accepted_max; /* the highest acceptedEpoch that was heard of, as leader */
	zxid_t base;           /* of the generation */
	struct history history;
	zxid_t logged;
	zxid_t known; /* known to be committed, logged here or not */
	zxid_t committed;
	zxid_t delivered;
	zxid_t tree;
	struct delivery delivery;
	bool may_deliver;              /* the epoch is known to be established */
	struct marks marks;            /* of the first transactions of epochs */
	struct identity identity;      /* as it is durable */
	struct voter_sets voter_sets;  /* stored with the marks */
	struct identity next_identity; /* what zab_set_epochs stores */
	bool has_new_mark;             /* since they were stored with the epochs */
	uint64_t digest;               /* of the tree that it began with */

	struct zab_pending pending[ZAB_PENDING_MAX];
	size_t pending_count;
	size_t truncating; /* ZAB_TRUNCATEs that are not durable yet */
	/* A generation that is being received: at base, with what is appended behind it. */
	bool is_staging;
	struct history staged;
	/* A leader's TRUNC asked for less than the tree holds: the next sync must be a SNAP. */
	bool has_broken_log;
	enum suspect_phase suspect;

	enum zab_state state;
	bool is_started;
	bool is_electing; /* while LOOKING: false until the log has drained */
	bool is_leaving;
	bool is_dead; /* ZAB_FATAL */
	bool is_serving;
	struct zab_vote vote;
	uint32_t failures; /* roles in a row that did not come to serve */
	bool is_awaited;   /* The next election is under way, so no pause precedes it. */
	msec_t look_at_ms; /* the next election begins not before */
	msec_t looking_since_ms;
	msec_t election_ms;
	msec_t advanced_ms; /* zab_sync_advanced_ms */
	struct election election;
	struct zab_held *held; /* at most one a member */
	size_t held_count;
	struct zab_stranger *strangers; /* at most one a member */
	size_t stranger_count;
	bool is_kept_out; /* the leader's ensemble never had this server's data */
	bool has_said_kept_out;
	bool has_said_withdrawn; /* since this server last served */
	msec_t said_waiting_ms;  /* when an election that does not end was last explained */
	char said_waiting[ZAB_REASON_SIZE_MAX];
	struct lead lead;       /* while LEADING, or is_master */
	struct zab_syncs syncs; /* while LEADING */
	struct follow follow;
	struct destination destination;
	bool is_master; /* FOLLOWING, and observers may follow */
	struct zab_lease lease;
	uint32_t moves_since; /* of currentEpoch; 0 also if that is unknown */
	struct contacts contacts;
	struct view view;
	struct digests digests;

	struct spool txns; /* the blobs of what a leader sends */

	struct zab_queued *queue;
	size_t queue_at;
	size_t queue_count;
	size_t queue_capacity;
	struct spool wholes;
	struct spool packets; /* The queue holds these encoded packets. */
	struct buf scratch;   /* what becomes a blob */
	struct buf output;    /* the last packet that was taken with an action, which is ... */
	struct zab_packet taken;
	bool has_taken;

#ifdef WITH_MUTATIONS
	enum zab_mutation mutation;
	struct members weakened_members;
#endif
};

/* Appends go to the staged generation, if there is one. */
static inline struct history *zab_log_of(struct zab *zab)
{
	return zab->is_staging ? &zab->staged : &zab->history;
}

static inline zxid_t zab_appended(const struct zab *zab)
{
	return history_last(zab->is_staging ? &zab->staged : &zab->history);
}

#endif
