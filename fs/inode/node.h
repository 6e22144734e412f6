#ifndef FS_NODE_H
#define FS_NODE_H

#include <stdint.h>
#include <sys/types.h>

#include "fs/base/attrs.h"
#include "fs/host/process.h"
#include "src/base/bytes.h"
#include "src/base/list.h"
#include "src/base/map.h"
#include "src/base/msec.h"
#include "src/base/slab.h"
#include "src/zk/record.h"
#include "src/zk/zxid.h"

struct fs;
struct znode;
struct file;
struct fuse_entry_param;
struct stat;
struct value;

/*
 * Nodes: the inodes of this mount that the kernel holds. A node lives from the
 * reply that first names it until the kernel has forgotten it as often as it was
 * named (FORGET), while it is held (node_hold), and while it has attached children.
 *
 *  1. Nodeids come from a counter and are never used twice; 1 is the root.
 *  2. At most one attached node stands for a path and kind; a lookup gives that node,
 *     or a new one.
 *  3. A node never changes its type (file, link or directory): an inode that did would be
 *     unusable for the kernel from then on. A znode that is shown as the other type
 *     gets a new node; the old one is detached.
 *  4. A detached node has no name any more: its znode is gone, was created anew
 *     (another czxid), was replaced by a mv (fs/events/former.h), or is shown as another type.
 *     fs/names/gone.h says what operations on it return.
 *  5. The root is never detached and has no czxid. It stands for any znode at its path, and
 *     keeps its last attributes while there is none.
 *  6. An attached node keeps the node of its directory. An inotify watch pins only its own inode in
 *     the kernel, but the notifier needs all directories on the way to it.
 *  7. A node that is not held may move in memory between two turns of the loop, as it ages:
 *
 *	recent --- node_table_age ---> idle --- node_table_prune ---> left to the kernel
 *	   ^--------------- any search that finds it ------------------------'
 *
 *     A file or directory that is not recent is usually bare (node_bare.c), which takes a third of
 *     the memory. A search returns the full node.
 */
enum node_kind {
	NODE_FILE, /* a znode shown as a regular file, or as a symbolic link */
	NODE_DIR,  /* a znode shown as a directory */
	NODE_DATA, /* D/.data, the data of directory D */
	NODE_MODE, /* D/.ephemeral, D/.sequential, ... : how to create below D */
	NODE_ZKFS, /* .zkfs, in the root only */
	/* The entries of .zkfs (zkfs_dir.h). Inode numbers depend on these values. */
	NODE_STATUS,
	NODE_EVENTS,
	NODE_LOCAL,
	NODE_MEMBERS,
	NODE_LOCKS,
};

/* How a name below a mode directory is created; all false for plain names. */
struct create_mode {
	bool ephemeral;
	bool sequential;
	bool container;
	bool tethered;  /* ".ttl=0" below ".ephemeral": fs/file/tether.h */
	int64_t ttl_ms; /* 0: none */
};

/* The caller that has created a znode through this mount. */
struct creator {
	struct viewer caller;
	zxid_t czxid;         /* 0: there is no such caller */
	int32_t aversion;     /* the last one that is known to have the first permissions */
	bool is_default;      /* a file has the default ACL and lifetime: see fs/names/edit.h */
	bool is_successor;    /* it has those of a predecessor */
	bool has_group_write; /* of a directory: stored only if it gets another group */
	bool is_mkstemp;      /* it was created as mkstemp(3) does: see fs/file/temporary.h */
};

/* What a node asks of its open file, and tells it: see fs/file/view.h and fs/file/handle.c. */
struct node;
struct file_ops {
	bool (*is_unborn)(const struct node *node);
	void (*stat)(const struct node *node, const struct viewer *viewer, struct zk_stat *stat);
	bool (*differs)(const struct node *node, const struct zk_stat *stat);
	void (*gone)(struct node *node);
	bool (*replaced)(struct node *node, zxid_t zxid);
};

/* What the table has of a node, whether that is full or bare. */
struct node_slot {
	struct map_entry by_id;
	struct map_entry by_key; /* in the table only while attached */
	struct list age;         /* in node_table.recent, idle or abandoned; or in none */
	uint32_t child_count;    /* of attached nodes that have it as their parent */
	bool is_recent;
	bool is_bare;
};

struct node {
	struct node_slot slot;
	uint64_t nodeid;
	uint64_t parent_nodeid; /* of its directory when it was attached last; or 0 */
	uint64_t lookup_count;  /* references that the kernel holds */
	unsigned hold_count;    /* by node_hold */
	enum node_kind kind;
	struct create_mode mode; /* NODE_MODE */
	char *path;              /* the znode's; NODE_DATA and NODE_MODE: of D; owned */
	char *key;               /* of by_key; owned */
	uint64_t ino;
	zxid_t czxid; /* of the znode; 0 while the file is unborn */
	bool attached;
	struct znode *znode; /* the cache's entry of path, while attached */
	struct zk_stat stat; /* as shown last, for handles of a deleted znode */
	struct attrs attrs;  /* the stored ones that came with stat; of an unborn file, its first */
	struct attrs due;    /* set here, and stored by the next commit (fs/file/due.h) */
	bool loses_setuid;   /* with the next commit, whatever its mode is by then */
	bool is_link;
	struct creator creator;
	bool lacks_writes;         /* the ending mount has discarded some since the last commit */
	zxid_t cached_mzxid;       /* of the attributes that the kernel may have cached; 0: none */
	msec_t named_until_ms;     /* detached: fresh.cached_until_ms of that moment */
	msec_t cached_until_ms;    /* loop time until which the kernel needs no request for stat */
	struct list cached_link;   /* in node_table.cached, outdated or unsettled */
	zxid_t shown_mzxid;        /* of the attributes that the kernel got last, or 0 */
	struct attrs shown;        /* the mode, owner and group that the kernel got last */
	uid_t former_uid;          /* the owner before that, in case the kernel has discarded it */
	bool is_being_set;         /* a SETATTR awaits its reply */
	unsigned shown_count;      /* of the replies with attributes */
	struct list detached_link; /* in node_table.detached */
	struct list retype_link;   /* in node_table.changed or node_table.to_check */
	struct file *file;         /* or NULL; it holds the node (fs/file/file.h) */
	const struct file_ops *file_ops; /* set while there is a file */
	unsigned locked_dir; /* unanswered requests whose callers hold the lock of this directory */
	unsigned locked_inode;
	struct list unborn;     /* NODE_DIR, NODE_MODE: unborn files in it (fs/file/file.h) */
	bool is_empty_dir;      /* it is a directory by znode_is_empty_dir alone */
	bool has_own_data;      /* NODE_DIR: its value was set through this mount */
	unsigned lister_count;  /* NODE_DIR: streams that are not at their ends */
	msec_t listed_ms;       /* loop time when one of them was opened or read last */
	unsigned move_count;    /* by own renames */
	uint64_t successor;     /* the nodeid that its handles went to (file_move), or 0 */
	bool is_replaced;       /* its handles show another file, whose attributes it has */
	bool is_unlinked;       /* through this mount, so the kernel has dropped its name */
	bool is_removed;        /* by another client, and no target of a rename came before */
	bool is_misplaced;      /* the kernel has it under another file's name (rename.c) */
	unsigned running_count; /* handles that execve(2) has opened, or is opening */
	/* The kernel has found it in .ephemeral. An OPEN does not say which name was used. */
	bool is_claimed;
	/* See fs/events/former.h. */
	uint64_t stale_until; /* NODE_DIR: the inval_done_count that ends an old name; or 0 */
	bool is_former;
	struct value *remains;   /* the value that its handles had last; or NULL */
	struct znode *former_of; /* in use; NULL: its changes are not raised on this node */
	struct list former_link; /* in former_of->formers */
	bool former_waits;       /* in fs/events/inject.c: a FORMER of it is queued */
	bool change_waits;       /* in fs/events/inject.c: a MODIFIED of it is queued */
};

/* What an attached file or directory was when its node was freed. */
struct forgotten_node {
	struct bytes path;
	uint64_t parent_nodeid;
	zxid_t czxid;
	bool is_dir;
	bool is_link;
	bool is_empty_dir;
};

struct node_table {
	struct slabs slabs; /* of the full nodes */
	struct map by_id;   /* this and the next: struct node_slot */
	struct map by_key;
	size_t size;        /* of all nodes in the heap */
	struct list recent; /* the least recently used first */
	size_t recent_count;
	struct list idle;
	struct list abandoned; /* the directories whose last child has left */
	struct list cached;    /* the nodes whose attributes the kernel may have cached */
	struct list outdated;  /* those of them that inval_all_inodes_soon has yet to reach */
	struct list unsettled; /* those of them whose first reply the kernel has yet to take */
	struct list detached;  /* the live nodes that were detached since the last sync */
	struct list changed;   /* the nodes whose type a reported change may have outdated */
	struct list to_check;  /* those of them that a sync waits for */
	uint64_t nodeid_next;
};

/* Make the root too: nodeid 1, a directory for fs->root_path. */
void node_table_init(struct fs *fs);
/* Free all nodes, at the end of the mount, whatever references there are. */
void node_table_release(struct fs *fs);

/* ---- node_age.c: each call does one slice of the work, and true asks for another ---- */

enum { NODE_SLICE_COUNT = 1024 };
/* Free the abandoned nodes, and make the oldest recent ones idle. */
bool node_table_age(struct fs *fs, size_t recent_count_max);
/* Ask the kernel to forget the oldest idle nodes. */
bool node_table_prune(struct fs *fs);

/* ---- node.c ---- */

/* For walks through node_table.by_id. Only node_of_slot restores a bare node. */
static inline struct node_slot *node_slot_at(const struct map_entry *by_id)
{
	return map_item(by_id, struct node_slot, by_id);
}

static inline uint64_t node_slot_id(const struct node_slot *slot)
{
	return *(const uint64_t *)slot->by_id.key;
}

struct bytes node_slot_path(const struct node_slot *slot);
struct node *node_of_slot(const struct fs *fs, struct node_slot *slot);

/* The node of a nodeid; NULL is a fault of the kernel's or of zkfs: answer ESTALE. */
struct node *node_find(const struct fs *fs, uint64_t nodeid);

/* The attached node of a path, be it a file or a directory, or NULL. */
struct node *node_of_path(const struct fs *fs, struct bytes path);
/* The same, if it is live. */
struct node *node_of_path_live(const struct fs *fs, struct bytes path);
/* The attached node of that kind for path, or NULL. mode is for NODE_MODE only. */
struct node *node_of_key(const struct fs *fs, enum node_kind kind, struct bytes path,
			 const struct create_mode *mode);

/*
 * The attached node of that kind for path, made if need be. An attached node of
 * another type or czxid is detached first. czxid is 0 for kinds that have no
 * znode of their own, and for an unborn file.
 *
 * A new node has no references: hold it, or name it in a reply before anything
 * else can happen (request_reply_entry frees it if the kernel doesn't take it).
 */
struct node *node_get(struct fs *fs, enum node_kind kind, struct bytes path,
		      const struct create_mode *mode, zxid_t czxid);

/*
 * A node that is detached from the beginning. It stands for what was at path and
 * is gone, beside the node that is attached there now. It has no references, as
 * above.
 */
struct node *node_new_detached(struct fs *fs, enum node_kind kind, struct bytes path);

/* The type of a znode on this mount, and its node; the parts that tell the type are known. */
bool node_shows_dir(const struct fs *fs, const struct znode *znode);
struct node *node_of_znode(struct fs *fs, const struct znode *znode);

/* The node of path no longer fits its znode: detach it, so that the kernel looks it up again. */
void node_retyped(struct fs *fs, struct bytes path);

/*
 * For a sync: make the kernel drop the names of detached nodes, without waiting for the notifier.
 * Calls such as rename(2) check the type of a cached name and never ask the mount.
 */
void node_drop_old_names(struct fs *fs);

void node_hold(struct node *node);
void node_drop(struct fs *fs, struct node *node);
void node_forget(struct fs *fs, struct node *node, uint64_t lookup_count);
/* The same without restoring a bare node. An unknown nodeid is ignored. */
void node_forget_id(struct fs *fs, uint64_t nodeid, uint64_t lookup_count);

/* Detach a node. It stays until the kernel has forgotten it. Idempotent. */
void node_detach(struct fs *fs, struct node *node);

/* Changes of its znode are no longer raised on a former inode. Idempotent. */
void node_leave_formers(struct fs *fs, struct node *node);

/* The node was renamed through this mount, and stands for path from now on. */
void node_move(struct fs *fs, struct node *node, struct bytes path, zxid_t czxid);

/* Whether the file is unborn. It has no znode, but is found, listed and has attributes. */
static inline bool node_is_unborn(const struct node *node)
{
	return node->file && node->file_ops->is_unborn(node);
}

/* The znode was deleted or created again elsewhere: later commits fail with ESTALE. */
static inline void node_gone(struct node *node)
{
	if (node->file)
		node->file_ops->gone(node);
}

bool node_is_dir(const struct node *node);
enum attrs_type node_type(const struct node *node);
bool node_is_root(const struct node *node);
/* Whether the kind of node shows a znode. */
/* Whether the caller's process has created its znode, and nobody else has set the ACL since. */
bool node_is_created_by(const struct node *node, const struct viewer *caller);
bool node_has_znode(const struct node *node);

/* Whether a znode that is not shown as a directory is shown as a symbolic link. */
bool node_shows_link(const struct znode *znode);

/* The target of .zkfs/local. The result points into ret_target. */
enum { NODE_LOCAL_SIZE_MAX = 80 };
struct bytes node_local_target(char ret_target[NODE_LOCAL_SIZE_MAX]);

/* Show this znode from now on. */
void node_take_stat(struct node *node, const struct znode *znode);

/*
 * Give the node's attributes to its entry, if that has none of this znode or a later one. The next
 * ACL is compared with them, so that a private file stays private.
 */
void node_lend_attrs(struct node *node);

/* The stored attributes of a znode. If it has any, they get its present mtime, but no stamp. */
struct attrs node_attrs_to_keep(const struct znode *znode, bool is_dir);

/* The inode number of a thing that has no node yet: readdir and stat must agree. */
uint64_t node_ino(enum node_kind kind, struct bytes path, zxid_t czxid);

/* The same for the file or directory that a znode is shown as. */
uint64_t node_ino_of_znode(const struct znode *znode, struct bytes path, zxid_t czxid);

/* Whether the kernel holds the node or one below it, so that an inotify watch can be there. */
bool node_is_live(const struct node *node);

/*
 * Attributes, from what the cache and the open files know now, as the viewer sees
 * them (fs/file/view.h); and an entry, whose lifetimes are 0 unless watches keep the
 * attributes true (node_cache_timeout).
 */
void node_stat(struct fs *fs, struct node *node, const struct viewer *viewer,
	       struct stat *ret_stat);
void node_entry(struct fs *fs, struct node *node, const struct viewer *viewer,
		struct fuse_entry_param *ret_entry);

/* How many seconds the kernel may cache names and attributes; 0 while not all see the same. */
double node_cache_timeout(const struct fs *fs, const struct node *node);

/* The kernel is about to get these attributes of the node. Returns how long it may cache them. */
double node_note_shown(struct fs *fs, struct node *node, const struct stat *stat);

#endif
