#ifndef BASE_MEMORY_LIMIT_H
#define BASE_MEMORY_LIMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Return the lowest memory limit of the process's control groups and their ancestors, version 1 or
 * 2, or UINT64_MAX if there is none. The arguments are /proc/self/cgroup and /sys/fs/cgroup.
 */
uint64_t memory_limit_of_cgroups(const char *list_path, const char *root);

/* zkfs tells its own server in this variable how many bytes the mount may take. */
#define MEMORY_LIMIT_MOUNT_VARIABLE "ZKFS_MOUNT_MEMORY"

/* A limit that does not exist is UINT64_MAX. */
struct memory_limits {
	uint64_t resident_size; /* It is the machine's memory, or the cgroups' limit. */
	uint64_t data_size;     /* RLIMIT_DATA */
	uint64_t address_size;  /* RLIMIT_AS */
};

struct memory_limits memory_limit_find(void);

/* Return whether a limit also counts pages that are unused. */
static inline bool memory_limit_is_virtual(const struct memory_limits *limits)
{
	return limits->data_size != UINT64_MAX || limits->address_size != UINT64_MAX;
}

/* Return how much more the process can get, or INT64_MAX. The page cache counts as free. */
int64_t memory_limit_headroom(const struct memory_limits *limits);

/* Return configured_mib, which is memoryLimitMb, if it is positive; or else the lowest limit. */
size_t memory_limit_of_process(int configured_mib);

/*
 * Return the bytes that all client connections together may hold. configured_mib is
 * clientMemoryLimitMb. If that is 0, they get a quarter of process_size.
 */
size_t memory_limit_for_clients(int configured_mib, size_t process_size);

#endif
