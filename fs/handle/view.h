#ifndef FS_VIEW_H
#define FS_VIEW_H

#include <sys/types.h>

#include "src/zk/record.h"

struct file;
struct handle;
struct node;
struct value;
struct viewer;

/*
 * Views: what a process sees of a file that is open. All see the committed value,
 * with these exceptions:
 *
 *	who wrote it, and its descendants	what was written and isn't committed yet
 *	of the same user
 *	who has it open and is reading it	the version that it reads: fstat(2)
 *						tells how much that will be
 *	who reads on at the end of a		an empty one, at one stat: tail -f
 *	version that was rewritten		then starts again at offset 0
 *	everybody, of an unborn file		an empty one
 *
 * So a temporary file can be written and passed to a command, and nobody else
 * meets a part of a value, in its bytes or in its size.
 */

/* Change stat, of what is committed, to what the viewer sees of a node that has a file. */
void view_stat(const struct node *node, const struct viewer *viewer, struct zk_stat *stat);

/* Whether not all see the same, so that the kernel may not cache what one is told. */
bool view_differs(const struct node *node, const struct zk_stat *stat);

/* The handle whose uncommitted value the viewer reads, or NULL. */
struct handle *view_draft(const struct file *file, const struct viewer *viewer);

/* What it shows now, as a value of its own; the caller drops it. */
struct value *view_value(const struct handle *draft);

#endif
