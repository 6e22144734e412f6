#ifndef CLI_COMPLETION_H
#define CLI_COMPLETION_H

#include "src/cli/words.h"

/*
 * What a line that is being typed could go on with: the names of commands for its first word, and
 * of znodes for one that begins with '/'.
 */
struct completion {
	struct bytes word; /* up to the cursor, without its quote; in the line */
	bool is_command;
	bool is_path;
	bool is_quoted;
};

/* before: the line up to the cursor. */
struct completion completion_of(struct bytes before);

/* The candidate's parent, and the beginning of its name, of a word that is a path. */
void completion_split(struct bytes word, struct bytes *ret_parent, struct bytes *ret_name);

/* How many bytes all of them begin with; names has one at least. */
size_t completion_common_size(const struct words *names);

#endif
