#ifndef T_SIM_WORLD_DISK_H
#define T_SIM_WORLD_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "replica/zab/zab.h"
#include "src/base/blob.h"
#include "src/base/list.h"
#include "src/base/prng.h"
#include "src/zk/zxid.h"
#include "t/sim/world/event.h"
#include "t/sim/world/world.h"

/*
 * A model of a replica's store (replica/store/store.h): the epochs, and the generation
 * that is valid: a base zxid, a tree at some zxid, a log of rows behind the base.
 * It outlives the process that uses it.
 *
 * What is asked for is queued, takes effect in order, and is told when it is
 * durable: appends that wait together in one sync, anything else by itself.
 * The tree is written beside that. A crash loses what was not told, or keeps the
 * first so many of it: a torn tail. What is staged, a generation to come, is void after a crash
 * until its installation is durable.
 *
 * A disk is slow (its syncs take times as long), or stuck: nothing becomes durable until it is
 * repaired. It is full: the next thing that it should do fails, and the process ends.
 *
 * Rows that the tree has are dropped (enum sim_rows); a cut may leave none behind them, and the log
 * then ends where the tree is.
 *
 * Who uses it wrongly has a bug that would lose data: sim_fail says so. A row must follow the one
 * before (the next counter, or counter 1 of a higher epoch), and is never at or below the base.
 */
struct sim_row {
	zxid_t zxid;
	zxid_t committed; /* what was known then, a lower bound */
	struct blob *txn;
};

struct sim_generation {
	zxid_t base;
	zxid_t tree_zxid;
	struct blob *tree; /* NULL: nothing was applied yet */
	struct sim_row *rows;
	size_t row_count;
	size_t row_capacity;
};

/* What becomes of the rows that the tree has. */
enum sim_rows {
	SIM_ROWS_SOME, /* they go now and then, but for the last of all */
	SIM_ROWS_KEPT,
	SIM_ROWS_DROPPED, /* a process finds none */
};

struct sim_disk {
	struct sim_world *world;
	int64_t sid;
	struct prng chance;
	sim_tell_fn *tell; /* the process */
	void *data;

	/* Durable. */
	enum zab_standing standing;
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	struct blob *marks; /* opaque; NULL: none were stored */
	struct sim_generation valid;
	bool has_torn_log; /* The next start finds an incomplete commit. */
	/* What was durable in the stores that were lost here. Only for who checks. */
	zxid_t wiped_zxid;
	uint32_t wiped_epoch;
	uint32_t wiped_accepted_epoch;

	/* Until the process ends. */
	bool is_open;
	bool is_staging;
	bool is_installing;
	struct sim_generation staged;
	struct list operations; /* asked for, not durable */
	struct sim_timer timer; /* the first of them is done */
	size_t batch_count;     /* how many of them are in the sync that runs */
	struct sim_timer tree_timer;
	struct blob *writing_tree; /* being written */
	zxid_t writing_zxid;
	size_t unwritten_members; /* After a crash, the host takes these changes back. */

	int64_t sync_us_min;
	int64_t sync_us_max;
	int64_t slowness; /* sim_disk_set_slowness */
	enum sim_rows rows;
	zxid_t kept_zxid; /* the rows after it stay for a learner */
	bool is_full;
	bool is_stuck;           /* sim_disk_set_stuck */
	bool has_forgotten;      /* sim_disk_forget */
	bool is_only_copy;       /* nothing that it has may be replaced */
	int64_t paused_until_us; /* its process hears nothing until then */
	int syncs;
};

void sim_disk_init(struct sim_disk *disk, struct sim_world *world, int64_t sid, uint64_t seed);
void sim_disk_release(struct sim_disk *disk);

/* A process begins to use it, and is told what gets durable (event.h). */
void sim_disk_open(struct sim_disk *disk, sim_tell_fn *tell, void *data);
/* The process ends, by a crash: of what is asked for and not durable, at most so many survive. */
void sim_disk_crash(struct sim_disk *disk, size_t survivors_max);
/* The disk takes slowness times as long, also for what it is doing; 1: as fast as it can. */
void sim_disk_set_slowness(struct sim_disk *disk, int64_t slowness);
/* Until it is taken back nothing gets durable, what it is doing included ... */
void sim_disk_set_stuck(struct sim_disk *disk, bool is_stuck);
/* ... but the first count of what was asked for: now, one by one. */
void sim_disk_sync(struct sim_disk *disk, size_t count);
/* A new, empty disk. Closed. */
void sim_disk_wipe(struct sim_disk *disk);
/* A member gives up its tree and log, as in replica/store/store_quarantine.h. Closed. */
void sim_disk_damage(struct sim_disk *disk);
/* A member keeps only its tree, as in replica/store/store_log_place.h. Closed. */
void sim_disk_lose_log(struct sim_disk *disk);
/* The last row is torn, unless the tree or the epochs were written after it. Closed. */
void sim_disk_tear(struct sim_disk *disk);
/* All that could tell its history from another goes: rows that the tree has, but for the last, and
 * marks. An earlier version left it so. Closed. */
void sim_disk_forget(struct sim_disk *disk);
/* A standalone commits a transaction, and is gone again. Closed. */
void sim_disk_write_alone(struct sim_disk *disk, struct bytes txn);
/* What is durable now, as a backup has it. Its end is sim_disk_copy_release; zeros are an empty
 * one. */
struct sim_disk_copy {
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	struct blob *marks;
	struct sim_generation valid;
};
void sim_disk_save(const struct sim_disk *disk, struct sim_disk_copy *ret_copy);
void sim_disk_copy_release(struct sim_disk_copy *copy);
/* A new disk with what is durable on another, or was on this one (sim_disk_save). Closed. */
void sim_disk_restore(struct sim_disk *disk, const struct sim_disk_copy *copy,
		      enum zab_standing standing);

/* The last zxid that is durable in the valid log. */
zxid_t sim_disk_logged(const struct sim_disk *disk);
/* The lower bound of what is committed. */
zxid_t sim_disk_committed(const struct sim_disk *disk);
/* Whether the transaction of that zxid is durable here, in a row or in the tree. */
bool sim_disk_holds(const struct sim_disk *disk, zxid_t zxid);
/* The row of that zxid; NULL. */
const struct sim_row *sim_disk_row(const struct sim_disk *disk, zxid_t zxid);
/* Return the first row above zxid, durable or not; or NULL. */
const struct sim_row *sim_disk_next_row(const struct sim_disk *disk, zxid_t zxid);
/* How many rows are asked for and not durable; how many things of any kind. */
size_t sim_disk_appending(const struct sim_disk *disk);
size_t sim_disk_pending(const struct sim_disk *disk);

/* ---- what can be asked ---- */

void sim_disk_append(struct sim_disk *disk, zxid_t zxid, struct blob *txn, zxid_t committed);
void sim_disk_set_epochs(struct sim_disk *disk, const struct zab_action *action);
/* The host keeps the contents of these files. The disk does not report their syncs. */
void sim_disk_write_members(struct sim_disk *disk);
void sim_disk_truncate(struct sim_disk *disk, zxid_t zxid);
/* Appends go to a new generation from here on. Its tree comes by sim_disk_stage_tree, which keeps a
 * reference, and is durable with its installation. */
void sim_disk_stage(struct sim_disk *disk, zxid_t base);
void sim_disk_stage_tree(struct sim_disk *disk, struct blob *tree);
void sim_disk_install(struct sim_disk *disk, const struct zab_action *action);
void sim_disk_abort(struct sim_disk *disk);
/* Trees are written one at a time, and none while a generation is installed; keeps a reference. */
void sim_disk_write_tree(struct sim_disk *disk, zxid_t zxid, struct blob *tree);
bool sim_disk_can_write_tree(const struct sim_disk *disk);

#endif
