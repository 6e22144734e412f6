#ifndef REPLICA_STORE_STORE_WORK_H
#define REPLICA_STORE_STORE_WORK_H

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "replica/sqlite/store_append.h"
#include "replica/store/gather.h"
#include "replica/store/store.h"
#include "replica/store/store_chore.h"
#include "replica/store/store_dir.h"
#include "replica/store/store_lag.h"
#include "replica/store/store_position.h"
#include "replica/store/store_recover.h"
#include "replica/store/store_repair.h"
#include "replica/store/store_scrub_impl.h"
#include "replica/store/store_segment.h"
#include "replica/store/store_spare.h"
#include "replica/store/store_state.h"
#include "replica/store/store_tree.h"
#include "src/base/assert.h"
#include "src/base/list.h"

/*
 * The inside of a store, and what its workers do. Each struct has one owner. A worker's functions
 * get its own struct, which leads only to the fixed and the shared one. The mutex is never held
 * while something is written.
 */

/* What the log worker does in order. */
enum store_job_type {
	STORE_JOB_BATCH,
	STORE_JOB_EPOCHS,
	STORE_JOB_CHECKPOINT, /* of state.db */
	STORE_JOB_FORMAT,     /* of state.db, by is_closed */
	STORE_JOB_TRUNCATE,   /* drop the log above zxid */
	STORE_JOB_BEGIN,      /* the log is now that of generation, behind zxid */
	STORE_JOB_INSTALL,    /* that one, and the epochs, become valid */
	STORE_JOB_RENEW,      /* The same, but with a new state.db that has the old epochs. */
	STORE_JOB_ABORT,      /* the log is again that of the valid generation */
	STORE_JOB_CHORE,
};

struct store_job {
	struct list link;
	enum store_job_type type;
	/* With EPOCHS and INSTALL. */
	int64_t accepted_epoch;
	int64_t current_epoch;
	enum zab_standing standing;
	struct store_marks marks;
	zxid_t zxid;
	uint32_t generation;
	bool is_closed;
	struct store_batch batch;
	struct store_chore *chore;
};

/* The log segment that comes next. LACKING: there was no room; it is wanted again when some is. */
enum store_next { STORE_NEXT_NONE, STORE_NEXT_WANTED, STORE_NEXT_READY, STORE_NEXT_LACKING };

/* What was done, in order, and is not told yet. */
struct store_news {
	enum store_job_type type;
	uint32_t generation; /* whose log it was */
	zxid_t zxid;         /* up to which the log is durable now */
	zxid_t base_zxid;    /* where it begins */
	size_t count;        /* of transactions */
	int64_t took_us;     /* the last commit of them */
};

/* A log that waits while the one of a staged generation is written. */
struct store_parked_log {
	uint32_t generation; /* 0: none */
	enum store_next next;
	struct store_segment_mark *segments;
	size_t segment_count;
	zxid_t tree_zxid;
	zxid_t durable_zxid;
};

/* A generation whose files have to go, and the one whose tree takes its place; 0: none. */
struct store_void {
	struct list link;
	uint32_t generation;
	uint32_t successor;
};

/* Rows on their way into a staged tree. */
struct store_stage_batch {
	struct list link;
	uint32_t generation;
	size_t size;
	bool is_last;
	bool syncs;
	bool is_checkpoint; /* before_tree is called for it. */
	struct store_writeout *rows;
};

struct store_repair {
	enum store_repair_phase phase;
	uint32_t generation;
	zxid_t zxid; /* While SWITCHING, this and the digest are those of the new tree. */
	uint64_t digest;
	size_t unsynced_size;
};

/*
 * A semaphore and not a condition, after which the mutex is unlocked by a system
 * call: each is felt at one transaction a commit.
 */
struct store_thread {
	bool is_waiting; /* under the mutex: for the semaphore, which is posted once for it */
	sem_t wake;
};

/* Nobody changes it after the load. */
struct store_fixed {
	struct store_dir dir;
	char *vfs;
	struct store_append_vfs append_vfs;
	size_t segment_size;
	bool keeps_format;
	bool gathers;
	bool is_standalone;
	struct store_events events;
	void *data;
};

/* All threads use it, the scrub's too. */
struct store_shared {
	const struct store_fixed *fixed;
	atomic_bool is_hurried; /* it is being closed: nobody waits long for other programs */

	pthread_mutex_t mutex;
	/* under the mutex: to do */
	struct list jobs; /* struct store_job */
	size_t jobs_in_hand;
	size_t chores_to_run;
	size_t queue_size;
	size_t wanted_count;       /* The last batch waits until it has so many transactions. */
	struct list stage_batches; /* struct store_stage_batch */
	size_t stage_size;
	struct list voids; /* struct store_void */
	bool is_tree_busy;
	bool is_idle_awaited;  /* somebody saw that, and waits for its end */
	struct list writeouts; /* to be written, oldest first */
	bool leaves_tree;      /* they never will be: another program doesn't let go of it */
	enum store_next next;
	uint32_t generation;                 /* the log's: the valid one, or the staged */
	struct store_segment_mark *segments; /* with rows; oldest first */
	size_t segment_count;
	zxid_t tree_zxid;
	bool is_tree_durable; /* false: no segment may be removed yet (store_tree_recover) */
	bool keeps_log; /* after kept_zxid, even where the tree has passed it (store_tail.h) */
	zxid_t kept_zxid;
	struct store_parked_log parked;
	uint32_t whole_generation; /* the last whose staged tree is durable, all of it */
	bool is_stopping;
	/* under the mutex: done, and not told yet */
	/* Their memory is used again: one batch is filled while the other is written. */
	struct store_job *free_jobs[2];
	zxid_t durable_zxid;
	struct store_news *news;
	size_t news_count;
	size_t news_capacity;
	struct list written; /* oldest first */
	bool has_failed;
	struct error failure;

	struct store_thread threads[2]; /* by enum store_worker */
	struct store_scrub scrub;
};

/* The loop thread uses a worker's struct only before the start and after the end. */
struct store_log_worker {
	const struct store_fixed *fixed;
	struct store_shared *shared;
	struct store_state_db state_db;
	struct store_segment segment;
	struct store_position position;
	bool is_makeshift;                   /* the segment was made in a hurry, without a WAL */
	bool has_asked_for_next;             /* The tree worker was asked for the next segment. */
	struct store_state_row staged_state; /* what state.db will say of the staged generation */
	struct stat directories[2];          /* for store_scrub_guard */
};

struct store_tree_worker {
	const struct store_fixed *fixed;
	struct store_shared *shared;
	struct store_tree_db tree;
	struct store_spare spare;
	struct store_tree_db staged_tree;
	uint32_t staged_tree_generation; /* 0: it is not open */
	struct stat directories[2];      /* for store_scrub_guard */
};

/* The other fields are the loop thread's. */
struct store {
	struct store_fixed fixed;
	struct store_shared shared;
	struct store_log_worker log_worker;
	struct store_tree_worker tree_worker;

	pthread_t threads[2];
	bool has_threads;
	struct store_state state;
	struct store_lag_meter lag;
	zxid_t appended_zxid;
	bool is_closed;      /* state.db has STORE_CLOSED_FORMAT, or a job for that is queued. */
	zxid_t closing_zxid; /* No later transaction of the log creates a table of grants. */
	bool is_loaded;
	bool is_corked;
	struct gather gather;
	int64_t gather_due_us; /* when what waits for company is committed; INT64_MAX: none does */
	int64_t slowest_us;    /* of the commits that were told since it was asked for */
	size_t writeout_count; /* handed over, and not yet told to be durable */
	size_t writeouts_size; /* They take this much memory. */
	struct list early_writeouts; /* These wait for the log, oldest first. */
	zxid_t handed_zxid;          /* the last one's, or the tree's */
	bool has_told_failure;
	struct list chores;       /* struct store_chore, until they are done; oldest first */
	int64_t chore_wait_ms;    /* The loop has waited so long since that list was empty. */
	uint32_t last_generation; /* whose number was ever taken */
	unsigned snapshot_count;  /* being read */
	/* of the staged generation; 0: there is none */
	uint32_t staged_generation;
	bool is_installing;
	zxid_t staged_base_zxid;
	zxid_t staged_logged_zxid;
	uint64_t staged_digest;
	zxid_t valid_appended_zxid; /* of the valid generation meanwhile */
	struct store_lag_meter staged_lag;
	struct store_stage_batch *filling; /* NULL: none */
	struct store_repair repair;
};

static inline void store_lock(struct store_shared *shared)
{
	ASSERT(pthread_mutex_lock(&shared->mutex) == 0);
}

static inline void store_unlock(struct store_shared *shared)
{
	ASSERT(pthread_mutex_unlock(&shared->mutex) == 0);
}

/* The job that new transactions go with, or NULL; with the mutex held. */
static inline struct store_job *store_open_job(const struct store_shared *shared)
{
	struct store_job *last;

	if (list_is_empty(&shared->jobs))
		return NULL;
	last = list_item(shared->jobs.prev, struct store_job, link);
	return last->type == STORE_JOB_BATCH ? last : NULL;
}

/* Return whether the workers have two generations in hand. The mutex is held. */
static inline bool store_is_changing_generation(const struct store_shared *shared)
{
	return shared->parked.generation != 0 || !list_is_empty(&shared->voids);
}

/* The log worker is to take what there is; with the mutex held. */
void store_wake_to_commit(struct store *store);

/* Whether there is a job that the log worker may take; with the mutex held. */
bool store_has_job(const struct store_shared *shared);

/* The first failure is the one that counts; nothing is done after it. */
void store_fail(struct store_shared *shared, const struct error *why);

/* On the loop thread: the oldest chore is done. */
void store_tell_chore(struct store *store);

/* The log worker closes the segment that it was writing, if there is one. */
void store_end_segment(struct store_log_worker *worker);

/* Do one thing for that worker; false if there is nothing to do, or after a failure. */
bool store_work(struct store *store, enum store_worker worker);

void store_start_threads(struct store *store);
/* The workers finish what was queued first, unless something failed. */
void store_stop_threads(struct store *store);

/* With the mutex held: there is something new for that worker. */
void store_wake(struct store_shared *shared, enum store_worker worker);
/* store_wake in two steps, so that the worker doesn't wake up to wait for the mutex. */
bool store_stops_waiting(struct store_shared *shared, enum store_worker worker); /* with it held */
void store_post(struct store_shared *shared, enum store_worker worker);          /* then, without */

/* With the mutex held: files were removed, so a segment that could not be made ahead may be tried
 * again. */
void store_want_lacking(struct store_shared *shared);

/* With the mutex held: memory for a job, behind the others; wake the worker when it is filled. */
struct store_job *store_new_job(struct store *store, enum store_job_type type);
/* With the mutex held: add a transaction to the last job, or to a new one. */
void store_queue_txn(struct store *store, zxid_t zxid, struct bytes txn, zxid_t committed);
/* A job that makes epochs durable; store_state has them from this call on. */
struct store_job *store_new_epochs_job(struct store *store, enum store_job_type type,
				       const struct store_epochs *epochs);
/* Takes NULL. */
void store_job_free(struct store_job *job);

/* ---- generations: the workers' side (store_stage.c) ---- */

/* With the mutex held: have that generation removed. */
void store_add_void(struct store_shared *shared, uint32_t generation, uint32_t successor);

/* The log worker's. */
void store_stage_begin(struct store_log_worker *worker, const struct store_job *job);
int store_stage_install(struct store_log_worker *worker, const struct store_job *job,
			struct error *ret_error);
int store_stage_renew(struct store_log_worker *worker, struct store_job *job,
		      struct error *ret_error);
void store_stage_abort(struct store_log_worker *worker);

/* The tree worker's: true if there was something to do. */
bool store_stage_work_on_void(struct store_tree_worker *worker, int *ret_code,
			      struct error *ret_error);
bool store_stage_work_on_batch(struct store_tree_worker *worker, int *ret_code,
			       struct error *ret_error);

/* Takes NULL. */
void store_stage_batch_free(struct store_stage_batch *batch);

/* ---- generations: the loop thread's side (store_generation.c) ---- */

/* INSTALL was done: what was staged is what is valid. */
void store_tell_installed(struct store *store);
void store_release_generations(struct store *store);

/* Return the batch that is being filled, or a new one. */
struct store_stage_batch *store_open_batch(struct store *store, uint32_t generation);
void store_hand_over_batch(struct store *store);
/* Copy the change into that batch, and hand over a full one. Return the size of the change. */
size_t store_stage_change(struct store *store, uint32_t generation,
			  const struct tree_change *change);
/* Drop the waiting rows of that generation and of later ones. */
void store_drop_batches(struct store *store, uint32_t generation);

/* ---- repairs (store_repair.c) ---- */

/* RENEW was done. */
void store_tell_repaired(struct store *store);

/* Queue a change of the format, if it is one. The mutex must not be held. */
void store_set_closed(struct store *store, bool is_closed);

#endif
