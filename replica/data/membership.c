#include "replica/data/membership.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "replica/quorum/identity.h"
#include "replica/quorum/marks.h"
#include "replica/quorum/voter_set.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_replace.h"
#include "replica/store/store_state.h"
#include "src/base/disk.h"
#include "src/base/log.h"

/* ---- serving alone ---- */

static bool is_self(const void *data, int64_t sid)
{
	const struct store_state_row *row = data;

	return sid == row->myid;
}

static bool was_only_voter(const struct store_state_row *row)
{
	struct voter_sets voter_sets;
	struct jute_reader reader;
	struct marks marks;

	jute_reader_init(&reader, row->marks.bytes, row->marks.size, row->marks.size);
	marks_read(&reader, &marks);
	(void)identity_read(&reader);
	voter_sets = voter_sets_read(&reader);
	return voter_sets.count > 0 && !voter_sets_find_unmet(&voter_sets, is_self, row);
}

/* A standalone server that has imported Apache's data can have a member's standing, but no myid. */
static bool has_other_members(const struct store_state_row *row)
{
	return standing_traits(row->standing).is_members && row->myid != STORE_MYID_NONE &&
	       !was_only_voter(row);
}

static int refuse_alone(const struct config *config, int64_t myid, struct error *ret_error)
{
	(void)error_set(ret_error, -EINVAL,
			"%s has the data of server %" PRId64 " of an ensemble, which may be "
			"serving, so this server does not start standalone. ",
			config->data_dir, myid);
	if (!config->path)
		return error_set(ret_error, -EINVAL,
				 "%sTo use the data here, restore it into another directory with "
				 "zkfsd --restore",
				 ret_error->text);
	return error_set(ret_error, -EINVAL,
			 "%sPut its server lines back. To continue alone with every write that it "
			 "has, stop all members and run \"zkfsd --recover %s\"",
			 ret_error->text, config->path);
}

int membership_check(const struct config *config, struct error *ret_error)
{
	struct store_dir dir = {
		.data = data_dir_databases(config->data_dir), .data_fd = -1, .log_fd = -1};
	struct store_state_row row;
	struct error why;
	int error = 0;

	if (!config_is_ensemble(config) && disk_exists_in(dir.data, "state.db") &&
	    store_state_read(&dir, &row, &why) == 0 && has_other_members(&row))
		error = refuse_alone(config, row.myid, ret_error);
	store_dir_close(&dir);
	return error;
}

/* ---- a moved directory ---- */

void membership_warn_of_move(const struct config *config)
{
	log_warn("store",
		 "%s was copied or moved, and may lack acknowledged writes: this server has no "
		 "vote until it has synchronized with a leader, or all voters run on moved "
		 "directories. If the original has not run since it was copied, \"zkfsd "
		 "--mark-current %s\" on the stopped server gives it its vote at once",
		 config->data_dir, config->path);
}

static void note_failure(const char *sentence, void *data)
{
	(void)error_set(data, -EIO, "%s", sentence);
}

static int store_as_member(struct store *store, const struct error *failure)
{
	const struct store_state state = *store_state(store);

	store_set_epochs(store, &(struct store_epochs){
					.accepted_epoch = state.accepted_epoch,
					.current_epoch = state.current_epoch,
					.standing = ZAB_MEMBER,
					.marks = bytes_of(state.marks.bytes, state.marks.size),
				});
	while (store_step(store, STORE_LOG_WORKER))
		continue;
	store_poll(store);
	return failure->text[0] ? -EIO : 0;
}

static int check_may_open(const struct config *config, struct error *ret_error)
{
	char *data = data_dir_databases(config->data_dir);
	int error = 0;

	if (!config_is_ensemble(config))
		error = error_set(ret_error, -EINVAL,
				  "%s is a standalone server, which needs no --mark-current",
				  config->path);
	else if (!disk_exists_in(data, "state.db") || store_replace_is_pending(config->data_dir))
		error = error_set(ret_error, -ENOENT, "there is no data of a member in %s", data);
	free(data);
	return error;
}

static int check_is_members(const struct config *config, enum zab_standing standing,
			    struct error *ret_error)
{
	if (standing_traits(standing).lacks_log)
		return error_set(ret_error, -EBADMSG,
				 "%s lacks the log of this server: move that too, or correct "
				 "dataLogDir",
				 config->data_log_dir);
	if (standing_traits(standing).is_members)
		return 0;
	return error_set(ret_error, -EINVAL,
			 "%s is not the directory of a member that was in sync; to continue from a "
			 "backup, use zkfsd --restore",
			 config->data_dir);
}

int membership_mark_current(const struct config *config, bool *ret_was_moved,
			    struct error *ret_error)
{
	const struct store_options options = {
		.data_dir = config->data_dir,
		.log_dir = config->data_log_dir,
		.myid = config->myid,
		.keeps_format = true,
	};
	struct store *store = NULL;
	bool was_moved;
	int error = check_may_open(config, ret_error);

	if (!error)
		error = store_open(&options, &(struct store_events){.failed = note_failure},
				   ret_error, &store, ret_error);
	if (!error)
		error = store_load(store, &(struct store_loader){.checks_digest = true}, NULL,
				   ret_error);
	if (!error)
		error = check_is_members(config, store_state(store)->standing, ret_error);
	was_moved = !error && standing_traits(store_state(store)->standing).may_be_old;
	if (was_moved) {
		ret_error->text[0] = '\0';
		error = store_as_member(store, ret_error);
	}
	store_close(store);
	if (!error)
		*ret_was_moved = was_moved;
	return error;
}
