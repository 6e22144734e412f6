#ifndef ZAB_LINEAGE_H
#define ZAB_LINEAGE_H

#include "replica/zab/zab.h"

/* Which history this server has, by its marks (quorum/marks.h), and whether a peer has it too. */

enum marks_relation { MARKS_UNKNOWN, MARKS_SAME, MARKS_DIFFER };

/* Whether who says that of its disk is freshly restored from the source that this server has. */
bool zab_has_source_of(const struct zab *zab, const struct election_disk *disk);
/* Return false if neither the log nor the stored marks know the transaction at zxid. */
bool zab_find_mark(const struct zab *zab, zxid_t zxid, struct mark *ret_mark);
/* Whether the transaction of a mark is in this server's history, as far as that is known. */
enum marks_relation zab_compare_mark(const struct zab *zab, const struct mark *mark);
/* Whether who says that of its disk has the transaction that this server's log ends with. */
bool zab_has_our_end(const struct zab *zab, const struct election_disk *disk);
/* What the log ends with is known again when the log is gone, or where it has gone already. */
void zab_mark_end(struct zab *zab);
/* The learner has its leader's history from here on: so it has its marks. */
void zab_take_over_marks(struct zab *zab, int64_t leader);

#endif
