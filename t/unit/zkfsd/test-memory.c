/* Which parts of the heap the system is asked huge pages for. */
#include "replica/system/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"

enum { BLOCK_SIZE = 1 << 20, BLOCK_COUNT = MEMORY_HUGE_SIZE_MAX / BLOCK_SIZE + 20 };

/* By the flag "hg" of its mapping: proc(5). */
static bool wants_huge_pages(const void *address)
{
	FILE *smaps = fopen("/proc/self/smaps", "re");
	bool is_its = false, wants = false;
	char line[512];

	assert_non_null(smaps);
	while (fgets(line, sizeof(line), smaps)) {
		char *rest;
		uintptr_t begin = strtoul(line, &rest, 16);

		if (*rest == '-')
			is_its = begin <= (uintptr_t)address &&
				 (uintptr_t)address < strtoul(rest + 1, NULL, 16);
		else if (is_its && strstr(line, "VmFlags:"))
			wants = strstr(line, " hg") != NULL;
	}
	(void)fclose(smaps); /* it was only read */
	return wants;
}

static bool can_have_huge_pages(void)
{
#ifdef __SANITIZE_ADDRESS__
	return false; /* the sanitizer's malloc has no heap that grows */
#else
	return access("/sys/kernel/mm/transparent_hugepage", F_OK) == 0;
#endif
}

static void only_the_first_growth_of_the_heap_wants_huge_pages(void **state)
{
	void *blocks[BLOCK_COUNT];
	struct memory_heap heap = {0};

	if (!can_have_huge_pages())
		skip();
	memory_tune();
	for (size_t i = 0; i < BLOCK_COUNT; i++) {
		blocks[i] = mem_alloc(BLOCK_SIZE);
		memory_follow_heap(&heap);
	}
	assert_false(wants_huge_pages(blocks[0]));
	assert_true(wants_huge_pages(blocks[20]));
	assert_false(wants_huge_pages(blocks[BLOCK_COUNT - 1]));
	for (size_t i = 0; i < BLOCK_COUNT; i++)
		free(blocks[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_first_growth_of_the_heap_wants_huge_pages),
	};

	return cmocka_run_group_tests_name("memory", tests, NULL, NULL);
}
