#ifndef REPLICA_HISTORY_UNDO_LOG_LIFE_H
#define REPLICA_HISTORY_UNDO_LOG_LIFE_H

#include <sys/types.h>

#include "replica/history/undo_log.h"
#include "replica/tree/tree.h"

/*
 * How a server records history (undo_log.h says how it is read).
 *
 *	tree -> recorder.h -> chunks in a queue -> archive.h -> file.h, key_index.h, block.h
 *	       the loop's thread                  the history thread, or a reader that needs them
 *
 * Only a transaction that is applied is recorded, so history holds committed transactions only.
 *
 * Each checkpoint of the tree adds one to the undo log, which is made durable before the tree's. A
 * start cuts history back to the checkpoint of the stored tree, and the replay of the log records
 * the rest again. So a crash costs no history, although no write ever waits for it. If that
 * checkpoint is missing, history begins again. No error of history stops a running server.
 *
 * The queue has a limit, and a credit on top of it: the memory that the tree has given up, as long
 * as the queue needs it (packed.h). A growing tree takes the credit back. So a large delete fits,
 * while the tree and the queue together stay within an earlier size of the tree plus the limit.
 * Beyond that, history begins again. It cannot leave a gap instead, because every earlier moment
 * needs the old values that were dropped.
 *
 * When a SNAP begins, history keeps the old tree in memory, if two trees fit. undo_log_begin then
 * records the difference, so that the past before the gap stays readable.
 *
 *	undo_log = undo_log_new(&options)
 *	undo_log_load(undo_log, tree)               the stored tree, before the log is replayed
 *	undo_log_begin(undo_log, tree)              whenever the server begins to serve
 *	undo_log_serve(undo_log, tree)              in each turn of the loop
 *	undo_log_checkpoint(undo_log, tree)         with each checkpoint of the tree
 *	undo_log_await_checkpoint(undo_log, zxid)   on the tree worker, before that checkpoint
 *	undo_log_free(undo_log)
 *
 * All calls but undo_log_await_checkpoint are made on the loop's thread. Each takes NULL if
 * history is switched off, and does nothing then.
 */
enum { UNDO_LOG_DEFAULT_SIZE_MAX = 1 << 30 };

struct undo_log_options {
	const char *dir; /* The caller holds its lock from undo_log_load to undo_log_unload. */
	mode_t mode;     /* of new files */
	msec_t retain_ms;
	uint64_t size_max;    /* 0: UNDO_LOG_DEFAULT_SIZE_MAX, but at most a tenth of the disk */
	uint64_t memory_size; /* that the whole process may use */
	/* Called on any thread: the loop must call undo_log_serve soon. Must not block. */
	void (*notify)(void *data);
	/* Called on any thread: whether dir is still the locked directory. NULL: it always is. */
	bool (*owns_dir)(void *data);
	void *data;
};

/* It starts a thread, and touches no file yet. */
struct undo_log *undo_log_new(const struct undo_log_options *options);
/* A tree that it observes must not change any more. */
void undo_log_free(struct undo_log *undo_log);

/*
 * Continue the history that led to this tree, if the files have it. The call fails only for a lack
 * of descriptors or memory. The server must not start then, because that would lose the history.
 */
int undo_log_load(struct undo_log *undo_log, struct tree *tree, struct error *ret_error);
/* Write what is queued and close the files, before the directory is given up. */
void undo_log_unload(struct undo_log *undo_log);
/* Remove the files of a directory whose history is not loaded. Returns whether there were any. */
bool undo_log_remove_files(const char *dir);
/* Check all checksums in such a directory, whose stored tree has that zxid and digest. */
int undo_log_verify_files(const char *dir, zxid_t tree_zxid, uint64_t tree_digest,
			  struct error *ret_error);

/* In each turn: the server's tree, which may be incomplete or NULL, gets memory before history. */
void undo_log_make_way(struct undo_log *undo_log, const struct tree *tree);
/* About how much memory history holds that was the tree's: the old tree and packed chunks. */
size_t undo_log_held_size(const struct undo_log *undo_log);
/* memory_size replaces that of the options. The queue may use queue_size_max besides the above. */
void undo_log_limit_memory(struct undo_log *undo_log, uint64_t memory_size, size_t queue_size_max);
/* The tree is wrong, so its history ends with it: the next SNAP bridges no gap. */
void undo_log_distrust_tree(struct undo_log *undo_log);
/* After a SNAP, complete or not, there is a new tree. If it equals the old one, history goes on. */
void undo_log_resume(struct undo_log *undo_log, struct tree *tree);
/*
 * Unless history has led to this tree, record from now on, after a gap or from scratch. A tree that
 * is not served yet may hold parts of later transactions (replay.h), so this must not come earlier.
 * Returns whether it began; it survives a crash once this tree or a later one is stored.
 */
bool undo_log_begin(struct undo_log *undo_log, struct tree *tree);

/* Answer the readers that wait. tree is NULL if the server has none. */
void undo_log_serve(struct undo_log *undo_log, const struct tree *tree);

void undo_log_checkpoint(struct undo_log *undo_log, const struct tree *tree);
/* Wait for the checkpoint at zxid to be durable, but not for long. */
void undo_log_await_checkpoint(struct undo_log *undo_log, zxid_t zxid);
/*
 * A crash costs the history if the stored tree is ahead of it. After a large delete, that wait may
 * therefore last a minute. The loop says in each turn whether the server can afford this.
 */
void undo_log_allow_long_wait(struct undo_log *undo_log, bool is_allowed);

/* The span as the history thread last saw it, for metrics. False if there is none. */
bool undo_log_get_span(struct undo_log *undo_log, const struct tree *tree,
		       struct undo_log_span *ret_span);

#endif
