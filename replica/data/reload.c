/* The store sends its own server what it would send a learner: a snapshot, and then the log. */
#include "replica/data/reload.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "replica/store/store_tail.h"
#include "replica/tree/replay.h"
#include "replica/tree/snapshot.h"
#include "src/base/mem.h"

enum { LOG_SLICE_SIZE = 256 << 10 };

struct reload {
	struct store *store;
	zxid_t committed_zxid;
	struct tree *tree;

	struct store_snapshot *snapshot; /* NULL before the first slice and after its end */
	bool has_zxid;
	struct snapshot_reader reader;

	struct store_tail *tail;
	bool is_reading_log;
	struct replay replay;
};

static int take_session(session_id_t id, int32_t timeout_ms, void *data)
{
	struct reload *reload = data;

	return tree_load_session(reload->tree, id, timeout_ms);
}

static int take_row(const struct tree_row *row, void *data)
{
	struct reload *reload = data;

	return tree_load_row(reload->tree, row);
}

struct reload *reload_new(struct store *store, bool extended_types, zxid_t committed_zxid)
{
	static const struct snapshot_handler handler = {.session = take_session, .row = take_row};
	struct reload *reload = mem_zalloc(sizeof(*reload));

	reload->store = store;
	reload->committed_zxid = committed_zxid;
	reload->tree = tree_new(extended_types);
	/* The stored values may be larger than today's jute.maxbuffer. */
	snapshot_reader_init(&reload->reader, STORE_TXN_SIZE_MAX, &handler, reload);
	reload->tail = store_tail_open(store);
	replay_init(&reload->replay, reload->tree);
	return reload;
}

void reload_free(struct reload *reload)
{
	if (!reload)
		return;
	replay_release(&reload->replay);
	store_tail_close(reload->tail);
	snapshot_reader_release(&reload->reader);
	store_close_snapshot(reload->snapshot);
	tree_free(reload->tree);
	free(reload);
}

/* ---- the snapshot ---- */

static int refuse_tree(const struct reload *reload, const char *why, struct error *ret_error)
{
	return error_set(ret_error, -EBADMSG,
			 "the tree at zxid 0x%" PRIx64 " %s: the database is damaged",
			 (uint64_t)tree_zxid(reload->tree), why);
}

static int begin_snapshot(struct reload *reload, struct error *ret_error)
{
	zxid_t zxid;
	int error = 0;

	if (!reload->snapshot)
		error = store_open_snapshot(reload->store, &reload->snapshot, ret_error);
	if (!error)
		error = store_snapshot_zxid(reload->snapshot, false, &zxid, ret_error);
	if (error)
		return error == -EINPROGRESS ? RELOAD_WAITS : error;
	tree_set_zxid(reload->tree, zxid);
	reload->has_zxid = true;
	return RELOAD_CONTINUES;
}

static int end_snapshot(struct reload *reload, struct error *ret_error)
{
	if (tree_digest(reload->tree) != store_snapshot_digest(reload->snapshot))
		return refuse_tree(reload, "does not have its stored digest", ret_error);
	store_close_snapshot(reload->snapshot);
	reload->snapshot = NULL;
	tree_recount_quotas(reload->tree);
	return RELOAD_CONTINUES;
}

/* The store ends each piece with a whole record. */
static int load_piece(struct reload *reload, struct error *ret_error)
{
	struct bytes piece;
	size_t consumed;
	int state = store_snapshot_read(reload->snapshot, &piece, ret_error);

	if (state < 0)
		return state;
	if (state == STORE_SNAPSHOT_WAIT)
		return RELOAD_WAITS;
	if (state == STORE_SNAPSHOT_END ||
	    snapshot_reader_feed(&reload->reader, piece, &consumed) < 0 ||
	    consumed < bytes_size(piece))
		return refuse_tree(reload, "can't be loaded", ret_error);
	return snapshot_reader_is_done(&reload->reader) ? end_snapshot(reload, ret_error)
							: RELOAD_CONTINUES;
}

/* ---- the log ---- */

static int replay_committed(struct reload *reload, const struct history *txns,
			    struct error *ret_error)
{
	for (size_t i = 0; i < txns->count && tree_zxid(reload->tree) < reload->committed_zxid;
	     i++) {
		const struct history_entry *entry = history_at(txns, i);

		if (replay_txn(&reload->replay, entry->zxid, blob_bytes(entry->txn)) < 0)
			return error_set(ret_error, -EBADMSG,
					 "the transaction 0x%" PRIx64
					 " in the log can't be applied: it is damaged",
					 (uint64_t)entry->zxid);
	}
	return RELOAD_CONTINUES;
}

static int replay_slice(struct reload *reload, struct error *ret_error)
{
	struct history txns;
	int result;

	if (!reload->is_reading_log)
		store_tail_ask(reload->tail, tree_zxid(reload->tree), LOG_SLICE_SIZE);
	result = store_tail_take(reload->tail, &txns, ret_error);
	reload->is_reading_log = result == -EINPROGRESS;
	if (result < 0)
		return reload->is_reading_log ? RELOAD_WAITS : result;
	result = replay_committed(reload, &txns, ret_error);
	history_release(&txns);
	return result;
}

int reload_step(struct reload *reload, struct tree **ret_tree, struct error *ret_error)
{
	if (!snapshot_reader_is_done(&reload->reader))
		return reload->has_zxid ? load_piece(reload, ret_error)
					: begin_snapshot(reload, ret_error);
	if (tree_zxid(reload->tree) < reload->committed_zxid)
		return replay_slice(reload, ret_error);
	*ret_tree = reload->tree;
	reload->tree = NULL;
	return RELOAD_DONE;
}
