#include "t/unit/lib/cmocka.h"

#include <stdlib.h>
#include <string.h>

#include "fs/cache/journal.h"

static void add(struct journal *journal, const char *path)
{
	journal_add(journal, bytes_of_text(path));
}

static void print_child(void *data, struct bytes child)
{
	buf_printf(data, "%.*s ", child.size, (const char *)child.data);
}

/* expected is NULL if the journal must not have that position. */
static void expect(const struct journal *journal, uint64_t position, const char *dir,
		   const char *expected)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	assert_int_equal(journal_visit(journal, position, bytes_of_text(dir), print_child, &text),
			 expected != NULL);
	buf_append(&text, "", 1);
	assert_string_equal((const char *)text.data, expected ? expected : "");
	buf_release(&text);
}

static void a_directory_is_told_only_its_own_children(void **state)
{
	static const char *const paths[] = {"/", "/a", "/a/b/c", "/a/b/d", "/a/x", "/ab/not", "/z"};
	struct journal journal = {0};
	uint64_t position = journal_take_position(&journal);

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++)
		add(&journal, paths[i]);
	expect(&journal, position, "/", "/a /ab /z ");
	expect(&journal, position, "/a", "/a/b /a/x ");
	expect(&journal, position, "/a/x", "");
	expect(&journal, journal_take_position(&journal), "/", "");
	journal_release(&journal);
}

static void nothing_is_kept_before_the_first_position(void **state)
{
	struct journal journal = {0};

	add(&journal, "/a");
	journal_clear(&journal);
	assert_null(journal.paths.data);
	expect(&journal, 0, "/", NULL);
	expect(&journal, journal_take_position(&journal), "/", "");
	journal_release(&journal);
}

static void a_position_that_was_never_given_is_refused(void **state)
{
	struct journal journal = {0};
	uint64_t position = journal_take_position(&journal);

	add(&journal, "/a/b");
	expect(&journal, 0, "/", NULL);
	expect(&journal, position + 2, "/", NULL);
	expect(&journal, journal_take_position(&journal) + 1, "/", NULL);
	expect(&journal, UINT64_MAX, "/", NULL);
	journal_release(&journal);
}

static void a_full_journal_keeps_its_newer_half(void **state)
{
	struct journal journal = {0};
	uint64_t first = journal_take_position(&journal);

	for (int round = 0; round < 9; round++) {
		uint64_t position = journal_take_position(&journal);

		add(&journal, "/a/first");
		while (journal_take_position(&journal) - position < JOURNAL_SIZE_MAX / 3)
			add(&journal, "/b/filler");
		add(&journal, "/a/last");
		expect(&journal, position, "/a", "/a/first /a/last ");
	}
	expect(&journal, first, "/a", NULL);
	journal_release(&journal);
}

static void a_clear_or_a_huge_path_ends_all_positions(void **state)
{
	struct journal journal = {0};
	uint64_t position = journal_take_position(&journal);
	char *huge = memset(mem_alloc(JOURNAL_SIZE_MAX), '/', JOURNAL_SIZE_MAX);

	journal_clear(&journal);
	expect(&journal, position, "/", NULL);
	position = journal_take_position(&journal);
	journal_add(&journal, bytes_of(huge, JOURNAL_SIZE_MAX));
	expect(&journal, position, "/", NULL);
	free(huge);
	journal_release(&journal);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_directory_is_told_only_its_own_children),
		cmocka_unit_test(nothing_is_kept_before_the_first_position),
		cmocka_unit_test(a_position_that_was_never_given_is_refused),
		cmocka_unit_test(a_full_journal_keeps_its_newer_half),
		cmocka_unit_test(a_clear_or_a_huge_path_ends_all_positions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
