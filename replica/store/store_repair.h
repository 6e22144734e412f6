#ifndef REPLICA_STORE_STORE_REPAIR_H
#define REPLICA_STORE_STORE_REPAIR_H

#include "replica/quorum/history.h"
#include "replica/store/store.h"
#include "src/base/msec.h"

/*
 * A repair replaces all databases with a new generation that is written from memory. It reads none
 * of the old files. Appends go on, and are reported as usual. The loop thread makes all calls.
 *
 *	store_repair_begin			COPYING: store_can_write_tree is false
 *	store_repair_add			for each row, while store_can_stage
 *	store_repair_is_ready			until it returns true
 *	store_repair_add			for the changes since the last write-out
 *	store_repair_finish(zxid, digest)	SWITCHING -> tree_durable(zxid)
 *
 * The old log is used until the finish. The log worker then waits for the new tree, writes the
 * transactions after zxid again, and makes the new generation valid.
 *
 * Invariants:
 *  1. A crash leaves the old generation with its damage, or the new one. Either has received
 *     all that was reported durable.
 *  2. The epochs, the standing and the marks do not change.
 *  3. While it is COPYING, a new generation or store_close aborts the repair.
 */
enum store_repair_phase { STORE_REPAIR_NONE, STORE_REPAIR_COPYING, STORE_REPAIR_SWITCHING };

enum store_repair_phase store_repair_phase(const struct store *store);

/*
 * Create the directories again if they were removed, and lock them. That is refused for one that
 * still exists elsewhere, on another volume, and where there is other data. A member gets its file
 * myid back. Call it before store_repair_begin if files are missing.
 */
int store_repair_directories(struct store *store, struct error *ret_error);
/* Return whether both paths lead to the directories that the store has locked. On any thread. */
bool store_has_directories(const struct store *store);

/*
 * Return -EAGAIN while a generation is being changed. Other errors say that a directory is no
 * longer the one that the store has locked, or that it holds another store.
 */
int store_repair_begin(struct store *store, struct error *ret_error);

/* This is a tree_change_fn. It copies the change. */
void store_repair_add(void *store, const struct tree_change *change);

/* Have the rows synced, so that the switch is short. notify comes when that is done. */
bool store_repair_is_ready(struct store *store);

/* Return whether log has all that was appended after zxid, and that is not too much to queue. */
bool store_repair_can_finish(const struct store *store, zxid_t zxid, const struct history *log);
/* Both of the above must have returned true. */
void store_repair_finish(struct store *store, zxid_t zxid, uint64_t digest,
			 const struct history *log);

/* This does nothing unless the repair is COPYING. */
void store_repair_abort(struct store *store);

/* A disk that needs more repairs than this in a day does not keep what is written to it. */
enum { STORE_REPAIRS_MAX = 3 };

/* The repairs of one kind: those from memory, or those by a leader (store_quarantine.h). */
struct store_repair_times {
	uint64_t count;
	msec_t last_ms[STORE_REPAIRS_MAX]; /* the newest first, on the owner's clock */
};

void store_repair_times_add(struct store_repair_times *times, msec_t now_ms);
/* Count those within 24 hours of now, up to the limit. The clock may have been set back. */
size_t store_repair_times_count_recent(const struct store_repair_times *times, msec_t now_ms);

#endif
