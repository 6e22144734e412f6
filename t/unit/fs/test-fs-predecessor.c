#include "t/unit/lib/cmocka.h"

#include <stdlib.h>

#include "fs/base/times.h"
#include "fs/inode/predecessor.h"
#include "src/base/mem.h"

enum { REMOVED_MS = 1000, EXPIRY_MS = REMOVED_MS + PREDECESSOR_AGE_MAX_MS };

static const struct viewer remover = {.thread = 7, .process = 7};
static const struct viewer sibling = {.thread = 8, .process = 7};
static const struct viewer stranger = {.thread = 9, .process = 9};
static struct predecessors table;

static void add(const char *path)
{
	struct predecessor *predecessor = predecessor_new(bytes_of_text(path), &remover);

	predecessors_add(&table, predecessor, REMOVED_MS);
	predecessor_drop(predecessor);
}

static void assert_expires_after(msec_t ms)
{
	assert_non_null(predecessors_find(&table, bytes_of_text("/f"), ms));
	assert_null(predecessors_find(&table, bytes_of_text("/f"), ms + 1));
}

static int set_up(void **state)
{
	predecessors_init(&table);
	add("/f");
	return 0;
}

static int tear_down(void **state)
{
	predecessors_release(&table);
	assert_int_equal(table.size, 0);
	return 0;
}

static void only_a_later_wait_of_the_remover_delays_the_expiry(void **state)
{
	predecessors_note_wait(&table, &remover, 0, REMOVED_MS);
	predecessors_note_wait(&table, &stranger, REMOVED_MS, EXPIRY_MS);
	assert_expires_after(EXPIRY_MS);
	predecessors_note_wait(&table, &remover, EXPIRY_MS, EXPIRY_MS + 60000);
	assert_expires_after(EXPIRY_MS + 60000);
}

static void overlapping_waits_of_its_threads_all_count(void **state)
{
	predecessors_note_wait(&table, &sibling, REMOVED_MS, REMOVED_MS + 1000);
	assert_expires_after(EXPIRY_MS + 1000);
	predecessors_note_wait(&table, &remover, REMOVED_MS, REMOVED_MS + 60000);
	assert_expires_after(EXPIRY_MS + 60000);
}

static void a_wait_revives_no_expired_entry(void **state)
{
	predecessors_note_wait(&table, &remover, EXPIRY_MS + 1, EXPIRY_MS + 60000);
	assert_null(predecessors_find(&table, bytes_of_text("/f"), EXPIRY_MS + 60000));
}

static void a_full_table_forgets_its_oldest_entries(void **state)
{
	for (size_t i = 0; i < PREDECESSORS_SIZE_MAX / sizeof(struct predecessor); i++) {
		char *path = mem_printf("/%zu", i);

		add(path);
		add("/again");
		assert_non_null(predecessors_find(&table, bytes_of_text(path), REMOVED_MS));
		assert_in_range(table.size, 1, PREDECESSORS_SIZE_MAX);
		free(path);
	}
	assert_null(predecessors_find(&table, bytes_of_text("/f"), REMOVED_MS));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_a_later_wait_of_the_remover_delays_the_expiry),
		TEST(overlapping_waits_of_its_threads_all_count),
		TEST(a_wait_revives_no_expired_entry),
		TEST(a_full_table_forgets_its_oldest_entries),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
