/*
 * The store is read in passes. Each pass loads a few znodes into a tree, without values and ACLs,
 * and replays the whole log on it. The other rows are only counted.
 *
 * The first pass checks everything. It keeps a hash of each path to find duplicates and missing
 * parents, and notes the paths that the log names. If the log is empty, its counts are the result.
 *
 * Otherwise further passes count. The fate of a znode depends only on itself and its ancestors, so
 * a pass needs just the paths that the log changes, with their ancestors. A long log changes too
 * many for one pass. So paths are divided into buckets, and each pass counts only some buckets.
 */
#include "replica/data/data_summary.h"

#include <errno.h>
#include <string.h>

#include "replica/data/recovery.h"
#include "replica/store/path_set.h"
#include "replica/tree/replay.h"
#include "replica/tree/tree_digest.h"
#include "src/base/number.h"

enum {
	BUCKET_COUNT = 16,
	PASS_SIZE_MIN = 20000, /* znodes; they take about 4 MiB */
};

struct pass {
	struct tree *tree;
	struct replay replay;
	struct path_set wanted; /* the znodes that the tree keeps */
	unsigned first_bucket;
	unsigned end_bucket;
	struct data_summary sum; /* of the znodes in those buckets */
	bool must_repeat;        /* It has found a row that it should have wanted. */
};

struct scan {
	const struct data_summary_options *options;
	struct pass pass;

	/* The first pass computes these. */
	struct path_set stored; /* It is released after the last row. */
	uint64_t digest;
	size_t row_count;
	bool has_log;
	struct path_set needed[BUCKET_COUNT]; /* changed paths of the bucket, and their ancestors */
	struct path_set deleted;
	struct path_set closed; /* IDs of sessions */
};

/* ---- counting ---- */

/* Every start of a server writes the znode of the configuration, so its time is ignored. */
static void count_znode(struct data_summary *sum, bool is_config, msec_t mtime)
{
	sum->znode_count++;
	if (!is_config)
		sum->newest_ms = number_max(sum->newest_ms, mtime);
}

struct data_summary data_summary_of_tree(const struct tree *tree)
{
	const struct znode *config = tree_find(tree, bytes_of_text(TREE_CONFIG_PATH));
	struct data_summary sum = {.zxid = tree_zxid(tree),
				   .session_count = tree_session_count(tree)};

	for (const struct znode *at = NULL; (at = tree_walk_next(tree, at));)
		count_znode(&sum, at == config, znode_stored_stat(at).mtime);
	return sum;
}

static unsigned bucket_of(struct bytes path)
{
	return znode_content_crc(path, BYTES_NULL) % BUCKET_COUNT;
}

static void count_in_pass(struct pass *pass, struct bytes path, msec_t mtime)
{
	unsigned bucket = bucket_of(path);

	if (bucket >= pass->first_bucket && bucket < pass->end_bucket)
		count_znode(&pass->sum, bytes_equal_text(path, TREE_CONFIG_PATH), mtime);
}

/* ---- what the log changes ---- */

/* Unlike zk_path_parent, this takes any bytes. The root is "", so "//a" is not its child. */
static struct bytes parent_of(struct bytes path)
{
	const char *slash = bytes_size(path) > 0 ? memrchr(path.data, '/', bytes_size(path)) : NULL;

	return slash ? bytes_of(path.data, (size_t)(slash - (const char *)path.data))
		     : bytes_of("", 0);
}

static void note_change(struct scan *scan, struct bytes path)
{
	struct path_set *needed = &scan->needed[bucket_of(path)];

	for (; !path_set_has(needed, path); path = parent_of(path))
		path_set_add(needed, path);
}

static void note_delete(struct scan *scan, struct bytes path)
{
	if (bytes_size(path) == 0)
		return;
	note_change(scan, path);
	path_set_add(&scan->deleted, path);
}

static void note_close(struct scan *scan, const struct txn *txn)
{
	const struct txn_close_session *close = &txn->record.close_session;
	struct bytes path;

	path_set_add(&scan->closed, bytes_of(&txn->header.session_id, sizeof(session_id_t)));
	for (size_t at = 0; close->has_paths && jute_strings_next(&close->paths, &at, &path);)
		note_delete(scan, path);
}

static void note_last_txn(struct scan *scan)
{
	const struct replay *replay = &scan->pass.replay;

	scan->has_log = true;
	if (replay->last.header.type == ZK_OP_CLOSE_SESSION)
		note_close(scan, &replay->last);
	for (size_t i = 0; i < replay->apply.outcome_count; i++) {
		const struct apply_outcome *outcome = &replay->apply.outcomes[i];

		if (outcome->type == ZK_OP_DELETE || outcome->type == ZK_OP_DELETE_CONTAINER)
			note_delete(scan, outcome->path);
		else if (bytes_size(outcome->path) > 0)
			note_change(scan, outcome->path);
	}
}

/* A delete also removes the children, and a closeSession the ephemerals that it does not list. */
static bool is_deleted_unnamed(const struct scan *scan, const struct tree_row *row)
{
	const session_id_t *owner = &row->stat.ephemeral_owner;

	return (path_set_has(&scan->deleted, parent_of(row->path)) ||
		(*owner != 0 && path_set_has(&scan->closed, bytes_of(owner, sizeof(*owner))))) &&
	       !path_set_has(&scan->deleted, row->path);
}

/* ---- what all passes do ---- */

static void add_paths_of_tree(struct path_set *set, const struct tree *tree)
{
	struct buf path;

	buf_init(&path, INT32_MAX);
	for (const struct znode *at = NULL; (at = tree_walk_next(tree, at));)
		path_set_add(set, at->parent ? znode_path(at, &path) : bytes_of("", 0));
	buf_release(&path);
}

static void begin_pass(struct scan *scan, unsigned first_bucket, unsigned end_bucket)
{
	struct pass *pass = &scan->pass;

	*pass = (struct pass){.tree = tree_new(scan->options->extended_types),
			      .first_bucket = first_bucket,
			      .end_bucket = end_bucket};
	replay_init(&pass->replay, pass->tree);
	path_set_init(&pass->wanted);
	path_set_add(&pass->wanted, bytes_of_text("/"));
	add_paths_of_tree(&pass->wanted, pass->tree);
	for (unsigned bucket = first_bucket; bucket < end_bucket; bucket++)
		path_set_add_all(&pass->wanted, &scan->needed[bucket]);
}

/* Only pass->sum and pass->must_repeat remain valid. */
static void end_pass(struct pass *pass)
{
	struct buf path;

	buf_init(&path, INT32_MAX);
	for (const struct znode *at = NULL; (at = tree_walk_next(pass->tree, at));)
		count_in_pass(pass, znode_path(at, &path), znode_stored_stat(at).mtime);
	buf_release(&path);
	pass->sum.zxid = tree_zxid(pass->tree);
	pass->sum.session_count = tree_session_count(pass->tree);
	path_set_release(&pass->wanted);
	replay_release(&pass->replay);
	tree_free(pass->tree);
}

static int take_row(struct pass *pass, const struct tree_row *row)
{
	const struct tree_row bare = {
		.path = row->path, .data = BYTES_NULL, .acls = zk_acls_open(), .stat = row->stat};

	if (path_set_has(&pass->wanted, row->path))
		return tree_load_next(pass->tree, &bare);
	count_in_pass(pass, row->path, row->stat.mtime);
	return 0;
}

static int take_session(session_id_t id, int32_t timeout_ms, void *data)
{
	struct scan *scan = data;

	return tree_load_session(scan->pass.tree, id, timeout_ms);
}

/* Remove what an operation has added to the tree and the pass does not need. */
static void prune(struct pass *pass, struct bytes path)
{
	const struct znode *znode = tree_find(pass->tree, path);
	const struct zk_acls acls = zk_acls_open();
	struct znode_stat stat;

	if (!znode)
		return;
	stat = znode_stored_stat(znode);
	/* These calls can't fail, because the znode exists. */
	if (!path_set_has(&pass->wanted, path)) {
		(void)tree_delete(pass->tree, path, stat.mzxid);
		return;
	}
	(void)tree_set_data(pass->tree, path, BYTES_NULL, stat.version, stat.mzxid, stat.mtime);
	(void)tree_set_acls(pass->tree, path, &acls, stat.aversion);
}

static void ignore_change(void *data, const struct tree_change *change)
{
}

static int take_txn(struct pass *pass, zxid_t zxid, struct bytes txn, struct error *why)
{
	const struct apply *apply = &pass->replay.apply;

	if (replay_txn(&pass->replay, zxid, txn) < 0)
		return recovery_refuse_txn(zxid, why);
	for (size_t i = 0; i < apply->outcome_count; i++)
		prune(pass, apply->outcomes[i].path);
	tree_take_changes(pass->tree, ignore_change, NULL);
	return 0;
}

/* ---- the first pass ---- */

static void begin_check(size_t row_count, void *data)
{
	struct scan *scan = data;

	path_set_reserve(&scan->stored, scan->stored.count + row_count);
}

/* Return what tree_load_next would return for a row of no system znode. */
static int check_place(struct scan *scan, struct bytes path)
{
	if (!tree_path_ends_in_name(path) || path_set_has(&scan->stored, path))
		return -EBADMSG;
	if (!path_set_has(&scan->stored, parent_of(path)))
		return -ENOENT;
	path_set_add(&scan->stored, path);
	return 0;
}

static int check_row(const struct tree_row *row, void *data)
{
	struct scan *scan = data;
	int error = tree_find(scan->pass.tree, row->path) ? 0 : check_place(scan, row->path);

	if (!error)
		error = take_row(&scan->pass, row);
	if (error)
		return error;
	scan->row_count++;
	scan->digest += tree_row_digest(row);
	return 0;
}

static int check_digest(zxid_t zxid, uint64_t digest, struct error *why, void *data)
{
	struct scan *scan = data;

	path_set_release(&scan->stored);
	path_set_init(&scan->stored);
	tree_set_zxid(scan->pass.tree, zxid);
	return recovery_check_digest(zxid, scan->row_count, scan->digest, digest, why);
}

static int check_txn(zxid_t zxid, struct bytes txn, bool committed, struct error *why, void *data)
{
	struct scan *scan = data;
	int error = take_txn(&scan->pass, zxid, txn, why);

	if (!error)
		note_last_txn(scan);
	return error;
}

static const struct store_loader checking_loader = {
	.begin = begin_check,
	.row = check_row,
	.session = take_session,
	.tree_done = check_digest,
	.txn = check_txn,
};

/* ---- the further passes ---- */

static int count_row(const struct tree_row *row, void *data)
{
	struct scan *scan = data;

	if (is_deleted_unnamed(scan, row)) {
		note_delete(scan, row->path);
		scan->pass.must_repeat = true;
	}
	return take_row(&scan->pass, row);
}

static int begin_log(zxid_t zxid, uint64_t digest, struct error *why, void *data)
{
	struct scan *scan = data;

	tree_set_zxid(scan->pass.tree, zxid);
	return 0;
}

static int count_txn(zxid_t zxid, struct bytes txn, bool committed, struct error *why, void *data)
{
	struct scan *scan = data;

	return take_txn(&scan->pass, zxid, txn, why);
}

static const struct store_loader counting_loader = {
	.row = count_row,
	.session = take_session,
	.tree_done = begin_log,
	.txn = count_txn,
};

/* A pass over a larger store may load more, because its hashes have needed that memory anyway. */
static unsigned choose_end_bucket(const struct scan *scan, unsigned first_bucket)
{
	size_t size_min = scan->options->pass_size_min;
	int64_t size_max = number_max(size_min > 0 ? (int64_t)size_min : PASS_SIZE_MIN,
				      (int64_t)(scan->row_count / 32));
	size_t size = scan->needed[first_bucket].count;
	unsigned end = first_bucket + 1;

	for (; end < BUCKET_COUNT; end++) {
		size += scan->needed[end].count;
		if ((int64_t)size > size_max)
			break;
	}
	return end;
}

static int count_in_passes(struct scan *scan, struct store_reader *reader,
			   struct data_summary *ret_sum, struct error *ret_error)
{
	const struct pass *pass = &scan->pass;
	struct data_summary sum = {0};

	for (unsigned bucket = 0; bucket < BUCKET_COUNT;) {
		int error;

		begin_pass(scan, bucket, choose_end_bucket(scan, bucket));
		error = store_reader_load(reader, &counting_loader, scan, ret_error);
		end_pass(&scan->pass);
		if (error)
			return error;
		if (pass->must_repeat)
			continue;
		sum.zxid = pass->sum.zxid;
		sum.session_count = pass->sum.session_count;
		sum.znode_count += pass->sum.znode_count;
		sum.newest_ms = number_max(sum.newest_ms, pass->sum.newest_ms);
		bucket = pass->end_bucket;
	}
	*ret_sum = sum;
	return 0;
}

/* ---- the whole scan ---- */

/* This also begins the first pass. */
static void scan_init(struct scan *scan, const struct data_summary_options *options)
{
	*scan = (struct scan){.options = options, .digest = tree_initial_digest()};
	path_set_init(&scan->stored);
	path_set_init(&scan->deleted);
	path_set_init(&scan->closed);
	for (size_t i = 0; i < BUCKET_COUNT; i++)
		path_set_init(&scan->needed[i]);
	begin_pass(scan, 0, BUCKET_COUNT);
	add_paths_of_tree(&scan->stored, scan->pass.tree);
}

static void scan_release(struct scan *scan)
{
	path_set_release(&scan->stored);
	path_set_release(&scan->deleted);
	path_set_release(&scan->closed);
	for (size_t i = 0; i < BUCKET_COUNT; i++)
		path_set_release(&scan->needed[i]);
}

int data_summary_of_reader(struct store_reader *reader, const struct data_summary_options *options,
			   struct data_summary *ret_summary, struct error *ret_error)
{
	struct scan scan;
	int error;

	scan_init(&scan, options);
	error = store_reader_load(reader, &checking_loader, &scan, ret_error);
	end_pass(&scan.pass);
	if (!error && scan.has_log)
		error = count_in_passes(&scan, reader, ret_summary, ret_error);
	else if (!error)
		*ret_summary = scan.pass.sum;
	scan_release(&scan);
	return error;
}

int data_summary_of_store(struct store *store, const struct store_files *files,
			  const struct data_summary_options *options,
			  struct data_summary *ret_summary, struct error *ret_error)
{
	struct store_reader reader;
	struct scan scan;
	int error;

	scan_init(&scan, options);
	error = store_load(store, &checking_loader, &scan, ret_error);
	end_pass(&scan.pass);
	if (!error && scan.has_log) {
		/* A store can be loaded only once. */
		error = store_reader_open(&reader, files, ret_error);
		if (!error)
			error = count_in_passes(&scan, &reader, ret_summary, ret_error);
		store_reader_close(&reader);
	} else if (!error) {
		*ret_summary = scan.pass.sum;
	}
	scan_release(&scan);
	return error;
}
