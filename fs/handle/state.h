#ifndef FS_STATE_H
#define FS_STATE_H

#include "fs/core/checks.h"
#include "fs/handle/commit_state.h"
#include "fs/handle/content.h"
#include "fs/handle/holder.h"
#include "fs/host/process.h"
#include "fs/modes/birth.h"
#include "src/base/heap.h"

#include <sys/types.h>

/* The state of open files and their handles. fs/file/handle.h makes and frees them. */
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
	bool unlinked;         /* through this mount: what is written stays here */
	struct value *remains; /* unlinked or gone: what it holds, for all its handles; or NULL */
	struct value *paged;   /* the newest value that went into the page cache; or NULL */
	bool gone;             /* deleted or replaced by another client, or never created */
	bool unverified;       /* the connection was lost: the path may name another znode by now */
	/* While its node is unborn: */
	struct list unborn_link; /* in dir->unborn */
	struct node *dir;        /* held */
	char *shown;             /* its name in dir */
	int32_t create_flags;    /* enum zk_create_flags */
	struct birth birth;
	struct caller_credentials *maker; /* of the process that created it */
	msec_t made_ms;                   /* the wall clock */
};

/*
 * The last writer of a handle. Its ancestors are noted when it writes, because they are lost when
 * it ends: in `timeout 5 sh -c 'date; sleep 9; date' >f`, the death of sh cuts the value short.
 */
enum { WRITER_LINE_MAX = 8 };

struct writer {
	pid_t thread;
	pid_t line[WRITER_LINE_MAX]; /* its process, then the ancestors below the opener; then 0 */
	bool has_closed;             /* it has closed its descriptors of the handle since */
	bool was_opener;             /* the opener itself has written, at any time */
	off_t position;              /* the end of its last write */
};

/* The thread has edited the file that the process `opener` has opened. */
void writer_note(struct writer *writer, pid_t opener, pid_t thread);

/* Whether the process is the writer, or one of its ancestors below the opener. */
bool writer_has_in_line(const struct writer *writer, pid_t process);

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
	bool has_due;         /* its commit stores them */
	struct author author; /* of their latest change */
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

/* What the server has lately told about the edits of one handle. See fs/file/admit.h. */
struct admit_proof {
	msec_t permitted_ms;
	msec_t stat_ms; /* when it has shown the next three */
	zxid_t mzxid;
	int32_t version;
	size_t stored_size;
	msec_t tried_ms; /* of the last dry run that has succeeded */
	size_t accepted_size;
	size_t refused_size; /* or 0 */
};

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
	uint64_t dir_nodeid; /* where it was opened, or 0 */
	pid_t opener;        /* the process that opened it; 0: not known, or it can't write */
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
	struct author author; /* of the latest edit, which may be the open */
	pid_t author_thread;  /* Its further writes keep the author, until a commit begins; or 0. */
	struct seen seen;
	bool owes_value; /* open(2) has truncated or created the file; no bytes are committed yet */
	size_t accounted;     /* its part of budget.dirty_size */
	zxid_t moved_mzxid;   /* of the copy of its base that an own rename has made; or 0 */
	bool looks_truncated; /* to the next stat of its process: fs/handle/view.h */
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

/* The file is unlinked, and holds that value (or NULL: none that is known) from now on. */
void file_leave(struct file *file, struct value *remains);

/* The newest version that a handle or the page cache has, or NULL. */
struct value *file_newest_value(const struct file *file);

/*
 * The znode was deleted or created again elsewhere: later commits fail with ESTALE. It frees
 * nothing, because the file may be the last to hold the node.
 */
void file_gone(struct node *node);

/*
 * The txn zxid (0: one that nothing has shown yet) has replaced the file in its znode. True: it has
 * handles, and is gone for them; the node keeps their value.
 */
bool file_replaced(struct node *node, zxid_t zxid);

/* Whether the server lacks anything of it: bytes, a truncation, attributes, or the file. */
bool handle_is_uncommitted(const struct handle *handle);

/* Whether a commit of the handle is queued or under way. */
bool handle_is_committing(const struct handle *handle);

static inline bool handle_has_draft(const struct handle *handle)
{
	return handle_is_uncommitted(handle) || handle_is_committing(handle);
}

/* Two handles of a file are twins if /proc can't tell them apart. */
static inline bool handle_is_twin(const struct handle *handle, const struct handle *other)
{
	return other != handle && !other->released && holder_confuses(&other->held, &handle->held);
}

/* Whether its commit depends on a lock, held or lost: see fs/file/fence.h. */
bool handle_is_fenced(const struct handle *handle);

#endif
