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

static int find_obstacle(const struct driver *driver, const struct tree *tree,
			 struct error *ret_error)
{
	if (!driver->config->repairs_data)
		return error_set(ret_error, -EPERM, "dataCheck.repair is false");
	if (driver->repair->bad_memory_generation == store_state(driver->store)->generation)
		return error_set(ret_error, -EBADMSG, "the tree in memory is damaged too");
	if (driver_count_recent_repairs(driver) == STORE_REPAIRS_MAX)
		return error_set(
			ret_error, -EIO, "it was already repaired %d times in 24 hours: %s",
			STORE_REPAIRS_MAX,
			store_scrub_report(driver->store).lacks_files && !driver_doubts_disk(driver)
				? MISSING_FILES_ADVICE
				: "replace the disk");
	return check_space(driver, tree_data_size(tree) + ROW_SIZE * tree_znode_count(tree),
			   ret_error);
}

static void log_obstacle(struct driver *driver, const struct error *why)
{
	if (!driver->repair->has_logged_obstacle)
		log_error("store", "the damaged data is not repaired: %s", why->text);
	driver->repair->has_logged_obstacle = true;
}

/* A server that stops looks in every turn, but begins only one repair. */
static bool is_due(struct driver *driver)
{
	struct driver_repair *repair = driver->repair;

	if (driver->state == DRIVER_STOPPING) {
		repair->must_look_again = !store_scrub_look_for_files(driver->store);
		return !repair->has_begun_at_stop;
	}
	if (loop_now_ms(driver->loop) < repair->due_ms)
		return false;
	repair->due_ms = loop_now_ms(driver->loop) + LOOK_INTERVAL_MS;
	return true;
}

static void begin_if_damaged(struct driver *driver)
{
	struct driver_repair *repair = driver->repair;
	struct tree *tree = replica_tree(driver->replica);
	struct error why;
	int error;

	if (!tree || !is_due(driver))
		return;
	if (!store_scrub_report(driver->store).is_damaged) {
		repair->has_logged_obstacle = false;
		return;
	}
	error = find_obstacle(driver, tree, &why);
	if (!error)
		error = store_repair_begin(driver->store, &why);
	if (error && error != -EAGAIN)
		log_obstacle(driver, &why);
	if (error)
		return;
	log_warn("store", "repairing the damaged data from memory: %zu znodes",
		 tree_znode_count(tree));
	repair->phase = STORE_REPAIR_COPYING;
	repair->is_for_missing_files = store_scrub_report(driver->store).lacks_files;
	repair->began_ms = loop_now_ms(driver->loop);
	repair->has_logged_obstacle = false;
	repair->has_begun_at_stop = driver->state == DRIVER_STOPPING;
	tree_copy_init(&repair->copy, tree, store_repair_add, driver->store);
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

/* A standalone server keeps no log in memory, so it admits no write until all are applied. */
static bool try_to_finish(struct driver *driver, struct tree *tree)
{
	const struct zab *zab = replica_zab(driver->replica);
	const struct history nothing = {.base = tree_zxid(tree)};
	const struct history *log = zab ? zab_recent_log(zab) : &nothing;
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
		log_obstacle(driver, &why);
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
	return driver->repair->phase != STORE_REPAIR_NONE || driver->repair->must_look_again;
}

void driver_tend_repair(struct driver *driver)
{
	driver->repair->must_look_again = false;
	if (driver->repair->phase == STORE_REPAIR_SWITCHING &&
	    store_repair_phase(driver->store) == STORE_REPAIR_NONE) {
		driver->repair->phase = STORE_REPAIR_NONE;
		note_success(driver);
	}
	watch_for_leaders_data(driver);
	if (driver->repair->phase == STORE_REPAIR_NONE)
		begin_if_damaged(driver);
	if (driver->repair->phase == STORE_REPAIR_COPYING)
		go_on_copying(driver);
}
