/*
 * A thread for each snapshot goes over the tree's database in one read
 * transaction, which sees what the database was when it began, and encodes what
 * it reads. It is ahead of who takes the pieces by two of them at most:
 *
 *	filling		the thread's, until it is full
 *	ready		one that waits to be taken
 *	taken		the loop thread's, until it asks for the next
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/store/path_set.h"
#include "replica/store/store_tree.h"
#include "replica/store/store_work.h"
#include "replica/tree/snapshot.h"
#include "replica/tree/tree.h"
#include "src/base/mem.h"
#include "src/base/thread.h"
#include "src/zk/path.h"

enum {
	PIECE_SIZE = 1 << 20,
	/* A full piece, and a znode: what came in one transaction, and its Stat. */
	BUF_SIZE_MAX = 2 * PIECE_SIZE + STORE_TXN_SIZE_MAX,
	/* SQLite's instructions between two looks at whether it was cancelled. */
	PROGRESS_COUNT = 10000,
};

struct store_snapshot {
	struct store *store;
	struct store_tree_db tree;
	uint32_t generation;
	bool has_thread;
	pthread_t thread;
	struct store_chore closing;

	/* the thread's */
	struct snapshot_writer writer;
	struct buf filling;
	bool has_acls;           /* they were written */
	struct path_set written; /* the stream must have parents before their children */
	struct path_set put_off; /* until the rows after them were written */
	struct tree *initial;    /* stands in for a database without rows; otherwise NULL */
	uint64_t digest;         /* is set before the last piece */

	/* the loop thread's */
	struct buf taken;

	pthread_mutex_t mutex;
	pthread_cond_t wake; /* the thread waits for room */
	pthread_cond_t news; /* who takes pieces waits for one */
	/* under the mutex */
	struct buf ready;
	bool is_open; /* The tree's head is known. */
	bool is_ready;
	bool is_cancelled;
	bool is_over;
	int error;
	struct error why;
};

static void lock(struct store_snapshot *snapshot)
{
	ASSERT(pthread_mutex_lock(&snapshot->mutex) == 0);
}

static void unlock(struct store_snapshot *snapshot)
{
	ASSERT(pthread_mutex_unlock(&snapshot->mutex) == 0);
}

static void swap(struct buf *a, struct buf *b)
{
	struct buf of_a = *a;

	*a = *b;
	*b = of_a;
}

/* ---- the thread ---- */

/* Wait until the piece before was taken. -ECANCELED if nobody will. */
static int put_piece(struct store_snapshot *snapshot)
{
	int error = 0;

	if (snapshot->filling.error)
		return -EMSGSIZE;
	lock(snapshot);
	while (snapshot->is_ready && !snapshot->is_cancelled)
		ASSERT(pthread_cond_wait(&snapshot->wake, &snapshot->mutex) == 0);
	if (snapshot->is_cancelled) {
		error = -ECANCELED;
	} else {
		swap(&snapshot->ready, &snapshot->filling);
		snapshot->is_ready = true;
		ASSERT(pthread_cond_signal(&snapshot->news) == 0);
	}
	unlock(snapshot);
	buf_reset(&snapshot->filling);
	if (!error)
		snapshot->store->fixed.events.notify(snapshot->store->fixed.data);
	return error;
}

static int put_if_full(struct store_snapshot *snapshot)
{
	return snapshot->filling.size >= PIECE_SIZE || snapshot->filling.error ? put_piece(snapshot)
									       : 0;
}

static int write_session(session_id_t id, int32_t timeout_ms, void *data)
{
	struct store_snapshot *snapshot = data;

	snapshot_writer_session(&snapshot->writer, &snapshot->filling, id, timeout_ms);
	return put_if_full(snapshot);
}

/* Behind the last session. */
static int write_acls(struct store_snapshot *snapshot)
{
	int error = 0;

	if (snapshot->has_acls)
		return 0;
	snapshot->has_acls = true;
	while (!error && snapshot_writer_acls(&snapshot->writer, &snapshot->filling))
		error = put_if_full(snapshot);
	return error;
}

/* The root's czxid is always 0. */
static bool precedes_parent(const struct store_snapshot *snapshot, const struct tree_row *row)
{
	struct bytes parent;

	if (bytes_size(row->path) <= 1 || *(const char *)row->path.data != '/')
		return false;
	parent = zk_path_parent(row->path);
	return bytes_equal_text(parent, "/") ? row->stat.czxid < 0
					     : !path_set_has(&snapshot->written, parent);
}

static int write_row(const struct tree_row *row, void *data)
{
	struct store_snapshot *snapshot = data;
	int error = write_acls(snapshot);

	if (error)
		return error;
	/* If the parent is missing the second time too, the receiver refuses the stream. */
	if (precedes_parent(snapshot, row) && !path_set_has(&snapshot->put_off, row->path)) {
		path_set_add(&snapshot->put_off, row->path);
		return -ENOENT;
	}
	/* Most znodes never had a child. If the Stat is wrong about that, the child is put off. */
	if (row->stat.cversion != 0 || row->stat.pzxid != row->stat.czxid)
		path_set_add(&snapshot->written, row->path);
	snapshot_writer_row(&snapshot->writer, &snapshot->filling, row);
	return put_if_full(snapshot);
}

/*
 * A database that was never written out has no rows. Its stream must still have the root and the
 * system znodes, because Apache's server keeps only the znodes that it receives.
 */
static void make_initial_tree(struct store_snapshot *snapshot)
{
	const struct znode *at = NULL;

	snapshot->initial = tree_new(false);
	while ((at = tree_walk_next(snapshot->initial, at))) {
		struct zk_acls acls = acl_list_acls(at->acls);

		snapshot_writer_note_acls(&snapshot->writer, &acls);
	}
}

static void write_initial_tree(struct store_snapshot *snapshot)
{
	const struct znode *at = NULL;
	struct buf path;

	buf_init(&path, PIECE_SIZE);
	while ((at = tree_walk_next(snapshot->initial, at))) {
		const struct tree_row row = {.path = znode_path(at, &path),
					     .data = znode_data(at),
					     .acls = acl_list_acls(at->acls),
					     .stat = znode_stored_stat(at)};

		snapshot_writer_row(&snapshot->writer, &snapshot->filling, &row);
	}
	buf_release(&path);
}

/* What was read is what had been written: only now is the stream good. */
static int write_end(zxid_t zxid, uint64_t digest, struct error *why, void *data)
{
	struct store_snapshot *snapshot = data;
	int error = write_acls(snapshot);

	if (error)
		return error;
	if (snapshot->initial)
		write_initial_tree(snapshot);
	snapshot->digest = snapshot->initial ? tree_digest(snapshot->initial) : digest;
	snapshot_writer_end(&snapshot->writer, &snapshot->filling);
	return put_piece(snapshot);
}

static int note_acls(struct store_snapshot *snapshot, struct error *ret_error)
{
	struct store_db *db = &snapshot->tree.db;
	sqlite3_stmt *statement;
	struct zk_acls acls;
	int error;
	int code;

	/* The writer skips duplicates. DISTINCT would index them all in a temporary file. */
	error = store_db_prepare(db, "select acl from znode", &statement, ret_error);
	if (error)
		return error;
	while (!error && (code = sqlite3_step(statement)) == SQLITE_ROW) {
		if (store_split_acl(store_column_bytes(statement, 0), &acls))
			snapshot_writer_note_acls(&snapshot->writer, &acls);
		else
			error = store_db_damaged(db, ret_error, "an ACL is");
	}
	if (!error && code != SQLITE_DONE)
		error = store_db_refuse(db, ret_error);
	(void)sqlite3_finalize(statement);
	return error;
}

static int write_stream(struct store_snapshot *snapshot, struct error *ret_error)
{
	static const struct store_loader loader = {.row = write_row,
						   .session = write_session,
						   .tree_done = write_end,
						   .checks_digest = true};
	int64_t session_count;
	int error;

	error = note_acls(snapshot, ret_error);
	if (!error)
		error = store_db_query_number(&snapshot->tree.db, "select count(*) from session",
					      &session_count, ret_error);
	if (error)
		return error;
	if (snapshot->tree.head.row_count == 0)
		make_initial_tree(snapshot);
	snapshot_writer_begin(&snapshot->writer, &snapshot->filling, (int32_t)session_count);
	return store_tree_load(&snapshot->tree, &loader, snapshot, ret_error);
}

/* Other than 0 interrupts a statement. */
static int look_for_cancel(void *data)
{
	struct store_snapshot *snapshot = data;
	int is_cancelled;

	lock(snapshot);
	is_cancelled = snapshot->is_cancelled;
	unlock(snapshot);
	return is_cancelled;
}

static int open_tree(struct store_snapshot *snapshot, struct error *ret_error)
{
	struct store *store = snapshot->store;
	int error = store_tree_open_to_read(&snapshot->tree, &store->fixed.dir,
					    snapshot->generation, ret_error);

	if (error)
		return error;
	sqlite3_progress_handler(snapshot->tree.db.sqlite, PROGRESS_COUNT, look_for_cancel,
				 snapshot);
	lock(snapshot);
	snapshot->is_open = true;
	ASSERT(pthread_cond_signal(&snapshot->news) == 0);
	unlock(snapshot);
	store->fixed.events.notify(store->fixed.data);
	return 0;
}

static void *run(void *data)
{
	struct store_snapshot *snapshot = data;
	struct error why = {0};
	int error = open_tree(snapshot, &why);

	if (!error)
		error = write_stream(snapshot, &why);
	if (snapshot->filling.error)
		error = error_set(&why, -EMSGSIZE, "%s has a znode that is too large to send",
				  snapshot->tree.db.path);

	lock(snapshot);
	snapshot->is_over = true;
	snapshot->error = error;
	snapshot->why = why;
	ASSERT(pthread_cond_signal(&snapshot->news) == 0);
	unlock(snapshot);
	snapshot->store->fixed.events.notify(snapshot->store->fixed.data);
	return NULL;
}

/* ---- the loop thread ---- */

/* This may block. The log worker calls it, unless the store has failed or has no threads. */
static void close_tree(struct store_snapshot *snapshot)
{
	if (snapshot->has_thread)
		ASSERT(pthread_join(snapshot->thread, NULL) == 0);
	snapshot->has_thread = false;
	store_tree_close(&snapshot->tree);
}

static void release(struct store_snapshot *snapshot)
{
	close_tree(snapshot);
	tree_free(snapshot->initial);
	snapshot_writer_release(&snapshot->writer);
	path_set_release(&snapshot->written);
	path_set_release(&snapshot->put_off);
	buf_release(&snapshot->filling);
	buf_release(&snapshot->ready);
	buf_release(&snapshot->taken);
	ASSERT(pthread_cond_destroy(&snapshot->wake) == 0);
	ASSERT(pthread_cond_destroy(&snapshot->news) == 0);
	ASSERT(pthread_mutex_destroy(&snapshot->mutex) == 0);
	free(snapshot);
}

static struct store_snapshot *new_snapshot(struct store *store)
{
	struct store_snapshot *snapshot = mem_zalloc(sizeof(*snapshot));

	snapshot->store = store;
	snapshot->generation = store->state.generation;
	snapshot_writer_init(&snapshot->writer);
	path_set_init(&snapshot->written);
	path_set_init(&snapshot->put_off);
	buf_init(&snapshot->filling, BUF_SIZE_MAX);
	buf_init(&snapshot->ready, BUF_SIZE_MAX);
	buf_init(&snapshot->taken, BUF_SIZE_MAX);
	ASSERT(pthread_cond_init(&snapshot->wake, NULL) == 0);
	ASSERT(pthread_cond_init(&snapshot->news, NULL) == 0);
	ASSERT(pthread_mutex_init(&snapshot->mutex, NULL) == 0);
	return snapshot;
}

int store_open_snapshot(struct store *store, struct store_snapshot **ret_snapshot,
			struct error *ret_error)
{
	struct store_snapshot *snapshot = new_snapshot(store);
	int error;

	ASSERT(store->is_loaded);
	error = thread_start(&snapshot->thread, run, snapshot);
	if (error) {
		release(snapshot);
		return error_set(ret_error, error, "no thread to read the tree: %s",
				 strerror(-error));
	}
	snapshot->has_thread = true;
	store->snapshot_count++;
	*ret_snapshot = snapshot;
	return 0;
}

int store_snapshot_zxid(struct store_snapshot *snapshot, bool may_wait, zxid_t *ret_zxid,
			struct error *ret_error)
{
	int error = -EINPROGRESS;

	lock(snapshot);
	while (may_wait && !snapshot->is_open && !snapshot->is_over)
		ASSERT(pthread_cond_wait(&snapshot->news, &snapshot->mutex) == 0);
	if (snapshot->is_open) {
		error = 0;
		*ret_zxid = snapshot->tree.head.zxid;
	} else if (snapshot->is_over) {
		error = snapshot->error;
		*ret_error = snapshot->why;
	}
	unlock(snapshot);
	return error;
}

int store_snapshot_read(struct store_snapshot *snapshot, struct bytes *ret_piece,
			struct error *ret_error)
{
	int result = STORE_SNAPSHOT_WAIT;

	lock(snapshot);
	if (snapshot->is_ready) {
		swap(&snapshot->ready, &snapshot->taken);
		snapshot->is_ready = false;
		ASSERT(pthread_cond_signal(&snapshot->wake) == 0);
		result = STORE_SNAPSHOT_PIECE;
	} else if (snapshot->is_over) {
		result = snapshot->error ? snapshot->error : STORE_SNAPSHOT_END;
		if (snapshot->error)
			*ret_error = snapshot->why;
	}
	unlock(snapshot);
	if (result == STORE_SNAPSHOT_PIECE)
		*ret_piece = buf_bytes(&snapshot->taken);
	return result;
}

int store_snapshot_wait(struct store_snapshot *snapshot, struct bytes *ret_piece,
			struct error *ret_error)
{
	bool is_cancelled;

	lock(snapshot);
	while (!snapshot->is_ready && !snapshot->is_over && !snapshot->is_cancelled)
		ASSERT(pthread_cond_wait(&snapshot->news, &snapshot->mutex) == 0);
	is_cancelled = snapshot->is_cancelled;
	unlock(snapshot);
	return is_cancelled ? -ECANCELED : store_snapshot_read(snapshot, ret_piece, ret_error);
}

void store_cancel_snapshot(struct store_snapshot *snapshot)
{
	lock(snapshot);
	snapshot->is_cancelled = true;
	ASSERT(pthread_cond_signal(&snapshot->wake) == 0);
	ASSERT(pthread_cond_signal(&snapshot->news) == 0);
	unlock(snapshot);
}

uint64_t store_snapshot_digest(const struct store_snapshot *snapshot)
{
	return snapshot->digest;
}

static int run_closing(struct store_chore *chore, struct error *ret_error)
{
	close_tree(list_item(chore, struct store_snapshot, closing));
	return 0;
}

static void on_closed(struct store_chore *chore)
{
	release(list_item(chore, struct store_snapshot, closing));
}

void store_close_snapshot(struct store_snapshot *snapshot)
{
	if (!snapshot)
		return;
	store_cancel_snapshot(snapshot);
	snapshot->store->snapshot_count--;
	snapshot->closing = (struct store_chore){.run = run_closing, .done = on_closed};
	store_add_chore(snapshot->store, &snapshot->closing);
}
