#ifndef CLI_WORDS_H
#define CLI_WORDS_H

#include <stddef.h>

#include "src/base/bytes.h"
#include "src/base/error.h"

/*
 * A command line as words, taken apart as ZooKeeper's shell does it (ZooKeeperMain.ARGS_PATTERN):
 *
 *	create /a "two words" 'a "quoted" one' it's
 *
 * Blanks divide words. One that begins with ' or " goes up to the next of its kind, has no quotes
 * then, and ends there; elsewhere quotes are letters as others. There are no escapes. Where that
 * next one is missing the line is refused: Apache's shell drops the quote and runs something else.
 */
struct words {
	char **items;
	size_t count;
	size_t capacity;
};

/* 0, or -EINVAL with a sentence and no words. */
int words_parse(struct words *words, struct bytes line, struct error *ret_error);
void words_add(struct words *words, struct bytes word);
/* {0} is empty, and may be released, too. */
void words_release(struct words *words);

#endif
