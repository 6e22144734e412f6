#ifndef FS_ZNODE_H
#define FS_ZNODE_H

#include <stdint.h>

#include "fs/base/attrs.h"
#include "fs/cache/journal.h"
#include "src/base/bytes.h"
#include "src/base/list.h"
#include "src/base/map.h"
#include "src/base/slab.h"
#include "src/zk/changed.h"
#include "src/zk/jute.h"
#include "src/zk/kind.h"
#include "src/zk/record.h"

struct announced;
struct fs;
struct cached_listing;
struct zk_reply;

/*
 * The cache of znodes. Each part of an entry (Stat, data, children) is either
 * known to be true, or not known:
 *
 *  - A reply makes a part known: ZooKeeper sends the event of every earlier change
 *    before a reply that shows it (DataTree triggers the watches while it applies
 *    the txn).
 *  - A watch event makes it unknown, as does the loss of the connection, or a third
 *    of the session timeout without a byte from the server. A part is known again if the
 *    server says after a reconnection that it has not changed (znode_era.c).
 *  - A part that no watch covers (no READ permission; before the watch is set) is
 *    known only during the callbacks of the reply that brought it.
 *
 * So a read that is answered from the cache shows all that the server has told,
 * and when the server falls silent, such answers end after a third of the
 * session timeout.
 *
 * Every answer comes with the znode's ACL, which holds its attributes (znode_acl.c).
 *
 * Memory is bounded by fs/memory.h: beyond unpinned_max, the least recently used entries are freed.
 * An entry that is in use loses its value instead. The rest of it is pinned: its ACL, which new
 * znodes may inherit, and its list of children if that is needed to find deletions after a
 * reconnection. An entry that tells what no server knows is spared: it loses its value, its
 * list and its ACL, and is freed only when such entries take a quarter of the cache.
 */

/* Whoever wants a longer list of children gets EFBIG. */
enum { ZNODE_LIST_SIZE_MAX = 64 << 20 };

/* How long an answer stands for what no event reports: see znode_is_recent. */
enum { ZNODE_RECENT_MS = 1000 };

/*
 * Lock contenders don't make a directory, so a list of children is fetched to
 * see whether all are contenders. A znode with more children than this is a
 * directory anyway.
 */
enum { ZNODE_CONTENDERS_MAX = 10000 };

/* A value is immutable and shared: the cache and open handles hold references. */
struct value {
	unsigned reference_count;
	unsigned open_count; /* the references of open files */
	zxid_t czxid;        /* the znode that it belongs to */
	zxid_t mzxid;
	int32_t version;
	int32_t aversion;
	msec_t mtime;
	bool is_null;
	size_t size;
	uint8_t data[];
};

struct value *value_new(struct bytes data, const struct zk_stat *stat);
struct value *value_hold(struct value *value);
void value_drop(struct value *value); /* NULL is fine */
/*
 * Make *slot, a reference of an open file, refer to value, which may be NULL. *open_size counts
 * each value once, for as long as it has such references.
 */
void value_keep_open(struct value **slot, struct value *value, size_t *open_size);
struct bytes value_data(const struct value *value);
/* The fields of the Stat that the value knows; the others are 0. */
struct zk_stat value_stat(const struct value *value);

enum {
	ZNODE_STAT = 1,     /* exists, and its Stat */
	ZNODE_DATA = 2,     /* the value too */
	ZNODE_CHILDREN = 4, /* the names of its children too */
	ZNODE_ACL = 8,      /* for znode_forget only: whoever gets the Stat gets the ACL */
	ZNODE_ALL = 15,     /* for znode_forget only: the znode was deleted, or replaced */
};

/*
 * One-shot watches that the server holds for this session on a znode: without a
 * recursive watch, every question sets one. A data watch tells of its value and
 * its end, a child watch of its children's names and its end. While both are
 * armed, what is known of the znode is covered.
 */
enum {
	ZNODE_DATA_WATCH = 1,
	ZNODE_CHILD_WATCH = 2,
	ZNODE_BOTH_WATCHES = ZNODE_DATA_WATCH | ZNODE_CHILD_WATCH,
	/* The largest number of questions in flight that only arm watches. */
	ZNODE_ARMING_MAX = 512,
};

struct znode_acl {
	bool is_known; /* it is that of the newest Stat */
	bool is_asked;
	bool is_doubted;      /* it is asked for again although it is known */
	bool is_refused;      /* the session may not read it: list is empty */
	bool awaits_stat;     /* a refusal has no Stat, so the next one says what it holds for */
	bool refuses_notices; /* somebody may set it, but not create a notice below the znode */
	zxid_t czxid;
	int32_t aversion;
	uint64_t serial; /* A later answer has a higher one: see acl_count. */
	struct zk_acls list;
	void *memory;
	struct map_entry by_hash;
	uint64_t hash; /* rename_marker_hash of the path while in cache->by_hash; else 0 */
};

/*
 * The entry of a znode. A value or list that isn't known any more is kept until
 * memory is needed: the zxids of a later Stat tell whether it still holds.
 */
struct znode {
	struct map_entry by_path;
	struct list lru;    /* unlinked: it is in use, and has nothing left to drop */
	uint32_t overhead;  /* its part of the cache's */
	bool is_gone;       /* the znode that it describes was deleted */
	bool is_spared;     /* lru is in cache->spared */
	bool is_recalled;   /* known was taken from last_known, whose Stat may be outdated */
	size_t pinned_cost; /* its part of the cache's */
	char *path;         /* owned */
	unsigned known;     /* ZNODE_* that are known to be true */
	/* For znode_stale.h: the parts of the last answer that no event has contradicted. */
	unsigned last_known;
	unsigned asked; /* questions in flight */
	bool is_kept;   /* the entry stays although nothing is known */
	bool exists;    /* meaningful while ZNODE_STAT is known */
	bool readable;  /* data and children may be read, as far as is known */
	bool refused;   /* the last read got NOAUTH; EXISTS sets neither this nor readable */
	struct zk_stat stat;
	struct znode_acl acl;
	struct attrs attrs;    /* from the ACL that was known last */
	zxid_t attrs_czxid;    /* of the znode that attrs belongs to; 0: none were read */
	bool attrs_are_lost;   /* a setACL has removed them, and attrs keeps the znode private */
	bool attrs_are_raised; /* watchers know of the change that the next ACL will show */
	unsigned acl_tries;    /* answers in a row that the ACL did not fit */
	struct value *value;   /* of stat.mzxid while ZNODE_DATA is known; or NULL */
	struct zk_kind kind;   /* of the znode with kind_czxid: see znode_kind */
	zxid_t kind_czxid;
	struct jute_strings children; /* while ZNODE_CHILDREN is known */
	void *children_memory;
	zxid_t children_pzxid; /* of the Stat that the list came with */
	int32_t children_cversion;
	struct {
		zxid_t czxid;
		uint32_t deletes;
		int32_t child_count;
		msec_t refused_ms;
		bool was_refused;
		bool was_withheld;
	} unlistable;             /* see znode_limit.c */
	msec_t checked_ms;        /* loop time of the last reply about it */
	unsigned checked_round;   /* the cache's round at that reply */
	unsigned era;             /* the cache's when the entry was last looked up */
	zxid_t checked_zxid;      /* the session's last zxid at that reply */
	msec_t confirmed_ms;      /* loop time when the last question was sent that got a Stat */
	unsigned confirmed_round; /* the cache's recent_round at its reply; 0: doubted since */
	msec_t looked_up_ms;      /* this and the next: by a walk (fs/core/ahead.h), in loop time */
	msec_t opened_ms;
	/* For fs/cache/listing.h: */
	struct cached_listing *listing; /* owned; or NULL */
	unsigned unlisted_count;        /* lookups that found no listing */
	unsigned mean_name_size;        /* in the last list, which may have been evicted; or 0 */
	bool awaits_names_stat;         /* No Stat shows the change at names_changed_ms yet. */
	/*
	 * The wall clock when this mount has heard of a name that came or went; 0: of
	 * none yet. pzxid, which the Stat has, is no time.
	 */
	msec_t names_changed_ms;
	zxid_t file_czxid; /* of the empty file that this mount has made here; 0: none */
	struct list waiting;
	struct list formers;     /* struct node: see fs/events/former.h */
	unsigned replaced_count; /* of former inodes that a mv has left: part of the inode number */
	unsigned use_count;      /* nodes that stand for it */
	struct list arming;      /* in cache->to_arm, while a watch is to be armed */
	unsigned armed;          /* ZNODE_*_WATCH that the server holds */
	/* For change_one_shot.c: what the next answer tells watchers of. */
	bool changed;                /* an event has told of a newer value */
	zxid_t changed_after;        /* a value is newer if its mzxid is above this; 0: not asked */
	struct announced *announced; /* owned; used by change_one_shot.c; or NULL */
};

/* A reply has told what a znode is now, and brought these parts; 0: it doesn't exist. */
typedef void (*znode_seen_fn)(struct fs *fs, struct znode *znode, unsigned parts);
/* A reply has told the Stat of a znode that a node stands for. */
typedef void (*znode_answered_fn)(struct fs *fs, struct znode *znode);
/* A getACL has shown another type, mode, owner or group, which no notice has reported. */
typedef void (*znode_attrs_fn)(struct fs *fs, struct znode *znode);
/* Its list of children is about to be replaced or dropped. */
typedef void (*znode_relisting_fn)(struct fs *fs, struct znode *znode);
/* The kernel begins to hold the znode's node. */
typedef void (*znode_held_fn)(struct fs *fs, struct znode *znode);

/* What a zkfsd has said of changes without events: see znode_proof.c. */
struct znode_proof {
	bool is_known;
	bool is_asked;
	bool is_refused;     /* the server of this connection does not know the question */
	bool has_chain;      /* settled_zxid is valid */
	zxid_t zxid;         /* the proof covers the entries that were read at this zxid or later */
	zxid_t settled_zxid; /* the cache has taken all such changes up to this one */
	uint64_t ids_hash;   /* of the connection that read those entries */
	msec_t checked_ms;
	unsigned checked_round;
	uint64_t id;
};

/* See znode_era.c. */
struct znode_eras {
	unsigned now;
	unsigned history_era;     /* the zxids of earlier eras count another history */
	unsigned kept_round;      /* the last_known of an earlier round needs a resumed cache */
	unsigned resumable_round; /* the cache has heard of all changes since this round */
	bool is_resumed; /* also of those before this connection, or the one that was just lost */
};

struct znode_cache {
	struct slabs slabs;
	struct map by_path;
	struct map by_hash; /* the entries that have an ACL */
	struct list lru;
	struct list spared;
	size_t spared_cost;
	size_t size;           /* of values, ACLs and lists */
	size_t overhead;       /* what the entries take in the heap besides that */
	size_t pinned_cost;    /* the part of those two that no eviction can free */
	size_t unpinned_max;   /* the bound of the other part */
	unsigned round;        /* counts znode_check_again */
	unsigned recent_round; /* counts znode_end_recent, from 1 */
	bool watched;          /* the recursive watch is set: events cover all that is readable */
	bool one_shot;         /* no recursive watch: one-shot watches cover what was asked about */
	struct znode_proof proof;
	struct znode_eras eras;
	zxid_t witness_zxid; /* of the latest change that a Stat or an event has shown */
	struct journal journal;
	bool limits_lists; /* the servers tolerate src/zk/list_limit.h and kind.h */
	bool warned_of_exposure;
	uint64_t acl_count;       /* of the ACLs and refusals that were stored */
	unsigned malformed_count; /* of attributes that were logged as such */
	struct list to_arm;
	size_t arming_count;             /* questions in flight that only arm watches */
	znode_seen_fn on_seen;           /* one_shot: runs for each reply, before those who asked */
	znode_held_fn on_held;           /* one_shot */
	znode_attrs_fn on_attrs;         /* or NULL */
	znode_relisting_fn on_relisting; /* or NULL */
	znode_answered_fn on_answered;   /* runs after on_seen, before those who asked; or NULL */
};

void znode_cache_init(struct znode_cache *cache);
void znode_cache_release(struct znode_cache *cache);

static inline size_t znode_cache_cost(const struct znode_cache *cache)
{
	return cache->size + cache->overhead;
}

/* Free some entries of deleted znodes, and some beyond unpinned_max. True: there are more. */
bool znode_cache_shrink(struct fs *fs);

/* Whether the entry tells what no server knows. */
static inline bool znode_is_remembered(const struct znode *znode)
{
	return !znode->is_gone && (znode->names_changed_ms || znode->file_czxid ||
				   znode->replaced_count || znode->attrs_are_lost);
}

/*
 * Get the wanted parts of a znode. then runs once: before this returns if they
 * are known, else when the server has answered.
 *
 *	code ZK_OK      the parts are in znode until then returns
 *	code ZK_NONODE  it doesn't exist (znode may be NULL); see also fs/cache/root.h
 *	other           error is what to answer; znode may be NULL
 *
 * Equal questions in flight are asked once.
 */
typedef void (*znode_then_fn)(void *data, int32_t code, int error, struct znode *znode);
void znode_get(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then, void *data);

/* The same for ZNODE_STAT and the parts that znode_is_shown_as_dir needs. */
void znode_get_shown(struct fs *fs, struct bytes path, znode_then_fn then, void *data);

/* Whether znode_get_shown would answer from the entry at once. */
bool znode_can_be_shown(const struct fs *fs, const struct znode *znode);
/* The entry of path if it would, else NULL. */
struct znode *znode_peek_shown(const struct fs *fs, struct bytes path);

/*
 * Ask for one part, even if it is known. Nobody waits for the answer, and nothing is asked without
 * a server. Right after an own write, this brings the new state in the same round trip.
 */
void znode_refresh(struct fs *fs, struct bytes path, unsigned part);
/* The same for the ACL of a cached znode. */
void znode_refresh_acl(struct fs *fs, struct bytes path);

/* The entry of path, or NULL, without asking. Its `known` tells which parts are true. */
struct znode *znode_peek(const struct fs *fs, struct bytes path);
/* The Stat that is known to be true, or NULL. */
static inline const struct zk_stat *znode_peek_stat(const struct fs *fs, struct bytes path)
{
	const struct znode *znode = znode_peek(fs, path);

	return znode && (znode->known & ZNODE_STAT) && znode->exists ? &znode->stat : NULL;
}

/* Keep the entry: a node stands for it. Each use is ended by one unuse. */
struct znode *znode_use(struct fs *fs, struct bytes path);
void znode_unuse(struct fs *fs, struct znode *znode);

/* Own changes: the reply to an own write has told what is true from now on. */
void znode_created(struct fs *fs, struct bytes path, struct bytes data, const struct zk_stat *stat);
void znode_set(struct fs *fs, struct bytes path, struct value *value, const struct zk_stat *stat);
/* The same from the reply to a setData of data; where that has no Stat, nothing is known. */
void znode_set_replied(struct fs *fs, struct bytes path, struct bytes data,
		       const struct zk_reply *reply);
void znode_deleted(struct fs *fs, struct bytes path);
/* A name came or went in the directory of path. */
void znode_listed_anew(struct fs *fs, struct bytes path);
/* A notice (src/zk/rename_marker.h) came and went below parent. That does not move its mtime. */
void znode_noticed(struct fs *fs, struct bytes parent);
/*
 * The znode of that czxid was made here as a file, so with the option emptydir, too, it is one
 * while it is empty. znode_created says so itself.
 */
void znode_made_as_file(struct fs *fs, struct bytes path, zxid_t czxid);

/* Forget these parts, and the Stat with them: after a watch event, or in doubt. */
void znode_forget(struct fs *fs, struct bytes path, unsigned parts);
/* After an own setACL: whether the znode may still be read has to be asked. */
void znode_doubt(struct fs *fs, struct bytes path);
/* Nothing is fresh until the server has been asked about it again: an ACL may have changed. */
void znode_check_again(struct fs *fs);
/* Nothing is recent until the server has been asked about it again. */
void znode_end_recent(struct fs *fs);

/* One-shot watches: an event has used these up, and nothing is known of the znode any more. */
void znode_disarm(struct fs *fs, struct bytes path, unsigned watches);
/*
 * One-shot watches: ask for the znode, which arms its watches again and calls
 * on_seen. Where no node stands for it, that is the data watch alone.
 */
void znode_arm(struct fs *fs, struct bytes path);

/* One-shot watches: the kernel begins to hold the znode's node, so they are armed. */
void znode_held(struct fs *fs, struct znode *znode);

/* Whether events will tell of every change of the znode. */
bool znode_is_covered(const struct fs *fs, const struct znode *znode);

/* Whether notes tell of its changes without events (src/zk/read_lease.h), so it does not age. */
bool znode_is_reported(const struct fs *fs, const struct znode *znode);

/* Whether what is known may be used: connected, watched, and heard from the server lately. */
bool znode_is_fresh(const struct fs *fs, const struct znode *znode);

/*
 * Whether it is fresh, and the server has shown its Stat within ZNODE_RECENT_MS, after the last
 * sync and the last granted lock. Only then may a lookup or a change rely on what no event reports:
 * that the ACL permits a create, and that no unreadable child has been created.
 */
bool znode_is_recent(const struct fs *fs, const struct znode *znode);

/*
 * How many milliseconds what is known may still be used without a byte from the
 * server: a third of the session timeout since the last one. 0: not at all.
 */
msec_t znode_fresh_ms(const struct fs *fs, const struct znode *znode);

/* ---- znode_acl.c ---- */

/* An own create, or an own setACL that has changed no permission, has left this ACL and Stat. */
void znode_acl_set(struct fs *fs, struct bytes path, const struct zk_acls *acls,
		   const struct zk_stat *stat);
/* The attributes that are known to be true, or NULL. */
const struct attrs *znode_peek_attrs(const struct fs *fs, struct bytes path);
/* The entry that a notice (src/zk/rename_marker.h) is about; NULL if its ACL is not cached. */
struct znode *znode_of_hash(const struct fs *fs, uint64_t hash);

/* For znode.c: ask for the ACL unless it is known; check it against a new Stat; free it. */
void znode_acl_ask(struct fs *fs, struct znode *znode);
void znode_acl_check(struct znode *znode);
void znode_acl_drop(struct znode_cache *cache, struct znode *znode);

/* ---- znode_era.c: no call walks the entries ---- */

/* The connection is lost. Nothing is known, but see fs/cache/znode_stale.h. */
void znode_note_loss(struct fs *fs);
/* A server shows a newer state. Nothing older is used, unless znode_resume follows. */
void znode_suspend(struct fs *fs);
/* The server has named a znode that has changed without an event. */
void znode_outdate(struct fs *fs, const struct zk_changed_znode *changed);
/* It has named all since the connection was lost, so the other entries hold again. */
void znode_resume(struct fs *fs);
/* It can't name them, or the watch is new: only what this connection has read may ever resume. */
void znode_start_over(struct fs *fs);
/* Forget all parts of all znodes for good. */
void znode_forget_all(struct fs *fs);
/* The same, and the servers count another history now: no zxid tells that something is the same. */
void znode_forget_zxids(struct fs *fs);

/* ---- znode_proof.c ---- */

/*
 * Call this before asking what has changed. A connection with other ids misses changes, so no later
 * proof may cover what was read before it. False: the request can't be sent.
 */
bool znode_proof_compare_ids(struct fs *fs);

/* ---- znode_kind.c ---- */

/* Build a getACL that also asks a zkfsd for the kind of the znode (src/zk/kind.h). */
void znode_build_get_acl(const struct fs *fs, struct bytes path, struct zk_request *ret_request);
void znode_set_kind(struct znode *znode, struct zk_kind kind, zxid_t czxid);
/* Take the kind from the reply to such a getACL, if that has one. */
void znode_take_kind(struct znode *znode, struct jute_reader body, zxid_t czxid);
/* Return the kind of the znode with that czxid, or zeros if it is not known. znode may be NULL. */
struct zk_kind znode_kind(const struct znode *znode, zxid_t czxid);

/* ---- znode_limit.c ---- */

/* The session has a new connection. Find out whether lists can be limited. */
void znode_probe_limits(struct fs *fs);
/* Return whether a refusal of its list still held at the last reply about the znode. */
bool znode_is_unlistable(const struct znode *znode);

/* ---- znode_shown.c ---- */

/*
 * Whether the znode is shown as a directory: it has children other than lock
 * contenders (fs/base/name.h), or null data; with the option emptydir also if it is as
 * programs make their directories (znode_is_empty_dir); and if its stored type says so. Needs
 * ZNODE_STAT, ZNODE_CHILDREN if it has children, and ZNODE_DATA if its length is 0. A znode
 * that can't be read is a file unless it has children.
 */
bool znode_is_shown_as_dir(const struct fs *fs, const struct znode *znode);

/*
 * With the option emptydir: whether the znode is shown as a directory for being
 * empty alone. It has no children, its data is empty and was never set, and it was
 * not made here as a file. When it gets a value, it is a file.
 */
bool znode_is_empty_dir(const struct fs *fs, const struct znode *znode);

#endif
