#ifndef REPLICA_DRIVER_STORE_H
#define REPLICA_DRIVER_STORE_H

#include "replica/data/reload.h"
#include "replica/driver/driver_impl.h"
#include "replica/quorum/history.h"
#include "replica/store/pace.h"

/* A snapshot from the leader is first staged row by row, and then waits until it is durable. */
enum driver_staging { DRIVER_STAGING_NOTHING, DRIVER_STAGING_ROWS, DRIVER_STAGING_INSTALLED };

struct driver_disk {
	bool intake; /* The replica may begin new transactions. */
	struct pace pace;
	zxid_t written;      /* The tree had this zxid at its last checkpoint. */
	msec_t changed_ms;   /* The tree has been ahead of its database since then; else it is 0. */
	zxid_t last_changed; /* The tree had this zxid in the last turn. */
	msec_t last_changed_ms; /* The tree reached last_changed at this time. */
	enum driver_staging staging;
	bool wants_writeout; /* A crash before the next checkpoint would cost a new history. */
	bool is_awaited;     /* A snapshot over HTTP waits for a checkpoint. */
	size_t handed_count; /* The tree worker got this many changes since it was last idle. */
	bool awaits_commits; /* A repair can finish only after more of the log is applied. */
	zxid_t withheld;     /* The log has reached this zxid in files that are missing; or 0. */
	struct history unapplied; /* A standalone server keeps these transactions for a repair. */
	bool wants_history;       /* History is to begin once the tree has reached history_zxid. */
	zxid_t history_zxid;
	msec_t epochs_due_ms; /* store_checkpoint_epochs is due then, unless the next is 0. */
	size_t epoch_writes;
	zxid_t appended;       /* This is the last append since the replica stopped serving. */
	bool wants_reload;     /* The tree was dropped for a snapshot that never arrived. */
	struct reload *reload; /* That tree is being loaded again; else it is NULL. */
};

/* The callbacks' data is the driver. */
extern const struct store_events driver_store_events;
/* Call this when the store has been loaded. */
void driver_begin_log(struct driver *driver);
/* Return the end of the log, from the tree's zxid or earlier. */
const struct history *driver_recent_log(struct driver *driver);
/* Tell the replica how far the log has got while files were missing. */
void driver_release_withheld(struct driver *driver);
/* Return false if the action is not one for the store. */
bool driver_perform_store(struct driver *driver, const struct replica_action *action);
/* Call it whenever the replica begins to serve, or takes a role in which it does not serve. */
void driver_plan_history(struct driver *driver, bool is_serving);
/* Call it once in a turn, before driver_write_tree. */
void driver_begin_history_if_due(struct driver *driver);
/* Return whether the store can take more from the leader. */
bool driver_store_has_room(struct driver *driver);
/* Call these five once a turn. While is_paused, no new transaction is admitted. */
void driver_warn_of_slow_disk(struct driver *driver);
void driver_checkpoint_epochs(struct driver *driver);
void driver_update_intake(struct driver *driver, bool is_paused);
void driver_reload_if_wanted(struct driver *driver);
void driver_write_tree(struct driver *driver);
/* Call this right before the store takes the changes of the tree. */
void driver_note_checkpoint(struct driver *driver, const struct tree *tree);
/* Return when the intake may change or a checkpoint is due; INT64_MAX if only after an event. */
msec_t driver_intake_due_ms(const struct driver *driver);
msec_t driver_writeout_due_ms(const struct driver *driver);

/* The store could not be read for a learner. If it is damaged, another member should lead. */
void driver_note_failed_read(struct driver *driver, int error);

/* Have a chore (store_chore.h) call change, with copies of dir and of text, which may be NULL. */
void driver_change_file(struct driver *driver, const char *dir, const char *text,
			void (*change)(const char *dir, const char *text));

#endif
