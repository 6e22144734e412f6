#include "t/unit/store/store-fixture.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/store/store_work.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"

static struct rig *new_rig(void)
{
	struct rig *rig = mem_zalloc(sizeof(*rig));
	char *dir = rig_make_dir();

	rig_init(rig, dir);
	free(dir);
	return rig;
}

int store_setup(void **state)
{
	*state = new_rig();
	return 0;
}

int store_teardown(void **state)
{
	struct rig *rig = *state;

	rig_close(rig);
	rig_remove_dir(rig->data_dir);
	if (rig->log_dir)
		rig_remove_dir(rig->log_dir);
	rig_release(rig);
	free(rig);
	return 0;
}

void store_must_open(struct rig *rig)
{
	int error = rig_open(rig);

	if (error)
		fail_msg("%s (%s)", rig->why.text, strerror(-error));
	assert_string_equal(rig->wrong, "");
}

void store_must_refuse(struct rig *rig, int error, const char *about)
{
	assert_int_equal(rig_open(rig), error);
	if (!strstr(rig->why.text, about))
		fail_msg("'%s' does not say '%s'", rig->why.text, about);
}

void store_must_come_back(struct rig *rig)
{
	struct rig_history history = rig->now;

	rig_close(rig);
	store_must_open(rig);
	assert_true(rig_has_loaded(rig, &history));
}

char *store_file(const struct rig *rig, const char *name)
{
	return mem_printf("%s/zkfs-1/%s", rig->data_dir, name);
}

unsigned store_count_files(const char *dir, const char *prefix, const char *suffix)
{
	DIR *stream = opendir(dir);
	struct dirent *entry;
	unsigned count = 0;

	assert_non_null(stream);
	while ((entry = readdir(stream))) {
		size_t size = strlen(entry->d_name);

		count += strncmp(entry->d_name, prefix, strlen(prefix)) == 0 &&
			 size > strlen(suffix) &&
			 strcmp(entry->d_name + size - strlen(suffix), suffix) == 0;
	}
	closedir(stream);
	return count;
}

unsigned store_count_segments(const struct rig *rig)
{
	char *dir = store_file(rig, "");
	unsigned count = store_count_files(dir, "log.1.0", ".db");

	free(dir);
	return count;
}

int64_t store_query(const struct rig *rig, const char *name, const char *sql)
{
	char *path = store_file(rig, name);
	sqlite3 *sqlite;
	sqlite3_stmt *statement;
	int64_t number;

	assert_int_equal(sqlite3_open_v2(path, &sqlite, SQLITE_OPEN_READWRITE, NULL), SQLITE_OK);
	assert_int_equal(sqlite3_prepare_v2(sqlite, sql, -1, &statement, NULL), SQLITE_OK);
	assert_in_range(sqlite3_step(statement), SQLITE_ROW, SQLITE_DONE);
	number = sqlite3_column_int64(statement, 0);
	assert_int_equal(sqlite3_finalize(statement), SQLITE_OK);
	assert_int_equal(sqlite3_close(sqlite), SQLITE_OK);
	free(path);
	return number;
}

void store_must_load(struct rig *rig, const struct store_loader *loader, void *data)
{
	const struct store_options options = {.data_dir = rig->data_dir, .myid = rig->myid};
	struct store *store;

	rig_close(rig);
	assert_int_equal(store_open(&options, &(struct store_events){0}, NULL, &store, &rig->why),
			 0);
	assert_int_equal(store_load(store, loader, data, &rig->why), 0);
	store_close(store);
}

void store_make_some(struct rig *rig)
{
	rig->segment_size = 4000;
	store_must_open(rig);
	for (unsigned i = 0; i < 12; i++) {
		rig_append(rig, i % 5 + 1);
		rig_work(rig);
		if (i == 6)
			rig_set_epochs(rig);
		if (i % 5 == 4)
			rig_write_tree(rig, rig->now.durable - 2);
	}
	rig_work(rig);
}

void store_make_three_segments(struct rig *rig, unsigned tree)
{
	store_must_open(rig);
	rig->store->shared.keeps_log = true;
	rig_set_epochs(rig);
	rig_set_epochs(rig);
	for (unsigned n = 1; n <= 30; n++) {
		if (n % 10 == 1)
			store_end_segment(&rig->store->log_worker);
		rig_append(rig, 1);
		while (store_step(rig->store, STORE_LOG_WORKER))
			continue;
	}
	store_poll(rig->store);
	rig_write_tree(rig, tree);
	rig_work(rig);
}

struct store_name store_segment_of(unsigned n)
{
	struct store_name name;

	(void)snprintf(name.text, sizeof(name.text), "log.1.%016" PRIx64 ".db",
		       (uint64_t)rig_zxid(n - (n - 1) % 10));
	return name;
}

void store_edit_log_row(const struct rig *rig, unsigned n, const char *sql)
{
	char *whole = mem_printf("%s where first_zxid = %" PRId64, sql, rig_zxid(n));

	(void)store_query(rig, store_segment_of(n).text, whole);
	free(whole);
}

void store_flip_bits(const struct rig *rig, const char *name, size_t offset, uint8_t bits)
{
	char *path = store_file(rig, name);
	int fd = open(path, O_RDWR | O_CLOEXEC);
	uint8_t byte;

	assert_int_equal(pread(fd, &byte, 1, (off_t)offset), 1);
	byte ^= bits;
	assert_int_equal(pwrite(fd, &byte, 1, (off_t)offset), 1);
	assert_int_equal(close(fd), 0);
	free(path);
}

void store_remove_database(const struct rig *rig, const char *name)
{
	char *path = store_file(rig, name);
	struct error why;

	assert_int_equal(store_dir_remove(&(struct store_dir){0}, path, &why), 0);
	free(path);
}

void store_lose_position(const struct rig *rig)
{
	char *path = store_file(rig, "last-logged");

	assert_int_equal(remove(path), 0);
	free(path);
}
