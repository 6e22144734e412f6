/*
 * Each read has a short-lived thread. The segment stays open between reads, because SQLite reads
 * the whole WAL of a closed segment when it opens one.
 */
#include "replica/store/store_tail.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/store/store_work.h"
#include "src/base/mem.h"
#include "src/base/thread.h"

/* A callback ends the reading of a segment with this. */
enum { HAS_ENOUGH = 1 };

struct store_tail {
	struct store *store;
	struct store_segment_mark segment;
	bool has_thread;
	pthread_t thread;
	atomic_bool is_done;
	zxid_t needed_zxid;
	struct store_chore closing;

	/* These belong to the thread while it runs. */
	char *path;
	struct store_db db;
	size_t size;
	struct history txns;
	int error;
	struct error why;
};

/* ---- keeping ---- */

void store_keep_log(struct store *store, zxid_t zxid)
{
	store_lock(&store->shared);
	store->shared.keeps_log = zxid != STORE_KEEP_NOTHING;
	store->shared.kept_zxid = zxid;
	store_wake(&store->shared, STORE_TREE_WORKER);
	store_unlock(&store->shared);
}

/* ---- the thread ---- */

static int lacks(const struct store_tail *tail, struct error *ret_error)
{
	return error_set(ret_error, -EBADMSG, "%s: the log lacks the transaction after 0x%" PRIx64,
			 tail->store->fixed.dir.log, (uint64_t)history_last(&tail->txns));
}

static int take_row(const struct store_log_row *row, void *data, struct error *ret_error)
{
	struct store_tail *tail = data;

	if (history_size_after(&tail->txns, tail->txns.base) >= tail->size)
		return HAS_ENOUGH;
	return row->previous_zxid > history_last(&tail->txns) ? lacks(tail, ret_error) : 0;
}

static int take_txn(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error)
{
	struct store_tail *tail = data;
	struct blob *blob;

	if (zxid <= tail->txns.base)
		return 0;
	if (!history_follows(history_last(&tail->txns), zxid))
		return lacks(tail, ret_error);
	blob = blob_new(txn);
	history_append(&tail->txns, zxid, blob);
	blob_unref(blob);
	return 0;
}

static int read_segment(struct store_tail *tail, struct error *ret_error)
{
	int error = 0;

	if (tail->db.sqlite && strcmp(tail->db.path, tail->path) != 0)
		store_db_close(&tail->db);
	if (!tail->db.sqlite)
		error = store_db_open_read_only(&tail->db, tail->path, ret_error);
	if (!error)
		error = store_segment_read_from(&tail->db, tail->txns.base + 1, take_row, take_txn,
						tail, ret_error);
	if (error < 0)
		return error;
	return tail->txns.count > 0 ? 0 : lacks(tail, ret_error);
}

static void finish(struct store_tail *tail, int error)
{
	tail->error = error;
	atomic_store(&tail->is_done, true);
	tail->store->fixed.events.notify(tail->store->fixed.data);
}

static void *run(void *data)
{
	struct store_tail *tail = data;

	finish(tail, read_segment(tail, &tail->why));
	return NULL;
}

/* ---- the loop thread ---- */

struct store_tail *store_tail_open(struct store *store)
{
	struct store_tail *tail = mem_zalloc(sizeof(*tail));

	tail->store = store;
	tail->needed_zxid = tail->segment.previous_zxid = STORE_KEEP_NOTHING;
	return tail;
}

static void join(struct store_tail *tail)
{
	if (tail->has_thread)
		ASSERT(pthread_join(tail->thread, NULL) == 0);
	tail->has_thread = false;
}

/* This may block. The log worker calls it, unless the store has failed or has no threads. */
static void close_segment(struct store_tail *tail)
{
	join(tail);
	if (tail->db.sqlite)
		store_db_close(&tail->db);
}

static int run_closing(struct store_chore *chore, struct error *ret_error)
{
	close_segment(list_item(chore, struct store_tail, closing));
	return 0;
}

static void on_closed(struct store_chore *chore)
{
	struct store_tail *tail = list_item(chore, struct store_tail, closing);

	close_segment(tail);
	history_release(&tail->txns);
	free(tail->path);
	free(tail);
}

void store_tail_close(struct store_tail *tail)
{
	if (!tail)
		return;
	tail->closing = (struct store_chore){.run = run_closing, .done = on_closed};
	store_add_chore(tail->store, &tail->closing);
}

/* The segment with the transaction after zxid. False: it has been removed. */
static bool find_segment(struct store *store, zxid_t zxid, struct store_segment_mark *ret_segment)
{
	size_t count = 0;

	store_lock(&store->shared);
	while (count < store->shared.segment_count &&
	       store->shared.segments[count].previous_zxid <= zxid)
		count++;
	if (count > 0)
		*ret_segment = store->shared.segments[count - 1];
	store_unlock(&store->shared);
	return count > 0;
}

void store_tail_ask(struct store_tail *tail, zxid_t zxid, size_t size)
{
	struct store *store = tail->store;
	struct store_segment_mark segment;
	int error;

	ASSERT(!tail->has_thread && tail->txns.count == 0 && size > 0);
	atomic_store(&tail->is_done, false);
	history_init(&tail->txns, zxid);
	tail->size = size;
	if (!find_segment(store, zxid, &segment)) {
		finish(tail, lacks(tail, &tail->why));
		return;
	}
	/* The former segment stays open until the thread has closed it. */
	if (segment.previous_zxid < tail->needed_zxid)
		tail->needed_zxid = segment.previous_zxid;
	tail->segment = segment;
	free(tail->path);
	tail->path = store_dir_log(&store->fixed.dir, store->state.generation, segment.first_zxid);
	error = thread_start(&tail->thread, run, tail);
	tail->has_thread = !error;
	if (error)
		finish(tail, error_set(&tail->why, error, "cannot start a thread to read %s: %s",
				       tail->path, strerror(-error)));
}

int store_tail_take(struct store_tail *tail, struct history *ret_txns, struct error *ret_error)
{
	if (!atomic_load(&tail->is_done))
		return -EINPROGRESS;
	join(tail);
	tail->needed_zxid = tail->segment.previous_zxid;
	if (tail->error) {
		history_release(&tail->txns);
		*ret_error = tail->why;
		return tail->error;
	}
	*ret_txns = tail->txns;
	history_init(&tail->txns, 0);
	return 0;
}

zxid_t store_tail_needs(const struct store_tail *tail)
{
	return tail->needed_zxid;
}
