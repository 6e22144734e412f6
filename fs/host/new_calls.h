#ifndef FS_NEW_CALLS_H
#define FS_NEW_CALLS_H

/*
 * System calls of Linux 5.2 to 5.6, for which musl, older glibc and older kernel headers have no
 * declarations. Old kernels, seccomp filters and emulators refuse them at run time too.
 */

/* openat2(2) that stays beneath dir, follows no link and crosses no mount. -1 and errno. */
int new_openat2_beneath(int dir, const char *path, int flags);

/* open_tree(2): a detached clone of the mount at path. -1 and errno. */
int new_open_tree_clone(const char *path);

#endif
