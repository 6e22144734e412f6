#ifndef FS_ZNODE_H
#define FS_ZNODE_H

#include "fs/base/attrs.h"
#include "fs/base/value.h"
#include "src/base/list.h"
#include "src/base/map.h"
#include "src/zk/kind.h"

/*
 * An entry of the cache (fs/cache/cache.h). Its Stat, its data and its children are each either
 * known to be true, or not known:
 *
 *  - A reply makes a part known: ZooKeeper sends the event of every earlier change before a reply
 *    that shows it.
 *  - A watch event makes it unknown, as does the loss of the connection, or the server's silence
 *    (SILENCE_SHARE in fs/base/times.h). A part is known again if the server says after a
 *    reconnection that it has not changed (era.c).
 *  - A part that no watch covers (no READ permission; before the watch is set) is known only during
 *    the answers to the reply that brought it.
 *
 * A value or list that isn't known any more is kept until memory is needed: the zxids of a later
 * Stat tell whether it still holds. Every answer comes with the ACL, which holds the attributes.
 */
enum {
	ZNODE_STAT = 1,     /* exists, and its Stat */
	ZNODE_DATA = 2,     /* the value too */
	ZNODE_CHILDREN = 4, /* the names of its children too */
	ZNODE_ACL = 8,      /* for znode_forget only: whoever gets the Stat gets the ACL */
	ZNODE_ALL = 15,     /* for znode_forget only: the znode was deleted, or replaced */
};

/*
 * Without a recursive watch, every question sets a one-shot watch. A data watch tells of the value
 * and the end, a child watch of the names and the end. While both are armed, the znode is covered.
 */
enum { ZNODE_DATA_WATCH = 1, ZNODE_CHILD_WATCH = 2, ZNODE_BOTH_WATCHES = 3 };

/* Whoever wants a longer list of children gets EFBIG. */
enum { ZNODE_LIST_SIZE_MAX = 64 << 20 };

/*
 * Lock contenders don't make a directory, so a list of children is fetched to see whether all are
 * contenders. A znode with more children than this is a directory anyway.
 */
enum { ZNODE_CONTENDERS_MAX = 10000 };

struct znode {
	struct map_entry by_path;
	char *path;
	unsigned use_count; /* by nodes, and by outputs of the cache */
	unsigned known;     /* ZNODE_* that are known to be true */
	/* For the option stale: the parts of the last answer that no event has contradicted. */
	unsigned last_known;
	bool exists;   /* meaningful while ZNODE_STAT is known */
	bool readable; /* data and children may be read, as far as is known */
	bool refused;  /* the last read got NOAUTH; EXISTS sets neither this nor readable */
	struct zk_stat stat;
	struct value *value;          /* of stat.mzxid while ZNODE_DATA is known; or NULL */
	struct jute_strings children; /* while ZNODE_CHILDREN is known */
	struct attrs attrs;           /* from the ACL that was known last */

	struct znode_list { /* owner: facts.c */
		void *memory;
		zxid_t pzxid; /* this and the next: of the Stat that the children came with */
		int32_t cversion;
		unsigned mean_name_size; /* in the last list, which may have been evicted; or 0 */
	} list;

	/* What no server knows. */
	struct { /* owner: facts.c */
		/* The wall clock when this mount heard of a name that came or went, or 0. */
		msec_t names_changed_ms;
		zxid_t file_czxid; /* of the empty file that this mount has made here; 0: none */
		unsigned replaced_count; /* of former inodes that a mv has left */
		bool awaits_names_stat;  /* No Stat shows the change at names_changed_ms yet. */
	} local;

	struct znode_acl {        /* owner: acl.c */
		bool is_known;    /* it is that of the newest Stat */
		bool is_doubted;  /* it is asked for again although it is known */
		bool is_refused;  /* the session may not read it: list is empty */
		bool awaits_stat; /* a refusal has no Stat, so it holds for the next one */
		int32_t aversion;
		zxid_t czxid;
		uint64_t serial; /* A later answer has a higher one: see acl_count. */
		struct zk_acls list;
		void *memory;
		struct map_entry by_hash;
		uint64_t hash; /* rename_marker_hash of the path while in cache->by_hash; else 0 */
	} acl;

	struct {                 /* owner: acl.c */
		zxid_t czxid;    /* of the znode that attrs belongs to; 0: none were read */
		bool are_lost;   /* a setACL has removed them, and attrs keeps the znode private */
		bool are_raised; /* watchers know of the change that the next ACL will show */
	} attrs_of;

	/* It comes with the ACL, and never changes for a czxid. */
	struct { /* owner: acl.c */
		struct zk_kind value;
		zxid_t czxid;
	} kind;

	struct {                          /* owner: trust.c */
		msec_t checked_ms;        /* when the last reply about it came */
		zxid_t checked_zxid;      /* the session's last zxid at that reply */
		msec_t confirmed_ms;      /* when the last question was sent that got a Stat */
		unsigned checked_round;   /* the cache's round at that reply */
		unsigned confirmed_round; /* its recent_round at that Stat; 0: doubted since */
		unsigned era;             /* the cache's when the entry was last looked up */
		uint8_t armed;            /* ZNODE_*_WATCH that the server holds */
		bool is_recalled; /* known was taken from last_known, whose Stat may be outdated */
	} trust;

	struct {                     /* owner: ask.c */
		struct list waiting; /* the answers that are due */
		struct list arming;  /* in cache->to_arm, while a watch is to be armed */
		uint8_t asked;       /* the questions in flight that bring a Stat */
		uint8_t acl_tries;   /* replies in a row that the ACL did not fit */
		bool awaits_acl;
		bool has_lost_list; /* the last question for a child watch got no reply */
	} asking;

	struct {                    /* owner: lru.c */
		struct list link;   /* unlinked: it is in use, and has nothing left to drop */
		size_t pinned_cost; /* this and the next: its part of the cache's */
		uint32_t overhead;
		bool is_gone;   /* the znode that it describes was deleted */
		bool is_spared; /* link is in cache->spared */
		bool is_kept;   /* the entry stays although nothing is known */
	} lru;

	struct { /* owner: limit.c */
		zxid_t czxid;
		uint32_t deletes;
		int32_t child_count;
		msec_t refused_ms;
		bool was_refused;
		bool was_withheld;
	} unlistable;

	struct {                        /* owner: name_set.c */
		struct name_set *names; /* or NULL */
		unsigned miss_count;    /* of the lookups that found none */
	} listing;

	struct { /* owner: fs/core/ahead.c */
		msec_t looked_up_ms;
		msec_t opened_ms;
	} walk;

	struct list formers; /* struct node: see fs/events/former.h */

	/* What the next reply is compared with, and tells watchers of. */
	struct {                             /* owner: fs/events/change_one_shot.c */
		struct announced *announced; /* or NULL; it is freed with the entry */
		zxid_t changed_after; /* a value with a higher mzxid is newer; 0: not asked */
		bool changed;         /* an event has told of a newer value */
	} watchers;
};

static inline struct bytes znode_path(const struct znode *znode)
{
	return map_entry_key(&znode->by_path);
}

/* Whether the entry tells what no server knows. */
static inline bool znode_is_remembered(const struct znode *znode)
{
	return !znode->lru.is_gone && (znode->local.names_changed_ms || znode->local.file_czxid ||
				       znode->local.replaced_count || znode->attrs_of.are_lost);
}

/* Whether a znode that is not shown as a directory is shown as a symbolic link. */
static inline bool znode_shows_link(const struct znode *znode)
{
	return attrs_show_link(&znode->attrs, &znode->stat);
}

/* Return the kind of the znode with that czxid, or zeros if it is not known. znode may be NULL. */
static inline struct zk_kind znode_kind(const struct znode *znode, zxid_t czxid)
{
	return znode && znode->kind.czxid == czxid ? znode->kind.value : (struct zk_kind){0};
}

#endif
