#include "t/sim/mount/look.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/*
 * For a second, a name that was removed or has changed its type can give ENOTDIR or EISDIR
 * (zkfs-semantics(7)), so those say nothing either.
 */
static bool conclude(struct sim_truth *truth, const struct sim_moment *begun, int path, int error,
		     struct sim_sight *sight)
{
	if (error == -ENOENT || error == -EACCES) {
		*sight = (struct sim_sight){.kind = error == -ENOENT ? SIM_SEES_NOTHING
								     : SIM_SEES_REFUSAL};
	} else if (error) {
		sim_say(truth->world, sim_task_current()->name, "gets %s at %s",
			strerrorname_np(-error), sim_path_text(path));
		truth->counts.failed++;
		return false;
	}
	sim_truth_judge(truth, begun, path, *sight);
	return true;
}

bool sim_look_at_attrs(struct sim_thread *thread, struct sim_truth *truth, int path,
		       struct sim_sight *ret_sight)
{
	const struct sim_moment begun = sim_truth_now(truth);
	struct fuse_attr attr = {0};
	int error = vfs_stat(thread, NULL, sim_path_text(path), &attr);

	*ret_sight = (struct sim_sight){.kind = S_ISDIR(attr.mode) ? SIM_SEES_DIR : SIM_SEES_SIZE,
					.size = attr.size};
	return conclude(truth, &begun, path, error, ret_sight);
}

static int read_value(struct sim_thread *thread, struct sim_file *file, struct sim_sight *ret_sight)
{
	struct bytes value;
	int error = vfs_read(thread, file, &value);

	if (!error)
		*ret_sight =
			(struct sim_sight){.kind = SIM_SEES_VALUE,
					   .size = bytes_size(value),
					   .value_hash = whole_check_hash(
						   bytes_size(value) ? value : bytes_of_text(""))};
	return error;
}

bool sim_look_at_value(struct sim_thread *thread, struct sim_truth *truth, int path,
		       struct sim_sight *ret_sight)
{
	const struct sim_moment begun = sim_truth_now(truth);
	struct sim_file file;
	int error = vfs_open(thread, NULL, sim_path_text(path), O_RDONLY, &file);

	if (!error) {
		error = read_value(thread, &file, ret_sight);
		(void)vfs_close(thread, &file); /* nothing was written */
	}
	return conclude(truth, &begun, path, error, ret_sight);
}

static bool is_listed(const struct buf *names, int path)
{
	char name[SIM_NAME_SIZE];
	int size = snprintf(name, sizeof(name), "/%s/", sim_path_name(path));

	return names->size > 0 && memmem(names->data, names->size, name, (size_t)size);
}

bool sim_look_at_names(struct sim_thread *thread, struct sim_truth *truth, int path,
		       struct sim_sight *ret_sight, bool ret_names[SIM_PATH_COUNT])
{
	const struct sim_moment begun = sim_truth_now(truth);
	struct sim_file dir;
	struct buf names;
	int error = vfs_open(thread, NULL, sim_path_text(path), O_RDONLY | O_DIRECTORY, &dir);

	buf_init(&names, SIZE_MAX);
	if (!error) {
		error = vfs_list(thread, &dir, &names);
		/* A directory that becomes a file is deleted, although its name stays. */
		if (error == -ENOENT && sim_truth_was_file(truth, path, begun.floors[path]))
			error = -ENOTDIR;
		(void)vfs_close(thread, &dir); /* nothing was written */
	}
	for (int child = path + 1; !error && child < SIM_PATH_COUNT; child++) {
		if (sim_path_parent(child) != path)
			continue;
		ret_names[child] = is_listed(&names, child);
		sim_truth_judge(truth, &begun, child,
				(struct sim_sight){.kind = ret_names[child] ? SIM_SEES_NAME
									    : SIM_SEES_NOTHING});
	}
	buf_release(&names);
	*ret_sight = (struct sim_sight){.kind = SIM_SEES_DIR};
	return !error || conclude(truth, &begun, path, error, ret_sight);
}
