#include "fs/host/call.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/utsname.h>

#include "fs/host/process.h"
#include "src/base/text.h"

enum { ARGUMENT_COUNT = 4 };

/* Before Linux 5.7, the read waits for a lock that execve(2) holds while it waits for the mount. */
static bool is_safe_to_read(void)
{
	struct utsname system;

	return uname(&system) == 0 && strverscmp(system.release, "5.7") >= 0;
}

static enum system_call stat_with(unsigned long flags)
{
	return flags & AT_EMPTY_PATH ? CALL_ONCE : CALL_STAT;
}

static enum system_call open_with(unsigned long flags)
{
	return flags & O_CREAT ? CALL_CREATE : CALL_OPEN;
}

static enum system_call classify(long number, const unsigned long arguments[ARGUMENT_COUNT])
{
	switch (number) {
#ifdef SYS_open
	case SYS_creat:
		return CALL_CREATE;
	case SYS_open:
		return open_with(arguments[1]);
#endif
	case SYS_openat:
		return open_with(arguments[2]);
	case SYS_close:
		return CALL_CLOSE_FD;
	case SYS_execve:
		return CALL_OPEN;
#ifdef SYS_fstat
	case SYS_fstat:
#endif
	case SYS_fchdir:
	case SYS_fchmod:
	case SYS_fchown:
	case SYS_fgetxattr:
	case SYS_fsetxattr:
	case SYS_fremovexattr:
	case SYS_fanotify_mark:
	case SYS_inotify_add_watch:
		return CALL_ONCE;
#ifdef SYS_stat
	case SYS_stat:
	case SYS_lstat:
	case SYS_access:
#endif
	case SYS_faccessat:
		return CALL_STAT;
#ifdef SYS_utimensat
	case SYS_utimensat: /* futimens(3) passes no path */
		return arguments[1] ? CALL_UNKNOWN : CALL_ONCE;
#endif
#ifdef SYS_readlink
	case SYS_readlink:
#endif
	case SYS_readlinkat:
		return CALL_READLINK;
	case SYS_statx:
		return stat_with(arguments[2]);
#ifdef SYS_newfstatat
	case SYS_newfstatat:
#endif
#ifdef SYS_faccessat2
	case SYS_faccessat2:
#endif
		return stat_with(arguments[3]);
	default:
		return CALL_UNKNOWN;
	}
}

/*
 * The line is "running", or the decimal number of the call, and then its arguments, the stack
 * pointer and the program counter in hexadecimal. A worker of io_uring(7) has no program counter,
 * and shows the call that its process was in when the worker was made.
 */
static enum system_call parse(const char *line)
{
	unsigned long arguments[ARGUMENT_COUNT];
	char *at;
	long number = strtol(line, &at, 10);

	if (at == line)
		return CALL_PENDING;
	if (text_ends_with(line, " 0x0\n"))
		return CALL_UNKNOWN;
	for (int i = 0; i < ARGUMENT_COUNT; i++)
		arguments[i] = strtoul(at, &at, 16);
	return classify(number, arguments);
}

enum system_call call_of_thread(pid_t thread)
{
	FILE *file = is_safe_to_read() ? fopen(process_path(thread, "syscall").text, "re") : NULL;
	enum system_call call;
	char line[256];

	if (!file)
		return CALL_UNKNOWN;
	call = fgets(line, sizeof(line), file) ? parse(line) : CALL_UNKNOWN;
	(void)fclose(file); /* nothing was written */
	return call;
}

/* execve(2) closes descriptors before it maps the new program, and an exit after it has none. */
static bool has_program(pid_t thread)
{
	return process_status_number(thread, "VmExe:") > 0;
}

/* While execve(2) closes descriptors, it holds a lock for which the read of the call would wait. */
bool call_is_close(pid_t thread)
{
	return has_program(thread) && call_of_thread(thread) == CALL_CLOSE_FD;
}
