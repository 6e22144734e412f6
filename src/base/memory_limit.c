#include "src/base/memory_limit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "src/base/mem.h"

/* The rest is for the tree, the log's queue, the history, and answers that are being made. */
enum { CLIENTS_SHARE = 4 };

static uint64_t lower(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* A missing file sets no limit, and neither does the word "max". */
static uint64_t read_limit(const char *root, const char *group, const char *name)
{
	char *path = mem_printf("%s%s/%s", root, group, name);
	FILE *file = fopen(path, "re");
	char text[32] = "";
	uint64_t limit;

	free(path);
	if (!file)
		return UINT64_MAX;
	limit = fgets(text, sizeof(text), file) ? strtoull(text, NULL, 10) : 0;
	(void)fclose(file); /* it was only read */
	return limit > 0 ? limit : UINT64_MAX;
}

/* In a container the group's path may not exist, and the root is the container's own group. */
static uint64_t read_limits_upwards(const char *root, char *group, const char *name)
{
	uint64_t limit = read_limit(root, group, name);
	char *slash;

	while ((slash = strrchr(group, '/'))) {
		*slash = '\0';
		limit = lower(limit, read_limit(root, group, name));
	}
	return limit;
}

/* A line is "0::/group" in version 2, and "N:memory:/group" in version 1. */
uint64_t memory_limit_of_cgroups(const char *list_path, const char *root)
{
	char *version_1_root = mem_printf("%s/memory", root);
	FILE *list = fopen(list_path, "re");
	uint64_t limit = UINT64_MAX;
	size_t capacity = 0;
	char *line = NULL;

	while (list && getline(&line, &capacity, list) > 0) {
		char *memory = strstr(line, ":memory:");

		line[strcspn(line, "\n")] = '\0';
		if (strncmp(line, "0::", strlen("0::")) == 0)
			limit = lower(limit, read_limits_upwards(root, line + strlen("0::"),
								 "memory.max"));
		else if (memory)
			limit = lower(limit, read_limits_upwards(version_1_root,
								 memory + strlen(":memory:"),
								 "memory.limit_in_bytes"));
	}
	if (list)
		(void)fclose(list); /* it was only read */
	free(line);
	free(version_1_root);
	return limit;
}

static uint64_t resource_limit(int resource)
{
	struct rlimit limit;

	return getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY ? limit.rlim_cur
										   : UINT64_MAX;
}

struct memory_limits memory_limit_find(void)
{
	uint64_t size = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);

	return (struct memory_limits){
		.resident_size =
			lower(size, memory_limit_of_cgroups("/proc/self/cgroup", "/sys/fs/cgroup")),
		.data_size = resource_limit(RLIMIT_DATA),
		.address_size = resource_limit(RLIMIT_AS),
	};
}

static uint64_t left_of(uint64_t limit, uint64_t page_count)
{
	return limit - lower(limit, page_count * (uint64_t)sysconf(_SC_PAGESIZE));
}

int64_t memory_limit_headroom(const struct memory_limits *limits)
{
	unsigned long long mapped, resident, cached, data;
	FILE *file = fopen("/proc/self/statm", "re");
	uint64_t size = INT64_MAX;

	if (!file)
		return INT64_MAX;
	if (fscanf(file, "%llu %llu %llu %*u %*u %llu", &mapped, &resident, &cached, &data) == 4) {
		size = lower(size, left_of(limits->resident_size, resident - cached));
		size = lower(size, left_of(limits->data_size, data));
		size = lower(size, left_of(limits->address_size, mapped));
	}
	(void)fclose(file); /* it was only read */
	return (int64_t)size;
}

size_t memory_limit_of_process(int configured_mib)
{
	struct memory_limits limits = memory_limit_find();
	uint64_t size = lower(limits.resident_size, lower(limits.data_size, limits.address_size));

	return (size_t)lower(configured_mib > 0 ? (uint64_t)configured_mib << 20 : size, SIZE_MAX);
}

size_t memory_limit_for_clients(int configured_mib, size_t process_size)
{
	if (configured_mib > 0)
		return (size_t)lower((uint64_t)configured_mib << 20, SIZE_MAX);
	return process_size / CLIENTS_SHARE;
}
