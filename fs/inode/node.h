#ifndef FS_NODE_H
#define FS_NODE_H

#include "fs/cache/cache.h"
#include "fs/host/process.h"
#include "src/zk/name.h"

struct file;
struct queue;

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

/* What the table has of a node, whether that is full or bare. */
struct node_slot {
	struct map_entry by_id;
	struct map_entry by_key; /* in the table only while attached */
	struct list age;         /* in node_table.recent, idle or abandoned; or in none */
	uint64_t lookup_count;   /* references that the kernel holds */
	uint32_t child_count;    /* of attached nodes that have it as their parent */
	bool is_recent;
	bool is_bare;
};

struct node {
	struct node_slot slot;
	uint64_t nodeid;
	uint64_t parent_nodeid; /* of its directory at the last attach or node_get; or 0 */
	unsigned hold_count;    /* by node_hold */
	enum node_kind kind;
	struct create_mode mode; /* NODE_MODE */
	char *path;              /* the znode's; NODE_DATA and NODE_MODE: of D; owned */
	char *key;               /* of by_key; owned */
	uint64_t ino;
	zxid_t czxid; /* of the znode; 0 while the file is unborn */
	bool attached;
	bool is_link;
	bool is_empty_dir;   /* it is a directory by znode_is_empty_dir alone */
	struct znode *znode; /* the cache's entry of path, while attached */
	struct file *file;   /* or NULL; it holds the node (fs/file/file.h) */
	struct zk_stat stat; /* as shown last, for handles of a deleted znode */
	struct attrs attrs;  /* the stored ones that came with stat; of an unborn file, its first */
	struct creator creator;

	struct {                       /* owner: node.c */
		struct list link;      /* in node_table.detached */
		msec_t named_until_ms; /* the table's at that moment */
	} detached;

	struct {                  /* owner: fs/core/inval.c */
		struct list link; /* in node_table.cached, outdated or unsettled */
		msec_t until_ms;  /* until when the kernel needs no request for stat */
	} cached;

	/* The attributes that the kernel got last. */
	struct {                     /* owner: fs/request/shown.c */
		struct attrs access; /* the mode, owner and group */
		zxid_t mzxid;        /* or 0 */
		zxid_t cached_mzxid; /* the same if the kernel may have cached them; else 0 */
		uid_t former_uid;    /* the owner before, in case the kernel has discarded them */
		unsigned count;      /* of the replies with attributes */
		bool is_being_set;   /* a SETATTR awaits its reply */
		bool is_unvisited;   /* see node_may_have_watchers */
	} shown;

	/* The unanswered requests whose callers hold these locks of the kernel. */
	struct { /* owner: fs/request/request.c */
		unsigned dir;
		unsigned inode;
	} locked;

	struct {                         /* owner: fs/events */
		struct list retype_link; /* in node_table.changed or node_table.to_check */
		struct queue *queue;     /* of the commands that wait in it; or NULL */
		/* For the next five, see fs/events/former.h. */
		struct list former_link; /* in former_of->formers */
		struct znode *former_of; /* in use; NULL: its changes are not raised on this node */
		struct value *remains;   /* the value that its handles had last; or NULL */
		uint64_t stale_until; /* the inval_done_count that ends an old name in it; or 0 */
		bool is_former;
		bool former_waits; /* a FORMER of it is queued */
		bool change_waits; /* a MODIFIED of it is queued */
		bool has_own_data; /* NODE_DIR: its value was set through this mount */
		bool is_removed;   /* by another client, and no target of a rename came before */
	} events;

	struct {                    /* owner: fs/file */
		struct attrs due;   /* set here, and stored by the next commit (fs/file/due.h) */
		struct list unborn; /* NODE_DIR, NODE_MODE: the unborn files in it */
		uint64_t successor; /* the nodeid that its handles went to (file_move), or 0 */
		unsigned running_count; /* handles that execve(2) has opened, or is opening */
		bool loses_setuid;      /* with the next commit, whatever its mode is by then */
		bool lacks_writes; /* the ending mount has discarded some since the last commit */
		bool is_unborn;   /* it has no znode yet, but is found, listed and has attributes */
		bool is_replaced; /* its handles show another file, whose attributes it has */
	} open;

	struct {                       /* owner: fs/names */
		msec_t listed_ms;      /* NODE_DIR: when a stream of it was opened or read last */
		unsigned lister_count; /* of those that are not at their ends */
		unsigned move_count;   /* by own renames */
		bool is_unlinked;      /* through this mount, so the kernel drops its name */
		bool is_misplaced;     /* the kernel has it under another file's name */
		/* The kernel has found it in .ephemeral. An OPEN does not tell the name. */
		bool is_claimed;
	} names;
};

/* Work on many nodes is done in slices of NODE_SLICE_COUNT, between the turns of the loop. */
enum { NODE_ROOT_ID = 1, NODE_SLICE_COUNT = 1024 };

/* What a file or directory was before it lost its name or was freed. Its taker frees it. */
struct node_record {
	struct list link;
	uint64_t nodeid;
	zxid_t czxid;
	zxid_t mzxid;
	bool is_dir;
	char path[];
};

struct node_table {
	struct cache *cache;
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
	msec_t named_until_ms;       /* the fresh_now_ms until which the kernel may have names */
	struct forgotten *forgotten; /* the table of fs/inode/forgotten.h; or NULL */
	/* The outputs, for fs/events/compare.h: */
	struct list detach_records; /* of live nodes */
	struct list free_records;   /* of attached nodes, if watchers may know them by a list */
};

/* Make the root too, a directory for the cache's root_path. */
struct node_table *node_table_new(struct cache *cache);
/* Free all nodes, at the end of the mount, whatever references there are. */
void node_table_free(struct node_table *nodes);

/* Take the oldest record of one of the outputs, or NULL. */
struct node_record *node_next_record(struct list *records);

/* Make a recent node that is not held, and whose attributes the kernel has dropped, idle. */
void node_make_idle(struct node_table *nodes, struct node *node);
void node_note_use(struct node_table *nodes, struct node *node);
/* Take it out of the list that its age has put it in. */
void node_leave_age(struct node_table *nodes, struct node *node);

/* For walks through node_table.by_id. Only node_of_slot restores a bare node. */
static inline struct node_slot *node_slot_at(const struct map_entry *by_id)
{
	return map_item(by_id, struct node_slot, by_id);
}

static inline struct node *node_of_full_slot(const struct node_slot *slot)
{
	return list_item(slot, struct node, slot);
}

static inline uint64_t node_slot_id(const struct node_slot *slot)
{
	return *(const uint64_t *)slot->by_id.key;
}

struct bytes node_slot_path(const struct node_slot *slot);
struct node *node_of_slot(struct node_table *nodes, struct node_slot *slot);

/* The node of a nodeid; NULL is a fault of the kernel's or of zkfs: answer ESTALE. */
struct node *node_find(struct node_table *nodes, uint64_t nodeid);

/* The attached node of a path, be it a file or a directory, or NULL. */
struct node *node_of_path(struct node_table *nodes, struct bytes path);
/* The same, if it is live. */
struct node *node_of_path_live(struct node_table *nodes, struct bytes path);
/* The attached node of that kind for path, or NULL. mode is for NODE_MODE only. */
struct node *node_of_key(struct node_table *nodes, enum node_kind kind, struct bytes path,
			 const struct create_mode *mode);

/*
 * The attached node of that kind for path, made if need be. An attached node of
 * another type or czxid is detached first. czxid is 0 for kinds that have no
 * znode of their own, and for an unborn file.
 *
 * A new node has no references: hold it, or name it in a reply before anything
 * else can happen (request_reply_entry frees it if the kernel doesn't take it).
 */
struct node *node_get(struct node_table *nodes, enum node_kind kind, struct bytes path,
		      const struct create_mode *mode, zxid_t czxid);

/*
 * A node that is detached from the beginning. It stands for what was at path and
 * is gone, beside the node that is attached there now. It has no references, as
 * above.
 */
struct node *node_new_detached(struct node_table *nodes, enum node_kind kind, struct bytes path);

/* The type of a znode on this mount; the parts that tell the type are known. */
bool node_shows_dir(struct node_table *nodes, const struct znode *znode);

struct node *node_hold(struct node *node);
void node_drop(struct node_table *nodes, struct node *node); /* NULL is fine */
void node_forget(struct node_table *nodes, struct node *node, uint64_t lookup_count);
/* The same without restoring a bare node. An unknown nodeid is ignored. */
void node_forget_id(struct node_table *nodes, uint64_t nodeid, uint64_t lookup_count);

/* Detach a node. It stays until the kernel has forgotten it. Idempotent. */
void node_detach(struct node_table *nodes, struct node *node);

/* Changes of its znode are no longer raised on a former inode. Idempotent. */
void node_leave_formers(struct node_table *nodes, struct node *node);

/* The node was renamed through this mount, and stands for path from now on. */
void node_move(struct node_table *nodes, struct node *node, struct bytes path, zxid_t czxid);

bool node_is_dir(const struct node *node);
enum attrs_type node_type(const struct node *node);
bool node_is_root(const struct node *node);
/* Whether the caller's process has created its znode, and nobody else has set the ACL since. */
bool node_is_created_by(const struct node *node, const struct viewer *caller);
/* Whether the kind of node shows a znode. */
bool node_has_znode(const struct node *node);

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

/*
 * A time that differs from others in the same millisecond by a count, in microseconds: where
 * times are floating-point numbers, as in Python, nanoseconds are lost.
 */
struct timespec node_time_of(msec_t ms, uint32_t count);
/* When the value or the names have changed last. dir is the entry of a directory, or NULL. */
msec_t node_changed_ms(const struct znode *dir, const struct zk_stat *zk_stat,
		       const struct attrs *stored);

/* The stored attributes of a znode. If it has any, they get its present mtime, but no stamp. */
struct attrs node_attrs_to_keep(const struct znode *znode, bool is_dir);

/* The inode number of a thing that has no node yet: readdir and stat must agree. */
uint64_t node_ino(enum node_kind kind, struct bytes path, zxid_t czxid);

/* The same for the file or directory that a znode is shown as. */
uint64_t node_ino_of_znode(const struct znode *znode, struct bytes path, zxid_t czxid);

/* Whether the kernel holds the node or one below it, so that an inotify watch can be there. */
bool node_is_live(const struct node *node);
/*
 * Whether it is a live directory whose entries somebody may watch. One that the notifier has made
 * is unvisited until another caller gets it. Until then the kernel may not cache its name, so
 * inotify_add_watch(2) needs a lookup. (A fanotify mark on the whole mount does not count.)
 */
bool node_may_have_watchers(const struct node *node);

#endif
