#include "replica/data/import.h"

#include <errno.h>
#include <inttypes.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>

#include "replica/apache/apache_source.h"
#include "replica/apache/progress.h"
#include "replica/data/oversized.h"
#include "replica/data/restore.h"
#include "replica/data/restored_grants.h"
#include "replica/data/wrong_tree.h"
#include "replica/quorum/history.h"
#include "replica/store/store.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"

enum {
	/* Bytes of the log that wait for the disk at which reading waits, too. */
	QUEUE_SIZE_MAX = 32 << 20,
};

/* What the store tells. Its workers wake this thread up, which waits for them. */
struct import_events {
	sem_t news;
	bool is_durable; /* the epochs, or the generation with them */
	bool has_failed;
	struct error failure;
};

static void on_notify(void *data)
{
	struct import_events *events = data;

	(void)sem_post(&events->news); /* fails when it was posted two billion times */
}

static void on_epochs_durable(void *data)
{
	struct import_events *events = data;

	events->is_durable = true;
}

static void on_failed(const char *sentence, void *data)
{
	struct import_events *events = data;

	events->has_failed = true;
	(void)error_set(&events->failure, -EIO, "%s", sentence);
}

static const struct store_events store_events = {
	.notify = on_notify,
	.epochs_durable = on_epochs_durable,
	.failed = on_failed,
};

/* ---- life ---- */

static int open_in(struct import *import, const struct config *config, const char *data_dir,
		   const char *log_dir, struct error *ret_error)
{
	const struct store_options options = {
		.data_dir = data_dir,
		.log_dir = log_dir,
		.myid = config_is_ensemble(config) ? config->myid : STORE_MYID_NONE,
	};

	*import = (struct import){
		.config = config,
		.data_dir = data_dir,
		.log_dir = log_dir,
		.events = mem_zalloc(sizeof(*import->events)),
	};
	ASSERT(sem_init(&import->events->news, 0, 0) == 0);
	return store_open(&options, &store_events, import->events, &import->store, ret_error);
}

int import_open(struct import *import, const struct config *config, struct error *ret_error)
{
	return open_in(import, config, config->data_dir, config->data_log_dir, ret_error);
}

int import_open_staged(struct import *import, const struct config *config, const char *staging,
		       struct error *ret_error)
{
	return open_in(import, config, staging, staging, ret_error);
}

void import_close(struct import *import)
{
	if (!import->events)
		return;
	store_close(import->store);
	ASSERT(sem_destroy(&import->events->news) == 0);
	free(import->events);
	*import = (struct import){0};
}

int import_load(struct import *import, struct error *ret_error)
{
	int error = store_load(import->store, &(struct store_loader){0}, NULL, ret_error);

	if (!error)
		store_start(import->store);
	return error;
}

/* ---- waiting ---- */

static bool has_room(struct import *import)
{
	return store_can_stage(import->store) && store_queue_size(import->store) < QUEUE_SIZE_MAX;
}

static bool is_durable(struct import *import)
{
	return import->events->is_durable;
}

static int wait_until(struct import *import, bool (*is_so)(struct import *import),
		      struct error *ret_error)
{
	struct import_events *events = import->events;

	while (!events->has_failed && !is_so(import)) {
		if (sem_wait(&events->news) == 0)
			store_poll(import->store);
	}
	if (events->has_failed)
		*ret_error = events->failure;
	return events->has_failed ? -EIO : 0;
}

/* ---- the tree ---- */

struct placed {
	zxid_t czxid;
	const struct znode *znode;
};

static int compare_placed(const void *a, const void *b)
{
	zxid_t first = ((const struct placed *)a)->czxid;
	zxid_t second = ((const struct placed *)b)->czxid;

	return first < second ? -1 : first > second;
}

/* In the order of the store's key, as far as it matters to its pages. */
static struct placed *sort_znodes(const struct tree *tree)
{
	struct placed *placed = mem_alloc(tree_znode_count(tree) * sizeof(*placed));
	size_t count = 0;

	for (const struct znode *at = tree_walk_next(tree, NULL); at; at = tree_walk_next(tree, at))
		placed[count++] = (struct placed){.czxid = at->czxid, .znode = at};
	ASSERT(count == tree_znode_count(tree));
	qsort(placed, count, sizeof(*placed), compare_placed);
	return placed;
}

static int stage_znodes(struct import *import, const struct tree *tree, struct error *ret_error)
{
	struct placed *placed = sort_znodes(tree);
	struct progress progress;
	struct buf path;
	int error = 0;

	buf_init(&path, INT32_MAX);
	progress_begin(&progress, "written", "znodes");
	for (size_t i = 0; !error && i < tree_znode_count(tree); i++) {
		const struct znode *znode = placed[i].znode;
		const struct tree_row row = {
			.path = znode_path(znode, &path),
			.data = znode_data(znode),
			.acls = acl_list_acls(znode->acls),
			.stat = znode_stored_stat(znode),
		};

		error = wait_until(import, has_room, ret_error);
		if (!error)
			store_stage_row(import->store, &row);
		progress_add(&progress);
	}
	buf_release(&path);
	free(placed);
	return error;
}

static void stage_sessions(struct import *import, const struct tree *tree)
{
	for (const struct tree_session *at = tree_next_session(tree, NULL); at;
	     at = tree_next_session(tree, at))
		if (at->open)
			store_stage_session(import->store, at->id, at->timeout_ms);
}

/* ---- the log ---- */

/* A member's: it becomes the own log. */
struct log {
	struct import *import;
	zxid_t committed_zxid;
	zxid_t last_zxid;
	bool has_gap; /* nothing is appended from there on */
};

static int append(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error)
{
	struct log *log = data;
	int error;

	log->has_gap = log->has_gap || !history_follows(log->last_zxid, zxid);
	log->last_zxid = zxid;
	if (log->has_gap)
		return 0;
	error = wait_until(log->import, has_room, ret_error);
	if (error)
		return error;
	error = store_append(log->import->store, zxid, txn, log->committed_zxid);
	return error ? error_set(ret_error, error, "the log accepts no more transactions: %s",
				 strerror(-error))
		     : 0;
}

/* ---- all ---- */

/* The epoch goes with what is there: data that lacks more must not look newer. */
static void end_at(struct apache_end *end, zxid_t zxid)
{
	end->is_part = true;
	end->zxid = zxid;
	if (end->current_epoch > zxid_epoch(zxid))
		end->current_epoch = zxid_epoch(zxid);
}

/* Apply the log to the base's tree. With a log, append the transactions to it as well. */
static int read_logs(const struct apache_data *data, struct apache_base *base, struct log *log,
		     bool may_be_part, struct apache_end *end, struct error *ret_error)
{
	int error = apache_data_apply_logs(data, base, log ? append : NULL, log, ret_error);

	if (!error && base->has_gap)
		end->is_part = true;
	if (error != -EBADMSG || !may_be_part || base->last_zxid == 0)
		return error;
	log_error("takeover", "%s", ret_error->text);
	end_at(end, base->last_zxid);
	return 0;
}

/*
 * New transactions get zxids above those of all znodes. The result is no point in the history of an
 * ensemble any more.
 */
static int raise_zxid(struct apache_base *base, struct apache_end *end, struct error *ret_error)
{
	zxid_t before = tree_zxid(base->tree);
	int error = apache_base_raise_zxid(base, ret_error);

	if (error || tree_zxid(base->tree) == before)
		return error;
	end->zxid = tree_zxid(base->tree);
	end->current_epoch = number_max(end->current_epoch, zxid_epoch(end->zxid));
	end->has_epochs = false;
	end->is_part = end->is_part || end->current_epoch > 0;
	log_info("takeover",
		 "the history ends at zxid 0x%" PRIx64
		 ", but its snapshot is a backup from a longer one: this server continues after "
		 "0x%" PRIx64,
		 (uint64_t)before, (uint64_t)end->zxid);
	return 0;
}

/*
 * What was answered may be missing in a part, so that has no vote. A standalone's history is whole,
 * but that of no ensemble.
 */
static enum zab_standing standing_of(const struct import *import, const struct apache_end *end)
{
	if (end->is_part && config_is_ensemble(import->config))
		return ZAB_COPY;
	return end->has_epochs ? ZAB_MEMBER : ZAB_ALONE;
}

/* The digest is that of the staged tree. The tree is freed. */
static int install(struct import *import, const struct store_epochs *epochs, struct tree *tree,
		   uint64_t digest, struct error *ret_error)
{
	import->events->is_durable = false;
	store_install_generation(import->store, digest, epochs);
	/* Freeing a large tree takes as long as reading it; the store's workers are still busy. */
	tree_free(tree);
	return wait_until(import, is_durable, ret_error);
}

static struct store_epochs epochs_of(const struct import *import, const struct apache_end *end)
{
	return (struct store_epochs){
		.accepted_epoch = number_max(end->accepted_epoch,
					     number_max(end->current_epoch, zxid_epoch(end->zxid))),
		.current_epoch = end->current_epoch,
		.standing = standing_of(import, end),
		.marks = bytes_of("", 0),
	};
}

static int stage_tree(struct import *import, const struct tree *tree, struct error *ret_error)
{
	store_begin_generation(import->store, tree_zxid(tree));
	stage_sessions(import, tree);
	return stage_znodes(import, tree, ret_error);
}

int import_install_tree(struct import *import, struct tree *tree, const struct store_epochs *epochs,
			struct error *ret_error)
{
	int error = stage_tree(import, tree, ret_error);

	if (!error)
		return install(import, epochs, tree, tree_digest(tree), ret_error);
	tree_free(tree);
	return error;
}

/* A history that no ensemble has written is committed: its log is applied, and not kept. */
static int stage_applied(struct import *import, const struct apache_data *data,
			 struct apache_base *base, bool may_be_part, struct apache_end *end,
			 uint64_t *ret_digest, struct error *ret_error)
{
	int error = read_logs(data, base, NULL, may_be_part, end, ret_error);

	if (!error)
		error = raise_zxid(base, end, ret_error);
	if (error)
		return error;
	*ret_digest = tree_digest(base->tree);
	return stage_tree(import, base->tree, ret_error);
}

/* A member's log can end in transactions that were never committed, so it stays a log. */
static int stage_logged(struct import *import, const struct apache_data *data,
			struct apache_base *base, bool may_be_part, struct apache_end *end,
			uint64_t *ret_digest, struct error *ret_error)
{
	struct log log = {.import = import,
			  .committed_zxid = base->committed_zxid,
			  .last_zxid = tree_zxid(base->tree)};
	int error = stage_tree(import, base->tree, ret_error);

	*ret_digest = tree_digest(base->tree);
	if (!error)
		error = read_logs(data, base, &log, may_be_part, end, ret_error);
	if ((error || log.has_gap) && !import->events->has_failed)
		store_abort_generation(import->store);
	if (error || !log.has_gap)
		return error;
	/* Our log can't have a gap, so the tree with all transactions takes its place. */
	*ret_digest = tree_digest(base->tree);
	return stage_tree(import, base->tree, ret_error);
}

/*
 * A leader takes the tree at zxid 0 for empty, and would send an empty member only the log. So a
 * backup named snapshot.0 gets the zxid at which the first epoch after it began.
 */
static void date_backup(const struct apache_data *data, struct apache_base *base,
			const struct apache_end *end)
{
	int64_t epoch = end->zxid > 0 && data->log_count > 0 ? zxid_epoch(data->logs[0].zxid)
							     : end->current_epoch;

	tree_set_zxid(base->tree, zxid_make((uint32_t)epoch, 0));
}

/* Only a member can get a better tree, and a part is replaced in any case. */
static bool is_wrong(const struct config *config, const struct apache_base *base,
		     const struct apache_end *end)
{
	return base->comparison == APACHE_DIGEST_DIFFERS && config_is_ensemble(config) &&
	       end->has_epochs && !end->is_part;
}

int import_take(struct import *import, const struct apache_data *data, bool may_be_part,
		struct apache_end *end, struct error *ret_error)
{
	bool keeps_log = config_is_ensemble(import->config);
	struct store_epochs epochs;
	struct apache_base base;
	uint64_t digest = 0;
	int error;

	error = apache_data_load_tree(data, import->config->extended_types, &base, ret_error);
	if (error)
		return error;
	if (keeps_log && base.zxid == 0 && base.has_data) {
		date_backup(data, &base, end);
		keeps_log = end->current_epoch > 0;
	}
	error = keeps_log
			? stage_logged(import, data, &base, may_be_part, end, &digest, ret_error)
			: stage_applied(import, data, &base, may_be_part, end, &digest, ret_error);
	if (!error && (is_wrong(import->config, &base, end) ||
		       wrong_tree_is_flagged(import->config->data_dir)))
		error = wrong_tree_set_flag(import->config->data_dir, true, ret_error);
	if (error) {
		tree_free(base.tree);
		return error;
	}
	end->zxid = number_max(end->zxid, tree_zxid(base.tree));
	epochs = epochs_of(import, end);
	return install(import, &epochs, base.tree, digest, ret_error);
}

int import_check(const struct config *config, const struct apache_data *data, bool may_be_part,
		 struct apache_end *end, struct error *ret_error)
{
	struct apache_base base;
	int error = apache_data_load_tree(data, config->extended_types, &base, ret_error);

	if (error)
		return error;
	error = read_logs(data, &base, NULL, may_be_part, end, ret_error);
	if (!error && !config_is_ensemble(config))
		error = raise_zxid(&base, end, ret_error);
	if (!error && is_wrong(config, &base, end))
		log_warn("takeover", "this server will not serve until a leader has replaced its "
				     "tree; the digests are the leader's, so first check with "
				     "zkcli compare that the leader is right");
	oversized_warn(base.tree, config);
	tree_free(base.tree);
	return error;
}

int import_accept_epoch(struct import *import, int64_t accepted_epoch, struct error *ret_error)
{
	const struct store_state *state = store_state(import->store);
	const struct store_epochs epochs = {
		.accepted_epoch = accepted_epoch,
		.current_epoch = state->current_epoch,
		.standing = state->standing,
		.marks = bytes_of(state->marks.bytes, state->marks.size),
	};

	import->events->is_durable = false;
	store_set_epochs(import->store, &epochs);
	return wait_until(import, is_durable, ret_error);
}

static int restore_source(struct import *import, const struct apache_source *source,
			  struct error *ret_error)
{
	const struct store_state *state = store_state(import->store);
	int64_t known = number_max(
		source->epoch, number_max(state->accepted_epoch, zxid_epoch(state->logged_zxid)));
	const struct store_epochs epochs = {
		.accepted_epoch = known + RESTORE_EPOCH_MARGIN,
		.current_epoch = known + RESTORE_EPOCH_MARGIN,
		.standing = ZAB_ALONE,
		.marks = bytes_of("", 0),
	};

	if (epochs.current_epoch > RESTORE_EPOCH_MAX) {
		tree_free(source->tree);
		return error_set(ret_error, -EBADMSG,
				 "epoch %" PRId64 " is too high to continue after it", known);
	}
	tree_set_zxid(source->tree, zxid_make((uint32_t)epochs.current_epoch, 0));
	return import_install_tree(import, source->tree, &epochs, ret_error);
}

int import_restore(const struct config *config, const char *path, const struct tree *saved,
		   struct buf *text, struct error *ret_error)
{
	struct apache_source source;
	struct import import;
	int error = import_open(&import, config, ret_error);

	if (!error)
		error = import_load(&import, ret_error);
	if (!error)
		error = apache_source_load(path, path, config->extended_types, &source, ret_error);
	if (!error) {
		restored_grants_keep(source.tree, saved, true, config->initial_grants, text);
		error = restore_source(&import, &source, ret_error);
	}
	import_close(&import);
	return error;
}
