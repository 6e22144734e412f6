#include "replica/io/import.h"

#include <errno.h>
#include <inttypes.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>

#include "replica/apache/progress.h"
#include "replica/store/store.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum {
	/* Bytes of the log that wait for the disk at which reading waits, too. */
	QUEUE_SIZE_MAX = 32 << 20,
};

/* What the store tells. Its workers wake this thread up, which waits for them. */
struct import_events {
	sem_t news;
	bool is_durable; /* the epochs, or the generation with them */
	bool has_failed;
	struct store_refusal failure;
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
	(void)store_refuse(&events->failure, -EIO, "%s", sentence);
}

static const struct store_events store_events = {
	.notify = on_notify,
	.epochs_durable = on_epochs_durable,
	.failed = on_failed,
};

/* ---- life ---- */

int import_open(struct import *import, const struct config *config,
		struct store_refusal *ret_refusal)
{
	const struct store_options options = {
		.data_dir = config->data_dir,
		.log_dir = config->data_log_dir,
		.myid = config_is_ensemble(config) ? config->myid : STORE_MYID_NONE,
	};

	*import = (struct import){
		.config = config,
		.events = mem_zalloc(sizeof(*import->events)),
	};
	ASSERT(sem_init(&import->events->news, 0, 0) == 0);
	return store_open(&options, &store_events, import->events, &import->store, ret_refusal);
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

int import_load(struct import *import, struct store_refusal *ret_refusal)
{
	int error = store_load(import->store, &(struct store_loader){0}, NULL, ret_refusal);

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
		      struct store_refusal *ret_refusal)
{
	struct import_events *events = import->events;

	while (!events->has_failed && !is_so(import)) {
		if (sem_wait(&events->news) == 0)
			store_poll(import->store);
	}
	if (events->has_failed)
		*ret_refusal = events->failure;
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

static int stage_znodes(struct import *import, const struct tree *tree,
			struct store_refusal *ret_refusal)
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

		error = wait_until(import, has_room, ret_refusal);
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
};

static int append(zxid_t zxid, struct bytes txn, void *data, struct store_refusal *ret_refusal)
{
	struct log *log = data;
	int error = wait_until(log->import, has_room, ret_refusal);

	if (error)
		return error;
	error = store_append(log->import->store, zxid, txn, log->committed_zxid);
	return error ? store_refuse(ret_refusal, error, "the log takes no more: %s",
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

/* error is the result of reading the logs. */
static int end_logs(int error, const struct apache_base *base, bool may_be_part,
		    struct apache_end *end, const struct store_refusal *refusal)
{
	if (!error && base->has_gap)
		end->is_part = true;
	if (error != -EBADMSG || !may_be_part || base->last_zxid == 0)
		return error;
	log_error("takeover", "%s", refusal->text);
	end_at(end, base->last_zxid);
	return 0;
}

static int apply_logs(const struct apache_data *data, struct apache_base *base, bool may_be_part,
		      struct apache_end *end, struct store_refusal *ret_refusal)
{
	return end_logs(apache_data_apply_logs(data, base, ret_refusal), base, may_be_part, end,
			ret_refusal);
}

static int append_logs(struct import *import, const struct apache_data *data,
		       struct apache_base *base, bool may_be_part, struct apache_end *end,
		       struct store_refusal *ret_refusal)
{
	struct log log = {.import = import, .committed_zxid = base->committed_zxid};
	int error = apache_data_read_logs(data, base, append, &log, ret_refusal);

	return end_logs(error, base, may_be_part, end, ret_refusal);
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

/* The tree is freed. */
static int install(struct import *import, const struct store_epochs *epochs, struct tree *tree,
		   struct store_refusal *ret_refusal)
{
	import->events->is_durable = false;
	store_install_generation(import->store, tree_digest(tree), epochs);
	/* Freeing a large tree takes as long as reading it; the store's workers are still busy. */
	tree_free(tree);
	return wait_until(import, is_durable, ret_refusal);
}

static struct store_epochs epochs_of(const struct import *import, const struct apache_end *end)
{
	return (struct store_epochs){
		.accepted_epoch = end->accepted_epoch,
		.current_epoch = end->current_epoch,
		.standing = standing_of(import, end),
		.marks = bytes_of("", 0),
	};
}

static int stage_tree(struct import *import, const struct tree *tree,
		      struct store_refusal *ret_refusal)
{
	store_begin_generation(import->store, tree_zxid(tree));
	stage_sessions(import, tree);
	return stage_znodes(import, tree, ret_refusal);
}

int import_install_tree(struct import *import, struct tree *tree, const struct store_epochs *epochs,
			struct store_refusal *ret_refusal)
{
	int error = stage_tree(import, tree, ret_refusal);

	if (!error)
		return install(import, epochs, tree, ret_refusal);
	tree_free(tree);
	return error;
}

static int stage(struct import *import, const struct apache_data *data, struct apache_base *base,
		 bool may_be_part, struct apache_end *end, struct store_refusal *ret_refusal)
{
	bool is_ensemble = config_is_ensemble(import->config);
	int error = 0;

	if (!is_ensemble)
		error = apply_logs(data, base, may_be_part, end, ret_refusal);
	if (error)
		return error;
	error = stage_tree(import, base->tree, ret_refusal);
	if (!error && is_ensemble)
		error = append_logs(import, data, base, may_be_part, end, ret_refusal);
	if (error && !import->events->has_failed)
		store_abort_generation(import->store);
	return error;
}

int import_take(struct import *import, const struct apache_data *data, bool may_be_part,
		struct apache_end *end, struct store_refusal *ret_refusal)
{
	struct apache_base base;
	int error;

	error = apache_data_load_tree(data, import->config->extended_types, &base, ret_refusal);
	if (error)
		return error;
	if (tree_zxid(base.tree) < import->zxid_min)
		tree_set_zxid(base.tree, import->zxid_min);
	error = stage(import, data, &base, may_be_part, end, ret_refusal);
	if (!error) {
		const struct store_epochs epochs = epochs_of(import, end);

		return install(import, &epochs, base.tree, ret_refusal);
	}
	tree_free(base.tree);
	return error;
}

int import_accept_epoch(struct import *import, int64_t accepted_epoch,
			struct store_refusal *ret_refusal)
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
	return wait_until(import, is_durable, ret_refusal);
}

static int64_t greater(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

int import_restore(const struct config *config, const char *path, zxid_t zxid,
		   struct store_refusal *ret_refusal)
{
	struct apache_file_name file = {.zxid = zxid, .path = (char *)path};
	const struct apache_data data = {.snapshots = &file, .snapshot_count = 1};
	const struct store_state *state;
	struct import import;
	struct apache_end end = {0};
	int error = import_open(&import, config, ret_refusal);

	if (!error)
		error = import_load(&import, ret_refusal);
	if (!error) {
		state = store_state(import.store);
		import.zxid_min = state->logged_zxid;
		end.zxid = greater(zxid, import.zxid_min);
		end.current_epoch = greater(state->current_epoch, zxid_epoch(end.zxid));
		end.accepted_epoch = greater(state->accepted_epoch, end.current_epoch);
		error = import_take(&import, &data, false, &end, ret_refusal);
	}
	import_close(&import);
	return error;
}
