#ifndef REPLICA_STORE_STORE_SCRUB_IMPL_H
#define REPLICA_STORE_STORE_SCRUB_IMPL_H

#include <pthread.h>
#include <sys/stat.h>

#include "replica/sqlite/store_db.h"
#include "replica/store/store_scrub.h"

struct store_shared;

/* The workers keep these databases open for writing. */
enum store_held { STORE_HELD_STATE, STORE_HELD_TREE, STORE_HELD_SEGMENT, STORE_HELD_COUNT };

struct store_held_file {
	char *path; /* It is NULL if no such file is open. */
	dev_t device;
	ino_t inode;
};

struct store_scrub {
	bool has_started; /* It is set before the workers run. */
	bool has_thread;
	pthread_t thread;
	msec_t interval_ms;
	/*
	 * The thread holds this while it opens a database. SQLite opens the WAL and the wal-index
	 * by name, so during a removal it could create them again or take those of a successor.
	 */
	pthread_mutex_t opening;

	/* These belong to the thread. */
	int64_t working_since_us;
	msec_t names_due_ms;
	uint64_t pass_revision;
	bool skips_rests; /* The pass is urgent, or has a finding. */

	/* These are under the store's mutex. */
	pthread_cond_t wake;
	struct store_held_file
		files[2 * STORE_HELD_COUNT]; /* Each database is followed by its WAL. */
	uint64_t files_revision;
	uint64_t revision; /* It counts truncations and generations twice, and is odd during one. */
	bool is_stopping;
	bool is_repairing;    /* The workers go on although files are missing. */
	bool is_urgent;       /* The next pass is to begin at once. */
	msec_t calm_until_ms; /* store_scrub_hurry does nothing before this time. */
	struct store_scrub_report report;
};

/* ---- for the store and its workers ---- */

void store_scrub_init(struct store_scrub *scrub);
void store_scrub_stop(struct store *store);
void store_scrub_release(struct store_scrub *scrub);

/*
 * Call this before each task. It waits while files are missing. False: the store has failed. last
 * is how this worker last saw the directories of the data and of the log.
 */
bool store_scrub_guard(struct store_shared *shared, struct stat *last);
bool store_scrub_look(struct store_shared *shared); /* as store_scrub_look_for_files */
/* Look now, but report nothing. */
bool store_scrub_lacks_files(struct store_shared *shared);
/* Return whether other files have taken the place of both state.db and the tree. */
bool store_scrub_finds_other_store(struct store *store);

/* Call this after opening such a database, and with NULL before closing it. */
void store_scrub_note_held(struct store_shared *shared, enum store_held which,
			   const struct store_db *db);
/* Call these around a truncation and around the beginning of a generation. They cancel a pass. */
void store_scrub_begin_change(struct store_shared *shared);
void store_scrub_end_change(struct store_shared *shared);
/* With the mutex held: a new generation is valid; the files of another have been removed. */
void store_scrub_note_installed(struct store_shared *shared);
void store_scrub_wake(struct store_shared *shared);
/* Call this after a segment has left the store's list, and before its files are removed. */
void store_scrub_await_open(struct store_shared *shared);

/* ---- for the thread ---- */

/* Return -EBADMSG if a database was removed, or a file that a worker has open was replaced. */
int store_scrub_check_names(struct store_shared *shared, struct error *ret_error);

/* Return whether the pass may go on. The caller holds the store's mutex. */
bool store_scrub_is_wanted(const struct store_shared *shared);

/* Sleep in proportion to the work since the last rest, or for the pause before a second look. */
void store_scrub_rest(struct store_shared *shared);
void store_scrub_pause(struct store_shared *shared);

/* Return 0, -EBADMSG for confirmed damage, -ECANCELED, or the error that prevented the pass. */
int store_scrub_pass(struct store_shared *shared, struct error *ret_error);
/* A write has met damage, and the process will end. The next one repairs the tree at once. */
void store_scrub_leave_finding(struct store_shared *shared, const struct error *why);

#endif
