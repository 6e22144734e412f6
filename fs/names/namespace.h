#ifndef FS_NAMESPACE_H
#define FS_NAMESPACE_H

#include "fs/request/request.h"

/*
 * Names: looking up, making, removing and renaming. Each function takes over a
 * request that has been begun and names the directories whose locks its caller
 * holds.
 *
 * The server decides whether a name is there, and whether a directory is empty.
 * Nothing is ever removed recursively.
 */
void namespace_lookup(struct request *request, struct node *dir, const char *shown);
void namespace_create(struct request *request, struct node *dir, const char *shown, mode_t mode,
		      struct fuse_file_info *fi);
void namespace_mknod(struct request *request, struct node *dir, const char *shown, mode_t mode);
void namespace_mkdir(struct request *request, struct node *dir, const char *shown, mode_t mode);
void namespace_symlink(struct request *request, struct node *dir, const char *shown,
		       const char *target);
void namespace_unlink(struct request *request, struct node *dir, const char *shown);
void namespace_rmdir(struct request *request, struct node *dir, const char *shown);

/* In rename.c. */
void namespace_rename(struct request *request, struct node *dir, const char *shown,
		      struct node *to_dir, const char *to_shown, unsigned flags);

/* In rename_tree.c, once both places are known: the rename of a directory, and any exchange. */
void namespace_rename_tree(struct request *request, struct bytes from, struct bytes to,
			   unsigned flags);

/* The node has lost its name by an own unlink or rename. NULL is fine. */
void namespace_unlinked(struct fs *fs, struct node *node);

#endif
