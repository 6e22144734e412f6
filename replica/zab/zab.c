/* The core's life: events come in, roles change, actions go out. */
#include "replica/zab/zab.h"

#include <stdlib.h>

#include "replica/zab/action.h"
#include "replica/zab/announce.h"
#include "replica/zab/candidacy.h"
#include "replica/zab/claims.h"
#include "replica/zab/contacts.h"
#include "replica/zab/delivery.h"
#include "replica/zab/digests.h"
#include "replica/zab/duplicate.h"
#include "replica/zab/handover.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader.h"
#include "replica/zab/leader_answers.h"
#include "replica/zab/leader_broadcast.h"
#include "replica/zab/leader_catch_up.h"
#include "replica/zab/leader_feed.h"
#include "replica/zab/leader_handshake.h"
#include "replica/zab/leader_links.h"
#include "replica/zab/learner.h"
#include "replica/zab/learner_broadcast.h"
#include "replica/zab/lineage.h"
#include "replica/zab/reconfig.h"
#include "replica/zab/role.h"
#include "replica/zab/self.h"
#include "replica/zab/storage.h"
#include "replica/zab/suspect.h"
#include "replica/zab/waiting.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

/* ---- life ---- */

void zab_config_init(struct zab_config *config)
{
	*config = (struct zab_config){
		.tick_ms = 3000,
		.init_limit = 10,
		.sync_limit = 5,
		.data_size_max = 1048575 + 1024 * 1024,
		.common_txn_size_max = SIZE_MAX,
		.history_size_max = 32 * 1024 * 1024,
		.history_count_max = 100000,
		.pinned_size_max = 256 * 1024 * 1024,
		.slow_disk_ms = 5000,
		.log_wait_ms = 250,
		.batch_size = 2 * 1024 * 1024,
		.outstanding_size_max = 64 * 1024 * 1024,
	};
}

struct zab *zab_new(const struct zab_config *config, const struct zab_durable *durable)
{
	struct zab *zab = mem_zalloc(sizeof(*zab));

	ASSERT(config->may_reconfigure || members_find(&config->members, config->myid) != NULL);
	ASSERT(durable->accepted_epoch >= durable->current_epoch);
	ASSERT(durable->base_zxid <= durable->tree_zxid);
	ASSERT(durable->tree_zxid <= durable->committed_zxid);
	ASSERT(!standing_traits(durable->standing).is_blank ||
	       (durable->current_epoch == 0 && durable->tree_zxid == 0));
	zab->config = *config;
	zab->config.members = zab->config.last_seen = (struct members){0};
	members_copy(&zab->committed_members, &config->members);
	members_copy(&zab->last_seen_members, config->last_seen.version > config->members.version
						      ? &config->last_seen
						      : &config->members);
	if (!config->version)
		zab->config.heartbeat_ms = 0;
	zab->lease = (struct zab_lease){ZAB_NEVER_MS, ZAB_NEVER_MS};
	zab->looking.appointed = ZAB_NOBODY;
	zab->durable.standing = durable->standing;
	zab->has_torn_log = durable->has_torn_log;
	zab->durable.accepted_epoch = durable->accepted_epoch;
	zab->durable.current_epoch = durable->current_epoch;
	zab->durable.base = durable->base_zxid;
	zab->durable.tree = durable->tree_zxid;
	zab->committed = durable->committed_zxid;
	zab->known = durable->committed_zxid;
	zab->delivered = durable->committed_zxid;
	zab_read_marks(zab, durable->marks);
	zab->durable.first_digest = durable->tree_digest;
	if (durable->is_tree_wrong && (zab_traits(zab).is_confirmed || zab_traits(zab).may_be_old))
		zab->suspect = SUSPECT_DRAINING;
	history_init(&zab->history, durable->tree_zxid);
	history_init(&zab->storing.staged, 0);
	spool_init(&zab->txns, SPOOL_CHUNK_LARGE);
	spool_init(&zab->actions.packets, SPOOL_CHUNK_LARGE);
	spool_init(&zab->actions.wholes, SPOOL_CHUNK_SMALL);
	buf_init(&zab->scratch, INT32_MAX);
	buf_init(&zab->actions.output, INT32_MAX);
	election_init(&zab->election, config->myid, &zab->committed_members, claims_notify, zab);
	if (zab_last_seen(zab))
		election_set_members(&zab->election, &zab->committed_members,
				     &zab->last_seen_members);
	zab->election.judge = claims_judge;
	zab->election.waits_for_data = config->waits_for_data;
	election_set_bootstrap(&zab->election, config->may_bootstrap);
	if (config->resend_min_ms > 0)
		zab->election.resend_min_ms = config->resend_min_ms;
	if (config->resend_max_ms > 0)
		zab->election.resend_max_ms = config->resend_max_ms;
	return zab;
}

void zab_free(struct zab *zab)
{
	if (!zab)
		return;
	leader_free(zab);
	learner_free(zab);
	zab_forget_actions(zab);
	spool_release(&zab->actions.packets);
	spool_release(&zab->actions.wholes);
	free(zab->actions.queue);
	zab_forget_held(zab);
	free(zab->looking.held);
	free(zab->strangers.items);
	free(zab->contacts.items);
	history_release(&zab->history);
	history_release(&zab->storing.staged);
	election_release(&zab->election);
	members_release(&zab->committed_members);
	members_release(&zab->last_seen_members);
#ifdef WITH_MUTATIONS
	members_release(&zab->weakened_members);
#endif
	spool_release(&zab->txns);
	buf_release(&zab->scratch);
	buf_release(&zab->actions.output);
	free(zab);
}

void zab_start(struct zab *zab, msec_t now_ms)
{
	ASSERT(!zab->is_started);
	if (zab->durable.logged < zab->durable.tree) {
		history_release(&zab->history); /* the tree is ahead of all rows */
		history_init(&zab->history, zab->durable.tree);
	}
	zab->durable.logged = history_last(&zab->history);
	ASSERT(zab->committed <= zab->durable.logged);
	if (zab->durable.logged == 0)
		zab->suspect = SUSPECT_NONE; /* no leader would send a snapshot for that */
	if (zab_traits(zab).is_alone)
		zab_mark_end(zab);
	zab_trim(zab);
	/* The configuration's transaction never came to the log, and so was not acknowledged here.
	 */
	if (zab->last_seen_members.version > zab->durable.logged)
		zab_see_members(zab, &zab->committed_members);
	zab_see_history(zab);
	zab->is_started = true;
	zab->now_ms = now_ms;
	zab->looking.since_ms = now_ms;
	zab->misdirection.warn_at_ms = now_ms;
	if (zab_rights(zab).vote == RIGHTS_VOTES_LATE)
		candidacy_abstain(&zab->election, now_ms);
	zab_take_role(zab, ZAB_LOOKING, 0, false);
	if (MUTATES(zab, ZAB_MUTATION_APPLY_TAIL_AT_RESTART)) {
		zab->known = zab->durable.logged;
		zab->may_deliver = true;
		zab_advance(zab);
		zab->may_deliver = false;
	}
	zab_settle(zab);
}

static void log_reason(void *data, const char *line)
{
	zab_log(data, LOG_LEVEL_DEBUG, "%s", line);
}

void zab_set_tracing(struct zab *zab, bool traces)
{
	zab->election.trace = traces ? log_reason : NULL;
}

/* ---- events: time and election ---- */

void zab_tick(struct zab *zab, msec_t now_ms)
{
	ASSERT(now_ms >= zab->now_ms);
	zab->now_ms = now_ms;
	if (zab->is_dead)
		return;
	election_tick(&zab->election, now_ms);
	if (now_ms >= delivery_next_tick_ms(zab))
		zab_advance(zab);
	if (zab->state == ZAB_LEADING)
		leader_tick(zab);
	else if (zab->follow)
		learner_tick(zab);
	else
		zab_explain_waiting(zab);
	zab_tick_votes(zab);
	if (zab_is_master(zab))
		leader_tick(zab);
	zab_settle(zab);
}

msec_t zab_next_tick_ms(const struct zab *zab)
{
	msec_t election = election_next_tick_ms(&zab->election);
	msec_t master = zab_is_master(zab) ? leader_next_tick_ms(zab) : INT64_MAX;
	msec_t role = INT64_MAX;

	if (zab->is_dead)
		return INT64_MAX;
	if (zab->state == ZAB_LEADING)
		role = leader_next_tick_ms(zab);
	else if (zab->follow)
		role = learner_next_tick_ms(zab);
	else if (!zab->looking.is_electing && zab->looking.begin_at_ms > zab->now_ms)
		role = zab->looking.begin_at_ms;
	else
		role = zab_votes_due_ms(zab);
	return msec_min(msec_min(election, role), msec_min(master, delivery_next_tick_ms(zab)));
}

void zab_notification(struct zab *zab, int64_t sid, struct bytes bytes)
{
	if (zab->is_dead || !zab->is_started)
		return;
	zab_hear(zab, sid, bytes);
	duplicate_note_vote(zab, sid);
	zab_settle(zab);
}

void zab_repeat_vote(struct zab *zab, int64_t sid)
{
	if (!zab->is_dead && zab->is_serving)
		election_repeat(&zab->election, sid);
}

void zab_set_reachable(struct zab *zab, int64_t sid, enum election_reach reach)
{
	if (zab->is_dead)
		return;
	zab_forget_held_of(zab, sid);
	contacts_note_reach(zab, sid, reach);
	election_set_reachable(&zab->election, sid, reach, zab->now_ms);
	if (zab->follow)
		learner_set_reachable(zab, sid, reach == ELECTION_REACHABLE);
	if (zab->is_started)
		zab_settle(zab);
}

/* ---- events: links ---- */

void zab_link_accepted(struct zab *zab, zab_link_t link)
{
	ASSERT(link != ZAB_LINK_NONE);
	if (zab->is_dead)
		return;
	if (!zab->lead) {
		zab_close_link(zab, link, "this server's role does not need it");
		return;
	}
	leader_accept(zab, link);
	zab_settle(zab);
}

void zab_connected(struct zab *zab, zab_link_t link)
{
	if (zab->is_dead)
		return;
	if (!zab->follow || zab->follow->phase != FOLLOW_CONNECTING) {
		/* The connection has crossed our ZAB_DISCONNECT. */
		if (link != ZAB_LINK_NONE)
			zab_close_link(zab, link, "this server's role does not need it");
		return;
	}
	learner_connected(zab, link);
	zab_settle(zab);
}

static bool is_leaders_link(const struct zab *zab, zab_link_t link)
{
	return zab->follow && link != ZAB_LINK_NONE && zab->follow->link == link;
}

bool zab_link_is_proven(const struct zab *zab, zab_link_t link)
{
	const struct learner *learner = leader_find(zab, link);

	return learner ? learner->phase == LEARNER_SYNCED : is_leaders_link(zab, link);
}

void zab_link_closed(struct zab *zab, zab_link_t link)
{
	struct learner *learner;

	if (zab->is_dead)
		return;
	if (is_leaders_link(zab, link)) {
		zab->follow->link = ZAB_LINK_NONE;
		zab_leave(zab, LOG_LEVEL_WARN,
			  "the connection to the leader, server %lld, has ended",
			  (long long)zab->follow->leader);
	} else if ((learner = leader_find(zab, link))) {
		leader_link_closed(zab, learner);
	}
	zab_settle(zab);
}

void zab_packet(struct zab *zab, zab_link_t link, const struct zab_packet *packet)
{
	struct learner *learner;

	if (zab->is_dead)
		return;
	if (is_leaders_link(zab, link))
		learner_packet(zab, packet);
	else if ((learner = leader_find(zab, link)))
		leader_packet(zab, learner, packet);
	zab_settle(zab); /* of a link that was closed here: nothing */
}

void zab_link_heard(struct zab *zab, zab_link_t link)
{
	if (is_leaders_link(zab, link))
		heartbeat_note_heard(zab);
}

/* ---- events: the own disk ---- */

static void logged(struct zab *zab)
{
	zab->advanced_ms = zab->now_ms;
	/* What a quorum of the last seen configuration alone acknowledges is found again by that
	 * configuration: so that is committed on the disk of each before. */
	if (zab_last_seen(zab))
		zab_advance(zab);
	if (zab->state == ZAB_LEADING)
		leader_commit(zab);
	else if (zab->follow)
		learner_ack(zab);
	zab_advance(zab);
}

void zab_logged(struct zab *zab, zxid_t zxid)
{
	if (zab->is_dead || zab->storing.is_staging)
		return; /* a staged generation's appends count from its installation on */
	if (MUTATES(zab, ZAB_MUTATION_NO_DRAIN) && zxid > zab_appended(zab))
		return;
	ASSERT(zxid <= zab_appended(zab));
	if (zxid > zab->durable.logged) {
		zab->durable.logged = zxid;
		logged(zab);
	}
	zab_settle(zab);
}

void zab_epochs_durable(struct zab *zab)
{
	if (zab->is_dead)
		return;
	zab_finish_pending(zab);
	if (zab->follow)
		learner_epochs_durable(zab);
	logged(zab);
	zab_settle(zab);
}

void zab_truncated(struct zab *zab)
{
	if (zab->is_dead)
		return;
	ASSERT(zab->storing.truncating > 0);
	zab->storing.truncating--;
	zab->advanced_ms = zab->now_ms;
	zab_settle(zab);
}

void zab_tree_durable(struct zab *zab, zxid_t zxid)
{
	if (zab->is_dead || zab->storing.is_staging)
		return; /* the old generation's, or one that may become void */
	ASSERT(zxid >= zab->durable.tree);
	ASSERT(zxid <= zab->delivered && zxid <= zab->durable.logged);
	zab->durable.tree = zxid;
	zab_trim(zab);
}

/* ---- events: snapshots ---- */

void zab_snapshot_opened(struct zab *zab, zab_link_t link, zxid_t zxid)
{
	struct learner *learner = leader_find(zab, link);

	if (zab->is_dead || !learner)
		return;
	leader_snapshot_opened(zab, learner, zxid);
	zab_settle(zab);
}

void zab_snapshot_sent(struct zab *zab, zab_link_t link)
{
	struct learner *learner = leader_find(zab, link);

	if (zab->is_dead || !learner)
		return;
	leader_snapshot_sent(zab, learner);
	zab_settle(zab);
}

void zab_snapshot_received(struct zab *zab, zab_link_t link, bool is_good)
{
	if (zab->is_dead || !is_leaders_link(zab, link))
		return;
	learner_snapshot_received(zab, is_good);
	zab_settle(zab);
}

void zab_link_drained(struct zab *zab, zab_link_t link, struct history *txns)
{
	struct learner *learner = leader_find(zab, link);

	if (zab->is_dead || !learner)
		return;
	leader_link_drained(zab, learner, txns);
	zab_settle(zab);
}

/* ---- events: the application's tree ---- */

void zab_tree_measured(struct zab *zab, zxid_t zxid, uint64_t digest)
{
	if (zab->is_dead)
		return;
	digests_take_own(zab, zxid, digest);
	zab_settle(zab);
}

void zab_tree_saved(struct zab *zab)
{
	suspect_note_saved(zab);
	zab_settle(zab);
}

/* ---- the application ---- */

bool zab_can_propose(const struct zab *zab)
{
	return !zab->is_dead && zab->state == ZAB_LEADING && zab->lead->phase == LEAD_ESTABLISHED &&
	       zab->lead->successor == zab->config.myid &&
	       zab->lead->handover.phase < HANDOVER_LINGERING &&
	       zxid_counter(zab->lead->proposed) < UINT32_MAX - 1 &&
	       history_size_after(&zab->history, zab->known) < zab->config.outstanding_size_max;
}

zxid_t zab_known_committed(const struct zab *zab)
{
	return zab->known;
}

bool zab_is_in_touch(const struct zab *zab, msec_t now_ms)
{
	enum { RECENT_MS = 1000 }; /* Any leader sends four heartbeats in this time. */
	msec_t recent_ms = now_ms - RECENT_MS;

	/* On a slow link, the heartbeats wait while commits still arrive. */
	if (zab->is_serving)
		return msec_max(zab->lease.backed_ms, zab->delivery.last_ms) > recent_ms &&
		       !delivery_is_blocked(zab);
	/* An election begins only after the last sync. */
	if (zab->state == ZAB_LOOKING)
		return !zab_is_drained(zab) && zab->looking.since_ms > recent_ms;
	if (zab->state == ZAB_LEADING)
		return zab->lead->phase > LEAD_DISCOVERY;
	return zab->follow->phase > FOLLOW_INFO;
}

msec_t zab_sync_advanced_ms(const struct zab *zab)
{
	return zab->advanced_ms;
}

zxid_t zab_next_zxid(const struct zab *zab)
{
	ASSERT(zab->state == ZAB_LEADING);
	return zab->lead->proposed + 1;
}

void zab_propose(struct zab *zab, zxid_t zxid, struct blob *txn)
{
	if (zab->is_dead)
		return;
	leader_propose(zab, zxid, txn);
	zab_settle(zab);
}

void zab_send(struct zab *zab, zab_link_t link, const struct zab_packet *packet)
{
	if (zab->is_dead)
		return;
	if (zab->state == ZAB_LEADING || (zab_is_master(zab) && link != ZAB_LINK_NONE))
		leader_answer(zab, link, packet);
	else if (zab->follow && zab->follow->phase == FOLLOW_BROADCAST)
		zab_send_packet(zab, zab->follow->link, packet);
}

void zab_hand_over(struct zab *zab, int64_t target)
{
	if (zab->is_dead)
		return;
	handover_request(zab, target);
	zab_settle(zab);
}
