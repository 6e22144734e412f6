#ifndef RUN_DESCENDANTS_H
#define RUN_DESCENDANTS_H

#include <stdbool.h>

/* The processes below this one, in any process group or session, as /proc shows them. */

/* Whether this process has a child, which may be a zombie. */
bool descendants_exist(void);

/*
 * Send the signal to each descendant, and continue those that are stopped. A process that is forked
 * meanwhile is missed, so a subreaper repeats SIGKILL until it has no child.
 */
void descendants_signal(int number);

#endif
