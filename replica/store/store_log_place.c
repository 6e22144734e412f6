#include "replica/store/store_log_place.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/sqlite/store_db.h"
#include "replica/sqlite/store_wal.h"
#include "replica/store/data_dir.h"
#include "replica/store/privacy.h"
#include "replica/store/store_position.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum { COPY_SIZE = 1 << 20, SPARE_COUNT = 2 };

/* ---- moving ---- */

/* This empty file is in the log's directory during a move. */
#define MOVE_FILE "log-is-moving"

/* dir with the log beside the data. */
static struct store_dir beside_data(const struct store_dir *dir)
{
	struct store_dir beside = *dir;

	beside.log = dir->data;
	beside.log_fd = dir->data_fd;
	return beside;
}

static bool has_segment(const struct store_dir *dir, const struct store_state_row *row)
{
	char *path = store_dir_log(dir, row->generation, row->segment_zxid);
	bool has = disk_exists(path);

	free(path);
	return has;
}

/*
 * A copy may lack the segment that state.db names, or state.db may name none yet. Then last-logged
 * tells whether the files beside the data are the log, or only left over from an earlier move.
 */
bool store_log_place_must_move(const struct store_dir *dir, const struct store_state_row *row)
{
	struct store_dir beside = beside_data(dir);

	if (store_dir_is_shared(dir) || has_segment(dir, row))
		return false;
	if (has_segment(&beside, row))
		return true;
	/* Before the first write, nothing can be left over. */
	if (row->segment_zxid == 0 && row->logged_zxid == 0 &&
	    store_dir_has_log(&beside, row->generation))
		return true;
	return store_position_is_current(&beside, row) &&
	       (store_dir_has_log(&beside, row->generation) ||
		store_dir_has_log(dir, row->generation));
}

/* A copy may have a part of its log in the spare WALs (store_salvage_log.h). */
static void name_spare_wals(const struct store_dir *dir, uint32_t generation,
			    char *ret_names[SPARE_COUNT])
{
	char *paths[SPARE_COUNT] = {store_dir_old_log(dir, generation),
				    store_dir_new_log(dir, generation, "next")};

	for (size_t i = 0; i < SPARE_COUNT; i++) {
		ret_names[i] = mem_printf("%s-wal", paths[i] + strlen(dir->log) + 1);
		free(paths[i]);
	}
}

static bool has_any_log_file(const struct store_dir *dir, uint32_t generation)
{
	bool has =
		store_dir_has_log(dir, generation) || disk_exists_in(dir->log, STORE_POSITION_FILE);
	char *names[SPARE_COUNT];

	name_spare_wals(dir, generation, names);
	for (size_t i = 0; i < SPARE_COUNT; i++) {
		has = has || disk_exists_in(dir->log, names[i]);
		free(names[i]);
	}
	return has;
}

int store_log_place_check_move(const struct store_dir *dir, const struct store_state_row *row,
			       struct error *ret_error)
{
	if (disk_exists_in(dir->log, MOVE_FILE) && store_log_place_must_move(dir, row) &&
	    has_any_log_file(dir, row->generation))
		return error_set(ret_error, -EBUSY,
				 "the move of the log to %s is incomplete: start the server once; "
				 "if it cannot start, see log-is-moving in zkfsd(8)",
				 dir->log);
	return 0;
}

static int mark_move(const struct store_dir *dir, struct error *ret_error)
{
	char *path = mem_printf("%s/" MOVE_FILE, dir->log);
	int error = data_dir_write_file(path, "");

	if (error)
		error = error_set(ret_error, error, "%s: %s", path, strerror(-error));
	free(path);
	return error;
}

/* If this fails, the next start tries again. */
static void unmark_move(const struct store_dir *dir)
{
	if (!dir->lacks_log)
		(void)unlinkat(dir->log_fd, MOVE_FILE, 0);
}

static int copy_bytes(int from, int to)
{
	char *buffer = mem_alloc(COPY_SIZE);
	ssize_t size, written;
	int error = 0;

	while (!error && (size = read(from, buffer, COPY_SIZE)) != 0) {
		written = size > 0 ? write(to, buffer, (size_t)size) : -1;
		if (written < 0)
			error = -errno;
		else if (written < size)
			error = -ENOSPC;
	}
	if (!error && fsync(to) != 0)
		error = -errno;
	free(buffer);
	return error;
}

static int copy_file(const char *from, const char *to, struct error *ret_error)
{
	int source = open(from, O_RDONLY | O_CLOEXEC);
	int target = open(to, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	int error;

	if (source < 0 || target < 0)
		error = -errno;
	else
		error = copy_bytes(source, target);
	if (error)
		error = error_set(ret_error, error, "%s can't be copied to %s: %s", from, to,
				  strerror(-error));
	/* Nothing is left to be told: it was read, or synced, or failed. */
	if (source >= 0)
		(void)close(source);
	if (target >= 0)
		(void)close(target);
	return error;
}

/* made is a name in the directory of to that counts for nothing until it is renamed. */
static int move_file(const struct store_dir *dir, const char *from, const char *to,
		     const char *made, struct error *ret_error)
{
	int error = 0;

	/* The file was moved before a crash, or is a WAL that the segment doesn't have. */
	if (!disk_exists(from))
		return 0;
	if (rename(from, to) == 0)
		return fsync(dir->log_fd) == 0 ? 0 : error_of_file(ret_error, dir->log);
	if (errno != EXDEV)
		return error_of_file(ret_error, to);
	error = copy_file(from, made, ret_error);
	if (!error && (rename(made, to) != 0 || fsync(dir->log_fd) != 0))
		error = error_of_file(ret_error, to);
	if (!error && unlink(from) != 0)
		error = error_of_file(ret_error, from);
	return error;
}

/*
 * A WAL that is in the way of an empty one must not pass for one that this move has put there. It
 * is kept, because an earlier release may have begun a move without marking it.
 */
static int set_aside_other_wal(const struct store_dir *from, const struct store_dir *to,
			       uint32_t generation, zxid_t first_zxid, struct error *ret_error)
{
	char *old = store_dir_log(from, generation, first_zxid);
	char *new = store_dir_log(to, generation, first_zxid);
	char *old_wal = mem_printf("%s-wal", old);
	char *new_wal = mem_printf("%s-wal", new);
	char *aside = mem_printf("%s/replaced.%s", to->log, new_wal + strlen(to->log) + 1);
	int error = 0;

	if (disk_exists(old_wal) && !store_wal_has_header(old) && store_wal_has_header(new)) {
		log_warn("store", "%s may belong to another log: renaming it to %s", new_wal,
			 aside);
		if (rename(new_wal, aside) != 0 || fsync(to->log_fd) != 0)
			error = error_of_file(ret_error, aside);
	}
	free(aside);
	free(new_wal);
	free(old_wal);
	free(new);
	free(old);
	return error;
}

/* The WAL first: a database without its WAL would look as if it had lost commits. */
static int move_segment(const struct store_dir *from, const struct store_dir *to,
			uint32_t generation, zxid_t first_zxid, struct error *ret_error)
{
	char *old = store_dir_log(from, generation, first_zxid);
	char *new = store_dir_log(to, generation, first_zxid);
	char *made = store_dir_new_log(to, generation, "now");
	char *old_wal = mem_printf("%s-wal", old);
	char *new_wal = mem_printf("%s-wal", new);
	int error = 0;

	/* If the WAL has moved already, any reader of the database has left an empty one. */
	if (store_wal_has_header(old) || !store_wal_has_header(new))
		error = move_file(to, old_wal, new_wal, made, ret_error);
	else if (unlink(old_wal) != 0 && errno != ENOENT)
		error = error_of_file(ret_error, old_wal);
	if (!error)
		error = move_file(to, old, new, made, ret_error);
	free(old);
	free(new);
	free(made);
	free(old_wal);
	free(new_wal);
	return error;
}

static int move_name(const struct store_dir *dir, uint32_t generation, const char *name,
		     struct error *ret_error)
{
	char *old = mem_printf("%s/%s", dir->data, name);
	char *new = mem_printf("%s/%s", dir->log, name);
	char *made = store_dir_new_log(dir, generation, "now");
	int error = move_file(dir, old, new, made, ret_error);

	free(made);
	free(new);
	free(old);
	return error;
}

static int move_spares(const struct store_dir *dir, uint32_t generation, struct error *ret_error)
{
	char *names[SPARE_COUNT];
	int error = 0;

	name_spare_wals(dir, generation, names);
	for (size_t i = 0; i < SPARE_COUNT; i++) {
		if (!error)
			error = move_name(dir, generation, names[i], ret_error);
		free(names[i]);
	}
	return error;
}

/* On another file system the original record would pass for a copy, so state.db takes its zxid. */
static int move_position(const struct store_dir *dir, struct store_state_db *state,
			 struct error *ret_error)
{
	struct store_dir beside = beside_data(dir);
	struct store_state_row row = state->row;
	struct error why;
	int error = 0;

	/* A record that reveals lost epochs must reach the recovery too. */
	if (store_position_of_copy(&beside, &row) != 0 ||
	    store_position_apply(&beside, &row, &why) < 0)
		return move_name(dir, row.generation, STORE_POSITION_FILE, ret_error);
	if (row.logged_zxid != state->row.logged_zxid)
		error = store_state_write(state, &row, ret_error);
	return error ? error : store_position_remove(&beside, ret_error);
}

/* last-logged and the segment that state.db names move last, so an interrupted move continues. */
static int move_log(const struct store_dir *dir, struct store_state_db *state,
		    struct error *ret_error)
{
	const uint32_t generation = state->row.generation;
	struct store_dir beside = beside_data(dir);
	const zxid_t named_zxid = state->row.segment_zxid;
	const bool has_named = has_segment(&beside, &state->row);
	const bool is_resumed = disk_exists_in(dir->log, MOVE_FILE);
	zxid_t *first_zxids;
	size_t count;
	int error;

	if (privacy_inherit(dir->log, dir->data) < 0)
		return error_of_file(ret_error, dir->log);
	error = store_dir_list_remains(&beside, generation, &first_zxids, &count, ret_error);
	if (error)
		return error;
	for (size_t i = 0; !error && !is_resumed && i < count; i++)
		error = set_aside_other_wal(&beside, dir, generation, first_zxids[i], ret_error);
	if (!error)
		error = mark_move(dir, ret_error);
	if (!error && !state->row.log_ends)
		error = move_spares(dir, generation, ret_error);
	for (size_t i = 0; !error && i < count; i++)
		if (!has_named || first_zxids[i] != named_zxid)
			error = move_segment(&beside, dir, generation, first_zxids[i], ret_error);
	free(first_zxids);
	if (!error)
		error = move_position(dir, state, ret_error);
	if (!error)
		error = move_segment(&beside, dir, generation, named_zxid, ret_error);
	if (!error)
		unmark_move(dir);
	return error;
}

/* ---- a log that is lost ---- */

#define CONSENT_FILE "log-is-lost"

static bool ends_at_tree(const struct store_state_row *row, zxid_t tree_zxid)
{
	return row->log_ends && row->logged_zxid == tree_zxid;
}

static bool is_needless(const struct store_state_row *row, zxid_t tree_zxid)
{
	return ends_at_tree(row, tree_zxid) ||
	       (row->segment_zxid == 0 && row->logged_zxid == tree_zxid);
}

/* Segments of any generation count, because a start removes those of the others. */
static bool may_have_segments(const struct store_dir *dir)
{
	DIR *stream = disk_open_dir(dir->log);
	bool may_have = !stream && errno != ENOENT;
	struct dirent *entry;

	while (stream && !may_have && (entry = readdir(stream)))
		may_have = fnmatch("log.*.????????????????.db*", entry->d_name, 0) == 0;
	if (stream)
		closedir(stream);
	return may_have;
}

bool store_log_place_is_missing(const struct store_dir *dir, const struct store_state_row *row,
				zxid_t tree_zxid, bool is_standalone)
{
	return !is_standalone && standing_traits(store_state_standing(row)).is_members &&
	       !is_needless(row, tree_zxid) && !may_have_segments(dir);
}

/* What counts for nothing has lost nothing. */
static bool has_data(const struct store_state_row *row)
{
	return !standing_traits(row->standing).is_blank &&
	       !standing_traits(row->standing).is_given_up;
}

int store_log_place_check_loss(const struct store_dir *dir, const struct store_state_row *row,
			       zxid_t tree_zxid, bool is_standalone, struct error *ret_error)
{
	if (disk_exists_in(dir->data, CONSENT_FILE) || (!is_standalone && !has_data(row)))
		return 0;
	if (disk_exists_in(dir->data, STORE_POSITION_FILE))
		return error_set(ret_error, -EBADMSG,
				 "%s is missing: restore it, or correct dataLogDir; if it is "
				 "permanently lost, see dataLogDir in zoo.cfg(5); if the log was "
				 "beside state.db, " STORE_SALVAGE_ADVICE,
				 dir->log, dir->data);
	return error_set(ret_error, -EBADMSG,
			 "%s is missing, with everything that was written after zxid 0x%" PRIx64
			 ": restore it, or correct dataLogDir; if it is permanently lost, create "
			 "an empty file %s/log-is-lost to start without it",
			 dir->log, (uint64_t)tree_zxid, dir->data);
}

static struct store_state_row without_log(const struct store_state_row *stored, zxid_t tree_zxid)
{
	struct store_state_row row = *stored;

	row.base_zxid = tree_zxid;
	row.segment_zxid = 0;
	row.logged_zxid = tree_zxid;
	row.truncate_zxid = STORE_TRUNCATE_NONE;
	row.log_ends = 1;
	return row;
}

/* state.db first: a directory without the segments that it names would be damaged. */
static int begin_anew(struct store_dir *dir, struct store_state_db *state, zxid_t tree_zxid,
		      bool is_copy, struct error *ret_error)
{
	struct store_state_row row = without_log(&state->row, tree_zxid);
	int error;

	if (is_copy && has_data(&row))
		row.standing = ZAB_COPY;
	error = store_state_write(state, &row, ret_error);
	if (!error && dir->lacks_log)
		error = store_dir_make_log(dir, ret_error);
	return error;
}

/* The row changes only in memory. The first commit of state.db stores it, standing included. */
static int await_log(struct store_dir *dir, struct store_state_db *state, zxid_t tree_zxid,
		     struct error *ret_error)
{
	state->row = without_log(&state->row, tree_zxid);
	state->row.standing = ZAB_LOGLESS;
	return dir->lacks_log ? store_dir_make_log(dir, ret_error) : 0;
}

/* Of a log that had more than the tree. */
static int replace_lost(struct store_dir *dir, struct store_state_db *state, zxid_t tree_zxid,
			bool is_standalone, struct error *ret_error)
{
	int error =
		store_log_place_check_loss(dir, &state->row, tree_zxid, is_standalone, ret_error);

	if (!error)
		error = begin_anew(dir, state, tree_zxid, true, ret_error);
	if (!error)
		(void)unlinkat(dir->data_fd, CONSENT_FILE, 0); /* An empty member needs none. */
	return error;
}

/* ---- where the log is ---- */

/* Without any segment beside the data, the likely cause is that dataLogDir was removed. */
bool store_log_place_is_gone(const struct store_dir *dir, uint32_t generation)
{
	zxid_t *first_zxids = NULL;
	struct error why;
	size_t count = 0;
	int error;

	if (!store_dir_is_shared(dir))
		return !disk_exists(dir->log);
	error = store_dir_list_logs(dir, generation, &first_zxids, &count, &why);
	free(first_zxids);
	return !error && count == 0;
}

bool store_log_place_is_elsewhere(const struct store_dir *dir, const struct store_state_row *row,
				  zxid_t tree_zxid)
{
	struct store_dir beside = beside_data(dir);
	char *spare = store_dir_new_log(dir, row->generation, "next");
	bool has_trace = store_dir_has_log(dir, row->generation) || disk_exists(spare) ||
			 store_position_find(dir, row) > row->logged_zxid ||
			 store_position_of_copy(dir, row) != 0;
	bool is_being_moved = has_segment(&beside, row) && !has_segment(dir, row);

	free(spare);
	return is_being_moved || (!has_trace && !ends_at_tree(row, tree_zxid));
}

int store_log_place_look(struct store_dir *dir, const struct store_state_row *row, zxid_t tree_zxid,
			 bool *ret_is_needed, struct error *ret_error)
{
	int error = store_log_place_check_move(dir, row, ret_error);

	if (error)
		return error;
	if (store_log_place_must_move(dir, row)) {
		free(dir->log);
		dir->log = mem_strdup(dir->data);
	}
	*ret_is_needed = row->segment_zxid == 0 ? disk_exists(dir->log) : has_segment(dir, row);
	if (*ret_is_needed || row->segment_zxid == 0 || ends_at_tree(row, tree_zxid))
		return 0;
	return error_set(ret_error, -EBADMSG,
			 "%s lacks the log segment that begins with zxid 0x%" PRIx64, dir->log,
			 (uint64_t)row->segment_zxid);
}

int store_log_place_find(struct store_dir *dir, struct store_state_db *state, zxid_t tree_zxid,
			 bool is_standalone, enum store_log_place *ret_place,
			 struct error *ret_error)
{
	const struct store_state_row *row = &state->row;
	bool is_missing;
	int error = 0;

	*ret_place = STORE_LOG_IN_PLACE;
	if (store_log_place_must_move(dir, row)) {
		*ret_place = STORE_LOG_MOVED;
		if (dir->lacks_log)
			error = store_dir_make_log(dir, ret_error);
		return error ? error : move_log(dir, state, ret_error);
	}
	unmark_move(dir);
	if (!dir->lacks_log && (row->segment_zxid == 0 || has_segment(dir, row)))
		return 0;
	if (is_needless(row, tree_zxid) &&
	    (dir->lacks_log || store_log_place_is_gone(dir, row->generation))) {
		*ret_place = STORE_LOG_NOT_NEEDED;
		return begin_anew(dir, state, tree_zxid, false, ret_error);
	}
	is_missing = store_log_place_is_missing(dir, row, tree_zxid, is_standalone);
	if (is_missing && !disk_exists_in(dir->data, CONSENT_FILE)) {
		*ret_place = STORE_LOG_MISSING;
		return await_log(dir, state, tree_zxid, ret_error);
	}
	if (!is_missing && !dir->lacks_log)
		return 0;
	*ret_place = STORE_LOG_LOST;
	return replace_lost(dir, state, tree_zxid, is_standalone, ret_error);
}
