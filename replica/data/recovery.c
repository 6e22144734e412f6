#include "replica/data/recovery.h"

#include <errno.h>
#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

#include "replica/config/translation.h"
#include "replica/data/oversized.h"
#include "replica/data/takeover.h"
#include "replica/data/wrong_tree.h"
#include "replica/quorum/members.h"
#include "replica/system/audit.h"
#include "replica/tree/replay.h"
#include "replica/tree/tree.h"
#include "src/base/assert.h"
#include "src/base/blob.h"
#include "src/base/mem.h"
#include "src/base/msec.h"

struct recovery {
	struct tree *tree;
	uint64_t row_count;
	/* A transaction waits until the whole log was seen: only then it is known what is
	 * committed. */
	struct recovery_txn *log;
	size_t log_count;
	size_t log_capacity;
	size_t history_count; /* of them, which the tree has already */
	msec_t tree_ms;       /* when it was loaded */
	struct replay replay;
	bool keeps_tail; /* what is not known to be committed is not applied */
};

/* Each file has passed its checksums, but they may come from different stores or from a tool. */
static const char *find_contradiction(const struct store_state *state, const struct config *config)
{
	if (state->current_epoch < 0 || state->accepted_epoch < state->current_epoch ||
	    state->accepted_epoch > INT32_MAX)
		return "its epochs are out of range";
	if (state->base_zxid < 0 || state->tree_zxid < state->base_zxid ||
	    state->committed_zxid < state->tree_zxid || state->logged_zxid < state->committed_zxid)
		return "the zxids of its tree and its log contradict each other";
	if (state->logged_zxid > zxid_make(INT32_MAX, INT32_MAX))
		return "its last zxid leaves no zxids for further transactions";
	if (config_is_ensemble(config) && standing_traits(state->standing).is_blank &&
	    (state->current_epoch > 0 || state->tree_zxid > 0))
		return "it is recorded as empty, but has data";
	return NULL;
}

int recovery_check_state(const struct store_state *state, const struct config *config,
			 struct error *ret_error)
{
	const char *contradiction = find_contradiction(state, config);

	if (contradiction)
		return error_set(ret_error, -EBADMSG, "%s/zkfs-%d is damaged: %s", config->data_dir,
				 STORE_FORMAT, contradiction);
	return 0;
}

/* A standalone's zxids can run into a later epoch, and a new epoch must be above all of them. */
static uint32_t accepted_epoch_of(const struct store_state *state)
{
	uint32_t logged_epoch = zxid_epoch(state->logged_zxid);

	return state->accepted_epoch > logged_epoch ? (uint32_t)state->accepted_epoch
						    : logged_epoch;
}

static void add_environment(struct replica_config *replica_config, const struct config *config)
{
	struct zab_config *zab = &replica_config->zab;
	struct prep_grants *grants = &replica_config->server.grants;
	int error;

	if (config->has_audit) {
		replica_config->server.audit = audit_write;
		replica_config->server.audit_user = audit_user();
	}
	/* A guessable seed would give away all sessions. Linux blocks rather than fails here. */
	error = uv_random(NULL, NULL, grants->seed, sizeof(grants->seed), 0, NULL);
	ASSERT(!error);
	if (replica_config->is_standalone)
		return;
	/* Without random numbers it stays 0, and the ensemble has no ID. */
	(void)uv_random(NULL, NULL, &zab->founding_id, sizeof(zab->founding_id), 0, NULL);
	zab->waits_for_data = zab->waits_for_data || takeover_has_old_data(config);
}

static struct replica *new_replica(const struct store_state *state, const struct config *config,
				   struct tree *tree)
{
	struct replica_config replica_config =
		translate_config(config, !standing_traits(state->standing).is_blank);
	const struct zab_durable durable = {
		.standing = state->standing,
		.marks = bytes_of(state->marks.bytes, state->marks.size),
		.accepted_epoch = accepted_epoch_of(state),
		.current_epoch = (uint32_t)state->current_epoch,
		.base_zxid = state->base_zxid,
		.tree_zxid = state->tree_zxid,
		.tree_digest = state->tree_digest,
		.is_tree_wrong = wrong_tree_is_flagged(config->data_dir),
		.has_torn_log = state->has_torn_log,
		.committed_zxid = state->committed_zxid,
	};
	struct replica *replica;

	add_environment(&replica_config, config);
	replica = replica_new(&replica_config, &durable, tree);
	members_release(&replica_config.zab.members);
	members_release(&replica_config.zab.last_seen);
	return replica;
}

/* ---- what the store has ---- */

static void begin_tree(size_t row_count, void *data)
{
	struct recovery *recovery = data;

	tree_begin_load(recovery->tree, row_count);
}

static int load_row(const struct tree_row *row, void *data)
{
	struct recovery *recovery = data;

	recovery->row_count++;
	return tree_load_next(recovery->tree, row);
}

static int load_session(session_id_t id, int32_t timeout_ms, void *data)
{
	struct recovery *recovery = data;

	return tree_load_session(recovery->tree, id, timeout_ms);
}

int recovery_check_digest(zxid_t zxid, uint64_t row_count, uint64_t computed, uint64_t stored,
			  struct error *ret_error)
{
	/* A new store has no rows, and nobody has computed a digest for it. */
	if (row_count == 0 || computed == stored)
		return 0;
	return error_set(ret_error, -EBADMSG,
			 "the tree at zxid 0x%" PRIx64 " has digest %" PRIu64 ", not %" PRIu64
			 " as was stored with it: the database is damaged",
			 (uint64_t)zxid, computed, stored);
}

static int finish_tree(zxid_t zxid, uint64_t digest, struct error *why, void *data)
{
	struct recovery *recovery = data;
	int error = recovery_check_digest(zxid, recovery->row_count, tree_digest(recovery->tree),
					  digest, why);

	if (error)
		return error;
	tree_set_zxid(recovery->tree, zxid);
	tree_recount_quotas(recovery->tree);
	recovery->tree_ms = msec_monotonic();
	return 0;
}

static int keep_txn(zxid_t zxid, struct bytes txn, bool committed, struct error *why, void *data)
{
	struct recovery *recovery = data;

	recovery->log = mem_grow(recovery->log, recovery->log_count, &recovery->log_capacity,
				 sizeof(*recovery->log));
	recovery->log[recovery->log_count++] =
		(struct recovery_txn){.zxid = zxid, .txn = blob_new(txn)};
	return 0;
}

static int keep_history(zxid_t zxid, struct bytes txn, struct error *why, void *data)
{
	struct recovery *recovery = data;

	recovery->history_count++;
	return keep_txn(zxid, txn, true, why, data);
}

int recovery_refuse_txn(zxid_t zxid, struct error *why)
{
	(void)snprintf(why->text, sizeof(why->text),
		       "the transaction 0x%" PRIx64 " in the log can't be applied: it is damaged",
		       (uint64_t)zxid);
	return -EBADMSG;
}

static int recover_log(const struct recovery *recovery, struct replica *replica, struct error *why)
{
	for (size_t i = 0; i < recovery->log_count; i++) {
		const struct recovery_txn *at = &recovery->log[i];

		if (replica_recover(replica, at->zxid, blob_bytes(at->txn)) < 0)
			return recovery_refuse_txn(at->zxid, why);
	}
	return 0;
}

static void release_log(struct recovery_txn *log, size_t count)
{
	for (size_t i = 0; i < count; i++)
		blob_unref(log[i].txn);
	free(log);
}

static void measure(const struct recovery *recovery, msec_t began_ms, struct metrics *metrics)
{
	msec_t ended_ms = msec_monotonic();

	metrics_observe(metrics, METRIC_LOAD_TIME, ended_ms - began_ms);
	metrics_observe(metrics, METRIC_TREE_LOAD_TIME, recovery->tree_ms - began_ms);
	metrics_observe(metrics, METRIC_LOG_LOAD_TIME, ended_ms - recovery->tree_ms);
	metrics_observe(metrics, METRIC_LOG_TRANSACTIONS,
			(int64_t)(recovery->log_count - recovery->history_count));
}

int recovery_run(struct store *store, const struct config *config, struct metrics *metrics,
		 struct undo_log *undo_log, struct replica **ret_replica, struct error *ret_error)
{
	static const struct store_loader loader = {
		.begin = begin_tree,
		.row = load_row,
		.session = load_session,
		.tree_done = finish_tree,
		.history = keep_history,
		.history_size_max = TRANSLATION_HISTORY_SIZE_MAX,
		.txn = keep_txn,
	};
	struct recovery recovery = {.tree = tree_new(config->extended_types)};
	struct replica *replica = NULL;
	msec_t began_ms = msec_monotonic();
	int error = store_load(store, &loader, &recovery, ret_error);

	if (error >= 0)
		error = recovery_check_state(store_state(store), config, ret_error);
	if (error >= 0)
		error = undo_log_load(undo_log, recovery.tree, ret_error);
	if (error < 0) {
		tree_free(recovery.tree);
	} else {
		replica = new_replica(store_state(store), config, recovery.tree);
		error = recover_log(&recovery, replica, ret_error);
		measure(&recovery, began_ms, metrics);
		oversized_warn(recovery.tree, config);
	}
	release_log(recovery.log, recovery.log_count);
	/* The log's transactions, and what SQLite had, left holes between what stays. */
#ifdef __GLIBC__
	(void)malloc_trim(0);
#endif
	if (error < 0)
		replica_free(replica);
	else
		*ret_replica = replica;
	return error;
}

/* ---- without a replica ---- */

/* A standalone's log is committed as a whole. */
static int replay_or_keep(zxid_t zxid, struct bytes txn, bool committed, struct error *why,
			  void *data)
{
	struct recovery *recovery = data;

	if (recovery->keeps_tail && !committed)
		return keep_txn(zxid, txn, committed, why, data);
	return replay_txn(&recovery->replay, zxid, txn) == 0 ? 0 : recovery_refuse_txn(zxid, why);
}

static const struct store_loader offline_loader = {
	.begin = begin_tree,
	.row = load_row,
	.session = load_session,
	.tree_done = finish_tree,
	.txn = replay_or_keep,
};

int recovery_read(struct store *store, const struct config *config, struct recovery_data *ret_data,
		  struct error *ret_error)
{
	struct recovery recovery = {
		.tree = tree_new(config->extended_types),
		.keeps_tail = config_is_ensemble(config),
	};
	int error;

	replay_init(&recovery.replay, recovery.tree);
	error = store_load(store, &offline_loader, &recovery, ret_error);
	replay_release(&recovery.replay);
	*ret_data = (struct recovery_data){
		.tree = recovery.tree,
		.tail = recovery.log,
		.tail_count = recovery.log_count,
	};
	return error;
}

int recovery_read_whole(struct store_reader *reader, bool extended_types, struct tree **ret_tree,
			struct error *ret_error)
{
	struct recovery recovery = {.tree = tree_new(extended_types)};
	int error;

	replay_init(&recovery.replay, recovery.tree);
	error = store_reader_load(reader, &offline_loader, &recovery, ret_error);
	replay_release(&recovery.replay);
	if (error)
		tree_free(recovery.tree);
	else
		*ret_tree = recovery.tree;
	return error;
}

int recovery_apply_tail(struct recovery_data *data, struct error *ret_error)
{
	struct replay replay;
	int error = 0;

	replay_init(&replay, data->tree);
	for (size_t i = 0; !error && i < data->tail_count; i++)
		if (replay_txn(&replay, data->tail[i].zxid, blob_bytes(data->tail[i].txn)) < 0)
			error = recovery_refuse_txn(data->tail[i].zxid, ret_error);
	replay_release(&replay);
	return error;
}

void recovery_data_release(struct recovery_data *data)
{
	release_log(data->tail, data->tail_count);
	tree_free(data->tree);
	*data = (struct recovery_data){0};
}
