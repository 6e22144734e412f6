#ifndef FS_HANDLE_H
#define FS_HANDLE_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "fs/file/admit.h"
#include "fs/file/rescue.h"
#include "fs/handle/state.h"
#include "fs/handle/view.h"
#include "fs/request/credentials.h"
#include "src/zk/acl.h"

/*
 * The life of files and handles (fs/handle/state.h), private to fs/file and the locks.
 *
 *  1. A struct file holds its node. It lives while it has handles, is unborn, or has
 *     an error that no fsync has reported.
 *  2. A handle lives until it is released and all that was written through it is
 *     known to be committed or lost.
 *  3. One handle of a file commits at a time: two appends of this mount needn't
 *     compete for the version.
 *  4. What is uncommitted is bounded by jute.maxbuffer for a handle, and by
 *     fs/core/budget.h for all together: a write beyond it is ENOMEM.
 */
enum {
	/* Files kept for an unreported error alone; beyond that, the oldest is forgotten. */
	FILES_FAILED_MAX = 1024,
	FILE_NUMBER_AGE_MS = 500,
	/* The client doesn't tell when its queue has room again, so it is tried after this. */
	FILE_RETRY_MS = 50,
};

struct files {
	struct fs *fs;
	struct list all;    /* struct file */
	struct list failed; /* struct file, without handles, oldest first */
	size_t failed_count;
	struct holders holders;
	uint64_t unconfirmed_connection; /* the last one whose server did not confirm a sync */
	struct admission *admission;     /* fs/file/admit.h */
	const char *callers_fault;       /* what /proc fails to tell of writers; NULL: nothing */
	pid_t last_opener;               /* the process of the latest open; or 0 */
	struct list released;  /* struct handle: the kernel has released it during a commit */
	struct list blocked;   /* struct file: its next commit waits for one of those */
	uint64_t queued_count; /* of commits, ever */
	struct heap idle;      /* struct handle, by the time of its next commit or retry */
	uv_timer_t timer;
	uv_timer_t *outage_timer; /* fs/file/outage.h */
	struct rescue *rescue;
	struct list tethers;     /* fs/file/tether.h */
	struct list temporaries; /* fs/file/temporary.h */
	struct map access;       /* fs/file/access.h */
	struct map with_ttl;     /* fs/file/ttl.h */
	bool warned_of_ttl;
	struct buf acl_memory;
	struct zk_acls acls; /* of what is created */
};

/* ---- files ---- */

/* The file of a node, made if need be. */
struct file *file_of(struct fs *fs, struct node *node);
void file_hold(struct file *file);
void file_drop(struct file *file); /* frees it if nothing needs it */

/* The error that fsync has to report, which is forgotten by this, for close(2) too. */
int file_take_error(struct file *file);

/* The end of being unborn: the file is on the server, or never will be. */
void file_born(struct file *file, zxid_t czxid);
void file_stillborn(struct file *file);

/* The handle no longer creates its file. If no other does, the file is stillborn. */
void handle_give_up_creation(struct handle *handle);

/* Whether a handle may take value in place of old, which may be NULL: 0 or ENOMEM. */
int file_admit_value(struct fs *fs, const struct value *value, const struct value *old);

/* Take an unborn file from the list of its directory: it is born, or gone. */
void file_leave_dir(struct file *file);

/* touch(1) and truncate(1) open with these flags, to change only the times or the size. */
bool file_flags_touch(int open_flags);

/* ---- handles ---- */

struct handle *handle_new(struct file *file, int open_flags, pid_t opener);
struct handle *handle_hold(struct handle *handle);
void handle_drop(struct handle *handle); /* frees it if nothing needs it */
struct handle *handle_of(const struct fuse_file_info *fi);

/* Whether the kernel has no other handle of the inode, and so can have no READ of it in flight. */
bool handle_is_alone(const struct handle *handle);

/* The handle's truncation replaces this version; with NULL, one that is not known. */
void handle_see(struct handle *handle, const struct zk_stat *stat);

/* Whether it is lost, and its draft with it. */
bool handle_is_barred(const struct handle *handle);

/* Whether its commit is patient, and has time left. */
bool handle_has_patience(const struct handle *handle);
/* Whether its commit is late, and is to be tried again. */
bool handle_is_retrying(const struct handle *handle);

/* Save the bytes that are uncommitted, if there are any. */
void handle_rescue(const struct handle *handle, enum rescue_kind kind);
/* The same for those that a refused write has dropped. */
void handle_rescue_refused(struct handle *handle);

#endif
