/* The limit for clients follows the limits that the system sets for the process. */
#include "src/base/memory_limit.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "t/unit/lib/cmocka.h"

static void put(const char *path, const char *text)
{
	FILE *file = fopen(path, "we");

	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
}

static void the_lowest_limit_of_a_group_and_its_ancestors_counts(void **state)
{
	static const char *const made[] = {
		"list", "a/b/memory.max", "a/memory.max", "memory/memory.limit_in_bytes", "a/b",
		"a",    "memory"};
	char root[] = "/tmp/zkfs-cgroups-XXXXXX";

	assert_non_null(mkdtemp(root));
	assert_int_equal(chdir(root), 0);
	assert_int_equal(mkdir("a", 0700) | mkdir("a/b", 0700) | mkdir("memory", 0700), 0);
	assert_true(memory_limit_of_cgroups("list", root) == UINT64_MAX);
	put("list", "0::/a/b\n");
	put("a/b/memory.max", "max\n");
	assert_true(memory_limit_of_cgroups("list", root) == UINT64_MAX);
	put("a/memory.max", "5000\n");
	assert_int_equal(memory_limit_of_cgroups("list", root), 5000);
	/* In version 1, a container sees its own group as the root. */
	put("list", "5:cpu:/a\n4:memory:/docker/123\n");
	put("memory/memory.limit_in_bytes", "7000\n");
	assert_int_equal(memory_limit_of_cgroups("list", root), 7000);
	for (size_t i = 0; i < sizeof(made) / sizeof(made[0]); i++)
		assert_int_equal(remove(made[i]), 0);
	assert_int_equal(chdir("/") | rmdir(root), 0);
}

static void a_configured_limit_is_taken_as_it_is(void **state)
{
	assert_int_equal(memory_limit_for_clients(3, 400), 3 << 20);
	assert_int_equal(memory_limit_for_clients(0, 400), 100);
	assert_int_equal(memory_limit_of_process(3), 3 << 20);
	assert_true(memory_limit_of_process(0) > 3 << 20);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_lowest_limit_of_a_group_and_its_ancestors_counts),
		cmocka_unit_test(a_configured_limit_is_taken_as_it_is),
	};

	return cmocka_run_group_tests_name("memory-limit", tests, NULL, NULL);
}
