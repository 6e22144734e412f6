#include "t/sim/store/store-rig.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/sqlite/store_db.h"
#include "replica/store/store_repair.h"
#include "replica/tree/tree_digest.h"
#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/base/prng.h"

enum {
	EPOCH_LENGTH = 37,
	PATH_COUNT = 12,
	SESSION_COUNT = 3,
	SMALL_SIZE_MAX = 600,
	/* Every so often a value that takes more than one page. */
	LARGE_EVERY = 31,
	LARGE_SIZE = 9000,
	/* Of what the tests append, one holds all. */
	SEGMENT_SIZE = 1 << 20,
};

zxid_t rig_zxid(unsigned n)
{
	if (n == 0)
		return 0;
	return zxid_make((n - 1) / EPOCH_LENGTH + 1, (n - 1) % EPOCH_LENGTH + 1);
}

static unsigned number_of(zxid_t zxid)
{
	if (zxid == 0)
		return 0;
	return (zxid_epoch(zxid) - 1) * EPOCH_LENGTH + zxid_counter(zxid);
}

/* ---- the history ---- */

/* Those of another branch than the first begin with its number. */
static void make_bytes(struct buf *buf, unsigned n, unsigned branch, size_t size)
{
	const uint8_t mark[2] = {0xbb, (uint8_t)branch};
	struct prng prng;
	uint8_t *at;

	buf_reset(buf);
	if (branch > 0)
		buf_append(buf, mark, sizeof(mark));
	at = buf_extend(buf, size);
	prng_init(&prng, n + branch * 1000003);
	for (size_t i = 0; i < size; i++)
		at[i] = (uint8_t)prng_next(&prng);
}

static size_t txn_size(unsigned n)
{
	return n % LARGE_EVERY == 0 ? LARGE_SIZE : n * 7919 % SMALL_SIZE_MAX;
}

/* Transaction n puts or deletes this path. */
static unsigned path_of(unsigned n)
{
	return n * 5 % PATH_COUNT;
}

static bool is_delete(unsigned n)
{
	return n % 7 == 0;
}

static bool is_null_data(unsigned n)
{
	return n % 5 == 0;
}

/* The last transaction up to n that touched path; 0 for none. */
static unsigned last_of_path(unsigned path, unsigned n)
{
	for (; n > 0; n--)
		if (path_of(n) == path)
			return n;
	return 0;
}

static bool path_exists(unsigned path, unsigned n)
{
	unsigned last = last_of_path(path, n);

	return last > 0 && !is_delete(last);
}

/* Transaction n opens or closes this session. */
static bool touches_session(unsigned n)
{
	return n % 4 == 0;
}

static unsigned session_of(unsigned n)
{
	return n / 4 % SESSION_COUNT;
}

static unsigned last_of_session(unsigned session, unsigned n)
{
	for (; n > 0; n--)
		if (touches_session(n) && session_of(n) == session)
			return n;
	return 0;
}

static bool session_exists(unsigned session, unsigned n)
{
	unsigned last = last_of_session(session, n);

	return last > 0 && last % 3 != 0;
}

static unsigned row_count(unsigned n)
{
	unsigned count = 0;

	for (unsigned path = 0; path < PATH_COUNT; path++)
		count += path_exists(path, n);
	return count;
}

static unsigned session_count(unsigned n)
{
	unsigned count = 0;

	for (unsigned session = 0; session < SESSION_COUNT; session++)
		count += session_exists(session, n);
	return count;
}

static void make_path(char *ret_path, size_t size, unsigned path)
{
	snprintf(ret_path, size, "/p%02u", path);
}

enum { BRANCH_BIT = 32 };

/* The row as transaction n of that branch left it. */
static struct tree_row make_row(unsigned n, unsigned branch, char path[16], struct buf *data)
{
	make_path(path, 16, path_of(n));
	make_bytes(data, n, branch, n % 3 == 0 ? 0 : txn_size(n));
	return (struct tree_row){
		.path = bytes_of_text(path),
		.data = is_null_data(n) ? BYTES_NULL : buf_bytes(data),
		.acls = n % 11 == 0 ? (struct zk_acls){.count = -1, .encoded = bytes_of("", 0)}
				    : zk_acls_open(),
		.stat =
			{
				/* The order of the rows is not that of the paths. */
				.czxid = 1000 - path_of(n),
				.mzxid = rig_zxid(n),
				.pzxid = -rig_zxid(n),
				.ctime = n,
				.mtime = INT64_MAX - n - ((int64_t)branch << BRANCH_BIT),
				.version = (int32_t)n,
				.cversion = -(int32_t)n,
				.aversion = INT32_MIN + (int32_t)n,
				.ephemeral_owner = INT64_MIN + n,
			},
	};
}

static unsigned branch_of_row(const struct tree_row *row)
{
	return (unsigned)((INT64_MAX - row->stat.mtime) >> BRANCH_BIT);
}

static unsigned branch_of(const struct rig *rig, unsigned n)
{
	return n < RIG_NUMBERS_MAX ? rig->now.branches[n] : 0;
}

static uint64_t digest_of(const struct rig *rig, unsigned n)
{
	uint64_t digest = tree_initial_digest();
	struct buf bytes;
	char name[16];

	buf_init(&bytes, LARGE_SIZE + 2);
	for (unsigned path = 0; path < PATH_COUNT; path++) {
		unsigned last = last_of_path(path, n);
		struct tree_row row = make_row(last, branch_of(rig, last), name, &bytes);

		digest += path_exists(path, n) ? tree_row_digest(&row) : 0;
	}
	buf_release(&bytes);
	return digest;
}

static void set_branch(struct rig *rig, unsigned n)
{
	if (n < RIG_NUMBERS_MAX)
		rig->now.branches[n] = rig->branch;
	else
		ASSERT(rig->branch == 0);
}

/* ---- what the store tells ---- */

static void notify(void *data)
{
	struct rig *rig = data;

	__atomic_add_fetch(&rig->notified, 1, __ATOMIC_SEQ_CST);
}

static void log_durable(zxid_t zxid, void *data)
{
	struct rig *rig = data;

	unsigned n = number_of(zxid);

	ASSERT(!rig->has_failed);
	if (rig->has_before && !rig->is_staging) {
		/* The transaction was appended before the truncation that is in hand. */
		ASSERT(n > rig->before.durable && n <= rig->before.appended);
		rig->before.durable = n;
		rig->now.durable = n < rig->truncated_to ? n : rig->truncated_to;
		return;
	}
	ASSERT(n > rig->now.durable);
	rig->now.durable = n;
}

static void truncated(void *data)
{
	struct rig *rig = data;

	ASSERT(!rig->has_failed && rig->has_before && !rig->is_staging);
	ASSERT(number_of(store_state(rig->store)->logged_zxid) == rig->truncated_to);
	rig->has_before = false;
	rig->truncations++;
}

static void epochs_durable(void *data)
{
	struct rig *rig = data;

	ASSERT(!rig->has_failed && rig->now.epochs_durable < rig->now.epochs_set);
	rig->now.epochs_durable++;
	if (rig->is_installing && rig->now.epochs_durable == rig->now.epochs_set) {
		rig->has_before = false;
		rig->is_staging = false;
		rig->is_installing = false;
		rig->installations++;
		rig->now.generation = store_state(rig->store)->generation;
	}
}

static void before_tree(zxid_t zxid, void *data)
{
	struct rig *rig = data;

	rig->announced_tree = zxid;
}

static void tree_durable(zxid_t zxid, void *data)
{
	struct rig *rig = data;

	ASSERT(rig->announced_tree >= zxid);
	ASSERT(!rig->has_failed);
	if (rig->has_before)
		rig->before.tree = number_of(zxid);
	if (rig->is_staging)
		return;
	ASSERT(number_of(zxid) >= rig->now.tree);
	rig->now.tree = number_of(zxid);
}

static void failed(const char *sentence, void *data)
{
	struct rig *rig = data;

	ASSERT(!rig->has_failed && *sentence);
	rig->has_failed = true;
	snprintf(rig->why.text, sizeof(rig->why.text), "%s", sentence);
}

/* ---- what the load gives ---- */

static int say_wrong(struct rig *rig, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

static int say_wrong(struct rig *rig, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	if (!rig->wrong[0])
		vsnprintf(rig->wrong, sizeof(rig->wrong), format, args);
	va_end(args);
	return 0;
}

static bool rows_equal(const struct tree_row *a, const struct tree_row *b)
{
	return bytes_equal(a->path, b->path) && bytes_equal(a->data, b->data) &&
	       a->acls.count == b->acls.count && bytes_equal(a->acls.encoded, b->acls.encoded) &&
	       a->stat.czxid == b->stat.czxid && a->stat.mzxid == b->stat.mzxid &&
	       a->stat.pzxid == b->stat.pzxid && a->stat.ctime == b->stat.ctime &&
	       a->stat.mtime == b->stat.mtime && a->stat.version == b->stat.version &&
	       a->stat.cversion == b->stat.cversion && a->stat.aversion == b->stat.aversion &&
	       a->stat.ephemeral_owner == b->stat.ephemeral_owner;
}

/* All that was loaded of a number must be of one branch. */
static void note_branch(struct rig *rig, unsigned n, unsigned branch)
{
	if (n < RIG_NUMBERS_MAX && branch <= rig->branch)
		rig->loaded_branches[n] = (int)branch;
	else if (branch > 0)
		say_wrong(rig, "%u of branch %u", n, branch);
}

static int load_row(const struct tree_row *row, void *data)
{
	struct rig *rig = data;
	unsigned n = number_of(row->stat.mzxid);
	unsigned branch = branch_of_row(row);
	char path[16];
	struct buf bytes;
	struct tree_row expected;

	buf_init(&bytes, LARGE_SIZE + 2);
	expected = make_row(n, branch, path, &bytes);
	note_branch(rig, n, branch);
	if (!rows_equal(row, &expected))
		say_wrong(rig, "%.*s is not as %u left it", row->path.size,
			  (const char *)row->path.data, n);
	else if (n != last_of_path(path_of(n), number_of(store_state(rig->store)->tree_zxid)))
		say_wrong(rig, "%s is as %u left it", path, n);
	buf_release(&bytes);
	if (rig->loaded_rows > 0 && row->stat.czxid <= rig->loaded_czxid)
		say_wrong(rig, "%s comes too late", path);
	rig->loaded_czxid = row->stat.czxid;
	rig->loaded_rows++;
	return 0;
}

static int load_session(session_id_t id, int32_t timeout_ms, void *data)
{
	struct rig *rig = data;
	unsigned n = number_of(store_state(rig->store)->tree_zxid);
	unsigned last = last_of_session((unsigned)id, n);

	if (!session_exists((unsigned)id, n) || timeout_ms != (int32_t)last)
		say_wrong(rig, "session %" PRId64 " at %u", id, n);
	rig->loaded_sessions++;
	return 0;
}

static int tree_done(zxid_t zxid, uint64_t digest, struct error *why, void *data)
{
	struct rig *rig = data;
	unsigned n = number_of(zxid);

	if (rig->loaded_rows != row_count(n) || rig->loaded_sessions != session_count(n))
		say_wrong(rig, "%u rows and %u sessions at %u, not %u and %u", rig->loaded_rows,
			  rig->loaded_sessions, n, row_count(n), session_count(n));
	rig->loaded_tree = n;
	rig->loaded = n;
	rig->loaded_committed = n;
	return 0;
}

static int load_txn(zxid_t zxid, struct bytes txn, bool committed, struct error *why, void *data)
{
	struct rig *rig = data;
	unsigned n = number_of(zxid);
	struct buf bytes;

	unsigned branch = 0;

	buf_init(&bytes, LARGE_SIZE + 2);
	make_bytes(&bytes, n, branch, txn_size(n));
	while (!bytes_equal(txn, buf_bytes(&bytes)) && branch < rig->branch)
		make_bytes(&bytes, n, ++branch, txn_size(n));
	if (n != rig->loaded + 1)
		say_wrong(rig, "transaction %u follows %u", n, rig->loaded);
	if (!bytes_equal(txn, buf_bytes(&bytes)))
		say_wrong(rig, "transaction %u has other bytes", n);
	note_branch(rig, n, branch);
	if (committed && rig->loaded_committed < rig->loaded)
		say_wrong(rig, "transaction %u is committed, the one before is not", n);
	buf_release(&bytes);
	rig->loaded = n;
	if (committed)
		rig->loaded_committed = n;
	return 0;
}

/* ---- the rig ---- */

void rig_init(struct rig *rig, const char *dir)
{
	*rig = (struct rig){
		.data_dir = mem_strdup(dir),
		.myid = STORE_MYID_NONE,
		.segment_size = SEGMENT_SIZE,
	};
}

void rig_release(struct rig *rig)
{
	rig_close(rig);
	free(rig->data_dir);
	free(rig->log_dir);
}

static void forget(struct rig *rig)
{
	rig->loaded_tree = 0;
	rig->loaded = 0;
	rig->loaded_committed = 0;
	rig->loaded_rows = 0;
	rig->loaded_sessions = 0;
	for (size_t i = 0; i < RIG_NUMBERS_MAX; i++)
		rig->loaded_branches[i] = -1;
	rig->has_failed = false;
	rig->wrong[0] = '\0';
	rig->why.text[0] = '\0';
}

/* The marks of each epoch that was set are its number: they came in one commit. */
static bool has_marks_of(const struct store_state *state)
{
	unsigned number = 0;

	if (state->marks.size == sizeof(number))
		memcpy(&number, state->marks.bytes, sizeof(number));
	return number == state->accepted_epoch;
}

bool rig_has_loaded(const struct rig *rig, const struct rig_history *history)
{
	const struct store_state *state = store_state(rig->store);
	unsigned epochs_min = history->epochs_durable;

	if (history->generation == 0)
		epochs_min = history->epochs_set; /* they came with it */
	if (history->generation
		    ? state->generation < history->generation ||
			      (state->generation > history->generation && !history->is_repaired)
		    : state->generation == rig->before.generation)
		return false;
	for (unsigned n = 1; n < RIG_NUMBERS_MAX && n <= rig->loaded; n++)
		if (rig->loaded_branches[n] >= 0 &&
		    rig->loaded_branches[n] != (int)history->branches[n])
			return false;
	return has_marks_of(state) && rig->loaded >= history->durable &&
	       rig->loaded <= history->appended && rig->loaded_tree >= history->tree &&
	       rig->loaded_tree <= history->tree_written && state->accepted_epoch >= epochs_min &&
	       state->accepted_epoch <= history->epochs_set;
}

/* Of what was valid before, or is since, whichever came back. */
static void choose_history(struct rig *rig)
{
	if (rig->has_before && rig_has_loaded(rig, &rig->before) &&
	    ((rig->is_staging && !rig->is_installing) || !rig_has_loaded(rig, &rig->now)))
		rig->now = rig->before;
	rig->has_before = false;
	rig->is_staging = false;
	rig->is_installing = false;
	rig->now.is_repaired = false;
}

/* What was loaded is what is known from now on. */
static void go_on_from_load(struct rig *rig)
{
	const struct store_state *state = store_state(rig->store);

	if (number_of(state->logged_zxid) != rig->loaded ||
	    number_of(state->committed_zxid) != rig->loaded_committed ||
	    number_of(state->tree_zxid) != rig->loaded_tree)
		say_wrong(rig, "the state says logged 0x%" PRIx64 ", committed 0x%" PRIx64,
			  state->logged_zxid, state->committed_zxid);
	if (state->accepted_epoch > 0 && state->current_epoch != state->accepted_epoch - 1)
		say_wrong(rig, "epochs %" PRId64 " and %" PRId64, state->accepted_epoch,
			  state->current_epoch);
	choose_history(rig);
	rig->now.generation = state->generation;
	rig->now.appended = rig->loaded;
	rig->now.durable = rig->loaded;
	rig->now.tree = rig->loaded_tree;
	rig->now.tree_written = rig->loaded_tree;
	rig->now.epochs_set = (unsigned)state->accepted_epoch;
	rig->now.epochs_durable = rig->now.epochs_set;
}

static const struct store_loader loader = {
	.row = load_row,
	.session = load_session,
	.tree_done = tree_done,
	.checks_digest = true,
	.txn = load_txn,
};

int rig_open(struct rig *rig)
{
	struct store_options options = {
		.data_dir = rig->data_dir,
		.log_dir = rig->log_dir,
		.myid = rig->myid,
		.segment_size = rig->segment_size,
		.vfs = rig->vfs,
		.gathers = rig->gathers,
	};
	struct store_events events = {
		.notify = notify,
		.before_tree = before_tree,
		.log_durable = log_durable,
		.epochs_durable = epochs_durable,
		.truncated = truncated,
		.tree_durable = tree_durable,
		.failed = failed,
	};
	int error;

	ASSERT(!rig->store);
	forget(rig);
	error = store_open(&options, &events, rig, &rig->store, &rig->why);
	if (error) {
		rig->store = NULL;
		return error;
	}
	error = store_load(rig->store, &loader, rig, &rig->why);
	if (error)
		rig_close(rig);
	else
		go_on_from_load(rig);
	return error;
}

void rig_rewrite_as_format_1(const char *data_dir, const char *vfs, const char *key)
{
	char *path = mem_printf("%s/zkfs-1/tree.1.db", data_dir);
	char *sql = mem_printf(
		"begin; create table older (path text not null, data blob, acl blob, "
		"czxid integer not null, mzxid integer not null, pzxid integer not null, "
		"ctime integer not null, mtime integer not null, version integer not null, "
		"cversion integer not null, aversion integer not null, "
		"ephemeral_owner integer not null, checksum integer not null, "
		"primary key (%s)) without rowid; "
		"insert into older select * from znode; "
		"drop view znode; drop table node; drop table prefix; drop table acl; "
		"alter table older rename to znode; pragma user_version = 1; commit",
		key);
	struct store_db db;
	struct error why;

	ASSERT(store_db_open(&db, vfs, path, &why) == 0);
	ASSERT(store_db_run(&db, sql, &why) == 0);
	store_db_close(&db);
	free(sql);
	free(path);
}

void rig_close(struct rig *rig)
{
	store_close(rig->store);
	rig->store = NULL;
}

void rig_append(struct rig *rig, unsigned count)
{
	struct buf bytes;

	buf_init(&bytes, LARGE_SIZE + 2);
	while (count-- > 0) {
		unsigned n = rig->now.appended + 1;

		set_branch(rig, n);
		make_bytes(&bytes, n, branch_of(rig, n), txn_size(n));
		ASSERT(store_append(rig->store, rig_zxid(n), buf_bytes(&bytes), rig_zxid(n - 1)) ==
		       0);
		rig->now.appended = n;
	}
	buf_release(&bytes);
}

static void add_change(const struct rig *rig, unsigned n, tree_change_fn *add, void *data)
{
	char path[16];
	struct buf bytes;
	struct tree_change change = {0};

	buf_init(&bytes, LARGE_SIZE + 2);
	change.row = make_row(n, branch_of(rig, n), path, &bytes);
	change.type = is_delete(n) ? TREE_ZNODE_DELETED : TREE_ZNODE_PUT;
	change.is_new = !path_exists(path_of(n), n - 1);
	change.blob = is_delete(n) ? NULL : blob_new(change.row.data);
	add(data, &change);
	blob_unref(change.blob);
	if (touches_session(n)) {
		change = (struct tree_change){
			.type = session_exists(session_of(n), n) ? TREE_SESSION_PUT
								 : TREE_SESSION_DELETED,
			.session_id = session_of(n),
			.timeout_ms = (int32_t)n,
		};
		add(data, &change);
	}
	buf_release(&bytes);
}

void rig_write_tree(struct rig *rig, unsigned n)
{
	struct store_writeout *writeout = store_writeout_new(rig_zxid(n), digest_of(rig, n));

	for (unsigned i = rig->now.tree_written + 1; i <= n; i++)
		add_change(rig, i, store_writeout_add, writeout);
	rig->now.tree_written = n;
	store_write_tree(rig->store, writeout);
}

/* ---- repairs ---- */

void rig_begin_repair(struct rig *rig)
{
	if (store_repair_phase(rig->store) != STORE_REPAIR_NONE ||
	    store_repair_begin(rig->store, &rig->why) < 0)
		return;
	for (unsigned i = 1; i <= rig->now.tree_written; i++)
		add_change(rig, i, store_repair_add, rig->store);
}

bool rig_finish_repair(struct rig *rig, unsigned n)
{
	unsigned base = n - n % 3; /* The log in memory may have the tree's transaction, or not. */
	struct history log;
	struct buf bytes;

	if (store_repair_phase(rig->store) != STORE_REPAIR_COPYING || rig->has_before ||
	    !store_repair_is_ready(rig->store))
		return false;
	history_init(&log, rig_zxid(base));
	buf_init(&bytes, LARGE_SIZE + 2);
	for (unsigned i = base + 1; i <= rig->now.appended; i++) {
		struct blob *txn;

		make_bytes(&bytes, i, branch_of(rig, i), txn_size(i));
		txn = blob_new(buf_bytes(&bytes));
		history_append(&log, rig_zxid(i), txn);
		blob_unref(txn);
	}
	buf_release(&bytes);
	for (unsigned i = rig->now.tree_written + 1; i <= n; i++)
		add_change(rig, i, store_repair_add, rig->store);
	rig->now.tree_written = n;
	rig->now.is_repaired = true;
	store_repair_finish(rig->store, rig_zxid(n), digest_of(rig, n), &log);
	history_release(&log);
	return true;
}

/* ---- truncations and generations ---- */

static void keep_before(struct rig *rig)
{
	ASSERT(!rig->has_before);
	rig->before = rig->now;
	rig->has_before = true;
	rig->branch++;
	ASSERT(rig->branch > 0);
}

void rig_truncate(struct rig *rig, unsigned n)
{
	keep_before(rig);
	rig->truncated_to = n;
	rig->now.appended = n;
	if (rig->now.durable > n)
		rig->now.durable = n;
	store_truncate(rig->store, rig_zxid(n));
}

static void stage_tree(struct rig *rig, unsigned base)
{
	struct buf bytes;
	char name[16];
	struct tree_row row;

	buf_init(&bytes, LARGE_SIZE + 2);
	for (unsigned session = 0; session < SESSION_COUNT; session++)
		if (session_exists(session, base))
			store_stage_session(rig->store, session,
					    (int32_t)last_of_session(session, base));
	/* In another order than the one of paths. */
	for (unsigned path = PATH_COUNT; path-- > 0;) {
		if (!path_exists(path, base))
			continue;
		row = make_row(last_of_path(path, base), rig->branch, name, &bytes);
		store_stage_row(rig->store, &row);
	}
	buf_release(&bytes);
}

void rig_begin_generation(struct rig *rig, unsigned base)
{
	ASSERT(rig->now.durable == rig->now.appended);
	keep_before(rig);
	rig->is_staging = true;
	rig->now.generation = 0;
	rig->now.appended = base;
	rig->now.durable = base;
	rig->now.tree = base;
	rig->now.tree_written = base;
	for (unsigned n = 1; n <= base; n++)
		set_branch(rig, n);
	store_begin_generation(rig->store, rig_zxid(base));
	stage_tree(rig, base);
}

static struct store_epochs rig_epochs(const struct rig *rig, enum zab_standing standing)
{
	return (struct store_epochs){
		.accepted_epoch = rig->now.epochs_set,
		.current_epoch = rig->now.epochs_set - 1,
		.standing = standing,
		.marks = bytes_of(&rig->now.epochs_set, sizeof(rig->now.epochs_set)),
	};
}

void rig_install_generation(struct rig *rig)
{
	struct store_epochs epochs;

	ASSERT(rig->is_staging && !rig->is_installing);
	rig->is_installing = true;
	rig->now.epochs_set++;
	epochs = rig_epochs(rig, ZAB_MEMBER);
	store_install_generation(rig->store, digest_of(rig, rig->now.tree), &epochs);
}

void rig_abort_generation(struct rig *rig)
{
	ASSERT(rig->is_staging && !rig->is_installing);
	rig->is_staging = false;
	rig->has_before = false;
	rig->abortions++;
	rig->now = rig->before;
	store_abort_generation(rig->store);
}

void rig_set_epochs(struct rig *rig)
{
	struct store_epochs epochs;

	ASSERT(!rig->has_before);
	rig->now.epochs_set++;
	epochs = rig_epochs(rig, rig->now.epochs_set > 1 ? ZAB_MEMBER : ZAB_EMPTY);
	store_set_epochs(rig->store, &epochs);
	if (rig->now.epochs_set % 2 == 0)
		store_checkpoint_epochs(rig->store);
}

/* A poll can release a write-out that has waited for the log. */
void rig_work(struct rig *rig)
{
	for (int round = 0; round < 2; round++) {
		while (store_step(rig->store, STORE_LOG_WORKER) ||
		       store_step(rig->store, STORE_TREE_WORKER))
			;
		store_poll(rig->store);
	}
}

unsigned rig_stride(void)
{
	const char *text = getenv("STORE_EVERY");
	unsigned stride = text ? (unsigned)strtoul(text, NULL, 10) : 1;

	return stride > 0 ? stride : 1;
}
