#include "replica/driver/driver_repair.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/eventfd.h>
#include <sys/statvfs.h>

#include "replica/driver/driver_room.h"
#include "replica/driver/driver_store.h"
#include "replica/store/store_scrub.h"
#include "src/base/log.h"

#define MISSING_FILES_ADVICE "find the program that removes, renames or replaces its files"

enum {
	LOOK_INTERVAL_MS = 200,
	/* A program such as "rm -r" gets this time to finish, or it would remove the new files. */
	REMOVAL_MS = 1000,
	RETRY_MS = 60000,
	SLICE_SIZE = 1 << 20,
	/* A row needs about this much besides its path and value. */
	ROW_SIZE = 96,
	SEGMENTS_AHEAD = 4,
};

size_t driver_count_recent_repairs(const struct driver *driver)
{
	return store_repair_times_count_recent(&driver->repair->times, loop_now_ms(driver->loop));
}

bool driver_doubts_disk(const struct driver *driver)
{
	return store_repair_times_count_recent(&driver->repair->disk_times,
					       loop_now_ms(driver->loop)) > 0;
}

/* ---- the beginning ---- */

static int check_disk(const char *path, uint64_t size, struct error *ret_error)
{
	struct statvfs disk;
	uint64_t free_size;

	if (statvfs(path, &disk) < 0 || disk.f_blocks == 0)
		return 0;
	free_size = (uint64_t)disk.f_bavail * disk.f_frsize;
	if (size <= free_size)
		return 0;
	return error_set(ret_error, -ENOSPC, "%s needs at least %" PRIu64 " MiB more free space",
			 path, ((size - free_size) >> 20) + 1);
}

/* A full disk would end the server. Pages may be only half full, so the rows count twice. */
static int check_space(const struct driver *driver, uint64_t rows_size, struct error *ret_error)
{
	bool needs_margin =
		driver->state == DRIVER_SERVING && driver->repair->phase == STORE_REPAIR_NONE;
	uint64_t log_size = (needs_margin ? SEGMENTS_AHEAD : 1) * store_lag(driver->store).size_max;
	uint64_t reserve = driver_is_on_one_disk(driver) ? log_size : STORE_STAGE_SIZE_MAX;
	int error = check_disk(driver->data_path, 2 * rows_size + reserve, ret_error);

	return error ? error : check_disk(driver->log_path, log_size, ret_error);
}

/* The limit does not apply at a stop, which would otherwise lose what only the memory has. */
static bool has_reached_limit(const struct driver *driver)
{
	return driver_count_recent_repairs(driver) == STORE_REPAIRS_MAX &&
	       !(driver->repair->lacks_files && driver->state == DRIVER_STOPPING);
}

static int find_obstacle(const struct driver *driver, struct error *ret_error)
{
	bool lacks_files = driver->repair->lacks_files;

	if (!driver->config->repairs_data)
		return error_set(ret_error, -EPERM, "dataCheck.repair is false%s",
				 lacks_files ? "; put the files back, or restore a backup" : "");
	if (driver->repair->bad_memory_generation == store_state(driver->store)->generation)
		return error_set(ret_error, -EBADMSG, "the tree in memory is damaged too");
	if (has_reached_limit(driver))
		return error_set(
			ret_error, -EIO, "it was already repaired %d times in 24 hours: %s%s",
			STORE_REPAIRS_MAX,
			lacks_files && !driver_doubts_disk(driver) ? MISSING_FILES_ADVICE
								   : "replace the disk",
			lacks_files ? "; restart the server, which writes them again as it stops"
				    : "");
	return 0;
}

static int try_to_begin(struct driver *driver, const struct tree *tree, struct error *ret_error)
{
	int error = find_obstacle(driver, ret_error);

	if (!error && driver->repair->lacks_files)
		error = store_repair_directories(driver->store, ret_error);
	if (!error)
		error = check_space(driver,
				    tree_data_size(tree) + ROW_SIZE * tree_znode_count(tree),
				    ret_error);
	return error ? error : store_repair_begin(driver->store, ret_error);
}

static void log_obstacle(struct driver *driver, int error, const struct error *why)
{
	if (driver->repair->logged_obstacle != error)
		log_error("store", "the damaged data is not repaired%s: %s",
			  driver->repair->lacks_files ? ", and no write is acknowledged" : "",
			  why->text);
	driver->repair->logged_obstacle = error;
}

/* Files that have come back need no repair, and a server that stops must not miss a removal. */
static void note_missing_files(struct driver *driver)
{
	struct driver_repair *repair = driver->repair;
	bool is_stopping = driver->state == DRIVER_STOPPING;
	bool lacks_files;

	repair->must_look_again = false;
	if (repair->phase == STORE_REPAIR_NONE &&
	    (is_stopping || driver_repair_due_ms(driver) <= loop_now_ms(driver->loop)))
		repair->must_look_again = !store_scrub_look_for_files(driver->store) && is_stopping;
	lacks_files = store_scrub_report(driver->store).lacks_files;
	if (lacks_files && !repair->lacks_files) {
		repair->due_ms = loop_now_ms(driver->loop) + REMOVAL_MS;
		repair->logged_obstacle = 0;
	}
	repair->lacks_files = lacks_files;
}

/* A server that stops looks in every turn, but begins only one repair. */
static bool is_due(struct driver *driver)
{
	struct driver_repair *repair = driver->repair;

	if (driver->state == DRIVER_STOPPING)
		return !repair->has_begun_at_stop;
	if (loop_now_ms(driver->loop) < repair->due_ms)
		return false;
	repair->due_ms = loop_now_ms(driver->loop) + LOOK_INTERVAL_MS;
	return true;
}

/* Return -EAGAIN if the store is not ready for a repair yet. */
static int begin_if_damaged(struct driver *driver, struct tree *tree)
{
	struct driver_repair *repair = driver->repair;
	struct error why;
	int error;

	if (!store_scrub_report(driver->store).is_damaged) {
		repair->logged_obstacle = 0;
		return 0;
	}
	error = try_to_begin(driver, tree, &why);
	if (error && error != -EAGAIN)
		log_obstacle(driver, error, &why);
	if (error)
		return error;
	log_warn("store", "repairing the damaged data from memory: %zu znodes",
		 tree_znode_count(tree));
	repair->phase = STORE_REPAIR_COPYING;
	repair->is_for_missing_files = repair->lacks_files;
	repair->began_ms = loop_now_ms(driver->loop);
	repair->logged_obstacle = 0;
	repair->has_begun_at_stop = driver->state == DRIVER_STOPPING;
	tree_copy_init(&repair->copy, tree, store_repair_add, driver->store);
	return 0;
}

/* A member that waits for a leader's tree has nothing in memory to repair its files from. */
static void begin_or_give_up(struct driver *driver)
{
	struct driver_repair *repair = driver->repair;
	struct tree *tree = replica_tree(driver->replica);
	bool has_tree = tree && driver->disk->staging == DRIVER_STAGING_NOTHING;
	int error = tree && is_due(driver) ? begin_if_damaged(driver, tree) : 0;

	if (!repair->lacks_files || repair->phase != STORE_REPAIR_NONE)
		return;
	if (!has_tree || (driver->state == DRIVER_STOPPING && error != -EAGAIN))
		driver_fail(driver, "store",
			    "the server exits with missing files; " STORE_DAMAGE_ADVICE);
}

/* ---- copying ---- */

void driver_end_repair(struct driver *driver)
{
	if (driver->repair->phase == STORE_REPAIR_COPYING) {
		store_repair_abort(driver->store);
		tree_copy_release(&driver->repair->copy);
	}
	driver->repair->phase = STORE_REPAIR_NONE;
	driver->disk->awaits_commits = false;
}

/* If the log in memory is too long to write again, no write is admitted until it is applied. */
static bool try_to_finish(struct driver *driver, struct tree *tree)
{
	const struct history *log = driver_recent_log(driver);
	struct driver_repair *repair = driver->repair;

	if (!store_repair_can_finish(driver->store, tree_zxid(tree), log)) {
		driver->disk->awaits_commits = true;
		return false;
	}
	driver_note_checkpoint(driver, tree);
	tree_copy_finish(&repair->copy);
	tree_copy_release(&repair->copy);
	store_repair_finish(driver->store, tree_zxid(tree), tree_digest(tree), log);
	repair->phase = STORE_REPAIR_SWITCHING;
	driver->disk->awaits_commits = false;
	return true;
}

/* A server that stops completes its repair first, unless that would need a commit of a quorum. */
static int copy_slice(struct driver *driver, struct tree *tree)
{
	int result;

	if (!store_can_stage(driver->store))
		return 0;
	result = tree_copy_step(&driver->repair->copy, SLICE_SIZE);
	if (result > 0)
		(void)!eventfd_write(driver->news_fd, 1); /* The next turn comes at once. */
	if (result != 0 || !store_repair_is_ready(driver->store) || try_to_finish(driver, tree))
		return result;
	return driver->state == DRIVER_STOPPING && replica_zab(driver->replica) ? -ECANCELED : 0;
}

static void go_on_copying(struct driver *driver)
{
	struct driver_repair *repair = driver->repair;
	struct tree *tree = replica_tree(driver->replica);
	struct error why;
	int result = -ECANCELED;

	if (tree && store_repair_phase(driver->store) == STORE_REPAIR_COPYING)
		result = check_space(driver, tree_change_size(tree), &why);
	if (result == 0)
		result = copy_slice(driver, tree);
	if (result >= 0)
		return;
	driver_end_repair(driver);
	if (result == -ENOSPC) {
		log_obstacle(driver, result, &why);
		repair->due_ms = loop_now_ms(driver->loop) + RETRY_MS;
	} else if (result == -EBADMSG) {
		repair->bad_memory_generation = store_state(driver->store)->generation;
	} else {
		log_info("store", "the repair was interrupted");
	}
}

static void note_success(struct driver *driver)
{
	struct driver_repair *repair = driver->repair;

	store_repair_times_add(&repair->times, loop_now_ms(driver->loop));
	if (!repair->is_for_missing_files)
		store_repair_times_add(&repair->disk_times, loop_now_ms(driver->loop));
	log_warn("store", "the damaged data was repaired in %" PRId64 " ms; %s",
		 loop_now_ms(driver->loop) - repair->began_ms,
		 repair->is_for_missing_files ? MISSING_FILES_ADVICE
					      : "check the health of the disk");
}

static void watch_for_leaders_data(struct driver *driver)
{
	struct driver_repair *repair = driver->repair;
	bool is_damaged = standing_traits(store_state(driver->store)->standing).is_given_up;

	if (is_damaged == repair->awaits_leader || driver->disk->staging != DRIVER_STAGING_NOTHING)
		return;
	repair->awaits_leader = is_damaged;
	repair->is_for_missing_files = false;
	if (is_damaged)
		repair->began_ms = loop_now_ms(driver->loop);
	else
		note_success(driver);
}

bool driver_is_repairing(const struct driver *driver)
{
	return driver->repair->phase != STORE_REPAIR_NONE || driver->repair->must_look_again ||
	       driver->repair->lacks_files;
}

msec_t driver_repair_due_ms(const struct driver *driver)
{
	const struct driver_repair *repair = driver->repair;

	return repair->lacks_files && repair->phase == STORE_REPAIR_NONE &&
			       driver->state == DRIVER_SERVING
		       ? repair->due_ms
		       : INT64_MAX;
}

bool driver_tend_repair(struct driver *driver)
{
	struct driver_repair *repair = driver->repair;
	bool has_begun = false;

	if (repair->phase == STORE_REPAIR_SWITCHING &&
	    store_repair_phase(driver->store) == STORE_REPAIR_NONE) {
		repair->phase = STORE_REPAIR_NONE;
		note_success(driver);
	}
	watch_for_leaders_data(driver);
	note_missing_files(driver);
	if (repair->phase == STORE_REPAIR_NONE) {
		begin_or_give_up(driver);
		has_begun = repair->phase != STORE_REPAIR_NONE;
	}
	if (repair->phase == STORE_REPAIR_COPYING)
		go_on_copying(driver);
	if (!repair->lacks_files || driver->disk->awaits_commits)
		driver_release_withheld(driver);
	return has_begun && repair->lacks_files;
}
