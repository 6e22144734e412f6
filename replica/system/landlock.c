/* The definitions repeat those of linux/landlock.h, which older systems lack. */
#include "replica/system/landlock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef SYS_landlock_create_ruleset
#define SYS_landlock_create_ruleset 444
#define SYS_landlock_add_rule       445
#define SYS_landlock_restrict_self  446
#endif

enum { ASK_VERSION = 1, RULE_PATH_BENEATH = 1 };

enum {
	EXECUTE = 1 << 0,
	WRITE_FILE = 1 << 1,
	REMOVE = 1 << 4 | 1 << 5,
	MAKE_ORDINARY = 1 << 7 | 1 << 8,  /* directories and regular files */
	MAKE_SPECIAL = 1 << 6 | 0xf << 9, /* devices, sockets, pipes and symbolic links */
	REFER = 1 << 13,                  /* since version 2 */
	TRUNCATE = 1 << 14,               /* since version 3 */
};

static int allow(int ruleset, const char *path, int flags, uint64_t access)
{
	const struct __attribute__((packed)) {
		uint64_t access;
		int32_t fd;
	} rule = {access, open(path, O_PATH | O_CLOEXEC | flags)};
	int error = 0;

	if (rule.fd < 0)
		return 0;
	if (syscall(SYS_landlock_add_rule, ruleset, RULE_PATH_BENEATH, &rule, 0) < 0)
		error = -errno;
	(void)close(rule.fd); /* nothing was written */
	return error;
}

int landlock_confine(char *const *directories, size_t count)
{
	long version = syscall(SYS_landlock_create_ruleset, NULL, (size_t)0, ASK_VERSION);
	uint64_t writes =
		WRITE_FILE | REMOVE | MAKE_ORDINARY | REFER | (version >= 3 ? TRUNCATE : 0);
	uint64_t handled = writes | MAKE_SPECIAL | EXECUTE;
	int ruleset, error;

	/* Version 1 forbids all renames between directories, which a restore needs. */
	if (version < 2)
		return -ENOSYS;
	ruleset = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof(handled), 0);
	if (ruleset < 0)
		return -errno;
	error = allow(ruleset, "/dev/null", 0, WRITE_FILE);
	for (size_t i = 0; !error && i < count; i++)
		error = allow(ruleset, directories[i], O_DIRECTORY, writes);
	if (!error && syscall(SYS_landlock_restrict_self, ruleset, 0) < 0)
		error = -errno;
	(void)close(ruleset); /* nothing was written */
	return error;
}
