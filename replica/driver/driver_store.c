#include "replica/driver/driver_store.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "replica/driver/driver_history.h"
#include "replica/driver/driver_metrics.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_chore.h"
#include "replica/store/store_repair.h"
#include "replica/store/store_scrub.h"
#include "replica/tree/txn.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum {
	/*
	 * Changes that are not very many go to the tree's database when no other has come for a
	 * while, or after some time at the latest. Commits of the log wait behind each write-out.
	 */
	WRITEOUT_QUIET_MS = 500,
	WRITEOUT_INTERVAL_MS = 3000,
	/*
	 * Changes that are worth a write-out of their own. It is one transaction, and
	 * whoever waits for the disk waits for all of it: some ten ms.
	 */
	WRITEOUT_COUNT = 4000,
	WRITEOUT_SIZE = 4 << 20,
	/*
	 * While a write-out is being written, the next one may grow to these limits, so that more
	 * changes share a page. Collecting a change in a large tree takes the loop a microsecond.
	 */
	WRITEOUT_BUSY_COUNT = 8000,
	WRITEOUT_BUSY_SIZE = 16 << 20,
	/*
	 * The lag at which an idle tree worker is given what there is: late, as each time the same
	 * znodes are written again, but so that it is done before intake slows.
	 */
	WRITEOUT_LAG = PACE_LAG_FREE / 5 * 4,
	/* This many changes may wait long for history. They take about 10 MB. */
	WAITING_COUNT_MAX = 50000,
	/* Log bytes that wait for the disk at which new transactions have to wait, too. */
	APPEND_QUEUE_SIZE = 64 << 20,
	/* Changes of the tree that wait for a write-out, at which a leader has to wait. */
	CHANGES_SIZE_MAX = 64 << 20,
	/* A transaction in memory takes this much besides its bytes. */
	KEPT_TXN_SIZE = 64,
	/* The epochs are checkpointed so long after their last write, or after so many writes. */
	EPOCHS_CHECKPOINT_MS = 5000,
	EPOCH_WRITES_MAX = 16,
};

static_assert((int)ZAB_MARKS_SIZE_MAX <= (int)STORE_MARKS_SIZE_MAX, "the store keeps all marks");
static_assert((int)TXN_SIZE_MAX <= (int)STORE_TXN_SIZE_MAX, "the store keeps any transaction");

/* ---- events ---- */

/* Of a staged log the replica hears when the generation is installed. */
static void tell_logged(struct driver *driver, zxid_t zxid)
{
	driver->disk->withheld = 0;
	if (driver->state == DRIVER_FAILED || driver->disk->staging != DRIVER_STAGING_NOTHING)
		return;
	driver_enter(driver);
	replica_logged(driver->replica, zxid);
	driver_pump(driver);
}

void driver_release_withheld(struct driver *driver)
{
	if (driver->disk->withheld != 0)
		tell_logged(driver, driver->disk->withheld);
}

/* While files are missing, a transaction is durable only when the repair has written it again. */
static void on_log_durable(zxid_t zxid, void *data)
{
	struct driver *driver = data;

	if (store_scrub_report(driver->store).lacks_files)
		driver->disk->withheld = zxid;
	else
		tell_logged(driver, zxid);
}

/* From a generation that is being replaced nothing more is told. */
static void on_tree_durable(zxid_t zxid, void *data)
{
	struct driver *driver = data;

	pace_passed(&driver->disk->pace, loop_now_ms(driver->loop),
		    pace_lag(store_lag(driver->store)));
	replica_set_tree_behind(driver->replica, false);
	log_debug("store", "the tree's database is at zxid 0x%" PRIx64, (uint64_t)zxid);
	if (!store_scrub_report(driver->store).lacks_files)
		driver_release_withheld(driver);
	if (driver->state == DRIVER_FAILED || driver->disk->staging == DRIVER_STAGING_INSTALLED ||
	    driver->disk->withheld != 0)
		return;
	driver_enter(driver);
	replica_tree_durable(driver->replica, zxid);
	driver_pump(driver);
}

static void on_epochs_durable(void *data)
{
	struct driver *driver = data;

	driver_release_withheld(driver); /* The replica relies on the order of these events. */
	if (driver->state == DRIVER_FAILED)
		return;
	if (driver->disk->staging == DRIVER_STAGING_INSTALLED)
		driver->disk->staging = DRIVER_STAGING_NOTHING;
	if (driver->disk->epoch_writes++ < EPOCH_WRITES_MAX)
		driver->disk->epochs_due_ms = loop_now_ms(driver->loop) + EPOCHS_CHECKPOINT_MS;
	driver_enter(driver);
	replica_epochs_durable(driver->replica);
	driver_pump(driver);
}

static void on_truncated(void *data)
{
	struct driver *driver = data;

	driver_release_withheld(driver);
	if (driver->state == DRIVER_FAILED)
		return;
	driver_enter(driver);
	replica_truncated(driver->replica);
	driver_pump(driver);
}

static void on_store_failed(const char *sentence, void *data)
{
	driver_fail(data, "store", sentence);
}

/* On a worker's thread. */
static void on_store_notify(void *data)
{
	struct driver *driver = data;

	(void)!eventfd_write(driver->news_fd, 1); /* can't fail: the loop empties the counter */
}

const struct store_events driver_store_events = {
	.notify = on_store_notify,
	.before_tree = driver_await_undo_log,
	.log_durable = on_log_durable,
	.epochs_durable = on_epochs_durable,
	.truncated = on_truncated,
	.tree_durable = on_tree_durable,
	.log_took = driver_note_log,
	.tree_took = driver_note_tree,
	.failed = on_store_failed,
};

void driver_note_failed_read(struct driver *driver, int error)
{
	if (error == -EMSGSIZE || error == -ENOMEM || error == -EAGAIN ||
	    store_repair_phase(driver->store) == STORE_REPAIR_SWITCHING)
		return;
	store_scrub_hurry(driver->store);
	if (store_scrub_report(driver->store).is_damaged)
		replica_note_unreadable(driver->replica);
}

/* ---- the log in memory ---- */

void driver_begin_log(struct driver *driver)
{
	driver->disk->withheld = 0;
	history_release(&driver->disk->unapplied);
	history_init(&driver->disk->unapplied, store_state(driver->store)->logged_zxid);
}

/* A history can't hold the zxid at which the counter wraps, so it begins again after that one. */
static void keep_unapplied(struct driver *driver, const struct zab_action *action)
{
	struct history *log = &driver->disk->unapplied;

	if (history_follows(history_last(log), action->zxid)) {
		history_append(log, action->zxid, action->txn);
	} else {
		history_release(log);
		history_init(log, action->zxid);
	}
}

const struct history *driver_recent_log(struct driver *driver)
{
	const struct zab *zab = replica_zab(driver->replica);

	return zab ? zab_recent_log(zab) : &driver->disk->unapplied;
}

/* ---- pace ---- */

void driver_warn_of_slow_disk(struct driver *driver)
{
	int64_t slowest_ms = store_take_slowest_us(driver->store) / 1000;

	if (slowest_ms > driver->config->slow_commit_ms)
		log_warn("store",
			 "writing to the log took %" PRId64
			 " ms, which delayed the clients that were writing "
			 "(fsync.warningthresholdms)",
			 slowest_ms);
}

/* It needs no timer, because every role has regular turns. */
void driver_checkpoint_epochs(struct driver *driver)
{
	if (driver->disk->epoch_writes == 0 ||
	    loop_now_ms(driver->loop) < driver->disk->epochs_due_ms)
		return;
	driver->disk->epoch_writes = 0;
	store_checkpoint_epochs(driver->store);
}

/* The core keeps each transaction until the tree's database has it. */
static uint64_t waiting_size(const struct driver *driver)
{
	const struct store_lag lag = store_lag(driver->store);

	return lag.size + lag.count * KEPT_TXN_SIZE + store_queue_size(driver->store) +
	       store_writeouts_size(driver->store);
}

static bool is_memory_low(const struct driver *driver)
{
	return driver->plan.disk_size_max != SIZE_MAX &&
	       waiting_size(driver) >= driver->plan.disk_size_max / 2;
}

/* A wait helps only while the disk has work. Otherwise the transactions need their commits. */
static bool must_wait_for_memory(const struct driver *driver)
{
	return is_memory_low(driver) && waiting_size(driver) >= driver->plan.disk_size_max &&
	       (store_is_writing_tree(driver->store) || store_queue_size(driver->store) > 0);
}

/* New transactions wait while the disk is behind: restarts stay short, and memory bounded. */
void driver_update_intake(struct driver *driver, bool is_paused)
{
	bool is_admitted = pace_admits(&driver->disk->pace, loop_now_ms(driver->loop),
				       pace_lag(store_lag(driver->store))) &&
			   !must_wait_for_memory(driver);
	bool intake = driver->state == DRIVER_SERVING && is_admitted && !is_paused &&
		      store_queue_size(driver->store) < APPEND_QUEUE_SIZE;

	/* A wait for the log says nothing about the speed of the tree's database. */
	if (store_tree_awaits_log(driver->store))
		pace_begin(&driver->disk->pace, loop_now_ms(driver->loop));
	else if (!is_admitted && (store_is_writing_tree(driver->store) ||
				  store_repair_phase(driver->store) == STORE_REPAIR_COPYING))
		replica_set_tree_behind(driver->replica, true);
	if (intake == driver->disk->intake)
		return;
	if (!intake && !is_paused && driver->state == DRIVER_SERVING)
		metrics_report_limit(driver->metrics, &(struct limit_hit){.limit = LIMIT_DISK_LAG});
	driver->disk->intake = intake;
	replica_set_intake(driver->replica, intake);
	driver_pump(driver);
}

msec_t driver_intake_due_ms(const struct driver *driver)
{
	return pace_due_ms(&driver->disk->pace, loop_now_ms(driver->loop));
}

/* Few znodes that change often are written seldom; but then the log, and not they, sets the pace.
 */
static bool is_tree_far_behind(const struct driver *driver)
{
	return !store_is_writing_tree(driver->store) &&
	       (pace_lag(store_lag(driver->store)) >= WRITEOUT_LAG || is_memory_low(driver));
}

static msec_t due_by_time_ms(const struct driver *driver)
{
	msec_t quiet_ms = driver->disk->last_changed_ms + WRITEOUT_QUIET_MS;
	msec_t latest_ms = driver->disk->changed_ms + WRITEOUT_INTERVAL_MS;

	return quiet_ms < latest_ms ? quiet_ms : latest_ms;
}

static bool is_writeout_due(const struct driver *driver, const struct tree *tree)
{
	bool is_busy = store_is_writing_tree(driver->store);

	return driver->state != DRIVER_SERVING || driver->disk->wants_writeout ||
	       loop_now_ms(driver->loop) >= due_by_time_ms(driver) ||
	       tree_change_count(tree) >= (is_busy ? WRITEOUT_BUSY_COUNT : WRITEOUT_COUNT) ||
	       tree_change_size(tree) >= (is_busy ? WRITEOUT_BUSY_SIZE : WRITEOUT_SIZE) ||
	       is_tree_far_behind(driver);
}

void driver_note_checkpoint(struct driver *driver, const struct tree *tree)
{
	if (!store_is_writing_tree(driver->store)) {
		pace_begin(&driver->disk->pace, loop_now_ms(driver->loop));
		driver->disk->handed_count = 0;
	}
	driver->disk->handed_count += tree_change_count(tree);
	undo_log_checkpoint(driver->undo_log, tree);
	driver->disk->wants_writeout = false;
	driver->disk->written = tree_zxid(tree);
	driver->disk->changed_ms = 0;
}

static void hand_tree_over(struct driver *driver, struct tree *tree)
{
	struct store_writeout *writeout = store_writeout_new(tree_zxid(tree), tree_digest(tree));

	driver_note_checkpoint(driver, tree);
	tree_take_changes(tree, store_writeout_add, writeout);
	store_write_tree(driver->store, writeout);
}

/* The wait must not delay writes, a snapshot or a new tree, or fill the memory with checkpoints. */
static bool can_wait_for_history(struct driver *driver)
{
	if (driver->disk->is_awaited || store_repair_phase(driver->store) != STORE_REPAIR_NONE)
		return false;
	return replica_tree(driver->replica) && pace_lag(store_lag(driver->store)) < WRITEOUT_LAG &&
	       driver->disk->handed_count <= WAITING_COUNT_MAX && !is_memory_low(driver);
}

void driver_write_tree(struct driver *driver)
{
	struct tree *tree = replica_tree(driver->replica);

	if (driver->state == DRIVER_STOPPING)
		store_hurry(driver->store);
	if (tree)
		history_trim(&driver->disk->unapplied, tree_zxid(tree), 0, 0);
	undo_log_allow_long_wait(driver->undo_log, can_wait_for_history(driver));
	if (!tree || tree_zxid(tree) == driver->disk->written)
		return;
	if (driver->disk->changed_ms == 0 || tree_zxid(tree) != driver->disk->last_changed)
		driver->disk->last_changed_ms = loop_now_ms(driver->loop);
	driver->disk->last_changed = tree_zxid(tree);
	if (driver->disk->changed_ms == 0)
		driver->disk->changed_ms = loop_now_ms(driver->loop);
	if (store_can_write_tree(driver->store) && is_writeout_due(driver, tree))
		hand_tree_over(driver, tree);
}

/*
 * A snapshot of Apache's may hold parts of any transaction that arrived before UPTODATE. A learner
 * serves from then on, but may apply the last of them later.
 */
void driver_plan_history(struct driver *driver, bool is_serving)
{
	if (!is_serving)
		driver->disk->appended = 0;
	driver->disk->wants_history = is_serving;
	driver->disk->history_zxid = driver->disk->appended;
	driver_begin_history_if_due(driver);
}

void driver_begin_history_if_due(struct driver *driver)
{
	struct tree *tree = driver->disk->wants_history ? replica_tree(driver->replica) : NULL;

	if (!tree || tree_zxid(tree) < driver->disk->history_zxid)
		return;
	driver->disk->wants_history = false;
	if (undo_log_begin(driver->undo_log, tree) && tree_zxid(tree) != driver->disk->written)
		driver->disk->wants_writeout = true;
}

msec_t driver_writeout_due_ms(const struct driver *driver)
{
	if (driver->disk->changed_ms == 0 || !store_can_write_tree(driver->store))
		return INT64_MAX;
	return due_by_time_ms(driver);
}

/*
 * What a leader sends goes to the log's queue or to the stage, and what is committed to the tree in
 * memory, whose changes wait for the ones before them to be written. None may grow without an end.
 */
bool driver_store_has_room(struct driver *driver)
{
	struct tree *tree = replica_tree(driver->replica);

	if (store_queue_size(driver->store) >= APPEND_QUEUE_SIZE)
		return false;
	if (driver->disk->staging == DRIVER_STAGING_ROWS)
		return store_can_stage(driver->store);
	if (must_wait_for_memory(driver))
		return false;
	/* A learner that catches up holds in memory whatever its tree's database lacks. */
	if (!replica_server(driver->replica) && store_is_writing_tree(driver->store) &&
	    pace_lag(store_lag(driver->store)) >= PACE_LAG_MAX)
		return false;
	return !tree || store_can_write_tree(driver->store) || driver->disk->awaits_commits ||
	       tree_change_size(tree) < CHANGES_SIZE_MAX;
}

/* ---- small files ---- */

struct file_change {
	struct store_chore chore;
	char *dir;
	char *text;
	void (*change)(const char *dir, const char *text);
};

static int change_file(struct store_chore *chore, struct error *ret_error)
{
	struct file_change *file = list_item(chore, struct file_change, chore);

	file->change(file->dir, file->text);
	return 0;
}

static void on_file_changed(struct store_chore *chore)
{
	struct file_change *file = list_item(chore, struct file_change, chore);

	free(file->dir);
	free(file->text);
	free(file);
}

void driver_change_file(struct driver *driver, const char *dir, const char *text,
			void (*change)(const char *dir, const char *text))
{
	struct file_change *file = mem_alloc(sizeof(*file));

	*file = (struct file_change){
		.chore = {.run = change_file, .done = on_file_changed},
		.dir = mem_strdup(dir),
		.text = text ? mem_strdup(text) : NULL,
		.change = change,
	};
	store_hurry_chore(driver->store, &file->chore);
}

/* ---- actions ---- */

static void note_proposal(struct driver *driver, int64_t size)
{
	struct monitor_proposals *proposals = &driver->measures->proposals;

	if (proposals->last < 0 || size < proposals->min)
		proposals->min = size;
	if (size > proposals->max)
		proposals->max = size;
	proposals->last = size;
}

static void append(struct driver *driver, const struct zab_action *action)
{
	int error = store_append(driver->store, action->zxid, blob_bytes(action->txn),
				 action->committed);
	char sentence[128];

	note_proposal(driver, action->txn->size);
	driver->disk->appended = action->zxid;
	if (!replica_zab(driver->replica))
		keep_unapplied(driver, action);
	if (error == 0)
		return;
	(void)snprintf(sentence, sizeof(sentence),
		       "transaction 0x%" PRIx64 " can't be appended to the log: %s",
		       (uint64_t)action->zxid, strerror(-error));
	driver_fail(driver, "store", sentence);
}

static struct store_epochs epochs_of(const struct zab_action *action)
{
	return (struct store_epochs){
		.accepted_epoch = action->accepted_epoch,
		.current_epoch = action->current_epoch,
		.standing = action->standing,
		.marks = action->bytes,
	};
}

/* The tree in memory is the staged one, and was written with it. */
static void install(struct driver *driver, const struct replica_action *action)
{
	const struct store_epochs epochs = epochs_of(&action->zab);

	driver->disk->staging = DRIVER_STAGING_INSTALLED;
	driver->disk->written = action->zab.zxid;
	driver->disk->changed_ms = 0;
	undo_log_resume(driver->undo_log, replica_tree(driver->replica));
	undo_log_checkpoint(driver->undo_log, replica_tree(driver->replica));
	store_install_generation(driver->store, action->digest, &epochs);
}

static void perform_on_disk(struct driver *driver, const struct replica_action *action)
{
	const struct zab_action *zab = &action->zab;
	struct store_epochs epochs;

	switch (zab->type) {
	case ZAB_APPEND:
		append(driver, zab);
		break;
	case ZAB_SET_EPOCHS:
		epochs = epochs_of(zab);
		store_set_epochs(driver->store, &epochs);
		break;
	case ZAB_TRUNCATE:
		store_truncate(driver->store, zab->zxid);
		break;
	case ZAB_RECEIVE_SNAPSHOT:
		driver->disk->staging = DRIVER_STAGING_ROWS;
		store_begin_generation(driver->store, zab->zxid);
		break;
	case ZAB_INSTALL_SNAPSHOT:
		install(driver, action);
		break;
	case ZAB_ABORT_SNAPSHOT:
		driver->disk->staging = DRIVER_STAGING_NOTHING;
		store_abort_generation(driver->store);
		break;
	default:
		ASSERT(false);
	}
}

bool driver_perform_store(struct driver *driver, const struct replica_action *action)
{
	switch (action->type) {
	case REPLICA_DISK:
		perform_on_disk(driver, action);
		return true;
	case REPLICA_STAGE_SESSION:
		store_stage_session(driver->store, action->session.id, action->session.timeout_ms);
		return true;
	case REPLICA_STAGE_ROW:
		store_stage_row(driver->store, &action->row);
		return true;
	case REPLICA_RELOAD:
		driver->disk->wants_reload = true;
		return true;
	default:
		return false;
	}
}

static void end_reload(struct driver *driver, struct tree *tree)
{
	reload_free(driver->disk->reload);
	driver->disk->reload = NULL;
	driver->disk->wants_reload = false;
	driver->disk->written = store_state(driver->store)->tree_zxid;
	driver->disk->changed_ms = 0;
	log_info("store", "reloaded the tree: %zu znodes at zxid 0x%" PRIx64,
		 tree_znode_count(tree), (uint64_t)tree_zxid(tree));
	undo_log_resume(driver->undo_log, tree);
	replica_reloaded(driver->replica, tree);
	driver_pump(driver);
}

/* The reload begins once the aborted generation is out of the way, and does one slice a turn. */
void driver_reload_if_wanted(struct driver *driver)
{
	struct driver_disk *disk = driver->disk;
	struct error why = {0};
	struct tree *tree;
	int result;

	if (!disk->wants_reload || driver->state != DRIVER_SERVING ||
	    (!disk->reload && !store_is_idle(driver->store)))
		return;
	if (!disk->reload) {
		log_info("store", "reloading this server's own tree");
		disk->reload = reload_new(driver->store, driver->config->extended_types,
					  replica_committed(driver->replica));
	}
	result = reload_step(disk->reload, &tree, &why);
	if (result < 0)
		driver_fail(driver, "store", why.text);
	else if (result == RELOAD_CONTINUES)
		on_store_notify(driver);
	else if (result == RELOAD_DONE)
		end_reload(driver, tree);
}
