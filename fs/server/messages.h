#ifndef FS_MESSAGES_H
#define FS_MESSAGES_H

#include "src/io/loop.h"

/*
 * Messages of a child process, read line by line from the pipe that is its
 * stderr, for as long as the child lives: a replica that waits for room in a
 * full pipe serves nobody.
 *
 * A line longer than MESSAGES_LINE_SIZE_MAX is given in pieces; text behind the
 * last newline is given at the end.
 */
struct messages;

enum { MESSAGES_LINE_SIZE_MAX = 4096 };

/* line has no newline, and is valid during the call. */
typedef void messages_line_fn(void *data, const char *line);

/* fd stays the caller's, and open until messages_free. NULL if the loop can't wait for it. */
struct messages *messages_new(struct loop *loop, int fd, uv_poll_cb on_readable, void *data);
/*
 * Read once, and pass the lines and the poll's data to on_line. Returns the number of bytes, or
 * -EAGAIN. After 0 (every writer has closed the pipe) or another error, the loop stops polling.
 */
ssize_t messages_read(struct messages *messages, messages_line_fn *on_line);
void messages_free(struct messages *messages); /* NULL is fine */

#endif
