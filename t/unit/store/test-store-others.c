/* Another process at the store's databases, which does what SQLite lets it do. */
#include <errno.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "replica/sqlite/store_db.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

/* ---- the other process ---- */

struct other {
	pid_t pid;
	FILE *to;
	FILE *from;
};

/* The lock that SQLite holds for the whole of a checkpoint. */
static int lock_checkpoint(sqlite3 *sqlite, int action)
{
	sqlite3_file *file;
	int code = sqlite3_file_control(sqlite, "main", SQLITE_FCNTL_FILE_POINTER, &file);

	return code ? code : file->pMethods->xShmLock(file, 1, 1, action | SQLITE_SHM_EXCLUSIVE);
}

/* A line is a command or a statement, which stays at its first row. The answer: SQLite's code. */
static int obey(const char *line)
{
	static sqlite3 *sqlite;
	static sqlite3_stmt *statement;
	int code;

	if (strncmp(line, "open ", 5) == 0)
		return sqlite3_open_v2(line + 5, &sqlite, SQLITE_OPEN_READWRITE, NULL);
	if (strcmp(line, "checkpoint") == 0)
		return sqlite3_wal_checkpoint_v2(sqlite, NULL, SQLITE_CHECKPOINT_PASSIVE, NULL,
						 NULL);
	if (strcmp(line, "begin checkpoint") == 0)
		return lock_checkpoint(sqlite, SQLITE_SHM_LOCK);
	if (strcmp(line, "end checkpoint") == 0)
		return lock_checkpoint(sqlite, SQLITE_SHM_UNLOCK);
	(void)sqlite3_finalize(statement); /* it repeats what was answered */
	code = sqlite3_prepare_v2(sqlite, line, -1, &statement, NULL);
	return code == SQLITE_OK ? sqlite3_step(statement) : code;
}

static void serve(FILE *from, FILE *to)
{
	char line[512];

	while (fgets(line, sizeof(line), from)) {
		line[strcspn(line, "\n")] = '\0';
		fprintf(to, "%d\n", obey(line));
		fflush(to);
	}
	_exit(0);
}

/* Before this process opens anything: SQLite's locks are a process's, and its notes of them are
 * inherited. */
static struct other begin_other(void)
{
	struct other other;
	int to[2], from[2];

	assert_int_equal(pipe(to), 0);
	assert_int_equal(pipe(from), 0);
	other.pid = fork();
	assert_true(other.pid >= 0);
	if (other.pid == 0) {
		close(to[1]);
		close(from[0]);
		serve(fdopen(to[0], "r"), fdopen(from[1], "w"));
	}
	close(to[0]);
	close(from[1]);
	other.to = fdopen(to[1], "w");
	other.from = fdopen(from[0], "r");
	return other;
}

static int tell(struct other *other, const char *line)
{
	int code;

	fprintf(other->to, "%s\n", line);
	fflush(other->to);
	assert_int_equal(fscanf(other->from, "%d", &code), 1);
	return code;
}

static void must_open(struct other *other, const struct rig *rig, const char *name)
{
	char *path = store_file(rig, name);
	char *line = mem_printf("open %s", path);

	assert_int_equal(tell(other, line), SQLITE_OK);
	free(line);
	free(path);
}

static void must_open_log(struct other *other, const struct rig *rig)
{
	char *name = mem_printf("log.1.%016" PRIx64 ".db", (uint64_t)rig_zxid(1));

	must_open(other, rig, name);
	free(name);
}

static void end_other(struct other *other)
{
	int status;

	fclose(other->to);
	fclose(other->from);
	assert_int_equal(waitpid(other->pid, &status, 0), other->pid);
	assert_int_equal(status, 0);
}

/* ---- the tests ---- */

static void test_who_has_written_keeps_others_from_it(void **state)
{
	static const char *const names[] = {"state.db", "tree.1.db"};
	struct rig *rig = *state;
	struct other other = begin_other();

	store_must_open(rig);
	rig_append(rig, 3);
	rig_work(rig);
	rig_write_tree(rig, rig->now.durable);
	rig_work(rig);
	for (size_t i = 0; i < 3; i++) {
		if (i < 2)
			must_open(&other, rig, names[i]);
		else
			must_open_log(&other, rig);
		assert_int_equal(tell(&other, "select * from sqlite_schema"), SQLITE_ROW);
		assert_int_equal(tell(&other, "begin immediate"), SQLITE_BUSY);
		assert_int_equal(tell(&other, "checkpoint"), SQLITE_BUSY);
		assert_int_equal(tell(&other, "pragma wal_checkpoint(truncate)"), SQLITE_ROW);
		rig_append(rig, 1);
		rig_work(rig);
	}
	store_must_come_back(rig);
	end_other(&other);
}

/* The write could reset the WAL that the other program is copying. */
static void test_no_write_begins_during_the_checkpoint_of_another(void **state)
{
	static const atomic_bool is_hurried = true;
	struct rig *rig = *state;
	struct other other = begin_other();
	char *path = store_file(rig, "tree.1.db");
	struct store_db db;

	store_must_open(rig);
	rig_close(rig);
	must_open(&other, rig, "tree.1.db");
	assert_int_equal(tell(&other, "select * from tree where 0"), SQLITE_DONE);
	assert_int_equal(tell(&other, "begin checkpoint"), SQLITE_OK);
	assert_int_equal(store_db_open(&db, NULL, path, &rig->why), 0);
	db.is_hurried = &is_hurried;
	assert_int_equal(store_db_begin_writing(&db, &rig->why), -EAGAIN);
	assert_int_equal(tell(&other, "end checkpoint"), SQLITE_OK);
	assert_int_equal(store_db_begin_writing(&db, &rig->why), 0);
	store_db_close(&db);
	assert_int_equal(tell(&other, "checkpoint"), SQLITE_OK);
	end_other(&other);
	free(path);
}

static void test_a_reader_of_the_state_is_not_waited_for(void **state)
{
	struct rig *rig = *state;
	struct other other = begin_other();

	store_must_open(rig);
	rig_append(rig, 3);
	rig_set_epochs(rig);
	rig_work(rig);
	must_open(&other, rig, "state.db");
	assert_int_equal(tell(&other, "select * from state"), SQLITE_ROW);
	for (unsigned i = 0; i < 3; i++) {
		rig_append(rig, 1);
		rig_set_epochs(rig);
		rig_work(rig);
		store_must_come_back(rig);
	}
	end_other(&other);
	store_must_come_back(rig);
}

/* Their locks are on another wal-index than those of who opens it by its new name. */
static void test_the_wal_that_others_opened_before_it_had_a_name_is_not_used(void **state)
{
	struct rig *rig = *state;
	struct other other = begin_other();
	unsigned count;

	rig->segment_size = 4000;
	store_must_open(rig);
	rig_append(rig, 1);
	rig_work(rig);
	must_open(&other, rig, "log.1.next.db");
	assert_int_equal(tell(&other, "select * from sqlite_schema"), SQLITE_ROW);
	count = store_count_segments(rig);
	while (store_count_segments(rig) == count) {
		rig_append(rig, 1);
		rig_work(rig);
	}
	assert_int_equal(tell(&other, "pragma wal_checkpoint(truncate)"), SQLITE_ROW);
	rig_append(rig, 1);
	rig_work(rig);
	store_must_come_back(rig);
	end_other(&other);
}

static void test_a_log_is_cut_while_others_read_it(void **state)
{
	struct rig *rig = *state;
	struct other other = begin_other();

	store_must_open(rig);
	rig_append(rig, 9);
	rig_work(rig);
	must_open_log(&other, rig);
	assert_int_equal(tell(&other, "select * from log"), SQLITE_ROW);
	rig_truncate(rig, 4);
	rig_work(rig);
	rig_append(rig, 3);
	rig_work(rig);
	store_must_come_back(rig);
	end_other(&other);
	store_must_come_back(rig);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, store_setup, store_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_who_has_written_keeps_others_from_it),
		TEST(test_no_write_begins_during_the_checkpoint_of_another),
		TEST(test_a_reader_of_the_state_is_not_waited_for),
		TEST(test_the_wal_that_others_opened_before_it_had_a_name_is_not_used),
		TEST(test_a_log_is_cut_while_others_read_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
