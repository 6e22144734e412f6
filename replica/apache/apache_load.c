/*
 * The newest snapshot, and the transactions behind it, as one history:
 *
 *	snapshot.64			log.60			log.a5
 *	the tree at 0x64, and part	| 60 ... 64 | 65 ... a4 | a5 ... b2 | torn
 *	of what came until it was		    ^ taken from here
 *	written
 *
 * A log file begins where the one before it ended, whatever a crash left behind that; a new epoch's
 * first transaction follows the last of any epoch before.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "replica/apache/apache_data.h"
#include "replica/apache/apache_file.h"
#include "replica/apache/progress.h"
#include "replica/store/store.h"
#include "replica/tree/apache_snapshot.h"
#include "replica/tree/txn.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"

enum {
	/* Whoever wrote it may have had a larger jute.maxbuffer. */
	FIELD_SIZE_MAX = STORE_TXN_SIZE_MAX,
	/* With a short path and little data. */
	ZNODE_SIZE_IN_FILE = 128,
	GUESSED_COUNT_MAX = 4 << 20,
	/* A new server's snapshot is smaller, even with the configuration of a large ensemble. */
	NEW_SNAPSHOT_SIZE_MAX = 4096,
};

static int check_zxid(zxid_t zxid, struct error *ret_error)
{
	if (zxid_epoch(zxid) <= APACHE_EPOCH_MAX)
		return 0;
	return error_set(ret_error, -EBADMSG,
			 "zxid 0x%" PRIx64 " is too high: no epoch can follow it", (uint64_t)zxid);
}

/* ---- the tree ---- */

struct snapshot_load {
	struct tree *tree;
	struct progress progress;
	char *refused; /* the first that has no place in the tree */
	bool has_data;
};

/* What a snapshot says after its tree. */
struct snapshot_tail {
	zxid_t zxid;
	struct apache_digest digest;
};

/* Whether a server that was never used has that row. It writes its configuration by itself. */
static bool is_initial(const struct tree_row *row)
{
	if (bytes_equal_text(row->path, TREE_CONFIG_PATH))
		return true;
	if (!bytes_equal_text(row->path, "/") && !bytes_equal_text(row->path, "/zookeeper") &&
	    !bytes_equal_text(row->path, TREE_QUOTA_PATH))
		return false;
	return bytes_size(row->data) == 0 && row->stat.pzxid == 0 && row->stat.mzxid == 0 &&
	       row->stat.aversion == 0;
}

/* Whether the snapshot is whole is known at its end: only then what was refused is told. */
static int take_session(session_id_t id, int32_t timeout_ms, void *data)
{
	struct snapshot_load *load = data;

	if (tree_load_session(load->tree, id, timeout_ms) < 0 && !load->refused)
		load->refused = mem_printf("session 0x%" PRIx64, (uint64_t)id);
	return 0;
}

static int take_row(const struct tree_row *row, void *data)
{
	struct snapshot_load *load = data;

	if (tree_load_row(load->tree, row) < 0 && !load->refused)
		load->refused =
			mem_printf("znode %.*s", row->path.size, (const char *)row->path.data);
	load->has_data = load->has_data || !is_initial(row);
	progress_add(&load->progress);
	return 0;
}

static int feed_file(struct apache_snapshot *snapshot, struct apache_file *file)
{
	struct buf read;
	struct bytes piece;
	size_t consumed;
	int error;

	buf_init(&read, SIZE_MAX); /* what is not taken yet is bounded by the reader */
	do {
		error = apache_file_read(file, &piece);
		if (error)
			break;
		buf_append(&read, piece.data, bytes_size(piece));
		error = apache_snapshot_feed(snapshot, buf_bytes(&read), &consumed);
		buf_consume(&read, consumed);
	} while (!error && piece.size > 0);
	buf_release(&read);
	return error;
}

/* -EBADMSG without a sentence: the file isn't whole. */
static int read_snapshot(const char *path, const struct snapshot_handler *handler, void *data,
			 struct snapshot_tail *ret_tail, struct error *ret_error)
{
	struct apache_snapshot snapshot;
	struct apache_file *file;
	int error = apache_file_open(path, &file);

	if (error)
		return error_set(ret_error, error, "%s can't be read: %s", path, strerror(-error));
	apache_snapshot_init(&snapshot, FIELD_SIZE_MAX, handler, data);
	error = feed_file(&snapshot, file);
	if (!error)
		error = apache_snapshot_finish(&snapshot, &ret_tail->zxid);
	if (!error)
		ret_tail->digest = apache_snapshot_digest(&snapshot);
	if (error && error != -EBADMSG)
		(void)error_set(ret_error, error, "%s can't be read: %s", path, strerror(-error));
	apache_snapshot_release(&snapshot);
	apache_file_close(file);
	return error;
}

static int skip_session(session_id_t id, int32_t timeout_ms, void *data)
{
	return 0;
}

static int skip_row(const struct tree_row *row, void *data)
{
	return 0;
}

int apache_data_check_snapshot(const char *path, zxid_t *ret_zxid, struct error *ret_error)
{
	static const struct snapshot_handler handler = {.session = skip_session, .row = skip_row};
	struct snapshot_tail tail = {0};
	int error = read_snapshot(path, &handler, NULL, &tail, ret_error);

	if (!error)
		*ret_zxid = tail.zxid;
	if (error == -EBADMSG)
		return error_set(ret_error, error, "it is not a snapshot, or it is incomplete");
	return error;
}

static int stop_at_data(const struct tree_row *row, void *data)
{
	return is_initial(row) ? 0 : -EEXIST;
}

/* A crash can tear a new server's snapshot, so a small damaged file counts as empty. */
static bool may_have_data(const char *path)
{
	static const struct snapshot_handler handler = {.session = skip_session,
							.row = stop_at_data};
	struct error ignored;
	struct snapshot_tail tail;
	int error = read_snapshot(path, &handler, NULL, &tail, &ignored);

	return error == -EBADMSG ? disk_file_size(path) > NEW_SNAPSHOT_SIZE_MAX : error != 0;
}

bool apache_data_has_znodes(const struct apache_data *data)
{
	return data->snapshot_count > 0 &&
	       may_have_data(data->snapshots[data->snapshot_count - 1].path);
}

/*
 * From the file's size. One that is compressed has more, and one of large data fewer; the tree's
 * index grows by itself, and an empty place in it takes little.
 */
static size_t guess_znode_count(const char *path)
{
	uint64_t count = disk_file_size(path) / ZNODE_SIZE_IN_FILE;

	return count < GUESSED_COUNT_MAX ? (size_t)count : GUESSED_COUNT_MAX;
}

static int load_snapshot(const struct apache_file_name *file, bool extended_types,
			 struct apache_base *ret_base, struct error *ret_error)
{
	static const struct snapshot_handler handler = {.session = take_session, .row = take_row};
	struct snapshot_load load = {.tree = tree_new(extended_types)};
	struct snapshot_tail tail = {0};
	int error;

	tree_begin_load(load.tree, guess_znode_count(file->path));
	progress_begin(&load.progress, "read", "znodes");
	ret_error->text[0] = '\0';
	error = read_snapshot(file->path, &handler, &load, &tail, ret_error);
	if (!error && load.refused)
		error = error_set(ret_error, -EBADMSG, "%s: %s does not fit into the tree",
				  file->path, load.refused);
	if (!error)
		error = check_zxid(file->zxid, ret_error);
	free(load.refused);
	if (error) {
		tree_free(load.tree);
		return error;
	}
	tree_set_zxid(load.tree, file->zxid);
	tree_recount_quotas(load.tree);
	ret_base->tree = load.tree;
	ret_base->is_of_snapshot = true;
	ret_base->zxid = file->zxid;
	ret_base->has_data = load.has_data;
	ret_base->named_zxid = tail.zxid;
	ret_base->digest = tail.digest;
	/* A snapshot.0 that names a zxid is a backup: its log starts again at zxid 0. */
	if (file->zxid > 0 && tail.zxid > ret_base->committed_zxid)
		ret_base->committed_zxid = tail.zxid;
	return 0;
}

int apache_data_load_snapshot(const char *path, bool extended_types, struct apache_base *ret_base,
			      struct error *ret_error)
{
	const struct apache_file_name file = {.zxid = apache_data_snapshot_zxid(path),
					      .path = (char *)path};
	struct apache_base base = {0};
	int error = load_snapshot(&file, extended_types, &base, ret_error);

	if (error && !ret_error->text[0])
		return error_set(ret_error, error, "%s is not a complete snapshot", path);
	if (error)
		return error;
	base.committed_zxid = base.zxid; /* no log is expected */
	*ret_base = base;
	return 0;
}

int apache_data_load_tree(const struct apache_data *data, bool extended_types,
			  struct apache_base *ret_base, struct error *ret_error)
{
	struct apache_base base = {0};

	for (size_t i = data->snapshot_count; !base.tree && i-- > 0;) {
		const struct apache_file_name *file = &data->snapshots[i];
		int error;

		/* The name says that transactions up to this zxid had been applied. */
		if (file->zxid > base.committed_zxid)
			base.committed_zxid = file->zxid;
		error = load_snapshot(file, extended_types, &base, ret_error);
		if (error && ret_error->text[0])
			return error;
		if (!error)
			break;
		if (file->zxid == 0 && may_have_data(file->path))
			return error_set(ret_error, -EBADMSG,
					 "%s is damaged, and no log can replace its znodes",
					 file->path);
		log_warn("takeover", "%s is incomplete and is skipped", file->path);
		if (file->zxid > base.passed_zxid)
			base.passed_zxid = file->zxid;
	}
	if (!base.tree)
		base.tree = tree_new(extended_types);
	*ret_base = base;
	return 0;
}

int apache_base_raise_zxid(struct apache_base *base, struct error *ret_error)
{
	zxid_t zxid = tree_highest_zxid(base->tree);
	int error;

	if (zxid < base->named_zxid)
		zxid = base->named_zxid;
	if (zxid == 0 && base->has_data)
		zxid = 1;
	error = check_zxid(zxid, ret_error);
	if (!error)
		tree_set_zxid(base->tree, zxid);
	return error;
}

/* ---- the log ---- */

struct chain {
	struct apache_base *base;
	zxid_t last;     /* taken, or the base's */
	bool has_passed; /* the zxid of the snapshot that was passed over */
	bool begins_file;
	bool is_strict;    /* the file before may have had more */
	size_t late_count; /* of transactions whose zxid was not above the one before */
	zxid_t late_zxid;  /* the first of them */
	apache_txn_fn *take;
	void *data;
	struct progress progress;
};

/*
 * An epoch can have no transaction, the first one, too. But without a snapshot nothing tells that
 * from a history whose beginning is gone.
 */
static bool follows(const struct chain *chain, zxid_t zxid)
{
	if (zxid == chain->last + 1)
		return true;
	if (chain->is_strict || zxid_counter(zxid) != 1)
		return false;
	return chain->last == 0 && !chain->base->is_of_snapshot
		       ? zxid_epoch(zxid) == 1
		       : zxid_epoch(zxid) > zxid_epoch(chain->last);
}

static void note_gap(struct chain *chain, zxid_t zxid)
{
	if (!chain->base->has_gap)
		log_warn(
			"takeover",
			"the log skips from zxid 0x%" PRIx64 " to 0x%" PRIx64
			": a failed request used up the zxids between, or transactions are missing",
			(uint64_t)chain->last, (uint64_t)zxid);
	chain->base->has_gap = true;
}

/* What the snapshot covers is expected, and a failed request changes nothing. */
static void note_late(struct chain *chain, zxid_t zxid, struct bytes txn)
{
	struct txn_header header;

	if (chain->last == chain->base->zxid || txn_decode_header(txn, &header) < 0 ||
	    header.type == ZK_OP_ERROR)
		return;
	if (chain->late_count++ == 0)
		chain->late_zxid = zxid;
}

/*
 * A file was written in one go, so what it has is all that there was. The zxid of an error can come
 * twice (PrepRequestProcessor).
 */
static int take_txn(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error)
{
	struct chain *chain = data;
	int error = check_zxid(zxid, ret_error);

	if (error)
		return error;
	if (zxid == chain->base->passed_zxid)
		chain->has_passed = true;
	if (zxid == chain->last)
		chain->begins_file = false;
	if (zxid <= chain->last) {
		note_late(chain, zxid, txn);
		return 0;
	}
	if (!chain->begins_file && !follows(chain, zxid))
		note_gap(chain, zxid);
	else if (!follows(chain, zxid))
		return error_set(ret_error, -EBADMSG,
				 "transactions are missing between zxid 0x%" PRIx64
				 " and 0x%" PRIx64,
				 (uint64_t)chain->last, (uint64_t)zxid);
	chain->begins_file = false;
	chain->is_strict = false;
	error = chain->take(zxid, txn, chain->data, ret_error);
	if (!error)
		chain->last = zxid;
	progress_add(&chain->progress);
	return error;
}

/* The file that has the transaction behind the base; the newest that begins at or before it. */
static size_t find_first_log(const struct apache_data *data, zxid_t zxid)
{
	size_t first = 0;

	for (size_t i = 0; i < data->log_count; i++)
		if (data->logs[i].zxid <= zxid + 1)
			first = i;
	return first;
}

static int read_file(struct chain *chain, const struct apache_file_name *file, bool is_last,
		     struct error *ret_error)
{
	enum apache_log_end end;
	int error;

	chain->begins_file = true;
	error = apache_log_file_read(file->path, take_txn, chain, &end, ret_error);
	if (error)
		return error;
	if (end == APACHE_LOG_DAMAGED && is_last)
		return -EBADMSG;
	chain->is_strict = end == APACHE_LOG_DAMAGED;
	chain->base->has_partial_end = end != APACHE_LOG_WHOLE && is_last;
	if (chain->base->has_partial_end)
		log_warn("takeover", "%s ends in a partial entry, which is skipped", file->path);
	return 0;
}

/*
 * What was applied had been logged. A zxid with counter 0 is none of a transaction: a leader sets
 * it when its epoch begins.
 */
static bool is_short(const struct chain *chain)
{
	return chain->last < chain->base->committed_zxid &&
	       zxid_counter(chain->base->committed_zxid) != 0;
}

int apache_data_read_logs(const struct apache_data *data, struct apache_base *base,
			  apache_txn_fn *take, void *take_data, struct error *ret_error)
{
	struct chain chain = {
		.base = base,
		.last = base->zxid,
		.has_passed = base->passed_zxid == 0,
		.take = take,
		.data = take_data,
	};
	int error = 0;

	progress_begin(&chain.progress, "read", "transactions");
	for (size_t i = find_first_log(data, base->zxid); !error && i < data->log_count; i++)
		error = read_file(&chain, &data->logs[i], i + 1 == data->log_count, ret_error);
	base->last_zxid = chain.last;
	if (chain.late_count > 0)
		log_warn("takeover",
			 "transactions that repeat a zxid or are out of order: %zu, the first is "
			 "0x%" PRIx64 "; they are skipped",
			 chain.late_count, (uint64_t)chain.late_zxid);
	if (!error && is_short(&chain))
		return error_set(
			ret_error, -EBADMSG,
			"%s: the log ends at zxid 0x%" PRIx64 ", but 0x%" PRIx64 " was applied",
			data->log_dir, (uint64_t)chain.last, (uint64_t)base->committed_zxid);
	if (!error && !chain.has_passed)
		return error_set(ret_error, -EBADMSG,
				 "%s: no complete snapshot reaches zxid 0x%" PRIx64
				 ", and neither does the log after one",
				 data->snapshot_dir, (uint64_t)base->passed_zxid);
	return error;
}
