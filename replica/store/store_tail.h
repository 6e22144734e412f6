#ifndef REPLICA_STORE_STORE_TAIL_H
#define REPLICA_STORE_STORE_TAIL_H

#include "replica/quorum/history.h"
#include "replica/store/store.h"

/*
 * The log of a running store, kept and read for a learner that catches up. The loop thread makes
 * all calls, and closes every tail before it truncates the log, begins a generation or closes the
 * store.
 *
 *	store_keep_log(store, zxid)		before a tree after zxid is handed over
 *	tail = store_tail_open(store)
 *	store_tail_ask(tail, zxid, size)	-> notify
 *	store_tail_take(tail, &txns, &why)
 */

#define STORE_KEEP_NOTHING INT64_MAX

/* Keep the transactions after zxid, even when the tree has passed them. */
void store_keep_log(struct store *store, zxid_t zxid);

struct store_tail;
struct store_tail *store_tail_open(struct store *store);
/* Takes NULL. A chore (store_chore.h) waits for a read that is running. */
void store_tail_close(struct store_tail *tail);

/*
 * Begin to read, on another thread, the transactions that follow zxid: about size bytes, and at
 * least one, which must be durable. One read runs at a time.
 */
void store_tail_ask(struct store_tail *tail, zxid_t zxid, size_t size);
/*
 * The result of that read: 0 and a history that the caller releases, -EINPROGRESS while it runs, or
 * another error with its sentence.
 */
int store_tail_take(struct store_tail *tail, struct history *ret_txns, struct error *ret_error);

/*
 * The log must be kept after this zxid while the tail is open, because the files of a removed
 * segment are reused. STORE_KEEP_NOTHING before the first read.
 */
zxid_t store_tail_needs(const struct store_tail *tail);

#endif
