#ifndef ZAB_DISPUTE_H
#define ZAB_DISPUTE_H

#include "replica/zab/digests.h"
#include "replica/zab/zab.h"

/* What the comparisons (zab/digests.h) have shown of this server's tree, and how that is stored. */

/* A dispute is stored after the voter sets: long since | long opponent | bool contradicted. */
void dispute_write(struct zab *zab, struct buf *marks);
void dispute_read(struct digests *digests, struct jute_reader *marks);
/* Begin a dispute or change its opponent; since 0 ends it. The next marks store that. */
void dispute_store(struct zab *zab, zxid_t since, int64_t opponent);
void dispute_note_new_tree(struct zab *zab);

#endif
