#ifndef T_SIM_MOUNT_TRUTH_H
#define T_SIM_MOUNT_TRUTH_H

#include "t/sim/check/tree.h"

/*
 * The small tree in which everything happens, and the judge of what programs see of it. The model
 * of check/tree.h has every version that a path has had. A read must show one that is
 *
 *  1. not older than any write whose barrier had ended when the read began, and
 *  2. not older than what any earlier read of that path has shown.
 *
 * Paths are known by their numbers. A parent comes before its children.
 */
enum { SIM_ROOT, SIM_PATH_COUNT = 14, SIM_VALUE_SIZE_MAX = 2000 };

/* Some seeds also have a directory of files that never change, and that only fill the caches. */
#define SIM_BALLAST_PATH "/ballast"
enum { SIM_BALLAST_COUNT = 20 };

const char *sim_path_text(int path);
const char *sim_path_name(int path);
int sim_path_parent(int path); /* -1 for the root */
/* Any path but the root. */
int sim_path_draw(struct prng *chance);

/* What a program has found at a path. */
struct sim_sight {
	enum {
		SIM_SEES_NOTHING,
		SIM_SEES_NAME, /* in a listing */
		SIM_SEES_DIR,
		SIM_SEES_SIZE,
		SIM_SEES_VALUE,
		SIM_SEES_REFUSAL,
		SIM_SEES_WRITE, /* of its own, which has returned */
	} kind;
	uint64_t size;
	uint64_t value_hash;
};

/* Return words for a sight, which last until the next call. */
const char *sim_sight_text(struct sim_sight sight);

struct sim_truth {
	struct sim_world *world;
	struct whole_check *model;
	zxid_t floors[SIM_PATH_COUNT]; /* No read that begins now may show an older version. */
	int64_t judges_from_us;
	/* A file that is being written through the mount shows what no server has yet. */
	struct {
		unsigned writer_count;
		int64_t until_us;
	} drafts[SIM_PATH_COUNT];
	uint64_t value_count;
	struct {
		uint64_t judged, unjudged, failed, barriers;
	} counts;
};

/* The beginning of a read. */
struct sim_moment {
	int64_t at_us;
	zxid_t floors[SIM_PATH_COUNT];
};

/* A history begins. A read lease from the one before may last for another second. */
void sim_truth_begin(struct sim_truth *truth, struct whole_check *model);
/* No lease hides the writes up to that one any more. */
void sim_truth_publish(struct sim_truth *truth, zxid_t zxid);
/* Return a value that no znode has had. */
struct bytes sim_truth_new_value(struct sim_truth *truth, struct prng *chance,
				 char buffer[SIM_VALUE_SIZE_MAX]);

struct sim_moment sim_truth_now(const struct sim_truth *truth);
/* The current task has seen that in a read which is over now. If it is old, the run fails. */
void sim_truth_judge(struct sim_truth *truth, const struct sim_moment *begun, int path,
		     struct sim_sight sight);

/* The latest version of a path that exists; or NULL. */
const struct whole_version *sim_truth_latest(const struct sim_truth *truth, int path);
bool sim_truth_is_current(const struct sim_truth *truth, int path, struct sim_sight sight);
/* Whether the mount could not read the znode at that zxid, or at a later one. */
bool sim_truth_was_private(const struct sim_truth *truth, int path, zxid_t since_zxid);
/* Whether it could be shown as a file in that time. */
bool sim_truth_was_file(const struct sim_truth *truth, int path, zxid_t since_zxid);

#endif
