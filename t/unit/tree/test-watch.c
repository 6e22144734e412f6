#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "replica/tree/watch.h"
#include "t/unit/lib/cmocka.h"

enum { WATCHER_COUNT = 3 };

struct fixture {
	struct watches watches;
	struct watcher watchers[WATCHER_COUNT];
	char told[64]; /* the watchers' numbers, in the order in which they were told */
};

static int setup(void **state)
{
	struct fixture *fixture = test_calloc(1, sizeof(*fixture));

	watches_init(&fixture->watches);
	for (int at = 0; at < WATCHER_COUNT; at++)
		watcher_init(&fixture->watchers[at]);
	*state = fixture;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *fixture = *state;

	for (int at = 0; at < WATCHER_COUNT; at++)
		watcher_release(&fixture->watches, &fixture->watchers[at]);
	watches_check(&fixture->watches);
	watches_release(&fixture->watches);
	test_free(fixture);
	return 0;
}

static void add(struct fixture *fixture, int watcher, enum watch_table_id table, const char *path,
		unsigned modes)
{
	watch_add(&fixture->watches, table, bytes_of_text(path), &fixture->watchers[watcher],
		  modes);
	watches_check(&fixture->watches);
}

static void tell(void *data, struct watcher *watcher)
{
	struct fixture *fixture = data;
	char number[2] = {(char)('0' + (watcher - fixture->watchers)), '\0'};

	strcat(fixture->told, number);
}

/* The watchers that are told of one change, "02" for the first and the third. */
static const char *trigger(struct fixture *fixture, enum watch_table_id table, const char *path)
{
	fixture->told[0] = '\0';
	watch_begin(&fixture->watches);
	watch_trigger(&fixture->watches, table, bytes_of_text(path), tell, fixture);
	watches_check(&fixture->watches);
	return fixture->told;
}

static void test_standard_fires_once(void **state)
{
	struct fixture *fixture = *state;

	add(fixture, 0, WATCH_DATA, "/a", WATCH_STANDARD);
	add(fixture, 0, WATCH_DATA, "/a", WATCH_STANDARD);
	assert_int_equal(watches_count(&fixture->watches), 1);
	assert_string_equal(trigger(fixture, WATCH_CHILD, "/a"), "");
	assert_string_equal(trigger(fixture, WATCH_DATA, "/a/b"), "");
	assert_string_equal(trigger(fixture, WATCH_DATA, "/a"), "0");
	assert_string_equal(trigger(fixture, WATCH_DATA, "/a"), "");
	assert_int_equal(fixture->watches.tables[WATCH_DATA].paths.count, 0);
}

static void test_persistent_stays_and_outlives_standard(void **state)
{
	struct fixture *fixture = *state;

	add(fixture, 0, WATCH_DATA, "/a", WATCH_PERSISTENT);
	add(fixture, 0, WATCH_DATA, "/a", WATCH_STANDARD);
	assert_string_equal(trigger(fixture, WATCH_DATA, "/a"), "0");
	assert_int_equal(watch_modes(&fixture->watches, WATCH_DATA, bytes_of_text("/a"),
				     &fixture->watchers[0]),
			 WATCH_PERSISTENT);
	assert_string_equal(trigger(fixture, WATCH_DATA, "/a"), "0");
}

static void test_recursive_sees_what_is_below(void **state)
{
	struct fixture *fixture = *state;

	add(fixture, 0, WATCH_DATA, "/a", WATCH_RECURSIVE);
	add(fixture, 1, WATCH_DATA, "/", WATCH_RECURSIVE);
	assert_string_equal(trigger(fixture, WATCH_DATA, "/a/b/c"), "10");
	assert_string_equal(trigger(fixture, WATCH_DATA, "/ab"), "1");
	assert_string_equal(trigger(fixture, WATCH_DATA, "/"), "1");
	assert_string_equal(trigger(fixture, WATCH_CHILD, "/a"), "");
}

static void test_once_a_trigger_however_many_match(void **state)
{
	struct fixture *fixture = *state;

	add(fixture, 0, WATCH_DATA, "/", WATCH_RECURSIVE);
	add(fixture, 0, WATCH_DATA, "/a", WATCH_RECURSIVE | WATCH_PERSISTENT | WATCH_STANDARD);
	assert_string_equal(trigger(fixture, WATCH_DATA, "/a"), "0");
	assert_string_equal(trigger(fixture, WATCH_DATA, "/a/b"), "0");
}

/* NodeDeleted goes to both tables; who got it from the first isn't told again. */
static void test_second_table_passes_over_the_told(void **state)
{
	struct fixture *fixture = *state;

	add(fixture, 0, WATCH_DATA, "/a", WATCH_STANDARD);
	add(fixture, 0, WATCH_CHILD, "/a", WATCH_STANDARD);
	add(fixture, 1, WATCH_CHILD, "/a", WATCH_STANDARD);
	fixture->told[0] = '\0';
	watch_begin(&fixture->watches);
	watch_trigger(&fixture->watches, WATCH_DATA, bytes_of_text("/a"), tell, fixture);
	watch_trigger(&fixture->watches, WATCH_CHILD, bytes_of_text("/a"), tell, fixture);
	assert_string_equal(fixture->told, "01");
	assert_int_equal(watches_count(&fixture->watches), 0);
}

static void test_remove_takes_modes_of_one_watcher(void **state)
{
	struct fixture *fixture = *state;
	struct bytes path = bytes_of_text("/a");

	add(fixture, 0, WATCH_DATA, "/a", WATCH_STANDARD | WATCH_RECURSIVE);
	add(fixture, 1, WATCH_DATA, "/a", WATCH_STANDARD);
	assert_int_equal(watch_remove(&fixture->watches, WATCH_DATA, path, &fixture->watchers[0],
				      WATCH_STANDARD | WATCH_PERSISTENT),
			 WATCH_STANDARD);
	assert_int_equal(watch_remove(&fixture->watches, WATCH_DATA, path, &fixture->watchers[2],
				      WATCH_STANDARD),
			 0);
	assert_int_equal(watch_remove(&fixture->watches, WATCH_DATA, BYTES_NULL,
				      &fixture->watchers[0], WATCH_STANDARD),
			 0);
	watches_check(&fixture->watches);
	assert_string_equal(trigger(fixture, WATCH_DATA, "/a"), "01");
	assert_string_equal(trigger(fixture, WATCH_DATA, "/a"), "0");
}

static void test_null_and_relative_paths_are_taken(void **state)
{
	struct fixture *fixture = *state;

	add(fixture, 0, WATCH_DATA, "", WATCH_RECURSIVE);
	add(fixture, 0, WATCH_DATA, "relative", WATCH_RECURSIVE);
	watch_add(&fixture->watches, WATCH_DATA, BYTES_NULL, &fixture->watchers[0],
		  WATCH_PERSISTENT);
	assert_string_equal(trigger(fixture, WATCH_DATA, "/relative"), "");
}

static void count_visit(void *data, struct bytes path, const struct watcher *watcher, bool is_first)
{
	(*(int *)data)++;
}

static void test_thousands_of_watches_on_one_path_and_by_one_watcher(void **state)
{
	enum { MANY = 20000 };
	struct fixture *fixture = *state;
	struct watcher *many = test_calloc(MANY, sizeof(*many));
	char path[32];
	struct watch_walk walk;
	int visited = 0;

	for (int at = 0; at < MANY; at++) {
		watcher_init(&many[at]);
		(void)snprintf(path, sizeof(path), "/n%d", at);
		watch_add(&fixture->watches, WATCH_DATA, bytes_of_text("/one"), &many[at],
			  WATCH_PERSISTENT);
		watch_add(&fixture->watches, WATCH_DATA, bytes_of_text(path), &fixture->watchers[0],
			  WATCH_STANDARD);
	}
	watch_walk_begin(&walk, &fixture->watches, WATCH_BY_PATH);
	while (watch_walk_step(&walk, count_visit, &visited))
		;
	watch_walk_end(&walk);
	assert_int_equal(visited, 2 * MANY);
	for (int at = 0; at < MANY; at++)
		watcher_release(&fixture->watches, &many[at]);
	test_free(many);
	assert_int_equal(watches_count(&fixture->watches), MANY);
}

static void add_many(struct fixture *fixture, int watcher, int count)
{
	char path[32];

	for (int at = 0; at < count; at++) {
		(void)snprintf(path, sizeof(path), "/n%d", at);
		watch_add(&fixture->watches, WATCH_DATA, bytes_of_text(path),
			  &fixture->watchers[watcher], WATCH_STANDARD);
	}
}

static void test_a_released_watcher_is_gone_at_once_and_freed_in_slices(void **state)
{
	struct fixture *fixture = *state;
	int slice_count = 0;

	add_many(fixture, 0, 20000);
	add_many(fixture, 1, 1);
	watcher_release(&fixture->watches, &fixture->watchers[0]);
	watches_check(&fixture->watches);
	assert_int_equal(watches_count(&fixture->watches), 1);
	assert_int_equal(watches_count_data(&fixture->watches).watcher_count, 1);
	assert_string_equal(trigger(fixture, WATCH_DATA, "/n19999"), "");
	/* A new watcher at the same address inherits nothing. */
	assert_int_equal(watch_modes(&fixture->watches, WATCH_DATA, bytes_of_text("/n19998"),
				     &fixture->watchers[0]),
			 0);
	for (; watches_need_sweep(&fixture->watches); slice_count++)
		watches_sweep(&fixture->watches);
	assert_in_range(slice_count, 5, 100);
	assert_int_equal(fixture->watches.tables[WATCH_DATA].paths.count, 1);
	assert_string_equal(trigger(fixture, WATCH_DATA, "/n0"), "1");
}

struct walked {
	struct fixture *fixture;
	char text[128];
};

/* A visit adds the watcher's number and the path, after a bar if it begins a group. */
static void note_visit(void *data, struct bytes path, const struct watcher *watcher, bool is_first)
{
	struct walked *walked = data;
	size_t size = strlen(walked->text);

	(void)snprintf(walked->text + size, sizeof(walked->text) - size, "%s%d%.*s",
		       is_first ? "|" : " ", (int)(watcher - walked->fixture->watchers), path.size,
		       (const char *)path.data);
}

static void walk_while_watches_change(struct fixture *fixture, enum watch_order order,
				      const char *expected)
{
	struct walked walked = {.fixture = fixture};
	struct watch_walk walk;

	add_many(fixture, 0, 3);
	add_many(fixture, 1, 3);
	add_many(fixture, 2, 1000);
	watch_walk_begin(&walk, &fixture->watches, order);
	assert_true(watch_walk_step(&walk, note_visit, &walked));
	watcher_release(&fixture->watches, &fixture->watchers[2]);
	assert_string_equal(trigger(fixture, WATCH_DATA, "/n0"), "01");
	assert_string_equal(trigger(fixture, WATCH_DATA, "/n1"), "01");
	add(fixture, 0, WATCH_DATA, "/n0", WATCH_STANDARD);
	add(fixture, 2, WATCH_DATA, "/n2", WATCH_STANDARD);
	while (watch_walk_step(&walk, note_visit, &walked))
		;
	assert_false(walk.is_cut);
	watch_walk_end(&walk);
	assert_string_equal(walked.text, expected);
}

static void test_a_walk_by_path_survives_changes(void **state)
{
	walk_while_watches_change(*state, WATCH_BY_PATH, "|0/n0|0/n2 1/n2");
}

static void test_a_walk_by_watcher_survives_changes(void **state)
{
	walk_while_watches_change(*state, WATCH_BY_WATCHER, "|0/n0 0/n2|1/n2");
}

static void test_a_walk_is_cut_when_the_watches_go(void **state)
{
	struct fixture *fixture = *state;
	struct watch_walk walk;

	add_many(fixture, 0, 1000);
	watch_walk_begin(&walk, &fixture->watches, WATCH_BY_PATH);
	watcher_release(&fixture->watches, &fixture->watchers[0]);
	watches_release(&fixture->watches);
	assert_false(watch_walk_step(&walk, note_visit, NULL));
	assert_true(walk.is_cut);
	watch_walk_end(&walk);
}

/* Hashing each of the half million prefixes from its beginning would take minutes. */
static void test_a_deep_path_meets_recursive_watches_in_linear_time(void **state)
{
	enum { SIZE = 1000000 };
	struct fixture *fixture = *state;
	char *path = test_calloc(SIZE + 1, 1);
	clock_t began = clock();

	for (int at = 0; at < SIZE; at++)
		path[at] = at % 2 ? 'a' : '/';
	add(fixture, 0, WATCH_DATA, "/a/a/a/a/a", WATCH_RECURSIVE);
	add(fixture, 1, WATCH_DATA, "/a/a/a/a/", WATCH_RECURSIVE);
	assert_string_equal(trigger(fixture, WATCH_DATA, path), "0");
	assert_true(clock() - began < 5 * CLOCKS_PER_SEC);
	test_free(path);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_standard_fires_once, setup, teardown),
		cmocka_unit_test_setup_teardown(test_persistent_stays_and_outlives_standard, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_recursive_sees_what_is_below, setup, teardown),
		cmocka_unit_test_setup_teardown(test_once_a_trigger_however_many_match, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_second_table_passes_over_the_told, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_remove_takes_modes_of_one_watcher, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_null_and_relative_paths_are_taken, setup,
						teardown),
		cmocka_unit_test_setup_teardown(
			test_thousands_of_watches_on_one_path_and_by_one_watcher, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_released_watcher_is_gone_at_once_and_freed_in_slices, setup,
			teardown),
		cmocka_unit_test_setup_teardown(test_a_walk_by_path_survives_changes, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_a_walk_by_watcher_survives_changes, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_a_walk_is_cut_when_the_watches_go, setup,
						teardown),
		cmocka_unit_test_setup_teardown(
			test_a_deep_path_meets_recursive_watches_in_linear_time, setup, teardown),
	};

	return cmocka_run_group_tests_name("watch", tests, NULL, NULL);
}
