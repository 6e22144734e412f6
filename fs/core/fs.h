#ifndef FS_FS_H
#define FS_FS_H

#include <stdint.h>

#define FUSE_USE_VERSION 312
#include <fuse_lowlevel.h>

#include "fs/core/ahead.h"
#include "fs/core/incidents.h"
#include "fs/core/node.h"
#include "fs/core/options.h"
#include "fs/core/predecessor.h"
#include "fs/core/retry.h"
#include "fs/core/znode.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/client/client.h"
#include "src/zk/zxid.h"

/*
 * A mount: a FUSE daemon that shows the znodes of an ensemble as files and
 * directories. All of it runs on one thread, the loop's; the two helpers that may
 * block on the kernel (fs/core/invalidator.h, fs/events/notifier.h) are processes.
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
 *	LOOKUP     namespace.c     what znode.c knows of f, or asks the server
 *	OPEN       open.c          whether f may be written to; a handle without a value
 *	WRITE      file.c          into the draft of the handle, in content.c
 *	FLUSH      file.c          by who opened the file, says opener.c: so it is committed,
 *	           commit_send.c   by one setData, which src/client sends
 *	reply      commit_send.c   znode.c has the new Stat, change.c takes the event for our own,
 *	                           and close(2) returns
 *	RELEASE    commit.c        nothing is left to do
 *
 * Rules that hold everywhere:
 *  1. A FUSE request is answered exactly once, through fs/core/request.h.
 *  2. No callback of the client and no FUSE handler ever blocks or takes a
 *     lock of our own mount; that is for the invalidator and the notifier.
 *  3. What a server reply or a watch event says is stored (znode.h) before
 *     anybody is told of it: a racing LOOKUP must see the new state.
 *  4. A znode path is the server's full path, the chroot included. Only
 *     fs/core/name.h knows how names are shown.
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
 * Modules (x is x.c with x.h), from the command to the kernel:
 *
 *	main.c       the order in which the parts of a mount begin and end
 *	options      the command line
 *	operands     its source and its directory
 *	report       going to the background, and telling the caller what became of it
 *	replica      a zkfsd of our own: its restarts and its log
 *	child        one run of it, as a child process
 *	messages     what that child says on stderr
 *	home         returns a node's session to its own server
 *	secure       TLS and SASL towards the servers
 *	mount        the life of a mount, from the session to the umount
 *	ending       how it ends its session
 *	memory       keeps it within the option cache=
 *	check        its invariants, for tests
 *	chroot       whether its root can be mounted
 *	stale        reads without a quorum
 *	failover     leaves a silent server early while a lock is held
 *	refusal      finds out that a server refuses its connections
 *	herd         keeps an unlock from making every mount list the lock's file
 *	kernel       the FUSE session, and what it negotiates
 *	mount_flags  the options that the kernel enforces, and remount
 *	mountpoint   what is mounted where, from /proc/self/mountinfo
 *
 *	ops          dispatches FUSE requests
 *	past_ops     takes those for .zkfs/at and .zkfs/since out first: fs/past/past.h
 *	request      a FUSE request, from its arrival to the end of its work
 *	trace        logs it at the level debug
 *	describe     its operation and paths, for that log
 *	retry        which system calls the kernel is repeating after ESTALE
 *	call         which system call has caused a request
 *	signals      whether the signal that has interrupted a caller is fatal
 *	pause        handles a request again a moment later
 *	gone         answers requests for what another client has removed
 *	reply        what the reply of a server says
 *	namespace    lookup, create, mknod, mkdir, unlink, rmdir
 *	rename.c     rename of a file
 *	rename_multi.c  its transaction
 *	rename_impl.h   what those two share
 *	rename_tree.c   rename of a directory, and RENAME_EXCHANGE
 *	subtree      a znode with all that is below it, read for that
 *	protect      whether a rename would let others read a value
 *	edit         keeps the ACL and the lifetime of a file that a program replaces
 *	edit_warn    warns where that fails, and of swap files that expose a value
 *	predecessor  remembers the files that were just removed or renamed
 *	place        what a shown name in a directory stands for
 *	name         how the name of a znode is shown
 *	stored_name  names that ZooKeeper doesn't take
 *	attr         stat, chmod, chown, touch
 *	attrs        modes, owners and times as they are stored in an ACL
 *	attr_store   changes the stored attributes of a znode
 *	birth        the ACL and the attributes of a new znode
 *	credentials  checks modes where the kernel can't
 *	link         readlink
 *	link_copy    link(2), with the option link=copy
 *	link_guard   keeps that copy as private as its source
 *	statfs       df
 *	xattr        extended attributes: what ZooKeeper knows of a znode
 *	dir          directory streams
 *	sync         fsync of a directory
 *	virtual      the files of .zkfs/
 *	incidents.h  the counts of expired sessions and lost locks
 *	readers      the reads that wait at one of them
 *	event_line   a line of .zkfs/events
 *	audience     which events a reader of .zkfs/events may see
 *
 *	file         read, write, flush, fsync, truncate of open files
 *	open.c       open
 *	create.c     create and mknod
 *	open_impl.h  what those two share
 *	pages.c      reads that fill the page cache: sendfile, splice, mmap, exec
 *	handle       open files and their handles: who holds them, and what they share
 *	commit       commits a handle
 *	commit_send.c  the requests of that commit, and their outcomes
 *	commit_state its states, and their legal moves
 *	fence        makes a commit depend on the znode of the handle's lock
 *	owner        has a quorum confirm that an ephemeral belongs to this session
 *	ttl          renews the files that this mount has created with a TTL
 *	tether       deletes an ephemeral when the handle that created it ends
 *	due          attributes that wait for a commit
 *	settle       commits all of a file, or of several, before something else
 *	lock         flock and fcntl locks: who has which, and whose close ends it
 *	lock_query.c   who has one: F_GETLK, and unlink of a locked file
 *	lock_holders.c who has one on any machine
 *	lock_lease.c   how long one is certainly held
 *	lock_check.c   their invariants
 *	lock_impl.h    what those files share
 *	lock_range   the byte ranges that can be locked
 *	contender    what a lock is on the server
 *	contenders.c   events, retries and expiry, for all contenders
 *	lease        for how long the session, and so its locks, can't expire
 *	content      what one handle reads, and what it has written
 *	draft        writes that can be laid over any version of a value
 *	opener       which process's close(2) commits a handle
 *	holder       whether a close(2) was the last one
 *	view         who sees what of a file that is written to
 *	access       whether this session may write to a znode
 *
 *	node         the inodes that the kernel holds
 *	node_age.c      makes unused ones idle, and has the kernel forget them
 *	node_bare.c     the small form of an idle one
 *	node_impl.h     what those three share
 *	node_znode.c    the node that stands for a znode
 *	znode        the cache of znodes: what is known to be true now
 *	znode_ask.c     how it asks the server
 *	znode_impl.h    what the files of the cache share
 *	znode_acl.c     the ACLs in that cache
 *	znode_era.c     what is left of it after a lost connection
 *	znode_fresh.c   how long the cache may be used
 *	znode_proof.c   renews the whole cache with one question to a zkfsd
 *	znode_limit.c   lists that are too large
 *	znode_shown.c   whether a znode is a file or a directory
 *	znode_live   reads that must prove that the session is alive
 *	znode_stale  what the cache answers when no server does
 *	root         a root that is replaced by a symbolic link
 *	listing      which names a directory does not have
 *	journal      the paths that may have changed lately, for zkrun watch
 *	ahead        reads ahead of programs that walk a tree
 *	value.c      a znode's value, shared by the cache and the handles
 *	change       watch events, told apart from own changes
 *	change_raise.c      what a change means for the kernel
 *	change_one_shot.c   one-shot watches, for watch=nodes or without recursive ones
 *	change_impl.h       what those three share
 *	moves        recognizes the mv of another client (src/zk/rename_marker.h)
 *	former       inodes of files that were replaced while they were open
 *	announced    what has been told of one znode
 *	compare      finds what was changed while the connection was lost
 *	compare_names.c     the names of a directory, for that
 *	compare_path.c      what the answer about one path means
 *	compare_impl.h      what those three share
 *	path_ring    the latest deletions, which it must not report again
 *	inject       the queue of changes that the notifier repeats on the mount
 *	inject_answer.c     answers the notifier's own requests
 *	inject_queue.c      merges and queues its commands
 *	inject_follow.c     lets them follow a renamed directory
 *	inject_move.c       queues what a mv elsewhere raises
 *	command      the commands for the notifier, and their queues
 *	prefetch     asks the server about their znodes, ahead of time
 *	turn         which directory the notifier serves next
 *	overflow     directories with more changes than the queue can hold
 *	notifier     the process that does the system calls which raise the events
 *	reach        how that process gets at the directories of the mount
 *	new_calls    the recent system calls that it needs
 *	inval        makes the kernel forget what it has cached
 */
struct fs {
	const struct fs_options *options;
	struct loop *loop;
	struct fuse_session *fuse;
	struct client *client; /* src/client: the session, run over the loop */
	struct znode_cache znodes;
	struct ahead ahead;
	struct incidents incidents;
	struct node_table nodes;
	struct predecessors predecessors;
	struct files *files;           /* open files: fs/file/file.h */
	struct contenders *contenders; /* for locks: fs/lock/contender.h */
	struct change *change;
	struct inject *inject;
	struct inval *inval;
	struct virtual *virtual; /* state behind .zkfs/ */
	struct past *past;       /* .zkfs/at and .zkfs/since: fs/past/past.h */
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
	struct retries retries;       /* of system calls that were ESTALE */
	struct tls_context *word_tls; /* for four-letter words; NULL: without TLS */
	zxid_t former_link_czxid;     /* see fs/core/root.h; or 0 */
	dev_t device;                 /* of the mounted file system; 0: unknown */
	uint64_t connection_count;    /* how often session_live has become true */
	bool session_live;            /* a session is established and its connection is up */
	bool root_is_missing;         /* another client has deleted the chroot */
	bool root_is_link;            /* it has put a symbolic link there: fs/core/root.h */
	bool is_read_only;            /* by the option ro, or a remount */
	bool is_stale;                /* there is no server, and reads show old data: fs/stale.h */
	bool lacks_quorum;            /* it is stale, and changes fail instead of waiting */
	bool standby_live;            /* it is stale, and a server answers reads */
	bool syncs_by_txn; /* the server of this connection does not confirm a sync: fs/file/sync.h
			    */
	bool is_stopping;  /* the mount leases no more locks: fs/ending.h */
	msec_t stop_ms;    /* since when */
	bool closing;      /* the mount accepts no more writes or locks */
	bool warned_of_chmod;      /* that it has no effect without the option posix */
	bool warned_of_link;       /* that it fails without the option link=copy */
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
