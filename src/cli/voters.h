#ifndef CLI_VOTERS_H
#define CLI_VOTERS_H

#include "src/cli/shell.h"

/*
 * Warns of each voter in a list of reconfig whose election port accepts no connection. The lines
 * are separated by commas or newlines; a line that is not understood is skipped. Takes NULL.
 */
void voters_warn_of_absent(struct shell *shell, const char *lines);

#endif
