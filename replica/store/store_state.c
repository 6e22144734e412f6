/*
 * The table state has one row:
 *
 *	myid ... truncate_zxid	struct store_state_row
 *	checksum		CRC-32 of these
 *	standing, log_ends	its next fields
 *	added_to		the checksum of the row that these and the marks are about
 *	marks			its last field
 *	added_checksum		CRC-32 of the four before
 *
 * The last five were added later. A zkfsd that doesn't know them leaves them as
 * they are when it writes the rest, so added_to tells that the row has changed
 * since: what it is by now has to be found out anew.
 */
#include "replica/store/store_state.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/sqlite/store_carve.h"
#include "replica/sqlite/store_resync.h"
#include "replica/sqlite/store_wal.h"
#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/mem.h"

/* A column that is added to a table needs a default; no row is left with it. */
#define STANDING       "standing integer not null default -1"
#define LOG_ENDS       "log_ends integer not null default 0"
#define ADDED_TO       "added_to integer not null default 0"
#define MARKS          "marks blob not null default x''"
#define ADDED_CHECKSUM "added_checksum integer not null default 0"

#define ADD_COLUMNS                                                                                \
	"alter table state add column " STANDING "; "                                              \
	"alter table state add column " LOG_ENDS "; "                                              \
	"alter table state add column " ADDED_TO "; "                                              \
	"alter table state add column " MARKS "; "                                                 \
	"alter table state add column " ADDED_CHECKSUM

#define SCHEMA                                                                                     \
	"create table state ("                                                                     \
	"id integer primary key check (id = 1), "                                                  \
	"myid integer not null, "                                                                  \
	"accepted_epoch integer not null, "                                                        \
	"current_epoch integer not null, "                                                         \
	"generation integer not null, "                                                            \
	"base_zxid integer not null, "                                                             \
	"segment_zxid integer not null, "                                                          \
	"logged_zxid integer not null, "                                                           \
	"truncate_zxid integer not null, "                                                         \
	"checksum integer not null, " STANDING ", " LOG_ENDS ", " ADDED_TO ", " MARKS              \
	", " ADDED_CHECKSUM ")"

#define FIRST_COLUMNS                                                                              \
	"myid, accepted_epoch, current_epoch, generation, base_zxid, segment_zxid, logged_zxid, "  \
	"truncate_zxid, checksum"
#define COLUMNS FIRST_COLUMNS ", standing, log_ends, added_to, added_checksum, marks"

enum {
	PAGE_SIZE = 4096,
	SCHEMA_SIZE_MAX = 4096,
	/* By their place in COLUMNS. */
	CHECKSUM = 8,
	STANDING_AT,
	LOG_ENDS_AT,
	ADDED_TO_AT,
	ADDED_CHECKSUM_AT,
	/* What follows the numbers. */
	MARKS_AT,
	NUMBER_COUNT = MARKS_AT,
};

static uint32_t checksum_of(const int64_t *values, size_t count)
{
	uint32_t crc = 0;

	for (size_t i = 0; i < count; i++)
		crc = store_crc_number(crc, values[i]);
	return crc;
}

static uint32_t added_checksum_of(const int64_t *values, const struct store_marks *marks)
{
	return store_crc_bytes(checksum_of(values + STANDING_AT, ADDED_CHECKSUM_AT - STANDING_AT),
			       bytes_of(marks->bytes, marks->size));
}

static void get_values(const struct store_state_row *row, int64_t values[NUMBER_COUNT])
{
	const int64_t first[CHECKSUM] = {
		row->myid,      row->accepted_epoch, row->current_epoch, row->generation,
		row->base_zxid, row->segment_zxid,   row->logged_zxid,   row->truncate_zxid,
	};

	memcpy(values, first, sizeof(first));
	values[CHECKSUM] = checksum_of(values, CHECKSUM);
	values[STANDING_AT] = row->standing;
	values[LOG_ENDS_AT] = row->log_ends;
	values[ADDED_TO_AT] = values[CHECKSUM];
	values[ADDED_CHECKSUM_AT] = added_checksum_of(values, &row->marks);
}

static void set_row(struct store_state_row *row, const int64_t values[NUMBER_COUNT],
		    const struct store_marks *marks)
{
	*row = (struct store_state_row){
		.myid = values[0],
		.accepted_epoch = values[1],
		.current_epoch = values[2],
		.generation = (uint32_t)values[3],
		.base_zxid = values[4],
		.segment_zxid = values[5],
		.logged_zxid = values[6],
		.truncate_zxid = values[7],
		.standing = values[STANDING_AT],
		.log_ends = values[LOG_ENDS_AT],
	};
	if (values[ADDED_TO_AT] == values[CHECKSUM]) {
		row->marks = *marks;
		return;
	}
	row->standing = STORE_STANDING_UNKNOWN;
	/*
	 * What every process does to a log tells, too: it notes where that ends when it starts and
	 * when it is closed, and the first zxid of a segment before it goes on in one. Only the
	 * log that came with another's tree goes on in the segment that it has.
	 */
	row->log_ends = row->generation == 1 && row->logged_zxid >= row->segment_zxid;
}

static int prepare_update(struct store_state_db *state, struct error *ret_error)
{
	return store_db_prepare(&state->db,
				"update state set (" COLUMNS
				") = (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) where id = 1",
				&state->update, ret_error);
}

static int update(struct store_state_db *state, const struct store_state_row *row,
		  struct error *ret_error)
{
	int64_t values[NUMBER_COUNT];

	get_values(row, values);
	/* Binding a number to a parameter that is there can't fail. */
	for (int i = 0; i < NUMBER_COUNT; i++)
		(void)sqlite3_bind_int64(state->update, i + 1, values[i]);
	store_bind_bytes(state->update, MARKS_AT + 1, bytes_of(row->marks.bytes, row->marks.size));
	return store_db_step(&state->db, state->update, ret_error);
}

static int format_of(const struct store_state_row *row)
{
	return row->is_closed ? STORE_CLOSED_FORMAT : STORE_FORMAT;
}

int store_state_set_closed(struct store_state_db *state, bool is_closed, struct error *ret_error)
{
	char *pragma;
	int error;

	state->row.is_closed = is_closed;
	state->db.format = format_of(&state->row);
	pragma = mem_printf("pragma user_version = %d", state->db.format);
	error = store_db_run(&state->db, pragma, ret_error);
	free(pragma);
	return error ? error : store_state_checkpoint(state, ret_error);
}

int store_state_commit(struct store_state_db *state, const struct store_state_row *row,
		       struct error *ret_error)
{
	int error = update(state, row, ret_error);

	if (error)
		return error;
	state->row = *row;
	state->row.is_closed = state->db.format == STORE_CLOSED_FORMAT;
	return 0;
}

/*
 * The WAL is emptied, because damage to its later frames would bring an earlier row back. If a
 * reader prevents that, it can wait.
 */
int store_state_checkpoint(struct store_state_db *state, struct error *ret_error)
{
	bool is_empty;

	return store_db_try_to_empty_wal(&state->db, &is_empty, ret_error);
}

int store_state_write(struct store_state_db *state, const struct store_state_row *row,
		      struct error *ret_error)
{
	int error = store_state_commit(state, row, ret_error);

	return error ? error : store_state_checkpoint(state, ret_error);
}

static char *write_schema(const struct store_state_row *row)
{
	int64_t values[NUMBER_COUNT];
	struct buf sql;

	get_values(row, values);
	buf_init(&sql, SCHEMA_SIZE_MAX);
	buf_printf(&sql, "%s; insert into state (id, " COLUMNS ") values (1", SCHEMA);
	for (size_t i = 0; i < NUMBER_COUNT; i++)
		buf_printf(&sql, ", %" PRId64, values[i]);
	buf_append_text(&sql, ", x'");
	for (size_t i = 0; i < row->marks.size; i++)
		buf_printf(&sql, "%02x", row->marks.bytes[i]);
	buf_append(&sql, "')", sizeof("')"));
	ASSERT(!sql.error);
	return (char *)sql.data;
}

int store_state_make(const struct store_dir *dir, const struct store_state_row *row,
		     struct error *ret_error)
{
	char *made = store_dir_new_state(dir);
	char *path = store_dir_state(dir);
	char *schema = write_schema(row);
	const struct store_db_layout layout = {.format = format_of(row), .page_size = PAGE_SIZE};
	int error;

	error = store_db_make_as(dir->vfs, made, &layout, schema, ret_error);
	if (!error)
		error = store_db_rename(made, path, dir->data_fd, ret_error);
	free(schema);
	free(made);
	free(path);
	return error;
}

static int check_values(const struct store_db *db, const int64_t values[NUMBER_COUNT],
			const struct store_marks *marks, struct error *ret_error)
{
	if (values[CHECKSUM] != checksum_of(values, CHECKSUM) ||
	    values[ADDED_CHECKSUM_AT] != added_checksum_of(values, marks))
		return store_db_damaged(db, ret_error, "the row's checksum is wrong");
	if (values[STANDING_AT] != STORE_STANDING_UNKNOWN &&
	    !standing_is_valid(values[STANDING_AT]))
		return error_set(ret_error, -ENOTSUP,
				 "%s has the standing %" PRId64 ", which this zkfsd doesn't "
				 "know: it was written by a newer one",
				 db->path, values[STANDING_AT]);
	return 0;
}

/* More than there can be is cut, and then the checksum is wrong. */
static void read_marks(sqlite3_stmt *statement, struct store_marks *ret_marks)
{
	struct bytes stored = store_column_bytes(statement, MARKS_AT);

	*ret_marks = (struct store_marks){.size = bytes_size(stored)};
	if (ret_marks->size > STORE_MARKS_SIZE_MAX)
		ret_marks->size = STORE_MARKS_SIZE_MAX;
	if (ret_marks->size > 0)
		memcpy(ret_marks->bytes, stored.data, ret_marks->size);
}

static int read_row(struct store_db *db, const char *sql, struct store_state_row *ret_row,
		    struct error *ret_error)
{
	struct store_marks marks;
	int64_t values[NUMBER_COUNT];
	sqlite3_stmt *statement;
	int error;

	error = store_db_prepare(db, sql, &statement, ret_error);
	if (error)
		return error;
	switch (sqlite3_step(statement)) {
	case SQLITE_ROW:
		for (int i = 0; i < NUMBER_COUNT; i++)
			values[i] = sqlite3_column_int64(statement, i);
		read_marks(statement, &marks);
		error = check_values(db, values, &marks, ret_error);
		if (error)
			break;
		set_row(ret_row, values, &marks);
		ret_row->is_closed = db->format == STORE_CLOSED_FORMAT;
		break;
	case SQLITE_DONE:
		error = store_db_damaged(db, ret_error, "its row is missing");
		break;
	default:
		error = store_db_refuse(db, ret_error);
	}
	(void)sqlite3_finalize(statement);
	return error;
}

static int count_added_columns(struct store_db *db, int64_t *ret_count, struct error *ret_error)
{
	return store_db_query_number(db,
				     "select count(*) from pragma_table_info('state') "
				     "where name in ('standing', 'log_ends')",
				     ret_count, ret_error);
}

static uint32_t checksum_of_defaults(void)
{
	const int64_t defaults[NUMBER_COUNT] = {[STANDING_AT] = STORE_STANDING_UNKNOWN};
	const struct store_marks none = {0};

	return added_checksum_of(defaults, &none);
}

/*
 * One transaction: a crash leaves the table as it was, or as it is to be. The WAL
 * is emptied before it for the reason that store_state_open has.
 */
static int add_columns(struct store_state_db *state, struct error *ret_error)
{
	int64_t count;
	char *add;
	int error;

	error = count_added_columns(&state->db, &count, ret_error);
	if (error || count > 0)
		return error;
	error = store_db_checkpoint(&state->db, SQLITE_CHECKPOINT_TRUNCATE, ret_error);
	if (error)
		return error;
	add = mem_printf("begin immediate; " ADD_COLUMNS
			 "; update state set added_checksum = %" PRIu32 "; commit",
			 checksum_of_defaults());
	error = store_db_run(&state->db, add, ret_error);
	free(add);
	return error;
}

/* Earlier releases made the table STRICT, which SQLite before 3.37 can't read. */
static int drop_strict(struct store_state_db *state, struct error *ret_error)
{
	int64_t count;
	int error = store_db_query_number(
		&state->db, "select count(*) from sqlite_schema where sql like '%) strict'", &count,
		ret_error);

	if (error || count == 0)
		return error;
	error = store_db_run(&state->db,
			     "begin immediate; alter table state rename to old; " SCHEMA "; "
			     "insert into state (id, " COLUMNS ") select id, " COLUMNS " from old; "
			     "drop table old; commit",
			     ret_error);
	return error ? error
		     : store_db_checkpoint(&state->db, SQLITE_CHECKPOINT_TRUNCATE, ret_error);
}

/*
 * What a torn commit left in the WAL must not be taken for one of ours later,
 * so the WAL is emptied before the first.
 */
int store_state_open(struct store_state_db *state, const struct store_dir *dir,
		     struct error *ret_error)
{
	char *path = store_dir_state(dir);
	int error;

	*state = (struct store_state_db){0};
	error = store_wal_check(path, ret_error);
	if (!error)
		error = store_resync(dir->vfs, path, true, ret_error);
	if (!error)
		error = store_db_open(&state->db, dir->vfs, path, ret_error);
	if (!error)
		error = store_db_check(&state->db, ret_error);
	if (!error)
		error = add_columns(state, ret_error);
	if (!error)
		error = read_row(&state->db, "select " COLUMNS " from state where id = 1",
				 &state->row, ret_error);
	if (!error)
		error = store_db_checkpoint(&state->db, SQLITE_CHECKPOINT_TRUNCATE, ret_error);
	if (!error)
		error = drop_strict(state, ret_error);
	if (!error)
		error = prepare_update(state, ret_error);
	if (error)
		store_state_close(state);
	free(path);
	return error;
}

/*
 * The old WAL may have the only copy of a promise, so it is removed after the rename. If a crash
 * comes in between, SQLite applies it to the new file, with the same result as for the old one.
 */
int store_state_replace(struct store_state_db *state, const struct store_dir *dir,
			struct error *ret_error)
{
	const struct store_state_row row = state->row;
	char *path = store_dir_state(dir);
	int error;

	store_state_close(state);
	error = store_state_make(dir, &row, ret_error);
	if (!error)
		error = store_dir_remove_beside(dir, path, ret_error);
	if (!error && fsync(dir->data_fd) != 0)
		error = error_of_file(ret_error, dir->data);
	free(path);
	return error ? error : store_state_open(state, dir, ret_error);
}

int store_state_read_from(struct store_db *db, struct store_state_row *ret_row,
			  struct error *ret_error)
{
	char *with_defaults = mem_printf("select " FIRST_COLUMNS ", %d, 0, 0, %" PRIu32
					 ", x'' from state where id = 1",
					 STORE_STANDING_UNKNOWN, checksum_of_defaults());
	int64_t count;
	int error = count_added_columns(db, &count, ret_error);

	if (!error)
		error = read_row(db,
				 count > 0 ? "select " COLUMNS " from state where id = 1"
					   : with_defaults,
				 ret_row, ret_error);
	free(with_defaults);
	return error;
}

int store_state_read(const struct store_dir *dir, struct store_state_row *ret_row,
		     struct error *ret_error)
{
	char *path = store_dir_state(dir);
	struct store_db db;
	int error = store_db_open_read_only(&db, path, ret_error);

	if (!error)
		error = store_state_read_from(&db, ret_row, ret_error);
	store_db_close(&db);
	free(path);
	return error;
}

struct search {
	struct store_state_row *row;
	bool is_found;
};

/* The table has the ID before the numbers, and the marks before the last one. */
static void take_carved_row(const struct store_carved_row *carved, void *data)
{
	const struct bytes stored = carved->values[NUMBER_COUNT].bytes;
	struct store_marks marks = {0};
	struct search *search = data;
	int64_t values[NUMBER_COUNT];

	for (size_t i = 0; i < NUMBER_COUNT; i++)
		values[i] = carved->values[i < ADDED_CHECKSUM_AT ? i + 1 : i + 2].number;
	if (values[CHECKSUM] != checksum_of(values, CHECKSUM))
		return;
	if (stored.size > 0 && stored.size <= STORE_MARKS_SIZE_MAX) {
		marks.size = bytes_size(stored);
		memcpy(marks.bytes, stored.data, marks.size);
	}
	if (values[ADDED_CHECKSUM_AT] != added_checksum_of(values, &marks))
		values[ADDED_TO_AT] = -1;
	set_row(search->row, values, &marks);
	search->is_found = true;
}

int store_state_salvage(const struct store_dir *dir, struct store_state_row *row,
			bool *ret_is_found, struct error *ret_error)
{
	char *path = store_dir_state(dir);
	struct search search = {.row = row};
	struct store_carving carving;
	int error = store_carve_read(&carving, path, PAGE_SIZE, ret_error);

	if (!error)
		store_carve_rows(&carving, carving.committed_count, take_carved_row, &search);
	*ret_is_found = search.is_found;
	store_carve_release(&carving);
	free(path);
	return error;
}

void store_state_close(struct store_state_db *state)
{
	(void)sqlite3_finalize(state->update);
	if (state->db.sqlite)
		store_db_close(&state->db);
	*state = (struct store_state_db){0};
}

int64_t store_state_standing(const struct store_state_row *row)
{
	if (row->standing == STORE_STANDING_UNKNOWN && row->myid != STORE_MYID_NONE &&
	    row->current_epoch > 0)
		return ZAB_MEMBER;
	return row->standing;
}

int store_state_check_myid(const struct store_dir *dir, const struct store_state_row *row,
			   int64_t myid, struct error *ret_error)
{
	if (myid == STORE_MYID_NONE || myid == row->myid || row->myid == STORE_MYID_NONE)
		return 0;
	return error_set(ret_error, -EINVAL, "%s belongs to the server with myid %lld, not %lld",
			 dir->data, (long long)row->myid, (long long)myid);
}
