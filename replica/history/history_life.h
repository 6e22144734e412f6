#ifndef REPLICA_HISTORY_HISTORY_LIFE_H
#define REPLICA_HISTORY_HISTORY_LIFE_H

#include <sys/types.h>

#include "replica/history/history.h"
#include "replica/tree/tree.h"

/*
 * How a server records history (history.h says how it is read).
 *
 *	tree -> recorder.h -> chunks in a queue -> archive.h -> file.h, key_index.h, block.h
 *	       the loop's thread                  the history thread, or a reader that needs them
 *
 * Only a transaction that is applied is recorded, so history holds committed transactions only.
 *
 * Each write-out of the tree adds a checkpoint, which is made durable before that write-out is. A
 * start cuts history back to the checkpoint of the stored tree, and the replay of the log records
 * the rest again. So a crash costs no history, although no write ever waits for it. If that
 * checkpoint is missing, history begins again. No error of history stops a running server.
 *
 * When a SNAP begins, history keeps the old tree in memory, if two trees fit. history_begin then
 * records the difference, so that the past before the gap stays readable.
 *
 *	history = history_new(&options)
 *	history_load(history, tree)			the stored tree, before the log is replayed
 *	history_begin(history, tree)			whenever the server begins to serve
 *	history_serve(history, tree)			in each turn of the loop
 *	history_checkpoint(history, tree)		with each write-out
 *	history_await_checkpoint(history, zxid)		on the tree worker, before that write-out
 *	history_free(history)
 *
 * All calls but history_await_checkpoint are made on the loop's thread. Each takes NULL for a
 * history that is switched off, and does nothing then.
 */
enum { HISTORY_DEFAULT_SIZE_MAX = 1 << 30 };

struct history_options {
	const char *dir; /* The caller holds its lock from history_load to history_unload. */
	mode_t mode;     /* of new files */
	msec_t retain_ms;
	uint64_t size_max; /* 0: HISTORY_DEFAULT_SIZE_MAX, or a tenth of the disk if that is less */
	uint64_t memory_size; /* that the whole process may use */
	/* Called on any thread: the loop must call history_serve soon. Must not block. */
	void (*notify)(void *data);
	void *data;
};

/* It starts a thread, and touches no file yet. */
struct history *history_new(const struct history_options *options);
/* A tree that it observes must not change any more. */
void history_free(struct history *history);

/*
 * Continue the history that led to this tree, if the files have it. The call fails only for a lack
 * of descriptors or memory. The server must not start then, because that would lose the history.
 */
int history_load(struct history *history, struct tree *tree, struct error *ret_error);
/* Write what is queued and close the files, before the directory is given up. */
void history_unload(struct history *history);
/* Remove the files of a directory whose history is not loaded. Returns whether there were any. */
bool history_remove_files(const char *dir);

/* In each turn: the server's tree, even an incomplete one or NULL, comes before the old one. */
void history_make_way(struct history *history, const struct tree *tree);
/* About how much memory the old tree takes, until all of it is freed. */
size_t history_old_tree_size(const struct history *history);
/* The tree is wrong, so its history ends with it: the next SNAP bridges no gap. */
void history_distrust_tree(struct history *history);
/* After a SNAP, complete or not, there is a new tree. If it equals the old one, history goes on. */
void history_resume(struct history *history, struct tree *tree);
/*
 * Unless history has led to this tree, record from now on, after a gap or from scratch. A tree that
 * is not served yet may hold parts of later transactions (replay.h), so this must not come earlier.
 * Returns whether it began; it survives a crash once this tree or a later one is stored.
 */
bool history_begin(struct history *history, struct tree *tree);

/* Answer the readers that wait. tree is NULL if the server has none. */
void history_serve(struct history *history, const struct tree *tree);

void history_checkpoint(struct history *history, const struct tree *tree);
/* Wait for the checkpoint at zxid to be durable, but not for long. */
void history_await_checkpoint(struct history *history, zxid_t zxid);

/* The span as the history thread last saw it, for metrics. False if there is none. */
bool history_get_span(struct history *history, const struct tree *tree,
		      struct history_span *ret_span);

#endif
