#ifndef FS_COMMAND_LINE_H
#define FS_COMMAND_LINE_H

#include "fs/host/options.h"

/*
 * Parse the command line. Returns 0, or an exit status with one sentence for
 * stderr in ret_error. --help and --version print and
 * set *ret_done. The logins of auth= are overwritten in argv.
 */
int command_line_parse(struct fs_options *options, int argc, char **argv, bool *ret_done,
		       struct error *ret_error);

#endif
