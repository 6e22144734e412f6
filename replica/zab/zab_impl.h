#ifndef ZAB_ZAB_IMPL_H
#define ZAB_ZAB_IMPL_H

#include "replica/quorum/history.h"
#include "replica/zab/action.h"
#include "replica/zab/contacts.h"
#include "replica/zab/delivery.h"
#include "replica/zab/destination.h"
#include "replica/zab/digests.h"
#include "replica/zab/dispute.h"
#include "replica/zab/follow.h"
#include "replica/zab/lead.h"
#include "replica/zab/mutation.h"
#include "replica/zab/role.h"
#include "replica/zab/slow_disk.h"
#include "replica/zab/storage.h"
#include "replica/zab/strangers.h"
#include "replica/zab/suspect.h"
#include "replica/zab/view.h"
#include "replica/zab/waiting.h"
#include "replica/zab/zab.h"

/*
 * The modules of the core share this state. Each calls only modules in the rows below its own, or
 * to its right (t/t0001-layers.sh checks that).
 *
 *	events      zab  mutation  status  memory                the functions of zab.h
 *	            role  health  waiting                        from LOOKING to a role and back
 *	               |
 *	learner     learner  learner_broadcast  master           before and after UPTODATE
 *	               |
 *	leader      leader  leader_handshake  leader_suspect     until the epoch is established
 *	            leader_broadcast                             proposals, acks and deadlines
 *	               |
 *	both ends   destination  duplicate  handover  slow_disk  who is linked, and who leads next
 *	            announce  delivery  digests                  what the application gets
 *	               |
 *	one link    leader_catch_up  suspect  large_txn          DIFF, TRUNC or SNAP
 *	            leader_feed  leader_inform                   transactions and commits
 *	            heartbeat  leader_sync                       leases, and answers to syncs
 *	            leader_links  leader_answers
 *	               |
 *	knowledge   view_exchange  view  handover_obstacles      of the whole ensemble
 *	            storage  reconfig                            of the disk and the configuration
 *	            claims  contacts  strangers  lineage         of the other servers' data
 *	            dispute  self  patience  quorum  lead        of this server and its rights
 *	               |
 *	output      action
 *
 *	election    election_check  election  candidacy  formation
 *	            election_send  election_votes  election_trace
 *
 * The election knows nothing of struct zab. It calls back only into claims.h, and to log.
 *
 * An event changes state, and may ask to leave the role (zab_leave) or to drop a learner
 * (leader_drop). Both take effect at its end, in zab_settle, so that no handler loses what it is
 * working on.
 */

/* No server's id. */
#define ZAB_NOBODY ((int64_t)-1)

struct zab {
	struct zab_config config;
	msec_t now_ms;
	bool is_started;
	bool is_dead; /* ZAB_FATAL */

	/* This state survives a restart. */
	struct durable_state durable; /* The disk has reported this as durable. */
	struct storing_state storing; /* This is on its way there, or goes with the next epochs. */
	struct dispute dispute;       /* It goes with the next epochs too. */
	enum suspect_phase suspect;   /* ZAB_SAVE_TREE stores that the tree is wrong. */
	/* ZAB_MEMBERS stores these two. The last seen one counts if its version is newer. */
	struct members committed_members;
	struct members last_seen_members;

	/* This state is lost at a restart, and survives a role. */
	struct history history;  /* the end of the log, with what is not durable yet */
	int64_t tree_size;       /* See zab_set_tree_size. */
	size_t history_cut_size; /* The memory budget lowers history_size_max by this much. */
	struct spool txns;       /* the blobs of what a leader sends */
	zxid_t committed;
	zxid_t delivered;
	struct delivery delivery;
	bool has_torn_log; /* These two are conditions of quorum/rights.h. */
	bool has_broken_log;
	uint32_t accepted_max; /* the highest acceptedEpoch that was heard of, as leader */
	uint32_t moves_since;  /* of currentEpoch; 0 also if that is unknown */
	struct zab_lease lease;
	struct election election;
	struct looking looking;
	struct waiting waiting;
	struct contacts contacts;
	struct strangers strangers;
	struct misdirection misdirection;
	struct slow_disk slow_disk;
	struct view view;

	/* This state begins with a role. An observer master has both lead and follow. */
	enum zab_state state;
	struct lead *lead;     /* NULL unless learners may connect to this server */
	struct follow *follow; /* NULL unless it is FOLLOWING or OBSERVING */
	struct zab_vote vote;  /* the vote that elected the leader */
	zxid_t known;          /* known to be committed, logged here or not */
	bool may_deliver;      /* The epoch is known to be established. */
	bool is_serving;
	bool is_leaving;
	msec_t advanced_ms; /* zab_sync_advanced_ms */
	struct digests digests;

	/* This state ends when the actions of an event have been taken. */
	struct zab_actions actions;
	struct buf scratch; /* what becomes a blob */

#ifdef WITH_MUTATIONS
	enum zab_mutation mutation;
	struct members weakened_members;
#endif
};

/* Return whether this is a follower that observers may follow. */
static inline bool zab_is_master(const struct zab *zab)
{
	return zab->lead && zab->state == ZAB_FOLLOWING;
}

/* Appends go to the staged generation, if there is one. */
static inline struct history *zab_log_of(struct zab *zab)
{
	return zab->storing.is_staging ? &zab->storing.staged : &zab->history;
}

static inline zxid_t zab_appended(const struct zab *zab)
{
	return history_last(zab->storing.is_staging ? &zab->storing.staged : &zab->history);
}

#endif
