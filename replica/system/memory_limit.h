#ifndef REPLICA_SYSTEM_MEMORY_LIMIT_H
#define REPLICA_SYSTEM_MEMORY_LIMIT_H

#include <stddef.h>
#include <stdint.h>

/*
 * Return the lowest memory limit of the process's control groups and their ancestors, version 1 or
 * 2, or UINT64_MAX if there is none. The arguments are /proc/self/cgroup and /sys/fs/cgroup.
 */
uint64_t memory_limit_of_cgroups(const char *list_path, const char *root);

/* Return the lowest of the machine's memory, the cgroups' limit, RLIMIT_AS and RLIMIT_DATA. */
size_t memory_limit_of_process(void);

/*
 * Return the bytes that all client connections together may hold. configured_mib is
 * clientMemoryLimitMb. If that is 0, they get a quarter of the process's limit.
 */
size_t memory_limit_for_clients(int configured_mib);

#endif
