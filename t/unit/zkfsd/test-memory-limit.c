/* These tests imitate the files in which the system shows the memory limits of a process. */
#include "src/base/memory_limit.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"

#define V2 "/sys/fs/cgroup"
#define V1 "/sys/fs/cgroup/memory"

static char *root;

static int make_root(void **state)
{
	root = mem_strdup("/tmp/zkfs-cgroups-XXXXXX");
	return mkdtemp(root) ? 0 : -1;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
	return remove(path);
}

static int remove_root(void **state)
{
	int error = nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);

	free(root);
	return error;
}

static void put(const char *name, const char *text)
{
	char *path = mem_printf("%s%s", root, name);
	FILE *file;

	for (char *slash = path + strlen(root); (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		assert_true(mkdir(path, 0700) == 0 || errno == EEXIST);
	}
	file = fopen(path, "we");
	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
	free(path);
}

static struct memory_limits limits(void)
{
	struct memory_limits found;

	assert_int_equal(memory_limit_read(root, &found), 0);
	return found;
}

static size_t lowest(void)
{
	const struct memory_limits found = limits();

	return memory_limit_lowest(&found);
}

static void the_lowest_limit_of_a_group_and_its_ancestors_applies(void **state)
{
	size_t machine_size = lowest();

	put("/proc/self/cgroup", "0::/a/b\n");
	put(V2 "/a/b/memory.max", "max\n");
	assert_int_equal(lowest(), machine_size);
	put(V2 "/a/memory.max", "5000\n");
	assert_int_equal(limits().resident_size, 5000);
	/* In version 1, a container sees its own group as the root. */
	put("/proc/self/cgroup", "5:cpu:/a\n4:memory:/docker/123\n");
	put(V1 "/memory.limit_in_bytes", "7000\n");
	assert_int_equal(limits().resident_size, 7000);
}

static void memory_high_is_a_soft_limit(void **state)
{
	put("/proc/self/cgroup", "0::/a/b\n");
	put(V2 "/a/b/memory.max", "9000\n");
	put(V2 "/a/b/memory.high", "max\n");
	put(V2 "/a/memory.high", "6000\n");
	assert_int_equal(limits().resident_size, 9000);
	assert_int_equal(lowest(), 6000);
}

static void an_invisible_ancestor_shows_in_the_statistics(void **state)
{
	put("/proc/self/cgroup", "4:memory:/ecs/task/container\n");
	put(V1 "/memory.limit_in_bytes", "9223372036854771712\n");
	put(V1 "/memory.stat",
	    "cache 1\nhierarchical_memory_limit 8192\nhierarchical_memsw_limit 16384\n");
	assert_int_equal(lowest(), 8192);
}

static void meminfo_has_the_limit_of_an_lxc_container(void **state)
{
	put("/proc/meminfo", "MemTotal:         262144 kB\nMemFree:            1000 kB\n");
	assert_int_equal(lowest(), 256 << 20);
}

static void malformed_files_set_no_limit(void **state)
{
	static const char *const texts[] = {"",          "\n",
					    "MemTotal:", "MemTotal: -1 kB\n",
					    "0\n",       "MemTotal: 18014398509481985 kB\n"};
	size_t machine_size = lowest();

	put("/proc/self/cgroup", "\n0::\n:memory:\n0::no-slash");
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		put("/proc/meminfo", texts[i]);
		put(V2 "/memory.high", texts[i]);
		put(V1 "/memory.stat", texts[i]);
		assert_int_equal(lowest(), machine_size);
	}
}

static void a_file_that_cannot_be_read_is_an_error(void **state)
{
	struct memory_limits found;

	put("/proc/self/cgroup", "0::/\n");
	put(V2 "/memory.max", "5000\n");
	put("/proc/meminfo/is-a-directory", "");
	assert_int_equal(memory_limit_read(root, &found), -EISDIR);
	assert_int_equal(found.resident_size, 5000);
}

static void a_32_bit_process_is_limited_by_its_address_space(void **state)
{
	struct rlimit limit;

	assert_int_equal(getrlimit(RLIMIT_AS, &limit), 0);
	if (sizeof(void *) == 4)
		assert_true(limits().address_size <= UINT64_C(4) << 30);
	else if (limit.rlim_cur == RLIM_INFINITY)
		assert_true(limits().address_size == UINT64_MAX);
}

static void a_configured_limit_is_taken_as_it_is(void **state)
{
	assert_int_equal(memory_limit_for_clients(3, 400), 3 << 20);
	assert_int_equal(memory_limit_for_clients(0, 400), 100);
	assert_int_equal(memory_limit_of_process(3), 3 << 20);
	assert_true(memory_limit_of_process(0) > 3 << 20);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_root, remove_root)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_lowest_limit_of_a_group_and_its_ancestors_applies),
		TEST(memory_high_is_a_soft_limit),
		TEST(an_invisible_ancestor_shows_in_the_statistics),
		TEST(meminfo_has_the_limit_of_an_lxc_container),
		TEST(malformed_files_set_no_limit),
		TEST(a_file_that_cannot_be_read_is_an_error),
		TEST(a_32_bit_process_is_limited_by_its_address_space),
		cmocka_unit_test(a_configured_limit_is_taken_as_it_is),
	};

	return cmocka_run_group_tests_name("memory-limit", tests, NULL, NULL);
}
