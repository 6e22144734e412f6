#include "replica/server/replica.h"

#include <errno.h>
#include <stdlib.h>

#include "replica/server/reconfig.h"
#include "replica/server/replica_impl.h"
#include "replica/tree/tree_digest.h"
#include "replica/tree/txn.h"
#include "replica/zab/large_txn.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/ensemble_warnings.h"
#include "src/zk/version.h"

enum { LAPSED_PAUSE_MS = 1000 };

/* ---- life ---- */

struct replica *replica_new(const struct replica_config *config, const struct zab_durable *durable,
			    struct tree *tree)
{
	struct replica *replica = mem_zalloc(sizeof(*replica));

	ASSERT(tree_zxid(tree) == durable->tree_zxid);
	replica->config = *config;
	replica->tree = tree;
	replica->state = ZAB_LOOKING;
	replica->may_intake = true;
	replica->contradicted_zxid = TREE_UNCHECKED;
	replica->history = ENSEMBLE_HISTORY_NOT_KNOWN;
	replica->committed = config->is_standalone ? INT64_MAX : durable->committed_zxid;
	replica->appended = tree_zxid(tree);
	replay_init(&replica->replay, tree);
	recall_log_init(&replica->recall, config->server.local_sessions, tree_zxid(tree));
	audit_log_init(&replica->audit, config->server.audit, config->server.audit_data);
	if (config->server.audit)
		replica->config.server.audit_log = &replica->audit;
	map_init_for_ids(&replica->clients);
	list_init(&replica->waiting);
	list_init(&replica->skipped);
	list_init(&replica->old_watches);
	buf_init(&replica->packet, SIZE_MAX);
	buf_init(&replica->table, SIZE_MAX);
	buf_init(&replica->staged_path, SIZE_MAX);
	replica->config.zab.compares_trees = config->zab.version != NULL;
	replica->config.zab.has_readers = config->zab.version != NULL;
	replica->config.zab.logs_moves = config->hold_ms > 0;
	replica->lapsed_said_ms = ZAB_NEVER_MS;
	if (!config->is_standalone) {
		replica->zab = zab_new(&replica->config.zab, durable);
		zab_set_tracing(replica->zab, config->server.traces);
	}
	/* The core has its own copy, and the caller's may go. */
	replica->config.zab.members = replica->config.zab.last_seen = (struct members){0};
	return replica;
}

static void free_all_but_deferred(struct replica *replica)
{
	replica_end_stream(replica);
	server_free_into(replica->server, &replica->old_watches);
	zab_free(replica->zab);
	replica_free_clients(replica);
	replica_forget_skipped(replica, ZAB_LINK_NONE);
	audit_log_flush(&replica->audit);
	recall_log_release(&replica->recall);
	replay_release(&replica->replay);
	buf_release(&replica->packet);
	buf_release(&replica->table);
	replica_forget_wishes(replica);
	free(replica->wishes);
	free(replica->staged);
	buf_release(&replica->staged_path);
}

void replica_free(struct replica *replica)
{
	if (!replica)
		return;
	free_all_but_deferred(replica);
	replica_retire_tree(replica);
	while (replica_has_deferred_frees(replica))
		replica_free_deferred(replica, SIZE_MAX);
	free(replica->old_trees);
	free(replica);
}

void replica_leave_to_exit(struct replica *replica)
{
	if (replica)
		free_all_but_deferred(replica);
}

static int recover_history(struct replica *replica, zxid_t zxid, struct bytes txn)
{
	struct blob *blob;
	int error;

	if (!replica->zab)
		return 0;
	blob = blob_new(txn);
	error = zab_recover(replica->zab, zxid, blob);
	blob_unref(blob);
	return error;
}

/* The recall log begins with the oldest transaction that the log still has. */
static void recall_history(struct replica *replica, zxid_t zxid, struct bytes bytes)
{
	struct txn txn;

	if (zxid <= replica->recall.last)
		recall_log_reset(&replica->recall, zxid - 1);
	if (txn_decode(bytes, &txn) == 0 && txn.header.zxid == zxid)
		recall_log_add(&replica->recall, &txn, NULL);
	else
		recall_log_reset(&replica->recall, zxid);
}

/* The log's history may end before the tree's zxid. */
static void recall_from_tree(struct replica *replica)
{
	if (replica->recall.last != tree_zxid(replica->tree))
		recall_log_reset(&replica->recall, tree_zxid(replica->tree));
}

/* Until a digest has agreed, the tree may hold the effects of later transactions (replay.h). */
int replica_replay(struct replica *replica, zxid_t zxid, struct bytes bytes)
{
	const struct apply *apply = replica->replay.is_settled ? &replica->replay.apply : NULL;
	struct txn txn;
	int error = txn_decode(bytes, &txn);

	recall_from_tree(replica);
	if (error == 0)
		error = replay_txn(&replica->replay, zxid, bytes);
	if (error < 0)
		return error;
	recall_log_add(&replica->recall, &txn, apply);
	audit_log_applied(&replica->audit, &txn, &replica->replay.apply);
	return 0;
}

int replica_recover(struct replica *replica, zxid_t zxid, struct bytes txn)
{
	int error = recover_history(replica, zxid, txn);
	struct txn decoded;

	ASSERT(!replica->is_started);
	if (error < 0)
		return error;
	if (zxid > replica->appended)
		replica->appended = zxid;
	if (zxid <= tree_zxid(replica->tree)) {
		recall_history(replica, zxid, txn);
		return 0;
	}
	/* The tail waits for an epoch; but what is in it must be of use then. */
	if (zxid > replica->committed)
		return txn_decode(txn, &decoded) == 0 && decoded.header.zxid == zxid ? 0 : -EBADMSG;
	return replica_replay(replica, zxid, txn);
}

/*
 * The configuration as clients read it. That is no transaction: each server says what it was
 * configured with, from when on, to its own tree, which is why the znode is in no digest
 * (ZKDatabase.initConfigInZKDatabase). The store gets it with the next write-out.
 */
void replica_set_config(struct replica *replica)
{
	const struct members *members = replica->zab ? zab_members(replica->zab) : NULL;

	if (!members)
		return;
	/* If an old leader's transactions have deleted it, it stays so. */
	(void)tree_set_data(replica->tree, bytes_of_text(TREE_CONFIG_PATH),
			    bytes_of(members->text, members->text_size), -1, members->version,
			    replica->wall_ms);
}

void replica_start(struct replica *replica, msec_t now_ms, msec_t wall_ms)
{
	ASSERT(!replica->is_started);
	replica->is_started = true;
	replica->started_ms = now_ms;
	replica->now_ms = now_ms;
	replica->wall_ms = wall_ms;
	ASSERT(tree_zxid(replica->tree) <= replica->committed);
	replica->committed = tree_zxid(replica->tree);
	replica_set_config(replica);
	replica_report_contradiction(replica);
	replica_begin_readers(replica);
	if (replica->zab)
		zab_start(replica->zab, now_ms);
	else
		replica_begin_server(replica, SERVER_STANDALONE, 0);
}

/* ---- the tree, and who serves it ---- */

void replica_set_tree(struct replica *replica, struct tree *tree)
{
	ASSERT(!replica->server);
	/* What was not settled has gone with its tree, which nobody has seen. */
	if (replica->replay.is_settled)
		replica->digest_mismatches += replay_mismatches(&replica->replay);
	replay_release(&replica->replay);
	replica_retire_tree(replica);
	replica->tree = tree;
	replay_init(&replica->replay, tree);
}

void replica_set_metrics(struct replica *replica, struct metrics *metrics)
{
	ASSERT(!replica->is_started);
	replica->config.server.metrics = metrics;
}

static const char *get_member_identity(void *data)
{
	const struct replica *replica = data;

	return replica->guard.get_identity(replica->guard.data);
}

void replica_set_guard(struct replica *replica, const struct replica_guard *guard)
{
	ASSERT(!replica->is_started);
	replica->guard = *guard;
	replica->config.server.grants.accepts = guard->accepts_table;
	replica->config.server.grants.data = guard->data;
	replica->config.server.get_member_identity = get_member_identity;
}

void replica_set_tracing(struct replica *replica, bool traces)
{
	replica->config.server.traces = traces;
	if (replica->server)
		server_set_tracing(replica->server, traces);
	if (replica->zab)
		zab_set_tracing(replica->zab, traces);
}

void replica_drop_server(struct replica *replica)
{
	struct server_stats stats;

	if (!replica->server)
		return;
	server_get_stats(replica->server, &stats);
	replica->digest_mismatches = stats.digest_mismatches;
	replica->next_session_id = server_next_session_id(replica->server);
	server_free_into(replica->server, &replica->old_watches);
	replica->server = NULL;
	replica->is_server_hidden = false;
	replica->hold = (struct replica_hold){0};
	replica_close_clients(replica);
}

/*
 * Until now a mismatch could be a part of the snapshot that is behind it. From here on each is one.
 */
static void count_mismatches(struct replica *replica)
{
	size_t count = replay_mismatches(&replica->replay);

	if (count > 0)
		replica_log(replica, LOG_LEVEL_WARN,
			    "digest mismatch: %zu transactions did not produce the tree that the "
			    "leader computed; see zkfsd(8), DIAGNOSTICS",
			    count);
	else if (replica->replay.unsettled > 0)
		replica_log(replica, LOG_LEVEL_INFO,
			    "the snapshot already contained part of %zu later transactions",
			    replica->replay.unsettled);
	if (replica->replay.unfit > 0)
		replica_log(
			replica, LOG_LEVEL_WARN,
			"transactions that can't be applied: %zu, the last is 0x%llx; that is "
			"harmless after a snapshot that Apache's server took while they arrived",
			replica->replay.unfit, (unsigned long long)replica->replay.unfit_zxid);
	replica->replay.unfit = 0;
	replica->digest_mismatches += count;
	replica->replay.is_settled = true;
	replica->replay.unsettled = 0;
	replica->replay.mismatches = 0;
}

/* An observer that gets a vote counts as added. */
static bool is_added(const struct members *before, const struct member *member)
{
	return member->is_observer ? !members_find(before, member->sid)
				   : !members_is_voter(before, member->sid);
}

/* The text is a new configuration. After a refusal it is the reason. */
static enum zk_code check_added_members(const struct replica *replica, struct buf *text)
{
	const struct replica_guard *guard = &replica->guard;
	struct members members;
	struct buf reason;
	bool is_accepted = true;

	if (!guard->accepts_member || members_parse(buf_bytes(text), &members) < 0)
		return ZK_OK;
	buf_init(&reason, SIZE_MAX);
	for (size_t i = 0; is_accepted && i < members.count; i++)
		is_accepted = !is_added(zab_members(replica->zab), &members.members[i]) ||
			      guard->accepts_member(guard->data, members.members[i].sid, &reason);
	if (!is_accepted) {
		buf_reset(text);
		buf_append(text, reason.data, reason.size);
	}
	buf_release(&reason);
	members_release(&members);
	return is_accepted ? ZK_OK : ZK_BADARGUMENTS;
}

/* prep_reconfigure_fn */
static enum zk_code reconfigure(void *data, const struct zk_reconfig_request *request,
				zxid_t version, struct buf *ret_text)
{
	const struct replica *replica = data;
	enum zk_code code =
		reconfig_make(replica->zab, &replica->config.reconfig, request, version, ret_text);

	return code == ZK_OK ? check_added_members(replica, ret_text) : code;
}

static void write_log(enum log_level level, const char *text, void *data)
{
	replica_log(data, level, "%s", text);
}

static void get_ensemble(void *data, struct ensemble_view *ret_view)
{
	replica_get_ensemble(data, ret_view);
}

static msec_t large_txn_ms(void *data)
{
	const struct replica *replica = data;

	if (!replica->zab)
		return INT64_MAX;
	return large_txn_is_accepted(replica->zab) ? replica->config.zab.silence_ms : 0;
}

void replica_tell_voter_count(struct replica *replica)
{
	const struct members *members = replica->zab ? zab_members(replica->zab) : NULL;

	if (replica->server && members)
		server_set_voter_count(replica->server,
				       members_is_voter(members, replica->config.zab.myid)
					       ? members_voter_count(members)
					       : 0);
}

/* An observer master of Apache's lets all its observers write for the same session. */
static void tell_fenced(struct replica *replica)
{
	if (replica->server && replica->zab)
		server_set_fenced(replica->server, !zab_has_foreign_master(replica->zab));
}

void replica_begin_server(struct replica *replica, enum server_role role, uint32_t epoch)
{
	struct server_config config = replica->config.server;

	ASSERT(!replica->server && replica->tree);
	/* An id is given once in the life of the process, whatever the clock says. */
	if (replica->next_session_id != 0)
		config.first_session_id = replica->next_session_id;
	if (replica->zab)
		config.reconfigure = reconfigure;
	config.reconfigure_data = replica;
	config.get_ensemble = get_ensemble;
	config.large_txn_ms = large_txn_ms;
	config.ensemble_data = replica;
	config.log = write_log;
	config.log_data = replica;
	recall_from_tree(replica);
	config.recall = &replica->recall;
	replica->server = server_new(&config, replica->tree);
	if (role != SERVER_READ_ONLY)
		count_mismatches(replica);
	server_set_digest_mismatches(replica->server, replica->digest_mismatches);
	replica_tell_voter_count(replica);
	tell_fenced(replica);
#ifdef WITH_MUTATIONS
	server_set_mutation(replica->server, replica->mutation);
#endif
	/* ClickHouse turns features off for good when it misses their flags once. */
	if (role == SERVER_READ_ONLY)
		replica->hold.terms.has_keeper_writes = !replica->had_apache_leader;
	server_set_terms(replica->server, replica->hold.terms);
	server_start(replica->server, role, epoch, replica->now_ms, replica->wall_ms);
	if (role == SERVER_LEARNER)
		server_note_proposed(replica->server, replica->appended);
	replica->has_intake = true;
}

/* ---- cut off from the quorum ---- */

static bool can_serve_reads_alone(const struct replica *replica)
{
	return replica->zab && replica->state == ZAB_LOOKING && replica->tree &&
	       !replica->is_staging && !replica->is_installing &&
	       zab_has_readable_data(replica->zab);
}

static struct server *visible_server(const struct replica *replica)
{
	return replica->is_server_hidden ? NULL : replica->server;
}

/* INT64_MAX: not before something else happens. */
static msec_t read_only_due_ms(const struct replica *replica)
{
	if (replica->config.read_only_after_ms == 0 || visible_server(replica) ||
	    !can_serve_reads_alone(replica))
		return INT64_MAX;
	return replica->looking_ms + replica->config.read_only_after_ms;
}

static void begin_read_only(struct replica *replica)
{
	if (read_only_due_ms(replica) > replica->now_ms)
		return;
	replica_abandon_hold(replica, OUTCOME_ROLE, "read-only mode begins");
	replica_log(replica, LOG_LEVEL_WARN,
		    "has found no quorum for %lld ms: now serving read-only clients",
		    (long long)(replica->now_ms - replica->looking_ms));
	if (!replica->server)
		replica_begin_server(replica, SERVER_READ_ONLY, 0);
	replica->is_server_hidden = false;
}

bool replica_lets_own_mount_read(struct replica *replica)
{
	if (replica->hold.is_active)
		return true;
	if (!can_serve_reads_alone(replica))
		return false;
	if (!replica->server) {
		replica_begin_server(replica, SERVER_READ_ONLY, 0);
		replica->is_server_hidden = true;
	}
	return true;
}

bool replica_has_read_only_server(const struct replica *replica)
{
	return replica->server && replica->zab && replica->state == ZAB_LOOKING &&
	       !replica->hold.is_active;
}

bool replica_is_read_only(const struct replica *replica)
{
	return replica_has_read_only_server(replica) && !replica->is_server_hidden;
}

/* ---- events: time ---- */

/* Many leases lapse at about the same time, so one line in a second sums them up. */
static void log_lapsed(struct replica *replica)
{
	size_t count;

	if (replica->now_ms < replica->lapsed_said_ms + LAPSED_PAUSE_MS)
		return;
	count = server_take_lapsed(replica->server);
	if (count == 0)
		return;
	replica->lapsed_said_ms = replica->now_ms;
	replica_log(replica, LOG_LEVEL_WARN,
		    "closed %zu client connections: no leader with a quorum has renewed their "
		    "sessions in time",
		    count);
}

static void share_lease(struct replica *replica)
{
	const struct zab_config *config = &replica->config.zab;
	bool is_in_touch = zab_is_in_touch(replica->zab, replica->now_ms);

	server_set_lease(replica->server, zab_get_lease(replica->zab));
	server_set_patience(replica->server, is_in_touch ? replica->config.hold_ms : 0);
	server_pause_expiries(replica->server,
			      zab_expiry_pause_end_ms(replica->zab, replica->now_ms),
			      config->sync_limit * config->tick_ms + config->tick_ms);
}

void replica_tick(struct replica *replica, msec_t now_ms, msec_t wall_ms)
{
	ASSERT(replica->is_started && now_ms >= replica->now_ms);
	replica->now_ms = now_ms;
	replica->wall_ms = wall_ms;
	if (replica_has_deferred_frees(replica))
		replica_free_deferred(replica, REPLICA_DEFERRED_FREE_SLICE);
	if (replica->hold.is_active)
		replica_review_hold(replica);
	if (replica->hold.terms.has_leases)
		share_lease(replica);
	if (replica->server) {
		server_tick(replica->server, now_ms, wall_ms);
		log_lapsed(replica);
	}
	if (replica->zab)
		zab_tick(replica->zab, now_ms);
	if (replica_has_read_only_server(replica) && !zab_has_readable_data(replica->zab))
		replica_drop_server(replica);
	begin_read_only(replica);
}

msec_t replica_next_tick_ms(const struct replica *replica)
{
	msec_t server_ms = replica->server ? server_next_tick_ms(replica->server) : INT64_MAX;
	msec_t zab_ms = replica->zab ? zab_next_tick_ms(replica->zab) : INT64_MAX;
	msec_t due_ms = msec_min(read_only_due_ms(replica), replica_hold_end_ms(replica));

	if (replica_has_deferred_frees(replica))
		return replica->now_ms;
	if (server_ms < due_ms)
		due_ms = server_ms;
	return zab_ms < due_ms ? zab_ms : due_ms;
}

void replica_set_intake(struct replica *replica, bool allowed)
{
	replica->may_intake = allowed; /* the server is told with the actions */
}

/* ---- events: peers ---- */

void replica_notification(struct replica *replica, int64_t sid, struct bytes bytes)
{
	replica_trace_vote(replica, "from", sid, bytes);
	zab_notification(replica->zab, sid, bytes);
	tell_fenced(replica);
}

void replica_repeat_vote(struct replica *replica, int64_t sid)
{
	zab_repeat_vote(replica->zab, sid);
}

void replica_set_reachable(struct replica *replica, int64_t sid, enum election_reach reach)
{
	zab_set_reachable(replica->zab, sid, reach);
}

void replica_note_refused(struct replica *replica, int64_t sid)
{
	zab_note_refused(replica->zab, sid);
}

void replica_link_accepted(struct replica *replica, zab_link_t link)
{
	zab_link_accepted(replica->zab, link);
}

void replica_connected(struct replica *replica, zab_link_t link)
{
	zab_connected(replica->zab, link);
}

void replica_link_closed(struct replica *replica, zab_link_t link)
{
	replica_forget_learner(replica, link);
	if (link == replica->receiving)
		replica_end_stream(replica);
	zab_link_closed(replica->zab, link);
}

void replica_link_paused(struct replica *replica, zab_link_t link)
{
	zab_link_heard(replica->zab, link);
}

/* ---- events: the store ---- */

void replica_logged(struct replica *replica, zxid_t zxid)
{
	if (replica->zab) {
		metrics_logged(replica->config.server.metrics, zxid);
		zab_logged(replica->zab, zxid);
		return;
	}
	if (zxid <= replica->committed)
		return;
	replica->committed = zxid;
	server_committed(replica->server, zxid);
}

void replica_epochs_durable(struct replica *replica)
{
	/* Nothing else is on its way when a snapshot is installed. */
	replica->is_installing = false;
	zab_epochs_durable(replica->zab);
}

void replica_truncated(struct replica *replica)
{
	zab_truncated(replica->zab);
}

void replica_tree_durable(struct replica *replica, zxid_t zxid)
{
	if (replica->zab && !replica->is_installing)
		zab_tree_durable(replica->zab, zxid);
}

void replica_set_tree_behind(struct replica *replica, bool is_behind)
{
	if (replica->zab)
		zab_set_tree_behind(replica->zab, is_behind);
}

void replica_note_unreadable(struct replica *replica)
{
	zab_note_unreadable(replica->zab);
}

void replica_tree_saved(struct replica *replica)
{
	zab_tree_saved(replica->zab);
}

void replica_snapshot_opened(struct replica *replica, zab_link_t link, zxid_t zxid)
{
	zab_snapshot_opened(replica->zab, link, zxid);
}

void replica_snapshot_sent(struct replica *replica, zab_link_t link)
{
	zab_snapshot_sent(replica->zab, link);
}

void replica_reloaded(struct replica *replica, struct tree *tree)
{
	ASSERT(replica->is_reloading && !replica->tree);
	ASSERT(tree_zxid(tree) == replica->committed);
	replica_set_tree(replica, tree);
	replica_set_config(replica);
	replica->is_reloading = false;
}

/* ---- what an operator sees ---- */

bool replica_is_serving(const struct replica *replica)
{
	return visible_server(replica) && !(replica->config.keeps_leader_free && replica->zab &&
					    replica->state == ZAB_LEADING);
}

struct server *replica_server(struct replica *replica)
{
	return visible_server(replica);
}

struct server *replica_clients_server(const struct replica *replica)
{
	return replica->server;
}

const struct zab *replica_zab(const struct replica *replica)
{
	return replica->zab;
}

zxid_t replica_committed(const struct replica *replica)
{
	return replica->committed;
}

struct tree *replica_tree(struct replica *replica)
{
	return replica->is_staging ? NULL : replica->tree;
}

const struct tree *replica_partial_tree(const struct replica *replica)
{
	return replica->tree;
}

const char *replica_mode(const struct replica *replica)
{
	if (!visible_server(replica))
		return NULL;
	if (!replica->zab)
		return "standalone";
	if (replica_is_read_only(replica))
		return "read-only";
	switch (replica->state) {
	case ZAB_LEADING:
		return "leader";
	case ZAB_OBSERVING:
		return "observer";
	default:
		return "follower";
	}
}

static void describe_standalone(const struct replica *replica, struct ensemble_view *view)
{
	struct ensemble_member *self;

	ensemble_view_init(view);
	view->grade = ENSEMBLE_HEALTHY;
	view->since_ms = replica->now_ms - replica->started_ms;
	view->self = view->leader = view->tolerated_failures = 0;
	ensemble_set_text(view->summary, sizeof(view->summary),
			  bytes_of_text("This server runs alone. If it fails, the service stops."));
	self = ensemble_add(view, 0);
	self->is_voter = true;
	self->role = ENSEMBLE_STANDALONE;
	self->state = ENSEMBLE_IN_SYNC;
	self->zxid = replica->committed;
	self->lag = self->contact_ms = 0;
	self->history = replica->history;
	self->checkup = replica->checkup;
	ensemble_set_text(self->version, sizeof(self->version), bytes_of_text(zk_short_version));
}

void replica_set_history(struct replica *replica, const struct ensemble_history *history)
{
	if (replica->zab)
		zab_set_history(replica->zab, history);
	else
		replica->history = *history;
}

void replica_set_checkup(struct replica *replica, const struct ensemble_checkup *checkup)
{
	if (replica->zab)
		zab_set_checkup(replica->zab, checkup);
	else
		replica->checkup = *checkup;
}

void replica_get_ensemble(const struct replica *replica, struct ensemble_view *ret_view)
{
	if (replica->zab)
		zab_get_view(replica->zab, ret_view);
	else
		describe_standalone(replica, ret_view);
	ensemble_summarize_refusal(ret_view);
	if (replica_is_read_only(replica))
		ensemble_advise(ret_view, "This server still serves read-only clients, whose data "
					  "may be out of date.");
}

static void check_clients(const struct replica *replica)
{
	map_for_each (&replica->clients, at) {
		const struct replica_client *client = map_item(at, struct replica_client, by_id);

		ASSERT(list_is_linked(&client->waiting) == (client->state == CLIENT_WAITING));
		ASSERT(client->state != CLIENT_SERVED || client->is_known);
		ASSERT(!client->is_known || replica->server);
	}
}

void replica_check(const struct replica *replica)
{
	struct zab_status status;

	check_clients(replica);
	recall_log_check(&replica->recall);
	if (replica->server)
		server_check(replica->server);
	if (!replica->zab)
		return;
	zab_check(replica->zab);
	ASSERT(!replica->server || (!replica->is_staging && !replica->is_reloading));
	zab_get_status(replica->zab, &status);
	if (!replica->is_staging && !replica->is_installing && !replica->is_reloading)
		ASSERT(tree_zxid(replica->tree) == replica->committed &&
		       replica->committed <= status.delivered);
}
