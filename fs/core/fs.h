#ifndef FS_FS_H
#define FS_FS_H

#include <stdint.h>

#define FUSE_USE_VERSION 312
#include <fuse_lowlevel.h>

#include "fs/base/budget.h"
#include "fs/base/incidents.h"
#include "fs/cache/znode.h"
#include "fs/core/ahead.h"
#include "fs/core/fresh.h"
#include "fs/core/identity.h"
#include "fs/core/own_grants.h"
#include "fs/host/options.h"
#include "fs/inode/node.h"
#include "fs/inode/predecessor.h"
#include "fs/inode/retry.h"
#include "fs/request/confine.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/client/client.h"
#include "src/zk/zxid.h"

/*
 * A mount: a FUSE daemon that shows the znodes of an ensemble as files and
 * directories. All of it runs on one thread, the loop's; the two helpers that may
 * block on the kernel (fs/host/invalidator.h, fs/events/notifier.h) are processes.
 *
 *	kernel --- mount.c --- ops.c ---+--- namespace.c attr.c dir.c xattr.c   names
 *	                                +--- file.c commit.c                    values
 *	                                +--- virtual.c                          .zkfs/
 *	                                         |
 *	                                      znode.c     what is known of znodes
 *	                                      znode_shown.c, and how they are shown
 *	                                         |
 *	server --- src/client ------------------+
 *	              | watch events
 *	              +--- change.c --- inject.c --- notifier, inval --- kernel
 *
 * The way of `echo x > f`, for a file that is there:
 *
 *	LOOKUP     gate.c          waits for a read lease, unless the mount has one
 *	           namespace.c     what znode.c knows of f, or asks the server
 *	OPEN       open.c          whether f may be written to; a handle without a value
 *	WRITE      admit.c         asks the server only if that may refuse the value
 *	           file.c          into the draft of the handle, in content.c
 *	FLUSH      file.c          by who opened the file, says opener.c: so it is committed,
 *	           commit_send.c   by one setData, which src/client sends
 *	reply      commit_send.c   znode.c has the new Stat, change.c takes the event for our own,
 *	           fresh.c         and close(2) returns when no other mount can miss the write
 *	RELEASE    commit.c        nothing is left to do
 *
 * Rules that hold everywhere:
 *  1. A FUSE request is answered exactly once, through fs/request/request.h.
 *  2. No callback of the client and no FUSE handler ever blocks or takes a
 *     lock of our own mount; that is for the invalidator and the notifier.
 *  3. What a server reply or a watch event says is stored (znode.h) before
 *     anybody is told of it: a racing LOOKUP must see the new state.
 *  4. A znode path is the server's full path, the chroot included. Only
 *     fs/base/name.h knows how names are shown.
 *
 * The code has its own word for some usual ones:
 *
 *	inode      "node": a znode, a directory's .data, a mode directory, or a file of
 *	           .zkfs/. The kernel names it by its nodeid
 *	unlinked   "detached", of a node: it has no name, though handles may be open
 *	flush      "settle": to commit a file's writes before something else is done with it
 *	pending    "due", of attributes: set through this mount, and stored by the next commit
 *	local      "own": made through this mount, so the kernel has raised its inotify events
 *
 * These terms are the mount's own:
 *
 *	live       of a node: the kernel holds it or one below it, so an inotify watch can be there
 *	bare       of a node: nobody has used it lately, so it is kept in a small form
 *	former     of a detached node: a mv elsewhere has replaced its file, in the same znode
 *	shown      as users see it: a shown name, a znode shown as a directory
 *	mode directory   .ephemeral, .sequential, ...: what is created in it is of that mode
 *	unborn     of a file: created here, and not on the server yet; its first commit
 *	           makes the znode. Stillborn: that failed, or is not wanted any more
 *	commit     one write to the server of all that a handle has written
 *	notice     a short-lived znode that tells other mounts of changed attributes
 *	raise      to have the kernel raise the inotify events of what others changed
 *	tell       to raise a change and to write it to the readers of .zkfs/events.
 *	           Announced is what they have been told up to now
 *	reveal     to move a file that was created in a mode directory to its real name,
 *	           in the kernel's eyes
 *
 * src/README says what each folder is for, and each file begins with its own purpose.
 */
struct fs {
	const struct fs_options *options;
	struct loop *loop;
	struct fuse_session *fuse;
	struct client *client; /* src/client: the session, run over the loop */
	struct znode_cache znodes;
	struct ahead ahead;
	struct confinement confinement;
	struct fresh fresh;
	struct incidents incidents;
	struct node_table nodes;
	struct predecessors predecessors;
	struct identity identity;
	struct own_grants own_grants;
	struct files *files;           /* open files: fs/file/file.h */
	struct admission *admission;   /* fs/file/admit.h */
	struct contenders *contenders; /* for locks: fs/lock/contender.h */
	struct scopes *scopes;         /* fs/lock/scope.h; NULL until the first exclusive lock */
	struct change *change;
	struct inject *inject;
	struct inval *inval;
	struct recall *recall;
	struct gate *gate;
	struct virtual *virtual; /* state behind .zkfs/ */
	struct past *past;       /* .zkfs/at, since and stale: fs/past/past.h */
	/* What requests need of fs/events/inject.h: inject_pump and inject_is_behind. */
	void (*on_unlocked)(struct fs *fs);
	bool (*is_behind)(const struct fs *fs, const struct node *dir);
	/* A lookup is the first to find that a live node has another type: raise that. Or NULL. */
	void (*on_retyped)(struct fs *fs, struct node *node);
	/* A node is about to be detached. Or NULL. */
	void (*on_detaching)(struct fs *fs, struct node *node);
	/* The attached node of a file or directory is about to be freed. Or NULL. */
	void (*on_forgetting)(struct fs *fs, const struct forgotten_node *node);
	/* A node is about to be made for a znode that has none. Or NULL. */
	void (*on_new_node)(struct fs *fs, const struct znode *znode);
	/* It appends the lines of .zkfs/status that only fs/mount.c knows; or NULL. */
	void (*print_status)(const struct fs *fs, struct buf *buf);
	const char *root_path;        /* the chroot; "/" where there is none */
	struct list requests;         /* struct request, unanswered, oldest first */
	struct trace *trace;          /* of the request that is being dispatched, or NULL */
	struct list streams;          /* the open directories: fs/names/dir.h */
	struct budget budget;         /* of open files */
	struct retries retries;       /* of system calls that were ESTALE */
	struct tls_context *word_tls; /* for four-letter words; NULL: without TLS */
	zxid_t former_link_czxid;     /* see fs/cache/root.h; or 0 */
	dev_t device;                 /* of the mounted file system; 0: unknown */
	uint64_t connection_count;    /* how often session_live has become true */
	bool session_live;            /* a session is established and its connection is up */
	bool root_is_missing;         /* another client has deleted the chroot */
	bool root_is_link;            /* it has put a symbolic link there: fs/cache/root.h */
	bool is_read_only;            /* by the option ro, or a remount */
	bool is_stale;     /* there is no server, and reads show old data: fs/session/stale.h */
	bool lacks_quorum; /* it is stale, and changes fail instead of waiting */
	bool standby_live; /* it is stale, and a server answers reads */
	bool is_cut_off;   /* a node reaches no quorum, with or without that option */
	bool syncs_by_txn; /* the server of this connection does not confirm a sync: fs/file/sync.h
			    */
	bool is_stopping;  /* the mount leases no more locks: fs/session/ending.h */
	msec_t stop_ms;    /* since when */
	bool closing;      /* the mount accepts no more writes or locks */
	bool warned_of_inheritance; /* of an ACL with masked digests */
	bool warned_of_skip; /* of a time or mode that an ACL refuses: fs/modes/attr_store.h */
	bool warned_of_link; /* that it fails without the option link=copy */
	const char *callers_fault; /* what /proc fails to tell of writers; NULL: nothing */
	uint64_t wait_max_ms;      /* the longest that the kernel lets a request take; 0: any */
	struct {
		unsigned count;
		msec_t until_ms;
	} edit_warnings; /* see fs/names/edit_warn.h */
};

/* Return jute.maxbuffer: that of the option, or else that of the server. */
static inline size_t fs_request_size_max(const struct fs *fs)
{
	return zk_client_frame_size_max(client_session(fs->client));
}

static inline bool fs_is_root(const struct fs *fs, struct bytes path)
{
	return bytes_equal_text(path, fs->root_path);
}

#endif
