#ifndef CLI_HISTORY_FILE_H
#define CLI_HISTORY_FILE_H

#include "src/base/bytes.h"

/*
 * The lines that were typed in earlier runs, in $ZKCLI_HISTORY or ~/.zkcli_history. Only its owner
 * can read the file. Each line is appended when it is entered, so several shells can share it.
 * Errors are ignored: the shell works without the file.
 */
enum { HISTORY_FILE_LINES_MAX = 1000, HISTORY_FILE_LINE_SIZE_MAX = 4096 };

/* Passes the newest lines to take, oldest first, and removes the others from the file. */
void history_file_load(void (*take)(const char *line, void *data), void *data);

/* Skips a line that is too long, begins with a space, or may contain credentials. */
void history_file_add(struct bytes line);

#endif
