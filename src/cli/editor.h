#ifndef CLI_EDITOR_H
#define CLI_EDITOR_H

#include "src/cli/shell.h"

/*
 * Lines from a terminal: editing, history and completion (libedit; ~/.editrc is read), while the
 * session lives on. What the session tells meanwhile is printed above the line that is being typed.
 * Ctrl-C empties that line.
 */
struct editor;

/* NULL: standard input and output are no terminal that lines can be edited at. */
struct editor *editor_new(struct shell *shell);
void editor_free(struct editor *editor);

/* The next line, valid until the next call; null at the end (Ctrl-D). */
struct bytes editor_next(struct editor *editor);

#endif
