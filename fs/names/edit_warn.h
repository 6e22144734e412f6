#ifndef FS_EDIT_WARN_H
#define FS_EDIT_WARN_H

#include "fs/core/fs.h"

/* The warnings about edits (fs/names/edit.h). A loop can cause many, so they have a limit. */
enum { EDIT_WARNINGS_MAX = 20, EDIT_WARNINGS_PERIOD_MS = 10 * 60 * 1000 };

void edit_warn(struct fs *fs, const char *path, const char *text);

/* The file is about to get a narrower ACL, because new files are private. */
void edit_warn_of_lost_readers(struct fs *fs, const char *path);

/* Warn if a copy of the value at path has readers that the file itself does not have. */
void edit_warn_if_exposed(struct fs *fs, const char *path, const struct zk_acls *acls,
			  const char *copy, const struct zk_acls *copy_acls);

#endif
