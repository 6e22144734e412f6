#ifndef FS_CACHE_H
#define FS_CACHE_H

#include "fs/base/options.h"
#include "fs/cache/journal.h"
#include "fs/cache/output.h"
#include "src/base/slab.h"
#include "src/zk/changed.h"
#include "src/zk/client.h"
#include "src/zk/grants.h"

/*
 * The cache of znodes (fs/cache/znode.h) is a step function. It reads no clock, sends nothing and
 * calls nobody:
 *
 *	questions, replies, events, own writes          requests
 *	                            ---> cache --->     records of changes      (fs/cache/output.h)
 *	the time, the session and the lease             answers
 *
 * A hit is a plain query. fs/core/fetch.h sends the requests, and fs/session/drain.h takes the
 * rest.
 *
 * Memory is bounded by fs/memory.h: beyond unpinned_max, the least recently used entries are freed.
 * An entry that is in use loses its value instead. The rest of it is pinned: its ACL, which new
 * znodes may inherit, and its list of children if that is needed to find deletions after a
 * reconnection. An entry that tells what no server knows is spared: it loses its value, its
 * list and its ACL, and is freed only when such entries take a quarter of the cache.
 */

/* The largest number of questions in flight that only arm watches. */
enum { CACHE_ARMING_MAX = 512 };

struct cache {
	/* The input of every step. fs_cache (fs/core/fs.h) sets it. */
	struct cache_moment {
		msec_t ms;
		msec_t wall_ms;
		msec_t heard_ms; /* when the last byte of the server came */
		msec_t timeout_ms;
		zxid_t last_zxid;
		const struct zk_grants *grants; /* NULL: they restrict nothing */
		bool is_live;                   /* the session has a connection */
		bool is_listening; /* it has asked for a lease, so notes tell what no event does */
		bool is_alone;     /* the mount is stale, and has no server at all */
		bool has_login;
	} now;
	struct list outputs[CACHE_OUTPUT_KINDS];
	struct list sent; /* the requests in flight */

	const struct fs_options *options;
	const char *root_path;
	zxid_t former_link_czxid; /* see fs/cache/root.h; or 0 */
	bool watched;      /* the recursive watch is set: events cover all that is readable */
	bool one_shot;     /* no recursive watch: one-shot watches cover what was asked about */
	bool limits_lists; /* the servers tolerate src/zk/list_limit.h and kind.h */

	struct slabs slabs;
	struct map by_path;
	struct journal journal;
	zxid_t witness_zxid; /* of the latest change that a Stat or an event has shown */

	struct list lru;
	struct list spared;
	size_t spared_cost;
	size_t size;         /* of values, ACLs and lists */
	size_t overhead;     /* what the entries take in the heap besides that */
	size_t pinned_cost;  /* the part of those two that no eviction can free */
	size_t unpinned_max; /* the bound of the other part */

	struct map by_hash;       /* the entries that have an ACL */
	uint64_t acl_count;       /* of the ACLs and refusals that were stored */
	unsigned malformed_count; /* of attributes that were logged as such */
	bool warned_of_exposure;

	struct list to_arm;
	size_t arming_count;
	bool is_client_full; /* it has refused a question, and none was answered since */

	unsigned round;        /* counts znode_check_again */
	unsigned recent_round; /* counts znode_end_recent, from 1 */

	struct znode_eras { /* owner: era.c */
		unsigned now;
		unsigned history_era; /* the zxids of earlier eras count another history */
		unsigned kept_round;  /* the last_known of an earlier round needs a resumed cache */
		unsigned resumable_round; /* the cache has heard of all changes since this round */
		bool is_resumed; /* also of those before this connection, or the lost one */
	} eras;

	/* What a zkfsd has said of changes without events. */
	struct znode_proof { /* owner: proof.c */
		bool is_known;
		bool is_asked;
		bool is_refused; /* the server of this connection does not know the question */
		bool has_chain;  /* settled_zxid is valid */
		zxid_t zxid;     /* it covers the entries that were read at this zxid or later */
		zxid_t settled_zxid; /* the cache has taken all such changes up to this one */
		uint64_t ids_hash;   /* of the connection that read those entries */
		msec_t checked_ms;
		unsigned checked_round;
	} proof;
};

static inline size_t cache_cost(const struct cache *cache)
{
	return cache->size + cache->overhead;
}

static inline bool cache_is_root(const struct cache *cache, struct bytes path)
{
	return bytes_equal_text(path, cache->root_path);
}

/* ---- step.c: for the driver ---- */

struct cache *cache_new(const struct fs_options *options, const char *root_path);
/* Nobody gets an answer any more. */
void cache_free(struct cache *cache);

/* Take the next output, or the next of one kind; or NULL. */
struct cache_output *cache_next(struct cache *cache);
struct cache_output *cache_next_of(struct cache *cache, enum cache_output_kind kind);

/* Each output that was taken is given back once: a request with its reply or a positive errno. */
void cache_finish(struct cache *cache, struct cache_output *output);
void cache_build_request(struct cache *cache, struct cache_output *output,
			 struct zk_request *ret_request);
void cache_take_reply(struct cache *cache, struct cache_output *output,
		      const struct zk_reply *reply);
void cache_take_unsent(struct cache *cache, struct cache_output *output, int error);

/* ---- entry.c ---- */

/* The entry of path, or NULL, without asking. Its `known` tells which parts are true. */
struct znode *znode_peek(struct cache *cache, struct bytes path);
/* The Stat that is known to be true, or NULL. */
const struct zk_stat *znode_peek_stat(struct cache *cache, struct bytes path);
/* The attributes that are known to be true, or NULL. */
const struct attrs *znode_peek_attrs(struct cache *cache, struct bytes path);

/* Keep the entry. Each use is ended by one unuse. */
struct znode *znode_use(struct cache *cache, struct bytes path);
void znode_unuse(struct cache *cache, struct znode *znode);

/* Free some entries of deleted znodes, and some beyond unpinned_max. True: there are more. */
bool cache_shrink(struct cache *cache);

/* ---- ask.c ---- */

/*
 * Return the entry if the wanted parts are known. Otherwise return NULL, and one CACHE_ANSWER with
 * then and data follows. Equal questions in flight are asked once.
 */
struct znode *znode_ask(struct cache *cache, struct bytes path, unsigned want, znode_then_fn then,
			void *data);
/*
 * Ask for one part, even if it is known. Nobody waits for the answer, and nothing is asked without
 * a server. Right after an own write, this brings the new state in the same round trip.
 */
void znode_refresh(struct cache *cache, struct bytes path, unsigned part);
/* The same for the ACL of a cached znode. */
void znode_refresh_acl(struct cache *cache, struct bytes path);

/* An event has used up these one-shot watches, and nothing is known of the znode any more. */
void znode_disarm(struct cache *cache, struct bytes path, unsigned watches);
/* Ask for the znode, which arms its watches. Without a node, that is the data watch alone. */
void znode_arm(struct cache *cache, struct bytes path);
/* The kernel begins to hold the znode's node, so one-shot watches are armed. znode may be NULL. */
void znode_held(struct cache *cache, struct znode *znode);

/* ---- news.c: what own writes and events have told ---- */

void znode_created(struct cache *cache, struct bytes path, struct bytes data,
		   const struct zk_stat *stat);
void znode_set(struct cache *cache, struct bytes path, struct value *value,
	       const struct zk_stat *stat);
/* The same from the reply to a setData of data; where that has no Stat, nothing is known. */
void znode_set_replied(struct cache *cache, struct bytes path, struct bytes data,
		       const struct zk_reply *reply);
/* An own create, or an own setACL that has changed no permission, has left this ACL and Stat. */
void znode_acl_set(struct cache *cache, struct bytes path, const struct zk_acls *acls,
		   const struct zk_stat *stat);
void znode_deleted(struct cache *cache, struct bytes path);
/* A name came or went in the directory of path. */
void znode_listed_anew(struct cache *cache, struct bytes path);
/* A notice (src/zk/rename_marker.h) came and went below parent. That does not move its mtime. */
void znode_noticed(struct cache *cache, struct bytes parent);
/*
 * The znode of that czxid was made here as a file, so with the option emptydir, too, it is one
 * while it is empty. znode_created says so itself.
 */
void znode_made_as_file(struct cache *cache, struct bytes path, zxid_t czxid);

/* An own create or delete has succeeded. A listing that had no event of it needs another Stat. */
void listing_expect(struct cache *cache, struct bytes path, bool exists);
/* A create has failed, perhaps because of a name that the listing lacks. */
void listing_doubt(struct cache *cache, struct bytes path);

/* Forget these parts, and the Stat with them: after a watch event, or in doubt. */
void znode_forget(struct cache *cache, struct bytes path, unsigned parts);
/* After an own setACL: whether the znode may still be read has to be asked. */
void znode_doubt(struct cache *cache, struct bytes path);
/* The server has named a znode that has changed without an event. */
void znode_outdate(struct cache *cache, const struct zk_changed_znode *changed);

/* ---- facts.c ---- */

/* A mv has left a former inode, so the next one gets another number. */
void znode_count_replaced(struct znode *znode);

/* ---- trust.c: how long what is known may be used ---- */

/* Whether notes tell of its changes without events (src/zk/read_lease.h), so it does not age. */
bool znode_is_reported(const struct cache *cache, const struct znode *znode);
/* How long it may be used without another byte from the server. 0: not at all. */
msec_t znode_fresh_ms(const struct cache *cache, const struct znode *znode);
bool znode_is_fresh(const struct cache *cache, const struct znode *znode);
/*
 * Whether it is fresh, and the server has shown its Stat within ZNODE_RECENT_MS, after the last
 * sync and the last granted lock. Only then may a lookup or a change rely on what no event reports:
 * that the ACL permits a create, and that no unreadable child has been created.
 */
bool znode_is_recent(const struct cache *cache, const struct znode *znode);

/* Nothing is fresh until the server has been asked about it again: an ACL may have changed. */
void znode_check_again(struct cache *cache);
/* Nothing is recent until the server has been asked about it again. */
void znode_end_recent(struct cache *cache);

/* ---- era.c: no call walks the entries ---- */

/*
 * The connection is lost, and nothing is known. While now.is_alone, the cache still gives a part as
 * a server last showed it, unless an event has reported its change. It never says that a znode is
 * missing.
 */
void znode_note_loss(struct cache *cache);
/* A server shows a newer state. Nothing older is used, unless znode_resume follows. */
void znode_suspend(struct cache *cache);
/* It has named all changes since the connection was lost, so the other entries hold again. */
void znode_resume(struct cache *cache);
/* It can't name them, or the watch is new: only what this connection has read may ever resume. */
void znode_start_over(struct cache *cache);
/* Forget all parts of all znodes for good. */
void znode_forget_all(struct cache *cache);
/* The same, and the servers count another history now: no zxid tells that something is the same. */
void znode_forget_zxids(struct cache *cache);

/* ---- proof.c ---- */

/*
 * Call this before asking what has changed. A connection with other ids misses changes, so no later
 * proof may cover what was read before it.
 */
void znode_proof_compare_ids(struct cache *cache);

/* ---- acl.c ---- */

/* The entry that a notice (src/zk/rename_marker.h) is about; NULL if its ACL is not cached. */
struct znode *znode_of_hash(const struct cache *cache, uint64_t hash);
/* Whether somebody may set the ACL, but not create a notice below the znode. */
bool znode_refuses_notices(const struct znode *znode);

/* The next ACL is compared with these attributes, of the znode with that czxid; 0: with none. */
void znode_lend_attrs(struct znode *znode, const struct attrs *attrs, zxid_t czxid);
/* Watchers know of the change that the next ACL will show, so it gives no CACHE_ATTRS. */
void znode_note_attrs_raised(struct znode *znode);

/* Build a getACL that also asks a zkfsd for the kind of the znode (src/zk/kind.h). */
void znode_build_get_acl(const struct cache *cache, struct bytes path,
			 struct zk_request *ret_request);
void znode_set_kind(struct znode *znode, struct zk_kind kind, zxid_t czxid);

/* ---- limit.c ---- */

/* The session has a new connection. Find out whether lists can be limited. */
void znode_probe_limits(struct cache *cache);
/* Return whether a refusal of its list still held at the last reply about the znode. */
bool znode_is_unlistable(const struct znode *znode);

/* ---- type.c: file or directory ---- */

/*
 * Whether the znode is shown as a directory: it has children other than lock contenders
 * (src/zk/name.h), or null data, or znode_is_empty_dir, or its stored type says so. A znode that
 * can't be read is a file unless it has children.
 */
bool znode_is_shown_as_dir(const struct cache *cache, const struct znode *znode);
/*
 * With the option emptydir: whether it has no children, its data is empty and was never set, and it
 * was not made here as a file. When it gets a value, it is a file.
 */
bool znode_is_empty_dir(const struct cache *cache, const struct znode *znode);

/* After an answer with the Stat: the part that those two still need, or 0. */
unsigned znode_missing_to_show(const struct cache *cache, const struct znode *znode);
/* Whether the entry is fresh, and has all that they need. */
bool znode_can_be_shown(const struct cache *cache, const struct znode *znode);
/* The entry of path if it has, else NULL. */
struct znode *znode_peek_shown(struct cache *cache, struct bytes path);

#endif
