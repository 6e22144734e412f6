#ifndef REPLICA_HISTORY_ROLLBACK_H
#define REPLICA_HISTORY_ROLLBACK_H

#include "replica/history/history.h"
#include "replica/tree/tree.h"

/*
 * Take a whole tree back to an earlier zxid. This only reads the files, and a server may be writing
 * and removing them meanwhile. Errors are those of history.h; -ERANGE comes without a sentence.
 */
struct history_rollback;

/*
 * Return the history in dir that leads to the stored tree with this zxid and digest. If the result
 * is NULL, errno is ENOENT if no history does, or else names the resource that is lacking.
 */
struct history_rollback *history_rollback_open(const char *dir, zxid_t zxid, uint64_t digest);
void history_rollback_close(struct history_rollback *rollback);

struct history_span history_rollback_span(const struct history_rollback *rollback);
int history_rollback_find_zxid(struct history_rollback *rollback, msec_t time_ms, zxid_t *ret_zxid,
			       struct error *ret_error);

/*
 * Undo every change after zxid in that stored tree. Sessions stay as they are. A znode whose value
 * was erased becomes empty, and is reported. After an error the tree is of no use.
 */
typedef void history_erased_fn(struct bytes path, void *data);
int history_rollback_run(struct history_rollback *rollback, struct tree *tree, zxid_t zxid,
			 history_erased_fn *on_erased, void *data, struct error *ret_error);

#endif
