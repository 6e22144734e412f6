#ifndef FS_OPERANDS_H
#define FS_OPERANDS_H

#include "fs/host/options.h"

/* SOURCE and DIR of the command line. Both functions return 0, or an exit status. */

/* Sets options->source_kind from options->source. */
int operands_classify_source(struct fs_options *options, struct error *ret_error);

/* Sets options->dir. */
int operands_resolve_dir(struct fs_options *options, const char *dir, struct error *ret_error);

#endif
