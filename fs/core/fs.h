#ifndef FS_FS_H
#define FS_FS_H

#include <stdint.h>

#define FUSE_USE_VERSION 312
#include <fuse_lowlevel.h>

#include "fs/base/times.h"
#include "fs/core/ahead.h"
#include "fs/core/budget.h"
#include "fs/core/fetch.h"
#include "fs/core/fresh.h"
#include "fs/core/identity.h"
#include "fs/core/incidents.h"
#include "fs/core/own_grants.h"
#include "fs/host/author.h"
#include "fs/host/caller_mounts.h"
#include "fs/host/options.h"
#include "fs/inode/node.h"
#include "fs/inode/predecessor.h"
#include "fs/inode/retry.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/client/client.h"
#include "src/zk/zxid.h"

/* The log names that many different links within a period (fs/request/confine.h). */
enum { CONFINE_LOGGED_MAX = 10, CONFINE_PERIOD_MS = 10 * 60 * 1000 };

/*
 * A mount: a FUSE daemon that shows the znodes of an ensemble as files and
 * directories. All of it runs on one thread, the loop's; the two helpers that may
 * block on the kernel (fs/host/invalidator.h, fs/events/notifier.h) are processes.
 *
 *	kernel ---> ops.c ---> session/gate ---> names, file, lock, past ---> request ---> kernel
 *	                                           |           ^
 *	                                 questions |           | answers
 *	                                           v           |
 *	server <--------> core/fetch <--------> cache ---> session/drain
 *	   |                                       ^           | records of changes
 *	   |                                       |           v
 *	   +--- watch events ---> mount.c ------> events <-----+
 *	                                           |
 *	                                           +---> notifier, core/inval ---> kernel
 *
 * A folder calls only those below it in this table. What a lower one has to say goes to a `then`
 * of its caller, or waits for fs/session/drain.h.
 *
 *	fs         the start and end of a mount, the table of FUSE operations, the files of .zkfs
 *	server     a node's own zkfsd, as a child process. It uses only host and base
 *	session    the gate of reads, and what the mount does about lost, silent or better servers
 *	names      directories, lookups, mv, rm, links, stat and chmod, extended attributes
 *	past       .zkfs/at, .zkfs/since and .zkfs/stale
 *	lock       flock and fcntl locks that hold across machines
 *	file       open, read, write and close; when and how writes are committed
 *	events     the changes of others: what the kernel must drop, and their inotify events
 *	request    one FUSE request: its caller, its wait, its answer, and the attributes in that
 *	handle     the state of open files: their drafts, their openers, and who sees what
 *	modes      how modes and ACLs are stored, inherited and narrowed
 *	core       struct fs; it connects cache and inodes to the client, the clock and the kernel
 *	inode      the inodes that the kernel holds. It knows neither FUSE nor the client
 *	cache      what is known of znodes, as a step function. Pure
 *	host       the machine: /proc, helper processes, mount points, the command line
 *	base       names, values, attributes, the options, and times.h with the times. Pure
 *
 * A part of struct fs, node or znode names its owner, and nobody else writes to it.
 *
 * Rules that hold everywhere:
 *  1. A FUSE request is answered exactly once, through fs/request/request.h.
 *  2. No callback of the client and no FUSE handler ever blocks or takes a
 *     lock of our own mount; that is for the invalidator and the notifier.
 *  3. What a server reply or a watch event says is stored (fs/cache) before
 *     anybody is told of it: a racing LOOKUP must see the new state.
 *  4. A znode path is the server's full path, the chroot included. Only
 *     src/zk/name.h knows how names are shown.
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
 */
struct fs {
	const struct fs_options *options;
	const char *root_path; /* the chroot; "/" where there is none */
	struct loop *loop;
	struct fuse_session *fuse;
	struct client *client; /* NULL once the mount has ended */
	struct cache *cache;   /* see fs_cache */
	struct node_table *nodes;
	struct ahead ahead;
	struct fresh fresh;
	struct own_identity identity;
	struct author_cache authors;
	struct budget budget;
	struct incidents incidents;
	struct files *files; /* fs/file/handle.h */
	struct past *past;   /* fs/past/past.h */
	struct gate *gate;   /* fs/session/gate.h */

	struct { /* owner: fs */
		struct inval *inval;
		dev_t device;         /* of the mounted file system; 0: unknown */
		uint64_t wait_max_ms; /* the longest that the kernel lets a request take; 0: any */
		bool is_read_only;    /* by the option ro, or a remount */
	} kernel;

	struct { /* owner: fs/mount.c */
		struct own_grants grants;
		struct tls_context *word_tls; /* for four-letter words; NULL: without TLS */
		uint64_t connection_count;    /* how often is_live has become true */
		bool is_live; /* a session is established and its connection is up */
	} session;

	struct {                   /* owner: fs/session/stale.c */
		bool is_stale;     /* there is no server, and reads show old data */
		bool lacks_quorum; /* it is stale, and changes fail instead of waiting */
		bool standby_live; /* it is stale, and a server answers reads */
		bool is_cut_off;   /* a node reaches no quorum, with or without the option stale */
	} outage;

	struct {                  /* owner: fs/session/ending.c */
		bool is_stopping; /* the mount leases no more locks */
		msec_t stop_ms;   /* since when */
		bool closing;     /* the mount accepts no more writes or locks */
	} ending;

	struct {                        /* owner: fs/request */
		struct list all;        /* struct request, unanswered, oldest first */
		struct retries retries; /* of system calls that were ESTALE */
		bool knows_root;        /* The kernel has been shown the root's real mode. */
		struct confinement {    /* see fs/request/confine.h */
			struct caller_mounts mounts;
			uint64_t logged[CONFINE_LOGGED_MAX]; /* hashes of paths */
			unsigned logged_count;
			msec_t logged_until_ms;
		} confinement;
	} requests;

	struct { /* owner: fs/events */
		struct change *change;
		struct compare *compare;
		struct inject *inject;
		struct recall *recall;
		struct node *move_target; /* the to_dir of the command that is with the notifier */
		struct list audiences;    /* the readers of .zkfs/events */
		uint64_t count;           /* of audience_tell */
		bool root_is_missing;     /* another client has deleted the chroot */
		bool root_is_link;        /* it has put a symbolic link there: fs/cache/root.h */
	} events;

	struct { /* owner: fs/lock */
		struct contenders *contenders;
		struct scopes *scopes; /* NULL until the first exclusive lock */
	} locks;

	struct {                         /* owner: fs/names */
		struct virtual *virtual; /* .zkfs/ */
		struct list streams;     /* the open directories */
		struct predecessors predecessors;
		struct {
			unsigned count;
			msec_t until_ms;
		} edit_warnings;
	} names;

	/* What one layer leaves for another. The flags are for fs/session/drain.h. */
	struct {
		struct trace *trace; /* of the request that is being dispatched, or NULL */
		bool may_inject;     /* a command was queued, or what held one up has ended */
		bool has_lost_lock;  /* the znode of a held lock was deleted */
		bool is_draining;
	} handoff;

	/* These are logged once. */
	struct {
		bool of_inheritance; /* of an ACL with masked digests */
		bool of_skip;        /* of a time or mode that an ACL refuses */
		bool of_link;        /* that it fails without the option link=copy */
	} warned;
};

/*
 * Return the cache for a step, with the time and the state of the session. Calls that depend on
 * neither, such as znode_unuse, may take fs->cache.
 */
struct cache *fs_cache(const struct fs *fs);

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
