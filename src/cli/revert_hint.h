#ifndef CLI_REVERT_HINT_H
#define CLI_REVERT_HINT_H

#include "src/cli/plan.h"

/*
 * Return the first zxid of the deletion that the user has probably meant, or 0. It is not certain
 * if the search has ended early.
 */
zxid_t revert_find_deletion(const struct plan *plan, const char *when_text, bool *ret_is_certain);

#endif
