/*
 * Applies Apache's log to its snapshot, and reports how the result compares with Apache's tree.
 *
 * A transaction that does not fit the tree and a digest that differs are reported, not refused:
 * the files have passed their checksums, and Apache's server starts from them too.
 */
#include <errno.h>
#include <inttypes.h>

#include "replica/apache/apache_data.h"
#include "replica/tree/replay.h"
#include "replica/tree/tree_digest.h"
#include "src/base/log.h"
#include "src/zk/code.h"

enum { NAMED_COUNT_MAX = 10, NAMED_PATH_SIZE_MAX = 200 };

struct run {
	struct apache_base *base;
	struct replay replay;
	apache_txn_fn *take;
	void *take_data;
	size_t in_snapshot_count; /* did not fit because the snapshot had their effect */
	size_t unfit_count;       /* did not fit for another or an unknown reason */
};

static void note_comparison(struct apache_base *base, zxid_t zxid, bool agrees)
{
	if (agrees || base->comparison != APACHE_DIGEST_DIFFERS)
		base->compared_zxid = zxid;
	base->comparison = agrees ? APACHE_DIGEST_AGREES : APACHE_DIGEST_DIFFERS;
}

static void compare_with_snapshot(struct apache_base *base, zxid_t zxid)
{
	if (base->digest.is_known && base->digest.zxid == zxid)
		note_comparison(base, zxid, tree_matches_digest(base->tree, base->digest.value));
}

static void compare_with_txn(struct apache_base *base, const struct txn *txn)
{
	if (txn_has_known_digest(txn) && tree_contradicted_zxid(base->tree) != TREE_UNCHECKED)
		note_comparison(base, txn->header.zxid, tree_contradicted_zxid(base->tree) == 0);
}

static void note_unfit(struct run *run, zxid_t zxid, const struct apply_outcome *outcome)
{
	size_t size = bytes_size(outcome->path);

	if (zxid <= run->base->committed_zxid)
		run->in_snapshot_count++;
	else if (run->unfit_count++ < NAMED_COUNT_MAX)
		log_warn("takeover", "transaction 0x%" PRIx64 " can't be applied to \"%.*s\": %s",
			 (uint64_t)zxid,
			 size < NAMED_PATH_SIZE_MAX ? (int)size : NAMED_PATH_SIZE_MAX,
			 size > 0 ? (const char *)outcome->path.data : "",
			 zk_code_name(outcome->err));
}

static int apply(zxid_t zxid, struct bytes bytes, void *data, struct error *ret_error)
{
	struct run *run = data;
	const struct apply_outcome *failure;

	if (replay_txn(&run->replay, zxid, bytes) < 0)
		return error_set(ret_error, -EBADMSG,
				 "the transaction 0x%" PRIx64 " can't be applied", (uint64_t)zxid);
	failure = apply_find_failure(&run->replay.apply);
	if (failure)
		note_unfit(run, zxid, failure);
	compare_with_snapshot(run->base, zxid);
	compare_with_txn(run->base, &run->replay.last);
	return run->take ? run->take(zxid, bytes, run->take_data, ret_error) : 0;
}

static void report_unfit(const struct run *run)
{
	if (run->in_snapshot_count > 0)
		log_info("takeover", "the snapshot already had the effect of %zu transactions",
			 run->in_snapshot_count);
	if (run->unfit_count > 0)
		log_warn("takeover",
			 "transactions that can't be applied: %zu; they are skipped, as Apache's "
			 "server "
			 "skips them%s",
			 run->unfit_count,
			 run->base->zxid > 0 && !run->base->digest.is_known
				 ? "; that is harmless if the snapshot was written while they "
				   "arrived"
				 : "");
}

static void report_comparison(const struct apache_base *base)
{
	switch (base->comparison) {
	case APACHE_DIGEST_UNKNOWN:
		log_info("takeover", "the data has no digest to compare the tree with");
		break;
	case APACHE_DIGEST_AGREES:
		log_info("takeover", "the tree matches Apache's digest at zxid 0x%" PRIx64,
			 (uint64_t)base->compared_zxid);
		break;
	case APACHE_DIGEST_DIFFERS:
		log_warn("takeover",
			 "digest mismatch: from zxid 0x%" PRIx64
			 " on, the loaded tree differs from the "
			 "tree that Apache's server had; check the data, or use another server's "
			 "copy",
			 (uint64_t)base->compared_zxid);
		break;
	}
}

int apache_data_apply_logs(const struct apache_data *data, struct apache_base *base,
			   apache_txn_fn *take, void *take_data, struct error *ret_error)
{
	struct run run = {.base = base, .take = take, .take_data = take_data};
	int error;

	compare_with_snapshot(base, base->digest.zxid);
	/* The zxid of a backup's digest belongs to another history than the log does. */
	if (base->zxid == 0)
		base->digest.is_known = false;
	replay_init(&run.replay, base->tree);
	error = apache_data_read_logs(data, base, apply, &run, ret_error);
	replay_release(&run.replay);
	report_unfit(&run);
	if (!error)
		report_comparison(base);
	return error;
}
