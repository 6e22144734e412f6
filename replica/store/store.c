#include "replica/store/store.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "replica/sqlite/store_probe.h"
#include "replica/sqlite/store_resync.h"
#include "replica/store/store_birth.h"
#include "replica/store/store_convert.h"
#include "replica/store/store_log_place.h"
#include "replica/store/store_quarantine.h"
#include "replica/store/store_truncate.h"
#include "replica/store/store_work.h"
#include "src/base/assert.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/msec.h"

enum {
	/* Segments that a disk should have room for, if it isn't a very small one. */
	SEGMENTS_A_DISK = 64,
	SEGMENT_SIZE_MIN = 4 << 20,
};

/* ---- opening ---- */

/* A new store's tree may be there already: a crash came before state.db. */
static int check_tree_is_new(struct store *store, struct error *ret_error)
{
	struct store_tree_db tree;
	int error = store_tree_open(&tree, &store->fixed.dir, 1, ret_error);

	if (!error && (tree.head.zxid != 0 || tree.head.row_count != 0))
		error = store_db_damaged(&tree.db, ret_error, "state.db beside it is missing");
	if (!error)
		store_tree_close(&tree);
	return error;
}

/* state.db comes last: it says that the rest is there. */
static int create(struct store *store, int64_t myid, struct error *ret_error)
{
	struct store_state_row state = {
		.myid = myid,
		.generation = 1,
		.truncate_zxid = STORE_TRUNCATE_NONE,
		.standing = ZAB_EMPTY,
		.log_ends = 1,
	};
	char *tree = store_dir_tree(&store->fixed.dir, state.generation);
	int error;

	error = store_dir_check_new(&store->fixed.dir, ret_error);
	if (!error)
		error = store_position_remove(&store->fixed.dir, ret_error);
	if (!error && disk_exists(tree))
		error = check_tree_is_new(store, ret_error);
	else if (!error)
		error = store_tree_make(&store->fixed.dir, state.generation, 0, ret_error);
	if (!error)
		error = store_state_make(&store->fixed.dir, &state, ret_error);
	free(tree);
	return error;
}

/* The standing of a copy is stored before the evidence is replaced. */
static int open_state(struct store *store, struct error *ret_error)
{
	bool is_copy = !store->fixed.is_standalone && store_birth_shows_copy(&store->fixed.dir);
	int error = store_state_open(&store->log_worker.state_db, &store->fixed.dir, ret_error);
	struct store_state_row row = store->log_worker.state_db.row;

	if (error || store->fixed.is_standalone)
		return error;
	if (store_state_standing(&row) == ZAB_MEMBER &&
	    (is_copy || store_position_of_copy(&store->fixed.dir, &row) != 0)) {
		row.standing = ZAB_MOVED;
		error = store_state_write(&store->log_worker.state_db, &row, ret_error);
	}
	if (!error)
		store_birth_renew(&store->fixed.dir);
	return error;
}

static int open_tree(struct store *store, struct error *ret_error)
{
	char *path = store_dir_tree(&store->fixed.dir, store->shared.generation);
	int error;

	if (disk_exists(path))
		error = store_tree_recover(&store->tree_worker.tree, &store->fixed.dir,
					   store->shared.generation, ret_error);
	else
		error = error_set(ret_error, -EBADMSG, "%s is missing", path);
	free(path);
	return error;
}

static void note_state(struct store *store, int64_t myid, enum store_log_place log_place)
{
	const struct store_state_row *row = &store->log_worker.state_db.row;

	store->state = (struct store_state){
		.myid = myid != STORE_MYID_NONE ? myid : row->myid,
		.accepted_epoch = row->accepted_epoch,
		.current_epoch = row->current_epoch,
		.generation = row->generation,
		.base_zxid = row->base_zxid,
		.tree_zxid = store->tree_worker.tree.head.zxid,
		.tree_digest = store->tree_worker.tree.head.digest,
		.log_place = log_place,
	};
}

/*
 * Up to three segments lie on the disk of a log that is written to: the one that the tree
 * is about to pass, the one that is written, and the next. A small disk gets smaller ones.
 */
static size_t choose_segment_size(const struct store_dir *dir)
{
	struct statvfs disk;
	uint64_t share;

	if (statvfs(dir->log, &disk) != 0)
		return STORE_SEGMENT_SIZE;
	share = (uint64_t)disk.f_blocks * disk.f_frsize / SEGMENTS_A_DISK;
	if (share < SEGMENT_SIZE_MIN)
		return SEGMENT_SIZE_MIN;
	return share < STORE_SEGMENT_SIZE ? (size_t)share : STORE_SEGMENT_SIZE;
}

static int open_files(struct store *store, const struct store_options *options,
		      struct error *ret_error)
{
	enum store_log_place log_place;
	int error;

	error = store_dir_open(&store->fixed.dir, options, ret_error);
	if (error)
		return error;
	store->fixed.dir.vfs = store->fixed.vfs;
	store->fixed.dir.accepts_copy = store->fixed.is_standalone;
	store->fixed.dir.append_vfs = store->fixed.append_vfs.name;
	if (store->fixed.dir.is_new)
		error = create(store, options->myid, ret_error);
	if (!error)
		error = open_state(store, ret_error);
	if (!error)
		error = store_state_check_myid(&store->fixed.dir, &store->log_worker.state_db.row,
					       options->myid, ret_error);
	if (!error && standing_traits(store->log_worker.state_db.row.standing).is_given_up)
		error = store->fixed.is_standalone
				? store_quarantine_refuse(store->fixed.dir.data, ret_error)
				: store_quarantine_finish(&store->fixed.dir,
							  &store->log_worker.state_db.row,
							  ret_error);
	if (error)
		return error;
	store->shared.generation = store->log_worker.state_db.row.generation;
	store->last_generation = store->shared.generation;
	error = open_tree(store, ret_error);
	if (!error)
		error = store_log_place_find(&store->fixed.dir, &store->log_worker.state_db,
					     store->tree_worker.tree.head.zxid,
					     store->fixed.is_standalone, &log_place, ret_error);
	if (!error)
		note_state(store, options->myid, log_place);
	if (!error && store->fixed.segment_size == 0)
		store->fixed.segment_size = choose_segment_size(&store->fixed.dir);
	store->fixed.append_vfs.full_size =
		(int64_t)store_segment_wal_size(store->fixed.segment_size);
	return error;
}

static void ignore(void *data)
{
}

static void ignore_zxid(zxid_t zxid, void *data)
{
}

static void ignore_failure(const char *sentence, void *data)
{
}

/* Callbacks that the owner leaves out get ones that do nothing. */
static struct store_events all_events(const struct store_events *events)
{
	return (struct store_events){
		.notify = events->notify ? events->notify : ignore,
		.before_tree = events->before_tree,
		.log_durable = events->log_durable ? events->log_durable : ignore_zxid,
		.epochs_durable = events->epochs_durable ? events->epochs_durable : ignore,
		.truncated = events->truncated ? events->truncated : ignore,
		.tree_durable = events->tree_durable ? events->tree_durable : ignore_zxid,
		.log_took = events->log_took,
		.tree_took = events->tree_took,
		.failed = events->failed ? events->failed : ignore_failure,
	};
}

static struct store *alloc_store(const struct store_options *options,
				 const struct store_events *events, void *data)
{
	struct store *store = mem_zalloc(sizeof(*store));

	store->shared.fixed = store->log_worker.fixed = store->tree_worker.fixed = &store->fixed;
	store->log_worker.shared = store->tree_worker.shared = &store->shared;
	store->fixed.vfs = options->vfs ? mem_strdup(options->vfs) : NULL;
	store_append_vfs_init(&store->fixed.append_vfs, store->fixed.vfs);
	store->fixed.segment_size = options->segment_size;
	store->fixed.keeps_format = options->keeps_format;
	store->fixed.gathers = options->gathers;
	store->fixed.is_standalone = options->myid == STORE_MYID_NONE;
	store->fixed.events = all_events(events);
	store->fixed.data = data;
	list_init(&store->shared.jobs);
	list_init(&store->chores);
	store->gather_due_us = INT64_MAX;
	list_init(&store->shared.stage_batches);
	list_init(&store->shared.voids);
	list_init(&store->early_writeouts);
	list_init(&store->shared.writeouts);
	list_init(&store->shared.written);
	store_scrub_init(&store->shared.scrub);
	ASSERT(pthread_mutex_init(&store->shared.mutex, NULL) == 0);
	for (size_t i = 0; i < 2; i++)
		ASSERT(sem_init(&store->shared.threads[i].wake, 0, 0) == 0);
	return store;
}

static void free_writeouts(struct list *writeouts)
{
	list_for_each_safe (writeouts, at) {
		list_remove(at);
		store_writeout_free(list_item(at, struct store_writeout, link));
	}
}

static void free_store(struct store *store)
{
	while (store_has_chores(store))
		store_tell_chore(store);
	ASSERT(store->snapshot_count == 0);
	store_release_generations(store);
	store_segment_close(&store->log_worker.segment);
	store_position_close(&store->log_worker.position);
	store_tree_close(&store->tree_worker.tree);
	store_state_close(&store->log_worker.state_db);
	store_dir_close(&store->fixed.dir);
	list_for_each_safe (&store->shared.jobs, at) {
		list_remove(at);
		store_job_free(list_item(at, struct store_job, link));
	}
	store_job_free(store->shared.free_jobs[0]);
	store_job_free(store->shared.free_jobs[1]);
	free_writeouts(&store->early_writeouts);
	free_writeouts(&store->shared.writeouts);
	free_writeouts(&store->shared.written);
	store_lag_release(&store->lag);
	free(store->shared.segments);
	free(store->shared.news);
	store_scrub_release(&store->shared.scrub);
	for (size_t i = 0; i < 2; i++)
		ASSERT(sem_destroy(&store->shared.threads[i].wake) == 0);
	ASSERT(pthread_mutex_destroy(&store->shared.mutex) == 0);
	store_append_vfs_release(&store->fixed.append_vfs);
	free(store->fixed.vfs);
	free(store);
}

int store_open(const struct store_options *options, const struct store_events *events, void *data,
	       struct store **ret_store, struct error *ret_error)
{
	struct store *store = alloc_store(options, events, data);
	int error = open_files(store, options, ret_error);

	if (error) {
		free_store(store);
		return error;
	}
	*ret_store = store;
	return 0;
}

/* ---- loading ---- */

struct log_load {
	struct store *store;
	const struct store_loader *loader;
	void *data;
};

static int replay_txn(zxid_t zxid, struct bytes txn, bool committed, void *data,
		      struct error *ret_error)
{
	struct log_load *replay = data;

	store_lag_add(&replay->store->lag, zxid, bytes_size(txn));
	return replay->loader->txn
		       ? replay->loader->txn(zxid, txn, committed, ret_error, replay->data)
		       : 0;
}

static int replay_history(zxid_t zxid, struct bytes txn, bool committed, void *data,
			  struct error *ret_error)
{
	struct log_load *replay = data;

	return replay->loader->history(zxid, txn, ret_error, replay->data);
}

static int recover_log(struct store *store, const struct store_loader *loader, void *data,
		       struct store_recovered *ret_recovered, struct error *ret_error)
{
	struct log_load replay = {.store = store, .loader = loader, .data = data};
	struct store_recover_handler handler = {
		.txn = replay_txn,
		.history = loader->history ? replay_history : NULL,
		.history_size_max = loader->history_size_max,
		.data = &replay,
	};

	return store_recover_log(&store->fixed.dir, &store->log_worker.state_db.row,
				 store->state.tree_zxid, &handler, ret_recovered, ret_error);
}

/*
 * A failed sync ends the store, so only the newest segment can have had one, and only while it was
 * written or truncated. A missing segment is reported when the log is read.
 */
static int resync_log(struct store *store, struct error *ret_error)
{
	const struct store_state_row *row = &store->log_worker.state_db.row;
	char *path = store_dir_log(&store->fixed.dir, row->generation, row->segment_zxid);
	int error = 0;

	if ((!row->log_ends || row->truncate_zxid != STORE_TRUNCATE_NONE) && disk_exists(path))
		error = store_resync(store->fixed.vfs, path, true, ret_error);
	free(path);
	return error;
}

/*
 * What a process that ended had begun, before the log is looked at: the end
 * that was truncated, and segments that the tree had passed.
 */
static int finish_begun(struct store *store, struct error *ret_error)
{
	const struct store_state_row *row = &store->log_worker.state_db.row;
	int error = 0;

	if (row->truncate_zxid != STORE_TRUNCATE_NONE &&
	    store->state.tree_zxid > row->truncate_zxid)
		return store_db_damaged(
			&store->tree_worker.tree.db, ret_error,
			"its zxid is 0x%" PRIx64 ", but the log was truncated to 0x%" PRIx64,
			(uint64_t)store->state.tree_zxid, (uint64_t)row->truncate_zxid);
	error = store_truncate_finish(&store->fixed.dir, &store->log_worker.state_db, ret_error);
	if (!error && row->base_zxid > 0)
		error = store_dir_remove_logs(&store->fixed.dir, store->shared.generation, 0,
					      row->base_zxid, ret_error);
	return error;
}

/*
 * For a row whose standing isn't known: myid and the first epoch that a server was
 * in sync in tell who wrote the history. Without either, it is a standalone's if it
 * is of no epoch, or was applied; else the part that a leader gave before it was lost.
 */
static enum zab_standing derive_standing(const struct store *store, zxid_t logged_zxid)
{
	const struct store_state_row *row = &store->log_worker.state_db.row;

	if (row->current_epoch == 0 && logged_zxid == 0)
		return ZAB_EMPTY;
	if (row->myid == STORE_MYID_NONE)
		return ZAB_ALONE;
	if (row->current_epoch > 0)
		return ZAB_MEMBER;
	return zxid_epoch(logged_zxid) == 0 || store->state.tree_zxid > 0 ? ZAB_ALONE : ZAB_EMPTY;
}

static enum zab_standing standing_of(const struct store *store, zxid_t logged_zxid)
{
	const struct store_state_row *row = &store->log_worker.state_db.row;
	enum zab_standing standing = (enum zab_standing)row->standing;

	if (row->standing == STORE_STANDING_UNKNOWN)
		standing = derive_standing(store, logged_zxid);
	/* A crash came between that mark and the first transaction that it is about. */
	if (standing == ZAB_ALONE && row->current_epoch == 0 && logged_zxid == 0)
		return ZAB_EMPTY;
	/*
	 * A server is started alone to say that its data counts, whatever became of the ensemble
	 * that was forming; and the part of a history that an empty one has is applied now.
	 */
	if (store->fixed.is_standalone &&
	    (standing == ZAB_FORMING || (standing == ZAB_EMPTY && logged_zxid > 0)))
		return ZAB_ALONE;
	return standing;
}

/*
 * What was begun and never committed to goes: state.db forgets it first. And
 * what was found logged now will have to be there the next time, too.
 */
static int tidy(struct store *store, const struct store_recovered *recovered,
		struct error *ret_error)
{
	struct store_state_row row = store->log_worker.state_db.row;
	char *empty;
	int error = 0;

	row.myid = store->state.myid;
	row.standing = standing_of(store, recovered->logged_zxid);
	row.logged_zxid = recovered->logged_zxid;
	row.log_ends = 1;
	row.segment_zxid = 0;
	if (recovered->segment_count > 0)
		row.segment_zxid = recovered->segments[recovered->segment_count - 1].first_zxid;
	if (memcmp(&row, &store->log_worker.state_db.row, sizeof(row)) != 0)
		error = store_state_write(&store->log_worker.state_db, &row, ret_error);
	if (!error && recovered->empty_segment) {
		empty = store_dir_log(&store->fixed.dir, store->shared.generation,
				      recovered->empty_segment);
		error = store_dir_remove(&store->fixed.dir, empty, ret_error);
		free(empty);
	}
	if (!error)
		error = store_dir_remove_void(&store->fixed.dir, store->shared.generation,
					      ret_error);
	return error;
}

/* A copied record describes the original's log, which differs from this one from now on. */
static int adopt_copy(struct store *store, struct error *ret_error)
{
	const struct store_state_row *row = &store->log_worker.state_db.row;
	zxid_t recorded_zxid = store_position_of_copy(&store->fixed.dir, row);

	store_position_warn_of_copy(store->fixed.dir.data, row->logged_zxid, recorded_zxid);
	return recorded_zxid ? store_position_remove(&store->fixed.dir, ret_error) : 0;
}

static void note_recovered(struct store *store, const struct store_recovered *recovered)
{
	store->shared.segments = recovered->segments;
	store->shared.segment_count = recovered->segment_count;
	store->shared.tree_zxid = store->state.tree_zxid;
	store->shared.is_tree_durable = !store->tree_worker.tree.needs_resync;
	store->state.logged_zxid = recovered->logged_zxid;
	store->state.committed_zxid = recovered->committed_zxid;
	store->state.has_torn_log = recovered->is_torn;
	store->state.standing = (enum zab_standing)store->log_worker.state_db.row.standing;
	store->state.marks = store->log_worker.state_db.row.marks;
	store->handed_zxid = store->state.tree_zxid;
	store->appended_zxid = recovered->logged_zxid;
	store->shared.durable_zxid = recovered->logged_zxid;
	store->shared.next = STORE_NEXT_WANTED;
	store->is_closed = store->log_worker.state_db.row.is_closed;
	store->closing_zxid = recovered->logged_zxid;
	store->is_loaded = true;
	store_scrub_note_held(&store->shared, STORE_HELD_STATE, &store->log_worker.state_db.db);
	store_scrub_note_held(&store->shared, STORE_HELD_TREE, &store->tree_worker.tree.db);
}

int store_load(struct store *store, const struct store_loader *loader, void *data,
	       struct error *ret_error)
{
	struct store_recovered recovered;
	int error;

	ASSERT(!store->is_loaded);
	error = resync_log(store, ret_error);
	if (!error)
		error = finish_begun(store, ret_error);
	if (!error)
		error = store_tree_load(&store->tree_worker.tree, loader, data, ret_error);
	if (!error)
		error = recover_log(store, loader, data, &recovered, ret_error);
	if (error)
		return error;
	/* What the truncation changed. */
	store->state.base_zxid = store->log_worker.state_db.row.base_zxid;
	if (!store->fixed.is_standalone)
		recovered.is_torn = store_position_doubt(&store->log_worker.position,
							 &store->fixed.dir, recovered.is_torn);
	error = tidy(store, &recovered, ret_error);
	if (!error)
		error = adopt_copy(store, ret_error);
	if (!error && store->tree_worker.tree.db.format != STORE_TREE_FORMAT &&
	    !store->fixed.keeps_format)
		error = store_convert_tree(&store->tree_worker.tree, &store->fixed.dir,
					   store->shared.generation, ret_error);
	if (error)
		free(recovered.segments);
	else
		note_recovered(store, &recovered);
	return error;
}

/* ---- working ---- */

void store_start(struct store *store)
{
	ASSERT(store->is_loaded && !store->has_threads);
	if (store_is_plain())
		log_warn("store",
			 "using plain SQLite %s, because %s: commits are slower, and damage to the "
			 "log of a killed server may go unnoticed",
			 sqlite3_libversion(), store_plain_reason());
	store_start_threads(store);
}

bool store_step(struct store *store, enum store_worker worker)
{
	ASSERT(store->is_loaded && !store->has_threads);
	return store_work(store, worker);
}

/* What the workers left for the loop thread, taken from under the mutex at once. */
struct news {
	struct store_news *done;
	size_t count;
	struct list written;
	bool has_failed;
};

static void take_news(struct store *store, struct news *ret_news)
{
	list_init(&ret_news->written);
	store_lock(&store->shared);
	ret_news->done = store->shared.news;
	ret_news->count = store->shared.news_count;
	ret_news->has_failed = store->shared.has_failed;
	list_splice(&ret_news->written, &store->shared.written);
	store->shared.news = NULL;
	store->shared.news_count = 0;
	store->shared.news_capacity = 0;
	store_unlock(&store->shared);
}

static void tell_tree(struct store *store, struct store_writeout *written)
{
	store->state.tree_zxid = written->zxid;
	store->state.tree_digest = written->digest;
	store->writeout_count--;
	store->writeouts_size -= store_writeout_size(written);
	store_lag_pass(&store->lag, written->zxid);
	if (store->fixed.events.tree_took)
		store->fixed.events.tree_took(written->took_us, store->fixed.data);
	store_writeout_free(written);
	store->fixed.events.tree_durable(store->state.tree_zxid, store->fixed.data);
}

/* The tree on disk must never be ahead of the log. */
static void release_writeouts(struct store *store)
{
	list_for_each_safe (&store->early_writeouts, at) {
		if (list_item(at, struct store_writeout, link)->zxid > store->state.logged_zxid)
			return;
		list_remove(at);
		store_lock(&store->shared);
		list_append(&store->shared.writeouts, at);
		store_wake(&store->shared, STORE_TREE_WORKER);
		store_unlock(&store->shared);
	}
}

/* Nobody wants to hear of an aborted generation, or of what a repair has written again. */
static void tell_log(struct store *store, const struct store_news *done)
{
	gather_durable(&store->gather, done->count, done->took_us, usec_monotonic());
	if (done->took_us > store->slowest_us)
		store->slowest_us = done->took_us;
	if (store->fixed.events.log_took)
		store->fixed.events.log_took(done->took_us, done->count, store->fixed.data);
	if (done->generation == store->staged_generation)
		store->staged_logged_zxid = done->zxid;
	else if (done->generation == store->state.generation)
		store->state.logged_zxid = done->zxid;
	else
		return;
	if (store->fixed.is_standalone && !store->staged_generation)
		store->state.standing = ZAB_ALONE;
	release_writeouts(store);
	store->fixed.events.log_durable(done->zxid, store->fixed.data);
}

static void tell_done(struct store *store, const struct store_news *done)
{
	switch (done->type) {
	case STORE_JOB_BATCH:
		tell_log(store, done);
		break;
	case STORE_JOB_TRUNCATE:
		store->state.logged_zxid = done->zxid;
		store->state.base_zxid = done->base_zxid;
		store->fixed.events.truncated(store->fixed.data);
		break;
	case STORE_JOB_CHORE:
		store_tell_chore(store);
		break;
	case STORE_JOB_RENEW:
		store->state.base_zxid = done->base_zxid;
		store_tell_repaired(store);
		break;
	case STORE_JOB_INSTALL:
		store_tell_installed(store);
		store->fixed.events.epochs_durable(store->fixed.data);
		break;
	default:
		ASSERT(done->type == STORE_JOB_EPOCHS);
		store->fixed.events.epochs_durable(store->fixed.data);
	}
}

void store_poll(struct store *store)
{
	struct news news;
	struct list *first;

	take_news(store, &news);
	/* Before all, as one that was handed over before a generation was begun is of the old. */
	while ((first = list_first(&news.written))) {
		list_remove(first);
		tell_tree(store, list_item(first, struct store_writeout, link));
	}
	for (size_t i = 0; i < news.count; i++)
		tell_done(store, &news.done[i]);
	free(news.done);
	if (news.has_failed && !store->has_told_failure) {
		store->has_told_failure = true;
		store->fixed.events.failed(store->shared.failure.text, store->fixed.data);
	}
}

/* The next start learns from this that nothing is missing at the log's end, and where the log was.
 */
static void note_close(struct store *store)
{
	struct store_state_row row = store->log_worker.state_db.row;
	struct error why;

	row.logged_zxid = store->shared.durable_zxid;
	row.log_ends = 1;
	/* All that is lost with it is that knowledge; the process ends anyway. */
	if (!store->log_worker.state_db.row.log_ends)
		(void)store_state_write(&store->log_worker.state_db, &row, &why);
	else
		(void)store_state_checkpoint(&store->log_worker.state_db, &why);
	if (row.standing != ZAB_LOGLESS && store->log_worker.state_db.row.log_ends)
		(void)store_position_remove(&store->fixed.dir, &why);
	if (!store->fixed.is_standalone)
		store_birth_renew(&store->fixed.dir);
}

void store_close(struct store *store)
{
	if (!store)
		return;
	store_scrub_stop(store);
	store_repair_abort(store);
	if (store->staged_generation && !store->is_installing)
		store_abort_generation(store);
	if (store->has_threads)
		store_stop_threads(store);
	store->shared.is_stopping = true;
	/* What the one waits for the other may have finished last. */
	while (store->is_loaded &&
	       (store_work(store, STORE_LOG_WORKER) || store_work(store, STORE_TREE_WORKER)))
		;
	if (store->is_loaded && !store->shared.has_failed)
		note_close(store);
	free_store(store);
}

const struct store_state *store_state(const struct store *store)
{
	return &store->state;
}

/* ---- the tree ---- */

struct store_lag store_lag(const struct store *store)
{
	struct store_lag lag = store->lag.sum;

	lag.size_max = store->fixed.segment_size;
	return lag;
}

size_t store_writeouts_size(const struct store *store)
{
	return store->writeouts_size;
}

bool store_is_writing_tree(const struct store *store)
{
	return store->writeout_count > 0;
}

bool store_can_write_tree(const struct store *store)
{
	return store->writeout_count < STORE_WRITEOUTS_MAX && store->staged_generation == 0 &&
	       store->repair.phase == STORE_REPAIR_NONE && !store_has_chores(store);
}

bool store_tree_awaits_log(const struct store *store)
{
	size_t count = 0;

	list_for_each (&store->early_writeouts, at)
		count++;
	return count > 0 && count == store->writeout_count;
}

void store_write_tree(struct store *store, struct store_writeout *writeout)
{
	ASSERT(store->is_loaded && store_can_write_tree(store));
	ASSERT(writeout->zxid >= store->handed_zxid && writeout->zxid <= store->appended_zxid);
	store->handed_zxid = writeout->zxid;
	store->writeout_count++;
	store->writeouts_size += store_writeout_size(writeout);
	list_append(&store->early_writeouts, &writeout->link);
	release_writeouts(store);
}

void store_tune_memory(void)
{
	(void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); /* can't fail before the first use */
}
