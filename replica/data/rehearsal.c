#include "replica/data/rehearsal.h"

#include <stdlib.h>

#include "replica/config/translation.h"
#include "replica/data/membership.h"
#include "replica/data/oversized.h"
#include "replica/data/recovery.h"
#include "replica/data/takeover.h"
#include "replica/data/triage.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_birth.h"
#include "replica/store/store_log_place.h"
#include "replica/store/store_position.h"
#include "replica/store/store_reader.h"
#include "replica/store/store_replace.h"
#include "src/base/disk.h"
#include "src/base/log.h"

/* A start may go on without its log (store_log_place.h). */
static int open_reader(struct store_reader *reader, struct store_files *files,
		       const struct config *config, struct error *ret_error)
{
	const bool is_standalone = !config_is_ensemble(config);
	int error = store_reader_open(reader, files, ret_error);
	zxid_t tree_zxid = reader->tree.head.zxid;

	if (!error || !reader->has_bad_log)
		return error;
	if (store_log_place_is_missing(&reader->dir, &reader->state, tree_zxid, is_standalone))
		log_warn("store",
			 "%s lacks the log: mount or correct dataLogDir. Without it, this server "
			 "has no vote until it has synchronized with a leader",
			 reader->dir.log);
	else if (disk_exists(reader->dir.log))
		return error;
	else if (store_log_place_check_loss(&reader->dir, &reader->state, tree_zxid, is_standalone,
					    ret_error) < 0)
		return -EBADMSG;
	store_reader_close(reader);
	files->skips_log = true;
	return store_reader_open(reader, files, ret_error);
}

static int load(struct store_reader *reader, const struct config *config,
		struct store_state *ret_state, struct error *ret_error)
{
	const struct store_state_row *row = &reader->state;
	struct tree *tree;
	int error = recovery_read_whole(reader, config->extended_types, &tree, ret_error);

	if (error)
		return error;
	ret_state->current_epoch = row->current_epoch;
	ret_state->accepted_epoch = row->accepted_epoch;
	ret_state->base_zxid = row->base_zxid;
	ret_state->marks = row->marks;
	ret_state->tree_zxid = ret_state->committed_zxid = reader->tree.head.zxid;
	ret_state->logged_zxid = tree_zxid(tree);
	/* The takeover asks only whether it is empty. */
	if (row->standing == STORE_STANDING_UNKNOWN)
		ret_state->standing =
			tree_zxid(tree) || row->current_epoch ? ZAB_MEMBER : ZAB_EMPTY;
	else
		ret_state->standing = (enum zab_standing)row->standing;
	store_position_warn_of_copy(reader->dir.data, tree_zxid(tree),
				    store_position_of_copy(&reader->dir, row));
	oversized_warn(tree, config);
	tree_free(tree);
	return recovery_check_state(ret_state, config, ret_error);
}

static void warn_if_moved(const struct store_reader *reader, const struct config *config)
{
	struct standing_traits traits = standing_traits(store_state_standing(&reader->state));

	if (config_is_ensemble(config) &&
	    (traits.may_be_old ||
	     (traits.is_confirmed && (store_birth_shows_copy(&reader->dir) ||
				      store_position_of_copy(&reader->dir, &reader->state) != 0))))
		membership_warn_of_move(config);
}

static int check_own(const struct config *config, struct store_files *files, bool is_running,
		     struct store_state *ret_state, struct error *ret_error)
{
	int64_t myid = config_is_ensemble(config) ? config->myid : STORE_MYID_NONE;
	struct store_reader reader;
	int error;

	files->skips_log = is_running;
	error = open_reader(&reader, files, config, ret_error);
	if (!error)
		error = store_state_check_myid(&reader.dir, &reader.state, myid, ret_error);
	if (!error)
		warn_if_moved(&reader, config);
	if (!error && !is_running)
		error = store_reader_check_like_start(&reader, TRANSLATION_HISTORY_SIZE_MAX,
						      ret_error);
	if (!error && !is_running)
		error = load(&reader, config, ret_state, ret_error);
	store_reader_close(&reader);
	return error;
}

int rehearsal_run(const struct config *config, struct buf *notes, struct error *ret_error)
{
	char *data = data_dir_databases(config->data_dir);
	char *log = data_dir_databases(config->data_log_dir);
	struct store_files files = {
		.data = data,
		.log = log,
		.may_be_given_up = config_is_ensemble(config),
		.accepts_copy = !config_is_ensemble(config),
	};
	struct store_state state = {.standing = ZAB_EMPTY};
	bool is_running = data_dir_is_locked(data);
	bool is_replaced = store_replace_is_pending(config->data_dir);
	int error = store_dir_check_format(config->data_dir, ret_error);

	if (!error)
		error = store_dir_check_format(config->data_log_dir, ret_error);
	if (!error && !is_replaced)
		error = membership_check(config, ret_error);
	if (!error && !is_replaced && disk_exists_in(data, "state.db"))
		error = check_own(config, &files, is_running, &state, ret_error);
	else if (!error && !is_replaced && !is_running && disk_exists(data))
		error = store_dir_check_new(
			&(struct store_dir){
				.data = data, .log = log, .log_fd = disk_exists(log) ? -1 : 0},
			ret_error);
	if (error)
		error = store_advise(is_running ? error : triage_check(config, error, ret_error),
				     ret_error);
	else if (!is_replaced && !is_running)
		error = takeover_check(config, &state, ret_error);
	if (is_running)
		buf_append_text(notes,
				"# a zkfsd is using dataDir: a start fails until it has stopped\n");
	free(log);
	free(data);
	return error;
}
