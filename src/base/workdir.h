#ifndef BASE_WORKDIR_H
#define BASE_WORKDIR_H

/*
 * The working directory in which the program was started. A daemon leaves it, so that its file
 * system can be unmounted. Relative paths keep their meaning if they go through workdir_path.
 *
 * The directory has no name if it was removed, or if the user may not search one of its ancestors.
 * Paths then stay relative, and a process that has such a path stays in the directory.
 */

/*
 * zkfs passes its directory to a restarted server in this variable. It applies if the actual
 * directory is "/" or has no name.
 */
#define WORKDIR_VARIABLE "ZKFS_WORKDIR"
/* This variable is set for a restart, by which time the directory may have been replaced. */
#define WORKDIR_RESTART_VARIABLE "ZKFS_RESTART"

/*
 * Remembers the directory, and makes the paths absolute in the environment variables that libraries
 * read later. Call it before there are threads. Without it, the current directory applies.
 */
void workdir_init(void);

/* Returns an absolute path without symbolic links, or NULL. */
const char *workdir_name(void);

/* Returns the absolute form of path, which the caller frees. */
char *workdir_path(const char *path);
/* The same for paths that are separated by colons. */
char *workdir_path_list(const char *list);

/* Changes to "/", unless a path has stayed relative or workdir_stay was called. */
void workdir_leave(void);
void workdir_stay(void);

#endif
