#include "src/base/memory_limit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/resource.h>
#include <unistd.h>

#include "src/base/disk.h"
#include "src/base/mem.h"

/* The rest is for the tree, the log's queue, the history, and answers that are being made. */
enum { CLIENTS_SHARE = 4 };
enum { FILE_SIZE_MAX = 16 << 10 };

static uint64_t lower(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* ---- the files ---- */

struct reading {
	const char *root;
	int error;
	struct memory_limits limits;
};

/* Return the file's text, which the caller frees, or NULL. */
static char *read_file(struct reading *reading, const char *mount, const char *group,
		       const char *name)
{
	char *path = mem_printf("%s%s%s/%s", reading->root, mount, group, name);
	char *text = NULL;
	size_t size;
	int error = disk_read_file(path, FILE_SIZE_MAX, &text, &size);

	if (error && error != -ENOENT && error != -ENOTDIR && error != -EACCES && error != -EPERM)
		reading->error = error;
	free(path);
	return error ? NULL : text;
}

/* Return the number after the label at the start of a line. The word "max" and 0 set no limit. */
static uint64_t number_after(const char *text, const char *label, uint64_t unit_size)
{
	const char *line = text;
	uint64_t number;

	while (line && strncmp(line, label, strlen(label)) != 0) {
		line = strchr(line, '\n');
		line = line ? line + 1 : NULL;
	}
	number = line ? strtoull(line + strlen(label), NULL, 10) : 0;
	return number > 0 && number < INT64_MAX / unit_size ? number * unit_size : UINT64_MAX;
}

static void lower_to_file(struct reading *reading, const char *mount, const char *group,
			  const char *name, uint64_t *limit)
{
	char *text = read_file(reading, mount, group, name);

	*limit = lower(*limit, number_after(text, "", 1));
	free(text);
}

/* In a container the group's path may not exist, and the root is the container's own group. */
static bool move_to_parent(char *group)
{
	char *slash = strrchr(group, '/');

	if (slash)
		*slash = '\0';
	return slash;
}

static void read_version_2(struct reading *reading, char *group)
{
	static const char mount[] = "/sys/fs/cgroup";

	do {
		lower_to_file(reading, mount, group, "memory.max", &reading->limits.resident_size);
		lower_to_file(reading, mount, group, "memory.high", &reading->limits.soft_size);
	} while (move_to_parent(group));
}

/* A group's statistics have the lowest limit of its ancestors, including the invisible ones. */
static void read_version_1(struct reading *reading, char *group)
{
	static const char mount[] = "/sys/fs/cgroup/memory";
	struct memory_limits *limits = &reading->limits;
	char *statistics = NULL;

	do {
		lower_to_file(reading, mount, group, "memory.limit_in_bytes",
			      &limits->resident_size);
		if (!statistics)
			statistics = read_file(reading, mount, group, "memory.stat");
	} while (move_to_parent(group));
	limits->soft_size =
		lower(limits->soft_size, number_after(statistics, "hierarchical_memory_limit ", 1));
	free(statistics);
}

/* A line is "0::/group" in version 2, and "N:memory:/group" in version 1. */
static void read_cgroups(struct reading *reading)
{
	char *list = read_file(reading, "/proc/self", "", "cgroup");
	char *rest = list;
	char *line;

	while ((line = strsep(&rest, "\n"))) {
		char *memory = strstr(line, ":memory:");

		if (strncmp(line, "0::", strlen("0::")) == 0)
			read_version_2(reading, line + strlen("0::"));
		else if (memory)
			read_version_1(reading, memory + strlen(":memory:"));
	}
	free(list);
}

/* LXC containers show their limit only here. sysinfo(2) reports the memory of their host. */
static void read_meminfo(struct reading *reading)
{
	char *text = read_file(reading, "/proc", "", "meminfo");

	reading->limits.soft_size =
		lower(reading->limits.soft_size, number_after(text, "MemTotal:", 1024));
	free(text);
}

/* ---- the process ---- */

static uint64_t resource_limit(int resource)
{
	struct rlimit limit;

	return getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY ? limit.rlim_cur
										   : UINT64_MAX;
}

/*
 * A 32-bit process has 2, 3 or 4 GiB, depending on the kernel. The program's name is at the top of
 * the first stack, which is near the end of that space.
 */
static uint64_t address_space_size(void)
{
	const uint64_t gib = UINT64_C(1) << 30;
	uint64_t count;

	if (UINTPTR_MAX > UINT32_MAX)
		return UINT64_MAX;
	count = getauxval(AT_EXECFN) / gib + 1;
	return (count > 2 ? count : 2) * gib;
}

int memory_limit_read(const char *root, struct memory_limits *ret_limits)
{
	struct reading reading = {
		.root = root,
		.limits.resident_size =
			(uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE),
		.limits.soft_size = UINT64_MAX,
		.limits.data_size = resource_limit(RLIMIT_DATA),
		.limits.address_size = lower(resource_limit(RLIMIT_AS), address_space_size()),
	};

	read_cgroups(&reading);
	read_meminfo(&reading);
	*ret_limits = reading.limits;
	return reading.error;
}

struct memory_limits memory_limit_find(void)
{
	struct memory_limits limits;

	(void)memory_limit_read("", &limits); /* the readable ones are better than none */
	return limits;
}

size_t memory_limit_lowest(const struct memory_limits *limits)
{
	uint64_t size = lower(limits->resident_size, limits->soft_size);

	size = lower(size, lower(limits->data_size, limits->address_size));
	return (size_t)lower(size, SIZE_MAX);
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
		size = lower(size, left_of(limits->soft_size, resident - cached));
		size = lower(size, left_of(limits->data_size, data));
		size = lower(size, left_of(limits->address_size, mapped));
	}
	(void)fclose(file); /* it was only read */
	return (int64_t)size;
}

size_t memory_limit_of_process(int configured_mib)
{
	struct memory_limits limits;

	if (configured_mib > 0)
		return (size_t)lower((uint64_t)configured_mib << 20, SIZE_MAX);
	limits = memory_limit_find();
	return memory_limit_lowest(&limits);
}

size_t memory_limit_for_clients(int configured_mib, size_t process_size)
{
	if (configured_mib > 0)
		return (size_t)lower((uint64_t)configured_mib << 20, SIZE_MAX);
	return process_size / CLIENTS_SHARE;
}
