#ifndef CLI_DIFF_H
#define CLI_DIFF_H

#include "src/base/buf.h"
#include "src/base/bytes.h"

/*
 * Append the differences between the lines of two texts, as the hunks of a unified diff. Time and
 * memory are bounded: where thousands of lines differ, the diff is correct but not the shortest.
 */
void diff_write(struct buf *out, struct bytes before, struct bytes after);
/* The same for any two values. Binary ones that differ get one line. */
void diff_write_values(struct buf *out, struct bytes before, struct bytes after);

#endif
