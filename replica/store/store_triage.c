#include "replica/store/store_triage.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/sqlite/store_resync.h"
#include "replica/sqlite/store_wal.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_log_place.h"
#include "replica/store/store_position.h"
#include "replica/store/store_quarantine.h"
#include "replica/store/store_recover.h"
#include "replica/store/store_salvage_log.h"
#include "replica/store/store_segment.h"
#include "replica/store/store_tree.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/number.h"

enum {
	READ_SIZE = 1 << 20,
	/* SQLite does not write to a database whose header has a higher version there. */
	WRITE_VERSION_AT = 18,
	WRITE_VERSION_MAX = 2,
};

struct triage {
	const struct store_dir *dir;
	struct error *why;
	enum store_verdict verdict;
	struct store_state_row state;
	zxid_t tree_zxid;
	zxid_t *segments;
	size_t segment_count;

	/* With STORE_OBSOLETE, the segments that begin up to this zxid are removed. */
	zxid_t obsolete_zxid;
	/* If that includes the tree's own segment, the rest of it is written again from here. */
	bool cuts_at_tree;
	struct store_salvaged_log log;
	zxid_t rest_zxid;
};

static void release(struct triage *triage)
{
	free(triage->segments);
	store_salvaged_log_release(&triage->log);
}

/* ---- finding damage ---- */

/* SQLite's errors do not tell a bad sector from a missing permission, but read(2) does. */
static int read_through(const char *path, bool is_database, struct error *why)
{
	uint8_t *buffer = mem_alloc(READ_SIZE);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t size = fd >= 0 ? read(fd, buffer, READ_SIZE) : -1;
	int error = 0;

	if (is_database && size > WRITE_VERSION_AT && buffer[WRITE_VERSION_AT] > WRITE_VERSION_MAX)
		error = error_set(why, -EBADMSG, "%s is damaged: its header is invalid", path);
	while (size > 0)
		size = read(fd, buffer, READ_SIZE);
	if (size < 0 && errno == EIO)
		error = error_set(why, -EBADMSG, "%s is damaged: a part of it can't be read", path);
	else if (size < 0 && errno != ENOENT)
		error = error_of_file(why, path);
	if (fd >= 0)
		(void)close(fd); /* It was only read. */
	free(buffer);
	return error;
}

static int check_readable(const char *path, struct error *why)
{
	char *wal = mem_printf("%s-wal", path);
	int error = read_through(path, true, why);

	if (!error)
		error = read_through(wal, false, why);
	free(wal);
	return error;
}

static int check_tree(struct triage *triage)
{
	char *path = store_dir_tree(triage->dir, triage->state.generation);
	struct store_tree_db tree = {0};
	struct stat status;
	int error = check_readable(path, triage->why);

	/* A link that leads nowhere may lead to a volume that is not mounted. */
	if (!error && lstat(path, &status) < 0 && errno == ENOENT)
		error = error_set(triage->why, -EBADMSG, "%s is missing", path);
	if (!error)
		error = store_tree_open_read_only(&tree, triage->dir, triage->state.generation,
						  triage->why);
	if (!error)
		error = store_tree_load(&tree, &(struct store_loader){.checks_digest = true}, NULL,
					triage->why);
	if (!error)
		error = store_tree_check_structure(&tree, triage->why);
	triage->tree_zxid = tree.head.zxid;
	store_tree_close(&tree);
	free(path);
	return error;
}

/* Check the segments from that index on, which must continue from zxid. */
static int check_log(const struct triage *triage, size_t first, zxid_t zxid, struct error *why)
{
	int error = 0;

	for (size_t i = first; !error && i < triage->segment_count; i++) {
		char *path =
			store_dir_log(triage->dir, triage->state.generation, triage->segments[i]);

		error = check_readable(path, why);
		free(path);
	}
	return error ? error
		     : store_recover_check(triage->dir, &triage->state, zxid,
					   first == 0 ? SIZE_MAX : 0, why);
}

/* later is the index of the first segment that begins after the tree. */
static int check_rest_of_segment(struct triage *triage, size_t later, struct error *why)
{
	const struct store_state_row *state = &triage->state;
	const struct store_salvaged_log *log = &triage->log;
	int error = store_salvage_log(&triage->log, triage->dir, state, why);
	zxid_t reach = store_salvaged_log_reach(log, triage->tree_zxid);

	if (error)
		return error;
	triage->rest_zxid = triage->tree_zxid;
	for (size_t i = 0; i < log->count && log->txns[i].zxid <= reach; i++)
		if (log->txns[i].zxid > triage->tree_zxid &&
		    (later == triage->segment_count || log->txns[i].zxid < triage->segments[later]))
			triage->rest_zxid = log->txns[i].zxid;
	if (later < triage->segment_count) {
		/* state.db does not know a segment that an interrupted triage has written. */
		triage->state.segment_zxid =
			number_max(state->segment_zxid, triage->segments[later]);
		return check_log(triage, later, triage->rest_zxid, why);
	}
	if (state->segment_zxid > triage->tree_zxid || reach < state->logged_zxid)
		return -EBADMSG;
	if (state->log_ends)
		return reach == state->logged_zxid ? 0 : -EBADMSG;
	return log->has_intact_end && reach == store_salvaged_log_last(log) ? 0 : -EBADMSG;
}

/* Return 0 if the damaged log has all transactions that follow the tree. */
static int check_needed_log(struct triage *triage)
{
	struct error why;
	size_t later = 0;
	int error;

	while (later < triage->segment_count && triage->segments[later] <= triage->tree_zxid)
		later++;
	if ((later == 0 && triage->segment_count > 0) ||
	    triage->state.truncate_zxid != STORE_TRUNCATE_NONE)
		return -EBADMSG;
	/* An intact newest segment is kept as it is, because it may end with a torn commit. */
	if (later > 1 && later == triage->segment_count &&
	    check_log(triage, later - 1, triage->tree_zxid, &why) == 0) {
		triage->obsolete_zxid = triage->segments[later - 2];
		return 0;
	}
	triage->obsolete_zxid = triage->tree_zxid;
	triage->cuts_at_tree = true;
	error = check_rest_of_segment(triage, later, &why);
	if (error && error != -EBADMSG)
		*triage->why = why;
	return error;
}

/* An error means that there is no verdict. */
static int examine(struct triage *triage)
{
	const struct store_state_row stored = triage->state;
	int error = store_dir_list_remains(triage->dir, stored.generation, &triage->segments,
					   &triage->segment_count, triage->why);

	if (error)
		return error;
	error = store_position_apply(triage->dir, &triage->state, triage->why);
	if (!error)
		error = check_tree(triage);
	if (!error) {
		error = check_log(triage, 0, triage->tree_zxid, triage->why);
		if (error != -EBADMSG)
			return error;
		if (store_log_place_is_elsewhere(triage->dir, &stored, triage->tree_zxid))
			return error_set(triage->why, error, "%s: check dataLogDir",
					 triage->why->text);
		error = check_needed_log(triage);
	}
	triage->verdict = error ? STORE_LOST : STORE_OBSOLETE;
	return error == -EBADMSG ? 0 : error;
}

static int check_may_give_up(struct triage *triage, const char *obstacle)
{
	struct store_state_row *state = &triage->state;
	struct error limit;

	state->standing = store_state_standing(state);
	if (!obstacle && !standing_traits(state->standing).is_expendable)
		obstacle = "the ensemble may not have this data";
	if (!obstacle && store_quarantine_check_limit(triage->dir, &limit) < 0)
		obstacle = limit.text;
	return obstacle ? error_set(triage->why, -EBADMSG, "%s; %s", triage->why->text, obstacle)
			: 0;
}

static int diagnose(struct triage *triage, int64_t myid, const char *obstacle)
{
	char *path = store_dir_state(triage->dir);
	int error = store_wal_check(path, triage->why);

	free(path);
	if (!error)
		error = store_state_read(triage->dir, &triage->state, triage->why);
	if (error == -EBADMSG)
		triage->verdict = STORE_LOST;
	if (!error)
		error = store_state_check_myid(triage->dir, &triage->state, myid, triage->why);
	if (!error)
		error = examine(triage);
	return !error && triage->verdict == STORE_LOST ? check_may_give_up(triage, obstacle)
						       : error;
}

/* ---- removing the obsolete log ---- */

static int write_rest(const struct triage *triage, const char *path, zxid_t *ret_first_zxid,
		      struct error *ret_error)
{
	struct store_segment segment;
	struct store_batch batch;
	int error = store_segment_open(&segment, triage->dir, path, NULL, ret_error);

	store_batch_init(&batch);
	store_batch_reset(&batch, triage->tree_zxid);
	for (size_t i = 0; !error && i < triage->log.count; i++) {
		const struct store_salvaged_txn *txn = &triage->log.txns[i];

		if (txn->zxid <= triage->tree_zxid || txn->zxid > triage->rest_zxid)
			continue;
		if (txn->previous_zxid == triage->tree_zxid)
			*ret_first_zxid = txn->zxid;
		if (!store_batch_has_room(&batch, blob_bytes(txn->txn))) {
			error = store_segment_write(&segment, &batch, ret_error);
			store_batch_reset(&batch, txn->previous_zxid);
		}
		store_batch_add(&batch, txn->zxid, blob_bytes(txn->txn), txn->committed_zxid);
	}
	if (!error)
		error = store_segment_write(&segment, &batch, ret_error);
	store_batch_release(&batch);
	store_segment_close(&segment);
	return error;
}

/* The segment gets its name when it is complete, and has no WAL then. */
static int make_segment_of_rest(const struct triage *triage, zxid_t *ret_first_zxid,
				struct error *ret_error)
{
	const struct store_dir *dir = triage->dir;
	char *made = store_dir_new_log(dir, triage->state.generation, "now");
	struct store_db db = {0};
	char *path;
	int error = store_segment_make(dir, made, ret_error);

	if (!error)
		error = write_rest(triage, made, ret_first_zxid, ret_error);
	if (!error)
		error = store_db_open(&db, dir->vfs, made, ret_error);
	if (!error)
		error = store_db_empty_wal(&db, ret_error);
	store_db_close(&db);
	path = store_dir_log(dir, triage->state.generation, *ret_first_zxid);
	if (!error)
		error = store_db_rename(made, path, dir->log_fd, ret_error);
	free(path);
	free(made);
	return error;
}

/* After a crash before the commit, triage finds the new segment and has no rest to write. */
static int begin_log_at_tree(const struct triage *triage, struct store_state_db *state,
			     struct error *ret_error)
{
	struct store_state_row row = triage->state;
	zxid_t first_zxid = 0;
	int error = 0;

	if (triage->rest_zxid > triage->tree_zxid)
		error = make_segment_of_rest(triage, &first_zxid, ret_error);
	row.base_zxid = triage->tree_zxid;
	if (row.segment_zxid <= triage->tree_zxid)
		row.segment_zxid = first_zxid;
	if (row.logged_zxid < triage->rest_zxid)
		row.logged_zxid = triage->rest_zxid;
	return error ? error : store_state_write(state, &row, ret_error);
}

static int remove_obsolete(const struct triage *triage, struct store_state_db *state,
			   struct error *ret_error)
{
	char *tree = store_dir_tree(triage->dir, triage->state.generation);
	int error = store_resync(triage->dir->vfs, tree, true, ret_error);

	free(tree);
	if (!error && triage->cuts_at_tree)
		error = begin_log_at_tree(triage, state, ret_error);
	return error ? error
		     : store_dir_remove_logs(triage->dir, triage->state.generation, 0,
					     triage->obsolete_zxid, ret_error);
}

/* ---- all of it ---- */

static int treat(const struct triage *triage, struct error *ret_error)
{
	struct store_state_db state;
	int error = store_state_open(&state, triage->dir, ret_error);

	if (!error && triage->verdict == STORE_LOST)
		error = store_quarantine_begin(triage->dir, &state, &triage->state, ret_error);
	else if (!error)
		error = remove_obsolete(triage, &state, ret_error);
	store_state_close(&state);
	return error;
}

int store_triage(const struct store_options *options, const char *obstacle,
		 enum store_verdict *ret_verdict, struct error *ret_why)
{
	struct store_dir dir;
	struct triage triage = {.dir = &dir, .why = ret_why};
	int error = store_dir_open(&dir, options, ret_why);

	dir.append_vfs = dir.vfs;
	if (!error && !dir.lacks_log)
		error = diagnose(&triage, options->myid, obstacle);
	if (!error && triage.verdict != STORE_SOUND)
		error = treat(&triage, ret_why);
	*ret_verdict = triage.verdict;
	release(&triage);
	store_dir_close(&dir);
	return error;
}

/* A start moves the log before its triage. */
static bool would_move_log(const struct store_dir *dir)
{
	struct store_state_row row;
	struct error why;

	return store_dir_has_log_beside_data(dir, store_dir_lowest_generation(dir)) &&
	       (store_state_read(dir, &row, &why) < 0 || store_log_place_must_move(dir, &row));
}

int store_triage_check(const struct store_options *options, const char *obstacle,
		       enum store_verdict *ret_verdict, struct error *ret_why)
{
	struct store_dir dir = {
		.data = data_dir_databases(options->data_dir),
		.log = data_dir_databases(options->log_dir ? options->log_dir : options->data_dir),
		.data_fd = -1,
		.log_fd = -1,
	};
	struct triage triage = {.dir = &dir, .why = ret_why};
	int error = 0;

	if (would_move_log(&dir)) {
		free(dir.log);
		dir.log = mem_strdup(dir.data);
	}
	if (disk_exists(dir.log))
		error = diagnose(&triage, options->myid, obstacle);
	*ret_verdict = triage.verdict;
	release(&triage);
	store_dir_close(&dir);
	return error;
}
