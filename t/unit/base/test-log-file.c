#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/log.h"
#include "src/base/log_file.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"

static char directory[] = "/tmp/test-log-file-XXXXXX";
static char *name, *before;

/* The file's size; -1: it is not there. */
static off_t size_of(const char *path)
{
	struct stat found;

	return stat(path, &found) == 0 ? found.st_size : -1;
}

static void lines_go_to_the_file_in_the_place_of_stderr(void **state)
{
	off_t size;

	assert_int_equal(log_use_file_too(name, true), 0);
	log_info("test", "a line");
	size = size_of(name);
	assert_true(size > 0);
	assert_int_equal(write(STDERR_FILENO, "assertion", 9), 9);
	assert_int_equal(size_of(name), size + 9);
}

static void a_file_that_was_moved_away_begins_anew(void **state)
{
	off_t size = size_of(name);

	assert_int_equal(rename(name, before), 0);
	log_info("test", "a line");
	assert_true(size_of(name) > 0);
	assert_int_equal(size_of(before), size);
	assert_int_equal(unlink(name), 0);
	log_info("test", "a line");
	assert_true(size_of(name) > 0);
}

static void a_file_that_is_full_is_kept_as_the_one_before(void **state)
{
	assert_int_equal(truncate(name, LOG_FILE_SIZE_MAX), 0);
	log_info("test", "a line");
	assert_int_equal(size_of(before), LOG_FILE_SIZE_MAX);
	assert_in_range(size_of(name), 1, 100);
}

static void what_can_not_be_opened_changes_nothing(void **state)
{
	off_t size = size_of(name);

	assert_int_equal(log_use_file_too("/nonexistent/log", true), -ENOENT);
	log_info("test", "a line");
	assert_true(size_of(name) > size);
}

static int make_directory(void **state)
{
	if (!mkdtemp(directory))
		return -1;
	name = mem_printf("%s/log", directory);
	before = mem_printf("%s/log.1", directory);
	return 0;
}

static int remove_directory(void **state)
{
	int error = unlink(name) < 0 || unlink(before) < 0 || rmdir(directory) < 0 ? -1 : 0;

	free(name);
	free(before);
	return error;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_go_to_the_file_in_the_place_of_stderr),
		cmocka_unit_test(a_file_that_was_moved_away_begins_anew),
		cmocka_unit_test(a_file_that_is_full_is_kept_as_the_one_before),
		cmocka_unit_test(what_can_not_be_opened_changes_nothing),
	};

	return cmocka_run_group_tests(tests, make_directory, remove_directory);
}
