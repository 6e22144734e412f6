#ifndef CLI_ERASE_RECORD_H
#define CLI_ERASE_RECORD_H

#include "src/cli/erase_owner.h"

/* The znodes by which the servers learn of an erase (src/zk/past.h, src/zk/erase.h). */

/* Check that the server can erase, and that the user may. A status; erase_owner_end follows any. */
int erase_begin(struct shell *shell, bool is_dry_run, struct erase_owner *owner);

/* Whether everybody could learn this whole path by listing its ancestors, now or in the past. */
bool erase_is_name_public(struct shell *shell, struct bytes path);

/* Erase a whole path. A status. */
int erase_record(struct shell *shell, struct bytes path, bool is_public);

#endif
