#ifndef RUN_FINGERPRINT_H
#define RUN_FINGERPRINT_H

#include "src/run/target.h"

/*
 * A fingerprint is a hash of the zxids, modes and owners in a file or tree. It changes with each
 * committed change, even one that is undone again. Locks, uncommitted writes and remounts don't
 * change it. The fingerprint of a missing file is 0.
 *
 * The hash of each file is kept, and a file is examined again only if the mount's journal
 * (fs/cache/journal.h) names it. The whole tree is walked
 *
 *  - on another mount or session, and without a quorum;
 *  - if the mount has no journal, or has dropped the part that is needed;
 *  - after a second for each of its files, because no event reports a setACL or a new znode that
 *    the session may not read, and only a zkfsd can be asked about them.
 *
 * A directory that is 256 levels deep is not entered. It counts as changed whenever the journal
 * names it, and at each walk if anything has changed on the mount.
 */
struct fingerprint {
	struct directory *root; /* NULL: nothing is kept */
	uint64_t origin;        /* the hash of the mount, its session and the links on the way */
	uint64_t position;      /* in the journal, before the last update; 0: there is none */
	msec_t walked_ms;       /* when the last walk of the whole tree ended */
	size_t examined_count;  /* by the last update */
};

/* This also watches each directory of the tree. Returns 0 or a negative errno. */
int fingerprint_update(struct fingerprint *fingerprint, const struct target *target,
		       struct changes *changes, uint64_t *ret_hash);

#endif
