#ifndef CLI_WALK_H
#define CLI_WALK_H

#include "src/cli/shell.h"

/*
 * All znodes of a subtree, in the order of `ls -R` (ZKUtil.visitSubTreeDFS): a znode, its children
 * by name, then what is below the first of them, and so on. Many lists are asked for at once. What
 * is deleted meanwhile is left out.
 *
 * path is as the user has it; visit gets paths of that kind, and ends the walk by returning another
 * status than SHELL_OK. With `watches` each of them is watched for children, and path for its
 * value.
 */
typedef int walk_visit(struct shell *shell, const char *path, void *data);
int walk(struct shell *shell, const char *path, bool watches, walk_visit *visit, void *data);

#endif
