#ifndef CLI_INPUT_H
#define CLI_INPUT_H

#include "src/base/bytes.h"
#include "src/io/loop.h"

/*
 * Standard input, line by line, while the loop turns: the session lives on however long the next
 * line takes. The file stays as it is for others that have it open (a shell's terminal).
 */
enum { INPUT_LINE_SIZE_MAX = 4 << 20 };

struct input {
	char *buffer;
	size_t size;
	size_t begin; /* of what was not handed out */
	size_t end;
};

/* Waits for input. Returns false if the loop sets *has_news first; has_news may be NULL. */
bool input_wait(struct loop *loop, const bool *has_news);

enum input_result { INPUT_LINE, INPUT_TOO_LONG, INPUT_END, INPUT_ERROR };

/* The next line without its end, valid until the next call; of one that is too long nothing. */
enum input_result input_next(struct input *input, struct loop *loop, struct bytes *ret_line);
void input_release(struct input *input);

#endif
