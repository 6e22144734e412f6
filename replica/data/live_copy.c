#include "replica/data/live_copy.h"

#include <stdlib.h>

#include "replica/data/remains.h"
#include "replica/store/data_dir.h"
#include "replica/tree/replay.h"
#include "src/base/disk.h"
#include "src/base/number.h"

/* The file with the address tells if state.db is torn, or the server had not written yet. */
static bool was_running(const struct store_files *files)
{
	const struct store_dir dir = {.data = (char *)files->data};
	char *address = data_dir_read_address(files->data);
	struct store_state_row state;
	struct error why;
	bool was = address != NULL;

	if (store_state_read(&dir, &state, &why) == 0)
		was = !standing_traits(state.standing).is_given_up && (was || !state.log_ends);
	free(address);
	return was;
}

/* A copy of dataDir without dataLogDir has none of these. */
static bool has_trace_of_log(const struct remains *remains)
{
	char *spare = store_dir_new_log(&remains->dir, remains->state.generation, "next");
	bool has = remains->log.count > 0 || remains->is_copy || disk_exists(spare);

	free(spare);
	return has;
}

static bool load_rows(struct tree *tree, const struct store_salvaged_tree *rows)
{
	for (size_t i = 0; i < rows->session_count; i++)
		if (tree_load_session(tree, rows->sessions[i].id, rows->sessions[i].timeout_ms) < 0)
			return false;
	for (size_t i = 0; i < rows->znode_count; i++)
		if (tree_load_row(tree, &rows->znodes[i].row) < 0)
			return false;
	if (rows->znode_count > 0 && tree_digest(tree) != rows->head.digest)
		return false;
	tree_set_zxid(tree, rows->head.zxid);
	tree_recount_quotas(tree);
	return true;
}

static bool apply_log(struct tree *tree, const struct store_salvaged_log *log)
{
	struct replay replay;
	int error = 0;

	replay_init(&replay, tree);
	for (size_t i = 0; !error && i < log->count; i++)
		if (log->txns[i].previous_zxid == tree_zxid(tree))
			error = replay_txn(&replay, log->txns[i].zxid,
					   blob_bytes(log->txns[i].txn));
	replay_release(&replay);
	return !error;
}

bool live_copy_load(const struct store_files *files, bool extended_types,
		    struct live_copy *ret_copy)
{
	struct remains remains;
	struct tree *tree;
	struct error why;
	bool is_found;

	if (!was_running(files))
		return false;
	tree = tree_new(extended_types);
	is_found = remains_read(&remains, files, &why) == 0 && remains_are_whole(&remains) &&
		   has_trace_of_log(&remains) && load_rows(tree, &remains.best.rows) &&
		   apply_log(tree, &remains.log);
	if (is_found)
		*ret_copy = (struct live_copy){
			.tree = tree,
			.epoch = number_max(remains.state.accepted_epoch,
					    zxid_epoch(remains.last_zxid)),
			.last_zxid = remains.last_zxid,
			.lacks_only_end = remains_lack_only_end(&remains),
			.is_proven = remains.is_copy,
		};
	else
		tree_free(tree);
	remains_release(&remains);
	return is_found;
}
