#ifndef RUN_FINGERPRINT_H
#define RUN_FINGERPRINT_H

#include "src/run/target.h"

/*
 * A fingerprint is a hash of the zxids, modes and owners in a file or tree. It changes with each
 * committed change, even one that is undone again. Locks, uncommitted writes and remounts don't
 * change it. The fingerprint of a missing file is 0.
 */

/* This also watches each directory of the tree. Returns 0 or a negative errno. */
int fingerprint_of(const struct target *target, struct changes *changes, uint64_t *ret_fingerprint);

#endif
