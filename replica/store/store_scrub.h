#ifndef REPLICA_STORE_STORE_SCRUB_H
#define REPLICA_STORE_STORE_SCRUB_H

#include "replica/store/store.h"
#include "src/base/msec.h"

/*
 * The scrub finds damage while the server runs, before a restart or a snapshot needs the data. The
 * manuals call it the data check. It has a thread of its own, and changes no stored data.
 *
 * A pass checks state.db, the tree and each segment of the log (store_scrub_pass.c). The thread
 * rests thirty times as long as it works, but no rest is longer than the interval. The first pass
 * begins five minutes after the start, or after one interval if that is shorter. Every two seconds,
 * the thread also checks that no database was removed. So do the workers, whenever a directory has
 * changed (store_scrub_guard.c).
 *
 * Invariants:
 *  1. A pass reports damage only if it finds some twice, each time after reading the disk.
 *  2. A lock, a permission or a lack of resources is not damage. It postpones the pass.
 *  3. A report of damage lasts until a whole pass finds none, or a new generation is installed.
 *     That generation is then checked at once.
 *  4. The thread holds no read transaction while it rests.
 *  5. While files are missing, the workers wait for their return or for a repair. store_close then
 *     writes nothing more.
 */
struct store_scrub_report {
	bool is_damaged;
	bool lacks_files; /* The damage is that files were removed, renamed or replaced. */
	msec_t passed_ms; /* The last pass without damage ended at this monotonic time; or 0. */
};

/* With an interval of 0, a pass needs a finding or store_scrub_hurry. store_close ends it all. */
void store_scrub_start(struct store *store, msec_t interval_ms);

/* A read has failed, so make a pass now and without rests. Frequent calls are ignored. */
void store_scrub_hurry(struct store *store);

/* Check now that no database was removed. If that has to wait for notify, return false. */
bool store_scrub_look_for_files(struct store *store);

struct store_scrub_report store_scrub_report(struct store *store);

#endif
