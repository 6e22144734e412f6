#include "t/sim/mount/user.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "t/sim/mount/look.h"

enum { CHANGE_ONE_IN = 8, BALLAST_ONE_IN = 10, NEW_FAVORITE_ONE_IN = 20 };

static struct prng *chance_of(struct sim_user *user)
{
	return &user->thread.task.chance;
}

/* ---- reads ---- */

static void look(struct sim_user *user, int path)
{
	bool names[SIM_PATH_COUNT];
	struct sim_sight sight;

	switch (prng_below(chance_of(user), 4)) {
	case 0:
		(void)sim_look_at_value(&user->thread, user->truth, path, &sight);
		break;
	case 1:
		(void)sim_look_at_names(&user->thread, user->truth, sim_path_parent(path), &sight,
					names);
		break;
	default:
		(void)sim_look_at_attrs(&user->thread, user->truth, path, &sight);
	}
}

/* The listing gives the kernel many inodes, so the mount asks it to prune others. */
static void list_ballast(struct sim_user *user)
{
	struct sim_file dir;
	struct buf names;

	if (vfs_open(&user->thread, NULL, SIM_BALLAST_PATH, O_RDONLY | O_DIRECTORY, &dir) != 0)
		return;
	buf_init(&names, SIZE_MAX);
	(void)vfs_list(&user->thread, &dir, &names); /* only the caches matter */
	(void)vfs_close(&user->thread, &dir);
	buf_release(&names);
}

/* ---- changes: each returns whether it has succeeded, and what the path showed then ---- */

static bool write_file(struct sim_user *user, int path, struct sim_sight *ret_sight)
{
	char buffer[SIM_VALUE_SIZE_MAX];
	struct bytes value = sim_truth_new_value(user->truth, chance_of(user), buffer);
	struct sim_file file;
	int error = vfs_open(&user->thread, NULL, sim_path_text(path), O_WRONLY | O_CREAT | O_TRUNC,
			     &file);

	if (error)
		return false;
	*ret_sight = (struct sim_sight){SIM_SEES_WRITE, bytes_size(value), whole_check_hash(value)};
	error = vfs_write(&user->thread, &file, value);
	if (vfs_close(&user->thread, &file) == 0 && !error)
		return true;
	user->counts.lost_writes++;
	return false;
}

static bool change_name(struct sim_user *user, int path, struct sim_sight *ret_sight)
{
	const char *text = sim_path_text(path);
	bool makes = sim_one_in(chance_of(user), 3);

	*ret_sight = (struct sim_sight){.kind = makes ? SIM_SEES_DIR : SIM_SEES_NOTHING};
	if (makes)
		return vfs_make(&user->thread, NULL, text, S_IFDIR | 0755) == 0;
	return vfs_remove(&user->thread, NULL, text, sim_one_in(chance_of(user), 3)) == 0;
}

/* A change that has returned counts as a read of its result, so no later read may miss it. */
static void change(struct sim_user *user, int path)
{
	struct sim_truth *truth = user->truth;
	const struct sim_moment begun = sim_truth_now(truth);
	struct sim_sight sight;
	bool has_succeeded;

	if (sim_one_in(chance_of(user), 2)) {
		has_succeeded = change_name(user, path, &sight);
	} else {
		truth->drafts[path].writer_count++;
		has_succeeded = write_file(user, path, &sight);
		truth->drafts[path].writer_count--;
		truth->drafts[path].until_us = truth->world->now_us;
	}
	if (has_succeeded)
		sim_truth_judge(truth, &begun, path, sight);
	user->counts.changes += has_succeeded;
}

/* ---- life ---- */

static void step(struct sim_user *user)
{
	struct prng *chance = chance_of(user);
	int path;

	if (user->favorite == SIM_ROOT || sim_one_in(chance, NEW_FAVORITE_ONE_IN))
		user->favorite = sim_path_draw(chance);
	path = sim_one_in(chance, 2) ? user->favorite : sim_path_draw(chance);
	if (user->watcher && sim_one_in(chance, CHANGE_ONE_IN))
		change(user, path);
	else if (user->lists_ballast && sim_one_in(chance, BALLAST_ONE_IN))
		list_ballast(user);
	else
		look(user, path);
}

static void run(struct sim_task *task)
{
	struct sim_user *user = list_item(task, struct sim_user, thread.task);

	while (!user->must_end) {
		if (!user->is_active) {
			sim_task_block(SIM_NEVER);
			continue;
		}
		user->is_busy = true;
		step(user);
		user->is_busy = false;
		sim_task_block(task->world->now_us +
			       sim_between(&task->chance, 0, user->pause_us_max));
	}
}

void sim_user_start(struct sim_user *user, struct sim_kernel *kernel, struct sim_truth *truth,
		    const char *name, uint64_t seed)
{
	*user = (struct sim_user){.truth = truth};
	sim_thread_start(&user->thread, kernel, name, seed, run);
}

void sim_user_go(struct sim_user *user, int64_t pause_us_max)
{
	user->is_active = true;
	user->pause_us_max = pause_us_max;
	sim_task_wake(&user->thread.task);
}

void sim_user_stop(struct sim_user *user)
{
	user->must_end = true;
	sim_task_wake(&user->thread.task);
}
