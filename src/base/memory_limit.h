#ifndef BASE_MEMORY_LIMIT_H
#define BASE_MEMORY_LIMIT_H

#include <stddef.h>
#include <stdint.h>

/* zkfs tells its own server in this variable how many bytes the mount may take. */
#define MEMORY_LIMIT_MOUNT_VARIABLE "ZKFS_MOUNT_MEMORY"

/* The limits that the system sets for this process. A limit that does not exist is UINT64_MAX. */
struct memory_limits {
	/* the machine's memory, or the hard limit of the cgroup or of a visible ancestor */
	uint64_t resident_size;
	/*
	 * Limits that the process may survive exceeding: memory.high, and the reported limit of an
	 * enclosing container, which often has swap.
	 */
	uint64_t soft_size;
	uint64_t data_size;    /* RLIMIT_DATA */
	uint64_t address_size; /* RLIMIT_AS, or the address space of a 32-bit process */
};

/*
 * Read the limits from the files below root, which is "" except in tests. A missing or forbidden
 * file sets no limit. After any other error, such as EMFILE, ret_limits has the limits that could
 * be read, and the result is a negative errno.
 */
int memory_limit_read(const char *root, struct memory_limits *ret_limits);

/* Return the limits that can be read now. */
struct memory_limits memory_limit_find(void);

/* Return the lowest of the limits. */
size_t memory_limit_lowest(const struct memory_limits *limits);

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
