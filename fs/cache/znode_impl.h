#ifndef FS_ZNODE_IMPL_H
#define FS_ZNODE_IMPL_H

#include "fs/cache/znode.h"

/* What znode.c offers to the other files of the cache. */

enum { ZXID_OF_NOTHING = -1 }; /* no transaction has it */

/* A caller of znode_get that waits for the server. */
struct asker {
	struct list link; /* in znode->waiting */
	unsigned missing; /* ZNODE_* that it still waits for */
	unsigned want;
	znode_then_fn then;
	void *data;
};

static inline struct bytes znode_path(const struct znode *znode)
{
	return map_entry_key(&znode->by_path);
}

/* The entry of path, created if need be. It counts as recently used. */
struct znode *znode_entry(struct fs *fs, struct bytes path);
/* It is evicted last. Whatever gives an entry a part that can be evicted has to call this. */
void znode_make_newest(struct znode_cache *cache, struct znode *znode);
/* Whether a question is in flight or waits to be sent, or a caller waits. */
bool znode_is_busy(const struct znode *znode);
/* Count the entry's overhead again, after its parts have changed. */
void znode_recount(struct znode_cache *cache, struct znode *znode);
/* The znode was deleted. Its entry is freed soon, unless it is in use or gets a new Stat. */
void znode_note_gone(struct znode_cache *cache, struct znode *znode);

/* The entry takes over the reference to value. For both, NULL drops the part. */
void znode_store_value(struct znode_cache *cache, struct znode *znode, struct value *value);
void znode_store_children(struct znode_cache *cache, struct znode *znode,
			  const struct jute_strings *children);
void znode_store_stat(struct znode_cache *cache, struct znode *znode, const struct zk_stat *stat);
void znode_store_missing(struct fs *fs, struct znode *znode);

/* ---- znode_era.c ---- */

/* Forget what the eras since its last lookup have made unknown. Each search does this. */
void znode_catch_up(const struct fs *fs, struct znode *znode);
/* Whether that would forget nothing. */
bool znode_is_current(const struct fs *fs, const struct znode *znode);
/* Its last_known, or 0 if events may have been missed since. */
unsigned znode_last_known(const struct fs *fs, const struct znode *znode);

/* ---- znode_fresh.c ---- */

/* A reply about the znode has just come. */
void znode_note_checked(const struct fs *fs, struct znode *znode);
/* That reply had its Stat, and the request was sent at asked_ms. */
void znode_note_confirmed(const struct fs *fs, struct znode *znode, msec_t asked_ms);

/* ---- znode_limit.c ---- */

/* The list that belongs to the entry's Stat exceeds ZNODE_LIST_SIZE_MAX or the server's limit. */
void znode_note_unlistable(struct znode *znode, bool was_withheld);

/* ---- znode_proof.c ---- */

/* The znode is being used. If it expires soon, ask for a proof. Nobody waits for it. */
void znode_proof_renew(struct fs *fs, const struct znode *znode);
/* Whether the last proof counts as a reply about the znode. */
bool znode_proof_covers(const struct fs *fs, const struct znode *znode);
/* Ask a zkfsd for the first proof of a chain. */
void znode_proof_begin(struct fs *fs);
/* A proof holds for one connection, but the next one may continue its chain. */
void znode_proof_suspend(struct znode_cache *cache);
/* End the chain too. */
void znode_proof_forget(struct znode_cache *cache);

#endif
