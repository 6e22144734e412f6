#ifndef FS_PROGRAM_H
#define FS_PROGRAM_H

#include <limits.h>

#include "src/base/buf.h"

/* The file from which this process was started. An upgrade replaces it, and the mount runs on. */
struct program {
	char path[PATH_MAX]; /* empty: unknown */
};

/* Find its present path. This touches no file system but /proc, so it can't block. */
void program_find(struct program *ret_program);

/* Append the version, and whether the file has been replaced, to .zkfs/status. */
void program_print_status(const struct program *at_start, struct buf *buf);

#endif
