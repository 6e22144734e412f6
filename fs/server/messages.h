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
/* The last call: every writer has closed the pipe (0), or it can't be read (an errno). */
typedef void messages_end_fn(void *data, int error);

/* fd stays the caller's, and open until messages_free. NULL if the loop can't wait for it. */
struct messages *messages_new(struct loop *loop, int fd, messages_line_fn *on_line,
			      messages_end_fn *on_end, void *data);
/* The writer has ended: take what is still in the pipe. NULL is fine. */
void messages_drain(struct messages *messages);
void messages_free(struct messages *messages); /* calls nothing; NULL is fine */

#endif
