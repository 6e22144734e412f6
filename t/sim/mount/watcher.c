#include "t/sim/mount/watcher.h"

#include <inttypes.h>
#include <string.h>

#include "t/sim/mount/look.h"

enum { RETRY_US = 50 * 1000, REACTION_US_MAX = 3000 };

static void plan(struct sim_watcher *watcher, int path, enum sim_due due)
{
	if (watcher->copies[path].due < due)
		watcher->copies[path].due = due;
	sim_task_wake(&watcher->thread.task);
}

static void on_event(void *data, struct sim_inode *dir, const char *name)
{
	struct sim_watcher *watcher = data;

	for (int path = SIM_ROOT + 1; path < SIM_PATH_COUNT; path++) {
		struct sim_copy *copy = &watcher->copies[path];

		if (!name && copy->watch == dir) {
			copy->watch = NULL;
			plan(watcher, path, SIM_DUE_READ);
		} else if (name && watcher->copies[sim_path_parent(path)].watch == dir &&
			   strcmp(name, sim_path_name(path)) == 0) {
			plan(watcher, path, SIM_DUE_READ);
		}
	}
}

/* ---- the copy ---- */

static void set_watch(struct sim_watcher *watcher, int path, struct sim_inode *dir)
{
	struct sim_copy *copy = &watcher->copies[path];

	if (copy->watch && copy->watch != dir)
		sim_inode_unwatch(watcher->thread.kernel, copy->watch);
	copy->watch = dir;
}

static void note(struct sim_watcher *watcher, const struct sim_moment *begun, int path,
		 struct sim_sight sight)
{
	struct sim_copy *copy = &watcher->copies[path];

	copy->sight = sight;
	copy->since_zxid = begun->floors[path];
	copy->was_excused = sight.kind == SIM_SEES_REFUSAL;
}

/* Note anything but a directory, so nothing is below the path. */
static void note_leaf(struct sim_watcher *watcher, const struct sim_moment *begun, int path,
		      struct sim_sight sight)
{
	note(watcher, begun, path, sight);
	set_watch(watcher, path, NULL);
	for (int child = path + 1; child < SIM_PATH_COUNT; child++) {
		if (sim_path_parent(child) != path)
			continue;
		watcher->copies[child].due = SIM_DUE_NOTHING;
		note_leaf(watcher, begun, child, (struct sim_sight){.kind = SIM_SEES_NOTHING});
	}
}

/* ---- reads: false means that it has to be repeated ---- */

static bool scan_dir(struct sim_watcher *watcher, const struct sim_moment *begun, int path)
{
	bool names[SIM_PATH_COUNT] = {0};
	struct sim_sight sight;

	if (!sim_look_at_names(&watcher->thread, watcher->truth, path, &sight, names))
		return false;
	if (sight.kind != SIM_SEES_DIR) {
		note_leaf(watcher, begun, path, sight);
		return true;
	}
	note(watcher, begun, path, sight);
	for (int child = path + 1; child < SIM_PATH_COUNT; child++) {
		if (names[child])
			plan(watcher, child, SIM_DUE_SCAN);
		else if (sim_path_parent(child) == path)
			note_leaf(watcher, begun, child,
				  (struct sim_sight){.kind = SIM_SEES_NOTHING});
	}
	return true;
}

static bool read_path(struct sim_watcher *watcher, int path, enum sim_due *due)
{
	const struct sim_moment begun = sim_truth_now(watcher->truth);
	struct sim_sight sight = {.kind = SIM_SEES_DIR};
	struct sim_inode *dir;

	if (path != SIM_ROOT && !sim_look_at_attrs(&watcher->thread, watcher->truth, path, &sight))
		return false;
	if (sight.kind == SIM_SEES_SIZE &&
	    !sim_look_at_value(&watcher->thread, watcher->truth, path, &sight))
		return false;
	if (sight.kind != SIM_SEES_DIR) {
		note_leaf(watcher, &begun, path, sight);
		return true;
	}
	if (vfs_watch(&watcher->thread, sim_path_text(path), &dir) != 0)
		return false;
	if (dir != watcher->copies[path].watch)
		*due = SIM_DUE_SCAN;
	set_watch(watcher, path, dir);
	return *due != SIM_DUE_SCAN || scan_dir(watcher, &begun, path);
}

static int first_due(const struct sim_watcher *watcher)
{
	for (int path = 0; path < SIM_PATH_COUNT; path++)
		if (watcher->copies[path].due != SIM_DUE_NOTHING)
			return path;
	return -1;
}

static void read_due(struct sim_watcher *watcher, int path)
{
	enum sim_due due = watcher->copies[path].due;

	watcher->copies[path].due = SIM_DUE_NOTHING;
	watcher->is_reading = true;
	if (!read_path(watcher, path, &due)) {
		plan(watcher, path, due);
		sim_task_sleep(RETRY_US);
	}
	watcher->is_reading = false;
}

static void run(struct sim_task *task)
{
	struct sim_watcher *watcher = list_item(task, struct sim_watcher, thread.task);

	while (!watcher->must_end) {
		if (first_due(watcher) >= 0) {
			read_due(watcher, first_due(watcher));
			continue;
		}
		sim_task_block(SIM_NEVER);
		if (sim_one_in(&task->chance, 2))
			sim_task_sleep(sim_between(&task->chance, 0, REACTION_US_MAX));
	}
	for (int path = 0; path < SIM_PATH_COUNT; path++)
		set_watch(watcher, path, NULL);
}

/* ---- for the run ---- */

void sim_watcher_start(struct sim_watcher *watcher, struct sim_kernel *kernel,
		       struct sim_truth *truth, uint64_t seed)
{
	*watcher = (struct sim_watcher){.truth = truth};
	kernel->on_event = on_event;
	kernel->event_data = watcher;
	sim_thread_start(&watcher->thread, kernel, "watcher", seed, run);
	sim_watcher_scan(watcher, SIM_ROOT);
}

void sim_watcher_stop(struct sim_watcher *watcher)
{
	watcher->must_end = true;
	sim_task_wake(&watcher->thread.task);
}

void sim_watcher_scan(struct sim_watcher *watcher, int path)
{
	while (path != SIM_ROOT && !watcher->copies[sim_path_parent(path)].watch)
		path = sim_path_parent(path);
	sim_say(watcher->truth->world, "watcher", "is told to scan %s", sim_path_text(path));
	plan(watcher, path, SIM_DUE_SCAN);
}

bool sim_watcher_is_idle(const struct sim_watcher *watcher)
{
	return !watcher->is_reading && first_due(watcher) < 0;
}

/* ---- the check ---- */

static bool was_hidden(const struct sim_watcher *watcher, int path)
{
	const struct sim_copy *copy = &watcher->copies[path];

	for (int child = path + 1; child < SIM_PATH_COUNT; child++)
		if (copy->sight.kind == SIM_SEES_VALUE && sim_path_parent(child) == path &&
		    sim_truth_was_private(watcher->truth, child, copy->since_zxid))
			return true;
	return copy->was_excused || sim_truth_was_private(watcher->truth, path, copy->since_zxid);
}

static bool is_excused(const struct sim_watcher *watcher, int path)
{
	return path != SIM_ROOT &&
	       (was_hidden(watcher, path) || is_excused(watcher, sim_path_parent(path)));
}

void sim_watcher_change_history(struct sim_watcher *watcher, zxid_t zxid)
{
	for (int path = 0; path < SIM_PATH_COUNT; path++) {
		watcher->copies[path].was_excused = was_hidden(watcher, path);
		watcher->copies[path].since_zxid = zxid;
	}
}

int sim_watcher_find_error(const struct sim_watcher *watcher)
{
	for (int path = SIM_ROOT + 1; path < SIM_PATH_COUNT; path++)
		if (!sim_truth_is_current(watcher->truth, path, watcher->copies[path].sight) &&
		    !is_excused(watcher, path))
			return path;
	return -1;
}

void sim_watcher_check(struct sim_watcher *watcher)
{
	int wrong = sim_watcher_find_error(watcher);

	if (wrong >= 0)
		sim_fail(watcher->truth->world, "an event is lost: the watcher still has %s at %s",
			 sim_sight_text(watcher->copies[wrong].sight), sim_path_text(wrong));
	for (int path = SIM_ROOT + 1; path < SIM_PATH_COUNT; path++) {
		watcher->counts.excused += is_excused(watcher, path);
		watcher->counts.compared += !is_excused(watcher, path);
	}
}
