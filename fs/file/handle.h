#ifndef FS_HANDLE_H
#define FS_HANDLE_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "fs/core/fs.h"
#include "fs/file/admit.h"
#include "fs/file/commit_state.h"
#include "fs/file/content.h"
#include "fs/file/file.h"
#include "fs/file/holder.h"
#include "fs/file/opener.h"
#include "fs/file/rescue.h"
#include "fs/file/view.h"
#include "fs/file/writer.h"
#include "fs/modes/birth.h"
#include "fs/request/checks.h"
#include "fs/request/credentials.h"
#include "src/base/buf.h"
#include "src/base/heap.h"
#include "src/base/list.h"
#include "src/base/map.h"
#include "src/zk/acl.h"

/*
 * Files and handles: the state behind fs/file/file.h, private to fs/file and the locks.
 *
 *  1. A struct file holds its node. It lives while it has handles, is unborn, or has
 *     an error that no fsync has reported.
 *  2. A handle lives until it is released and all that was written through it is
 *     known to be committed or lost.
 *  3. One handle of a file commits at a time: two appends of this mount needn't
 *     compete for the version.
 *  4. What is uncommitted is bounded by jute.maxbuffer for a handle, and by
 *     fs/base/budget.h for all together: a write beyond it is ENOMEM.
 */
enum {
	/* Files kept for an unreported error alone; beyond that, the oldest is forgotten. */
	FILES_FAILED_MAX = 1024,
	FILE_APPEND_AGE_MS = 1000,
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
	pid_t last_opener; /* the process of the latest open; or 0 */
	struct list
		released; /* struct handle: the kernel has released it, and it is being committed */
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

struct file {
	struct list link;
	struct list failed_link;
	struct list blocked_link;
	struct fs *fs;
	struct node *node;         /* held */
	struct list handles;       /* the one that was written to last comes first */
	struct list locks;         /* fs/lock/lock.h */
	struct list queue;         /* handles whose commits wait for the one under way */
	struct handle *committing; /* the handle whose commit is under way */
	unsigned use_count;
	int error;             /* of a failed commit, until an fsync reports it */
	bool error_is_of_lost; /* only handles that had lost their lock or session have failed */
	bool error_is_of_edit; /* write(2) has reported it, so a successful commit ends it too */
	bool unborn;           /* not on the server yet */
	bool unlinked;         /* through this mount: what is written stays here */
	struct value *remains; /* unlinked or gone: what it holds, for all its handles; or NULL */
	struct value *paged;   /* the newest value that went into the page cache; or NULL */
	bool gone;             /* deleted or made anew elsewhere, or never made */
	bool unverified;       /* the connection was lost: the path may name another znode by now */
	/* While unborn: */
	struct list unborn_link; /* in dir->unborn */
	struct node *dir;        /* held */
	char *shown;             /* its name in dir */
	int32_t create_flags;    /* enum zk_create_flags */
	struct birth birth;
	struct caller_credentials *maker; /* of the process that created it */
	msec_t made_ms;                   /* the wall clock */
};

/* What the open(2) of a handle has to do with the creation of its file. */
enum handle_origin {
	HANDLE_OPENED,  /* nothing, or nothing any more */
	HANDLE_CREATES, /* the file is unborn, and the commit of this handle creates it */
	HANDLE_CREATED, /* open(2) has created the znode, and nothing is committed yet */
};

/* The name under which the kernel has the file of a handle. */
enum handle_name {
	HANDLE_NAMED,   /* its real one */
	HANDLE_HIDDEN,  /* it was created in a mode directory, and is not revealed yet */
	HANDLE_ALIASED, /* it may be open in a mode directory, where no watcher sees its writes */
};

/* What a handle has to do about the due attributes of its file: see fs/file/due.h. */
struct handle_duty {
	bool has_due;       /* its commit stores them */
	bool clears_setuid; /* a user other than root has written since the last commit or chmod */
	bool stores_ahead;  /* due_store_ahead is under way */
	struct storing *after_ahead; /* the due_store that waits for that, or NULL */
};

/* Why a handle has lost its draft. All its reads and writes fail from then on. */
enum handle_discard { DISCARDED_NOTHING, DISCARDED_FOR_END, DISCARDED_FOR_KILL };

/* The version that a handle's truncation or creation replaces. Any after it is a later value. */
struct seen {
	zxid_t mzxid; /* SEEN_UNKNOWN: no value counts as later */
	int32_t version;
	bool is_empty;
	uint64_t turn; /* files->queued_count when it was taken */
};

#define SEEN_UNKNOWN INT64_MAX

struct handle {
	struct list link; /* in file->handles */
	struct file *file;
	unsigned use_count;
	bool released;             /* by the kernel */
	struct list released_link; /* in files->released */
	uint32_t remembered;       /* for fs/file/policy.h */
	enum handle_discard discarded;

	/* These fields describe the opener and its open call. */
	bool writable;
	enum handle_origin origin;
	enum handle_name name;
	pid_t opener; /* the process that opened it; 0: not known, or it can't write */
	struct viewer viewer;
	struct held_file held;
	uint64_t first_owner;  /* the lock owner of its first WRITE or FLUSH; 0: none yet */
	struct node *runs;     /* held: the inode that execve(2) has opened by it; or NULL */
	bool is_sequential;    /* the server chooses the end of its name */
	bool is_tethered;      /* the znode that it creates ends with it */
	struct tether *tether; /* from its create on, if is_tethered: fs/file/tether.h */

	/* What it reads and writes: */
	struct content content;
	struct admit_proof proof;
	struct writer writer;
	struct seen seen;
	bool owes_value; /* open(2) has truncated or created the file; no bytes are committed yet */
	size_t accounted;     /* its part of budget.dirty_size */
	zxid_t moved_mzxid;   /* of the copy of its base that an own rename has made; or 0 */
	bool looks_truncated; /* to the next stat of its process: fs/file/view.h */
	bool was_edited;      /* at any time */
	msec_t written_ms;    /* the wall clock at the last write, or at open */
	msec_t read_ms;       /* loop time of open(2), or of the last read */
	msec_t dirty_ms;      /* loop time of the first write that no commit has taken; 0: none */

	/* Its locks: */
	unsigned lock_count;
	const char *fence;    /* the znode of one of them, or NULL: fs/file/fence.h */
	bool lost;            /* it has lost one, or its session has expired */
	bool survives;        /* its draft has survived that expiry: fs/file/outage.h */
	unsigned older_count; /* how often the servers had lost their data when it was opened */

	/* Its commit: */
	struct commit commit;
	struct grants grants; /* those that its draft was edited under: fs/file/fence.h */
	struct checks checks; /* of its latest write */
	struct handle_duty duty;
	struct heap_entry idle; /* in files->idle */
	int error;              /* of a failed commit, until a FLUSH reports it */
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

/* The file is unlinked, and holds that value (or NULL: none that is known) from now on. */
void file_leave(struct file *file, struct value *remains);

/* Whether a handle may take value in place of old, which may be NULL: 0 or ENOMEM. */
int file_admit_value(struct fs *fs, const struct value *value, const struct value *old);

/* The newest version that a handle or the page cache has, or NULL. */
struct value *file_newest_value(const struct file *file);

/* Take an unborn file from the list of its directory: it is born, or gone. */
void file_leave_dir(struct file *file);

/* touch(1) and truncate(1) open with these flags, to change only the times or the size. */
bool file_flags_touch(int open_flags);

/* ---- handles ---- */

struct handle *handle_new(struct file *file, int open_flags, pid_t opener);
void handle_hold(struct handle *handle);
void handle_drop(struct handle *handle); /* frees it if nothing needs it */
struct handle *handle_of(const struct fuse_file_info *fi);

/* Whether the kernel has no other handle of the inode, and so can have no READ of it in flight. */
bool handle_is_alone(const struct handle *handle);

/* Whether the server lacks anything of it: bytes, a truncation, attributes, or the file. */
bool handle_is_uncommitted(const struct handle *handle);

/* The handle's truncation replaces this version; with NULL, one that is not known. */
void handle_see(struct handle *handle, const struct zk_stat *stat);

/* Whether a commit of the handle is queued or under way. */
bool handle_is_committing(const struct handle *handle);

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
