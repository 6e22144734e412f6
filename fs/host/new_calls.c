#include "fs/host/new_calls.h"

#include <fcntl.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

/* These calls have the same numbers on all architectures except Alpha and MIPS. */
#ifndef SYS_open_tree
#define SYS_open_tree 428
#endif
#ifndef SYS_openat2
#define SYS_openat2 437
#endif

/* The flags of linux/openat2.h and linux/mount.h. */
enum { NO_XDEV = 0x01, NO_SYMLINKS = 0x04, BENEATH = 0x08, CLONE_TREE = 0x01 };

int new_openat2_beneath(int dir, const char *path, int flags)
{
	struct {
		uint64_t flags;
		uint64_t mode;
		uint64_t resolve;
	} how = {.flags = (unsigned)flags, .resolve = BENEATH | NO_XDEV | NO_SYMLINKS};

	return (int)syscall(SYS_openat2, dir, path, &how, sizeof(how));
}

int new_open_tree_clone(const char *path)
{
	return (int)syscall(SYS_open_tree, AT_FDCWD, path, CLONE_TREE | O_CLOEXEC);
}
