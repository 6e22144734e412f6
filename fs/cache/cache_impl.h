#ifndef FS_CACHE_IMPL_H
#define FS_CACHE_IMPL_H

#include "fs/cache/cache.h"

/* What the files of the cache offer to each other, from the bottom up. */

enum { ZXID_OF_NOTHING = -1 }; /* no transaction has it */

/* ---- output.c ---- */

/* Queue an output, which uses the entry. */
struct cache_output *cache_emit(struct cache *cache, enum cache_output_kind kind,
				struct znode *znode);
void cache_queue(struct cache *cache, struct cache_output *output, enum cache_output_kind kind);
/* Queue a request. The caller keeps the entry: by asking.asked for a Stat, and else by a use. */
struct cache_output *cache_request(struct cache *cache, enum cache_question question,
				   struct znode *znode);
[[gnu::format(printf, 3, 4)]] void cache_warn(struct cache *cache, const char *area,
					      const char *format, ...);

/* ---- lru.c ---- */

/* Whether an entry that is in use needs its list, to find deletions after a reconnection. */
bool lru_keeps_lists(const struct cache *cache);
/* Count what the entry costs again, after its parts have changed. */
void lru_recount(struct cache *cache, struct znode *znode);
/* The same after its use_count has. */
void lru_recount_pinned(struct cache *cache, struct znode *znode);
/* It is evicted last. Whatever gives an entry a part that can be evicted has to call this. */
void lru_make_newest(struct cache *cache, struct znode *znode);
/* The znode was deleted. Its entry is freed soon, unless it is in use or revived. */
void lru_note_gone(struct cache *cache, struct znode *znode);
void lru_revive(struct znode *znode);
void lru_keep(struct znode *znode, bool is_kept);
void lru_spare(struct cache *cache, struct znode *znode);
void lru_leave(struct cache *cache, struct znode *znode);
/* The entry that has to go next, or NULL. */
struct znode *lru_next_victim(const struct cache *cache);

/* ---- trust.c ---- */

/* Whether no era since its last lookup has made anything unknown. */
bool znode_is_current(const struct cache *cache, const struct znode *znode);
/* Whether events will tell of every change of the znode. */
bool znode_is_covered(const struct cache *cache, const struct znode *znode);
/* Its last_known, or 0 if events may have been missed since. */
unsigned znode_last_known(const struct cache *cache, const struct znode *znode);
/* If the cache is alone, and has kept the wanted parts: make them known, and return true. */
bool znode_recall(const struct cache *cache, struct znode *znode, unsigned want);

/* The entry has forgotten what the earlier eras require. */
void trust_enter_era(const struct cache *cache, struct znode *znode);
/* A reply about the znode has just come. */
void trust_note_checked(const struct cache *cache, struct znode *znode);
/* That reply had its Stat, and the request was sent at asked_ms. */
void trust_note_confirmed(const struct cache *cache, struct znode *znode, msec_t asked_ms);
/* The server holds these one-shot watches now, and no others. */
void trust_note_armed(struct znode *znode, unsigned watches);
void trust_end_recent(struct znode *znode);

/* ---- acl.c ---- */

void acl_take(struct cache *cache, struct znode *znode, const struct zk_acls *acls,
	      const struct zk_stat *stat);
void acl_take_reply(struct cache *cache, struct znode *znode, const struct zk_reply *reply);
/* Compare it with a new Stat. */
void acl_check(struct znode *znode);
void acl_outdate(struct znode *znode);
void acl_doubt(struct znode *znode);
void acl_drop(struct cache *cache, struct znode *znode);
/* The same for a znode that does not exist. */
void acl_note_missing(struct cache *cache, struct znode *znode);

/* ---- limit.c ---- */

/* The list that belongs to the entry's Stat exceeds ZNODE_LIST_SIZE_MAX or the server's limit. */
void limit_note_refusal(struct cache *cache, struct znode *znode, bool was_withheld);
void limit_forget_refusal(struct znode *znode);

/* ---- facts.c ---- */

/* The entry takes over the reference to value. For both, NULL drops the part. */
void facts_store_value(struct cache *cache, struct znode *znode, struct value *value);
void facts_store_children(struct cache *cache, struct znode *znode,
			  const struct jute_strings *children, const struct zk_stat *stat);
void facts_store_stat(struct cache *cache, struct znode *znode, const struct zk_stat *stat);
void facts_store_missing(struct cache *cache, struct znode *znode);
/* Make ZNODE_CHILDREN known, if the Stat is known and has confirmed the set of names. */
void facts_restore_children(struct cache *cache, struct znode *dir);
/* A child came or went. Unless that was a notice, the directory's mtime moves. */
void facts_note_child(const struct cache *cache, struct znode *dir, bool is_notice);
void facts_note_file(struct znode *znode, zxid_t czxid);
/* Forget what the eras since its last lookup have made unknown. Each search does this. */
void facts_catch_up(struct cache *cache, struct znode *znode);

/* ---- entry.c ---- */

/* The entry of path, created if need be. It counts as recently used. */
struct znode *znode_entry(struct cache *cache, struct bytes path);
/* Whether a question is in flight or waits to be sent, or a caller waits. */
bool znode_is_busy(const struct znode *znode);
void znode_free(struct cache *cache, struct znode *znode);

/* ---- proof.c ---- */

/* The znode is being used. If it expires soon, ask for a proof. Nobody waits for it. */
void proof_renew(struct cache *cache, const struct znode *znode);
/* Ask a zkfsd for the first proof of a chain. */
void proof_begin(struct cache *cache);
/* A proof holds for one connection, but the next one may continue its chain. */
void proof_suspend(struct cache *cache);
/* End the chain too. */
void proof_forget(struct cache *cache);
/* reply is NULL if the request could not be sent. */
void proof_take_reply(struct cache *cache, enum cache_question question,
		      const struct zk_reply *reply);

/* ---- ask.c: the stages of a question for a Stat, and the end of one for an ACL ---- */

void ask_build(struct cache *cache, struct cache_output *output, struct zk_request *ret_request);
void ask_take_unsent(struct cache *cache, struct cache_output *output, int error);
void ask_take_reply(struct cache *cache, struct cache_output *output, const struct zk_reply *reply);
void ask_answer(struct cache *cache, struct cache_output *seen);
void ask_settle(struct cache *cache, struct cache_output *seen);
void ask_take_acl(struct cache *cache, struct znode *znode, const struct zk_reply *reply);

#endif
