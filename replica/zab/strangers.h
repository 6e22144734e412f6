#ifndef ZAB_STRANGERS_H
#define ZAB_STRANGERS_H

#include "replica/zab/zab.h"

/*
 * Disks of another ensemble: an old one that comes back to servers that were begun anew,
 * a standalone's data beside that of others. Nothing here decides which is right; the
 * log on both sides tells the operator, who has to choose.
 */

/* A server that an ensemble keeps out stays out until its operator has done something. */
enum { ZAB_KEPT_OUT_PAUSE_MS = 2000 };

/* A member whose data is not this ensemble's, as far as that was told to the operator. */
struct zab_stranger {
	int64_t sid;
	struct mark mark;  /* of a transaction that is another one here; zxid 0: there is none */
	bool is_restored;  /* it has started a new history after this server's data */
	bool is_kept_out;  /* as a learner, for data that this ensemble doesn't have */
	int64_t its_epoch; /* then its currentEpoch */
};

struct strangers {
	struct zab_stranger *items; /* at most one for each member */
	size_t count;
	bool has_said_kept_out; /* This server itself stays out, and the log says so. */
};

/* The end of every message about data that stays out. */
#define ZAB_STRANGER_ADVICE                                                                        \
	"That data may be the only copy: read \"Two histories\" in zkfsd-operations(7) before "    \
	"you stop a server and move zkfs-1 in its dataDir aside"

/* The result is NULL if sid is no stranger. */
struct zab_stranger *strangers_find(const struct zab *zab, int64_t sid);
void strangers_remember(struct zab *zab, const struct zab_stranger *stranger);
void strangers_forget(struct zab *zab, int64_t sid);
/* The learner sid has data that this leader's ensemble doesn't have: says so, once. */
void zab_keep_out(struct zab *zab, int64_t sid);
/* Whether a learner's data, which ends at zxid, predates this ensemble's restore. Says so, once. */
bool zab_keeps_out_older(struct zab *zab, int64_t sid, zxid_t zxid);

#endif
