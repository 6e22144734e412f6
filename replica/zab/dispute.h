#ifndef ZAB_DISPUTE_H
#define ZAB_DISPUTE_H

#include "replica/zab/zab.h"
#include "src/zk/jute.h"

/* What the comparisons (zab/digests.h) have shown of this server's tree, and how that is stored. */

struct dispute {
	zxid_t since; /* 0: there is no dispute. See rule 1 in zab/digests.h. */
	int64_t opponent;
	bool is_contradicted; /* by the last transaction */

	/* These are not stored. */
	bool is_contradiction_stored;
	bool is_disputed;       /* by the last round */
	bool is_on_probation;   /* rule 2 */
	uint32_t ignored_epoch; /* Its leader was outvoted, so its digests mean nothing. */
};

/* A dispute is stored after the voter sets: long since | long opponent | bool contradicted. */
void dispute_write(struct zab *zab, struct buf *marks);
void dispute_read(struct dispute *dispute, struct jute_reader *marks);
/* Begin a dispute or change its opponent; since 0 ends it. The next marks store that. */
void dispute_store(struct zab *zab, zxid_t since, int64_t opponent);
void dispute_note_new_tree(struct zab *zab);

#endif
