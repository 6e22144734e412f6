#ifndef FS_HOST_OPTIONS_H
#define FS_HOST_OPTIONS_H

#include "fs/base/options.h"
#include "src/base/error.h"

/* Exit statuses, as mount(8) has them. */
enum {
	FS_EXIT_OK = 0,
	FS_EXIT_USAGE = 1,
	FS_EXIT_CONFIG = 2,
	FS_EXIT_MOUNT = 32,
};

/* Set the defaults. */
void fs_options_init(struct fs_options *options);
/*
 * Apply the argument of one -o, and overwrite the logins of auth= in it. Returns 0, or an exit
 * status with a sentence. With sloppy, as for mount -s, unknown options are skipped.
 */
int fs_options_apply(struct fs_options *options, char *list, bool sloppy, struct error *ret_error);
void fs_options_release(struct fs_options *options);

/* A hash of the setting that the named option controls, which is the same in every process. */
uint64_t fs_options_hash(const struct fs_options *options, const char *name);

/* Adds the logins of a file. Returns 0, or an exit status with a sentence. */
int fs_options_read_authfile(struct fs_options *options, const char *path, struct error *ret_error);

#endif
