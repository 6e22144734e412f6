#ifndef CLI_WALK_H
#define CLI_WALK_H

#include "src/cli/shell.h"

/*
 * All znodes of a subtree, in the order of `ls -R` (ZKUtil.visitSubTreeDFS): a znode, its children
 * by name, then what is below the first of them, and so on. Many lists are asked for at once. What
 * is deleted meanwhile is left out.
 *
 * path is as the user has it, and visit gets paths of that kind: first path, and then all children
 * of a znode in one call. A znode is listed only after its visit, which may change who can list it.
 * With `watches` each of them is watched for children, and path for its value.
 */
typedef void walk_visit(struct shell *shell, const char *const paths[], size_t count, void *data);
int walk(struct shell *shell, const char *path, bool watches, walk_visit *visit, void *data);

#endif
