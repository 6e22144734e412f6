#include "t/sim/mount/truth.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "src/base/number.h"
#include "src/zk/read_lease.h"
#include "t/sim/mount/task.h"

enum { SHORT_VALUE_SIZE_MAX = 100, LONG_ONE_IN = 4 };

/* ---- paths ---- */

static const struct {
	const char *text;
	int parent;
} paths[SIM_PATH_COUNT] = {
	{"/", -1},   {"/a", 0},     {"/b", 0},     {"/c", 0},   {"/d", 0},
	{"/a/a", 1}, {"/a/b", 1},   {"/a/c", 1},   {"/a/d", 1}, {"/b/a", 2},
	{"/b/b", 2}, {"/a/a/a", 5}, {"/a/a/b", 5}, {"/c/a", 3},
};

const char *sim_path_text(int path)
{
	return paths[path].text;
}

const char *sim_path_name(int path)
{
	return strrchr(paths[path].text, '/') + 1;
}

int sim_path_parent(int path)
{
	return paths[path].parent;
}

int sim_path_draw(struct prng *chance)
{
	return (int)sim_between(chance, SIM_ROOT + 1, SIM_PATH_COUNT - 1);
}

/* ---- versions ---- */

static const struct whole_version *version_at(const struct sim_truth *truth, int path, zxid_t zxid)
{
	static const struct whole_version never;
	const struct whole_version *version =
		whole_check_at(truth->model, bytes_of_text(paths[path].text), zxid);

	return version ? version : &never;
}

const struct whole_version *sim_truth_latest(const struct sim_truth *truth, int path)
{
	const struct whole_version *version = version_at(truth, path, INT64_MAX);

	return version->exists ? version : NULL;
}

bool sim_truth_was_private(const struct sim_truth *truth, int path, zxid_t since_zxid)
{
	const struct whole_version *version = version_at(truth, path, INT64_MAX);

	while (!version->is_private && version->zxid > since_zxid)
		version = version_at(truth, path, version->zxid - 1);
	return version->is_private;
}

static bool is_null(const struct whole_version *version)
{
	return version->data_hash == whole_check_hash(BYTES_NULL);
}

static bool may_be_file(const struct whole_version *version)
{
	return version->exists && !is_null(version) && version->stat.num_children == 0;
}

/*
 * See NAMES AND TYPES in zkfs-semantics(7). A znode that has lost its last child may stay a
 * directory. Of a private one, the mount knows only that it exists.
 */
static bool shows(const struct whole_version *version, struct sim_sight sight)
{
	if (sight.kind == SIM_SEES_NOTHING || !version->exists)
		return sight.kind == SIM_SEES_NOTHING && !version->exists;
	switch (sight.kind) {
	case SIM_SEES_DIR:
		return version->is_private || is_null(version) || version->stat.cversion != 0;
	case SIM_SEES_SIZE:
		return version->is_private ||
		       (may_be_file(version) && sight.size == (uint64_t)version->stat.data_length);
	case SIM_SEES_VALUE:
		/* A descriptor of a file that becomes a directory goes on using its data. */
		return !version->is_private && (sight.value_hash == version->data_hash ||
						(is_null(version) && sight.size == 0));
	case SIM_SEES_WRITE:
		return sight.value_hash == version->data_hash;
	case SIM_SEES_REFUSAL:
		return version->is_private;
	default:
		return true;
	}
}

bool sim_truth_is_current(const struct sim_truth *truth, int path, struct sim_sight sight)
{
	const struct whole_version *version = version_at(truth, path, INT64_MAX);

	return shows(version, sight) &&
	       (sight.kind != SIM_SEES_VALUE ||
		shows(version, (struct sim_sight){.kind = SIM_SEES_SIZE, .size = sight.size}));
}

/* Return the zxid of the oldest version from the floor on that looks so; or -1. */
static zxid_t find_oldest(const struct sim_truth *truth, int path, zxid_t floor,
			  struct sim_sight sight)
{
	zxid_t found = -1;

	for (zxid_t zxid = INT64_MAX; zxid >= floor;) {
		const struct whole_version *version = version_at(truth, path, zxid);

		if (shows(version, sight))
			found = version->zxid;
		zxid = version->zxid - 1;
	}
	return found;
}

bool sim_truth_was_file(const struct sim_truth *truth, int path, zxid_t since_zxid)
{
	const struct whole_version *version = version_at(truth, path, INT64_MAX);

	while (!may_be_file(version) && version->zxid > since_zxid)
		version = version_at(truth, path, version->zxid - 1);
	return may_be_file(version);
}

/* ---- writes ---- */

void sim_truth_begin(struct sim_truth *truth, struct whole_check *model)
{
	if (truth->model)
		truth->judges_from_us = truth->world->now_us + ZK_READ_LEASE_MS * INT64_C(1000);
	truth->model = model;
	for (int path = 0; path < SIM_PATH_COUNT; path++)
		truth->floors[path] = whole_check_last(model);
}

void sim_truth_publish(struct sim_truth *truth, zxid_t zxid)
{
	sim_say(truth->world, sim_task_current()->name, "has made 0x%" PRIx64 " visible", zxid);
	truth->counts.barriers++;
	for (int path = 0; path < SIM_PATH_COUNT; path++)
		truth->floors[path] = number_max(truth->floors[path], zxid);
}

struct bytes sim_truth_new_value(struct sim_truth *truth, struct prng *chance,
				 char buffer[SIM_VALUE_SIZE_MAX])
{
	int64_t size_max =
		sim_one_in(chance, LONG_ONE_IN) ? SIM_VALUE_SIZE_MAX : SHORT_VALUE_SIZE_MAX;
	int size = snprintf(buffer, SIM_VALUE_SIZE_MAX, "%" PRIu64 "-", ++truth->value_count);
	size_t padding = (size_t)sim_between(chance, 0, size_max - size);

	memset(buffer + size, 'x', padding);
	return bytes_of(buffer, (size_t)size + padding);
}

/* ---- reads ---- */

const char *sim_sight_text(struct sim_sight sight)
{
	static const char *const words[] = {
		[SIM_SEES_NOTHING] = "nothing", [SIM_SEES_NAME] = "a name",
		[SIM_SEES_DIR] = "a directory", [SIM_SEES_SIZE] = "a size",
		[SIM_SEES_VALUE] = "a value",   [SIM_SEES_REFUSAL] = "a refusal",
		[SIM_SEES_WRITE] = "its write",
	};
	static char text[64];

	if (sight.kind != SIM_SEES_SIZE && sight.kind != SIM_SEES_VALUE)
		return words[sight.kind];
	(void)snprintf(text, sizeof(text), "%s of %" PRIu64 " bytes", words[sight.kind],
		       sight.size);
	return text;
}

struct sim_moment sim_truth_now(const struct sim_truth *truth)
{
	struct sim_moment now = {.at_us = truth->world->now_us};

	memcpy(now.floors, truth->floors, sizeof(now.floors));
	return now;
}

static bool meets_draft(const struct sim_truth *truth, const struct sim_moment *begun, int path)
{
	return truth->drafts[path].writer_count > 0 || begun->at_us <= truth->drafts[path].until_us;
}

/* A directory on the way can refuse, too. */
static bool may_refuse(const struct sim_truth *truth, const struct sim_moment *begun, int path)
{
	return sim_truth_was_private(truth, path, begun->floors[path]) ||
	       (path != SIM_ROOT && may_refuse(truth, begun, paths[path].parent));
}

/* A file that becomes a directory during a stat(2) can show its old type with the new size. */
static bool is_torn(const struct sim_truth *truth, const struct sim_moment *begun, int path,
		    struct sim_sight sight)
{
	bool has_size = false;

	for (zxid_t zxid = INT64_MAX; sight.kind == SIM_SEES_SIZE && zxid >= begun->floors[path];) {
		const struct whole_version *version = version_at(truth, path, zxid);

		if (has_size && may_be_file(version))
			return true;
		has_size |= version->exists && !may_be_file(version) &&
			    sight.size == (uint64_t)version->stat.data_length;
		zxid = version->zxid - 1;
	}
	return false;
}

void sim_truth_judge(struct sim_truth *truth, const struct sim_moment *begun, int path,
		     struct sim_sight sight)
{
	const char *reader = sim_task_current()->name;
	zxid_t found;

	sim_say(truth->world, reader, "sees %s at %s", sim_sight_text(sight), paths[path].text);
	sim_trace_bytes(truth->world, bytes_of(&sight.value_hash, sizeof(sight.value_hash)));
	if (begun->at_us < truth->judges_from_us ||
	    (sight.kind != SIM_SEES_WRITE && meets_draft(truth, begun, path)) ||
	    (sight.kind == SIM_SEES_REFUSAL && may_refuse(truth, begun, path))) {
		truth->counts.unjudged++;
		return;
	}
	truth->counts.judged++;
	found = find_oldest(truth, path, begun->floors[path], sight);
	if (found < 0 && !is_torn(truth, begun, path, sight))
		sim_fail(truth->world,
			 "a read is old: %s sees %s at %s, which no version from 0x%" PRIx64
			 " on has",
			 reader, sim_sight_text(sight), paths[path].text, begun->floors[path]);
	truth->floors[path] = number_max(truth->floors[path], found);
}
