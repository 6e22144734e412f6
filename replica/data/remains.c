#include "replica/data/remains.h"

#include <errno.h>
#include <stdlib.h>

#include "replica/store/data_dir.h"
#include "replica/store/store_log_place.h"
#include "replica/store/store_position.h"
#include "replica/store/store_quarantine.h"
#include "replica/store/store_tree_schema.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/number.h"

/* ---- the files ---- */

static int read_state(struct remains *remains, struct error *ret_error)
{
	remains->state = (struct store_state_row){
		.generation = store_dir_lowest_generation(&remains->dir),
		.truncate_zxid = STORE_TRUNCATE_NONE,
	};
	return store_state_salvage(&remains->dir, &remains->state, &remains->has_state, ret_error);
}

static void enter_quarantine(char **folder)
{
	char *kept = mem_printf("%s/" STORE_QUARANTINE_FOLDER, *folder);

	free(*folder);
	*folder = kept;
}

/* A snapshot or a repair during a copy leaves it with the state.db of another generation. */
static void find_generation(struct remains *remains)
{
	char *tree = store_dir_tree(&remains->dir, remains->state.generation);
	uint32_t lowest = store_dir_lowest_generation(&remains->dir);

	if (!disk_exists(tree) && lowest != 0 && lowest < remains->state.generation) {
		remains->has_state = false;
		remains->state = (struct store_state_row){
			.accepted_epoch = remains->state.accepted_epoch,
			.generation = lowest,
			.truncate_zxid = STORE_TRUNCATE_NONE,
		};
	}
	free(tree);
}

static int find_files(struct remains *remains, bool is_locked, struct error *ret_error)
{
	struct store_dir *dir = &remains->dir;
	int error = read_state(remains, ret_error);

	remains->has_doubt = store_position_has_doubt(dir);
	if (!error && standing_traits(remains->state.standing).is_given_up) {
		if (store_dir_lowest_generation(dir) == remains->state.generation - 1)
			return error_set(ret_error, -EBUSY,
					 "the server has not moved all its damaged files yet: "
					 "start it once");
		enter_quarantine(&dir->data);
		enter_quarantine(&dir->log);
		error = read_state(remains, ret_error);
	}
	if (error)
		return error;
	if (!is_locked && data_dir_is_locked(dir->data))
		return error_set(ret_error, -EBUSY,
				 "a server is using %s: try --backup, or " STORE_DAMAGE_ADVICE,
				 dir->data);
	if (remains->state.generation == 0 || !disk_exists(dir->data))
		return error_set(ret_error, -ENOENT, "%s has no data: check dataDir", dir->data);
	error = store_log_place_check_move(dir, &remains->state, ret_error);
	if (error)
		return error;
	/* A start moves the log to a new dataLogDir only after it has opened the tree. */
	if (!disk_exists(dir->log) ||
	    store_dir_has_log_beside_data(dir, remains->state.generation)) {
		free(dir->log);
		dir->log = mem_strdup(dir->data);
	}
	remains->state.logged_zxid = store_position_find(dir, &remains->state);
	remains->last_zxid = store_position_of_copy(dir, &remains->state);
	remains->is_copy = remains->last_zxid != 0;
	remains->last_zxid = number_max(remains->last_zxid, remains->state.logged_zxid);
	find_generation(remains);
	if (remains->has_doubt)
		remains->state.log_ends = 0;
	return 0;
}

/* ---- the best version of the tree ---- */

static bool is_complete(const struct store_salvaged_tree *rows)
{
	return rows->is_accounted && (int64_t)rows->intact_count == rows->head.row_count;
}

static bool takes_whole_log(const struct remains *remains, const struct remains_version *version)
{
	return is_complete(&version->rows) && remains->log.has_newest_rows &&
	       version->reach >= store_salvaged_log_last(&remains->log);
}

static bool is_better(const struct remains *remains, const struct remains_version *a,
		      const struct remains_version *b)
{
	/* A database with the WAL of a later checkpoint has a late zxid, but a mixture of rows. */
	if (takes_whole_log(remains, a) && !b->rows.is_accounted)
		return true;
	if (takes_whole_log(remains, b) && !a->rows.is_accounted)
		return false;
	if (a->reach != b->reach)
		return a->reach > b->reach;
	if (is_complete(&a->rows) || is_complete(&b->rows))
		return !is_complete(&b->rows);
	return a->rows.is_accounted && !b->rows.is_accounted;
}

static void consider(struct remains *remains, size_t frame_count)
{
	struct remains_version candidate;

	store_salvage_tree(&candidate.rows, &remains->carving, frame_count);
	/* Where a frame is lost, an earlier version of its page shows. */
	candidate.may_be_outdated = frame_count > remains->carving.intact_count &&
				    remains->carving.has_lost_frame && !candidate.rows.is_accounted;
	/* The newest tree had reached the beginning of the log, whatever its rows say. */
	if (!candidate.rows.has_head && frame_count == remains->carving.committed_count &&
	    candidate.rows.head.zxid > 0)
		candidate.rows.head.zxid =
			number_max(candidate.rows.head.zxid, remains->log_base_zxid);
	remains->last_zxid = number_max(remains->last_zxid, candidate.rows.head.zxid);
	candidate.reach = candidate.rows.head.zxid;
	if (!candidate.may_be_outdated)
		candidate.reach = store_salvaged_log_reach(&remains->log, candidate.reach);
	if (candidate.rows.znode_count == 0 || !is_better(remains, &candidate, &remains->best)) {
		store_salvaged_tree_release(&candidate.rows);
		return;
	}
	store_salvaged_tree_release(&remains->best.rows);
	remains->best = candidate;
}

static int read_files(struct remains *remains, struct error *ret_error)
{
	const struct store_carving *carving = &remains->carving;
	char *path = store_dir_tree(&remains->dir, remains->state.generation);
	int error = store_carve_read(&remains->carving, path, STORE_TREE_PAGE_SIZE, ret_error);

	free(path);
	if (!error)
		error = store_salvage_log(&remains->log, &remains->dir, &remains->state, ret_error);
	if (remains->log.count > 0)
		remains->log_base_zxid = remains->log.txns[0].previous_zxid;
	if (!error)
		error = store_salvage_recycled(&remains->log, &remains->dir,
					       remains->state.generation, ret_error);
	if (error)
		return error;
	remains->last_zxid = number_max(remains->last_zxid, store_salvaged_log_last(&remains->log));
	/* The first generation begins with an empty tree, and a young log continues from it. */
	remains->best = (struct remains_version){.reach = -1};
	if (remains->state.generation == 1 && store_salvaged_log_reach(&remains->log, 0) > 0)
		remains->best = (struct remains_version){
			.rows.is_accounted = true,
			.reach = store_salvaged_log_reach(&remains->log, 0)};
	consider(remains, carving->intact_count);
	if (carving->committed_count > carving->intact_count)
		consider(remains, carving->committed_count);
	if (carving->intact_count > 0)
		consider(remains, 0);
	if (remains->best.reach >= 0)
		return 0;
	return error_set(
		ret_error, -EBADMSG,
		"%s has no readable znode, or has the format of zkfs 0.1.0: restore a backup",
		remains->dir.data);
}

/* ---- all of it ---- */

int remains_read(struct remains *remains, const struct store_files *files, struct error *ret_error)
{
	int error;

	*remains = (struct remains){.dir = {.data = mem_strdup(files->data),
					    .log = mem_strdup(files->log),
					    .data_fd = -1,
					    .log_fd = -1}};
	error = find_files(remains, files->is_locked, ret_error);
	return error ? error : read_files(remains, ret_error);
}

void remains_release(struct remains *remains)
{
	store_salvaged_tree_release(&remains->best.rows);
	store_salvaged_log_release(&remains->log);
	store_carve_release(&remains->carving);
	store_dir_close(&remains->dir);
}

bool remains_are_whole(const struct remains *remains)
{
	return is_complete(&remains->best.rows);
}

bool remains_lack_only_end(const struct remains *remains)
{
	return remains->has_state && takes_whole_log(remains, &remains->best);
}
